/** Finds the facts that determine a formula's truth value. This evaluator is slow and is meant for error messages. */
import type { Formula, FunctionSymbol, RelationSymbol, Term, Variable } from './formula.js'
import type { Structure } from './structure.js'
import { holds, sizeOf, valueOf } from './structure.js'

/** The value of a relation or function at one tuple. */
export type Fact =
  | {
      readonly kind: 'Relation'
      readonly symbol: RelationSymbol
      readonly ids: readonly number[]
      readonly value: boolean
    }
  | {
      readonly kind: 'Function'
      readonly symbol: FunctionSymbol
      readonly ids: readonly number[]
      readonly value: number
    }

export interface Reasons {
  readonly holds: boolean
  /** Facts that are sufficient to determine the truth value. */
  readonly because: readonly Fact[]
}

type Bindings = Readonly<Record<string, number>>

/**
 * Evaluates the formula and returns its truth value with the facts that determine it.
 * @throws RangeError if a free variable has no binding.
 */
export const reasonsFor = (structure: Structure, formula: Formula, bindings: Bindings): Reasons => {
  const explain = (inner: Formula, more: Bindings = bindings): Reasons => reasonsFor(structure, inner, more)
  switch (formula.kind) {
    case 'True':
    case 'False':
      return { holds: formula.kind === 'True', because: [] }
    case 'Holds': {
      const terms = formula.arguments.map((term) => evaluateTerm(structure, term, bindings))
      const ids = terms.map(({ id }) => id)
      const value = holds(structure, formula.symbol, ids)
      const fact: Fact = { kind: 'Relation', symbol: formula.symbol, ids, value }
      return { holds: value, because: [fact, ...terms.flatMap(({ because }) => because)] }
    }
    case 'Equal': {
      const [left, right] = [formula.left, formula.right].map((term) => evaluateTerm(structure, term, bindings))
      return { holds: left?.id === right?.id, because: [...(left?.because ?? []), ...(right?.because ?? [])] }
    }
    case 'Not':
      return negated(explain(formula.body))
    case 'And':
    case 'Or':
      return combine(
        formula.parts.map((part) => explain(part)),
        formula.kind === 'Or',
      )
    case 'Implies':
      return combine([negated(explain(formula.premise)), explain(formula.conclusion)], true)
    case 'Iff': {
      const [left, right] = [explain(formula.left), explain(formula.right)]
      return { holds: left.holds === right.holds, because: [...left.because, ...right.because] }
    }
    case 'ForAll':
    case 'Exists':
      return combine(
        instances(structure, formula.variables, bindings).map((more) => explain(formula.body, more)),
        formula.kind === 'Exists',
      )
  }
}

const negated = ({ holds: held, because }: Reasons): Reasons => ({ holds: !held, because })

/**
 * Combines the operands of an "and" (`decisive` is false) or an "or" (`decisive` is true). One operand with the
 * decisive value explains the result alone, so the one with the fewest facts is returned. Otherwise all facts are
 * needed.
 */
const combine = (results: readonly Reasons[], decisive: boolean): Reasons => {
  const shortest = results
    .filter((answer) => answer.holds === decisive)
    .reduce<Reasons | undefined>(
      (least, answer) => (least && least.because.length <= answer.because.length ? least : answer),
      undefined,
    )
  return shortest ?? { holds: !decisive, because: results.flatMap(({ because }) => because) }
}

/** Returns every extension of the bindings with one element for each variable. */
const instances = (structure: Structure, variables: readonly Variable[], bindings: Bindings): readonly Bindings[] =>
  variables.reduce<readonly Bindings[]>(
    (all, { name, sort }) =>
      all.flatMap((one) => Array.from({ length: sizeOf(structure, sort) }, (_, id) => ({ ...one, [name]: id }))),
    [bindings],
  )

interface TermValue {
  readonly id: number
  readonly because: readonly Fact[]
}

/** Returns the element that a term denotes, with the facts that determine it. The values of constants are omitted. */
const evaluateTerm = (structure: Structure, term: Term, bindings: Bindings): TermValue => {
  switch (term.kind) {
    case 'Variable': {
      const id = bindings[term.name]
      if (id === undefined) throw new RangeError(`variable ${term.name} is unbound`)
      return { id, because: [] }
    }
    case 'Application': {
      const inner = term.arguments.map((argument) => evaluateTerm(structure, argument, bindings))
      const ids = inner.map(({ id }) => id)
      const value = valueOf(structure, term.symbol, ids)
      const fact: Fact = { kind: 'Function', symbol: term.symbol, ids, value }
      return { id: value, because: [...(ids.length === 0 ? [] : [fact]), ...inner.flatMap(({ because }) => because)] }
    }
    case 'Conditional': {
      const condition = reasonsFor(structure, term.condition, bindings)
      const branch = evaluateTerm(structure, condition.holds ? term.whenTrue : term.whenFalse, bindings)
      return { id: branch.id, because: [...condition.because, ...branch.because] }
    }
  }
}
