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
import { childrenOf } from '../../spec/logic/occurrences.js'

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
const edgesIn = (whole: Formula | Term, isAsserted: boolean, universal: readonly Variable[]): readonly Edge[] => {
  if (whole.kind === 'ForAll' || whole.kind === 'Exists')
    // An asserted "for all" and a negated "there is" are universal. The other two cases are existential.
    return (whole.kind === 'ForAll') === isAsserted
      ? edgesIn(whole.body, isAsserted, [...universal, ...whole.variables])
      : [...skolemEdges(whole, universal), ...edgesIn(whole.body, isAsserted, universal)]
  return childrenOf(whole).flatMap(([part, polarity]) => {
    // A side of ↔ and the condition of an if-then-else count both as asserted and as negated.
    if (polarity === 'Either') return [...edgesIn(part, true, universal), ...edgesIn(part, false, universal)]
    return edgesIn(part, polarity === 'True' ? isAsserted : !isAsserted, universal)
  })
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
