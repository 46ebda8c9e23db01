/** Finds where a formula uses each symbol, and whether that use is negated. */
import type { Formula, SymbolOf, Term } from './formula.js'

/**
 * The value of a relation that helps to make the formula true. In P ∧ ¬Q, it is `True` for P and `False` for Q. It is
 * `Either` inside ↔ and for functions.
 */
export type Polarity = 'True' | 'False' | 'Either'

export interface Occurrence {
  readonly symbol: SymbolOf
  readonly arguments: readonly Term[]
  readonly polarity: Polarity
  /** The variables bound by the quantifiers that enclose the occurrence. */
  readonly inner: ReadonlySet<string>
}

/** The sort over which a quantifier in the formula ranges. */
export interface Domain {
  readonly sort: string
  /** True for ∃ and for a negated ∀. Adding an element can then make the formula true. */
  readonly isExistential: boolean
}

/** An immediate part of a formula or term, and its polarity if the whole has the polarity `True`. */
type Child = readonly [part: Formula | Term, polarity: Polarity]

/** Returns the immediate parts. Negations and premises invert the polarity, and ↔ and conditions need both values. */
export const childrenOf = (whole: Formula | Term): readonly Child[] => {
  switch (whole.kind) {
    case 'True':
    case 'False':
    case 'Variable':
      return []
    case 'Holds':
    case 'Application':
      return whole.arguments.map((term) => [term, 'True'])
    case 'Equal':
      return [whole.left, whole.right].map((term) => [term, 'True'])
    case 'Not':
      return [[whole.body, 'False']]
    case 'And':
    case 'Or':
      return whole.parts.map((part) => [part, 'True'])
    case 'Implies':
      return [
        [whole.premise, 'False'],
        [whole.conclusion, 'True'],
      ]
    case 'Iff':
      return [whole.left, whole.right].map((side) => [side, 'Either'])
    case 'ForAll':
    case 'Exists':
      return [[whole.body, 'True']]
    case 'Conditional':
      return [
        [whole.condition, 'Either'],
        [whole.whenTrue, 'True'],
        [whole.whenFalse, 'True'],
      ]
  }
}

/** Returns the names of the variables that a quantifier binds, and none for another formula or term. */
export const boundBy = (part: Formula | Term): readonly string[] =>
  part.kind === 'ForAll' || part.kind === 'Exists' ? part.variables.map(({ name }) => name) : []

/** Returns every occurrence of a relation or function symbol in the formula. */
export const occurrencesIn = (formula: Formula): readonly Occurrence[] =>
  placesIn(formula, 'True', []).flatMap(({ part, polarity, bound }): readonly Occurrence[] => {
    if (part.kind !== 'Holds' && part.kind !== 'Application') return []
    // Any change of a function can alter the term's value.
    const own = part.kind === 'Application' ? 'Either' : polarity
    return [{ symbol: part.symbol, arguments: part.arguments, polarity: own, inner: new Set(bound) }]
  })

/** Returns the domain of every quantified variable in the formula. */
export const domainsIn = (formula: Formula): readonly Domain[] =>
  placesIn(formula, 'True', []).flatMap(({ part, polarity }) => {
    if (part.kind !== 'ForAll' && part.kind !== 'Exists') return []
    // A negated ∀ acts as an ∃, and a negated ∃ acts as a ∀.
    const isExistential = polarity === 'Either' || (polarity === 'True') === (part.kind === 'Exists')
    return part.variables.map(({ sort }) => ({ sort, isExistential }))
  })

interface Place {
  readonly part: Formula | Term
  readonly polarity: Polarity
  /** The variables of the enclosing quantifiers. */
  readonly bound: readonly string[]
}

/** Lists a part that has this polarity, and then all formulas and terms within it. */
const placesIn = (part: Formula | Term, polarity: Polarity, bound: readonly string[]): readonly Place[] => [
  { part, polarity, bound },
  ...childrenOf(part).flatMap(([child, own]) => placesIn(child, combine(polarity, own), [...bound, ...boundBy(part)])),
]

/** Two negations cancel each other. */
const combine = (outer: Polarity, inner: Polarity): Polarity => {
  if (outer === 'Either' || inner === 'Either') return 'Either'
  return outer === inner ? 'True' : 'False'
}
