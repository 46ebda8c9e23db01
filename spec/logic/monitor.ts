/**
 * Checks statements incrementally while a structure changes.
 *
 * A statement that held before a change can fail only where it reads the changed value. Take the statement "durable(n,
 * t) implies log(n, t)". If `log(A, 1:1)` becomes false, `check` tests only n = A and t = 1:1. If it becomes true, the
 * statement cannot fail, and `check` tests nothing. Each such restricted search is called a *trigger* and is compiled
 * on first use.
 *
 * A *structure* is one state of the system. A *failure* is one way to falsify a statement: a set of constraints to
 * solve.
 */
import { map } from 'fp-ts/lib/ReadonlyRecord.js'
import type { Case } from './cases.js'
import { waysToFail } from './cases.js'
import type { Environment, Scope, Search, Assignment } from './evaluate.js'
import { MAX_SLOTS, assignmentOf, compileSearch, scopeOf } from './evaluate.js'
import type { Formula, Variable } from './formula.js'
import { equal } from './formula.js'
import type { Occurrence } from './occurrences.js'
import { domainsIn, occurrencesIn } from './occurrences.js'
import { showFormula } from './smt-lib.js'
import type { Change, Structure } from './structure.js'
import { vocabularyOf } from './structure.js'
import { freeVariables } from './substitute.js'
import type { Statement, System } from './system.js'

/** A statement and an assignment that falsifies it. */
export interface Violation {
  readonly statement: Statement
  readonly assignment: Assignment
}

export interface Monitor {
  /**
   * Returns a violation caused by the changes, if any. The changes must already be applied, and all statements must
   * have held before them. For a new element, the caller need not list the tuples added to rigid (immutable) relations.
   */
  readonly check: (structure: Structure, changes: readonly Change[]) => Violation | undefined
  /** Evaluates all statements from scratch and returns the first violation, if any. */
  readonly checkAll: (structure: Structure) => Violation | undefined
}

/** Creates a monitor for the statements. `sizes` estimates each sort's size and affects only speed. */
export const makeMonitor = (
  system: System,
  statements: readonly Statement[],
  sizes: Readonly<Record<string, number>> = {},
): Monitor => {
  const scope = scopeOf(vocabularyOf(system), [], sizes)
  const failures = statements.flatMap((statement) =>
    waysToFail(statement.formula).map((case_): Failure => ({ statement, case: case_ })),
  )
  // Unrestricted searches for `checkAll`. They have no changed tuple.
  const fullSearches = failures.map((failure) => lazyTrigger(scope, [], failure.case, failure))
  const triggers = triggersOf(scope, failures)
  const environment = new Int32Array(MAX_SLOTS)
  /** Runs the searches in order and returns the first violation found. */
  const firstOf = (searches: readonly Trigger[], structure: Structure): Violation | undefined => {
    for (const search of searches) {
      const violation = search(structure, environment)
      if (violation !== undefined) return violation
    }
    return undefined
  }
  return {
    check: (structure, changes) => {
      for (const change of changes) {
        setChanged(environment, change)
        const violation = firstOf(triggers[kindOf(change)].get(nameIn(change)) ?? [], structure)
        if (violation !== undefined) return violation
      }
      return undefined
    },
    checkAll: (structure) => firstOf(fullSearches, structure),
  }
}

// --- searches

interface Failure {
  readonly statement: Statement
  readonly case: Case
}

type Trigger = (structure: Structure, environment: Environment) => Violation | undefined

/** Returns one variable per argument of the changed tuple. The space in their names prevents name clashes. */
const changeVariables = (sorts: readonly string[]): readonly Variable[] =>
  sorts.map((sort, position) => ({ kind: 'Variable', name: `changed ${position}`, sort }))

/** Binds the first variable slots to the ids of the changed tuple or the new element, where triggers expect them. */
const setChanged = (environment: Environment, change: Change): void => {
  if (change.kind === 'Element') environment[0] = change.id
  else
    for (let position = 0; position < change.ids.length; position++) environment[position] = change.ids[position] ?? 0
}

/**
 * Returns a trigger that searches for a solution of `case_`, and reports a solution as a violation of the statement.
 * The search compiles on first use, because most triggers never fire in a run.
 */
const lazyTrigger = (
  scope: Scope,
  tuple: readonly Variable[],
  case_: Case,
  { statement, case: { variables } }: Failure,
): Trigger => {
  // `tuple` holds the variables for the changed tuple. `setChanged` puts their values in the first slots.
  const inner: Scope = { ...scope, slots: new Map(tuple.map(({ name }, slot) => [name, slot])) }
  let search: Search | undefined
  return (structure, environment) => {
    search ??= compileSearch(inner, case_)
    return search.run(structure, environment)
      ? { statement, assignment: assignmentOf(structure, variables, search.slots, environment) }
      : undefined
  }
}

// --- triggers

/** The change that fires a trigger: a tuple becomes true or false, a function changes, or an element is added. */
type Kind = 'True' | 'False' | 'Function' | 'Element'

const kindOf = (change: Change): Kind =>
  change.kind === 'Relation' ? (change.value === 1 ? 'True' : 'False') : change.kind

const nameIn = (change: Change): string => (change.kind === 'Element' ? change.sort : change.symbol.name)

const kindsOf = ({ symbol, polarity }: Occurrence): readonly Kind[] =>
  symbol.kind === 'Function' ? ['Function'] : polarity === 'Either' ? ['True', 'False'] : [polarity]

type Table<Value> = Readonly<Record<Kind, ReadonlyMap<string, Value>>>

/**
 * One way in which a statement can fail. The search covers only assignments that satisfy the constraints in `where`.
 */
interface TriggerSpec {
  readonly failure: Failure
  readonly tuple: readonly Variable[]
  readonly where: readonly Formula[]
}

/** Builds the triggers for all failures, indexed by the kind of change and the name of the changed symbol or sort. */
const triggersOf = (scope: Scope, failures: readonly Failure[]): Table<readonly Trigger[]> => {
  const specs = {
    True: new Map<string, TriggerSpec[]>(),
    False: new Map<string, TriggerSpec[]>(),
    Function: new Map<string, TriggerSpec[]>(),
    Element: new Map<string, TriggerSpec[]>(),
  }
  /** Registers a search for changes of this kind to the named symbol or sort. */
  const add = (kind: Kind, name: string, spec: TriggerSpec): void => {
    const others = specs[kind].get(name) ?? []
    // Drop a search if a more general search already covers it.
    if (others.some((other) => subsumes(other, spec))) return
    specs[kind].set(name, [...others.filter((other) => !subsumes(spec, other)), spec])
  }
  for (const failure of failures) {
    for (const occurrence of failure.case.constraints.flatMap(occurrencesIn))
      for (const kind of kindsOf(occurrence)) add(kind, occurrence.symbol.name, specForTuple(failure, occurrence))
    for (const { sort, spec } of specsForElements(failure)) add('Element', sort, spec)
  }
  const compile = (byName: ReadonlyMap<string, readonly TriggerSpec[]>): ReadonlyMap<string, readonly Trigger[]> =>
    new Map([...byName].map(([name, list]) => [name, list.map((spec) => triggerAt(scope, spec))]))
  return map(compile)(specs)
}

const triggerAt = (scope: Scope, { failure, tuple, where }: TriggerSpec): Trigger =>
  lazyTrigger(scope, tuple, { ...failure.case, constraints: [...where, ...failure.case.constraints] }, failure)

/**
 * Returns the search for violations that one changed value can cause. If the statement mentions `log(n, t)` and
 * `log(A, 1:1)` changes, only n = A and t = 1:1 are tested.
 * Arguments that depend on a nested quantifier stay unrestricted.
 */
const specForTuple = (failure: Failure, { symbol, arguments: terms, inner }: Occurrence): TriggerSpec => {
  const tuple = changeVariables(symbol.sorts)
  return {
    failure,
    tuple,
    where: terms.flatMap((term, position) => {
      const element = tuple[position]
      return element === undefined || [...freeVariables(term)].some((name) => inner.has(name))
        ? []
        : [equal(term, element)]
    }),
  }
}

/**
 * Returns the searches to run when an element, such as an epoch, is added. Each variable of that sort gets a search
 * with the new element as its value. The element may also make a nested "there exists" true, which needs a full search.
 */
const specsForElements = (failure: Failure): readonly { readonly sort: string; readonly spec: TriggerSpec }[] => [
  ...failure.case.variables.map((variable) => {
    const tuple = changeVariables([variable.sort])
    return { sort: variable.sort, spec: { failure, tuple, where: tuple.map((element) => equal(variable, element)) } }
  }),
  ...failure.case.constraints
    .flatMap(domainsIn)
    .filter(({ isExistential }) => isExistential)
    .map(({ sort }) => ({ sort, spec: { failure, tuple: changeVariables([sort]), where: [] } })),
]

/**
 * Returns whether `one` finds everything that `other` finds: it seeks the same failure under a subset of the
 * constraints.
 */
const subsumes = (one: TriggerSpec, other: TriggerSpec): boolean => {
  if (one.failure !== other.failure) return false
  const present = new Set(other.where.map(showFormula))
  return one.where.every((constraint) => present.has(showFormula(constraint)))
}
