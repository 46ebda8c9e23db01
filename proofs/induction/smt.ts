/**
 * Encodes an obligation in SMT-LIB 2 as its hypotheses and its negated goal. `unsat` means that the obligation holds.
 */
import { all, equal, or, variable } from '../../spec/logic/formula.js'
import { assertThat, declareConstant, declareSort, declareSymbol, showFormula } from '../../spec/logic/smt-lib.js'
import type { Statement, System } from '../../spec/logic/system.js'
import type { Obligation } from './obligations.js'
import { hypothesesOf, negatedGoal } from './obligations.js'

/** Declarations and assertions. The code that runs the solver adds `check-sat`. */
export interface Query {
  readonly text: string
  /** Each hypothesis, keyed by the Boolean constant that enables it. The solver's unsat core lists these keys. */
  readonly labels: ReadonlyMap<string, Statement>
}

/** Returns the text of a query that is unsatisfiable exactly when the hypotheses entail the goal. */
export const queryOf = (system: System, obligation: Obligation, hypotheses: readonly Statement[]): string => {
  const assertions = [...hypotheses.flatMap(assertHypothesis), ...assertNegatedGoal(obligation)]
  return [...declarations(system, obligation), ...assertions].join('\n')
}

/** Returns a query in which a Boolean constant enables each hypothesis, so the solver can report which ones it used. */
export const labelledQueryOf = (system: System, obligation: Obligation, hypotheses: readonly Statement[]): Query => {
  const labels = new Map(hypotheses.map((hypothesis, index) => [`hypothesis_${index}`, hypothesis] as const))
  const switched = [...labels].flatMap(([label, { formula }]) => [
    `(declare-const ${label} Bool)`,
    `(assert (=> ${label} ${showFormula(formula)}))`,
  ])
  return {
    text: [...declarations(system, obligation), ...switched, ...assertNegatedGoal(obligation)].join('\n'),
    labels,
  }
}

/**
 * Returns commands that limit each sort of a query to at most `sizes[sort]` elements. A model of the limited query is
 * also a model of the original, and is much easier to find. The result `unsat` proves nothing.
 */
export const limitSizes = ({ sorts }: System, sizes: Readonly<Record<string, number>>): string =>
  sorts
    .flatMap((sort) => {
      const elements = Array.from({ length: sizes[sort] ?? 1 }, (_, index) => variable(`${sort}_${index}`, sort))
      const x = variable('x', sort)
      return [...elements.map(declareConstant), assertThat(all(x)(or(...elements.map((each) => equal(x, each)))))]
    })
    .join('\n')

/** Returns a self-contained SMT-LIB 2 file. The result `unsat` proves the obligation. */
export const smtFile = (system: System, obligation: Obligation, hypotheses: readonly Statement[]): string =>
  [
    comment(`${system.name}, proof obligation "${obligation.name}". The result unsat proves it.`),
    comment(`Uses ${hypotheses.length} of ${hypothesesOf(obligation).length} available hypotheses.`),
    '(set-logic UF)',
    '(set-info :status unsat)',
    queryOf(system, obligation, hypotheses),
    '(check-sat)',
    '',
  ].join('\n')

/** Returns a stable, unique and portable file name for the obligation. */
export const smtFileName = ({ name }: Obligation): string =>
  `${name.replace(' / ', '--').replace(/[^A-Za-z0-9-]+/g, '-')}.smt2`

/** Declares the sorts, the symbols and the action's parameters. */
const declarations = (
  { sorts, rigid, state }: System,
  { constants, auxiliary = [] }: Obligation,
): readonly string[] => [
  ...sorts.map(declareSort),
  ...[...rigid, ...state, ...auxiliary].map(declareSymbol),
  ...constants.map(declareConstant),
]

const assertHypothesis = ({ name, formula }: Statement): readonly string[] => [comment(name), assertThat(formula)]

const assertNegatedGoal = (obligation: Obligation): readonly string[] => [
  comment(`negated goal: ${obligation.goal.name}`),
  assertThat(negatedGoal(obligation)),
]

const comment = (text: string): string => `; ${text.replaceAll('\n', ' ')}`
