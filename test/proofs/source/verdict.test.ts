/** Tests that only a complete, successful build with Lean's standard axioms counts as a proof. */
import { expect, it } from 'vitest'
import { verdictOf } from '../../../proofs/source/verdict.js'

const NAMES = ['Source.first', 'Source.second']
const ATTRIBUTION = { declaration: 'broken', theorems: NAMES, functions: [] }
const verdictOn = (isSuccess: boolean, output: string) => verdictOf(NAMES, { isSuccess, output }, () => ATTRIBUTION)
const statementOf = (name: string): string =>
  `${name} :\n  ${name === 'Source.first' ? 'Source.First' : 'Source.Second'}`
const printed = (name: string, axioms = 'propext'): string =>
  `info: Audit.lean:1:0: ${statementOf(name)}\ninfo: Audit.lean:2:0: '${name}' depends on axioms: [${axioms}]`
const complete = NAMES.map((name) => printed(name)).join('\n')
const kindsOf = (isSuccess: boolean, output: string) => verdictOn(isSuccess, output).problems.map(({ kind }) => kind)

it('returns each theorem with its whole statement and its axioms', () => {
  expect(verdictOn(true, complete)).toEqual({
    theorems: NAMES.map((name) => ({ name, statement: statementOf(name), axioms: ['propext'] })),
    problems: [],
  })
})

it.each([
  ['prints nothing', true, ''],
  ['omits a theorem', true, printed('Source.first')],
  ['fails after printing the theorems', false, complete],
  ['prints a forged theorem before the real one', true, `${printed('Source.first')}\n${complete}`],
  ['prints the axioms in an unknown format', true, complete.replace('[propext]', 'sorryAx')],
])('rejects a build that %s', (_, isSuccess, output) => {
  expect(kindsOf(isSuccess, output)).toEqual(['Incomplete'])
})

it('accepts a theorem that depends on no axioms', () => {
  expect(kindsOf(true, complete.replace('depends on axioms: [propext]', 'does not depend on any axioms'))).toEqual([])
})

it('finds a nonstandard axiom on a continuation line', () => {
  const output = NAMES.map((name) => printed(name, 'propext,\n sorryAx')).join('\n')
  expect(kindsOf(true, output)).toEqual(NAMES.map(() => 'NonstandardAxiom'))
})

it.each(NAMES)('rejects a trivial theorem that is named %s', (name) => {
  const output = complete.replace(statementOf(name), `${name} : True`)
  expect(verdictOn(true, output).problems).toEqual([
    { kind: 'WrongStatement', theorem: name, statement: `${name} : True` },
  ])
})

it('reports the place and the first line of an error, with its attribution', () => {
  expect(verdictOn(false, 'error: A/B/C.lean:3:2: failed\n  goal').problems).toEqual([
    { kind: 'Rejected', file: 'A/B/C.lean', line: 3, message: 'failed', ...ATTRIBUTION },
  ])
})
