/**
 * Plays many scenarios. The next scenario starts when the previous one ends or becomes slow. Waits therefore overlap,
 * while a crash usually has only one possible cause.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Address } from '../../../src/service/configuration/host.js'
import { showAddress } from '../../../src/service/configuration/host.js'
import type { Scenario } from '../../api/scenario.js'
import type { Suspect } from '../../api/suspects.js'
import { rankSuspects } from '../../api/suspects.js'
import type { Transcript } from '../../api/transcript.js'
import { Connection } from './connection.js'
import type { Limits, Played } from './play.js'
import { Play } from './play.js'
import type { Target } from './round.js'
import { WAIT_LIMITS } from './timekeeper.js'

export interface PlayOptions {
  readonly stop?: AbortSignal
  /** The defaults suit real servers. */
  readonly limits?: Partial<Limits>
  readonly onProgress?: ((done: number, total: number) => void) | undefined
  /** True if other requests run at the same time. A lost connection then has no known cause, and gives DISRUPTED. */
  readonly isBeside?: boolean
}

const LIMITS: Limits = { ...WAIT_LIMITS, overdueMs: 1_000, returnMs: 15_000 }
/**
 * A scenario has about three open connections, and the timed scenarios run beside the others. ZooKeeper's default limit
 * is 60 connections per client address.
 */
const MAX_IN_FLIGHT = 8
const SLOW_MS = 150
const RETRY_MS = 100

export interface Plays {
  /** The transcript of each scenario, or the reason why it did not run. */
  readonly results: ReadonlyMap<Scenario, Transcript | string>
  /** The outages that no single scenario reproduced. */
  readonly unattributed: readonly Transcript[]
}

export const DISRUPTED = 'it lost a connection while other requests ran. Repeat the scenario alone'

const BETWEEN_SCENARIOS: Transcript = { scenario: { name: 'setup or teardown', steps: [] }, entries: [] }

export const playAll = (target: Target, scenarios: readonly Scenario[], options: PlayOptions = {}): Promise<Plays> =>
  new Player(target, scenarios, options).run()

/** Returns why a server grants no session, or undefined if it grants one. */
export const findObstacle = async (
  { dial }: Target,
  server: Address,
  { limits }: PlayOptions,
): Promise<string | undefined> => {
  const { responseMs, overdueMs } = { ...LIMITS, ...limits }
  const connection = new Connection(dial(server))
  const hasSession = await connection.hasSession(responseMs)
  const obstacle = hasSession ? undefined : (connection.closure ?? 'the server granted no session in time')
  if (hasSession) await connection.call({ op: 'closeSession' }, overdueMs)
  connection.close()
  return obstacle
}

interface Attempt {
  readonly scenario: Scenario
  readonly play: Play
  readonly played: Played
}

const isDisrupted = ({ played }: Attempt): boolean =>
  played.kind === 'NoSession' || (played.kind === 'Played' && played.transcript.outage !== undefined)

const lacksResponse = ({ played }: Attempt): boolean =>
  played.kind === 'Played' && played.transcript.entries.some(({ kind }) => kind === 'NoResponse')

const suspectsIn = (attempts: readonly Attempt[]): readonly Suspect[] =>
  attempts.flatMap(({ played, play: { sentAtMs } }) => (played.kind === 'Played' ? [{ ...played, sentAtMs }] : []))

class Player {
  private readonly results = new Map<Scenario, Transcript | string>()
  private readonly unattributed: Transcript[] = []
  private readonly limits: Limits
  /** Set once a server has failed to return. */
  private obstacle: string | undefined

  constructor(
    private readonly target: Target,
    private readonly scenarios: readonly Scenario[],
    private readonly options: PlayOptions,
  ) {
    this.limits = { ...LIMITS, ...options.limits }
  }

  async run(): Promise<Plays> {
    const queue = [...this.scenarios]
    while (queue.length > 0 && this.canContinue()) await this.investigate(await this.playUntilDisrupted(queue))
    const reason = this.obstacle ?? 'the run was stopped'
    const results = new Map(this.scenarios.map((scenario) => [scenario, this.results.get(scenario) ?? reason]))
    return { results, unattributed: this.unattributed }
  }

  private canContinue(): boolean {
    return this.obstacle === undefined && this.options.stop?.aborted !== true
  }

  /** Takes scenarios from the queue until an outage. Returns the attempts that the outage disrupted. */
  private async playUntilDisrupted(queue: Scenario[]): Promise<readonly Attempt[]> {
    const disrupted: Attempt[] = []
    const inFlight = new Set<Promise<void>>()
    while (disrupted.length === 0 && this.canContinue()) {
      const scenario = queue.shift()
      if (scenario === undefined) break
      const done: Promise<void> = this.attempt(scenario).then((attempt) => {
        inFlight.delete(done)
        if (isDisrupted(attempt) || (this.options.isBeside === true && lacksResponse(attempt))) disrupted.push(attempt)
        else this.accept(attempt)
      })
      inFlight.add(done)
      await Promise.race([done, delay(SLOW_MS, undefined, { ref: false })])
      if (inFlight.size >= MAX_IN_FLIGHT) await Promise.race(inFlight)
    }
    await Promise.all(inFlight)
    return disrupted
  }

  /** Finds the scenario that caused an outage, by repeating the disrupted ones alone. */
  private async investigate(disrupted: readonly Attempt[]): Promise<void> {
    if (disrupted.length === 0) return
    if (this.options.isBeside === true) {
      for (const { scenario } of disrupted) this.results.set(scenario, DISRUPTED)
      await this.recover(disrupted, undefined)
      return
    }
    const suspects = disrupted.filter(({ played }) => played.kind === 'Played')
    const ranked = rankSuspects(suspectsIn(suspects), this.scenarios)
    const culprit = suspects.length === 1 ? suspects[0] : undefined
    const wasDown = await this.recover(disrupted, ranked[0]?.scenario)
    if (culprit !== undefined) this.accept(culprit)
    const repeated: Attempt[] = []
    for (const { scenario } of disrupted.filter((attempt) => attempt !== culprit)) {
      if (!this.canContinue()) break
      const attempt = await this.attempt(scenario)
      repeated.push(attempt)
      this.accept(attempt)
      if (isDisrupted(attempt)) await this.recover([attempt], scenario)
      // The server grants sessions but fails in the setup, so all other scenarios would fail too.
      if (attempt.played.kind === 'NoSession') this.obstacle ??= attempt.played.reason
    }
    if (culprit !== undefined || suspectsIn(repeated.filter(isDisrupted)).length > 0) return
    // The outage has no known cause, but it must still be reported.
    const likeliest = ranked[0] ?? (wasDown ? BETWEEN_SCENARIOS : undefined)
    if (likeliest === undefined) return
    const names = ranked.map(({ scenario }) => scenario.name)
    const outage = { kind: likeliest.outage?.kind ?? 'crash', isAttributed: false, suspects: names }
    this.unattributed.push({ ...likeliest, outage })
  }

  /** The connections of a scenario go to one server by default, because another server's reads may be stale. */
  private async attempt(scenario: Scenario): Promise<Attempt> {
    const { servers, dial } = this.target
    // The choice depends only on the scenario, so that `--scenario` repeats a failure at the same server.
    const index = scenario.name.length
    const [server, other] = [index, index + 1].map((each) => servers[each % servers.length])
    if (server === undefined || other === undefined) throw new Error('the target has no servers')
    const play = new Play(scenario, (isElsewhere) => dial(isElsewhere ? other : server), this.limits, this.options.stop)
    return { scenario, play, played: await play.run() }
  }

  private accept({ scenario, played }: Attempt): void {
    this.results.set(scenario, played.kind === 'Played' ? played.transcript : played.reason)
    this.options.onProgress?.(this.results.size, this.scenarios.length)
  }

  /**
   * Waits until all servers grant sessions again, and deletes the nodes of the disrupted attempts. Returns whether a
   * server was unavailable.
   */
  private async recover(disrupted: readonly Attempt[], suspect: Scenario | undefined): Promise<boolean> {
    const remedy =
      suspect === undefined
        ? 'Run the server in a restart loop'
        : `Restart it, and add --skip "${suspect.name}". To avoid an operation in all phases, skip "probe: OPERATION"`
    const deadline = performance.now() + this.limits.returnMs
    let wasDown = false
    for (const server of this.target.servers) {
      while (this.canContinue() && (await findObstacle(this.target, server, this.options)) !== undefined) {
        wasDown = true
        if (performance.now() > deadline)
          this.obstacle = `${showAddress(server)} did not return after an outage. ${remedy}`
        await delay(RETRY_MS)
      }
    }
    if (this.canContinue()) await Promise.all(disrupted.map(({ play }) => play.cleanUp()))
    return wasDown
  }
}
