/** Runs the whole proof of both systems with Z3 from npm, and checks that each injected bug is refuted by name. */
import { describe, expect, it } from 'vitest'
import { isInductive } from '../../../../proofs/induction/obligations.js'
import { abstractProof, proofOf } from '../../../../proofs/induction/proof.js'
import { guard } from '../../../../spec/logic/system.js'
import { ownEpoch, zxid } from '../../../../spec/protocol/action.js'
import { leaderOf, log } from '../../../../spec/protocol/symbols.js'
import type { Subject } from '../../../../tools/cli/prove/subjects.js'
import { subjectOf, subjects } from '../../../../tools/cli/prove/subjects.js'
import { reconfigurationFaults } from '../../../proofs/induction/reconfiguration-faults.js'
import { sampled } from '../../../support/campaign.js'
import { changeGuards, proveAsJson, proveBothAsJson, without } from './harness.js'

it('proves both systems from their recorded unsat cores', { timeout: 900_000 }, async () => {
  const reports = Object.values(subjects).map(({ name: system, obligations }) => ({
    system,
    obligations: obligations.map((each) => ({ name: each.name, verdict: 'discharged', isByRecord: isInductive(each) })),
  }))
  expect(await proveBothAsJson()).toMatchObject({ status: 0, json: reports })
})

/** Asserts that Z3 finds a model of the negated goal and all hypotheses. */
const expectRefuted = async (subject: Subject, only: string, conjunct: string): Promise<void> => {
  expect(await proveAsJson(subject, { only, conjunct })).toMatchObject({
    status: 1,
    json: {
      obligations: [
        { step: only, name: `${only} / ${conjunct}`, verdict: 'refuted', model: expect.stringMatching(/\S/) },
      ],
    },
  })
}

// prove.test.ts injects a stale ACK.
describe('the proof of the protocol', () => {
  it.each([
    ['ZOOKEEPER-1154', 'sendDiff', 'the history contains the last zxid', 'the basis is within the commit point'],
    ['a stale TRUNC', 'applyTrunc', 'the connection is open', 'truncation is safe'],
    ['no fence', 'sendSnap', 'a fresh entry is committed', 'a lost disk is replaced only after a fresh commit'],
  ])('fails for %s, which is %s without "%s", at "%s"', (_, action, name, conjunct) =>
    expectRefuted(subjectOf(changeGuards(action, without(name))), action, conjunct),
  )

  it("fails for a learner's guard that reads the log of the leader", () => {
    const peek = guard('the leader has logged it', log(leaderOf(ownEpoch), zxid))
    const subject = subjectOf(changeGuards('append', (guards) => [...guards, peek]))
    return expectRefuted(subject, 'append', '"the leader has logged it" is local')
  })
})

describe('the proof of the abstract system', () => {
  /** Skips the audit, which expects the obligations of the unchanged system. */
  const variant = (parts: Partial<Subject>): Subject => ({
    ...subjects.abstract,
    ...proofOf({ ...abstractProof, ...parts }),
    audit: () => [],
  })

  it.each(
    sampled(3, [
      ['commit', 'a quorum has acknowledged', 'commit quorum'],
      ['adopt', 'the log is synchronized with the epoch', 'a log is at least as recent as the adopted epoch'],
      ['deliver', 'the transaction is committed', 'past deliveries are committed'],
    ]),
  )('fails for %s without "%s", at "%s"', (action, name, conjunct) => {
    const actions = abstractProof.system.actions.map((each) =>
      each.name === action ? { ...each, guards: without(name)(each.guards) } : each,
    )
    return expectRefuted(variant({ system: { ...abstractProof.system, actions } }), action, conjunct)
  })

  /** Z3 needs up to minutes per fault. test/proofs/induction/executions.test.ts detects all of them without Z3. */
  const GATE_FAULTS = ['commit uses only the old configuration']

  for (const { name, system, action, breaks } of reconfigurationFaults) {
    const options = GATE_FAULTS.includes(name) ? {} : { tags: 'full', timeout: 1_800_000 }
    it(`fails for the fault "${name}", at "${breaks}"`, options, () =>
      expectRefuted(variant({ system }), action, breaks),
    )
  }

  it('fails for a property if the invariant lacks a conjunct that it needs', () => {
    const invariant = abstractProof.invariant.filter(({ name }) => name !== 'past deliveries are committed')
    return expectRefuted(variant({ invariant }), 'properties', 'integrity')
  })
})
