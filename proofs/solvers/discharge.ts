/**
 * Discharges proof obligations. Each obligation is tried with its recorded unsat core and then with all hypotheses,
 * using several seeds. Only an `unsat` result proves the obligation. A `sat` result refutes the obligation only if all
 * hypotheses were asserted.
 */
import type { Statement, System } from '../../spec/logic/system.js'
import type { Cores } from '../induction/cores.js'
import { recordedCoreOf } from '../induction/cores.js'
import type { Obligation } from '../induction/obligations.js'
import { hypothesesOf } from '../induction/obligations.js'
import type { Result } from '../induction/report.js'
import { TIMEOUT } from '../induction/report.js'
import { queryOf } from '../induction/smt.js'
import type { SolverResponse, Engine } from './engine.js'

export interface Attempts {
  readonly seed: number
  /** The timeout per attempt. */
  readonly timeoutMs: number
  /** The number of seeds to try for each set of hypotheses. */
  readonly seeds: number
}

interface Attempt {
  readonly hypotheses: readonly Statement[]
  readonly seed: number
  readonly isByRecord: boolean
}

/** Tries all obligations concurrently and returns the results in input order. Calls `onResult` as each one finishes. */
export const dischargeAll = (
  engine: Engine,
  system: System,
  obligations: readonly Obligation[],
  cores: Cores,
  attempts: Attempts,
  onResult: (result: Result) => void,
): Promise<readonly Result[]> =>
  Promise.all(
    obligations.map(async (obligation) => {
      const result = await discharge(engine, system, obligation, cores, attempts)
      onResult(result)
      return result
    }),
  )

/** Tries one obligation until an attempt discharges or refutes it. Otherwise the verdict is `unknown`. */
export const discharge = async (
  engine: Engine,
  system: System,
  obligation: Obligation,
  cores: Cores,
  { seed, timeoutMs, seeds }: Attempts,
): Promise<Result> => {
  let ms = 0
  let remark = ''
  let tried = 0
  for (const attempt of attemptsOf(obligation, cores, seed, seeds)) {
    const { text } = queryOf(system, obligation, attempt.hypotheses)
    const response: SolverResponse = await engine.check({ text, assumptions: [], seed: attempt.seed, timeoutMs })
    tried += 1
    ms += response.ms
    if (response.verdict === 'unsat')
      return { obligation, verdict: 'discharged', ms, attempts: tried, isByRecord: attempt.isByRecord, remark: '' }
    if (response.verdict === 'sat' && !attempt.isByRecord)
      return { obligation, verdict: 'refuted', ms, attempts: tried, isByRecord: false, remark: response.model }
    // The native Z3 gives no reason when it reaches the time limit.
    const reason = response.ms >= timeoutMs ? TIMEOUT : response.reason
    remark = response.verdict === 'sat' ? 'the recorded hypotheses are insufficient' : reason
  }
  return { obligation, verdict: 'unknown', ms, attempts: tried, isByRecord: false, remark }
}

/**
 * Returns the attempts in order: `seeds` consecutive seeds with the recorded core, if any, then with all hypotheses.
 */
const attemptsOf = (obligation: Obligation, cores: Cores, seed: number, seeds: number): readonly Attempt[] => {
  const core = recordedCoreOf(cores, obligation)
  const each = (hypotheses: readonly Statement[], isByRecord: boolean): readonly Attempt[] =>
    Array.from({ length: seeds }, (_, index) => ({ hypotheses, seed: seed + index, isByRecord }))
  return [...(core === undefined ? [] : each(core, true)), ...each(hypothesesOf(obligation), false)]
}
