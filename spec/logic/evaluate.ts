/**
 * Evaluates formulas in finite structures. A formula compiles to nested closures over an array with one slot per
 * variable, so evaluation needs no name lookups. Quantifiers compile to searches (cases.ts), which plan.ts orders.
 *
 * A *structure* is one state: it has a table of values per relation and function. Tables are flat arrays, indexed by
 * the ids of up to three arguments times their strides.
 */
import type { Case } from './cases.js'
import { waysToFail, waysToHold } from './cases.js'
import type { Formula, Term, Variable } from './formula.js'
import type { Branch, Estimates } from './plan.js'
import { DEFAULT_SIZE, planSearch } from './plan.js'
import type { Structure, Vocabulary } from './structure.js'
import { nameOf, lookUpIndex } from './structure.js'

/** The current value of each variable. A variable's index in this array is its *slot*. */
export type Environment = Int32Array
export type Test = (structure: Structure, environment: Environment) => boolean
export type Value = (structure: Structure, environment: Environment) => number

/** A compiled search. If `run` returns true, the environment contains the solution. */
export interface Search {
  readonly run: Test
  readonly slots: ReadonlyMap<string, number>
}

/** The inputs of compilation: the symbols' indices, the expected size of each sort and the slot of each variable. */
export interface Scope {
  readonly vocabulary: Vocabulary
  readonly estimates: Estimates
  readonly slots: ReadonlyMap<string, number>
}

/** The maximum number of variables in scope at one time. */
export const MAX_SLOTS = 64

/**
 * Compiles a formula to a predicate that takes element ids in the order of `parameters`. The predicate is not
 * reentrant.
 * @throws RangeError if a free variable is not a parameter or a symbol is unknown.
 */
export const compile = (
  vocabulary: Vocabulary,
  formula: Formula,
  parameters: readonly Variable[],
): ((structure: Structure, ids: readonly number[]) => boolean) => {
  const test = compileTest(scopeOf(vocabulary, parameters), formula)
  const environment = new Int32Array(MAX_SLOTS)
  return (structure, ids) => {
    environment.set(ids)
    return test(structure, environment)
  }
}

/** Compiles and evaluates a formula once. `bindings` maps variable names to element ids. */
export const evaluate = (
  structure: Structure,
  formula: Formula,
  bindings: Readonly<Record<string, number>> = {},
): boolean => {
  // The compiler ignores the sorts of parameters.
  const parameters = Object.keys(bindings).map((name): Variable => ({ kind: 'Variable', name, sort: '' }))
  return compile(structure.vocabulary, formula, parameters)(structure, Object.values(bindings))
}

/** The values of the outermost quantified variables, such as `{ n: 'A', t: '1:2' }`. */
export type Assignment = Readonly<Record<string, string>>

/** Returns the name of the element that the environment assigns to each variable. */
export const assignmentOf = (
  structure: Structure,
  variables: readonly Variable[],
  slots: ReadonlyMap<string, number>,
  environment: Environment,
): Assignment =>
  Object.fromEntries(
    variables.map(({ name, sort }) => [name, nameOf(structure, sort, environment[slots.get(name) ?? 0] ?? 0)]),
  )

/**
 * Returns a scope with the parameters in the first slots. `sizes` estimates each sort's size and affects only speed.
 */
export const scopeOf = (
  vocabulary: Vocabulary,
  parameters: readonly Variable[],
  sizes: Readonly<Record<string, number>> = {},
): Scope => ({
  vocabulary,
  slots: new Map(parameters.map(({ name }, slot) => [name, slot])),
  estimates: {
    sizeOf: (sort) => sizes[sort] ?? DEFAULT_SIZE,
    isRigid: (symbol) => vocabulary.rigid.has(symbol),
  },
})

/**
 * Compiles a search for a solution of the case. Variables that are already in scope keep their values.
 * @throws RangeError if the search needs more than `MAX_SLOTS` variables.
 */
export const compileSearch = (scope: Scope, case_: Case): Search => {
  // An inner variable shadows an outer variable of the same name.
  const slots = new Map(scope.slots)
  const firstFreeSlot = [...scope.slots.values()].reduce((highest, slot) => Math.max(highest, slot), -1) + 1
  case_.variables.forEach(({ name }, index) => slots.set(name, firstFreeSlot + index))
  if (firstFreeSlot + case_.variables.length > MAX_SLOTS)
    throw new RangeError(`the formula has more than ${MAX_SLOTS} variables in scope`)
  return { slots, run: compilePlan({ ...scope, slots }, planSearch(case_, scope.estimates)) }
}

/** Compiles a formula to a predicate. Throws a RangeError for an unbound variable or unknown symbol. */
export const compileTest = (scope: Scope, formula: Formula): Test => {
  switch (formula.kind) {
    case 'True':
      return always
    case 'False':
      return never
    case 'Holds':
      return relationTest(scope, formula)
    case 'Equal': {
      const [left, right] = [compileTerm(scope, formula.left), compileTerm(scope, formula.right)]
      return (structure, environment) => left(structure, environment) === right(structure, environment)
    }
    case 'Not': {
      const body = compileTest(scope, formula.body)
      return (structure, environment) => !body(structure, environment)
    }
    case 'And':
      return conjunction(formula.parts.map((part) => compileTest(scope, part)))
    case 'Or':
      return disjunction(formula.parts.map((part) => compileTest(scope, part)))
    case 'Implies': {
      const [premise, conclusion] = [compileTest(scope, formula.premise), compileTest(scope, formula.conclusion)]
      return (structure, environment) => !premise(structure, environment) || conclusion(structure, environment)
    }
    case 'Iff': {
      const [left, right] = [compileTest(scope, formula.left), compileTest(scope, formula.right)]
      return (structure, environment) => left(structure, environment) === right(structure, environment)
    }
    case 'ForAll': {
      // A universal formula holds if no search finds a counterexample.
      const failing = disjunction(waysToFail(formula).map((case_) => compileSearch(scope, case_).run))
      return (structure, environment) => !failing(structure, environment)
    }
    case 'Exists':
      return disjunction(waysToHold(formula).map((case_) => compileSearch(scope, case_).run))
  }
}

/** Compiles a term to a function that returns an element id. Throws a RangeError for an unknown name. */
export const compileTerm = (scope: Scope, term: Term): Value => {
  switch (term.kind) {
    case 'Variable': {
      const slot = slotOf(scope, term)
      return (_, environment) => environment[slot] ?? 0
    }
    case 'Application':
      return functionValue(scope, term)
    case 'Conditional': {
      const condition = compileTest(scope, term.condition)
      const [whenTrue, whenFalse] = [compileTerm(scope, term.whenTrue), compileTerm(scope, term.whenFalse)]
      return (structure, environment) =>
        condition(structure, environment) ? whenTrue(structure, environment) : whenFalse(structure, environment)
    }
  }
}

// --- connectives

const always: Test = () => true
const never: Test = () => false

/** Combines tests with a short-circuit "and". Nested closures avoid a loop during evaluation. */
const conjunction = (tests: readonly Test[]): Test => {
  const [first, second, ...more] = tests
  if (first === undefined) return always
  if (second === undefined) return first
  const rest = more.length === 0 ? second : conjunction([second, ...more])
  return (structure, environment) => first(structure, environment) && rest(structure, environment)
}

/** Combines tests with a short-circuit "or". Nested closures avoid a loop during evaluation. */
const disjunction = (tests: readonly Test[]): Test => {
  const [first, second, ...more] = tests
  if (first === undefined) return never
  if (second === undefined) return first
  const rest = more.length === 0 ? second : disjunction([second, ...more])
  return (structure, environment) => first(structure, environment) || rest(structure, environment)
}

// --- atoms

type Atom = Extract<Formula, { readonly kind: 'Holds' }>

const slotOf = ({ slots }: Scope, { name }: Variable): number => lookUpIndex(slots, name)

/** Compiles an atom. In the common case that all arguments are variables, the test reads their slots directly. */
const relationTest = (scope: Scope, { symbol, arguments: terms }: Atom): Test => {
  const tableIndex = lookUpIndex(scope.vocabulary.relations, symbol.name)
  // -1 marks an argument that is not a variable. A table stores 1 for true, and its last argument has stride 1.
  const slots = terms.map((term) => (term.kind === 'Variable' ? slotOf(scope, term) : -1))
  const [a = 0, b = 0, c = 0] = slots
  if (slots.includes(-1) || slots.length === 0) return relationOfTerms(scope, tableIndex, terms)
  if (slots.length === 1)
    return ({ relations }, environment) => {
      const table = relations[tableIndex]
      return table?.values[environment[a] ?? 0] === 1
    }
  if (slots.length === 2)
    return ({ relations }, environment) => {
      const table = relations[tableIndex]
      return table?.values[(environment[a] ?? 0) * table.stride0 + (environment[b] ?? 0)] === 1
    }
  return ({ relations }, environment) => {
    const table = relations[tableIndex]
    if (table === undefined) return false
    const offset = (environment[a] ?? 0) * table.stride0 + (environment[b] ?? 0) * table.stride1 + (environment[c] ?? 0)
    return table.values[offset] === 1
  }
}

const zero: Value = () => 0

/** Compiles a lookup in a relation's table whose arguments are arbitrary terms. Absent arguments count as 0. */
const relationOfTerms = (scope: Scope, tableIndex: number, terms: readonly Term[]): Test => {
  const [a = zero, b = zero, c = zero] = terms.map((term) => compileTerm(scope, term))
  return (structure, environment) => {
    const table = structure.relations[tableIndex]
    if (table === undefined) return false
    const offset =
      a(structure, environment) * table.stride0 +
      b(structure, environment) * table.stride1 +
      c(structure, environment) * table.stride2
    return table.values[offset] === 1
  }
}

type FunctionTerm = Extract<Term, { readonly kind: 'Application' }>

/** Compiles a lookup in a function's table, with fast paths for a constant and for a single variable argument. */
const functionValue = (scope: Scope, { symbol, arguments: terms }: FunctionTerm): Value => {
  const tableIndex = lookUpIndex(scope.vocabulary.functions, symbol.name)
  const [only] = terms
  if (only === undefined) return ({ functions }) => functions[tableIndex]?.values[0] ?? 0
  if (terms.length === 1 && only.kind === 'Variable') {
    const slot = slotOf(scope, only)
    return ({ functions }, environment) => functions[tableIndex]?.values[environment[slot] ?? 0] ?? 0
  }
  const [a = zero, b = zero, c = zero] = terms.map((term) => compileTerm(scope, term))
  return (structure, environment) => {
    const table = structure.functions[tableIndex]
    if (table === undefined) return 0
    const offset =
      a(structure, environment) * table.stride0 +
      b(structure, environment) * table.stride1 +
      c(structure, environment) * table.stride2
    return table.values[offset] ?? 0
  }
}

// --- searches

/** Compiles a test that passes if all constraints hold and each independent part of the search has a solution. */
const compilePlan = (scope: Scope, { tests, parts }: Pick<Branch, 'tests' | 'parts'>): Test =>
  conjunction([...tests.map((test) => compileTest(scope, test)), ...parts.map((part) => compileBranch(scope, part))])

/**
 * Compiles a search for a value of one variable that satisfies the rest of the plan. It tries every element of the
 * variable's sort, or only `determinedBy` if an equation fixes the value.
 */
const compileBranch = (scope: Scope, { variable, determinedBy, ...then }: Branch): Test => {
  const slot = slotOf(scope, variable)
  const accepts = compilePlan(scope, then)
  if (determinedBy !== undefined) {
    const value = compileTerm(scope, determinedBy)
    return (structure, environment) => {
      environment[slot] = value(structure, environment)
      return accepts(structure, environment)
    }
  }
  const sort = lookUpIndex(scope.vocabulary.sorts, variable.sort)
  return (structure, environment) => {
    const size = structure.sizes[sort] ?? 0
    for (let id = 0; id < size; id++) {
      environment[slot] = id
      if (accepts(structure, environment)) return true
    }
    return false
  }
}
