/** Tests that a failed proof about the source names its theorems and TypeScript functions. */
import { expect, it } from 'vitest'
import { showProblem } from '../../../proofs/lean/verdict.js'
import { attribute } from '../../../proofs/source/attribution.js'
import { arrow, V } from '../../../proofs/source/translator/terms.js'

const COMMIT = 'src/core/broadcast.ts:135 tryCommit'
const NEWER = 'src/core/rules.ts:82 DISC-4.newer'

const definitions = [
  { name: 'Core.Broadcast.tryCommit', origin: COMMIT },
  { name: 'Core.Rules.«DISC-4.newer»', origin: NEWER },
].map((names) => ({ ...names, code: '', sort: arrow([V], V) }))

const files = new Map([
  ['Source/FunctionProofs.lean', 'import Source.Middle'],
  ['Source/Middle.lean', 'import Source.Base'],
  ['Source/Base.lean', 'theorem a :\n  Broadcast.tryCommit\ntheorem b :=\n  by\n  simp [Rules.«DISC-4.newer»]'],
])

const rejected = (message: string) =>
  attribute(files, definitions, { kind: 'Rejected', place: 'Source/Base.lean:4', declaration: 'b', message })

it('names the theorems that depend on the module, and the functions in the failed proof', () => {
  const theorems = ['Source.votesAreOrdered', 'Source.commitIsRecorded']
  expect(rejected('failed')).toMatchObject({ theorems, functions: [NEWER] })
})

it("prefers the functions in Lean's message", () => {
  expect(rejected('in Core.Broadcast.tryCommit')).toMatchObject({ functions: [COMMIT] })
})

it.each(['Source.votesAreOrdered', NEWER])('prints %s', (name) => {
  expect(showProblem(rejected('failed'))).toContain(name)
})
