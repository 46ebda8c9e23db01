/** Tests of `step`: startup, role changes, stale write completions and arbitrary events. */
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { initial } from '../../src/core/peer.js'
import type { Premises } from '../../src/core/rules.js'
import { rules } from '../../src/core/rules.js'
import * as Sequences from '../../src/core/sequence.js'
import type { Peer } from '../../src/core/state.js'
import { validate } from '../../src/core/validate.js'
import * as Zxids from '../../src/core/zxid.js'
import { randomOf } from './support/random.js'
import {
  ack,
  broadcasting,
  diskOf,
  elected,
  established,
  following,
  leaderInfo,
  promised,
  proposal,
  Server,
  synchronizing,
  vote,
} from './support/server.js'
import { randomEvent } from './support/random-events.js'
import { cover } from '../support/cover.js'

describe('RECV-10, RECV-12: starting', () => {
  it('loads the durable state and treats the log as uncommitted (RECV-13)', () => {
    const { peer } = new Server(1, { disk: diskOf(3, 2, '1:1', '2:1') })
    expect([peer.acceptedEpoch, peer.currentEpoch, peer.history.delivered]).toEqual([3, 2, 0])
    expect(peer.service).toEqual({ kind: 'NotServing' })
  })

  it('starts an election and has no other effects', () => {
    const server = new Server(1)
    expect(server.effects.map(({ kind }) => kind)).toEqual(['Notify', 'Notify', 'SetTimer'])
    expect(server.clauses).toEqual(['RECV-10', 'RECV-12', 'RECV-13', 'ELEC-1'])
  })

  it('accepts log entries from an epoch above currentEpoch, which a crash during SYNC-2 can leave behind (SYNC-14)', () => {
    expect(new Server(1, { disk: diskOf(3, 1, '1:1', '2:1') }).role).toBe('Looking')
  })

  it('stops if currentEpoch exceeds acceptedEpoch', () => {
    const server = new Server(1, { disk: diskOf(1, 2) })
    expect(server.role).toBe('Stopped')
    expect(server.effects.map(({ kind }) => kind)).toEqual(['Fatal'])
    expect(server.clauses).toEqual(['RECV-10'])
  })

  it('ignores messages until the Started event, and also refuses transactions and connections', () => {
    const server = new Server(1)
    server.peer = initial(server.config)
    expect(server.receivesVote(2, vote(2)).effects).toEqual([])
    expect(server.fires('election.resend').receives(3, 'leader', leaderInfo(1)).syncs().effects).toEqual([])
    expect(server.submits('a').effects).toEqual([{ kind: 'Refused', transaction: 'a' }])
    expect(server.connects(2, 'learner').closed()).toEqual(['learner 2'])
  })
})

describe('changing roles', () => {
  it('cancels the old timers, closes connections and stops serving', () => {
    const leader = established().fires('leader.ping').loses(2, 'learner').connects(1, 'learner').fires('leader.ping')
    expect(leader.role).toBe('Looking')
    expect(leader.cancelled()).toEqual(['phase.limit', 'liveness', 'leader.ping'])
    expect(leader.closed()).toEqual(['learner 1'])
    expect(leader.effects).toContainEqual({ kind: 'ServiceChanged', service: { kind: 'NotServing' } })
    const follower = broadcasting().fires('liveness').fires('liveness').fires('liveness')
    expect(follower.cancelled()).toEqual(['phase.limit', 'liveness', 'learner.reconnect'])
    expect(follower.closed()).toEqual(['leader 3'])
    expect(follower.effects).toContainEqual({ kind: 'ServiceChanged', service: { kind: 'NotServing' } })
  })

  it('increments the election round and the counter of role changes (incarnation)', () => {
    const leader = established()
    const { round, incarnation } = leader.peer
    leader.loses(2, 'learner').fires('leader.ping')
    expect(leader.peer.round).toBe(round + 1n)
    expect(leader.peer.incarnation).toBe(incarnation + 1)
  })

  it('does not emit ServiceChanged if the server was not serving', () => {
    expect(following().loses(3, 'leader').did('ServiceChanged')).toBe(false)
    expect(elected().fires('phase.limit').did('ServiceChanged')).toBe(false)
  })

  it('keeps entries in the history even if their writes are still pending (BCAST-9, ZOOKEEPER-2845)', () => {
    const leader = established().submits('a').loses(2, 'learner').fires('leader.ping')
    expect(leader.log()).toEqual(['1:1'])
    expect(leader.notified()[0]?.notification.vote).toEqual(vote(3, '1:1', 1))
  })
})

describe('a Persisted event for an earlier role', () => {
  it('does not resume the steps that were waiting for the write', () => {
    const promising = following().receives(3, 'leader', leaderInfo(1)).loses(3, 'leader')
    expect(promising.role).toBe('Looking')
    expect(promising.syncs().effects).toEqual([])
    expect(promising.peer.acceptedEpoch).toBe(1)
    expect(Sequences.isEmpty(promising.peer.pending)).toBe(true)
  })

  it('does not trigger an ACK to the new leader', () => {
    const follower = broadcasting().receives(3, 'leader', proposal('1:1')).loses(3, 'leader')
    follower
      .receivesVote(2, vote(3, '1:1', 1), 2)
      .receivesVote(3, vote(3, '1:1', 1), 2)
      .connects(3, 'leader')
    expect(follower.phase).toBe('AwaitingLeaderInfo')
    expect(follower.syncs().effects).toEqual([])
  })

  it('does not count as an acknowledgement after re-election', () => {
    const leader = established().submits('a').loses(2, 'learner').fires('leader.ping')
    leader.receivesVote(2, vote(3, '1:1', 1), 2).fires('election.finalize')
    expect(leader.role).toBe('Leading')
    leader.syncs()
    expect(leader.peer.role).toMatchObject({ ownAck: Zxids.ZERO })
  })

  it('is ignored if no write is pending', () => {
    const server = promised()
    const { peer } = server
    expect(peer).toMatchObject({ nextToken: 2, pending: { length: 0 } })
    for (const token of [0, 1, 99]) {
      expect(server.syncs(token).effects).toEqual([])
      expect(server.peer).toBe(peer)
    }
  })
})

/** Returns a description of the first violated invariant, if any. */
const findViolation = (before: Peer<string>, { peer, effects }: Server): string | undefined => {
  const tokens = effects.flatMap((effect) => (effect.kind === 'Persist' ? [effect.token] : []))
  if (tokens.some((token, index) => token !== before.nextToken + index)) return 'tokens are not consecutive'
  if (peer.nextToken !== before.nextToken + tokens.length) return 'a token was allocated without a Persist effect'
  if (peer.acceptedEpoch < before.acceptedEpoch) return 'acceptedEpoch decreased'
  if (peer.incarnation < before.incarnation) return 'the incarnation decreased'
  if (peer.service.kind !== 'NotServing' && (peer.role.kind === 'Looking' || peer.role.kind === 'Stopped'))
    return 'the server is serving while Looking or Stopped'
  return validate(peer)[0]
}

describe('arbitrary events', () => {
  const starts: readonly (() => Server)[] = [
    () => new Server(1),
    () => new Server(3, { disk: diskOf(1, 1, '1:1', '1:2') }),
    () => new Server(4, { observers: [4] }),
    elected,
    synchronizing,
    established,
    following,
    () => following({ disk: diskOf(2, 1, '1:1') }),
    promised,
    () => promised({ disk: diskOf(1, 1, '1:1') }, 2),
    broadcasting,
  ]
  const runRandomEvents = (
    seed: number,
    changed = rules,
    visit?: (before: Peer<string>) => void,
  ): string | undefined => {
    const random = randomOf(seed)
    const server = starts[seed % starts.length]?.() ?? new Server(1)
    const subject = new Server(server.self, { observers: [4], rules: changed })
    subject.peer = server.peer
    for (let count = 0; count < 80; count++) {
      const before = subject.peer
      const event = randomEvent(random, before.nextToken, before)
      visit?.(before)
      subject.on(event)
      const fault = event.kind === 'Started' ? undefined : findViolation(before, subject)
      if (fault !== undefined) return `${fault}, after ${inspect(event, { depth: null })}`
      // Many events end a role, and few start one. Undo most of these steps, or the server would mostly be Looking.
      if (before.role.kind !== 'Looking' && subject.role === 'Looking' && random(10) > 0) subject.peer = before
    }
    return undefined
  }
  const seeds = Array.from({ length: 1000 }, (_, seed) => seed)

  it('step never throws and preserves the invariants under arbitrary events', () => {
    // Each event counts as a case, because a server can lose its role early in a run.
    const classify = cover({ isLooking: 10, isFollowing: 10, isLeading: 10 })
    const visit = ({ role: { kind } }: Peer<string>): void =>
      classify({ isLooking: kind === 'Looking', isFollowing: kind === 'Following', isLeading: kind === 'Leading' })
    expect(seeds.map((seed) => runRandomEvents(seed, rules, visit)).filter((fault) => fault !== undefined)).toEqual([])
  })

  const faults: readonly (readonly [string, Partial<Premises>])[] = [
    ['a stale epoch', { 'DISC-4.newer': () => true }],
    [
      'out-of-order proposals',
      { 'BCAST-2.duplicate': () => false, 'BCAST-2.next': () => true, 'SYNC-11.consecutive': () => true },
    ],
  ]
  it.each(faults)('detects a mutant that accepts %s', (_, changed) => {
    const premises = { ...rules.premises, ...changed }
    expect(seeds.some((seed) => runRandomEvents(seed, { ...rules, premises }) !== undefined)).toBe(true)
  })

  it('the leader does not count a Persisted event for an older write as its ACK of a new proposal', () => {
    const leader = established().submits('a').receives(2, 'learner', ack('1:1')).on({ kind: 'Persisted', token: 1 })
    expect(leader.delivered()).toEqual([])
  })
})
