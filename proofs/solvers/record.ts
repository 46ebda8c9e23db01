/**
 * Finds a small set of hypotheses for each obligation. It starts from an unsat core and removes hypotheses, first in
 * chunks and then one at a time. Fewer hypotheses can slow the solver down, so a removal is kept only if the proof
 * stays about as fast.
 */
import { symbolsOf } from '../../spec/logic/substitute.js'
import type { Statement, System } from '../../spec/logic/system.js'
import { recordedCoreOf } from '../induction/cores.js'
import type { Obligation } from '../induction/obligations.js'
import { hypothesesOf } from '../induction/obligations.js'
import type { Proof } from '../induction/proof.js'
import { labelledQueryOf, queryOf } from '../induction/smt.js'
import type { Engine } from './engine.js'

const CORE_MS = 10_000
const SEEDS = [0, 1, 2]
/**
 * The maximum slowdown allowed when hypotheses are removed. The resulting timeout is clamped to the two bounds below.
 */
const MAX_SLOWDOWN = 1.5
const MIN_TIMEOUT_MS = 150
const MAX_TIMEOUT_MS = 2_000

interface TimedCore {
  readonly hypotheses: readonly Statement[]
  readonly ms: number
}

/** Returns the recorded core unchanged if it still proves the obligation. Otherwise searches like {@link findCore}. */
export const updateCore = async (
  engine: Engine,
  proof: Proof,
  obligation: Obligation,
): Promise<readonly string[] | undefined> => {
  const core = recordedCoreOf(proof.cores, obligation)
  const isValid =
    core !== undefined && (await tryProof(engine, proof.system, obligation, core, CORE_MS, [0])) !== undefined
  return isValid ? proof.cores[obligation.name] : findCore(engine, proof, obligation)
}

/** Returns the names of hypotheses that suffice to prove the obligation, or undefined if no proof was found. */
export const findCore = async (
  engine: Engine,
  proof: Proof,
  obligation: Obligation,
): Promise<readonly string[] | undefined> => {
  const { system } = proof
  const sufficient =
    (await solverCoreOf(engine, system, obligation, candidatesOf(proof, obligation))) ??
    (await tryProof(engine, system, obligation, hypothesesOf(obligation)))
  if (sufficient === undefined) return undefined
  return namesOf((await minimize(engine, system, obligation, sufficient)).hypotheses)
}

/** Returns the sets of hypotheses to try, from small to large. With all of them at once, Z3 is often too slow. */
const candidatesOf = (
  { invariant, obligations, cores }: Proof,
  obligation: Obligation,
): readonly (readonly Statement[])[] => {
  const hypotheses = hypothesesOf(obligation)
  const usedBy = (others: readonly Obligation[]): readonly string[] => others.flatMap(({ name }) => cores[name] ?? [])
  // Each set contains the previous one and these names.
  const additions = [
    // The former core, the goal before the step, the axioms, the guards and the lemmas
    [...usedBy([obligation]), obligation.goal.name, ...namesOf(hypotheses.filter((each) => !invariant.includes(each)))],
    usedBy(obligations.filter(({ goal }) => goal.name === obligation.goal.name)),
    usedBy(obligations.filter(({ step }) => step === obligation.step)),
    namesOf(hypotheses.filter(({ formula }) => !symbolsOf(formula).has('member'))),
    namesOf(hypotheses),
  ]
  return additions.map((_, index) => {
    const names = new Set(additions.slice(0, index + 1).flat())
    return hypotheses.filter(({ name }) => names.has(name))
  })
}

const namesOf = (statements: readonly Statement[]): readonly string[] => statements.map(({ name }) => name)

/** Returns the time within which a smaller set of hypotheses must succeed in order to replace this one. */
const limitOf = ({ ms }: TimedCore): number =>
  Math.round(Math.min(MAX_TIMEOUT_MS, Math.max(MIN_TIMEOUT_MS, ms * MAX_SLOWDOWN)))

/** Proves the obligation with every seed and reports the slowest time. Returns undefined if any seed fails. */
const tryProof = async (
  engine: Engine,
  system: System,
  obligation: Obligation,
  hypotheses: readonly Statement[],
  timeoutMs = CORE_MS,
  seeds = SEEDS,
): Promise<TimedCore | undefined> => {
  const text = queryOf(system, obligation, hypotheses)
  let slowestMs = 0
  for (const seed of seeds) {
    const { verdict, ms } = await engine.check({ text, assumptions: [], seed, timeoutMs })
    if (verdict !== 'unsat') return undefined
    slowestMs = Math.max(slowestMs, ms)
  }
  return { hypotheses, ms: slowestMs }
}

/**
 * Asks the solver for an unsat core of each candidate in turn, each with another seed. Returns the first core that
 * proves the goal by itself.
 */
const solverCoreOf = async (
  engine: Engine,
  system: System,
  obligation: Obligation,
  candidates: readonly (readonly Statement[])[],
): Promise<TimedCore | undefined> => {
  for (const [seed, candidate] of candidates.entries()) {
    const { text, labels } = labelledQueryOf(system, obligation, candidate)
    const response = await engine.check({ text, assumptions: [...labels.keys()], seed, timeoutMs: CORE_MS })
    if (response.verdict !== 'unsat') continue
    const core = new Set(response.core)
    const hypotheses = [...labels].flatMap(([label, hypothesis]) => (core.has(label) ? [hypothesis] : []))
    const sufficient = await tryProof(engine, system, obligation, hypotheses)
    if (sufficient !== undefined) return sufficient
  }
  return undefined
}

/**
 * Removes chunks of hypotheses while the proof still succeeds in time. The chunk size halves in each pass, down to 1.
 * Only that last pass tries every seed.
 */
const minimize = async (
  engine: Engine,
  system: System,
  obligation: Obligation,
  from: TimedCore,
): Promise<TimedCore> => {
  let sufficient = from
  for (let size = Math.ceil(from.hypotheses.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let at = 0; at < sufficient.hypotheses.length; ) {
      const fewer = sufficient.hypotheses.filter((_, index) => index < at || index >= at + size)
      const found = await tryProof(engine, system, obligation, fewer, limitOf(sufficient), size === 1 ? SEEDS : [0])
      // After a successful removal, the next chunk has moved to the same position.
      if (found === undefined) at += size
      else sufficient = found
    }
  }
  return sufficient
}
