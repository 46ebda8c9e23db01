/** Runs the phases of the API test: the probe, the scenarios, the generated programs and the concurrent clients. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { ApiRun } from '../../api/assessment.js'
import { CLIENTS } from '../../api/assessment.js'
import type { Probe } from '../../api/features.js'
import { isInvalid } from '../../api/features.js'
import type { KnownDifferences } from '../../api/known-differences.js'
import { violationsFor } from '../../api/known-differences.js'
import type { Feature } from '../../api/result.js'
import { GENERATED } from '../../api/result.js'
import type { ClientsOptions, ClientsResult } from './clients.js'
import { runClients } from './clients.js'
import { findObstacle } from './play-all.js'
import type { Target } from './round.js'
import type { ScenariosResult } from './scenarios.js'
import { probe, ScenarioRun } from './scenarios.js'
import { pluralize } from '../../../src/text/quantities.js'

export interface ApiTestOptions extends Pick<ClientsOptions, 'seed' | 'rounds' | 'timeoutMs' | 'onHistory' | 'stop'> {
  /** The scenarios to run. The name CLIENTS selects the concurrent clients. */
  readonly names: readonly string[]
  /** The features that the probe and the clients must not use. */
  readonly skipped: readonly Feature[]
  /** The clients avoid the known differences of the scenarios that did not run, as they would in a full run. */
  readonly known: KnownDifferences
  /** The time limit. The generated programs and the clients share the time that the scenarios leave. */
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

/** By default the programs are counted, not timed, so that each run with the same seed finds the same differences. */
const GENERATED_ROUNDS = 20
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
  const found: Probe = isLeft(probed) ? { unsupported: [], differences: [] } : probed.right
  const limits = { budgetMs: endMs - performance.now() }
  const scenarios = new ScenarioRun(target, found, { stop, onProgress, limits })
  const unsupported = [...found.unsupported, ...options.skipped]
  const hasClients = names.includes(CLIENTS)
  const timed = scenarios.timedAmong(names)
  // Invalid requests may crash the server, so they come last. With a budget, the other phases use all that remains.
  const late = budgetMs === undefined ? names.filter(isInvalid) : []
  const early = names.filter((name) => ![...late, ...timed, GENERATED, CLIENTS].includes(name))
  let clients: ClientsResult | undefined
  let isGoing = found.obstacle === undefined
  /** Runs a phase if it is selected, unless the run has ended. A phase resolves to whether the run can go on. */
  const phase = async (title: string, isSelected: boolean, run: () => Promise<boolean>): Promise<void> => {
    if (!isSelected || !isGoing) return
    if (!stop.aborted) progress.step(title)
    isGoing = !stop.aborted && (await run())
  }
  const generate = async (): Promise<boolean> => {
    const durationMs = (endMs - performance.now()) / (hasClients ? 2 : 1)
    const count = rounds ?? (budgetMs === undefined ? GENERATED_ROUNDS : Infinity)
    await scenarios.generate(early, { ...options, unsupported, rounds: count, durationMs, onProgress: progress.tick })
    return stop.aborted || isAvailable(target)
  }
  const runConcurrently = async (): Promise<boolean> => {
    clients = await runClients(target, {
      ...options,
      unsupported,
      violations: violationsFor(scenarios.result(early).differences, options.known, names),
      scenarios: scenarios.scenarios,
      durationMs:
        budgetMs === undefined && rounds === undefined
          ? CLIENTS_MS
          : Math.max(MIN_CLIENTS_MS, endMs - performance.now()),
      onProgress: (counts) => progress.tick(pluralize(counts.get('requests') ?? 0, 'request')),
    })
    return clients.differences.length === 0 || isAvailable(target)
  }
  const runRandomPhases = async (): Promise<void> => {
    await phase('Running generated programs', names.includes(GENERATED), generate)
    await phase('Running concurrent clients', hasClients, runConcurrently)
  }
  const recorded = phase('Running the scenarios', early.length > 0, () => scenarios.play(early))
  const foreground = budgetMs === undefined ? recorded.then(runRandomPhases) : recorded
  const background = scenarios.play(timed, { beside: foreground, onProgress: undefined })
  await foreground
  if (timed.length > 0 && !stop.aborted) progress.step('Waiting for sessions and nodes to expire')
  isGoing = (await background) && isGoing
  // These phases use up a budget, which would leave no time to repeat a timed scenario.
  if (budgetMs !== undefined) await runRandomPhases()
  await phase('Sending invalid requests', late.length > 0, () => scenarios.play(late))
  const cause = timeout?.aborted === true ? 'budget' : 'server'
  const endedBy = isGoing ? undefined : cause
  return right(conclusionOf(found, scenarios.result(names), clients, options.stop.aborted ? 'interrupt' : endedBy))
}

/** Returns whether all servers grant sessions. Otherwise the next phase would get the blame for an outage. */
const isAvailable = async (target: Target): Promise<boolean> => {
  const obstacles = await Promise.all(target.servers.map((server) => findObstacle(target, server, {})))
  return obstacles.every((obstacle) => obstacle === undefined)
}

/** Combines the results of the phases. */
const conclusionOf = (
  { unsupported }: Probe,
  { scenarios, differences, notChecked, notes }: ScenariosResult,
  clients: ClientsResult | undefined,
  endedBy: ApiTestOutcome['endedBy'],
): ApiTestOutcome => ({
  run: {
    unsupported,
    scenarios,
    ...(clients !== undefined && { clients: clients.counts }),
    differences: [...differences, ...(clients?.differences ?? [])],
    notChecked: [...notChecked, ...(clients?.notChecked ?? [])],
    notes: [...notes, ...(clients?.notes ?? [])],
    reasons: [...(clients?.reasons ?? []), ...(endedBy === undefined ? [] : [EARLY_ENDS[endedBy]])],
  },
  histories: clients?.histories ?? new Map(),
  ...(endedBy !== undefined && { endedBy }),
})
