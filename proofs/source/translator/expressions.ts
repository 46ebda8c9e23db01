/** Translates expressions. */
import ts from 'typescript'
import { keyOf } from './bindings.js'
import { arrowFunction } from './functions.js'
import { call, construct, LIBRARY, sortInOrd } from './library.js'
import { binary, unary } from './operators.js'
import { refuse, within } from './refusal.js'
import type { Scope, Value } from './scope.js'
import { apply, at, condition, list, reference, requireRecord } from './scope.js'
import type { Sort, Term } from './terms.js'
import { arrow, BOOL, branch, field, INT, js, LIST, ORD, ownKey, quote, STRING, term, V } from './terms.js'
import {
  collectionOf,
  declarationAt,
  declarationOf,
  isInRules,
  isOptional,
  isPrimitive,
  libraryNameAt,
  partsOf,
  sortAt,
  typeAt,
} from './types.js'

/** Translates an expression. `want` is a hint, and the result may have another sort. */
export const expression = (scope: Scope, node: ts.Expression, want?: Sort): Term =>
  within(node, () => {
    if (isTransparent(node)) return expression(scope, node.expression, want)
    if (ts.isNumericLiteral(node) || ts.isBigIntLiteral(node)) return integer(node.text)
    if (ts.isStringLiteral(node)) return term(quote(node.text), STRING)
    if (node.kind === ts.SyntaxKind.TrueKeyword) return term('true', BOOL)
    if (node.kind === ts.SyntaxKind.FalseKeyword) return term('false', BOOL)
    if (ts.isTemplateExpression(node)) return template(scope, node)
    if (ts.isIdentifier(node)) return name(scope, node)
    if (ts.isPropertyAccessExpression(node)) return property(scope, node)
    if (ts.isElementAccessExpression(node)) return element(scope, node)
    if (ts.isPrefixUnaryExpression(node)) return unary(scope, node)
    if (ts.isBinaryExpression(node)) return binary(scope, node)
    if (ts.isConditionalExpression(node)) return conditional(scope, node, want ?? sortAt(scope.program, node))
    if (ts.isArrayLiteralExpression(node)) return array(scope, node)
    if (ts.isObjectLiteralExpression(node)) return want === ORD ? order(scope, node) : object(scope, node)
    if (ts.isNewExpression(node)) return construct(scope, node)
    if (ts.isCallExpression(node)) return call(scope, node)
    if (ts.isArrowFunction(node)) return arrowFunction(scope, node, want)
    if (ts.isSpreadElement(node)) return refuse('a spread among arguments', 'Pass an array, or use `reduce`.')
    return refuse(`the syntax ${ts.SyntaxKind[node.kind]}`)
  })

/** Returns whether the node is `(e)`, `e<T>` or `e as const`. Other casts could give a value the wrong sort. */
const isTransparent = (
  node: ts.Node,
): node is ts.ParenthesizedExpression | ts.ExpressionWithTypeArguments | ts.AsExpression =>
  ts.isParenthesizedExpression(node) ||
  ts.isExpressionWithTypeArguments(node) ||
  (ts.isAsExpression(node) && ts.isConstTypeReference(node.type))

/** TypeScript has already converted a number to decimal notation. */
const integer = (text: string): Term =>
  /^\d+n?$/.test(text)
    ? term(`(${text.replace('n', '')} : Int)`, INT)
    : refuse('a number that is not an integer', 'Scale the quantity to integers.')

const template = (scope: Scope, { head, templateSpans }: ts.TemplateExpression): Term => {
  const spans = templateSpans.map(({ expression: value, literal }) =>
    isPrimitive(typeAt(scope.program, value))
      ? ` ++ Js.text ${at(scope, value, V)} ++ ${quote(literal.text)}`
      : refuse('a template that prints other values than numbers and strings', 'Convert the value explicitly.'),
  )
  return term(`(${quote(head.text)}${spans.join('')})`, STRING)
}

const name = (scope: Scope, node: ts.Identifier | ts.PropertyAccessExpression): Term => {
  const libraryName = libraryNameAt(scope.program, node)
  if (libraryName === 'Infinity') refuse('Infinity', 'Use undefined or an integer.')
  return LIBRARY.get(libraryName) ?? reference(scope, declarationAt(scope.program, node))
}

/** Translates `a.b` and `a?.b`. They are the same in Lean, where every field of undefined is undefined. */
const property = (scope: Scope, node: ts.PropertyAccessExpression): Term => {
  const { program } = scope
  const [owner, key] = [node.expression, node.name.text]
  const isModule = declarationAt(program, owner)?.kind === ts.SyntaxKind.SourceFile
  if (isModule || LIBRARY.has(libraryNameAt(program, node))) return name(scope, node)
  if (key === 'length' && collectionOf(program, typeAt(program, owner)) === 'Array')
    return term(`(${list(scope, owner)}.length : Int)`, INT)
  if (sortAt(program, owner) === ORD) return term(`${at(scope, owner, ORD)}.${key}`, sortInOrd(key))
  requireRecord(scope, owner)
  return field(at(scope, owner, V), key)
}

/** Translates `a[b]` and `a?.[b]`. */
const element = (scope: Scope, { expression: owner, argumentExpression: key }: ts.ElementAccessExpression): Term => {
  const { program } = scope
  const type = typeAt(program, owner).getNonNullableType()
  if (collectionOf(program, type) === 'Array' && sortAt(program, key) === INT)
    return apply(scope, js('index', [LIST, INT], V), [owner, key])
  requireRecord(scope, owner)
  // `premises['ID']` is the guard in rules.ts. modules.ts ensures that the core builds no other premises.
  const declaration = ts.isStringLiteral(key) ? declarationOf(program, type.getProperty(key.text)) : undefined
  if (declaration !== undefined && isInRules(declaration.parent.parent, 'premises'))
    return isPath(owner) ? reference(scope, declaration) : refuse('computed premises', 'Use `config.rules.premises`.')
  for (const part of partsOf(typeAt(program, key)))
    ownKey(part.isStringLiteral() ? part.value : refuse('a key that is not a union of string literals', 'Use a Map.'))
  return apply(scope, term('V.get', arrow([V, STRING], V)), [owner, key])
}

/** Returns whether the node has the form `a.b.c`. It runs no code, so the translation may leave it out. */
const isPath = (node: ts.Node): boolean =>
  ts.isIdentifier(node) || (ts.isPropertyAccessExpression(node) && !ts.isOptionalChain(node) && isPath(node.expression))

const conditional = (scope: Scope, node: ts.ConditionalExpression, sort: Sort): Term =>
  term(branch(condition(scope, node.condition), at(scope, node.whenTrue, sort), at(scope, node.whenFalse, sort)), sort)

const array = (scope: Scope, { elements }: ts.ArrayLiteralExpression): Term => {
  if (!elements.some(ts.isSpreadElement))
    return term(`([${elements.map((each) => at(scope, each, V)).join(', ')}] : List V)`, LIST)
  const parts = elements.map((each) =>
    ts.isSpreadElement(each) ? list(scope, each.expression) : `[${at(scope, each, V)}]`,
  )
  return term(`(${parts.join(' ++ ')})`, LIST)
}

const object = (scope: Scope, { properties }: ts.ObjectLiteralExpression): Term => {
  const add = (code: string, each: ts.ObjectLiteralElementLike, index: number): string => {
    if (!ts.isSpreadAssignment(each)) return `(${code}.set ${quote(keyOf(each))} ${at(scope, valueOf(scope, each), V)})`
    requireRecord(scope, each.expression)
    const spread = at(scope, each.expression, V)
    // A copy of an object is the same value, but a copy of undefined is the empty object.
    return index === 0 && !isOptional(typeAt(scope.program, each.expression)) ? spread : `(${code}.merge ${spread})`
  }
  return term(properties.reduce(add, 'V.empty'), V)
}

/** Translates an object literal that implements fp-ts's `Ord`. */
const order = (scope: Scope, { properties }: ts.ObjectLiteralExpression): Term => {
  const fields = properties.map(
    (each) => `${keyOf(each)} := ${at(scope, valueOf(scope, each), sortInOrd(keyOf(each)))}`,
  )
  return term(`({ ${fields.join(', ')} } : Js.Ord)`, ORD)
}

const valueOf = (scope: Scope, node: ts.ObjectLiteralElementLike): Value => {
  if (ts.isPropertyAssignment(node)) return node.initializer
  if (!ts.isShorthandPropertyAssignment(node)) return refuse('a method or accessor', 'Use a top-level function.')
  const symbol = scope.program.getTypeChecker().getShorthandAssignmentValueSymbol(node)
  return reference(scope, declarationOf(scope.program, symbol))
}
