/** Implements `zab sandbox`. */
import { spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { constants } from 'node:os'
import { addressOf } from '../../../simulation/testing/bridge.js'
import { PAUSE_NOTICE } from '../../../simulation/testing/chaos.js'
import { reportOf } from '../../../simulation/testing/report.js'
import { TICK_RANGE_MS } from '../../../simulation/testing/servers.js'
import { pluralize } from '../../../src/text/quantities.js'
import { problemOf } from '../../../src/host/runtime/problem.js'
import { stopOnSignal } from '../command.js'
import { EXIT } from '../exit-code.js'
import type { JsonFlag } from '../output.js'
import { printText, reportError, reportUsageError } from '../output.js'
import { openControl } from './control.js'
import type { Round, Sandbox } from './sandbox.js'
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
  readonly port?: number
  readonly runs?: number
  /** In milliseconds. */
  readonly timeout?: number
}

/** Random seeds are short, so that they are easy to copy. */
const SEED_COUNT = 1_000_000

/** Serves until a signal arrives, or until the command in `words` ends. Resolves to the exit code. */
export const runSandbox = async (flags: SandboxFlags, words: readonly string[]): Promise<number> => {
  const { servers: voters, observers, without = [], seed = randomInt(SEED_COUNT) } = flags
  const { tickTime: tickTimeMs, initLimit, syncLimit, port } = flags
  const [program] = words
  const misuse = misuseOf(flags, words)
  if (misuse !== undefined) return reportUsageError(misuse)
  const stop = stopOnSignal()
  let violation: string | undefined
  const onViolation = (error: unknown): void => {
    violation = problemOf(error)
    stop.abort()
  }
  const ensemble = { voters, observers, seed, tickTimeMs, initLimit, syncLimit }
  let sandbox: Sandbox
  try {
    sandbox = await openSandbox({ ...ensemble, port, without, hasChaos: flags.chaos === true, onViolation })
  } catch (error) {
    if (port === undefined || !(error instanceof Error && 'syscall' in error)) throw error
    return reportUsageError(`${problemOf(error)}. Choose another --port, or omit it to get free ports`)
  }
  const connectString = sandbox.ports.addresses.join(',')
  const control = `http://${await addressOf(openControl(sandbox))}`
  const text = `connect string: ${connectString}\ncontrol: ${control}\nseed: ${seed}`
  // A command keeps standard output for itself.
  const stream = program === undefined ? process.stdout : process.stderr
  await printText(`${flags.json === true ? JSON.stringify({ connectString, control, seed }) : text}\n`, stream)

  let exitCode: number = EXIT.held
  if (program !== undefined) {
    const env = { ...process.env, ZAB_CONNECT: connectString, ZAB_CONTROL: control }
    try {
      exitCode = await repeatCommand(sandbox, flags, stop.signal, (signal) =>
        runCommand(program, words.slice(1), { env, detached: flags.timeout !== undefined }, signal),
      )
    } catch (error) {
      return reportUsageError(`cannot run ${program}: ${problemOf(error)}. Check its name and PATH`)
    }
  } else if (!stop.signal.aborted) await once(stop.signal, 'abort')
  return violation === undefined ? exitCode : reportError(`${violation}. Please report this bug in zab`, EXIT.violated)
}

/** Returns the reason why the options cannot be used, if there is one. */
const misuseOf = ({ tickTime, runs, timeout }: SandboxFlags, words: readonly string[]): string | undefined => {
  const [minMs, maxMs] = TICK_RANGE_MS
  if (tickTime !== undefined && (tickTime < minMs || tickTime > maxMs))
    return `--tick-time is out of range. Use ${minMs}ms to ${maxMs}ms`
  const lacksCommand = words.length === 0 && (runs !== undefined || timeout !== undefined)
  return lacksCommand ? '--runs and --timeout need a command. Add one after --' : undefined
}

/** Runs the command on one empty ensemble after another, until it fails or is stopped. Resolves to the exit code. */
const repeatCommand = async (
  sandbox: Sandbox,
  { runs = 1, timeout, chaos }: SandboxFlags,
  stop: AbortSignal,
  start: (signal: AbortSignal) => Promise<number>,
): Promise<number> => {
  for (let run = 1; run <= runs; run += 1) {
    if (run > 1) await sandbox.reset()
    if (stop.aborted) return EXIT.unknown
    const { seed } = sandbox.round()
    const limit = timeout === undefined ? undefined : AbortSignal.timeout(timeout)
    const signal = limit === undefined ? stop : AbortSignal.any([stop, limit])
    // A stopped command closes its sessions, which would erase a deadlock from the report.
    let stopped: Ending | undefined
    const onStop = (): void => {
      stopped = {
        how: limit?.aborted === true ? `timed out after ${timeout} ms` : 'was interrupted',
        report: reportOf(sandbox.round()),
      }
    }
    signal.addEventListener('abort', onStop)
    const exitCode = await start(signal)
    signal.removeEventListener('abort', onStop)
    const failed = exitCode === 0 ? undefined : { how: `exited with ${exitCode}`, report: reportOf(sandbox.round()) }
    await printText(`${conclusionOf(sandbox.round(), stopped ?? failed, seed)}\n`, process.stderr)
    if (stop.aborted) return exitCode === 0 ? EXIT.unknown : exitCode
    if (stopped !== undefined) return EXIT.budget
    if (exitCode !== 0) return exitCode
    if (chaos === true && isUnused(sandbox.round(), seed)) return EXIT.unknown
  }
  return EXIT.held
}

/** The exit code that a shell reports for a signal is this number plus the signal's number. */
const SIGNAL_BASE = 128

/**
 * Runs the command, terminates it when `stop` aborts, and resolves to its exit code. Rejects if it cannot start. A
 * `detached` command has its own process group, so that the signals also reach the processes that it has started.
 */
const runCommand = async (
  program: string,
  args: readonly string[],
  options: { readonly env: NodeJS.ProcessEnv; readonly detached: boolean },
  stop: AbortSignal,
): Promise<number> => {
  const child = spawn(program, args, { ...options, stdio: 'inherit' })
  const send = (signal: NodeJS.Signals): void => {
    try {
      if (child.pid !== undefined) process.kill(options.detached ? -child.pid : child.pid, signal)
    } catch {
      // All processes have already exited.
    }
  }
  // The command may need the ensemble to clean up after Ctrl-C.
  const terminate = (): void => {
    // The terminal signals only the sandbox's own process group.
    if (options.detached) send('SIGINT')
    setTimeout(send, TERMINATE_AFTER_MS, 'SIGTERM')
    setTimeout(send, KILL_AFTER_MS, 'SIGKILL')
  }
  stop.addEventListener('abort', terminate)
  await once(child, 'exit')
  stop.removeEventListener('abort', terminate)
  // A process that outlives its parent would keep the caller's pipes open.
  if (options.detached && stop.aborted) send('SIGKILL')
  return child.exitCode ?? SIGNAL_BASE + constants.signals[child.signalCode ?? 'SIGTERM']
}

const TERMINATE_AFTER_MS = 2000
const KILL_AFTER_MS = 10_000

/** The end of a run that did not succeed. `how` completes the sentence "The command …". */
interface Ending {
  readonly how: string
  readonly report: string
}

/** Returns whether no client has connected since the start of a run. After a reset, that is unknown. */
const isUnused = ({ injector, seed }: Round, firstSeed: number): boolean =>
  seed === firstSeed && injector.gateway.clients.length === 0

const NO_CLIENT = 'warning: no client has connected to the sandbox. The command must take its servers from $ZAB_CONNECT'

/** Returns the report after a failure, and one line after a success. */
const conclusionOf = (round: Round, ending: Ending | undefined, firstSeed: number): string => {
  const { injector, seed } = round
  const hasBeenReset = seed !== firstSeed
  if (isUnused(round, firstSeed)) return ending === undefined ? NO_CLIENT : `${NO_CLIENT}\nThe command ${ending.how}.`
  const faults = `${pluralize(injector.startedCount, 'fault')}${hasBeenReset ? ' since the last reset' : ''}`
  const hasPaused = round.timeline.steps.some(({ text }) => text === PAUSE_NOTICE)
  const caveat = hasPaused ? `\nwarning: this run had fewer faults, because ${PAUSE_NOTICE}` : ''
  if (ending === undefined) return `The command succeeded (seed ${firstSeed}, ${faults}).${caveat}`
  const scope = hasBeenReset
    ? `\nThis report begins at the last reset (seed ${seed}). For an earlier test, print GET /summary before its reset.`
    : ''
  return `\n${ending.report}\n\nThe command ${ending.how} (seed ${firstSeed}, ${faults}).${scope}`
}
