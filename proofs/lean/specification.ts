/**
 * Prints a transition system, its properties and its invariant as Lean definitions.
 *
 * A *block* is the text of one Lean declaration. `R` holds the *rigid* symbols, which never change, and `s` is the
 * state.
 */
import type { SymbolOf } from '../../spec/logic/formula.js'
import type { Action, Guard, Statement, System } from '../../spec/logic/system.js'
import { abbreviateAction, shorthands } from './shorthands.js'
import {
  capitalize,
  identifierOf,
  lines,
  showBinders,
  showComment,
  showDefinition,
  showFormula,
  showNames,
  wrap,
} from './syntax.js'

/** Returns the Lean types of the system's sorts, separated by spaces. */
export const showSorts = ({ sorts }: System): string => sorts.map(capitalize).join(' ')

/** Returns the type of `R`. */
export const showRigid = (system: System): string => `Rigid ${showSorts(system)}`

/** Returns the blocks of Specification.lean: the system, its reachable states and the properties. */
export const showSpecification = (system: System, properties: readonly Statement[]): readonly string[] => [
  showHeading('Vocabulary'),
  ...showVocabulary(system),
  showHeading('Actions', 'An action may occur whenever all of its `Guards` hold. `next` is the state after it.'),
  ...system.actions.flatMap((action) => showAction(system, abbreviateAction(action))),
  showHeading('Reachable states'),
  ...showReachable(system),
  showHeading('Properties'),
  ...showConjunction(system, 'Safety', 'Property', properties),
]

const showHeading = (title: string, text?: string): string =>
  text === undefined ? `/-! ## ${title} -/` : lines('/-!', `## ${title}`, '', text, '-/')

/** Returns the blocks that declare the symbols, the axioms and the shorthands. */
const showVocabulary = (system: System): readonly string[] => [
  lines(
    showComment('The symbols that no action changes.'),
    `structure Rigid (${showSorts(system)} : Type) where`,
    ...system.rigid.map(showSymbol),
  ),
  lines(showComment('The hypotheses of the theorem.'), showAxioms(system)),
  lines(
    showComment('The symbols that actions change.'),
    `structure State (R : ${showRigid(system)}) where`,
    ...system.state.map(showSymbol),
  ),
  ...shorthands.map(({ name, why, variables, formula }) =>
    lines(
      showComment(`${why}.`),
      wrap(`abbrev State.${name} {R : ${showRigid(system)}} (s : State R) ${showBinders(variables)} : Prop :=`, 4),
      `  ${showFormula(system, formula)}`,
    ),
  ),
  lines('-- Every definition below takes `R` as its first argument.', `variable (R : ${showRigid(system)})`),
]

/** Returns the structure that lists the system's axioms. */
export const showAxioms = (system: System): string =>
  lines(
    `structure Axioms (R : ${showRigid(system)}) : Prop where`,
    ...system.axioms.map((axiom) => showField(system, axiom)),
  )

/** Returns two blocks for an action: `Guards`, its precondition, and `next`, the state after it. */
const showAction = (system: System, action: Action): readonly string[] => {
  const { name, parameters, guards, updates, standsFor, clauses } = action
  const binders = `(s : State R) ${showBinders(parameters)}`
  return [
    lines(
      showComment(`Models ${standsFor} (${clauses.join(', ')}).`),
      wrap(`structure ${name}.Guards ${binders} : Prop where`, 4),
      ...guards.map((guard) => showField(system, guard)),
    ),
    lines(
      wrap(`noncomputable abbrev ${name}.next ${binders} : State R :=`, 4),
      '  { s with',
      ...updates.map((update) => wrap(`    ${update.symbol.name} := ${showDefinition(system, update)}`)),
    ).concat(' }'),
  ]
}

/** Returns the blocks that define the initial states, the steps and the reachable states. */
const showReachable = (system: System): readonly string[] => [
  lines(
    showComment('The initial states. A symbol that is not listed may have any value.'),
    'structure Initial (s : State R) : Prop where',
    ...system.initial.map((each) => `  ${each.symbol.name} : s.${each.symbol.name} = ${showDefinition(system, each)}`),
  ),
  lines(
    showComment('A step takes any action whose guards hold, with any parameters.'),
    'inductive Step (s : State R) : State R → Prop where',
    ...system.actions.map(({ name, parameters }) => {
      const values = `R s ${showNames(parameters)}`
      return lines(
        `  | ${name} ${showNames(parameters)} :`,
        wrap(`      ${name}.Guards ${values} → Step s (${name}.next ${values})`),
      )
    }),
  ),
  lines(
    'inductive Reachable : State R → Prop where',
    '  | initially {s} : Initial R s → Reachable s',
    '  | step {s t} : Reachable s → Step R s t → Reachable t',
  ),
]

/** Returns the blocks that define each statement in `namespace`, and then their conjunction as the structure `name`. */
export const showConjunction = (
  system: System,
  name: string,
  namespace: string,
  statements: readonly Statement[],
): readonly string[] => [
  ...statements.map((statement) =>
    lines(
      showComment(`${capitalize(statement.why)}.`),
      `abbrev ${namespace}.${identifierOf(statement.name)} (s : State R) : Prop :=`,
      wrap(`  ${showFormula(system, statement.formula)}`),
    ),
  ),
  lines(
    `structure ${name} (s : State R) : Prop where`,
    ...statements.map((each) => `  ${identifierOf(each.name)} : ${namespace}.${identifierOf(each.name)} R s`),
  ),
]

const showSymbol = (symbol: SymbolOf): string => {
  const result = symbol.kind === 'Relation' ? 'Prop' : symbol.result
  return `  ${symbol.name} : ${[...symbol.sorts, result].map(capitalize).join(' → ')}`
}

const showField = (system: System, { name, formula }: Guard): string =>
  wrap(`  ${identifierOf(name)} : ${showFormula(system, formula)}`)
