/** Starts, monitors and stops the servers of a local ensemble. */
import { setTimeout as sleep } from 'node:timers/promises'
import { showAddress } from '../../src/service/configuration/host.js'
import { fourLetter } from '../../src/shell/node/client/four-letter.js'
import { LaunchedServer, showExit } from '../../oracle/runners/launcher/launched-server.js'
import type { ServerPlan } from '../../oracle/runners/launcher/plan.js'
import type { Sample, Status } from './status.js'
import { firstSample, nextSample } from './status.js'

const POLL_TIMEOUT_MS = 1000
const STOP_LIMIT_MS = 10_000
const RESTART_DELAY_MS = 1000
const MAX_RESTART_DELAY_MS = 30_000

export type EnsembleEvent =
  | {
      readonly kind: 'Starting'
      readonly plans: readonly ServerPlan[]
      /** The URLs of the servers' status pages. */
      readonly statusPages: readonly string[]
      readonly hasData: boolean
      readonly passwordFile: string
    }
  | { readonly kind: 'Polled'; readonly statuses: readonly Status[] }
  /** The ensemble serves for the first time. `first` is the leader or the standalone server. */
  | { readonly kind: 'Serving'; readonly plans: readonly ServerPlan[]; readonly first: Status }
  | { readonly kind: 'Exited'; readonly server: LaunchedServer; readonly how: string; readonly isRestarted: boolean }
  /** Too few voters are running. This is fatal if none is left, or if the ensemble has never served. */
  | { readonly kind: 'NoQuorum'; readonly running: number; readonly voters: number; readonly isFatal: boolean }
  | { readonly kind: 'Stopping' | 'Stopped' }

export interface SuperviseOptions {
  /** Whether to restart a server that exits after the ensemble has begun to serve. */
  readonly restart: boolean
  readonly pollMs: number
  readonly stop: AbortSignal
  /** The Node arguments that run one server, without the path of its zoo.cfg. */
  readonly server: readonly string[]
  readonly onEvent: (event: EnsembleEvent) => void
}

interface Server {
  readonly child: LaunchedServer
  sample: Sample
  restarts: number
}

/** Runs the servers until a stop is requested or the ensemble fails. Resolves after all of them have stopped. */
export const supervise = async (
  plans: readonly ServerPlan[],
  voters: number,
  options: SuperviseOptions,
): Promise<'stopped' | 'failed'> => new Supervisor(plans, voters, options).run()

class Supervisor {
  private readonly failure = new AbortController()
  /** Aborted when a stop is requested or the ensemble fails. */
  private readonly shutdown: AbortSignal
  private readonly servers: readonly Server[]
  private hasServed = false

  /** The servers with ids up to `voters` are the voters. */
  constructor(
    private readonly plans: readonly ServerPlan[],
    private readonly voters: number,
    private readonly options: SuperviseOptions,
  ) {
    this.shutdown = AbortSignal.any([options.stop, this.failure.signal])
    this.servers = plans.map((plan) => ({
      child: new LaunchedServer(plan, { command: (zooCfg) => [process.execPath, ...options.server, zooCfg] }),
      sample: firstSample(plan.id, showAddress(plan.client)),
      restarts: 0,
    }))
  }

  /** Starts the servers, monitors them until shutdown, and then stops them. */
  async run(): Promise<'stopped' | 'failed'> {
    for (const server of this.servers) this.start(server)
    await this.pollUntilShutdown()
    this.options.onEvent({ kind: 'Stopping' })
    // The last server is usually the leader. Stop it first, so that it does not warn about lost followers.
    await Promise.all(this.servers.toReversed().map(({ child }) => child.terminate(STOP_LIMIT_MS)))
    this.options.onEvent({ kind: 'Stopped' })
    return this.failure.signal.aborted ? 'failed' : 'stopped'
  }

  /** Reports the status of all servers periodically. Also reports when the ensemble serves for the first time. */
  private async pollUntilShutdown(): Promise<void> {
    const { onEvent, pollMs } = this.options
    while (!this.shutdown.aborted) {
      const statuses = await Promise.all(this.servers.map(poll))
      if (this.shutdown.aborted) return
      onEvent({ kind: 'Polled', statuses })
      const leader = statuses.find(({ role }) => role === 'leader' || role === 'standalone')
      if (leader !== undefined && !this.hasServed) {
        onEvent({ kind: 'Serving', plans: this.plans, first: leader })
        this.hasServed = true
      }
      await pause(pollMs, this.shutdown)
    }
  }

  private start(server: Server): void {
    server.child.start()
    void this.handleExit(server)
  }

  /** Waits for a server to exit. Then restarts it, or checks whether the remaining servers are a quorum. */
  private async handleExit(server: Server): Promise<void> {
    const how = showExit(await server.child.ended)
    if (this.shutdown.aborted) return
    const isRestarted = this.options.restart && this.hasServed
    this.options.onEvent({ kind: 'Exited', server: server.child, how, isRestarted })
    if (isRestarted) await this.restart(server)
    else this.checkQuorum()
  }

  /** Restarts a server with exponential backoff, unless shutdown begins first. */
  private async restart(server: Server): Promise<void> {
    const delayMs = Math.min(MAX_RESTART_DELAY_MS, RESTART_DELAY_MS * 2 ** server.restarts)
    server.restarts += 1
    await pause(delayMs, this.shutdown)
    if (this.shutdown.aborted) return
    this.start(server)
  }

  /** Reports the loss of a majority. The ensemble fails if no voter is left, or if it has never served. */
  private checkQuorum(): void {
    const { voters } = this
    const running = this.servers.filter(({ child }) => child.location.id <= voters && child.isRunning()).length
    if (2 * running > voters) return
    const isFatal = running === 0 || !this.hasServed
    this.options.onEvent({ kind: 'NoQuorum', running, voters, isFatal })
    if (isFatal) this.failure.abort()
  }
}

/** Sends `mntr` to a server, stores the new sample and returns its status. */
const poll = async (server: Server): Promise<Status> => {
  const response = await fourLetter(server.child.location.client, 'mntr', POLL_TIMEOUT_MS)
  server.sample = nextSample(server.sample, response, server.child.isRunning(), performance.now())
  return server.sample.status
}

/** Sleeps for the given time, or until the signal is aborted. */
const pause = (ms: number, signal: AbortSignal): Promise<void> =>
  sleep(ms, undefined, { signal }).catch(() => undefined)
