/** Transition systems in first-order logic: symbols, axioms, initial values, and guarded actions. */
import type {
  Formula,
  Function,
  FunctionSymbol,
  Relation,
  RelationSymbol,
  SymbolOf,
  Term,
  Variable,
} from './formula.js'
import { and, not, or, variable } from './formula.js'

/** A named formula with a one-line explanation. */
export interface Statement {
  readonly name: string
  readonly why: string
  readonly formula: Formula
}

/** A named precondition of an action. */
export interface Guard {
  readonly name: string
  readonly formula: Formula
}

/** An assignment to a whole relation or function: `symbol(variables) := value`, for all values of the variables. */
export type Definition =
  | {
      readonly kind: 'Relation'
      readonly symbol: RelationSymbol
      readonly variables: readonly Variable[]
      readonly value: Formula
    }
  | {
      readonly kind: 'Function'
      readonly symbol: FunctionSymbol
      readonly variables: readonly Variable[]
      readonly value: Term
    }

/** A transition that is enabled when all guards hold. Updates read the pre-state. Other symbols are unchanged. */
export interface Action {
  readonly name: string
  readonly parameters: readonly Variable[]
  readonly guards: readonly Guard[]
  readonly updates: readonly Definition[]
  /** The messages and steps of the concrete protocol that the action models. */
  readonly standsFor: string
  /** The ids of the clauses that the action formalizes. */
  readonly clauses: readonly string[]
}

export interface System {
  /** The path of the system's definition, for messages. */
  readonly name: string
  readonly sorts: readonly string[]
  /** Symbols whose values never change, such as quorum membership and the order of zxids. */
  readonly rigid: readonly SymbolOf[]
  /** Symbols that actions can update. */
  readonly state: readonly SymbolOf[]
  /** Assumptions about the rigid symbols. */
  readonly axioms: readonly Statement[]
  /** The initial state. A state symbol without a definition starts with an arbitrary value. */
  readonly initial: readonly Definition[]
  readonly actions: readonly Action[]
}

type Variables<Sorts extends readonly string[]> = { readonly [Index in keyof Sorts]: Variable<Sorts[Index]> }

/** Defines a relation. `define(log, n, t)(formula)` means log(n, t) := formula, for all n and t. */
export const define =
  <Sorts extends readonly string[]>(
    { symbol }: Relation<Sorts>,
    ...variables: Variables<Sorts>
  ): ((value: Formula) => Definition) =>
  (value) => ({ kind: 'Relation', symbol, variables: variables, value })

/** Defines a function. `defineFunction(leaderOf, e)(term)` means leaderOf(e) := term, for all e. */
export const defineFunction =
  <Sorts extends readonly string[], Result extends string>(
    { symbol }: Function<Sorts, Result>,
    ...variables: Variables<Sorts>
  ): ((value: Term<Result>) => Definition) =>
  (value) => ({ kind: 'Function', symbol, variables: variables, value })

/** Applies a relation symbol to terms, without checking their sorts. */
export const atomOf = (symbol: RelationSymbol, terms: readonly Term[]): Formula => ({
  kind: 'Holds',
  symbol,
  arguments: terms,
})

/** Returns one variable per argument of the symbol. */
export const variablesOf = (symbol: SymbolOf): readonly Variable[] =>
  symbol.sorts.map((sort, index) => variable(`x${index}`, sort))

/** Adds tuples to a relation. `add(log, n, t)(a, b)` means log(n, t) := log(n, t) ∨ (a ∧ b), for all n and t. */
export const add =
  <Sorts extends readonly string[]>(relation: Relation<Sorts>, ...variables: Variables<Sorts>) =>
  (first: Formula, ...others: readonly Formula[]): Definition =>
    define<Sorts>(relation, ...variables)(or(atomOf(relation.symbol, variables), conjunctionOf(first, others)))

/** Removes tuples from a relation. `remove(log, n, t)(a, b)` means log(n, t) := log(n, t) ∧ ¬(a ∧ b). */
export const remove =
  <Sorts extends readonly string[]>(relation: Relation<Sorts>, ...variables: Variables<Sorts>) =>
  (first: Formula, ...others: readonly Formula[]): Definition =>
    define<Sorts>(relation, ...variables)(and(atomOf(relation.symbol, variables), not(conjunctionOf(first, others))))

/**
 * Replaces part of a relation. `replace(log, n, t)(equal(n, server), formula)` means log(server, t) := formula, for all
 * t. The logs of other servers keep their values.
 */
export const replace =
  <Sorts extends readonly string[]>(relation: Relation<Sorts>, ...variables: Variables<Sorts>) =>
  (where: Formula, value: Formula): Definition =>
    define<Sorts>(relation, ...variables)(or(and(where, value), and(not(where), atomOf(relation.symbol, variables))))

const conjunctionOf = (first: Formula, others: readonly Formula[]): Formula =>
  others.length === 0 ? first : and(first, ...others)

/** Names a precondition. Proofs and violation reports refer to it by that name. */
export const guard = (name: string, formula: Formula): Guard => ({ name, formula })
