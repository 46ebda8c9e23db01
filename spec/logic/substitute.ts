/**
 * Substitutes terms for variables and definitions for symbols. Substituting an action's updates turns a formula about
 * the next state into one about the current state. Proof obligations therefore need only one copy of the state.
 */
import { zipWith } from 'fp-ts/lib/ReadonlyArray.js'
import type { Formula, Term, Variable } from './formula.js'
import type { Definition } from './system.js'
import { boundBy, childrenOf, occurrencesIn } from './occurrences.js'

type Bindings = ReadonlyMap<string, Term>

/** Substitutes terms for free variables. Renames bound variables to avoid capture. */
export const substitute =
  (bindings: Bindings) =>
  (formula: Formula): Formula =>
    formulaWith(bindings, new Map())(formula)

/** Returns a formula that holds before the updates exactly if `formula` holds after them (its weakest precondition). */
export const after =
  (definitions: readonly Definition[]) =>
  (formula: Formula): Formula =>
    formulaWith(new Map(), new Map(definitions.map((definition) => [definition.symbol.name, definition])))(formula)

/**
 * Substitutes terms for the free variables of a definition.
 * @throws RangeError if a term contains a variable that the definition binds. Rename that variable first.
 */
export const substituteIn =
  (bindings: Bindings) =>
  (definition: Definition): Definition => {
    const own = new Set(definition.variables.map(({ name }) => name))
    const inner = new Map([...bindings].filter(([name]) => !own.has(name)))
    const captured = [...union([...inner.values()].map(freeVariables))].filter((name) => own.has(name))
    if (captured.length > 0)
      throw new RangeError(`substitution in ${definition.symbol.name} would capture ${captured.join(', ')}`)
    return definition.kind === 'Relation'
      ? { ...definition, value: substitute(inner)(definition.value) }
      : { ...definition, value: termWith(inner, new Map())(definition.value) }
  }

/** Returns the names of the free variables of a formula or term. */
export const freeVariables = (whole: Formula | Term): ReadonlySet<string> => {
  if (whole.kind === 'Variable') return new Set([whole.name])
  const bound = boundBy(whole)
  const names = childrenOf(whole).flatMap(([part]) => [...freeVariables(part)])
  return new Set(names.filter((name) => !bound.includes(name)))
}

/** Returns the names of the relations and functions in a formula. */
export const symbolsOf = (formula: Formula): ReadonlySet<string> =>
  new Set(occurrencesIn(formula).map(({ symbol }) => symbol.name))

type Definitions = ReadonlyMap<string, Definition>

const union = (sets: readonly ReadonlySet<string>[]): ReadonlySet<string> => new Set(sets.flatMap((set) => [...set]))

/** Replaces the free variables of a formula by their bindings, and its defined symbols by their definitions. */
const formulaWith =
  (bindings: Bindings, definitions: Definitions) =>
  (formula: Formula): Formula => {
    const inFormula = formulaWith(bindings, definitions)
    const inTerm = termWith(bindings, definitions)
    switch (formula.kind) {
      case 'True':
      case 'False':
        return formula
      case 'Holds': {
        const terms = formula.arguments.map(inTerm)
        const definition = definitions.get(formula.symbol.name)
        return definition?.kind === 'Relation'
          ? // A definition reads the old state, so the symbols inside it are not replaced again.
            substitute(bind(definition.variables, terms))(definition.value)
          : { ...formula, arguments: terms }
      }
      case 'Equal':
        return { ...formula, left: inTerm(formula.left), right: inTerm(formula.right) }
      case 'Not':
        return { kind: 'Not', body: inFormula(formula.body) }
      case 'And':
      case 'Or':
        return { kind: formula.kind, parts: formula.parts.map(inFormula) }
      case 'Implies':
        return { kind: 'Implies', premise: inFormula(formula.premise), conclusion: inFormula(formula.conclusion) }
      case 'Iff':
        return { kind: 'Iff', left: inFormula(formula.left), right: inFormula(formula.right) }
      case 'ForAll':
      case 'Exists':
        return substituteUnderQuantifier(formula, bindings, definitions)
    }
  }

type Quantified = Extract<Formula, { readonly kind: 'ForAll' | 'Exists' }>

/**
 * Substitutes in the body of a quantified formula without variable capture. A bound variable shadows any binding of the
 * same name. It gets a fresh name if a substituted term or definition has a free variable of that name.
 */
const substituteUnderQuantifier = (formula: Quantified, bindings: Bindings, definitions: Definitions): Formula => {
  const bound = new Set(formula.variables.map(({ name }) => name))
  const inner = new Map([...bindings].filter(([name]) => !bound.has(name)))
  const free = freeVariables(formula)
  // The variables that the substitution brings into the body, where the quantifier could capture them.
  const incoming = union([
    ...[...inner].filter(([name]) => free.has(name)).map(([, term]) => freeVariables(term)),
    ...[...definitions.values()].map(parametersOf),
  ])
  const taken = union([incoming, bound, freeVariables(formula.body)])
  const renaming = new Map(
    formula.variables
      .filter(({ name }) => incoming.has(name))
      .map((variable) => [variable.name, { ...variable, name: freshName(variable.name, taken) }] as const),
  )
  return {
    kind: formula.kind,
    variables: formula.variables.map((variable) => renaming.get(variable.name) ?? variable),
    body: formulaWith(new Map([...inner, ...renaming]), definitions)(formula.body),
  }
}

/** Returns the free variables of a definition's value, excluding those that the definition binds. */
const parametersOf = (definition: Definition): ReadonlySet<string> => {
  const own = new Set(definition.variables.map(({ name }) => name))
  return new Set([...freeVariables(definition.value)].filter((name) => !own.has(name)))
}

const freshName = (name: string, taken: ReadonlySet<string>): string =>
  taken.has(`${name}_`) ? freshName(`${name}_`, taken) : `${name}_`

/** The same as `formulaWith`, for a term. */
const termWith =
  (bindings: Bindings, definitions: Definitions) =>
  (term: Term): Term => {
    const inTerm = termWith(bindings, definitions)
    switch (term.kind) {
      case 'Variable':
        return bindings.get(term.name) ?? term
      case 'Application': {
        const terms = term.arguments.map(inTerm)
        const definition = definitions.get(term.symbol.name)
        return definition?.kind === 'Function'
          ? // A definition reads the old state, so the symbols inside it are not replaced again.
            termWith(bind(definition.variables, terms), new Map())(definition.value)
          : { ...term, arguments: terms }
      }
      case 'Conditional':
        return {
          ...term,
          condition: formulaWith(bindings, definitions)(term.condition),
          whenTrue: inTerm(term.whenTrue),
          whenFalse: inTerm(term.whenFalse),
        }
    }
  }

/** Maps each variable's name to the term at the same position. */
const bind = (variables: readonly Variable[], terms: readonly Term[]): Bindings =>
  new Map(zipWith(variables, terms, ({ name }, term) => [name, term] as const))
