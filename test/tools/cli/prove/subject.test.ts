/** Runs the whole proof with Z3 from npm, and checks that each injected bug is refuted by name. */
import { describe, expect, it } from 'vitest'
import { isInductive } from '../../../../proofs/induction/obligations.js'
import { proofOf } from '../../../../proofs/induction/proof.js'
import { guard } from '../../../../spec/logic/system.js'
import { ownEpoch, zxid } from '../../../../spec/protocol/action.js'
import { leaderOf, log } from '../../../../spec/protocol/symbols.js'
import type { Subject } from '../../../../tools/cli/prove/subject.js'
import { subjectOf, protocolSubject } from '../../../../tools/cli/prove/subject.js'
import { changeGuards, proveAsJson, proveAllAsJson, without } from './harness.js'

it('proves the protocol from its recorded unsat cores', { timeout: 900_000 }, async () => {
  const obligations = protocolSubject.obligations.map((each) => ({
    name: each.name,
    verdict: 'discharged',
    isByRecord: isInductive(each),
  }))
  expect(await proveAllAsJson()).toMatchObject({ status: 0, json: { obligations } })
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

  it('fails for a property if the invariant lacks a conjunct that it needs', () => {
    const invariant = protocolSubject.invariant.filter(({ name }) => name !== 'past deliveries are committed')
    // The audit would expect the obligations of the whole invariant.
    const subject = { ...protocolSubject, ...proofOf({ ...protocolSubject, invariant }), audit: () => [] }
    return expectRefuted(subject, 'properties', 'integrity')
  })
})
