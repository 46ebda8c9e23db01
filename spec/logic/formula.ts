/**
 * The abstract syntax of many-sorted first-order logic. evaluate.ts evaluates formulas in finite structures. smt-lib.ts
 * prints them for solvers.
 *
 * A *sort* is a type, such as `node` or `epoch`. Passing a term of the wrong sort is a TypeScript compile error.
 */

export interface Variable<Sort extends string = string> {
  readonly kind: 'Variable'
  readonly name: string
  readonly sort: Sort
}

/** A function application. A constant is an application without arguments. */
export interface Application<Sort extends string = string> {
  readonly kind: 'Application'
  readonly symbol: FunctionSymbol
  readonly arguments: readonly Term[]
  readonly sort: Sort
}

/** An if-then-else term, used to update a function at one point. */
export interface Conditional<Sort extends string = string> {
  readonly kind: 'Conditional'
  readonly condition: Formula
  readonly whenTrue: Term<Sort>
  readonly whenFalse: Term<Sort>
  readonly sort: Sort
}

export type Term<Sort extends string = string> = Variable<Sort> | Application<Sort> | Conditional<Sort>

export interface FunctionSymbol {
  readonly kind: 'Function'
  readonly name: string
  readonly sorts: readonly string[]
  readonly result: string
}

export interface RelationSymbol {
  readonly kind: 'Relation'
  readonly name: string
  readonly sorts: readonly string[]
}

export type SymbolOf = FunctionSymbol | RelationSymbol

export type Formula =
  | { readonly kind: 'True' }
  | { readonly kind: 'False' }
  | { readonly kind: 'Holds'; readonly symbol: RelationSymbol; readonly arguments: readonly Term[] }
  | { readonly kind: 'Equal'; readonly left: Term; readonly right: Term }
  | { readonly kind: 'Not'; readonly body: Formula }
  | { readonly kind: 'And'; readonly parts: readonly Formula[] }
  | { readonly kind: 'Or'; readonly parts: readonly Formula[] }
  | { readonly kind: 'Implies'; readonly premise: Formula; readonly conclusion: Formula }
  | { readonly kind: 'Iff'; readonly left: Formula; readonly right: Formula }
  | { readonly kind: 'ForAll'; readonly variables: readonly Variable[]; readonly body: Formula }
  | { readonly kind: 'Exists'; readonly variables: readonly Variable[]; readonly body: Formula }

type Terms<Sorts extends readonly string[]> = { readonly [Index in keyof Sorts]: Term<Sorts[Index]> }

/** A relation symbol that can be called to build an atom, as in `log(n, t)`. */
export interface Relation<Sorts extends readonly string[]> {
  (...terms: Terms<Sorts>): Formula
  readonly symbol: RelationSymbol
}

export interface Function<Sorts extends readonly string[], Result extends string> {
  (...terms: Terms<Sorts>): Term<Result>
  readonly symbol: FunctionSymbol
}

// --- symbols and terms

/** Returns a variable of the given sort. */
export const variable = <Sort extends string>(name: string, sort: Sort): Variable<Sort> => ({
  kind: 'Variable',
  name,
  sort,
})

/** Declares a relation symbol with the given argument sorts. */
export const relation = <const Sorts extends readonly string[]>(name: string, ...sorts: Sorts): Relation<Sorts> => {
  const symbol: RelationSymbol = { kind: 'Relation', name, sorts }
  return Object.assign((...terms: Terms<Sorts>): Formula => ({ kind: 'Holds', symbol, arguments: terms }), { symbol })
}

/** Declares a function symbol with the given argument sorts and result sort. */
export const functionOf = <const Sorts extends readonly string[], Result extends string>(
  name: string,
  sorts: Sorts,
  result: Result,
): Function<Sorts, Result> => {
  const symbol: FunctionSymbol = { kind: 'Function', name, sorts, result }
  return Object.assign(
    (...terms: Terms<Sorts>): Term<Result> => ({
      kind: 'Application',
      symbol,
      arguments: terms,
      sort: result,
    }),
    { symbol },
  )
}

/** Declares a constant and returns it as a term. */
export const constant = <Sort extends string>(name: string, sort: Sort): Application<Sort> => ({
  kind: 'Application',
  symbol: { kind: 'Function', name, sorts: [], result: sort },
  arguments: [],
  sort,
})

/** Returns the term `if condition then whenTrue else whenFalse`. */
export const choose = <Sort extends string>(
  condition: Formula,
  whenTrue: Term<Sort>,
  whenFalse: Term<Sort>,
): Term<Sort> => ({ kind: 'Conditional', condition, whenTrue, whenFalse, sort: whenTrue.sort })

// --- formulas

export const truth: Formula = { kind: 'True' }
export const falsehood: Formula = { kind: 'False' }

/** Returns the formula left = right. */
export const equal = <Sort extends string>(left: Term<Sort>, right: Term<Sort>): Formula => ({
  kind: 'Equal',
  left,
  right,
})
/** Returns the negation of a formula. */
export const not = (body: Formula): Formula => ({ kind: 'Not', body })
/** Returns the formula left ≠ right. */
export const different = <Sort extends string>(left: Term<Sort>, right: Term<Sort>): Formula => not(equal(left, right))
/** Returns a conjunction. The empty conjunction is true. */
export const and = (...parts: readonly Formula[]): Formula => ({ kind: 'And', parts })
/** Returns a disjunction. The empty disjunction is false. */
export const or = (...parts: readonly Formula[]): Formula => ({ kind: 'Or', parts })
/** Returns the formula left ↔ right. */
export const iff = (left: Formula, right: Formula): Formula => ({ kind: 'Iff', left, right })

/** Builds an implication. `when(a, b).then(c)` is a ∧ b → c. */
export const when = (...premises: readonly Formula[]): { readonly then: (conclusion: Formula) => Formula } => ({
  then: (conclusion) => {
    const [only, ...more] = premises
    return {
      kind: 'Implies',
      premise: only !== undefined && more.length === 0 ? only : and(...premises),
      conclusion,
    }
  },
})

/** Builds a universal quantification. `all(n, e)(body)` is ∀n, e. body. */
export const all =
  (...variables: readonly Variable[]) =>
  (body: Formula): Formula => ({ kind: 'ForAll', variables, body })

/** Builds an existential quantification. `some(n, e)(body)` is ∃n, e. body. */
export const some =
  (...variables: readonly Variable[]) =>
  (body: Formula): Formula => ({ kind: 'Exists', variables, body })
