/** Translates parameters, constants and destructuring patterns. */
import ts from 'typescript'
import { refuse, within } from './refusal.js'
import type { Scope } from './scope.js'
import { at, declare, orElse, requireRecord } from './scope.js'
import type { Sort, Term } from './terms.js'
import { coerce, field, lambda, LIST, ownKey, quote, showSort, term, V } from './terms.js'
import { declarationAt, sortAt } from './types.js'

/** A sequence of Lean `let` lines, and the scope after them. */
export interface Bindings {
  readonly scope: Scope
  readonly lets: string
}

type Declaration = ts.ParameterDeclaration | ts.VariableDeclaration | ts.BindingElement

/** Returns the name of the variable that holds a declaration's whole value. */
export const nameOf = ({ name }: Declaration): string => (ts.isIdentifier(name) ? name.text : 'whole')

/** Binds the names of a declaration to the parts of a value. */
export const bind = ({ scope, lets }: Bindings, declaration: Declaration, given: Term): Bindings =>
  within(declaration, () => {
    const fallback = ts.isVariableDeclaration(declaration) ? undefined : declaration.initializer
    const value = fallback === undefined ? given : orElse(scope, given, fallback)
    const { name } = declaration
    // A parameter already has its variable, and a pattern can read from any variable.
    const isNamed = ts.isIdentifier(name) ? value === scope.locals.get(declaration) : /^[\w']+$/.test(value.code)
    if (isNamed) return bindParts({ scope, lets }, name, value)
    const [inner, variable] = declare(scope, declaration, nameOf(declaration), value.sort)
    const line = `let ${variable.code} : ${showSort(value.sort)} := ${value.code};\n`
    return bindParts({ scope: inner, lets: lets + line }, name, variable)
  })

/** Binds the elements of a pattern. An identifier has none. */
const bindParts = (before: Bindings, pattern: ts.BindingName, whole: Term): Bindings => {
  if (ts.isIdentifier(pattern)) return before
  if (ts.isArrayBindingPattern(pattern)) {
    if (sortAt(before.scope.program, pattern) !== LIST) return refuse('an array pattern for another iterable')
    return pattern.elements.reduce((bindings, element, index) => {
      if (ts.isOmittedExpression(element)) return bindings
      if (element.dotDotDotToken !== undefined) return refuse('a rest element in an array pattern', 'Use `slice`.')
      return bind(bindings, element, term(`(Js.index ${coerce(whole, LIST)} ${index})`, V))
    }, before)
  }
  requireRecord(before.scope, pattern)
  const object = coerce(whole, V)
  return pattern.elements.reduce((bindings, element, index) => {
    if (element.dotDotDotToken === undefined) return bind(bindings, element, field(object, keyOf(element)))
    const keys = pattern.elements.slice(0, index).map((each) => quote(keyOf(each)))
    return bind(bindings, element, term(`(${object}.without [${keys.join(',')}])`, V))
  }, before)
}

/** Returns the key that an element of an object literal or pattern names. */
export const keyOf = (element: ts.BindingElement | ts.ObjectLiteralElementLike): string => {
  const key = ts.isBindingElement(element) ? (element.propertyName ?? element.name) : element.name
  return key !== undefined && (ts.isIdentifier(key) || ts.isStringLiteral(key))
    ? ownKey(key.text)
    : refuse('a computed key', 'Use a plain name.')
}

/**
 * The result of a recursive function at depth 2^64, keyed by the function's name. No run gets that deep, so any entry
 * is sound. These results satisfy the theorems, which therefore need no proof of termination.
 */
const AT_DEPTH_LIMIT: ReadonlyMap<string, string> = new Map([
  ['search', 'fun low _ => low'],
  ['forEach', 'fun _ _ => Js.idle'],
  ['tryCommit', 'fun _ => Js.idle'],
  ['enter', 'fun _ before => before'],
])

/** Returns the code of a constant's value. A function that calls itself becomes a fixed point. */
export const constant = (
  scope: Scope,
  declaration: ts.VariableDeclaration | ts.PropertyAssignment,
  sort: Sort,
): string => {
  const value = declaration.initializer ?? refuse('a constant without a value')
  const name = declaration.name.getText()
  const isRecursive = (node: ts.Node): boolean =>
    ts.isIdentifier(node)
      ? node.text === name && declarationAt(scope.program, node) === declaration
      : ts.forEachChild(node, isRecursive) === true
  if (!isRecursive(value)) return at(scope, value, sort)
  const [inner, self] = declare(scope, declaration, name, sort)
  return `(Js.fix (${AT_DEPTH_LIMIT.get(name) ?? 'default'}) ${lambda([self], at(inner, value, sort))} Js.depth)`
}
