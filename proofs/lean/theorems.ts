/**
 * Prints one theorem per proof obligation. A generated proof states the obligation's recorded hypotheses and calls
 * Lean's `grind` tactic. Nothing here needs to be trusted, because Lean checks the result.
 *
 * In every theorem, `a` names the axioms, `i` the invariant (or the initial condition) and `h` the action's guards.
 * A *conjunct* is one part of the invariant, and a *cut* is a helper lemma about one action.
 */
import type { Formula, Variable } from '../../spec/logic/formula.js'
import { freeVariables, symbolsOf } from '../../spec/logic/substitute.js'
import type { Action, Statement } from '../../spec/logic/system.js'
import type { Obligation } from '../induction/obligations.js'
import type { Proof } from '../induction/proof.js'
import type { Hints } from './hints.js'
import { conjunctsOf, identifierOf, lines, showBinders, showFormula, showNames } from './syntax.js'

/** A proof, with the hand-written parts that Lean needs. */
export interface HintedProof extends Proof {
  readonly hints: Hints
}

/** A known fact: its formula, and the Lean term that proves it. */
interface Fact extends Pick<Statement, 'name' | 'formula'> {
  readonly term: string
}

/** Returns the theorems that every conjunct holds in the initial states, and their conjunction. */
export const showInitiation = (proof: HintedProof): readonly string[] => {
  // Each field of `i` equates a state symbol with its initial value. `$i` is the argument of the Lean macro below.
  const equations = proof.system.initial.map(({ symbol }) => `($i).${symbol.name}`)
  return [
    lines('variable (a : Axioms R) (i : Initial R s)', 'include a i'),
    lines(
      '/-- Replaces each state symbol with its initial value. -/',
      'local macro "unfold_initial" i:ident : tactic =>',
      `  \`(tactic| simp only [${equations.join(', ')}])`,
    ),
    ...obligationsOfStep(proof, 'initially').map((obligation) => {
      const goal = `Conjunct.${identifierOf(obligation.goal.name)}`
      // State the hypotheses, unfold the goal, substitute the initial values, and let `automatic` call `grind`.
      const tactics = recordedFactsOf(proof, obligation).flatMap((fact) => assume(fact))
      return showTheorem(obligation, `${goal} R s`, [...tactics, `unfold ${goal}`, 'unfold_initial i <;> automatic'])
    }),
    showSummary(proof, 'initially', 'Invariant R s', 'a i'),
  ]
}

/** Returns the theorems for an action's cuts and conjuncts, and the theorem that the action preserves the invariant. */
export const showConsecution = (proof: HintedProof, action: Action): readonly string[] => {
  const { name, parameters } = action
  const values = `R s ${showNames(parameters)}`
  // Braces make the parameters implicit, so that Lean infers them from the guards `h`.
  const implicit = showBinders(parameters).replaceAll('(', '{').replaceAll(')', '}')
  return [
    lines(
      `variable ${implicit}`,
      `  (a : Axioms R) (i : Invariant R s) (h : ${name}.Guards ${values})`,
      'include a i h',
    ),
    ...obligationsOfStep(proof, name).map((obligation) => showActionTheorem(proof, action, obligation)),
    // `i with` takes the conjuncts that the action leaves unchanged from the invariant before the step.
    showSummary(proof, name, `Invariant R (${name}.next ${values})`, 'a i h', 'i with'),
  ]
}

/** Returns the theorem for a cut, which is about the current state, or for a conjunct in the action's next state. */
const showActionTheorem = (proof: HintedProof, action: Action, obligation: Obligation): string => {
  const { name, parameters } = action
  const tactics = prove(proof, obligation, action)
  const cut = proof.cuts[name]?.find((each) => each.name === obligation.goal.name)
  if (cut !== undefined) return showTheorem(obligation, showFormula(proof.system, cut.formula), tactics)
  const conjunct = `Conjunct.${identifierOf(obligation.goal.name)}`
  const unfold = `dsimp only [${conjunct}, ${name}.next]`
  return showTheorem(obligation, `${conjunct} R (${name}.next R s ${showNames(parameters)})`, [unfold, ...tactics])
}

/** Returns the theorems that the invariant implies each property, and their conjunction. */
export const showSafety = (proof: HintedProof): readonly string[] => [
  lines('variable (a : Axioms R) (i : Invariant R s)', 'include a i'),
  ...obligationsOfStep(proof, 'properties').map((obligation) =>
    showTheorem(obligation, `Property.${identifierOf(obligation.goal.name)} R s`, prove(proof, obligation)),
  ),
  showSummary(proof, 'properties', 'Safety R s', 'a i'),
]

const obligationsOfStep = ({ obligations }: HintedProof, step: string): readonly Obligation[] =>
  obligations.filter((obligation) => obligation.step === step)

const theoremOf = (step: string, goal: string): string => `${step}.${identifierOf(goal)}`

const showTheorem = ({ step, goal }: Obligation, type: string, tactics: readonly string[]): string =>
  lines(`theorem ${theoremOf(step, goal.name)} :`, `    ${type} := by`, ...tactics.map((tactic) => `  ${tactic}`))

/**
 * Returns the theorem `<step>.all` of the given type, which combines a step's theorems, each applied to `context`. If
 * `source` is `i with`, Lean takes the remaining fields from `i`. That succeeds only for conjuncts that the action
 * leaves unchanged, so a missing obligation is a type error.
 */
const showSummary = (proof: HintedProof, step: string, type: string, context: string, source = ''): string => {
  const fields = obligationsOfStep(proof, step)
    .map(({ goal }) => goal.name)
    .filter((name) => proof.cuts[step]?.some((cut) => cut.name === name) !== true)
    .map((name) => `    ${identifierOf(name)} := ${theoremOf(step, name)} ${context}`)
  return `${lines(`theorem ${step}.all : ${type} :=`, `  { ${source}`.trimEnd(), ...fields)} }`
}

// --- generated proofs

/** Returns the hand-written proof if there is one, and a generated proof otherwise. */
const prove = (proof: HintedProof, obligation: Obligation, action?: Action): readonly string[] => {
  const written = proof.hints[obligation.name]
  if (written !== undefined) return unindent(written)
  const facts = recordedFactsOf(proof, obligation, action)
  return [
    ...facts.flatMap((fact) => assume(fact)),
    ...(facts.some(({ formula }) => quorumsOf(formula).length > 0) ? markQuorums(obligation, facts, action) : []),
    // Remove the full axioms, invariant and guards, so that the search sees only the facts stated above.
    `clear a i${action === undefined ? '' : ' h'}`,
    'automatic',
  ]
}

/** Returns the lines of a text that starts with a line break, without the indentation of the first line. */
const unindent = (text: string): readonly string[] => {
  const rows = text.split('\n').slice(1)
  return rows.map((row) => row.slice(rows[0]?.search(/\S/)))
}

/** Returns the recorded hypotheses of an obligation. A recorded name that no longer exists is left out. */
const recordedFactsOf = (
  { system, invariant, cuts, cores }: HintedProof,
  { name, step }: Obligation,
  action?: Action,
): readonly Fact[] => {
  /** Keeps the statements in the obligation's unsat core, and pairs each with the Lean term that proves it. */
  const factsOf = (statements: readonly Omit<Fact, 'term'>[], termOf: (name: string) => string): readonly Fact[] =>
    statements.filter((each) => cores[name]?.includes(each.name)).map((each) => ({ ...each, term: termOf(each.name) }))
  const fieldOf = (structure: string) => (field: string) => `${structure}.${identifierOf(field)}`
  return [
    ...factsOf(system.axioms, fieldOf('a')),
    ...factsOf(action?.guards ?? [], fieldOf('h')),
    ...factsOf(cuts[step] ?? [], (cut) => `${theoremOf(step, cut)} a i h`),
    ...factsOf(invariant, fieldOf('i')),
  ]
}

/** A value for a variable that one part of a quantified conjunction does not mention. */
const PLACEHOLDER_BY_SORT: Readonly<Record<string, string>> = { epoch: 'R.genesis', transaction: 'R.origin' }

/**
 * Returns `have` tactics that state a fact in a form that `grind` can instantiate. `grind` needs a pattern that
 * mentions every variable, so a quantified fact is rewritten in two ways:
 *
 * - A conjunction is split, and each part gets constants for the variables that it does not use. The first part of
 *   `∀ n e t, P n e ∧ Q n t` becomes `have := fun n e => (fact n e R.origin).1`.
 * - A quorum may occur in no pattern, so it gets the premise `Marked q`, which is always true and serves as one:
 *   `have := fun q (_ : Marked q) e => fact q e`.
 */
const assume = ({ formula, term }: Fact): readonly string[] => {
  if (formula.kind !== 'ForAll') return [`have := ${term}`]
  const parts = conjunctsOf(formula.body)
  const quorums = quorumsOf(formula)
  if (parts.length === 1 && quorums.length === 0) return [`have := ${term}`]
  return parts.map((part, index) => {
    const placeholderOf = ({ name, sort }: Variable): string | undefined =>
      freeVariables(part).has(name) ? undefined : PLACEHOLDER_BY_SORT[sort]
    const stillQuantified = formula.variables.filter(
      (each) => each.sort !== 'quorum' && placeholderOf(each) === undefined,
    )
    const markedQuorums = quorums.map(({ name }) => `${name} (_ : Marked ${name})`)
    const binders = [...markedQuorums, showNames(stillQuantified)].join(' ').trim()
    /** Selects part `index` of a right-nested conjunction, as in `.2.2.1`. */
    const projection = '.2'.repeat(index) + (index < parts.length - 1 ? '.1' : '')
    const instance = `${term} ${formula.variables.map((each) => placeholderOf(each) ?? each.name).join(' ')}`
    return `have := fun ${binders} => ${projection === '' ? instance : `(${instance})${projection}`}`
  })
}

const quorumsOf = (formula: Formula): readonly Variable[] =>
  formula.kind === 'ForAll' ? formula.variables.filter(({ sort }) => sort === 'quorum') : []

/** The tactics that mark the values of each quorum-valued function, where the function is defined. */
const FUNCTION_MARKS: Readonly<Record<string, string>> = {
  discoveryQuorum: 'have := fun e (_ : s.started e) => mark (s.discoveryQuorum e)',
  adoptionQuorum: 'have := fun e (_ : s.established e) => mark (s.adoptionQuorum e)',
  commitQuorum: 'have := fun e t (_ : s.committedIn e t) => mark (s.commitQuorum t)',
}

/**
 * Returns tactics that mark the quorums of the action and the goal, and those that the hypotheses mention. `grind`
 * instantiates a fact about all quorums only with marked ones (see `assume`).
 */
const markQuorums = ({ goal }: Obligation, facts: readonly Fact[], action?: Action): readonly string[] => {
  const ofGoal = quorumsOf(goal.formula)
  const ofAction = action?.parameters.filter(({ sort }) => sort === 'quorum') ?? []
  return [
    ...(ofGoal.length === 0 ? [] : [`intro ${showNames(ofGoal)}`]),
    ...[...ofAction, ...ofGoal].map(({ name }) => `have := mark ${name}`),
    ...Object.entries(FUNCTION_MARKS)
      .filter(([symbol]) => facts.some(({ formula }) => symbolsOf(formula).has(symbol)))
      .map(([, tactic]) => tactic),
  ]
}
