/**
 * Checks that each obligation is in a decidable fragment: effectively propositional logic (EPR) with stratified
 * functions.
 *
 * The check builds a graph whose vertices are the sorts (the quantifier alternation graph). A function from A to B adds
 * the edge A → B, and so does a formula "for all a in A there is a b in B". Without a cycle, the solver can build only
 * finitely many terms, so it terminates.
 */
import type { Formula, SymbolOf, Term, Variable } from '../../spec/logic/formula.js'
import { freeVariables } from '../../spec/logic/substitute.js'
import type { System } from '../../spec/logic/system.js'
import type { Obligation } from './obligations.js'
import { negatedGoal } from './obligations.js'

/** An edge between two sorts. `because` names the function or the existential variable that adds it. */
export interface Edge {
  readonly from: string
  readonly to: string
  readonly because: string
}

/** Returns the quantifier alternation graph of the function symbols, the hypotheses and the negated goal. */
export const edgesOf = (system: System, obligation: Obligation): readonly Edge[] => [
  ...[...system.rigid, ...system.state, ...(obligation.auxiliary ?? [])].flatMap(edgesOfSymbol),
  ...[...obligation.context, ...obligation.premises].flatMap(({ formula }) => edgesIn(formula, true, [])),
  ...edgesIn(negatedGoal(obligation), true, []),
]

/** Returns the sorts along a cycle, or undefined if the graph is acyclic. */
export const cycleIn = (edges: readonly Edge[]): readonly string[] | undefined => {
  const next = new Map<string, readonly string[]>()
  for (const { from, to } of edges) next.set(from, [...new Set([...(next.get(from) ?? []), to])])
  /** Extends the path depth-first. Returns the first cycle found, which starts and ends with the same sort. */
  const visit = (path: readonly string[]): readonly string[] | undefined => {
    const last = path[path.length - 1] ?? ''
    // If the last sort also occurs earlier in the path, the part from there is a cycle.
    if (path.indexOf(last) < path.length - 1) return path.slice(path.indexOf(last))
    return (next.get(last) ?? []).map((sort) => visit([...path, sort])).find((cycle) => cycle !== undefined)
  }
  return [...next.keys()].map((sort) => visit([sort])).find((cycle) => cycle !== undefined)
}

const edgesOfSymbol = (symbol: SymbolOf): readonly Edge[] =>
  symbol.kind === 'Relation' ? [] : symbol.sorts.map((from) => ({ from, to: symbol.result, because: symbol.name }))

/**
 * Returns an edge A → B for each "there is a b in B" that mentions the variable of an enclosing "for all a in A".
 * `isAsserted` is false under an odd number of negations, where the two quantifiers swap meanings.
 */
const edgesIn = (formula: Formula, isAsserted: boolean, universal: readonly Variable[]): readonly Edge[] => {
  switch (formula.kind) {
    case 'True':
    case 'False':
      return []
    case 'Holds':
      return formula.arguments.flatMap((term) => edgesInTerm(term, universal))
    case 'Equal':
      return [...edgesInTerm(formula.left, universal), ...edgesInTerm(formula.right, universal)]
    case 'Not':
      return edgesIn(formula.body, !isAsserted, universal)
    case 'And':
    case 'Or':
      return formula.parts.flatMap((part) => edgesIn(part, isAsserted, universal))
    case 'Implies':
      return [
        ...edgesIn(formula.premise, !isAsserted, universal),
        ...edgesIn(formula.conclusion, isAsserted, universal),
      ]
    case 'Iff':
      return [formula.left, formula.right].flatMap((side) => [
        ...edgesIn(side, true, universal),
        ...edgesIn(side, false, universal),
      ])
    case 'ForAll':
    case 'Exists':
      // An asserted "for all" and a negated "there is" are universal. The other two cases are existential.
      return (formula.kind === 'ForAll') === isAsserted
        ? edgesIn(formula.body, isAsserted, [...universal, ...formula.variables])
        : [...skolemEdges(formula, universal), ...edgesIn(formula.body, isAsserted, universal)]
  }
}

/**
 * Returns the edges that Skolemization of an existential quantifier adds: one to each of its variables, from each
 * enclosing universal variable that the formula mentions.
 */
const skolemEdges = (
  formula: Extract<Formula, { readonly kind: 'ForAll' | 'Exists' }>,
  universal: readonly Variable[],
): readonly Edge[] => {
  const free = freeVariables(formula)
  return formula.variables.flatMap(({ name, sort }) =>
    universal
      .filter((variable) => free.has(variable.name))
      .map((variable) => ({ from: variable.sort, to: sort, because: name })),
  )
}

/** Returns the edges from if-then-else conditions. A condition counts both as asserted and as negated. */
const edgesInTerm = (term: Term, universal: readonly Variable[]): readonly Edge[] => {
  switch (term.kind) {
    case 'Variable':
      return []
    case 'Application':
      return term.arguments.flatMap((argument) => edgesInTerm(argument, universal))
    case 'Conditional':
      return [
        ...edgesIn(term.condition, true, universal),
        ...edgesIn(term.condition, false, universal),
        ...edgesInTerm(term.whenTrue, universal),
        ...edgesInTerm(term.whenFalse, universal),
      ]
  }
}
