/** Runs the phases of the API test: the probe, the scenarios and the concurrent clients. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { ApiRun } from '../../api/assessment.js'
import { CLIENTS } from '../../api/assessment.js'
import type { Probe } from '../../api/features.js'
import { isInvalid } from '../../api/features.js'
import type { KnownDifferences } from '../../api/known-differences.js'
import { violationsFor } from '../../api/known-differences.js'
import type { Feature } from '../../api/result.js'
import type { ClientsOptions, ClientsResult } from './clients.js'
import { runClients } from './clients.js'
import { findObstacle } from './play-all.js'
import type { Target } from './round.js'
import type { ScenariosResult } from './scenarios.js'
import { probe, ScenarioRun } from './scenarios.js'

export interface ApiTestOptions extends Pick<ClientsOptions, 'seed' | 'rounds' | 'timeoutMs' | 'onHistory' | 'stop'> {
  /** The scenarios to run. The name CLIENTS selects the concurrent clients. */
  readonly names: readonly string[]
  /** The features that the probe and the clients must not use. */
  readonly skipped: readonly Feature[]
  /** The clients avoid the known differences of the scenarios that did not run, as they would in a full run. */
  readonly known: KnownDifferences
  /** The time limit. The clients use the time that the scenarios leave. */
  readonly budgetMs?: number | undefined
  /** Shows the start of a phase, and the progress within it. */
  readonly progress: { readonly step: (text: string) => void; readonly tick: (text: string) => void }
}

export interface ApiTestOutcome {
  readonly run: ApiRun
  /** The client histories that the run cites, by file name. */
  readonly histories: ReadonlyMap<string, string>
  /** Why the run did not complete all selected phases, if it did not. */
  readonly endedBy?: 'interrupt' | 'budget' | 'server'
}

/** The duration of the concurrent phase if neither a budget nor a number of rounds is given. */
const CLIENTS_MS = 10_000
/** With less time, the clients could not complete a round of each kind. */
const MIN_CLIENTS_MS = 1000

const EARLY_ENDS = {
  interrupt: 'the run was interrupted',
  budget: 'the budget ended the run. Raise --budget',
  server: 'the run ended early, because the server was unavailable',
} as const

/** Tests the servers. Returns Left with a message if they cannot be tested at all. */
export const testApi = async (target: Target, options: ApiTestOptions): Promise<Either<string, ApiTestOutcome>> => {
  const { names, budgetMs, rounds, progress } = options
  const endMs = performance.now() + (budgetMs ?? Infinity)
  // `AbortSignal.any` holds its sources weakly. Without a later use, the timeout would be collected and never fire.
  const timeout = budgetMs === undefined ? undefined : AbortSignal.timeout(budgetMs)
  const stop = timeout === undefined ? options.stop : AbortSignal.any([options.stop, timeout])
  const onProgress = (done: number, total: number): void => progress.tick(`${done} of ${total}`)
  progress.step('Probing the supported operations')
  const probed = await probe(target, { stop, onProgress }, options.skipped)
  if (isLeft(probed) && !stop.aborted) return left(probed.left)
  // After an early stop, the scenarios are listed as not run.
  const found = isLeft(probed) ? { unsupported: [], differences: [] } : probed.right
  const limits = budgetMs === undefined ? {} : { expiryMs: budgetMs, reapingMs: budgetMs }
  const scenarios = new ScenarioRun(target, found, { stop, onProgress, limits })
  const play = (title: string, selected: readonly string[]): Promise<boolean> => {
    if (!stop.aborted && selected.some((name) => name !== CLIENTS)) progress.step(title)
    return scenarios.play(selected)
  }
  const timed = scenarios.timedAmong(names)
  const beside = scenarios.play(timed, { isBeside: true, onProgress: undefined })
  /** Plays the timed scenarios that an outage disrupted, now that it can be attributed, and then the `late` ones. */
  const conclude = async (
    endedBy: ApiTestOutcome['endedBy'],
    late: readonly string[] = [],
    clients?: ClientsResult,
  ) => {
    if (timed.length > 0 && !stop.aborted) progress.step('Waiting for sessions and nodes to expire')
    await beside
    if (endedBy === undefined && !stop.aborted) await scenarios.play(timed)
    const end = late.length === 0 || (await play('Sending invalid requests', late)) ? endedBy : 'server'
    return right(conclusionOf(found, scenarios.result(names), clients, options.stop.aborted ? 'interrupt' : end))
  }
  const hasClients = names.includes(CLIENTS)
  // Invalid requests may crash the server, so they follow the clients. With a budget, the clients use all that remains.
  const late = hasClients && budgetMs === undefined ? names.filter(isInvalid) : []
  const early = names.filter((name) => !late.includes(name) && !timed.includes(name))
  if (!(await play('Running the scenarios', early))) return conclude(timeout?.aborted === true ? 'budget' : 'server')
  if (!hasClients || options.stop.aborted) return conclude(undefined)
  const remainingMs = endMs - performance.now()
  if (remainingMs < MIN_CLIENTS_MS) return conclude('budget')
  progress.step('Running concurrent clients')
  const clients = await runClients(target, {
    ...options,
    unsupported: [...found.unsupported, ...options.skipped],
    violations: violationsFor(scenarios.result(early).differences, options.known, names),
    scenarios: scenarios.scenarios,
    durationMs: budgetMs === undefined && rounds === undefined ? CLIENTS_MS : remainingMs,
    onProgress: (counts) => progress.tick(`${counts.get('requests') ?? 0} requests`),
  })
  return (await hasLostServer(target, clients)) ? conclude('server', [], clients) : conclude(undefined, late, clients)
}

/** Returns whether a server is still down after a finding of the clients. Later scenarios would get the blame for that. */
const hasLostServer = async (target: Target, { differences }: ClientsResult): Promise<boolean> => {
  if (differences.length === 0) return false
  const obstacles = await Promise.all(target.servers.map((server) => findObstacle(target, server, {})))
  return obstacles.some((obstacle) => obstacle !== undefined)
}

/** Combines the results of the phases. */
const conclusionOf = (
  { unsupported }: Probe,
  { results, differences, notChecked }: ScenariosResult,
  clients: ClientsResult | undefined,
  endedBy: ApiTestOutcome['endedBy'],
): ApiTestOutcome => ({
  run: {
    unsupported,
    scenarios: results,
    ...(clients !== undefined && { clients: clients.counts }),
    differences: [...differences, ...(clients?.differences ?? [])],
    notChecked: [...notChecked, ...(clients?.notChecked ?? [])],
    notes: clients?.notes ?? [],
    reasons: [...(clients?.reasons ?? []), ...(endedBy === undefined ? [] : [EARLY_ENDS[endedBy]])],
  },
  histories: clients?.histories ?? new Map(),
  ...(endedBy !== undefined && { endedBy }),
})
