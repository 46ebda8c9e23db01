/** Tests that only a complete, successful build with Lean's standard axioms counts as a proof. */
import { expect, it } from 'vitest'
import { protocolProject } from '../../../proofs/lean/projects.js'
import { verdictOf } from '../../../proofs/lean/verdict.js'

const { statements } = protocolProject
const NAMES = [...statements.keys()]
const statementOf = (name: string): string => `${name} ${statements.get(name) ?? ''}`.replace(' : ', ' :\n  ')
const printed = (name: string, axioms = 'propext'): string =>
  `info: Zab.lean:1:0: ${statementOf(name)}\ninfo: Zab.lean:2:0: '${name}' depends on axioms: [${axioms}]`
const complete = NAMES.map((name) => printed(name)).join('\n')
const kindsOf = (isSuccess: boolean, output: string) =>
  verdictOf(statements, new Map(), { isSuccess, output }).problems.map(({ kind }) => kind)

it('returns each theorem with its whole statement and its axioms', () => {
  expect(verdictOf(statements, new Map(), { isSuccess: true, output: complete })).toEqual({
    theorems: NAMES.map((name) => ({ name, statement: statementOf(name), axioms: ['propext'] })),
    problems: [],
  })
})

it.each([
  ['prints nothing', true, ''],
  ['omits a theorem', true, printed('Zab.safe')],
  ['fails after printing the theorems', false, complete],
  ['prints a forged theorem before the real one', true, `${printed('Zab.safe')}\n${complete}`],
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
  expect(verdictOf(statements, new Map(), { isSuccess: true, output }).problems).toEqual([
    { kind: 'WrongStatement', theorem: name, statement: `${name} : True` },
  ])
})

it.each(['theorem', 'noncomputable abbrev', 'inductive'])('names the %s that contains an error', (keyword) => {
  const files = new Map([['A.lean', `structure before\n${keyword} broken\n  body\ntheorem after`]])
  expect(verdictOf(statements, files, { isSuccess: false, output: 'error: A.lean:3:2: failed' }).problems).toEqual([
    { kind: 'Rejected', place: 'A.lean:3', declaration: 'broken', message: 'failed' },
  ])
})
