/** The command interpreter of `zab cli`. It runs one command at a time and does not depend on a terminal. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { parseConnectString, showConnectString } from '../../../src/client/connect-string.js'
import type { Client, ConnectOptions, WatchedEvent } from '../../../src/client/node/index.js'
import { EXIT } from '../exit-code.js'
import { zabCommand } from '../invocation.js'
import { projectVersion } from '../../../src/host/node/project.js'
import { accessCommands } from './access.js'
import { failureOf } from './errors.js'
import { argumentsOf, type CommandArguments, splitArguments } from './flags.js'
import { nodeCommands } from './nodes.js'
import { open, resolveHosts } from './open.js'
import { quotaCommands } from './quota.js'
import type { CommandResult, ShellCommand } from './shell-command.js'
import { UsageError } from './shell-command.js'
import { plainValue } from '../../../src/text/plain-text.js'

export interface ShellOptions {
  readonly hosts: string
  /** The connect string of the client file, which has the ports for `connect HOST`. */
  readonly listedHosts?: string | undefined
  /** Prints one JSON object per result, event and error. */
  readonly isJson: boolean
  readonly connection: Pick<ConnectOptions, 'credentials' | 'onStateChange' | 'sessionTimeoutMs'>
  /** Prints lines to standard output. */
  readonly print: (text: string) => Promise<void> | void
  /** Prints status and error messages. */
  readonly note: (text: string) => Promise<void> | void
}

/** Commands that send requests to the ensemble. */
const commands: Readonly<Record<string, ShellCommand>> = { ...nodeCommands, ...accessCommands, ...quotaCommands }

/** Commands that the shell handles itself, with their argument syntax. */
const BUILTINS: Readonly<Record<string, string>> = {
  close: '',
  connect: '[host:port]',
  help: '',
  history: '',
  printwatches: 'on|off',
  quit: '',
  redo: 'cmdno',
  version: '',
}

/** Hints for commands that belong to the command line, to other shells or to older releases of zkCli.sh. */
const HINTS: ReadonlyMap<string, string> = new Map([
  ['dump', `leave this shell and run ${zabCommand('cli', 'HOSTS', 'dump')}`],
  ['exit', 'use quit'],
  ['load', `leave this shell and run ${zabCommand('cli', 'HOSTS', 'load')}`],
  ['ls2', 'use ls -s'],
  ['rmr', 'use deleteall'],
])

export const commandNames: readonly string[] = [...Object.keys(commands), ...Object.keys(BUILTINS)].sort()

/** The number of lines that `history` prints. */
const SHOWN_HISTORY = 11
/** The number of lines kept for `redo`. */
const MAX_HISTORY = 1000

export class Shell {
  client: Client | undefined
  hasQuit = false
  /** The number of commands so far, including the current one. */
  count = 0
  private readonly lines = new Map<number, string>()
  private printsWatches = true

  constructor(private options: ShellOptions) {}

  get hosts(): string {
    return this.options.hosts
  }

  async connect(signal?: AbortSignal): Promise<void> {
    const { hosts, connection } = this.options
    this.client = await open(hosts, { ...connection, ...(signal && { signal }) })
  }

  async close(): Promise<void> {
    const { client } = this
    this.client = undefined
    await client?.close()
  }

  /** Adds a line to the command history, runs it and returns its exit code. */
  async runLine(line: string, signal?: AbortSignal, isJson = this.options.isJson): Promise<number> {
    if (line.trim() === '') return EXIT.held
    this.lines.set(this.count, line)
    // Evict the oldest line to keep the history bounded.
    this.lines.delete(this.count - MAX_HISTORY)
    this.count += 1
    const words = splitArguments(line)
    return isLeft(words) ? this.fail(new UsageError(words.left), isJson) : this.run(words.right, signal, isJson)
  }

  /** Runs a command and prints its result or error. Returns the exit code. `--json` may appear anywhere before `--`. */
  async run(words: readonly string[], signal?: AbortSignal, isJsonByDefault = this.options.isJson): Promise<number> {
    const { name, rest, hasJsonFlag } = commandIn(words)
    const isJson = hasJsonFlag || isJsonByDefault
    try {
      const result = Object.hasOwn(BUILTINS, name)
        ? await this.runBuiltin(name, rest, isJson, signal)
        : await this.runRemote(name, rest, signal)
      // `quit` and `redo` return only an exit code, because they have nothing left to print.
      if (typeof result === 'number') return result
      await this.show(result, isJson)
      return result.errors === undefined || result.errors.length === 0 ? EXIT.held : EXIT.violated
    } catch (error) {
      return this.fail(error, isJson, name, rest)
    }
  }

  /** Validates the arguments of a command that needs a session, and runs it. Throws a UsageError if they are wrong. */
  private async runRemote(
    name: string,
    rest: readonly string[],
    signal: AbortSignal | undefined,
  ): Promise<CommandResult> {
    const command = Object.hasOwn(commands, name) ? commands[name] : undefined
    if (command === undefined)
      throw new UsageError(`Command not found: ${plainValue(name)}; ${HINTS.get(name) ?? 'type help to list commands'}`)
    const parsed = argumentsOf(command.flags ?? {}, rest)
    if (isLeft(parsed)) throw new UsageError(`${parsed.left}\n${name} ${command.usage}`)
    const args = withOldWatch(name, parsed.right)
    const [min, max] = command.arity
    const extra = args.words[max]
    if (args.words.length < min) throw new UsageError(`${name} ${command.usage}`)
    if (extra !== undefined)
      throw new UsageError(
        `${name} ${command.usage}\nUnexpected argument: ${plainValue(extra)}. ${adviceFor(command, extra)}`,
      )
    checkPath(command, args.words[0])
    if (this.client === undefined) throw new UsageError('Not connected; use connect host:port')
    const target = parseConnectString(this.hosts)
    const chroot = isLeft(target) ? '' : target.right.chroot
    return command.run({ client: this.client, chroot, options: { signal }, watch: this.onWatchEvent }, args)
  }

  /** Runs a command from `BUILTINS`. Returns its result, or only an exit code if there is nothing left to print. */
  private async runBuiltin(
    name: string,
    [argument, extra]: readonly string[],
    isJson: boolean,
    signal?: AbortSignal,
  ): Promise<CommandResult | number> {
    if (extra !== undefined && name !== 'connect')
      throw new UsageError(`Unexpected argument: ${plainValue(extra)}; remove it`)
    switch (name) {
      case 'close':
        await this.close()
        return { json: { closed: true } }
      case 'connect':
        if (extra !== undefined) throw new UsageError('connect host:port; separate servers with commas and no spaces')
        if (argument !== undefined) this.setHosts(argument)
        await this.close()
        await this.connect(signal)
        return { note: `connected to ${this.client?.server ?? ''}`, json: { connected: this.client?.server } }
      case 'help':
        return { out: help(), json: { commands: commandNames } }
      case 'history': {
        const lines = [...this.lines].slice(-SHOWN_HISTORY)
        return { out: lines.map(([index, line]) => `${index} - ${line}`).join('\n'), json: { history: lines } }
      }
      case 'printwatches':
        return this.printWatches(argument)
      case 'quit':
        this.hasQuit = true
        return EXIT.held
      case 'redo':
        return this.redo(argument, isJson, signal)
      default:
        // The only remaining built-in command is `version`.
        return { out: `ZooKeeper CLI version: zab ${projectVersion()}`, json: { version: projectVersion() } }
    }
  }

  /** Sets the servers for the next connection. Throws a UsageError for an invalid connect string. */
  private setHosts(text: string): void {
    const resolved = resolveHosts(text, this.options.listedHosts)
    if (isLeft(resolved)) throw new UsageError(plainValue(resolved.left))
    this.options = { ...this.options, hosts: showConnectString(resolved.right) }
  }

  /** Turns the printing of watch events on or off. Without an argument, shows the current setting. */
  private printWatches(argument: string | undefined): CommandResult {
    if (argument === undefined)
      return { out: `printwatches is ${this.printsWatches ? 'on' : 'off'}`, json: { printwatches: this.printsWatches } }
    if (argument !== 'on' && argument !== 'off') throw new UsageError('printwatches on|off')
    this.printsWatches = argument === 'on'
    return { json: { printwatches: this.printsWatches } }
  }

  /** Repeats the command with the given history number. The repeated line replaces `redo` in the history. */
  private redo(argument: string | undefined, isJson: boolean, signal: AbortSignal | undefined): Promise<number> {
    const line = this.lines.get(Number(argument))
    // Repeating a `redo` command could recurse forever.
    if (line === undefined || isRedo(line))
      throw new UsageError(
        `redo cmdno: cannot repeat command ${argument ?? ''}. Use history to list the command numbers`,
      )
    // `runLine` has already counted the `redo` line. Stepping back makes the repeated line overwrite it.
    this.count -= 1
    return this.runLine(line, signal, isJson)
  }

  /** Prints a command's result as JSON or as text. */
  private async show({ errors = [], out, note, json }: CommandResult, isJson: boolean): Promise<void> {
    if (isJson) return this.options.print(JSON.stringify(json))
    if (note !== undefined) await this.options.note(note)
    if (out !== undefined) await this.options.print(out)
    // Print errors last, so that long output does not scroll them off the screen.
    for (const error of errors) await this.options.note(error)
  }

  /** Prints the error of a failed command and returns its exit code. `words` are the command's arguments. */
  private async fail(error: unknown, isJson: boolean, command = '', words: readonly string[] = []): Promise<number> {
    const path = words.find((argument) => argument.startsWith('/')) ?? '/'
    const { text, exitCode, json } = failureOf(error, { command, path, words })
    await (isJson ? this.options.print(JSON.stringify(json)) : this.options.note(text))
    return exitCode
  }

  /** All commands share this watcher, so an event that matches several watches is printed once. */
  private readonly onWatchEvent = ({ type, path }: WatchedEvent): void => {
    if (!this.printsWatches || type === 'SessionEnded') return
    // zkCli.sh shows a reconnect as an event without a type or a path.
    const event = type === 'Reconnected' ? 'type:None path:null' : `type:${type} path:${plainValue(path)}`
    void this.options.print(
      this.options.isJson
        ? JSON.stringify({ event: type, path })
        : `\nWATCHER::\n\nWatchedEvent state:SyncConnected ${event}`,
    )
  }
}

/** Splits a command into its name and its arguments. Removes `--json`, unless it follows `--`. */
const commandIn = (words: readonly string[]) => {
  const endOfFlags = words.indexOf('--')
  const jsonIndex = words.indexOf('--json')
  const hasJsonFlag = jsonIndex >= 0 && (endOfFlags < 0 || jsonIndex < endOfFlags)
  const [name = '', ...rest] = hasJsonFlag ? words.toSpliced(jsonIndex, 1) : words
  return { name, rest, hasJsonFlag }
}

/** Reads the old form `ls PATH true` as `ls -w PATH`. As in zkCli.sh, even `false` sets the watch. */
const withOldWatch = (name: string, args: CommandArguments): CommandArguments => {
  const [path = '', ...others] = args.words
  return ['get', 'ls', 'stat'].includes(name) && ['true', 'false', 'watch'].includes(others.join(' '))
    ? { words: [path], flags: new Map([...args.flags, ['w', '']]) }
    : args
}

/**
 * Returns advice for a surplus argument. In the old forms `set PATH DATA 3` and `delete PATH 3`, zkCli.sh ignores the
 * version, and writes without the check that the script asks for.
 */
const adviceFor = ({ flags = {} }: ShellCommand, extra: string): string => {
  const quotes = 'Put quotes around an argument that contains spaces'
  if ('v' in flags && /^-?\d+$/.test(extra)) return `For a version, use -v ${extra}. ${quotes}`
  return 'w' in flags ? `For a watch, use -w. ${quotes}` : quotes
}

const isRedo = (line: string): boolean => {
  const words = splitArguments(line)
  return !isLeft(words) && commandIn(words.right).name === 'redo'
}

const help = (): string =>
  [
    'Commands (as in zkCli.sh). Add --json to any command for JSON output:',
    ...commandNames.map((name) => `\t${name} ${commands[name]?.usage ?? BUILTINS[name] ?? ''}`.trimEnd()),
  ].join('\n')

/**
 * Rejects a malformed path, which would otherwise be reported as a missing node. Applies only to commands whose usage
 * text names a path.
 */
const checkPath = ({ usage }: ShellCommand, path: string | undefined): void => {
  if (!/(?:^|[\s[])path/.test(usage) || path === undefined) return
  if (!path.startsWith('/')) throw new UsageError(`Path must start with / character: ${plainValue(path)}`)
  if (path.length > 1 && path.endsWith('/'))
    throw new UsageError(`Path must not end with / character: ${plainValue(path)}`)
}
