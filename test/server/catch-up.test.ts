/** A learner applies a long sync batch in several steps, and serves clients only after the last one. SYNC-3. */
import { describe, expect, it } from 'vitest'
import { step } from '../../src/server/server.js'
import { nodeCount } from '../../src/service/database.js'
import { Ensemble } from './ensemble.js'
import { create } from './requests.js'

const PER_STEP = 3
const MISSED = 300

/** Returns an ensemble in which a learner has received UPTODATE and has applied only its first batch. */
const start = (role: 'Follower' | 'Observer') => {
  const ensemble = Ensemble.started({ participants: 3, observers: 1, limits: { appliedPerStep: PER_STEP } })
  const learner = role === 'Observer' ? 4 : (ensemble.followers[0] ?? expect.fail())
  const { leader } = ensemble
  const server = () => ensemble.server(learner)
  const runUntil = (isDone: () => boolean): void => {
    for (let steps = 0; !isDone(); steps++) {
      expect(steps).toBeLessThan(10_000)
      ensemble.runSome(1, 10_000)
    }
  }
  ensemble.pause(learner)
  // The leader disconnects the silent learner, which later receives the writes as a DIFF.
  ensemble.advance(30_000)
  const client = ensemble.connect(leader)
  for (let index = 0; index < MISSED; index++) client.request(create(`/${index}`))
  ensemble.resume(learner, () => runUntil(() => server().unapplied.length > 0))
  return { ensemble, client, leader, learner, server }
}

describe.each(['Follower', 'Observer'] as const)('a long sync batch at the %s', (role) => {
  it('is applied in bounded steps, in order with new writes, before the learner serves', () => {
    const { ensemble, client, leader, server } = start(role)
    client.send(create('/0/new'))
    while (server().unapplied.length > 0) {
      expect(server().service.kind).toBe('NotServing')
      const before = nodeCount(server().database)
      ensemble.runSome(1, 10_000)
      expect(nodeCount(server().database) - before).toBeLessThanOrEqual(PER_STEP)
    }
    ensemble.advance(1000)
    expect(server()).toMatchObject({ service: { kind: role }, digestMismatches: 0 })
    expect(server().database.tree.digest).toBe(ensemble.server(leader).database.tree.digest)
  })

  it('is applied completely, without serving, as soon as the leader is lost', () => {
    const { ensemble, leader, learner, server } = start(role)
    const lost = { kind: 'Disconnected', from: leader, side: 'leader' } as const
    const now = { wallMs: ensemble.nowMs, monotonicMs: ensemble.nowMs }
    const after = step(ensemble.configuration(learner), server(), lost, now).server
    expect(after).toMatchObject({ service: { kind: 'NotServing' }, unapplied: { length: 0 } })
    expect(after.database.tree.digest).toBe(ensemble.server(leader).database.tree.digest)
  })
})
