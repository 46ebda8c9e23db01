/** Tests the state that a learner keeps about its current leader. */
import { expect, it } from 'vitest'
import * as Learnerships from '../../../src/server/peers/learnership.js'
import { Ensemble } from '../ensemble.js'

it("keeps the leader's last digest, but none that the server applies before it serves (SM-5)", () => {
  const ensemble = Ensemble.started({ participants: 3 })
  const serving = { config: ensemble.configuration(1), now: { monotonicMs: 0, wallMs: 0 }, server: ensemble.server(1) }
  const synchronizing = { ...serving, server: { ...serving.server, service: { kind: 'NotServing' } as const } }
  const kept = Learnerships.keepDigest(serving, Learnerships.initial, 7n)
  expect(Learnerships.keepDigest(serving, kept, undefined).leaderDigest).toBe(7n)
  expect(Learnerships.keepDigest(synchronizing, Learnerships.initial, 7n).leaderDigest).toBeUndefined()
})
