/** Tests of reconfiguration at the leader (RECFG-1 … RECFG-6, RECFG-9). */
import { isLeft, isRight } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import type { Configuration } from '../../../src/core/configuration.js'
import { canReconfigure } from '../../../src/core/reconfiguration/propose.js'
import { nextZxid } from '../../../src/core/peer.js'
import * as Sequences from '../../../src/core/sequence.js'
import {
  configuration,
  enabled,
  ack,
  ackEpoch,
  diskOf,
  established,
  followerInfo,
  joins,
  newLeader,
  Server,
  synchronizing,
  z,
} from '../support/server.js'

/** Returns server 3 as the leader of voters 1, 2 and 3. Follower 2 and the non-members 4 and 5 are synchronized. */
const withJoiners = (): Server => joins(joins(established(enabled), 4), 5)
const refusal = (leader: Server, wanted: Configuration): unknown => {
  const verdict = canReconfigure(leader.config, leader.peer, wanted)
  return isLeft(verdict) ? verdict.left : undefined
}
const stored = (server: Server): readonly string[] =>
  server.effects.flatMap((effect) =>
    effect.kind === 'Persist' && effect.durable.kind === 'Configuration'
      ? [`${effect.durable.configuration.version.epoch}:${effect.durable.configuration.version.counter}`]
      : [],
  )

describe('RECFG-1: proposing a reconfiguration', () => {
  it('logs the reconfiguration with its zxid as the version', () => {
    const leader = withJoiners().reconfigures(configuration([2, 3, 4]))
    expect(leader.sent()).toEqual(['2: PROPOSAL 1:1', '4: PROPOSAL 1:1', '5: PROPOSAL 1:1'])
    expect(leader.effects[0]).toMatchObject({ entry: { zxid: z('1:1'), configuration: { version: z('1:1') } } })
    expect(leader.configurations()).toBe('C 1:0 S 1:1')
    expect(leader.clauses).toEqual(expect.arrayContaining(['RECFG-1', 'RECFG-2', 'RECFG-3', 'RECFG-4']))
  })

  it('refuses a second reconfiguration until the first is committed', () => {
    const leader = withJoiners().reconfigures(configuration([2, 3, 4]))
    expect(refusal(leader, configuration([2, 3, 5]))).toBe('InProgress')
    expect(leader.reconfigures(configuration([2, 3, 5])).effects).toEqual([
      { kind: 'Refused', transaction: 'reconfig' },
    ])
    leader.syncs().receives(2, 'learner', ack('1:1'))
    expect(refusal(leader, configuration([2, 3, 5]))).toBeUndefined()
  })

  it('refuses unless the leader is established and reconfiguration is enabled', () => {
    expect(refusal(synchronizing(enabled), configuration([2, 3]))).toBe('NotLeading')
    expect(refusal(established(), configuration([2, 3]))).toBe('Disabled')
    const refused = established().reconfigures(configuration([2, 3]))
    expect(refused.effects).toEqual([{ kind: 'Refused', transaction: 'reconfig' }])
    expect(refused.clauses).toEqual(['RECFG-1', 'RECFG-2'])
  })
})

describe('RECFG-2: availability of the new quorum', () => {
  it('counts the leader and synchronized non-members', () => {
    expect(isRight(canReconfigure(withJoiners().config, withJoiners().peer, configuration([3, 4, 6])))).toBe(true)
    expect(refusal(withJoiners(), configuration([4, 5]))).toBeUndefined()
  })

  it('does not count disconnected servers, unsynchronized servers or observers', () => {
    expect(refusal(withJoiners(), configuration([3, 6, 7]))).toBe('NoQuorum')
    const half = withJoiners().connects(6, 'learner').receives(6, 'learner', followerInfo(0), ackEpoch(0, '0:0'))
    expect(refusal(half, configuration([3, 6]))).toBe('NoQuorum')
    expect(refusal(joins(withJoiners(), 6, 'observer'), configuration([3, 6]))).toBe('NoQuorum')
  })

  it('does not count a follower that has become an observer and is about to leave', () => {
    const leader = withJoiners()
      .reconfigures(configuration([2, 3], '0:0', [4]))
      .syncs()
      .receives(2, 'learner', ack('1:1'))
    expect(leader.configurations()).toBe('C 1:1 S 1:1')
    expect(refusal(leader, configuration([3, 4]))).toBe('NoQuorum')
    // Server 5 still counts.
    expect(refusal(leader, configuration([3, 5]))).toBeUndefined()
  })
})

describe('RECFG-3: joint quorums', () => {
  const replacing = (): Server =>
    withJoiners()
      .submits('before')
      .reconfigures(configuration([4, 5]))
      .submits('after')
      .syncs()

  it('needs the old and new quorums to commit the reconfiguration, but only the old quorum for earlier entries', () => {
    const leader = replacing().receives(2, 'learner', ack('1:3'))
    expect(leader.delivered()).toEqual(['before'])
    expect(leader.receives(4, 'learner', ack('1:3')).delivered()).toEqual([])
    expect(leader.receives(5, 'learner', ack('1:2')).delivered()).toEqual(['reconfig'])
  })

  it('commits earlier entries only as far as the old quorum has acknowledged them', () => {
    const leader = withJoiners()
      .submits('first')
      .submits('second')
      .reconfigures(configuration([4, 5]))
      .syncs()
    expect(leader.receives(2, 'learner', ack('1:1')).delivered()).toEqual(['first'])
    expect(leader.receives(2, 'learner', ack('1:2')).delivered()).toEqual(['second'])
  })

  it('does not count unregistered learners or observers', () => {
    const leader = joins(withJoiners(), 6, 'observer')
      .connects(7, 'learner')
      .reconfigures(configuration([2, 3, 4, 6, 7]))
    const { role } = leader.peer
    if (role.kind !== 'Leading') throw new Error('not leading')
    expect(role.learners.filter(({ isCounted }) => isCounted).map(({ id }) => id)).toEqual([2, 4])
  })

  it('does not commit with only a quorum of the new configuration', () => {
    const leader = replacing().receives(4, 'learner', ack('1:3')).receives(5, 'learner', ack('1:3'))
    expect(leader.delivered()).toEqual([])
  })

  it('commits in order when one ACK covers entries before and after the reconfiguration', () => {
    const leader = withJoiners()
      .submits('before')
      .reconfigures(configuration([3, 4]))
      .submits('after')
      .syncs()
    leader.receives(4, 'learner', ack('1:3'))
    expect(leader.delivered()).toEqual([])
    leader.receives(2, 'learner', ack('1:3'))
    expect(leader.delivered()).toEqual(['before', 'reconfig', 'after'])
    expect(leader.sent().filter((line) => line.startsWith('4'))).toEqual([
      '4: COMMIT 1:1',
      '4: COMMITANDACTIVATE 1:2',
      '4: COMMIT 1:3',
    ])
  })

  it('requires only the new quorum once the reconfiguration is committed', () => {
    const leader = withJoiners()
      .reconfigures(configuration([3, 4]))
      .submits('after')
      .syncs()
      .receives(4, 'learner', ack('1:2'))
    expect(leader.receives(2, 'learner', ack('1:1')).delivered()).toEqual(['reconfig', 'after'])
  })
})

describe('RECFG-5: activation', () => {
  it('persists the configuration, uses its quorums and announces which server leads it', () => {
    const leader = joins(withJoiners(), 9, 'observer')
      .reconfigures(configuration([3, 4]))
      .syncs()
    leader.receives(4, 'learner', ack('1:1')).receives(2, 'learner', ack('1:1'))
    expect(stored(leader)).toEqual(['1:1'])
    expect(leader.clauses).toContain('RECFG-5')
    expect(leader.effects).toContainEqual({
      kind: 'Send',
      to: 2,
      side: 'learner',
      message: { type: 'COMMITANDACTIVATE', zxid: z('1:1'), leader: 3 },
    })
    expect(leader.sent()).toContain('9: INFORMANDACTIVATE 1:1')
    leader.submits('x').syncs()
    expect(leader.receives(2, 'learner', ack('1:2')).delivered()).toEqual([])
    expect(leader.receives(4, 'learner', ack('1:2')).delivered()).toEqual(['x'])
  })

  it('a removed leader names the most up-to-date voter as its successor and stops committing', () => {
    const leader = withJoiners()
      .reconfigures(configuration([2, 4, 5]))
      .submits('after')
      .syncs()
    leader.receives(4, 'learner', ack('1:1')).receives(5, 'learner', ack('1:2')).receives(2, 'learner', ack('1:1'))
    expect(leader.delivered()).toEqual(['reconfig'])
    expect(leader.effects).toContainEqual(
      expect.objectContaining({ to: 4, message: { type: 'COMMITANDACTIVATE', zxid: z('1:1'), leader: 5 } }),
    )
    expect(leader.receives(4, 'learner', ack('1:2')).delivered()).toEqual([])
    expect(leader.receives(2, 'learner', ack('1:2')).delivered()).toEqual([])
    expect(nextZxid(leader.config, leader.peer)).toBeUndefined()
    expect(leader.submits('more').effects).toEqual([{ kind: 'Refused', transaction: 'more' }])
    expect(leader.clauses).toContain('RECFG-5')
    expect(refusal(leader, configuration([2, 3]))).toBe('NotLeading')
  })

  it.each([
    ['only a voter of the new configuration', [2, 4], 5, 2],
    ['the first voter with the highest ACK', [2, 4, 5], 4, 4],
  ] as const)('designates %s', (_, voters, mostRecent, designated) => {
    const leader = withJoiners()
      .reconfigures(configuration(voters))
      .submits('after')
      .syncs()
      .receives(mostRecent, 'learner', ack('1:2'))
    for (const id of [4, 5, 2])
      if (id !== mostRecent && leader.delivered().length === 0) leader.receives(id, 'learner', ack('1:1'))
    expect(leader.effects).toContainEqual(
      expect.objectContaining({ to: 5, message: { type: 'COMMITANDACTIVATE', zxid: z('1:1'), leader: designated } }),
    )
  })

  it('does not designate a voter that is still synchronizing', () => {
    const leader = withJoiners()
      .reconfigures(configuration([1, 2, 4]))
      .submits('after')
      .syncs()
    leader.connects(1, 'learner').receives(1, 'learner', followerInfo(0), ackEpoch(0, '0:0'), ack('1:2'))
    leader.receives(4, 'learner', ack('1:1')).receives(2, 'learner', ack('1:1'))
    expect(leader.effects).toContainEqual(
      expect.objectContaining({ to: 4, message: { type: 'COMMITANDACTIVATE', zxid: z('1:1'), leader: 2 } }),
    )
  })

  it('a removed leader steps down once its followers disconnect (RECFG-8)', () => {
    const leader = withJoiners()
      .reconfigures(configuration([4, 5]))
      .syncs()
    for (const id of [2, 4, 5]) leader.receives(id, 'learner', ack('1:1'))
    expect(leader.fires('leader.ping').role).toBe('Leading')
    expect(leader.loses(4, 'learner').loses(5, 'learner').fires('leader.ping').role).toBe('Looking')
  })

  it('RECFG-8: checks the quorums of both configurations at each ping', () => {
    const leader = withJoiners().reconfigures(configuration([4, 5]))
    expect(leader.fires('leader.ping').role).toBe('Leading')
    expect(leader.clauses).toContain('RECFG-8')
    expect(leader.loses(5, 'learner').fires('leader.ping').role).toBe('Looking')
  })
})

describe('DISC-2: a learner that has promised a later epoch', () => {
  const withLearnerAhead = (id: number): Server =>
    established(enabled).connects(id, 'learner').receives(id, 'learner', followerInfo(9))
  const commitVoters = (leader: Server, voters: readonly number[]): Server =>
    leader.reconfigures(configuration(voters)).syncs().receives(2, 'learner', ack('1:1'))

  it('does not make the leader step down once it is no longer a voter', () => {
    expect(commitVoters(withLearnerAhead(1), [2, 3]).fires('phase.limit').role).toBe('Leading')
  })

  it('makes the leader step down only if it registers as a voter', () => {
    const leader = commitVoters(withLearnerAhead(4), [2, 3, 4])
    expect(leader.fires('phase.limit').role).toBe('Leading')
    leader.connects(4, 'learner').receives(4, 'learner', followerInfo(9, 'participant', '1:1'))
    expect(leader.fires('phase.limit').role).toBe('Looking')
  })
})

describe('RECFG-6, RECFG-9: NEWLEADER', () => {
  const reconfigured = { zxid: z('1:2'), transaction: 'reconfig', configuration: configuration([3, 4], '1:2') }
  const unfinished = {
    ...diskOf(1, 1),
    entries: Sequences.fromArray([{ zxid: z('1:1'), transaction: 'a' }, reconfigured]),
  }
  const offered = (server: Server): readonly unknown[] =>
    server.effects.flatMap((effect) =>
      effect.kind === 'Send' && effect.message.type === 'NEWLEADER' ? [effect.message.configuration?.version] : [],
    )

  it('assigns version ⟨epoch, 0⟩ to a static configuration', () => {
    const leader = synchronizing(enabled)
    expect(leader.configurations()).toBe('C 0:0 S 1:0')
    expect(leader.clauses).toContain('RECFG-9')
    expect(synchronizing().clauses).not.toContain('RECFG-9')
    expect(stored(leader.receives(2, 'learner', ack('1:0')))).toEqual(['1:0'])
    expect(leader.clauses).toContain('RECFG-6')
    expect(leader.configurations()).toBe('C 1:0 S 1:0')
  })

  it('does not send a configuration or assign a version if reconfiguration is disabled', () => {
    const leader = synchronizing()
    expect(leader.configurations()).toBe('C 0:0 S 0:0')
    expect(leader.effects).toContainEqual(expect.objectContaining({ message: newLeader(1) }))
    expect(
      synchronizing({ disk: unfinished }, { acceptedEpoch: 1, currentEpoch: 1, lastZxid: '1:1' }).configurations(),
    ).toBe('C 0:0 S 0:0')
  })

  it('completes a pending reconfiguration once both quorums acknowledge NEWLEADER', () => {
    const leader = new Server(3, { ...enabled, disk: unfinished })
    const own = { leader: 3, zxid: z('1:2'), peerEpoch: 1 }
    leader.receivesVote(2, own).fires('election.finalize')
    expect(leader.role).toBe('Looking')
    // Server 4 votes although it has not yet seen the configuration that makes it a voter.
    leader.receivesVote(4, own).fires('election.finalize')
    expect([leader.role, leader.configurations()]).toEqual(['Leading', 'C 0:0 S 1:2'])
    for (const id of [2, 4]) leader.connects(id, 'learner').receives(id, 'learner', followerInfo(1))
    leader.syncs()
    for (const id of [2, 4]) leader.receives(id, 'learner', ackEpoch(1, '1:1'))
    leader.syncs()
    expect(offered(leader)).toEqual([z('1:2'), z('1:2')])
    expect(leader.receives(2, 'learner', ack('2:0')).peer.service.kind).toBe('NotServing')
    expect(leader.receives(4, 'learner', ack('2:0')).peer.service.kind).toBe('Leader')
    expect(leader.delivered()).toEqual(['a', 'reconfig'])
    expect([leader.configurations(), ...stored(leader)]).toEqual(['C 1:2 S 1:2', '1:2'])
  })

  it('an established leader sends the committed configuration, not the pending one', () => {
    const leader = withJoiners().reconfigures(configuration([3, 4]))
    leader.connects(1, 'learner').receives(1, 'learner', followerInfo(0), ackEpoch(0, '0:0'))
    expect(offered(leader)).toEqual([z('1:0')])
  })

  it('includes the committed configuration in SNAP (RECFG-4)', () => {
    const snapMessages = (setting: object): unknown =>
      synchronizing(
        { ...setting, disk: { ...diskOf(2, 2, '2:6'), base: z('2:5') } },
        {
          acceptedEpoch: 1,
          currentEpoch: 1,
          lastZxid: '1:1',
        },
      ).effects.flatMap((effect) => (effect.kind === 'Send' && effect.message.type === 'SNAP' ? [effect.message] : []))
    expect(snapMessages(enabled)).toMatchObject([{ configuration: { version: z('0:0') } }])
    expect(snapMessages({})).toEqual([{ type: 'SNAP', zxid: z('2:5') }])
  })

  it('does not include a configuration in DIFF', () => {
    const modes = synchronizing(enabled).effects.flatMap((effect) =>
      effect.kind === 'Send' && effect.message.type === 'DIFF' ? [effect.message] : [],
    )
    expect(modes).toEqual([{ type: 'DIFF', zxid: z('0:0') }])
  })
})

describe('DISC-8: a learner with a newer committed configuration', () => {
  const info = followerInfo(0, 'participant', '9:9')

  it('an established leader refuses a learner with a newer configuration', () => {
    const leader = established(enabled).connects(1, 'learner').receives(1, 'learner', info)
    expect([leader.role, ...leader.closed()]).toEqual(['Leading', 'learner 1'])
  })

  it('a prospective leader steps down for a learner with a newer configuration if reconfiguration is enabled', () => {
    const prospective = synchronizing(enabled).connects(1, 'learner').receives(1, 'learner', info)
    expect(prospective.role).toBe('Looking')
    expect(prospective.clauses).toEqual(expect.arrayContaining(['DISC-8', 'RECFG-7']))
    expect(synchronizing().connects(1, 'learner').receives(1, 'learner', info).role).toBe('Leading')
  })
})

describe('RECFG-10: a joining non-member', () => {
  it('receives proposals but does not count toward quorums', () => {
    const leader = withJoiners().submits('a').syncs()
    expect(leader.receives(4, 'learner', ack('1:1')).receives(5, 'learner', ack('1:1')).delivered()).toEqual([])
    expect(leader.receives(2, 'learner', ack('1:1')).delivered()).toEqual(['a'])
  })

  it('cannot make the leader step down by reporting a later epoch (DISC-2)', () => {
    for (const setting of [enabled, {}])
      for (const role of ['participant', 'observer'] as const) {
        const leader = established(setting).connects(4, 'learner').receives(4, 'learner', followerInfo(7, role))
        expect([leader.role, leader.fires('phase.limit').role]).toEqual(['Leading', 'Leading'])
      }
  })
})
