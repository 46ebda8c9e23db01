/** Checks that a failure of Z3 from npm never looks like a verdict. */
import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { startZ3Pool } from '../../../proofs/solvers/z3-pool.js'

const fake = (name: string): string => fileURLToPath(new URL(name, import.meta.url))

it.each([
  ['the SMT-LIB input is malformed', undefined],
  ['the solver process crashes', fake('fake-solver.mjs')],
])('returns unknown with a reason when %s', { tags: 'gate' }, async (_, script) => {
  const engine = await startZ3Pool(1, script)
  onTestFinished(engine.close)
  const response = await engine.check({ text: '(assert (', assumptions: [], seed: 0, timeoutMs: 20_000 })
  expect(response).toMatchObject({ verdict: 'unknown', reason: expect.stringMatching(/\S/) })
})

it('rejects when the solver process fails to start', { tags: 'gate' }, async () => {
  await expect(startZ3Pool(1, fake('dead-solver.mjs'))).rejects.toThrow()
})
