/** One member of a loopback ensemble: its directory and its process. */
import type { ChildProcess } from 'node:child_process'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createWriteStream, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { isLeft } from 'fp-ts/lib/Either.js'
import { separate } from 'fp-ts/lib/ReadonlyArray.js'
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import { configurationFrom } from '../../../src/service/configuration/text.js'
import { makeDirectorySync } from '../../../src/shell/storage/make-directory.js'
import { locate } from '../directories/location.js'
import { readOnlyFiles } from '../../../src/shell/storage/read-only.js'
import type { Verdict } from '../../verdict.js'
import { all, inconclusive } from '../../verdict.js'
import { checkDirectories } from '../directories/check.js'
import { diagnose } from '../directories/diagnosis.js'
import type { Recorder } from './recorder.js'
import type { RelayPorts } from './routing.js'
import { relayedMemberLines } from './routing.js'

export const HOST = '127.0.0.1'
/** The number of committed transactions that a leader keeps in memory. It is small, to force SNAP. */
export const COMMITTED_WINDOW = 60
/** The time for which the last messages of a killed server may still be in flight. */
export const DRAIN_MS = 50

const COMMON_SETTINGS = [
  `commitLogCount=${COMMITTED_WINDOW}`,
  'preAllocSize=64',
  'maxClientCnxns=0',
  'admin.enableServer=false',
  '4lw.commands.whitelist=*',
  `clientPortAddress=${HOST}`,
]

/** Each member takes three consecutive entries of a list of ports: the client, quorum and election ports. */
export const PORTS_PER_MEMBER = 3

/** Returns the client port of a member. */
export const clientPortOf = (ports: readonly number[], id: ServerId): number => ports[PORTS_PER_MEMBER * (id - 1)] ?? 0

/** Returns the configuration of the members `ids`, which must be numbered from 1. */
export const loopbackConfiguration = (
  ports: readonly number[],
  ids: readonly ServerId[],
  observers: readonly ServerId[] = [],
): Configuration => {
  const lines = ids.map((id) => {
    const [, quorumPort = 0, electionPort = 0] = ports.slice(PORTS_PER_MEMBER * (id - 1))
    return `server.${id}=${HOST}:${quorumPort}:${electionPort}:${observers.includes(id) ? 'observer' : 'participant'}`
  })
  const configuration = configurationFrom(lines.join('\n'))
  if (configuration === undefined) throw new Error(`invalid ensemble configuration: ${lines.join(', ')}`)
  return configuration
}

/** Compares the data directories of stopped servers. */
export const checkDisks = async (directories: readonly string[], countsQuorums: boolean): Promise<Verdict> => {
  const { left: missing, right: locations } = separate(directories.map((each) => locate(each)))
  const verdict = await checkDirectories(readOnlyFiles(), locations, { timing: 'Stopped', countsQuorums })
  return all([verdict, ...missing.map(inconclusive)])
}

export interface MemberOptions {
  readonly id: ServerId
  /** Holds the member's zoo.cfg, output and data directory. */
  readonly directory: string
  readonly ports: readonly number[]
  readonly configuration: Configuration
  /** The relays through which the member reaches its peers. */
  readonly relayPorts?: ReadonlyMap<ServerId, RelayPorts>
  /** Additional lines for zoo.cfg. */
  readonly settings: readonly string[]
  /** Returns the program and its arguments, or a string to run in a shell. */
  readonly command: (zooCfg: string) => readonly string[] | string
  /** Called when the process exits unexpectedly or fails to start. */
  readonly onExit: (how: string) => void
}

export class Member {
  readonly data: string
  /** The file that holds the server's output. */
  readonly logFile: string
  private readonly zooCfg: string
  private child: ChildProcess | undefined
  private isPaused = false

  /** Prepares the member's directory without starting it. */
  constructor(private readonly options: MemberOptions) {
    const { id, directory, ports, configuration, relayPorts = new Map(), settings } = options
    this.data = join(directory, 'data')
    this.logFile = join(directory, 'server.log')
    this.zooCfg = join(directory, 'zoo.cfg')
    makeDirectorySync(this.data)
    writeFileSync(join(this.data, 'myid'), `${id}\n`)
    // Sometimes only a majority takes part, so a server with an empty directory must not wait for all voters.
    writeFileSync(join(this.data, 'initialize'), '')
    const lines = [...settings, ...COMMON_SETTINGS, `dataDir=${this.data}`, `clientPort=${clientPortOf(ports, id)}`]
    writeFileSync(this.zooCfg, [...lines, ...relayedMemberLines(configuration, id, HOST, relayPorts), ''].join('\n'))
  }

  isUp(): boolean {
    return this.child !== undefined
  }

  /** The process group id, or undefined while the member is down. */
  get group(): number | undefined {
    return this.child?.pid
  }

  /** Spawns the server unless it is running. `onExit` reports any exit that `kill` did not cause. */
  start(): void {
    if (this.child !== undefined) return
    const { onExit } = this.options
    const command = this.options.command(this.zooCfg)
    const [program = '', ...args] = typeof command === 'string' ? ['/bin/sh', '-c', command] : command
    // A separate process group lets `kill` stop the server's child processes too.
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], detached: true })
    // The parent process writes the server's output to the log file, so a simulated full disk does not affect that
    // file.
    const log = createWriteStream(this.logFile, { flags: 'a' })
    for (const output of [child.stdout, child.stderr]) output.pipe(log, { end: false })
    child.on('close', () => log.end())
    this.child = child
    child.on('error', ({ message }) => {
      // A failed spawn emits no exit event.
      if (this.child !== child || child.pid !== undefined) return
      this.child = undefined
      onExit(message)
    })
    child.on('exit', (code, signal) => {
      // `kill` clears `this.child` first, so an intended exit is not reported.
      if (this.child !== child) return
      this.child = undefined
      onExit(signal ?? `exit code ${code ?? 0}`)
    })
  }

  /** Sends SIGKILL and resolves after the process has exited. */
  async kill(): Promise<void> {
    const { child } = this
    if (child === undefined) return
    this.child = undefined
    this.isPaused = false
    const gone = child.exitCode === null && child.signalCode === null ? once(child, 'exit') : Promise.resolve()
    this.signal(child, 'SIGKILL')
    await gone
  }

  /**
   * Kills the server and passes the state on its disk to the checker, as if the server had restarted. Everything that
   * the server promised or acknowledged must be there. `afterDrain` runs once its last messages have arrived.
   */
  async killAndInspect(recorder: Recorder, afterDrain?: () => void): Promise<void> {
    await this.kill()
    await pause(DRAIN_MS)
    afterDrain?.()
    const { id: server } = this.options
    const location = locate(this.data)
    if (isLeft(location)) {
      recorder.recordProblem(`the disk of server ${server} was not checked: ${location.left}`)
      return
    }
    const { acceptedEpoch, currentEpoch, end, problems } = await diagnose(location.right, () => undefined)
    const found = {
      ...(acceptedEpoch === undefined ? {} : { acceptedEpoch }),
      ...(currentEpoch === undefined ? {} : { currentEpoch }),
      lastZxid: end,
    }
    recorder.recordEvent({ kind: 'Started', server, found })
    for (const problem of problems) recorder.recordProblem(problem)
  }

  /** Suspends or resumes the process. */
  pause(isPaused: boolean): void {
    if (this.child === undefined || this.isPaused === isPaused) return
    this.isPaused = isPaused
    this.signal(this.child, isPaused ? 'SIGSTOP' : 'SIGCONT')
  }

  /** Sends a signal to the child's whole process group. */
  private signal({ pid }: ChildProcess, signal: NodeJS.Signals): void {
    if (pid === undefined) return
    try {
      // A negative pid addresses the process group.
      process.kill(-pid, signal)
    } catch {
      // The process has already exited.
    }
  }
}
