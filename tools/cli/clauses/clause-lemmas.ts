/** Maps clauses to the parts of the abstract system that formalize them, for the lemma column of `zab clauses`. */
import type { Lemma } from '../../../spec/clauses/citations.js'
import type { Statement } from '../../../spec/logic/system.js'
import { invariant } from '../../../proofs/induction/invariant.js'
import { zab } from '../../../spec/zab.js'

/** The parts of the abstract system that can cite clauses: actions, axioms and invariant conjuncts. */
interface LemmaSources {
  readonly actions: readonly Lemma[]
  readonly axioms: readonly StatementInfo[]
  readonly invariant: readonly StatementInfo[]
}

type StatementInfo = Pick<Statement, 'name' | 'why'>

/** Returns the clauses cited by each action (in `clauses`) and by each axiom and invariant conjunct (in `why`). */
export const lemmasOf = ({ actions, axioms, invariant: statements }: LemmaSources): readonly Lemma[] => [
  ...actions.map(({ name, clauses }) => ({ name: `action ${name}`, clauses })),
  ...axioms.map(({ name, why }) => ({ name: `axiom ${name}`, clauses: idsIn(why) })),
  ...statements.map(({ name, why }) => ({ name: `invariant ${name}`, clauses: idsIn(why) })),
]

const idsIn = (why: string): readonly string[] => Array.from(why.matchAll(/\b[A-Z]+-\d+\b/g), ([id]) => id)

export const lemmas: readonly Lemma[] = lemmasOf({ ...zab, invariant })
