/**
 * Restores the names of recurring formulas, which the syntax tree has lost, so that the actions are readable in Lean. A
 * name replaces only a formula that equals its definition.
 */
import type { Formula, RelationSymbol, Variable } from '../../spec/logic/formula.js'
import { substitute } from '../../spec/logic/substitute.js'
import type { Action, Definition } from '../../spec/logic/system.js'
import { withinCommitPoint } from '../../spec/protocol/symbols.js'
import { e, initialHistory, t } from '../../spec/symbols.js'

/** A named formula. The arguments of its first atom are exactly its variables. */
export interface Shorthand {
  readonly name: string
  readonly why: string
  readonly variables: readonly Variable[]
  readonly formula: Formula
}

export const shorthands: readonly Shorthand[] = [
  {
    name: 'initialHistory',
    why: 't is in the history with which epoch e starts',
    variables: [e, t],
    formula: initialHistory(e, t),
  },
  {
    name: 'withinCommitPoint',
    why: 'the leader of e sends t with a COMMIT when it synchronizes a learner',
    variables: [e, t],
    formula: withinCommitPoint(e, t),
  },
]

/** Returns the action with shorthands in its guards and updates. They appear as relations of the state. */
export const abbreviateAction = (action: Action): Action => ({
  ...action,
  guards: action.guards.map((guard) => ({ ...guard, formula: abbreviate(guard.formula) })),
  updates: action.updates.map(abbreviateUpdate),
})

const abbreviateUpdate = (update: Definition): Definition => {
  if (update.kind === 'Relation') return { ...update, value: abbreviate(update.value) }
  if (update.value.kind !== 'Conditional') return update
  return { ...update, value: { ...update.value, condition: abbreviate(update.value.condition) } }
}

const abbreviate = (formula: Formula): Formula => {
  const [named] = shorthands.flatMap((shorthand) => match(shorthand, formula) ?? [])
  if (named !== undefined) return named
  switch (formula.kind) {
    case 'And':
    case 'Or':
      return { ...formula, parts: formula.parts.map(abbreviate) }
    case 'Implies':
      return { ...formula, premise: abbreviate(formula.premise), conclusion: abbreviate(formula.conclusion) }
    case 'Not':
    case 'ForAll':
    case 'Exists':
      return { ...formula, body: abbreviate(formula.body) }
    case 'True':
    case 'False':
    case 'Holds':
    case 'Equal':
    case 'Iff':
      return formula
  }
}

/** Returns an application of the shorthand if the formula is an instance of it. */
const match = ({ name, variables, formula }: Shorthand, candidate: Formula): Formula | undefined => {
  const atom = firstAtomOf(candidate)
  if (atom?.kind !== 'Holds') return undefined
  const bindings = new Map(variables.map((each, index) => [each.name, atom.arguments[index] ?? each]))
  if (JSON.stringify(substitute(bindings)(formula)) !== JSON.stringify(candidate)) return undefined
  const symbol: RelationSymbol = { kind: 'Relation', name, sorts: variables.map(({ sort }) => sort) }
  return { kind: 'Holds', symbol, arguments: [...bindings.values()] }
}

const firstAtomOf = (formula: Formula | undefined): Formula | undefined =>
  formula?.kind === 'And' || formula?.kind === 'Or' ? firstAtomOf(formula.parts[0]) : formula
