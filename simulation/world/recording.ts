/** Instruments the protocol rules to record the result of every premise evaluation. */
import type { Premises, Rules } from '../../src/core/rules.js'
import { rules } from '../../src/core/rules.js'

/** The number of times that a premise evaluated to true and to false. */
export interface Verdicts {
  readonly true: number
  readonly false: number
}

export interface Recording {
  /** The instrumented rules, to pass to the cores under test. */
  readonly rules: Rules
  /** Returns the counts so far, keyed by premise name. */
  readonly verdicts: () => ReadonlyMap<string, Verdicts>
}

type Predicate = (...values: readonly unknown[]) => boolean

/** Returns equivalent rules that call `note` with the result of each premise evaluation. */
export const instrumentRules = (original: Rules, note: (premise: string, verdict: boolean) => void): Rules => {
  const wrapped = Object.entries(original.premises).map(([name, premise]) => {
    // The cast is safe because the wrapper forwards its arguments unchanged.
    const evaluate = premise as Predicate
    const instrumented: Predicate = (...values) => {
      const verdict = evaluate(...values)
      note(name, verdict)
      return verdict
    }
    return [name, instrumented] as const
  })
  // The cast is safe because the names and signatures are unchanged.
  return { ...original, premises: Object.fromEntries(wrapped) as unknown as Premises }
}

/** Instruments ZAB's rules, or a mutant's rules, to count premise results. */
export const recording = (recorded: Rules = rules): Recording => {
  const counts = new Map(Object.keys(recorded.premises).map((name) => [name, { true: 0, false: 0 }]))
  return {
    rules: instrumentRules(recorded, (name, verdict) => {
      const count = counts.get(name)
      if (count !== undefined) count[verdict ? 'true' : 'false'] += 1
    }),
    verdicts: () => new Map([...counts].map(([name, count]) => [name, { ...count }])),
  }
}

const NEVER: Verdicts = { true: 0, false: 0 }

/** Returns the premise results that never occurred, each in the form `ELEC-3.better: true`. */
export const unseen = (names: readonly string[], verdicts: ReadonlyMap<string, Verdicts>): readonly string[] =>
  names.flatMap((name) => {
    const seen = verdicts.get(name) ?? NEVER
    return [...(seen.true === 0 ? [`${name}: true`] : []), ...(seen.false === 0 ? [`${name}: false`] : [])]
  })
