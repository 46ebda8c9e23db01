/** Tests how a leader changes the members, and how its learners react (RECFG-1, RECFG-2, RECFG-5, RECFG-9). */
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import type { Configuration } from '../../src/core/configuration.js'
import { canReconfigure, lacksConfiguration, nextZxid } from '../../src/core/peer.js'
import { change, FIRST, foundingFollower, foundingLeader, proposed } from './support/reconfiguration.js'
import type { Server } from './support/server.js'
import {
  ack,
  ackEpoch,
  broadcasting,
  commit,
  configuration,
  enabled,
  established,
  followerInfo,
  joins,
  newLeader,
  promised,
  sync,
  synchronizing,
  upToDate,
  weightless,
  z,
} from './support/server.js'

/** Returns leader 3 of the voters 1, 2 and 3. Both followers and the non-members 4 and 5 are synchronized. */
const withJoiners = (): Server => [1, 4, 5].reduce((leader, id) => joins(leader, id), foundingLeader())
const FOUR = configuration([1, 2, 3, 4])
const REFUSED = [{ kind: 'Refused', transaction: 'a' }]

const refusal = (leader: Server, wanted: Configuration): string | undefined => {
  const verdict = canReconfigure(leader.config, leader.peer, wanted)
  return isLeft(verdict) ? verdict.left : undefined
}

const acknowledge = (leader: Server, zxid: string, ...ids: readonly number[]): Server =>
  ids.reduce((each, id) => each.receives(id, 'learner', ack(zxid)), leader.syncs())

/** Returns leader 3 after it has removed both other voters. Server 2 still follows it. */
const soleVoter = (): Server =>
  acknowledge(foundingLeader().reconfigures(configuration([2, 3])), '1:2', 2)
    .reconfigures(configuration([3]))
    .syncs()

describe('RECFG-9: a leader whose history has no configuration', () => {
  it.each(['0:0', '1:0'])('proposes only its own voters if their version is %s', (version) => {
    const leader = established({ ...enabled, ensemble: configuration([1, 2, 3], version) })
    expect([leader.submits('a').effects, leader.clauses]).toEqual([REFUSED, ['RECFG-5', 'RECFG-9']])
    expect(refusal(leader, configuration([2, 3]))).toBe('NoOverlap')
    expect(leader.reconfigures(FIRST).clauses).toContain('RECFG-9')
    expect(leader.submits('a').sent()).toEqual(['2: PROPOSAL 1:2'])
  })

  it('needs a first entry only with reconfiguration', () => {
    const leaders = [established(enabled), foundingLeader(), established()]
    expect(leaders.map(({ config, peer }) => lacksConfiguration(config, peer))).toEqual([true, false, false])
  })
})

describe('RECFG-1, RECFG-2: a leader', () => {
  it('logs a change with its zxid as the version', () => {
    const leader = withJoiners().reconfigures(FOUR)
    expect(leader.sent()).toEqual([2, 1, 4, 5].map((id) => `${id}: PROPOSAL 1:2`))
    expect(leader.effects[0]).toMatchObject({ entry: { zxid: z('1:2'), configuration: { version: z('1:2') } } })
    expect(leader.configurations()).toBe('C 1:1 S 1:2')
    expect(leader.clauses).toEqual(expect.arrayContaining(['RECFG-1', 'RECFG-2', 'RECFG-3']))
  })

  it.each([
    ['adds a voter', FOUR, undefined],
    ['removes a voter and adds several observers', configuration([2, 3], '0:0', [6, 7]), undefined],
    ['refuses to add two voters', configuration([1, 2, 3, 4, 5]), 'NoOverlap'],
    ['refuses to remove two voters', configuration([3]), 'NoOverlap'],
    ['refuses a swap', configuration([2, 3, 4]), 'NoOverlap'],
    ['refuses new groups', weightless, 'NoOverlap'],
    ['refuses an absent voter', configuration([1, 2, 3, 6]), 'NotSynchronized'],
  ])('%s', (_, wanted, reason) => {
    expect(refusal(withJoiners(), wanted)).toBe(reason)
  })

  it.each([
    ['refuses to add a voter', FOUR, 'VoterMissing'],
    ['refuses to remove the other follower', configuration([1, 3]), 'NoQuorum'],
    ['removes that voter', configuration([2, 3]), undefined],
    ['adds an observer', configuration([1, 2, 3], '0:0', [4]), undefined],
  ])('that has lost a voter %s', (_, wanted, reason) => {
    expect(refusal(withJoiners().loses(1, 'learner'), wanted)).toBe(reason)
  })

  it('refuses a second change until the first is committed', () => {
    const leader = withJoiners().reconfigures(FOUR)
    expect(refusal(leader, FIRST)).toBe('InProgress')
    expect([leader.reconfigures(FIRST, 'a').effects, leader.clauses]).toEqual([REFUSED, ['RECFG-1', 'RECFG-2']])
    expect(refusal(acknowledge(leader, '1:2', 2, 4), FIRST)).toBeUndefined()
  })

  it('refuses unless it is established and reconfiguration is enabled', () => {
    expect(refusal(synchronizing(enabled), FIRST)).toBe('NotLeading')
    expect(refusal(established(), FIRST)).toBe('Disabled')
  })

  it('neither adds nor counts a learner that is still synchronizing', () => {
    const withSlow = (id: number): Server =>
      foundingLeader().connects(id, 'learner').receives(id, 'learner', followerInfo(0), ackEpoch(0, '0:0'))
    expect(refusal(joins(withSlow(4), 1), FOUR)).toBe('NotSynchronized')
    expect(refusal(joins(withSlow(1), 4), FOUR)).toBe('VoterMissing')
    expect(refusal(joins(withSlow(1), 4), configuration([1, 3]))).toBe('NoQuorum')
  })

  it.each(['participant', 'observer'] as const)(
    'keeps leading if a non-voting %s has promised a later epoch',
    (role) => {
      for (const leader of [foundingLeader(), established()]) {
        leader.connects(4, 'learner').receives(4, 'learner', followerInfo(7, role))
        expect([leader.role, leader.fires('phase.limit').role]).toEqual(['Leading', 'Leading'])
      }
    },
  )

  it('keeps leading once it has removed a voter that has promised a later epoch', () => {
    const leader = foundingLeader().connects(1, 'learner').receives(1, 'learner', followerInfo(9))
    expect(acknowledge(leader.reconfigures(configuration([2, 3])), '1:2', 2).fires('phase.limit').role).toBe('Leading')
    expect(refusal(leader, FIRST)).toBe('NotSynchronized')
  })

  it('promotes an observer only if the other voters are a quorum without it', () => {
    expect(refusal(joins(soleVoter(), 4, 'observer'), configuration([3, 4]))).toBe('NoQuorum')
    const leader = joins(joins(foundingLeader(), 4, 'observer'), 1).reconfigures(FOUR)
    expect(acknowledge(leader, '1:2', 2, 4).delivered()).toEqual([])
    expect(acknowledge(leader, '1:2', 1).sent()).toContain('4: INFORMANDACTIVATE 1:2')
  })

  it('does not count a follower that has become an observer and is about to leave', () => {
    const leader = joins(soleVoter(), 4)
      .reconfigures(configuration([3], '0:0', [4]))
      .syncs()
    expect([4, 2].map((id) => refusal(leader, configuration([3, id])))).toEqual(['NoQuorum', undefined])
  })
})

describe('RECFG-3: a leader that has logged a change', () => {
  it('needs a quorum of the new voters for every outstanding entry', () => {
    const leader = withJoiners().submits('before').reconfigures(FOUR).submits('after')
    for (const id of [2, 5]) expect(acknowledge(leader, '1:4', id).delivered()).toEqual([])
    expect(acknowledge(leader, '1:4', 4).delivered()).toEqual(['before', 'reconfig', 'after'])
    expect(leader.sent().filter((line) => line.startsWith('4'))).toEqual([
      '4: COMMIT 1:2',
      '4: COMMITANDACTIVATE 1:3',
      '4: COMMIT 1:4',
    ])
    expect([leader.configurations(), leader.written()]).toEqual(['C 1:3 S 1:3', []])
  })

  it('no longer counts a removed voter', () => {
    const leader = joins(foundingLeader(), 1).reconfigures(configuration([1, 3]))
    expect([2, 1].map((id) => acknowledge(leader, '1:2', id).delivered())).toEqual([[], ['reconfig']])
  })

  it('counts only registered voters', () => {
    const { role } = withJoiners()
      .connects(1, 'learner')
      .reconfigures(configuration([1, 2, 3], '0:0', [6])).peer
    expect(role.kind === 'Leading' && role.learners.flatMap(({ id, isCounted }) => (isCounted ? id : []))).toEqual([2])
  })

  it('steps down without a quorum of the new voters', () => {
    const leader = withJoiners().reconfigures(FOUR).loses(1, 'learner')
    expect(leader.fires('leader.ping').role).toBe('Leading')
    expect(leader.loses(4, 'learner').fires('leader.ping').role).toBe('Looking')
  })
})

describe('RECFG-5: a leader that removes itself', () => {
  const removed = (): Server => joins(foundingLeader(), 1).reconfigures(configuration([1, 2]))

  it('proposes nothing more', () => {
    const leader = removed()
    expect(leader.submits('a').effects).toEqual(REFUSED)
    expect([nextZxid(leader.config, leader.peer), refusal(leader, FIRST)]).toEqual([undefined, 'NotLeading'])
  })

  it('commits without its own ACK, and steps down when a follower has left', () => {
    const leader = removed()
    expect([2, 1].map((id) => acknowledge(leader, '1:2', id).delivered())).toEqual([[], ['reconfig']])
    expect(leader.fires('leader.ping').role).toBe('Leading')
    expect(leader.loses(1, 'learner').fires('leader.ping').role).toBe('Looking')
  })
})

describe('RECFG-1: a proposal that changes several voters', () => {
  const swap = (zxid: string) => proposed(change(zxid, [1, 3, 4]))

  it('makes a follower leave without logging it', () => {
    const server = foundingFollower().receives(3, 'leader', swap('1:2'))
    expect([server.role, server.log(), server.clauses[0]]).toEqual(['Looking', ['1:1'], 'RECFG-1'])
  })

  it.each([
    ['is refused in a sync batch while it is pending', [], 'Looking', []],
    ['is accepted in a sync batch once it is committed', [commit('1:1')], 'Following', ['1:1']],
  ])('%s', (_, commits, role, log) => {
    const server = promised(enabled).receives(3, 'leader', sync('DIFF', '0:0'), swap('1:1'), ...commits, newLeader(1))
    expect([server.syncs().syncs().role, server.log()]).toEqual([role, log])
  })

  it('is an ordinary transaction without reconfiguration', () => {
    const server = broadcasting().receives(3, 'leader', swap('1:1'), commit('1:1'))
    expect([server.role, server.configurations(), server.delivered()]).toEqual(['Following', 'C 0:0 S 0:0', ['1:1']])
  })
})

describe('RECFG-5: a learner that delivers a change', () => {
  it.each([
    ['stays if a voter is added', change('1:2', [1, 2, 3, 4]), 'Following'],
    ['stays as a non-member if it is removed', change('1:2', [2, 3]), 'Following'],
    ['leaves if it becomes an observer', change('1:2', [2, 3], [1]), 'Looking'],
    ['leaves if its leader is removed', change('1:2', [1, 2]), 'Looking'],
  ])('%s, whichever successor the message names', (_, entry, role) => {
    const server = foundingFollower().receives(3, 'leader', proposed(entry))
    expect(server.syncs().sent()).toEqual(['3: ACK 1:2'])
    server.receives(3, 'leader', { type: 'COMMITANDACTIVATE', zxid: entry.zxid, leader: 1 })
    expect([server.role, server.configurations(), server.delivered()]).toEqual([role, 'C 1:2 S 1:2', ['1:2']])
    expect(server.clauses.includes('RECFG-5')).toBe(role === 'Looking')
  })

  it('leaves if it is promoted from an observer to a voter', () => {
    const observer = broadcasting({ ...enabled, voters: [2, 3], observers: [1] })
    expect(observer.role).toBe('Observing')
    observer.receives(3, 'leader', { type: 'INFORMANDACTIVATE', entry: change('1:1', [1, 2, 3]), leader: 3 })
    expect([observer.role, observer.configurations()]).toEqual(['Looking', 'C 1:1 S 1:1'])
  })

  it.each([
    ['leaves at UPTODATE if the removal of its leader is committed', [commit('1:1')], 'Looking', 'C 1:1 S 1:1'],
    ['stays at UPTODATE if the removal of its leader is pending', [], 'Following', 'C 0:0 S 1:1'],
  ])('%s', (_, commits, role, versions) => {
    const server = promised(enabled).receives(3, 'leader', sync('DIFF', '0:0'), newLeader(1)).syncs()
    server.receives(3, 'leader', proposed(change('1:1', [1, 2])), ...commits, upToDate)
    expect([server.role, server.configurations()]).toEqual([role, versions])
  })
})
