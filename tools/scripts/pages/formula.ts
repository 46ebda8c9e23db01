/** Prints first-order formulas in mathematical notation. */
import type { Formula, SymbolOf, Term, Variable } from '../../../spec/logic/formula.js'
import { capitalize } from '../../explainer/run/vocabulary.js'

/** Returns the variable names, separated by spaces. */
const showNames = (variables: readonly Variable[]): string => variables.map(({ name }) => name).join(' ')

/** Returns typed binders, such as `(n m : Node) (e : Epoch)`. */
const showBinders = (variables: readonly Variable[]): string => {
  const [first] = variables
  if (first === undefined) return ''
  // The leading variables of the same sort share one pair of parentheses.
  const end = variables.findIndex(({ sort }) => sort !== first.sort)
  const group = `(${showNames(end < 0 ? variables : variables.slice(0, end))} : ${capitalize(first.sort)})`
  return end < 0 ? group : `${group} ${showBinders(variables.slice(end))}`
}

/**
 * Prints a formula. A conjunction of premises becomes a chain of implications. Parentheses are omitted
 * only around atoms, negations, the body of a quantifier and the conclusion of an implication.
 */
export const showFormula = (formula: Formula): string => {
  const operand = (part: Formula): string => (isTight(part) ? showFormula(part) : `(${showFormula(part)})`)
  switch (formula.kind) {
    case 'True':
    case 'False':
      return formula.kind
    case 'Holds':
      return showApplication(formula.symbol, formula.arguments)
    case 'Equal':
      return `${showTerm(formula.left)} = ${showTerm(formula.right)}`
    case 'Not':
      return formula.body.kind === 'Equal'
        ? `${showTerm(formula.body.left)} ≠ ${showTerm(formula.body.right)}`
        : `¬ ${operand(formula.body)}`
    case 'And':
      return formula.parts.length === 0 ? 'True' : conjunctsOf(formula).map(operand).join(' ∧ ')
    case 'Or':
      return formula.parts.length === 0 ? 'False' : formula.parts.map(operand).join(' ∨ ')
    case 'Implies': {
      // ↔ binds less tightly than →.
      const { premise, conclusion } = formula
      return [
        ...conjunctsOf(premise).map(operand),
        (conclusion.kind === 'Iff' ? operand : showFormula)(conclusion),
      ].join(' → ')
    }
    case 'Iff':
      return `${operand(formula.left)} ↔ ${operand(formula.right)}`
    case 'ForAll':
      return `∀ ${showBinders(formula.variables)}, ${showFormula(formula.body)}`
    case 'Exists':
      return `∃ ${showBinders(formula.variables)}, ${showFormula(formula.body)}`
  }
}

/** Returns the parts of nested conjunctions. Any other formula is its own only part. */
const conjunctsOf = (formula: Formula): readonly Formula[] =>
  formula.kind === 'And' && formula.parts.length > 0 ? formula.parts.flatMap(conjunctsOf) : [formula]

/** Returns true if the formula needs no parentheses as an operand. */
const isTight = ({ kind }: Formula): boolean => ['True', 'False', 'Holds', 'Equal', 'Not'].includes(kind)

/** Prints a term. */
const showTerm = (term: Term): string => {
  switch (term.kind) {
    case 'Variable':
      return term.name
    case 'Application':
      return showApplication(term.symbol, term.arguments)
    case 'Conditional': {
      const [whenTrue, whenFalse] = [showTerm(term.whenTrue), showTerm(term.whenFalse)]
      return `(if ${showFormula(term.condition)} then ${whenTrue} else ${whenFalse})`
    }
  }
}

/** Prints a symbol applied to terms, such as `log n t`. Nested applications get parentheses. */
const showApplication = ({ name }: SymbolOf, terms: readonly Term[]): string => {
  const showArgument = (term: Term): string =>
    term.kind === 'Application' && term.arguments.length > 0 ? `(${showTerm(term)})` : showTerm(term)
  return [name, ...terms.map(showArgument)].join(' ')
}
