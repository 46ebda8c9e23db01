/** Implements `zab sandbox`. */
import { spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { constants } from 'node:os'
import { addressOf } from '../../../model/testing/bridge.js'
import { reportOf } from '../../../model/testing/report.js'
import { TICK_RANGE_MS } from '../../../model/testing/servers.js'
import { pluralize } from '../../../src/service/format.js'
import { problemOf } from '../../../src/shell/runtime/problem.js'
import { stopOnSignal } from '../command.js'
import { EXIT } from '../exit-code.js'
import type { JsonFlag } from '../output.js'
import { printText, reportError, reportUsageError } from '../output.js'
import { openControl } from './control.js'
import type { Round } from './sandbox.js'
import { openSandbox } from './sandbox.js'

export interface SandboxFlags extends JsonFlag {
  readonly servers: number
  readonly observers: number
  /** In milliseconds. */
  readonly tickTime?: number
  readonly initLimit?: number
  readonly syncLimit?: number
  readonly chaos?: true
  readonly without?: readonly string[]
  readonly seed?: number
}

/** Random seeds are short, so that they are easy to copy. */
const SEED_COUNT = 1_000_000

/** Serves until a signal arrives, or until the command in `words` ends. Resolves to the exit code. */
export const runSandbox = async (flags: SandboxFlags, words: readonly string[]): Promise<number> => {
  const { servers: voters, observers, without = [], seed = randomInt(SEED_COUNT) } = flags
  const { tickTime: tickTimeMs, initLimit, syncLimit } = flags
  const [minTickMs, maxTickMs] = TICK_RANGE_MS
  if (tickTimeMs !== undefined && (tickTimeMs < minTickMs || tickTimeMs > maxTickMs))
    return reportUsageError(`--tick-time is out of range. Use ${minTickMs}ms to ${maxTickMs}ms`)
  const stop = stopOnSignal()
  let violation: string | undefined
  const onViolation = (error: unknown): void => {
    violation = problemOf(error)
    stop.abort()
  }
  const ensemble = { voters, observers, seed, tickTimeMs, initLimit, syncLimit }
  const sandbox = await openSandbox({ ...ensemble, without, hasChaos: flags.chaos === true, onViolation })
  const connectString = sandbox.ports.addresses.join(',')
  const control = `http://${await addressOf(openControl(sandbox))}`
  const text = `connect string: ${connectString}\ncontrol: ${control}\nseed: ${seed}`
  const [program, ...args] = words
  // A command keeps standard output for itself.
  const stream = program === undefined ? process.stdout : process.stderr
  await printText(`${flags.json === true ? JSON.stringify({ connectString, control, seed }) : text}\n`, stream)

  let exitCode: number = EXIT.held
  if (program !== undefined) {
    const env = { ...process.env, ZAB_CONNECT: connectString, ZAB_CONTROL: control }
    try {
      exitCode = await runCommand(program, args, env, stop.signal)
    } catch (error) {
      return reportUsageError(`cannot run ${program}: ${problemOf(error)}. Check its name and PATH`)
    }
    await printText(`${conclusionOf(sandbox.round(), exitCode, seed)}\n`, process.stderr)
  } else if (!stop.signal.aborted) await once(stop.signal, 'abort')
  return violation === undefined ? exitCode : reportError(`${violation}. Please report this bug in zab`, EXIT.violated)
}

/** The exit code that a shell reports for a signal is this number plus the signal's number. */
const SIGNAL_BASE = 128

/** Runs the command, terminates it when `stop` aborts, and resolves to its exit code. Rejects if it cannot start. */
const runCommand = async (
  program: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  stop: AbortSignal,
): Promise<number> => {
  const child = spawn(program, args, { env, stdio: 'inherit' })
  // Ctrl-C also reaches the command, which may need the ensemble to clean up.
  const terminate = (): void => {
    setTimeout(() => child.kill('SIGTERM'), TERMINATE_AFTER_MS)
    setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS)
  }
  if (stop.aborted) terminate()
  else stop.addEventListener('abort', terminate)
  await once(child, 'exit')
  return child.exitCode ?? SIGNAL_BASE + constants.signals[child.signalCode ?? 'SIGTERM']
}

const TERMINATE_AFTER_MS = 2000
const KILL_AFTER_MS = 10_000

/** Returns the report after a failure, and one line after a success. */
const conclusionOf = (round: Round, exitCode: number, firstSeed: number): string => {
  const { injector, seed } = round
  const hasBeenReset = seed !== firstSeed
  if (injector.gateway.clients.length === 0 && !hasBeenReset)
    return 'warning: no client has connected to the sandbox. The command must take its servers from $ZAB_CONNECT'
  const faults = `${pluralize(injector.startedCount, 'fault')}${hasBeenReset ? ' since the last reset' : ''}`
  if (exitCode === 0) return `The command succeeded (seed ${firstSeed}, ${faults}).`
  const scope = hasBeenReset
    ? `\nThis report begins at the last reset (seed ${seed}). For an earlier test, print GET /summary before its reset.`
    : ''
  return `\n${reportOf(round)}\n\nThe command exited with ${exitCode} (seed ${firstSeed}, ${faults}).${scope}`
}
