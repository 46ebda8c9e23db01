/** The voters are the last configuration in the server's own history (RECFG-3, RECV-9). */
import { describe, expect, it } from 'vitest'
import { startLearning } from '../../src/core/learner/learning.js'
import { candidatesOf } from '../../src/core/membership.js'
import { step } from '../../src/core/peer.js'
import { change, diskWith, FIRST, foundingFollower, proposed } from './support/reconfiguration.js'
import {
  commit,
  configuration,
  enabled,
  entry,
  newLeader,
  promised,
  proposal,
  Server,
  sync,
  vote,
} from './support/server.js'

const pending = diskWith(FIRST, entry('1:2'), change('1:3', [1, 2, 3, 4]), entry('1:4'))

describe('a server that starts', () => {
  it.each([
    ['uses zoo.cfg if its history has no configuration', {}, 'C 0:0 S 0:0', [1, 7, 8]],
    ['prefers its snapshot to zoo.cfg', diskWith(FIRST), 'C 1:1 S 1:1', [1, 2, 3]],
    ['uses a pending change', pending, 'C 1:1 S 1:3', [1, 2, 3, 4]],
    ['treats a delivered change as committed', { ...pending, delivered: 2 }, 'C 1:3 S 1:3', [1, 2, 3, 4]],
    [
      'treats the first of two changes as committed',
      diskWith(FIRST, change('1:2', [1, 2]), change('1:3', [1, 2, 5])),
      'C 1:2 S 1:3',
      [1, 2, 5],
    ],
    ['keeps a candidate whose removal is pending', diskWith(FIRST, change('1:2', [2, 3])), 'C 1:1 S 1:2', [2, 3, 1]],
    [
      'takes no candidate from zoo.cfg once its log has voters',
      { entries: pending.entries },
      'C 0:0 S 1:3',
      [1, 2, 3, 4],
    ],
  ])('%s', (_, disk, versions, candidates) => {
    const server = new Server(1, { ...enabled, voters: [1, 7, 8], disk })
    expect([server.configurations(), candidatesOf(server.peer)]).toEqual([versions, candidates])
  })

  it('uses only zoo.cfg without reconfiguration', () => {
    expect(new Server(1, { disk: pending }).configurations()).toBe('C 0:0 S 0:0')
  })
})

describe('a learner', () => {
  const returning = (): Server => promised({ ...enabled, disk: pending }, 3)

  it('uses a change as soon as it logs it, and keeps it pending until its own commit', () => {
    const server = foundingFollower().receives(3, 'leader', proposal('1:2'), proposed(change('1:3', [1, 3])))
    expect([server.configurations(), server.written(), server.sent()]).toEqual(['C 1:1 S 1:3', ['Append'], []])
    expect(server.receives(3, 'leader', commit('1:2')).configurations()).toBe('C 1:1 S 1:3')
  })

  it('keeps its role until the change that demotes it is committed', () => {
    const server = foundingFollower().receives(3, 'leader', proposal('1:2'), proposed(change('1:3', [2, 3], [1])))
    const roleAfter = (zxid: string) => server.receives(3, 'leader', commit(zxid)).role
    expect(['1:2', '1:3'].map(roleAfter)).toEqual(['Following', 'Looking'])
  })

  it("keeps its snapshot's voters after a DIFF", () => {
    const server = promised({ ...enabled, disk: diskWith(FIRST) }, 3)
    server.receives(3, 'leader', sync('DIFF', '1:2'), proposal('1:2'), commit('1:2'), newLeader(3))
    expect([server.log(), server.configurations()]).toEqual([['1:2'], 'C 1:1 S 1:1'])
  })

  it.each([
    ['1:3', 'C 1:1 S 1:3'],
    ['1:2', 'C 1:1 S 1:1'],
  ])('after TRUNC to %s, has the versions %s', (zxid, versions) => {
    expect(returning().receives(3, 'leader', sync('TRUNC', zxid)).configurations()).toBe(versions)
  })

  describe('with two changes that it has not delivered (SYNC-9)', () => {
    const disk = diskWith(FIRST, entry('1:2'), change('1:3', [1, 2, 3, 4]), change('1:4', [1, 2, 3]))
    const afterTrunc = (zxid: string): Server =>
      promised({ ...enabled, disk }, 3).receives(3, 'leader', sync('TRUNC', zxid))

    it('truncates the second, which is pending', () => {
      const server = afterTrunc('1:3')
      expect([server.written(), server.configurations()]).toEqual([['Truncate'], 'C 1:3 S 1:3'])
    })

    it('abandons the leader instead of truncating the first, which is committed', () => {
      const server = afterTrunc('1:2')
      expect([server.role, server.did('HistoriesDiffer'), server.written()]).toEqual(['Looking', true, []])
      expect(server.configurations()).toBe('C 1:3 S 1:4')
    })

    it('truncates both without reconfiguration, whatever the version of its dynamic file', () => {
      const { config, peer } = promised({ disk }, 3)
      const listed = configuration([1, 2, 3], '1:3')
      const { effects } = step(
        { ...config, ensemble: listed },
        { ...peer, configuration: { committed: listed, lastSeen: listed } },
        { kind: 'Received', from: 3, side: 'leader', message: sync('TRUNC', '1:2') },
      )
      expect(effects).toMatchObject([{ durable: { kind: 'Truncate' } }])
    })
  })

  it('takes the voters from a snapshot and its entries only when it replaces its history', () => {
    const snap = { ...sync('SNAP', '2:4'), configuration: configuration([1, 3, 4], '2:2') }
    const server = returning().receives(3, 'leader', snap, proposed(change('2:5', [1, 3])), commit('2:5'))
    expect(server.configurations()).toBe('C 1:1 S 1:3')
    expect(server.receives(3, 'leader', newLeader(3)).configurations()).toBe('C 2:2 S 2:5')
  })
})

it.each([
  ['a voter follows', 1, enabled, 'Following', []],
  ['an observer observes', 8, enabled, 'Observing', []],
  ['a non-member follows, so that it can become a voter', 9, enabled, 'Following', ['RECFG-10']],
  ['a non-member observes without reconfiguration', 9, {}, 'Observing', []],
])('OBS-3, RECFG-10: %s', (_, id, setting, kind, extraClauses) => {
  const { config, peer } = new Server(id, setting)
  const finalVote = { vote: vote(3), round: 1n, configuration: configuration([1, 2, 3], '1:1', [8]) }
  const { clauses, state } = startLearning(config, peer, finalVote)
  expect(state.role.kind).toBe(kind)
  expect(clauses).toEqual(['DISC-1', 'OBS-3', ...extraClauses])
})
