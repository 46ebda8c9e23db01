/**
 * Chooses the variable order of a search to minimize its estimated cost. Bad estimates affect only speed.
 *
 * A plan is a tree. Once some variables are assigned, the remaining variables may split into components that share no
 * constraint. Each component is searched independently, with no backtracking between components.
 *
 * Sets of variables are bit masks, and a *part* is the mask of one component. `effort` is an estimated cost, and
 * `finds` is the estimated probability of a solution.
 */
import type { Case } from './cases.js'
import type { Formula, Term, Variable } from './formula.js'
import { freeVariables } from './substitute.js'
import { childrenOf } from './occurrences.js'

/**
 * One level of the search. It tries each value of `variable`, checks `tests`, and then searches the independent groups
 * of remaining variables in `parts`. If an equation fixes the value, it tries only that value, `determinedBy`.
 */
export interface Branch {
  readonly variable: Variable
  readonly determinedBy: Term | undefined
  readonly tests: readonly Formula[]
  readonly parts: readonly Branch[]
}

export interface Plan {
  /** The constraints that contain no search variable. */
  readonly tests: readonly Formula[]
  readonly parts: readonly Branch[]
}

/** Information about the expected structures, used to estimate costs. */
export interface Estimates {
  readonly sizeOf: (sort: string) => number
  readonly isRigid: (symbol: string) => boolean
}

export const DEFAULT_SIZE = 32

/** Returns the plan with the lowest estimated cost, using dynamic programming over sets of variables. */
export const planSearch = ({ variables, constraints }: Case, estimates: Estimates): Plan => {
  const estimated = constraints.map((constraint) => estimateConstraint(constraint, variables, estimates))
  const sizes = variables.map(({ sort }) => estimates.sizeOf(sort))
  const allVariables = (1 << variables.length) - 1
  const memo = new Map<number, BranchEstimate>()
  /** Returns the cheapest plan for a component, trying each of its variables first. Results are memoized. */
  const cheapestBranch = (part: number): BranchEstimate => {
    const known = memo.get(part)
    if (known !== undefined) return known
    const [first, ...others] = variables.flatMap((variable, index) =>
      has(part, index) ? [estimateBranch(variable, index, sizes[index] ?? 1, part, estimated, cheapestBranch)] : [],
    )
    if (first === undefined) throw new RangeError('cannot choose a search order for an empty set of variables')
    const cheapest = others.reduce((one, other) => (other.effort < one.effort ? other : one), first)
    memo.set(part, cheapest)
    return cheapest
  }
  return {
    tests: byRank(estimated.filter(({ needs }) => needs === 0)).map(({ constraint }) => constraint),
    parts: inOrder(partsOf(allVariables, estimated).map(cheapestBranch)).map(({ branch }) => branch),
  }
}

interface ConstraintEstimate {
  readonly constraint: Formula
  /** A bit mask of the search variables that occur in the constraint. */
  readonly needs: number
  readonly selectivity: number
  readonly cost: number
  /**
   * Equations of the form `variable = term`. Each gives the variable's value once all variables in the term are
   * assigned.
   */
  readonly defines: readonly { readonly variable: number; readonly term: Term; readonly needs: number }[]
}

/** A branch with its estimated cost. */
interface BranchEstimate {
  readonly branch: Branch
  readonly effort: number
  /** The estimated probability that the branch has a solution. */
  readonly finds: number
}

const has = (mask: number, index: number): boolean => (mask & (1 << index)) !== 0

const maskOf = (indices: readonly number[]): number => indices.reduce((mask, index) => mask | (1 << index), 0)

type StepEstimate = Pick<BranchEstimate, 'effort' | 'finds'>

/** Estimates steps that run in order, where each step costs effort only if the earlier steps succeed. */
const inSequence = (steps: readonly StepEstimate[]): StepEstimate =>
  steps.reduce(
    (total, step) => ({ effort: total.effort + total.finds * step.effort, finds: total.finds * step.finds }),
    { effort: 1, finds: 1 },
  )

/**
 * Plans the search of the component `part`, starting with `variable`, and estimates its cost. `index` is the variable's
 * bit, and `size` is its number of values.
 */
const estimateBranch = (
  variable: Variable,
  index: number,
  size: number,
  part: number,
  estimated: readonly ConstraintEstimate[],
  cheapestBranch: (part: number) => BranchEstimate,
): BranchEstimate => {
  const rest = part & ~(1 << index)
  // `part` holds the unassigned variables, and `needs` holds the variables that a term or constraint reads.
  const definitionOf = ({ defines }: ConstraintEstimate): Term | undefined =>
    defines.find((definition) => definition.variable === index && (definition.needs & part) === 0)?.term
  // An equation `variable = term` fixes the value if the term uses only variables that are already assigned.
  const determining = estimated.find((one) => definitionOf(one) !== undefined)
  // Test each constraint here if this variable is its last unassigned one.
  const tests = byRank(estimated.filter((one) => one !== determining && (one.needs & part) === 1 << index))
  // The remaining variables split into independent components. Each value must pass the tests and solve them all.
  const parts = inOrder(partsOf(rest, estimated).map(cheapestBranch))
  const steps = [...tests.map(({ cost, selectivity }) => ({ effort: cost, finds: selectivity })), ...parts]
  const perValue = inSequence(steps)
  const tries = determining === undefined ? size : 1
  return {
    branch: {
      variable,
      determinedBy: determining === undefined ? undefined : definitionOf(determining),
      tests: tests.map(({ constraint }) => constraint),
      parts: parts.map(({ branch }) => branch),
    },
    // The loop stops at the first solution, which takes about 1 / finds values.
    effort: Math.min(tries, 1 / perValue.finds) * perValue.effort,
    finds: Math.min(1, tries * perValue.finds),
  }
}

/** Splits the variables into groups that share no constraint. Each set of variables is a bit mask. */
const partsOf = (variables: number, estimated: readonly ConstraintEstimate[]): readonly number[] => {
  const parts: number[] = []
  let rest = variables
  while (rest !== 0) {
    // Start with the lowest remaining bit, and add the variables that share a constraint until none is left.
    let part = rest & -rest
    for (;;) {
      const wider = estimated.reduce(
        (mask, { needs }) => ((needs & mask) === 0 ? mask : mask | (needs & variables)),
        part,
      )
      if (wider === part) break
      part = wider
    }
    parts.push(part)
    rest &= ~part
  }
  return parts
}

/**
 * Sorts components so that cheap ones that are likely to fail come first. The constant 1.01 avoids a division by zero.
 */
const inOrder = (parts: readonly BranchEstimate[]): readonly BranchEstimate[] =>
  parts.toSorted((one, other) => one.effort / (1.01 - one.finds) - other.effort / (1.01 - other.finds))

/** Sorts constraints so that cheap constraints that reject many assignments come first. */
const byRank = (estimated: readonly ConstraintEstimate[]): readonly ConstraintEstimate[] =>
  estimated.toSorted((one, other) => rank(one) - rank(other))

const rank = ({ cost, selectivity }: ConstraintEstimate): number => cost / (1.01 - selectivity)

/**
 * Summarizes a constraint for the planner: its variables, its pass rate, its cost, and the variables that it
 * determines.
 */
const estimateConstraint = (
  constraint: Formula,
  variables: readonly Variable[],
  estimates: Estimates,
): ConstraintEstimate => {
  const needs = (names: ReadonlySet<string>): number =>
    maskOf(variables.flatMap(({ name }, index) => (names.has(name) ? [index] : [])))
  /** Returns the definition `side := term` if `side` is a search variable that does not occur in `term`. */
  const definition = (side: Term, term: Term): ConstraintEstimate['defines'] => {
    if (side.kind !== 'Variable' || freeVariables(term).has(side.name)) return []
    const variable = variables.findIndex(({ name }) => name === side.name)
    return variable < 0 ? [] : [{ variable, term, needs: needs(freeVariables(term)) }]
  }
  return {
    constraint,
    needs: needs(freeVariables(constraint)),
    selectivity: selectivity(constraint, estimates),
    cost: cost(constraint, estimates),
    defines:
      constraint.kind === 'Equal'
        ? [...definition(constraint.left, constraint.right), ...definition(constraint.right, constraint.left)]
        : [],
  }
}

/** Estimates the fraction of assignments that satisfy the formula. */
const selectivity = (formula: Formula, estimates: Estimates): number => {
  switch (formula.kind) {
    case 'True':
      return 1
    case 'False':
      return 0
    case 'Holds':
      // Most immutable relations are total orders, which hold for half of all pairs. State relations are sparse.
      return estimates.isRigid(formula.symbol.name) ? 0.5 : 0.2
    case 'Equal':
      return 1 / Math.max(1, estimates.sizeOf(formula.left.sort))
    case 'Not':
      return 1 - selectivity(formula.body, estimates)
    case 'And':
      return formula.parts.reduce((product, part) => product * selectivity(part, estimates), 1)
    case 'Or':
      return 1 - formula.parts.reduce((product, part) => product * (1 - selectivity(part, estimates)), 1)
    case 'Implies':
      return 1 - selectivity(formula.premise, estimates) * (1 - selectivity(formula.conclusion, estimates))
    case 'Iff':
    case 'ForAll':
    case 'Exists':
      return 0.5
  }
}

/** Estimates the number of table lookups needed to evaluate a formula or term. */
const cost = (whole: Formula | Term, estimates: Estimates): number => {
  if (whole.kind === 'Application' || whole.kind === 'Conditional') return 1
  const ofParts = sum(childrenOf(whole).map(([part]) => cost(part, estimates)))
  if (whole.kind === 'Holds') return 1 + ofParts
  // A comparison counts as half a lookup.
  if (whole.kind === 'Equal') return 0.5 + ofParts
  if (whole.kind === 'ForAll' || whole.kind === 'Exists')
    return whole.variables.reduce((product, { sort }) => product * estimates.sizeOf(sort), 1 + ofParts)
  return ofParts
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)
