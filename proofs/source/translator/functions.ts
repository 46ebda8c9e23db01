/** Translates arrow functions and their statements. A body consists of `const`, `if`, `switch` and `return`. */
import ts from 'typescript'
import type { Bindings } from './bindings.js'
import { bind, constant, nameOf } from './bindings.js'
import { equality } from './operators.js'
import { refuse, within } from './refusal.js'
import type { Scope } from './scope.js'
import { at, condition, declare, reference } from './scope.js'
import type { Sort, Term } from './terms.js'
import { branch, isFunction, lambda, refuseExtraParameter, term } from './terms.js'
import { partsOf, sortAt, typeAt } from './types.js'

/** Translates a function. A callback takes the sort that its receiver wants. */
export const arrowFunction = (outer: Scope, node: ts.ArrowFunction, want?: Sort): Term => {
  const sort = want !== undefined && isFunction(want) ? want : sortAt(outer.program, node)
  if (!isFunction(sort) || node.modifiers !== undefined) return refuse('an async function')
  if (node.parameters.some(ts.isRestParameter)) return refuse('a rest parameter', 'Pass an array.')
  const declared = node.parameters.reduce(
    (scope, each, index) => declare(scope, each, nameOf(each), sort.from[index] ?? refuseExtraParameter())[0],
    outer,
  )
  const { scope, lets } = node.parameters.reduce<Bindings>(
    (bindings, each) => bind(bindings, each, reference(declared, each)),
    { scope: declared, lets: '' },
  )
  const variables = sort.from.map((each, index) => {
    const parameter = node.parameters[index]
    return parameter === undefined ? term('_', each) : reference(declared, parameter)
  })
  const body = ts.isBlock(node.body) ? block(scope, node.body.statements, sort.to) : at(scope, node.body, sort.to)
  return term(lambda(variables, lets + body), sort)
}

/** Returns the code of the value that the statements return. The statements after an `if` join both its branches. */
const block = (scope: Scope, [first, ...rest]: readonly ts.Statement[], want: Sort): string => {
  if (first === undefined) return refuse('a path without a return', 'End every path and every case with a return.')
  return within(first, () => {
    if (ts.isReturnStatement(first)) return at(scope, first.expression ?? refuse('a return without a value'), want)
    if (ts.isBlock(first)) return block(scope, [...first.statements, ...rest], want)
    if (ts.isIfStatement(first)) {
      const no = first.elseStatement === undefined ? rest : [first.elseStatement, ...rest]
      const test = condition(scope, first.expression)
      return branch(test, block(scope, [first.thenStatement, ...rest], want), block(scope, no, want))
    }
    if (ts.isVariableStatement(first) && isConstant(first.declarationList)) {
      const bindings = first.declarationList.declarations.reduce(bindConstant, { scope, lets: '' })
      return `(${bindings.lets}${block(bindings.scope, rest, want)})`
    }
    if (ts.isSwitchStatement(first)) return cases(scope, first, want)
    return refuse('this statement', 'Use only const, if, switch and return.')
  })
}

/** Returns whether the declarations use `const`. */
export const isConstant = ({ flags }: ts.Node): boolean =>
  (flags & ts.NodeFlags.Const) !== 0 && (flags & ts.NodeFlags.Using) === 0

const bindConstant = (bindings: Bindings, declaration: ts.VariableDeclaration): Bindings => {
  const { scope } = bindings
  const value = declaration.initializer ?? refuse('a constant without a value')
  const sort = sortAt(scope.program, value)
  const given = isFunction(sort) ? term(constant(scope, declaration, sort), sort) : scope.expression(scope, value)
  return bind(bindings, declaration, given)
}

/** Translates a `switch`. It is exhaustive and every case returns, so the last case needs no test. */
const cases = (scope: Scope, node: ts.SwitchStatement, want: Sort): string => {
  if (!isExhaustive(scope.program, node)) return refuse('a switch that is not exhaustive', 'Add a default case.')
  // `tests` belongs to the empty cases that fall through to `clause`.
  const chain = ([clause, ...others]: readonly ts.CaseOrDefaultClause[], tests: readonly string[]): string => {
    const body = (): string => within(clause ?? node, () => block(scope, clause?.statements ?? [], want))
    if (clause === undefined || others.length === 0) return body()
    if (ts.isDefaultClause(clause)) return refuse('a default case before another case', 'Move it to the end.')
    const all = [...tests, equality(scope, node.expression, clause.expression)]
    return clause.statements.length === 0 ? chain(others, all) : branch(all.join(' || '), body(), chain(others, []))
  }
  return chain(node.caseBlock.clauses, [])
}

const isExhaustive = (program: ts.Program, { expression, caseBlock: { clauses } }: ts.SwitchStatement): boolean => {
  const labels = clauses.filter(ts.isCaseClause).map((clause) => clause.expression)
  const hasCase = (part: ts.Type): boolean =>
    part.isStringLiteral() && labels.some((label) => ts.isStringLiteral(label) && label.text === part.value)
  return clauses.some(ts.isDefaultClause) || partsOf(typeAt(program, expression)).every(hasCase)
}
