/** Tests that a failed proof about the source names its theorems and TypeScript functions. */
import { expect, it } from 'vitest'
import { attribute } from '../../../proofs/source/attribution.js'
import { arrow, V } from '../../../proofs/source/translator/terms.js'
import type { Problem } from '../../../proofs/source/verdict.js'
import { showProblem } from '../../../proofs/source/verdict.js'

const COMMIT = 'src/core/broadcast.ts:135 tryCommit'
const NEWER = 'src/core/rules.ts:82 DISC-4.newer'

const definitions = [
  { name: 'Core.Broadcast.tryCommit', origin: COMMIT },
  { name: 'Core.Rules.«DISC-4.newer»', origin: NEWER },
].map((names) => ({ ...names, code: '', sort: arrow([V], V) }))

const files = new Map([
  ['Ensemble/Theorem.lean', 'import Ensemble.Nested.Middle'],
  ['Ensemble/Nested/Middle.lean', 'import Source.Base'],
  ['Source/Base.lean', 'theorem a :\n  Broadcast.tryCommit\ntheorem b :=\n  by\n  simp [Rules.«DISC-4.newer»]'],
])

const rejected = (message: string): Problem => {
  const error = { file: 'Source/Base.lean', line: 4, message }
  return { kind: 'Rejected', ...error, ...attribute(files, definitions, error) }
}

it.each(['theorem', 'noncomputable abbrev', 'inductive'])('names the %s that contains an error', (keyword) => {
  const project = new Map([['A.lean', `structure before\n${keyword} broken\n  body\ntheorem after`]])
  expect(attribute(project, [], { file: 'A.lean', line: 3, message: 'failed' }).declaration).toBe('broken')
})

it('names the theorems that depend on the module, and the functions in the failed proof', () => {
  const theorems = ['Ensemble.isSafe', 'Ensemble.hasDeliveryProperties', 'Ensemble.refines']
  expect(rejected('failed')).toMatchObject({ theorems, functions: [NEWER] })
})

it('tells a function of the specification from one of the core with the same name', () => {
  const origins = { Core: 'src/core/history.ts:1 last', Spec: 'spec/history.ts:1 last' }
  const twins = Object.entries(origins).map(([layer, origin]) => ({
    name: `${layer}.History.last`,
    origin,
    code: '',
    sort: arrow([V], V),
  }))
  const functionsAt = (file: string) => attribute(files, twins, { file, line: 1, message: 'History.last' }).functions
  expect(['Ensemble/A.lean', 'Spec/A.lean'].flatMap(functionsAt)).toEqual([origins.Core, origins.Spec])
})

it('names a function of the lease, which its proofs mention without a namespace', () => {
  const origin = 'src/server/sessions/lease.ts:1 mayExpire'
  const lease = [{ name: 'Server.SessionsLease.mayExpire', origin, code: '', sort: arrow([V], V) }]
  const project = new Map([['Lease/Theorem.lean', 'theorem a :=\n  by simp [mayExpire]']])
  const error = { file: 'Lease/Theorem.lean', line: 2, message: 'failed' }
  expect(attribute(project, lease, error)).toMatchObject({
    theorems: ['Lease.isSafe', 'Lease.handsOver'],
    functions: [origin],
  })
})

it("prefers the functions in Lean's message", () => {
  expect(rejected('in Core.Broadcast.tryCommit')).toMatchObject({ functions: [COMMIT] })
})

it.each(['identifier', 'constant'])('reports an unknown %s as missing, and blames no other function', (kind) => {
  const problem = rejected(`Unknown ${kind} \`Vote.summaryOf\``)
  expect(problem).toMatchObject({ functions: [], missing: 'Vote.summaryOf' })
  expect(showProblem(problem)).toMatch(/missing +Vote\.summaryOf/)
})

it.each(['Ensemble.isSafe', NEWER])('prints %s', (name) => {
  expect(showProblem(rejected('failed'))).toContain(name)
})
