/** The production server on a simulated machine, under a service manager that restarts it after a failure. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { exitCode } from '../../src/configuration/limits.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { LogEvent } from '../../src/server/log-event.js'
import { showError } from '../../src/service/configuration/error.js'
import { readStartConfiguration } from '../../src/shell/configuration/read.js'
import type { Host } from '../../src/shell/host.js'
import { startServer } from '../../src/shell/server/running-server.js'
import type { EventLoop } from './event-loop.js'
import { ZOO_CFG } from './installation.js'
import type { Machine } from './machine.js'
import type { HostHooks } from './observe.js'
import { observed } from './observe.js'
import type { Recorder } from './run-log.js'

/** As in the systemd unit. */
const RESTART_MS = 2000

/** Only a bug, or damage to some server, causes these events. */
const DIVERGENCES: readonly LogEvent[] = [
  'history.gap',
  'history.differs',
  'data.differs',
  'snapshot.differs',
  'ensemble.differs',
]

/** After these events, a server takes no further step. */
const FAILURES: readonly LogEvent[] = ['storage.failed', 'server.fails', 'data.suspect']

/** Changes the operating system of a server. Tests inject bugs with it. */
export type HostPatch = (host: Host) => Host

/** The parts of its ensemble that a server uses. */
interface Surroundings {
  readonly loop: EventLoop
  readonly log: Recorder
  readonly hooks: readonly HostHooks[]
  readonly servers: readonly Server[]
}

export class Server {
  /** True from `start` until the operator stops the server, even while it waits for a restart. */
  isEnabled = false
  /** True once any of its files were damaged. The server then counts toward the faulty minority for the whole run. */
  isDamaged = false
  /** The former content of the damaged configuration files, by path. */
  readonly lostConfiguration = new Map<string, Uint8Array>()
  hasForeignData = false
  /** True from a report of damage until the server serves again. A power cut can also cause such a report. */
  isIncomplete = false
  hasServed = false
  /** True from SIGTERM or a fatal failure until the next start. */
  isStopping = false
  private shutdown = new AbortController()
  private readonly loop: EventLoop
  private readonly log: Recorder

  constructor(
    readonly id: ServerId,
    readonly machine: Machine,
    private readonly ensemble: Surroundings,
    private readonly patch: HostPatch,
  ) {
    this.loop = ensemble.loop
    this.log = ensemble.log
  }

  get isRunning(): boolean {
    return this.machine.process !== undefined
  }

  /** True if the server has damage that only an operator can repair. */
  get needsOperator(): boolean {
    return this.hasForeignData || this.lostConfiguration.size > 0
  }

  start(): void {
    this.isEnabled = true
    if (this.isRunning) return
    this.shutdown = new AbortController()
    this.isStopping = false
    this.machine.spawn(
      async (host) =>
        this.exit(await this.main(this.patch(observed(host, this.id, this.ensemble.hooks)), this.shutdown.signal)),
      (error) => {
        const [first, ...stack] = (error instanceof Error ? (error.stack ?? '') : String(error)).split('\n')
        this.log.report('TOTAL', [`server ${this.id} has an uncaught exception: ${first}`, ...stack].join('\n'))
      },
    )
  }

  /** Stops the server. After SIGTERM, which is the default, the process takes time to exit. */
  stop(how?: 'kill' | 'powerCut'): void {
    const { machine, shutdown } = this
    this.isEnabled = false
    this.isStopping = true
    if (how !== undefined) this.end(how)
    else if (machine.process !== undefined) this.loop.schedule(machine.process, 0, () => shutdown.abort())
  }

  /** Ends the process at once, if one runs. */
  private end(how: 'kill' | 'powerCut'): void {
    if (this.isRunning) for (const hooks of this.ensemble.hooks) hooks.stopped?.(this.id)
    if (how === 'powerCut') this.machine.cutPower()
    else this.machine.kill()
  }

  /** Runs the server as `zab server` does, and resolves to its exit code. */
  private async main(host: Host, shutdown: AbortSignal): Promise<number> {
    const loaded = await readStartConfiguration(host, ZOO_CFG)
    if (isLeft(loaded)) {
      this.log.note('essential', loaded.left.map(showError).join('\n'), this.id)
      return exitCode.misconfigured
    }
    const write = (text: string, event: LogEvent): void => this.observe(text, event)
    const log = { info: write, warn: write, error: write }
    const started = await startServer(host, loaded.right.configuration, log, shutdown)
    if (isLeft(started)) return started.left
    const stop = (): void => void started.right.stop()
    if (shutdown.aborted) stop()
    else shutdown.addEventListener('abort', stop)
    return started.right.ended
  }

  /** Records a line of the server's log. A server often recovers from a bug, so that only its log shows it. */
  private observe(text: string, event: LogEvent): void {
    const { id, log } = this
    log.noteLine(id, text, event)
    if (FAILURES.includes(event)) this.isStopping = true
    if (text.includes('internal error')) log.report('TOTAL', `server ${id} logs: ${text}`)
    if (this.isUnexplained(text, event)) log.report('ALARM', `server ${id} logs ${event}, and no fault explains that`)
    if (event === 'storage.damaged' || event === 'disk.empty') this.isIncomplete = true
    if (!['election.leads', 'election.follows', 'election.observes'].includes(event)) return
    this.hasServed = true
    this.isIncomplete = false
  }

  private isUnexplained(text: string, event: LogEvent): boolean {
    if (DIVERGENCES.includes(event)) return !this.ensemble.servers.some(({ isDamaged }) => isDamaged)
    if (this.isDamaged) return false
    // A power cut or a disk error can corrupt only the last records of a log.
    if (event === 'storage.damaged') return !(this.machine.mayHaveTornWrites && text.includes('corrupt record'))
    return event === 'snapshot.unusable' || (event === 'disk.empty' && this.hasServed)
  }

  private exit(code: number): void {
    const lacksAddress = code === exitCode.cannotListen && this.machine.node.hasMissedOwnName
    this.end('kill')
    if (code === exitCode.stopped) return
    this.log.note('helpful', `exits with code ${code}`, this.id)
    if (!this.isDamaged && !this.machine.hasDiskFault && !lacksAddress)
      this.log.report('TOTAL', `server ${this.id} exits with code ${code}, although its disk has no fault`)
    if (code !== exitCode.misconfigured)
      this.loop.schedule(this.loop.main, RESTART_MS, () => this.isEnabled && this.start())
  }
}
