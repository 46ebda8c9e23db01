/** Runs the phases of `zab conform HOST:PORT`: the probe, the scenarios and the concurrent clients. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { ApiRun } from '../../api/conformance.js'
import { CLIENTS } from '../../api/conformance.js'
import type { ClientsOptions } from './clients.js'
import { runClients } from './clients.js'
import type { Target } from './round.js'
import { probe, runScenarios } from './scenarios.js'

export interface ApiOptions extends Pick<ClientsOptions, 'seed' | 'rounds' | 'onHistory' | 'stop'> {
  /** The scenarios to run. The name CLIENTS selects the concurrent clients. */
  readonly names: readonly string[]
  /** The time limit. The clients use the time that the scenarios leave. */
  readonly budgetMs?: number | undefined
  /** Shows the start of a phase, and the progress within it. */
  readonly progress: { readonly step: (text: string) => void; readonly tick: (text: string) => void }
}

export interface ApiConformance {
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
  server: 'the concurrent clients did not run, because the server was unavailable',
} as const

/** Tests the servers. Returns Left with a message if they cannot be tested at all. */
export const conformAt = async (target: Target, options: ApiOptions): Promise<Either<string, ApiConformance>> => {
  const { names, budgetMs, rounds, progress } = options
  const endMs = performance.now() + (budgetMs ?? Infinity)
  const stop = AbortSignal.any([options.stop, ...(budgetMs === undefined ? [] : [AbortSignal.timeout(budgetMs)])])
  const onProgress = (done: number, total: number): void => progress.tick(`${done} of ${total}`)
  progress.step('Probing the supported operations')
  const probed = await probe(target, { stop, onProgress })
  if (isLeft(probed) && !stop.aborted) return left(probed.left)
  // After an early stop, the scenarios are listed as not run.
  const found = isLeft(probed) ? { unsupported: [], differences: [] } : probed.right
  if (!stop.aborted && names.some((name) => name !== CLIENTS)) progress.step('Running the scenarios')
  const { results, differences } = await runScenarios(target, found, { names, stop, onProgress })
  const run: ApiRun = { unsupported: found.unsupported, scenarios: results, differences, notes: [], reasons: [] }
  const hasClients = names.includes(CLIENTS)
  const isPartial = results.some(({ outcome }) => outcome.kind === 'NotRun')
  const remainingMs = endMs - performance.now()
  if (options.stop.aborted) return right(endEarly(run, 'interrupt'))
  if (hasClients ? remainingMs < MIN_CLIENTS_MS : isPartial && stop.aborted) return right(endEarly(run, 'budget'))
  if (!hasClients) return right({ run, histories: new Map(), ...(isPartial && { endedBy: 'server' }) })
  if (isPartial) return right(endEarly(run, 'server'))
  const durationMs = budgetMs === undefined && rounds === undefined ? CLIENTS_MS : remainingMs
  return right(await addClients(target, run, durationMs, options))
}

const endEarly = (run: ApiRun, endedBy: keyof typeof EARLY_ENDS): ApiConformance => ({
  run: { ...run, reasons: [...run.reasons, EARLY_ENDS[endedBy]] },
  histories: new Map(),
  endedBy,
})

/** Runs the concurrent clients, and adds their results to those of the scenarios. */
const addClients = async (
  target: Target,
  { unsupported, scenarios, differences }: ApiRun,
  durationMs: number,
  { progress, ...options }: ApiOptions,
): Promise<ApiConformance> => {
  progress.step('Running concurrent clients')
  const { counts, histories, notes, reasons, ...found } = await runClients(target, {
    ...options,
    unsupported,
    differences,
    durationMs,
    onProgress: (counts) => progress.tick(`${counts.get('requests') ?? 0} requests`),
  })
  const all = [...differences, ...found.differences]
  const run = { unsupported, scenarios, clients: counts, differences: all, notes, reasons }
  return options.stop.aborted ? { ...endEarly(run, 'interrupt'), histories } : { run, histories }
}
