/**
 * Plays many scenarios. The next scenario starts when the previous one ends or becomes slow. Waits therefore overlap,
 * while a crash usually has only one possible cause.
 *
 * This file decides what a disturbance means. A scenario that was disturbed or did not finish is repeated alone. If that
 * happens again, it has no verdict, and the run cannot pass.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Address } from '../../../src/addresses/host-port.js'
import { showAddress } from '../../../src/addresses/host-port.js'
import type { CheckOutcome } from '../../api/result.js'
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
  /** Resolves when the other requests of the run have ended. Until then, a lost connection has no known cause. */
  readonly beside?: Promise<unknown>
}

const LIMITS: Limits = { ...WAIT_LIMITS, eventMs: 1_000, returnMs: 15_000 }
/**
 * A scenario has about three open connections, and the timed scenarios run beside the others. ZooKeeper's default limit
 * is 60 connections per client address.
 */
const MAX_IN_FLIGHT = 8
const SLOW_MS = 150
const RETRY_MS = 100

/** A transcript that supports a verdict, or the reason why a scenario has none. */
export type PlayResult =
  | { readonly kind: 'Played'; readonly transcript: Transcript }
  | Extract<CheckOutcome, { readonly kind: 'NotChecked' | 'NotRun' }>

export interface Plays {
  readonly results: ReadonlyMap<Scenario, PlayResult>
  /** The outages that no single scenario reproduced. */
  readonly unattributed: readonly Transcript[]
  /** False if a stop or an outage has left scenarios out. */
  readonly isComplete: boolean
}

const NO_SESSION_IN_TIME = 'the server granted no session in time'

const BETWEEN_SCENARIOS: Transcript = { scenario: { name: 'setup or teardown', steps: [] }, entries: [] }

export const playAll = (target: Target, scenarios: readonly Scenario[], options: PlayOptions = {}): Promise<Plays> =>
  new Player(target, scenarios, options).run()

/** Returns why a server grants no session, or undefined if it grants one. */
export const findObstacle = async (
  { dial }: Target,
  server: Address,
  { limits }: PlayOptions,
): Promise<string | undefined> => {
  const { responseMs } = { ...LIMITS, ...limits }
  const connection = new Connection(dial(server))
  const hasSession = await connection.hasSession(responseMs)
  const obstacle = hasSession ? undefined : (connection.closure ?? NO_SESSION_IN_TIME)
  await connection.end()
  return obstacle
}

interface Attempt {
  readonly scenario: Scenario
  readonly play: Play
  readonly played: Played
}

const isDisrupted = ({ played }: Attempt): boolean =>
  played.kind === 'NoSession' || (played.kind === 'Played' && played.transcript.outage !== undefined)

const isDoubtful = ({ played }: Attempt): boolean => played.kind === 'Played' && played.doubt !== undefined

const resultOf = ({ scenario, played }: Attempt): PlayResult => {
  if (played.kind === 'Excluded') return { kind: 'NotChecked', why: played.reason }
  if (played.kind !== 'Played') return { kind: 'NotRun', reason: played.reason }
  return played.doubt === undefined
    ? played
    : { kind: 'NotRun', reason: `"${scenario.name}" was disturbed twice: ${played.doubt}` }
}

const lacksResponse = ({ played }: Attempt): boolean =>
  played.kind === 'Played' && played.transcript.entries.some(({ kind }) => kind === 'NoResponse')

const suspectsIn = (attempts: readonly Attempt[]): readonly Suspect[] =>
  attempts.flatMap(({ played, play: { sentAtMs } }) => (played.kind === 'Played' ? [{ ...played, sentAtMs }] : []))

class Player {
  private readonly results = new Map<Scenario, PlayResult>()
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
    while (queue.length > 0 && this.canContinue()) await this.repeatAlone(await this.playUntilDisrupted(queue))
    const notRun: PlayResult = { kind: 'NotRun', reason: this.obstacle ?? 'the run was stopped' }
    const results = new Map(this.scenarios.map((scenario) => [scenario, this.results.get(scenario) ?? notRun]))
    return { results, unattributed: this.unattributed, isComplete: this.results.size === results.size }
  }

  private canContinue(): boolean {
    return this.obstacle === undefined && this.options.stop?.aborted !== true
  }

  /** Takes scenarios from the queue until an outage. Returns the attempts that were disturbed. */
  private async playUntilDisrupted(queue: Scenario[]): Promise<readonly Attempt[]> {
    const disturbed: Attempt[] = []
    const inFlight = new Set<Promise<void>>()
    while (!disturbed.some(isDisrupted) && this.canContinue()) {
      const scenario = queue.shift()
      if (scenario === undefined) break
      const done: Promise<void> = this.attempt(scenario).then((attempt) => {
        inFlight.delete(done)
        if (isDisrupted(attempt) || isDoubtful(attempt) || (this.options.beside && lacksResponse(attempt)))
          disturbed.push(attempt)
        else this.accept(attempt)
      })
      inFlight.add(done)
      await Promise.race([done, delay(SLOW_MS, undefined, { ref: false })])
      if (inFlight.size >= MAX_IN_FLIGHT) await Promise.race(inFlight)
    }
    await Promise.all(inFlight)
    return disturbed
  }

  /** Repeats disturbed scenarios one by one. After an outage, that also finds the scenario that caused it. */
  private async repeatAlone(disturbed: readonly Attempt[]): Promise<void> {
    if (disturbed.length === 0) return
    const { beside } = this.options
    await beside
    const disrupted = disturbed.filter(isDisrupted)
    const wasDown = await this.recover(disturbed, rankSuspects(suspectsIn(disrupted), this.scenarios)[0]?.scenario)
    // A server that has stalled and then recovered was only slow. A crash needs no repetition to count.
    const outages = disrupted.filter((attempt) => wasDown || this.obstacle !== undefined || !isDoubtful(attempt))
    const ranked = rankSuspects(suspectsIn(outages), this.scenarios)
    const culprit = beside === undefined && suspectsIn(disrupted).length === 1 ? ranked[0] : undefined
    if (culprit !== undefined) this.results.set(culprit.scenario, { kind: 'Played', transcript: culprit })
    const repeated: Attempt[] = []
    for (const { scenario } of disturbed) {
      if (scenario === culprit?.scenario || !this.canContinue()) continue
      const attempt = await this.attempt(scenario)
      if (!this.canContinue()) break
      repeated.push(attempt)
      this.accept(attempt)
      if (isDisrupted(attempt)) await this.recover([attempt], scenario)
      // The server grants sessions but fails in the setup, so all other scenarios would fail too.
      if (attempt.played.kind === 'NoSession') this.obstacle ??= attempt.played.reason
    }
    if (
      culprit !== undefined ||
      suspectsIn(repeated.filter((each) => isDisrupted(each) && !isDoubtful(each))).length > 0
    )
      return
    // The outage has no known cause, but it must still be reported.
    const likeliest = ranked[0] ?? (wasDown && outages.length > 0 ? BETWEEN_SCENARIOS : undefined)
    if (likeliest === undefined) return
    const names = ranked.map(({ scenario }) => scenario.name)
    const outage = { kind: likeliest.outage?.kind ?? 'crash', isAttributed: false, suspects: names }
    this.unattributed.push({ ...likeliest, outage })
  }

  /** Plays a scenario. Its connections go to one server by default, because another server's reads may be stale. */
  private async attempt(scenario: Scenario): Promise<Attempt> {
    const { servers, dial } = this.target
    // The choice depends only on the scenario, so that `--scenario` repeats a failure at the same server.
    const index = scenario.name.length
    const [server, other] = [index, index + 1].map((each) => servers[each % servers.length])
    if (server === undefined || other === undefined) throw new Error('the target has no servers')
    const play = new Play(scenario, (isElsewhere) => dial(isElsewhere ? other : server), this.limits, this.options.stop)
    return { scenario, play, played: await play.run() }
  }

  private accept(attempt: Attempt): void {
    this.results.set(attempt.scenario, resultOf(attempt))
    this.options.onProgress?.(this.results.size, this.scenarios.length)
  }

  /**
   * Waits until all servers grant sessions again, and deletes the nodes of the disrupted attempts. Returns whether a
   * server refused a connection.
   */
  private async recover(disrupted: readonly Attempt[], suspect: Scenario | undefined): Promise<boolean> {
    const remedy =
      suspect === undefined
        ? 'Run the server in a restart loop'
        : `Restart it, and add --skip "${suspect.name}". To avoid an operation in all phases, skip "probe: OPERATION"`
    const deadline = performance.now() + this.limits.returnMs
    let wasDown = false
    for (const server of this.target.servers) {
      while (this.canContinue()) {
        const obstacle = await findObstacle(this.target, server, this.options)
        if (obstacle === undefined) break
        wasDown ||= obstacle !== NO_SESSION_IN_TIME
        if (performance.now() > deadline)
          this.obstacle = `${showAddress(server)} did not return after an outage. ${remedy}`
        await delay(RETRY_MS)
      }
    }
    if (this.canContinue()) await Promise.all(disrupted.map(({ play }) => play.cleanUp()))
    return wasDown
  }
}
