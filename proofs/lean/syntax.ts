/**
 * Prints first-order formulas as Lean 4 terms. The output refers to the rigid symbols as fields of `R`, and to the
 * state symbols as fields of `s`.
 */
import type { Formula, SymbolOf, Term, Variable } from '../../spec/logic/formula.js'
import { freeVariables, variablesOf } from '../../spec/logic/substitute.js'
import type { Definition, System } from '../../spec/logic/system.js'

/** Joins lines of text. */
export const lines = (...texts: readonly string[]): string => texts.join('\n')

const MAX_LINE_LENGTH = 120

/** The spaces at which a formula may continue on the next line. */
const BREAKS = /(?<=[∧∨→↔,]|=>|^ *\w+ :) | (?=then |else )/g

/** Returns the number of parentheses that the text leaves open. */
const depthOf = (text: string): number => text.split('(').length - text.split(')').length

/** Breaks a long line of code after its outermost connectives. Indents the rest by the depth of its parentheses. */
export const wrap = (line: string, indent = line.search(/\S/) + 2): string => {
  if (line.length <= MAX_LINE_LENGTH) return line
  const fitting = line.slice(0, MAX_LINE_LENGTH + 1)
  const heads = [BREAKS, /(?<=\)) (?=\()/g]
    .map((pattern) => [...fitting.matchAll(pattern)].map(({ index }) => line.slice(0, index)))
    .find((found) => found.length > 0)
  const head = heads?.toSorted((a, b) => depthOf(b) - depthOf(a)).at(-1)
  if (head === undefined) return line
  const nested = indent + 2 * depthOf(head)
  return lines(head, wrap(' '.repeat(nested) + line.slice(head.length + 1), nested))
}

/** Returns a doc comment. A long text gets lines of its own between the delimiters. */
export const showComment = (text: string): string =>
  `/-- ${text} -/`.length <= MAX_LINE_LENGTH
    ? `/-- ${text} -/`
    : lines('/--', ...(text.match(new RegExp(String.raw`\S.{0,${MAX_LINE_LENGTH - 1}}(?= |$)`, 'g')) ?? []), '-/')

/** Converts a name such as "quorums intersect" to a Lean identifier. */
export const identifierOf = (name: string): string => name.replace(/[^A-Za-z0-9]+/g, '_')

/** Converts the first letter to upper case, as in the type `Epoch` for the sort `epoch`. */
export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

/** Returns the variable names, separated by spaces. */
export const showNames = (variables: readonly Variable[]): string => variables.map(({ name }) => name).join(' ')

/** Returns typed binders, such as `(n m : Node) (e : Epoch)`. */
export const showBinders = (variables: readonly Variable[]): string => {
  const [first] = variables
  if (first === undefined) return ''
  // The leading variables of the same sort share one pair of parentheses.
  const end = variables.findIndex(({ sort }) => sort !== first.sort)
  const group = `(${showNames(end < 0 ? variables : variables.slice(0, end))} : ${capitalize(first.sort)})`
  return end < 0 ? group : `${group} ${showBinders(variables.slice(end))}`
}

/**
 * Prints a formula of the system. A conjunction of premises becomes a chain of implications. Parentheses are omitted
 * only around atoms, negations, the body of a quantifier and the conclusion of an implication.
 */
export const showFormula = (system: System, formula: Formula): string => {
  const show = (part: Formula): string => showFormula(system, part)
  const operand = (part: Formula): string => (isTight(part) ? show(part) : `(${show(part)})`)
  switch (formula.kind) {
    case 'True':
    case 'False':
      return formula.kind
    case 'Holds':
      return showApplication(system, formula.symbol, formula.arguments)
    case 'Equal':
      return `${showTerm(system, formula.left)} = ${showTerm(system, formula.right)}`
    case 'Not':
      return formula.body.kind === 'Equal'
        ? `${showTerm(system, formula.body.left)} ≠ ${showTerm(system, formula.body.right)}`
        : `¬ ${operand(formula.body)}`
    case 'And':
      return formula.parts.length === 0 ? 'True' : conjunctsOf(formula).map(operand).join(' ∧ ')
    case 'Or':
      return formula.parts.length === 0 ? 'False' : formula.parts.map(operand).join(' ∨ ')
    case 'Implies': {
      // In Lean, ↔ binds less tightly than →.
      const { premise, conclusion } = formula
      return [...conjunctsOf(premise).map(operand), (conclusion.kind === 'Iff' ? operand : show)(conclusion)].join(
        ' → ',
      )
    }
    case 'Iff':
      return `${operand(formula.left)} ↔ ${operand(formula.right)}`
    case 'ForAll':
      return `∀ ${showBinders(formula.variables)}, ${show(formula.body)}`
    case 'Exists':
      return `∃ ${showBinders(formula.variables)}, ${show(formula.body)}`
  }
}

/** Prints the value that a definition assigns to its symbol, as a function of the definition's variables. */
export const showDefinition = (system: System, definition: Definition): string => {
  const [value, used] =
    definition.kind === 'Relation'
      ? [showFormula(system, definition.value), freeVariables(definition.value)]
      : [showTerm(system, definition.value), variablesOf(definition.value)]
  return `fun ${definition.variables.map(({ name }) => (used.has(name) ? name : '_')).join(' ')} => ${value}`
}

/** Returns the parts of nested conjunctions. Any other formula is its own only part. */
export const conjunctsOf = (formula: Formula): readonly Formula[] =>
  formula.kind === 'And' && formula.parts.length > 0 ? formula.parts.flatMap(conjunctsOf) : [formula]

/** Returns true if the formula needs no parentheses as an operand. */
const isTight = ({ kind }: Formula): boolean => ['True', 'False', 'Holds', 'Equal', 'Not'].includes(kind)

/** Prints a term of the system. */
export const showTerm = (system: System, term: Term): string => {
  switch (term.kind) {
    case 'Variable':
      return term.name
    case 'Application':
      return showApplication(system, term.symbol, term.arguments)
    case 'Conditional': {
      const [whenTrue, whenFalse] = [showTerm(system, term.whenTrue), showTerm(system, term.whenFalse)]
      return `(if ${showFormula(system, term.condition)} then ${whenTrue} else ${whenFalse})`
    }
  }
}

/** Prints a symbol applied to terms, such as `s.log n t`. Nested applications get parentheses. */
const showApplication = (system: System, { name }: SymbolOf, terms: readonly Term[]): string => {
  const owner = system.rigid.some((symbol) => symbol.name === name) ? 'R' : 's'
  const showArgument = (term: Term): string =>
    term.kind === 'Application' && term.arguments.length > 0 ? `(${showTerm(system, term)})` : showTerm(system, term)
  return [`${owner}.${name}`, ...terms.map(showArgument)].join(' ')
}
