/** Types and helpers that all shell commands share. */
import type { Client, RequestOptions, WatchedEvent } from '../../../src/client/node/index.js'
import type { CommandArguments, Flags } from './flags.js'

export interface ShellCommand {
  /** The argument syntax that `help` prints after the command name. */
  readonly usage: string
  readonly flags?: Flags
  /** The allowed number of positional arguments. */
  readonly arity: readonly [min: number, max: number]
  readonly run: (context: CommandContext, args: CommandArguments) => Promise<CommandResult>
}

/** The session in which a command runs. */
export interface CommandContext {
  readonly client: Client
  /** The chroot of the connect string, or ''. */
  readonly chroot: string
  /** Carries the signal that cancels the command on Ctrl-C. */
  readonly options: RequestOptions
  /** The watcher that `-w` registers. */
  readonly watch: (event: WatchedEvent) => void
}

/** The output of a command, as zkCli.sh text and as JSON. */
export interface CommandResult {
  readonly out?: string
  /** Text for standard error. */
  readonly note?: string
  /**
   * One error message for each part of the result that could not be read. If there are any errors, the exit code is 1.
   */
  readonly errors?: readonly string[]
  readonly json: unknown
}

/** An invalid command or invalid input. The exit code is 2. */
export class UsageError extends Error {}

/** Returns the integer value of a flag, or undefined if the flag is absent. Throws a UsageError for other values. */
export const numberOf = ({ flags }: CommandArguments, name: string, what: string): number | undefined => {
  const text = flags.get(name)
  if (text === undefined) return undefined
  if (/^-?\d{1,15}$/.test(text)) return Number(text)
  throw new UsageError(`-${name} argument must be ${what}, not ${text}`)
}
