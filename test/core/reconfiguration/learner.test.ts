/** Tests of reconfiguration at a learner (RECV-9, RECFG-4, RECFG-5, RECFG-6, RECFG-10). */
import { describe, expect, it } from 'vitest'
import type { Configuration } from '../../../src/core/configuration.js'
import type { QuorumMessage } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import {
  configuration,
  enabled,
  broadcasting,
  commit,
  entry,
  following,
  newLeader,
  promised,
  proposal,
  Server,
  sync,
  upToDate,
  vote,
  z,
} from '../support/server.js'

const proposed = (zxid: string, wanted: Configuration): QuorumMessage<string> => ({
  type: 'PROPOSAL',
  entry: { ...entry(zxid), configuration: { ...wanted, version: z(zxid) } },
})
const activated = (zxid: string, leader = 3): QuorumMessage<string> => ({
  type: 'COMMITANDACTIVATE',
  zxid: z(zxid),
  leader,
})

/** Returns server 1 as a follower of server 3 in epoch 1, with configuration version 1:0. */
const serving = (setting = {}): Server =>
  promised({ ...enabled, ...setting })
    .receives(3, 'leader', sync('DIFF', '0:0'), newLeader(1, configuration([1, 2, 3], '1:0')))
    .syncs()
    .receives(3, 'leader', upToDate)

describe('RECFG-4: logging a reconfiguration', () => {
  it('records the pending configuration immediately and acknowledges after the fsync', () => {
    const server = serving().receives(3, 'leader', proposed('1:1', configuration([1, 2, 3, 4])))
    expect([server.configurations(), ...server.sent()]).toEqual(['C 1:0 S 1:1'])
    expect(server.syncs().sent()).toEqual(['3: ACK 1:1'])
  })

  it('ignores the configuration if reconfiguration is disabled', () => {
    const server = broadcasting().receives(3, 'leader', proposed('1:1', configuration([4])), activated('1:1', 4))
    expect([server.role, server.configurations(), ...server.delivered()]).toEqual(['Following', 'C 0:0 S 0:0', '1:1'])
    expect(server.written()).toEqual([])
  })

  it('discards a pending configuration when its entry is truncated', () => {
    const seen = serving()
      .receives(3, 'leader', proposal('1:1'), proposed('1:2', configuration([1, 4])))
      .syncs()
    seen
      .loses(3, 'leader')
      .receivesVote(3, vote(3, '9:9', 9), 2)
      .receivesVote(2, vote(3, '9:9', 9), 2)
      .fires('election.finalize')
    expect(seen.role).toBe('Looking')
    // The election also needs a quorum of the new configuration.
    seen
      .receivesVote(4, vote(3, '9:9', 9), 2)
      .fires('election.finalize')
      .connects(3, 'leader')
    seen.receives(3, 'leader', { type: 'LEADERINFO', epoch: 2 }).syncs()
    expect(seen.configurations()).toBe('C 1:0 S 1:2')
    expect(seen.receives(3, 'leader', sync('TRUNC', '1:1')).configurations()).toBe('C 1:0 S 1:0')
  })

  it('takes the committed configuration from SNAP and the pending one from NEWLEADER', () => {
    const server = promised(enabled, 3)
    server.receives(3, 'leader', { ...sync('SNAP', '2:4'), configuration: configuration([1, 3, 4], '2:2') })
    server.receives(3, 'leader', proposed('2:5', configuration([1, 3])), commit('2:5'))
    server.receives(3, 'leader', newLeader(3, configuration([1, 3], '2:5')))
    expect([server.configurations(), ...server.written()]).toEqual(['C 2:2 S 2:5', 'Snapshot'])
  })
})

describe('RECFG-5: activation', () => {
  it('commits and persists the configuration, and keeps following', () => {
    const server = serving().receives(3, 'leader', proposed('1:1', configuration([1, 3, 4])), activated('1:1'))
    expect([server.role, server.configurations()]).toEqual(['Following', 'C 1:1 S 1:1'])
    expect([...server.delivered(), ...server.written()]).toEqual(['1:1', 'Configuration'])
    expect(server.clauses).toContain('RECFG-5')
    expect(Sequences.last(server.peer.pending)).toEqual({ kind: 'Nothing' })
  })

  it.each([
    ['it becomes an observer', configuration([2, 3], '0:0', [1]), 3, 'Looking'],
    ['the leader is removed without a successor', configuration([1, 2]), 3, 'Looking'],
    ['it is the designated leader', configuration([1, 2]), 1, 'Leading'],
    ['another server is the designated leader', configuration([1, 2, 3, 4]), 2, 'Following'],
    ['the designated leader is not a voter', configuration([1, 2]), 4, 'Looking'],
  ] as const)('disconnects from its leader when %s', (_, wanted, leader, role) => {
    const server = serving().receives(3, 'leader', proposed('1:1', wanted), activated('1:1', leader))
    expect([server.role, server.configurations()]).toEqual([role, 'C 1:1 S 1:1'])
    expect(server.closed()).toEqual(['leader 3'])
    expect(server.clauses).toContain('RECFG-5')
  })

  it('connects to the successor that the old leader named, without an election', () => {
    const wanted = configuration([1, 2, 4])
    const server = serving().receives(3, 'leader', proposed('1:1', wanted), activated('1:1', 2))
    expect(server.effects).toContainEqual({ kind: 'Connect', to: 2 })
    expect(server.effects.some(({ kind }) => kind === 'Notify')).toBe(false)
    // The vote sent to a LOOKING server combines the designated leader's id with this server's state summary (ELEC-8).
    const [reply] = server.receivesVote(4, vote(4), server.peer.round).notified()
    expect(reply?.notification).toMatchObject({ state: 'FOLLOWING', vote: vote(2, '1:1', 1) })
  })

  it('the successor that the old leader named still waits for a quorum of the new configuration (ELEC-12)', () => {
    const wanted = configuration([1, 2, 4])
    const server = serving().receives(3, 'leader', proposed('1:1', wanted), activated('1:1', 1))
    expect(server.peer.role).toMatchObject({ kind: 'Leading', phase: { kind: 'CollectingEpochs' } })
    expect(server.fires('phase.limit').role).toBe('Looking')
  })

  it('RECFG-10: a server that is removed from the configuration keeps following as a non-voter', () => {
    const server = serving().receives(3, 'leader', proposed('1:1', configuration([2, 3])), activated('1:1'))
    expect([server.role, server.configurations()]).toEqual(['Following', 'C 1:1 S 1:1'])
  })

  it('returns to LOOKING when INFORMANDACTIVATE promotes an observer to voter', () => {
    const observer = new Server(1, { ...enabled, voters: [2, 3], observers: [1] })
    for (const id of [2, 3]) observer.receivesVote(id, vote(3, '9:9', 9), 1, id === 3 ? 'LEADING' : 'FOLLOWING')
    observer.connects(3, 'leader').receives(3, 'leader', { type: 'LEADERINFO', epoch: 1 }).syncs()
    observer.receives(3, 'leader', sync('DIFF', '0:0'), newLeader(1, configuration([2, 3], '1:0', [1]))).syncs()
    observer.receives(3, 'leader', upToDate)
    expect([observer.role, observer.configurations()]).toEqual(['Observing', 'C 1:0 S 1:0'])
    const activating = { ...entry('1:1'), configuration: configuration([1, 2, 3], '1:1') }
    observer.receives(3, 'leader', { type: 'INFORMANDACTIVATE', entry: activating, leader: 3 })
    expect([observer.role, observer.configurations()]).toEqual(['Looking', 'C 1:1 S 1:1'])
  })
})

describe('messages that activate no configuration', () => {
  it('does not activate a configuration on the COMMIT of an ordinary transaction', () => {
    const server = serving().receives(3, 'leader', proposal('1:1'), commit('1:1'))
    expect(server.clauses).not.toContain('RECFG-5')
  })

  it('ignores the configuration in NEWLEADER if reconfiguration is disabled', () => {
    const server = promised({})
      .receives(3, 'leader', sync('DIFF', '0:0'), newLeader(1, configuration([1, 3, 4], '1:0')))
      .syncs()
      .receives(3, 'leader', upToDate)
    expect([server.role, server.configurations(), ...server.written()]).toEqual(['Following', 'C 0:0 S 0:0'])
  })
})

describe('RECFG-6: UPTODATE', () => {
  const offered = configuration([1, 2, 3], '1:1')
  const synced = (): Server =>
    promised(enabled)
      .receives(3, 'leader', sync('DIFF', '0:0'), newLeader(1, offered))
      .syncs()
      .receives(3, 'leader', proposed('1:2', configuration([1, 2, 3, 4])))

  it('activates the configuration from NEWLEADER, but not a configuration proposed later', () => {
    const server = promised(enabled)
      .receives(3, 'leader', sync('DIFF', '0:0'), newLeader(1, configuration([1, 2, 3], '1:0')))
      .syncs()
    expect(server.configurations()).toBe('C 0:0 S 1:0')
    server.receives(3, 'leader', proposed('1:1', configuration([1, 2, 3, 4])), upToDate)
    expect(server.configurations()).toBe('C 1:0 S 1:1')
  })

  it('activates a configuration that was committed during synchronization, and disconnects if it removes the leader', () => {
    const server = promised(enabled)
      .receives(3, 'leader', sync('DIFF', '0:0'), newLeader(1, configuration([1, 2, 3], '1:0')))
      .syncs()
    server.receives(3, 'leader', proposed('1:1', configuration([1, 2])), activated('1:1', 2))
    expect(server.configurations()).toBe('C 1:0 S 1:1')
    server.receives(3, 'leader', upToDate)
    expect([server.role, server.configurations(), ...server.delivered()]).toEqual(['Looking', 'C 1:1 S 1:1', '1:1'])
  })

  it('does not activate a pending configuration before UPTODATE', () => {
    const server = synced()
    expect(server.loses(3, 'leader').configurations()).not.toContain('C 1:2')
    expect(following(enabled).configurations()).toBe('C 0:0 S 0:0')
  })
})

describe('RECFG-9: a learner that logs a reconfiguration before UPTODATE', () => {
  it.each([
    ['first stores the configuration from NEWLEADER', configuration([1, 2, 3], '1:0'), ['Configuration', 'Append']],
    ['stores no configuration if NEWLEADER has named the pending one', configuration([1, 2], '1:1'), ['Append']],
    ['stores no configuration if NEWLEADER has named none', undefined, ['Append']],
  ])('%s', (_, offered, writes) => {
    const learner = promised(enabled).receives(3, 'leader', sync('DIFF', '0:0'), newLeader(1, offered)).syncs()
    expect(learner.receives(3, 'leader', proposed('1:1', configuration([1, 2]))).written()).toEqual(writes)
  })

  it('first stores the configuration from NEWLEADER if the proposal has arrived before it', () => {
    const offer = newLeader(1, configuration([1, 2, 3], '1:0'))
    const learner = promised(enabled)
      .receives(3, 'leader', sync('DIFF', '0:0'), proposed('1:1', configuration([1, 2])), offer)
      .syncs()
    expect(learner.written().slice(-2)).toEqual(['Configuration', 'Append'])
  })
})

describe('RECFG-9: a learner that logs an ordinary proposal before UPTODATE', () => {
  it('does not store the configuration from NEWLEADER yet', () => {
    const offered = configuration([1, 2, 3], '1:0')
    const learner = promised(enabled).receives(3, 'leader', sync('DIFF', '0:0'), newLeader(1, offered)).syncs()
    expect(learner.receives(3, 'leader', proposal('1:1')).written()).toEqual(['Append'])
  })
})
