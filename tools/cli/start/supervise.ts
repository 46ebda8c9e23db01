/** Starts, monitors and stops the servers of a local ensemble. */
import { setTimeout as sleep } from 'node:timers/promises'
import { showAddress } from '../../../src/addresses/host-port.js'
import { fourLetter } from '../../../src/client/shell/four-letter.js'
import { plaintext } from '../../../src/transport/node/network.js'
import { LaunchedServer, showExit } from '../../../src/launcher/node/launched-server.js'
import { connectString, type ServerPlan } from '../../../src/launcher/plan.js'
import type { Sample, Status } from './status.js'
import { firstSample, nextSample } from './status.js'
import { logFile, zooCfgFile } from '../../../src/launcher/node/directory.js'
import { EXIT } from '../exit-code.js'
import { zabCommand } from '../invocation.js'
import type { Screen } from './screen.js'

const POLL_TIMEOUT_MS = 1000
const STOP_LIMIT_MS = 10_000
const RESTART_DELAY_MS = 1000
const MAX_RESTART_DELAY_MS = 30_000

export interface SuperviseOptions {
  /** Whether to restart a server that exits after the ensemble has begun to serve. */
  readonly restart: boolean
  readonly pollMs: number
  readonly stop: AbortSignal
  /** The Node arguments that run one server, without the path of its zoo.cfg. */
  readonly server: readonly string[]
  readonly screen: Screen
}

interface Server {
  readonly child: LaunchedServer
  sample: Sample
  restarts: number
}

/** Runs the servers until a stop is requested or the ensemble fails. */
export class Supervisor {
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

  /** Starts the servers, monitors them until shutdown, and then stops them. Resolves to the exit code. */
  async run(): Promise<number> {
    const { screen } = this.options
    for (const server of this.servers) this.start(server)
    await this.pollUntilShutdown()
    // Clear the table, which is about to become stale.
    screen.show([])
    screen.report('stopping', 'stopping …')
    // The last server is usually the leader. Stop it first, so that it does not warn about lost followers.
    await Promise.all(this.servers.toReversed().map(({ child }) => child.terminate(STOP_LIMIT_MS)))
    screen.report('stopped', 'all servers have stopped, and their data remains on disk')
    return this.failure.signal.aborted ? EXIT.violated : EXIT.held
  }

  /** Reports the status of all servers periodically. Also reports when the ensemble serves for the first time. */
  private async pollUntilShutdown(): Promise<void> {
    const { pollMs, screen } = this.options
    while (!this.shutdown.aborted) {
      const statuses = await Promise.all(this.servers.map(poll))
      if (this.shutdown.aborted) return
      screen.show(statuses)
      const leader = statuses.find(({ role }) => role === 'leader' || role === 'standalone')
      if (leader !== undefined && !this.hasServed) {
        showServing(screen, this.plans, leader)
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
    reportExit(this.options.screen, server.child, how, isRestarted)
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
    const { screen } = this.options
    const count = `${running} of ${voters} voters are running`
    if (running > 0 && this.hasServed)
      return screen.report('no-quorum', `no quorum: ${count}. Writes cannot commit until a majority is up`)
    screen.report('failed', running === 0 ? 'error: all voters have exited' : `error: cannot form a quorum: ${count}`)
    this.failure.abort()
  }
}

/** Sends `mntr` to a server, stores the new sample and returns its status. */
const poll = async (server: Server): Promise<Status> => {
  const response = await fourLetter(server.child.location.client, 'mntr', POLL_TIMEOUT_MS, plaintext.dial)
  server.sample = nextSample(server.sample, response, server.child.isRunning(), performance.now())
  return server.sample.status
}

/** Sleeps for the given time, or until the signal is aborted. */
const pause = (ms: number, signal: AbortSignal): Promise<void> =>
  sleep(ms, undefined, { signal }).catch(() => undefined)

/** Announces that the ensemble is ready. `first` is the status of the leader or the standalone server. */
const showServing = (screen: Screen, plans: readonly ServerPlan[], first: Status): void => {
  const leader = first.role === 'leader' ? first.id : undefined
  const command = zabCommand('status', first.address, '--send', 'srvr')
  const text =
    `the ensemble is ready${leader === undefined ? '' : `, led by server ${leader}`}. ` +
    `Connect any ZooKeeper client to ${connectString(plans)}\ntry: ${command}`
  screen.report('serving', text, { leader, connectString: connectString(plans), try: command })
}

/** Reports that a server exited, with its last log lines and how to restart it. */
const reportExit = (screen: Screen, server: LaunchedServer, how: string, isRestarted: boolean): void => {
  const { location } = server
  const log = server.lastLogLines()
  const again = zabCommand('server', zooCfgFile(location))
  screen.report(
    'ended',
    [
      `server ${location.id} exited (${how}). Last lines of ${logFile(location)}:`,
      ...log.map((line) => `  | ${line}`),
      isRestarted
        ? 'The server will be restarted.'
        : `Use --restart for automatic restarts. To restart this server now, run: ${again}`,
    ].join('\n'),
    { server: location.id, how, log, again, isRestarted },
  )
}
