/** Checks which responses of the solver prove an obligation, and which refute it. */
import { expect, it } from 'vitest'
import { protocolProof } from '../../../proofs/protocol/proof.js'
import { dischargeAll } from '../../../proofs/solvers/discharge.js'
import type { Engine, SolverVerdict } from '../../../proofs/solvers/engine.js'

const { system, cores } = protocolProof
const obligations = protocolProof.obligations.filter(({ kind }) => kind === 'safety')

/** Discharges `count` obligations with a solver that gives these verdicts in order, and then times out. */
const dischargeWith = (count: number, verdicts: readonly SolverVerdict[]) => {
  const left = [...verdicts]
  const engine: Engine = {
    name: 'fake',
    check: async () => ({ verdict: left.shift() ?? 'unknown', reason: 'timeout', core: [], model: 'here', ms: 1 }),
    close: () => undefined,
  }
  return dischargeAll(engine, system, obligations.slice(0, count), cores, { seed: 0, timeoutMs: 20_000, seeds: 1 })
}

// The attempts use the recorded core, then all hypotheses with three limits on the sorts, then all without a limit.
it.each<[readonly SolverVerdict[], object]>([
  [['unsat'], { verdict: 'discharged', isByRecord: true, attempts: 1 }],
  [[], { verdict: 'unknown', remark: 'timeout', attempts: 5 }],
  [['sat'], { verdict: 'unknown' }],
  [['sat', 'sat'], { verdict: 'refuted', model: 'here' }],
  [['sat', 'unsat', 'unsat', 'unsat'], { verdict: 'unknown' }],
  [['sat', 'unsat', 'unsat', 'unsat', 'unsat'], { verdict: 'discharged', isByRecord: false }],
  [['sat', 'unsat', 'unsat', 'unsat', 'sat'], { verdict: 'refuted' }],
])('turns the responses %j into %j', async (verdicts, expected) => {
  expect(await dischargeWith(1, verdicts)).toMatchObject([expected])
})

it('skips the undecided obligations after a round with a refutation', async () => {
  expect(await dischargeWith(3, ['unsat', 'sat', 'sat', 'unsat', 'sat'])).toMatchObject([
    { verdict: 'discharged' },
    { verdict: 'skipped', attempts: 2 },
    { verdict: 'refuted' },
  ])
})
