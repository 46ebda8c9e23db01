/**
 * Discharges proof obligations in rounds. Each round makes one more attempt at every undecided obligation. Only `unsat`
 * without a limit on the sorts proves an obligation. Only `sat` with all hypotheses refutes it.
 *
 * The rounds end after the first one with a refutation, because the later attempts may all run into their time limit.
 */
import type { Statement, System } from '../../spec/logic/system.js'
import { pluralize } from '../../src/service/format.js'
import type { Cores } from '../induction/cores.js'
import { lostHypothesesOf, recordedCoreOf } from '../induction/cores.js'
import type { Obligation } from '../induction/obligations.js'
import { hypothesesOf } from '../induction/obligations.js'
import type { Result } from '../induction/report.js'
import { TIMEOUT } from '../induction/report.js'
import { limitSizes, queryOf } from '../induction/smt.js'
import type { Engine } from './engine.js'

export interface Attempts {
  readonly seed: number
  /** The timeout per attempt. */
  readonly timeoutMs: number
  /** The number of seeds to try for each set of hypotheses. */
  readonly seeds: number
}

/** A limit on the number of elements of each sort. */
type Sizes = Readonly<Record<string, number>>

type Attempt =
  | { readonly kind: 'RecordedCore'; readonly seed: number; readonly hypotheses: readonly Statement[] }
  | { readonly kind: 'AllHypotheses'; readonly seed: number }
  | { readonly kind: 'SmallCounterexample'; readonly seed: number; readonly sizes: Sizes }

/** Without a limit, Z3 rarely finds a model of the whole invariant. Within these limits, it takes seconds. */
const SIZES: readonly Sizes[] = [
  { node: 1, quorum: 1, epoch: 2, transaction: 2, connection: 2 },
  { node: 2, quorum: 1, epoch: 3, transaction: 3, connection: 2 },
  { node: 3, quorum: 2, epoch: 4, transaction: 4, connection: 2 },
]

/** Returns the results in input order. Calls `onResult` when an obligation is discharged or refuted. */
export const dischargeAll = async (
  engine: Engine,
  system: System,
  obligations: readonly Obligation[],
  cores: Cores,
  attempts: Attempts,
  onResult: (result: Result) => void = () => undefined,
): Promise<readonly Result[]> => {
  let results = obligations.map((obligation) => untried(obligation, cores))
  for (const attemptAt of roundsOf(cores, attempts)) {
    results = await Promise.all(
      results.map(async (previous) => {
        const attempt = previous.verdict === 'unknown' ? attemptAt(previous.obligation) : undefined
        if (attempt === undefined) return previous
        const result = await run(engine, system, previous, attempt, attempts.timeoutMs)
        if (result.verdict !== 'unknown') onResult(result)
        return result
      }),
    )
    if (results.some(({ verdict }) => verdict === 'refuted'))
      return results.map((result) => (result.verdict === 'unknown' ? { ...result, verdict: 'skipped' } : result))
  }
  return results
}

const untried = (obligation: Obligation, cores: Cores): Result => ({
  obligation,
  verdict: 'unknown',
  ms: 0,
  attempts: 0,
  isByRecord: false,
  remark: '',
  model: '',
  lost: lostHypothesesOf(cores, obligation),
})

/** Returns the attempt of one round at an obligation, or undefined if the round does not apply to it. */
type Round = (obligation: Obligation) => Attempt | undefined

/**
 * Returns the rounds in order. If the first attempt fails, the obligation is probably false, so the search for a
 * counterexample precedes the slow attempts with all hypotheses.
 */
const roundsOf = (cores: Cores, { seed: first, seeds }: Attempts): readonly Round[] => {
  const others = Array.from({ length: seeds - 1 }, (_, index) => first + 1 + index)
  const withCore =
    (seed: number): Round =>
    (obligation) => {
      const hypotheses = recordedCoreOf(cores, obligation)
      return hypotheses && { kind: 'RecordedCore', seed, hypotheses }
    }
  const withAll = (seed: number): Attempt => ({ kind: 'AllHypotheses', seed })
  return [
    (obligation) => (obligation.name in cores ? withCore(first)(obligation) : withAll(first)),
    ...SIZES.map(
      (sizes): Round =>
        () => ({ kind: 'SmallCounterexample', seed: first, sizes }),
    ),
    ...others.map(withCore),
    ({ name }) => (name in cores ? withAll(first) : undefined),
    ...others.map((seed) => () => withAll(seed)),
  ]
}

/** Makes one attempt and returns the updated result. */
const run = async (
  engine: Engine,
  system: System,
  previous: Result,
  attempt: Attempt,
  timeoutMs: number,
): Promise<Result> => {
  const { obligation } = previous
  const isByRecord = attempt.kind === 'RecordedCore'
  const sizes = attempt.kind === 'SmallCounterexample' ? attempt.sizes : undefined
  const query = queryOf(system, obligation, isByRecord ? attempt.hypotheses : hypothesesOf(obligation))
  const text = sizes === undefined ? query : `${query}\n${limitSizes(system, sizes)}`
  const { verdict, ms, model, reason } = await engine.check({ text, assumptions: [], seed: attempt.seed, timeoutMs })
  const result = { ...previous, ms: previous.ms + ms, attempts: previous.attempts + 1 }
  if (verdict === 'sat' && !isByRecord)
    return { ...result, verdict: 'refuted', model, remark: sizes === undefined ? '' : showSizes(system, sizes) }
  if (sizes !== undefined) return result
  if (verdict === 'unsat') return { ...result, verdict: 'discharged', isByRecord, remark: '' }
  // Z3's reason for a timeout depends on the phase that the limit interrupts.
  return { ...result, remark: ms >= timeoutMs ? TIMEOUT : reason }
}

const showSizes = ({ sorts }: System, sizes: Sizes): string =>
  `counterexample with at most ${sorts.map((sort) => pluralize(sizes[sort] ?? 1, sort)).join(', ')}`
