/**
 * Determines which tuples an update can change, so that perform.ts can skip the others. For example, `adopted(n, e) :=
 * adopted(n, e) ∨ (n = server ∧ e = epoch)` changes nothing unless n = server. The variable n is then *pinned* to
 * `server`. Likewise, e is pinned to `epoch`.
 */
import type { Formula, Term, Variable } from './formula.js'
import { falsehood, truth } from './formula.js'
import { freeVariables } from './substitute.js'
import type { Definition } from './system.js'
import { childrenOf } from './occurrences.js'

export interface Pin {
  readonly variable: Variable
  readonly term: Term
}

/** Returns the pinned variables of an update, each with its value. No such value mentions a variable of the update. */
export const pinsOf = ({ variables, ...definition }: Definition): readonly Pin[] => {
  const own = new Set(variables.map(({ name }) => name))
  const value = definition.value
  return variables.flatMap((variable): readonly Pin[] => {
    const isIndependent = (term: Term): boolean => [...freeVariables(term)].every((name) => !own.has(name))
    /** Returns whether the update keeps the old value whenever `variable` differs from `term`. */
    const changesOnlyAt = (term: Term): boolean =>
      isUnchanged(definition.symbol.name, variables, simplifyValue({ variable, term })(value))
    // The candidates are the terms that the update compares with the variable, such as `server` in `n = server`.
    const candidates = equalitiesIn(value).flatMap((equality) => otherSide(equality, variable))
    const term = candidates.find((candidate) => isIndependent(candidate) && changesOnlyAt(candidate))
    return term === undefined ? [] : [{ variable, term }]
  })
}

type Equality = Extract<Formula, { readonly kind: 'Equal' }>

/** Returns true if the new value is just the old one, as in `log(n, t) := log(n, t)`. */
const isUnchanged = (name: string, variables: readonly Variable[], value: Formula | Term): boolean =>
  (value.kind === 'Holds' || value.kind === 'Application') &&
  value.symbol.name === name &&
  value.arguments.every((term, index) => term.kind === 'Variable' && term.name === variables[index]?.name)

/** Returns the terms that the equality equates with the variable. */
const otherSide = ({ left, right }: Equality, { name }: Variable): readonly Term[] => [
  ...(left.kind === 'Variable' && left.name === name ? [right] : []),
  ...(right.kind === 'Variable' && right.name === name ? [left] : []),
]

/** Returns the equalities outside quantifiers. Inside a quantifier, a variable could be shadowed. */
const equalitiesIn = (value: Formula | Term): readonly Equality[] => {
  if (value.kind === 'Equal') return [value]
  if (value.kind === 'ForAll' || value.kind === 'Exists') return []
  return childrenOf(value).flatMap(([part]) => equalitiesIn(part))
}

/** Simplifies the update's value under the assumption that `pin.variable` differs from `pin.term`. */
const simplifyValue =
  (pin: Pin) =>
  (value: Formula | Term): Formula | Term => {
    if (value.kind === 'Variable' || value.kind === 'Application') return value
    if (value.kind !== 'Conditional') return simplifyFormula(pin)(value)
    const condition = simplifyFormula(pin)(value.condition)
    if (condition.kind === 'True') return simplifyValue(pin)(value.whenTrue)
    return condition.kind === 'False' ? simplifyValue(pin)(value.whenFalse) : value
  }

/**
 * Replaces the equality `pin.variable = pin.term` with false, and folds the resulting constants. Leaves ↔ and
 * quantified formulas unchanged.
 */
const simplifyFormula =
  (pin: Pin) =>
  (formula: Formula): Formula => {
    switch (formula.kind) {
      case 'Equal':
        return otherSide(formula, pin.variable).some((term) => sameTerm(term, pin.term)) ? falsehood : formula
      case 'Not': {
        const body = simplifyFormula(pin)(formula.body)
        return body.kind === 'True' ? falsehood : body.kind === 'False' ? truth : { kind: 'Not', body }
      }
      case 'And':
        return junction('And', 'True', formula.parts.map(simplifyFormula(pin)))
      case 'Or':
        return junction('Or', 'False', formula.parts.map(simplifyFormula(pin)))
      case 'Implies': {
        const [premise, conclusion] = [simplifyFormula(pin)(formula.premise), simplifyFormula(pin)(formula.conclusion)]
        if (premise.kind === 'False' || conclusion.kind === 'True') return truth
        return premise.kind === 'True' ? conclusion : { kind: 'Implies', premise, conclusion }
      }
      case 'True':
      case 'False':
      case 'Holds':
      case 'Iff':
      case 'ForAll':
      case 'Exists':
        return formula
    }
  }

/**
 * Builds a simplified conjunction or disjunction. Drops `neutral` parts, and collapses to the opposite constant if
 * present.
 */
const junction = (kind: 'And' | 'Or', neutral: 'True' | 'False', parts: readonly Formula[]): Formula => {
  const [only, ...more] = parts.filter((part) => part.kind !== neutral)
  if (only === undefined) return neutral === 'True' ? truth : falsehood
  const absorbing = neutral === 'True' ? 'False' : 'True'
  if (parts.some((part) => part.kind === absorbing)) return absorbing === 'True' ? truth : falsehood
  return more.length === 0 ? only : { kind, parts: [only, ...more] }
}

/** Tests two terms for syntactic equality. Terms are plain data. */
const sameTerm = (one: Term, other: Term): boolean => JSON.stringify(one) === JSON.stringify(other)
