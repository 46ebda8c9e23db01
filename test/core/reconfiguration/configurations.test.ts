/** Tests of configurations during recovery and leader election (RECFG-4, 7, 9, 10). */
import { describe, expect, it } from 'vitest'
import type { Configuration } from '../../../src/core/configuration.js'
import type { Entry, Notification, ServerState } from '../../../src/core/message.js'
import { learnerRoleOf } from '../../../src/core/membership.js'
import * as Reconfigurations from '../../../src/core/known-configurations.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Vote } from '../../../src/core/vote.js'
import {
  configuration,
  enabled,
  diskOf,
  entry,
  followerInfo,
  following,
  Server,
  vote,
  weightless,
  z,
} from '../support/server.js'

const reconfig = (zxid: string, voters: readonly number[]): Entry<string> => ({
  ...entry(zxid),
  configuration: configuration(voters, zxid),
})
const notificationOf = (
  advertised: Configuration,
  voted: Vote,
  round = 1,
  state: ServerState = 'LOOKING',
): Notification => ({
  state,
  vote: voted,
  round: BigInt(round),
  configurationVersion: advertised.version,
  configuration: advertised,
})
const notify = (server: Server, from: number, notification: Notification): Server =>
  server.on({ kind: 'Notified', from, notification })

describe('RECFG-4: recovery', () => {
  const disk = {
    ...diskOf(1, 1),
    entries: Sequences.fromArray([entry('1:1'), reconfig('1:2', [1, 2, 4]), entry('1:3')]),
  }
  const twice = { ...disk, entries: Sequences.appendAll([reconfig('1:4', [1, 5])])(disk.entries) }

  it('recovers a pending configuration from the log', () => {
    expect(new Server(1, { ...enabled, disk }).configurations()).toBe('C 0:0 S 1:2')
  })

  it('treats the first of two logged reconfigurations as committed', () => {
    expect(new Server(1, { ...enabled, disk: twice }).configurations()).toBe('C 1:2 S 1:4')
  })

  it('prefers the stored configuration to older ones in the log', () => {
    const stored = (version: string): string =>
      new Server(1, { ...enabled, disk: { ...twice, configuration: configuration([1, 2], version) } }).configurations()
    expect(stored('1:2')).toBe('C 1:2 S 1:4')
    expect(stored('1:4')).toBe('C 1:4 S 1:4')
    expect(stored('2:7')).toBe('C 2:7 S 2:7')
  })

  it('prefers the static configuration if it is newer', () => {
    const ensemble = configuration([1, 2, 3], '5:5')
    const server = new Server(1, { ...enabled, ensemble, disk: { configuration: configuration([1], '4:4') } })
    expect(server.configurations()).toBe('C 5:5 S 5:5')
  })

  it('ignores stored and logged configurations if reconfiguration is disabled', () => {
    const server = new Server(1, { disk: { ...twice, configuration: configuration([1], '4:4') } })
    expect(server.configurations()).toBe('C 0:0 S 0:0')
  })

  it('notifies the voters of both configurations and requires both quorums (RECFG-7)', () => {
    const server = new Server(1, { ...enabled, disk })
    expect(server.notified().map(({ to }) => to)).toEqual([2, 3, 4])
    const { role, round } = server.peer
    if (role.kind !== 'Looking') throw new Error('not looking')
    server.receivesVote(3, role.proposal, round).fires('election.finalize')
    expect(server.role).toBe('Looking')
    expect(server.receivesVote(4, role.proposal, round).fires('election.finalize').role).toBe('Leading')
  })
})

describe('RECFG-7: a LOOKING server', () => {
  const newer = configuration([1, 2, 4], '3:1')

  it('advertises its committed configuration if reconfiguration is enabled', () => {
    const [advertised] = new Server(1, { ...enabled, disk: { configuration: newer } }).notified()
    expect(advertised?.notification).toMatchObject({
      configurationVersion: z('3:1'),
      configuration: { version: z('3:1') },
    })
    expect(new Server(1).notified()[0]?.notification).not.toHaveProperty('configuration')
  })

  it('adopts a newer configuration from any known member and restarts the election', () => {
    for (const from of [2, 9]) {
      const ensemble = configuration([1, 2, 3], '0:0', [9])
      const server = notify(new Server(1, { ...enabled, ensemble }), from, notificationOf(newer, vote(2)))
      expect([server.configurations(), server.peer.round, ...server.written()]).toEqual([
        'C 3:1 S 3:1',
        2n,
        'Configuration',
      ])
      expect(server.notified().map(({ to }) => to)).toEqual([2, 4])
    }
  })

  it('cites RECFG-7 when it adopts a configuration', () => {
    expect(notify(new Server(1, enabled), 2, notificationOf(newer, vote(2))).clauses).toContain('RECFG-7')
    expect(
      notify(new Server(1, enabled), 2, notificationOf(configuration([1, 2, 3], '3:1'), vote(2))).clauses,
    ).toContain('RECFG-7')
  })

  it('does not restart the election if the quorums are unchanged', () => {
    const server = notify(new Server(1, enabled), 2, notificationOf(configuration([3, 1, 2], '3:1'), vote(2)))
    expect([server.configurations(), server.peer.round]).toEqual(['C 3:1 S 3:1', 1n])
  })

  it('ignores a configuration if it is not newer or reconfiguration is disabled', () => {
    const known = new Server(1, { ...enabled, disk: { configuration: newer } })
    expect(
      notify(known, 2, notificationOf(configuration([1, 9], '3:1'), vote(2))).peer.configuration.committed,
    ).toEqual(newer)
    const disabled = notify(new Server(1), 2, notificationOf(newer, vote(2)))
    expect([disabled.configurations(), disabled.peer.round]).toEqual(['C 0:0 S 0:0', 1n])
  })

  it('keeps waiting learners connected when it restarts the election', () => {
    const server = new Server(1, enabled).connects(2, 'learner').receives(2, 'learner', followerInfo(0))
    notify(server, 2, notificationOf(newer, vote(2)))
    expect(server.peer.role.kind === 'Looking' ? [...server.peer.role.waiting.keys()] : []).toEqual([2])
    expect(server.closed()).toEqual([])
  })

  it('ignores configurations in notifications once it has a leader', () => {
    const server = new Server(1, enabled)
      .receivesVote(3, vote(3, '9:9', 9))
      .receivesVote(2, vote(3, '9:9', 9))
      .fires('election.finalize')
    expect(server.role).toBe('Following')
    expect(notify(server, 2, notificationOf(newer, vote(2), 2)).configurations()).toBe('C 0:0 S 0:0')
  })
})

describe('RECFG-7: unknown candidates', () => {
  const disk = { ...diskOf(1, 1), entries: Sequences.fromArray([reconfig('1:1', [1, 4])]) }
  const offer = vote(4, '1:5', 1)

  it('when a voter names an unknown candidate, votes for that candidate and notifies it', () => {
    const server = new Server(1, enabled).receivesVote(2, offer)
    expect(server.notified().map(({ to, notification }) => [to, notification.vote.leader])).toEqual([
      [2, 4],
      [3, 4],
      [4, 4],
    ])
    expect(new Server(1).receivesVote(2, offer).notified()).toEqual([])
  })

  it('a non-voter notifies only the voters, because its placeholder vote names no candidate', () => {
    expect(new Server(9, enabled).notified().map(({ to }) => to)).toEqual([1, 2, 3])
  })

  it('ignores a FOLLOWING notification that names an unknown leader (ELEC-9)', () => {
    const server = notify(
      new Server(1, enabled),
      2,
      notificationOf(configuration([1, 2, 3]), vote(9, '9:9', 9), 1, 'FOLLOWING'),
    )
    expect(server.peer.role).toMatchObject({
      kind: 'Looking',
      outOfElection: new Map(),
      received: new Map([[1, expect.anything()]]),
    })
  })

  it('does not adopt a vote in which an unknown server proposes itself', () => {
    expect(
      new Server(1, enabled)
        .receivesVote(4, offer)
        .notified()
        .map(({ notification }) => notification.vote.leader),
    ).toEqual([1])
  })

  it('joins the election round of a new voter even if that voter still sends a placeholder vote', () => {
    const minimal = new Server(9, enabled).notified()[0]?.notification
    if (minimal === undefined) throw new Error('no notification was sent')
    expect(notify(new Server(1, { ...enabled, disk }), 4, { ...minimal, round: 7n }).peer.round).toBe(7n)
    expect(notify(new Server(1), 2, { ...minimal, round: 7n }).peer.round).toBe(1n)
  })

  it('waits for a better vote even if all known voters agree', () => {
    const all = (setting: object): Server => {
      const server = new Server(1, setting)
      return server.receivesVote(2, vote(3, '9:9', 9)).receivesVote(3, vote(3, '9:9', 9))
    }
    expect([all({}).role, all(enabled).role]).toEqual(['Following', 'Looking'])
    expect(new Server(1, { ...enabled, voters: [1] }).role).toBe('Leading')
  })
})

describe('RECFG-7: notifications from non-members', () => {
  const repliesTo = (server: Server, from: number, notification: Notification): boolean =>
    notify(server, from, notification)
      .notified()
      .some(({ to }) => to === from)
  const same = configuration([1, 2, 3])

  it('replies to a non-member unless the reply could start an endless exchange', () => {
    expect(repliesTo(new Server(1, enabled), 9, notificationOf(same, vote(9)))).toBe(true)
    expect(repliesTo(new Server(1, enabled), 9, notificationOf(same, vote(9), 5))).toBe(false)
    expect(repliesTo(new Server(1), 9, notificationOf(same, vote(9), 5))).toBe(true)
    expect(repliesTo(new Server(8, enabled), 9, notificationOf(same, vote(9)))).toBe(false)
    expect(
      repliesTo(new Server(1, enabled).receivesVote(2, vote(9, '9:9', 9)), 9, notificationOf(same, vote(9, '9:9', 9))),
    ).toBe(false)
  })

  it('always replies once the election has ended', () => {
    expect(repliesTo(following(enabled), 9, notificationOf(same, vote(9), 5))).toBe(true)
  })

  it('always replies if the sender has an older configuration', () => {
    const newer = new Server(8, { ...enabled, disk: { configuration: configuration([1, 2], '3:1') } })
    expect(repliesTo(newer, 9, notificationOf(same, vote(9), 5))).toBe(true)
  })

  it('does not reply to a sender that has a leader', () => {
    const newer = new Server(1, { ...enabled, disk: { configuration: configuration([1, 2, 3], '3:1') } })
    expect(repliesTo(newer, 9, notificationOf(same, vote(9), 1, 'FOLLOWING'))).toBe(false)
  })
})

describe('RECFG-7: weights', () => {
  it('does not adopt a known candidate of weight 0 (QUO-2)', () => {
    const server = new Server(1, { ...enabled, ensemble: weightless }).receivesVote(2, vote(3, '9:9', 9))
    expect(server.peer.role).toMatchObject({ proposal: vote(1) })
  })
})

describe('RECFG-10: joining', () => {
  const lead = (server: Server, ...ids: readonly number[]): Server => {
    for (const id of ids) server.receivesVote(id, vote(3, '1:1', 1), 4, id === 3 ? 'LEADING' : 'FOLLOWING')
    return server
  }

  it('a non-member joins as a follower, and a configured observer joins as an observer', () => {
    const observing = { ...enabled, voters: [1, 2, 3], observers: [9] }
    expect(lead(new Server(9, enabled), 2, 3).role).toBe('Following')
    expect(lead(new Server(9, observing), 2, 3).role).toBe('Observing')
    expect(lead(new Server(9), 2, 3).role).toBe('Observing')
  })

  it('cites RECFG-10 only when the joining server is a non-member', () => {
    const reasons = (server: Server): boolean => lead(server, 2, 3).clauses.includes('RECFG-10')
    expect(reasons(new Server(9, enabled))).toBe(true)
    expect(reasons(new Server(1, enabled))).toBe(false)
    expect(reasons(new Server(9, { ...enabled, voters: [1, 2, 3], observers: [9] }))).toBe(false)
  })

  it('joins an established leader if a quorum of either configuration names that leader', () => {
    const disk = { ...diskOf(1, 1), entries: Sequences.fromArray([reconfig('1:1', [7, 8, 9])]) }
    expect(lead(new Server(9, { ...enabled, disk }), 2, 3).role).toBe('Following')
    expect(lead(new Server(9, { ...enabled, disk }), 3, 7).role).toBe('Looking')
  })
})

describe('comparing configuration versions', () => {
  const [older, newer] = [configuration([1], '1:1'), configuration([2], '1:2')]

  it('returns the newer configuration and ignores undefined arguments', () => {
    expect([Reconfigurations.newest(older, newer), Reconfigurations.newest(newer, older)]).toEqual([newer, newer])
    expect([Reconfigurations.newest(older, undefined), Reconfigurations.newest(undefined, newer)]).toEqual([
      older,
      newer,
    ])
    expect(Reconfigurations.newest(undefined, undefined)).toBeUndefined()
  })

  it('a configuration received in NEWLEADER stays uncommitted when its log entry arrives', () => {
    const { config } = new Server(1, enabled)
    const seen = { committed: older, lastSeen: newer }
    expect(Reconfigurations.afterLogging(config, seen, reconfig('1:2', [2]))).toBe(seen)
  })
})

describe('OBS-3: the role of a learner', () => {
  const roleFor = (committed: Configuration, lastSeen: Configuration): string => {
    const { config, peer } = new Server(1, enabled)
    return learnerRoleOf(config, { ...peer, configuration: { committed, lastSeen } })
  }
  const [voting, observing] = [configuration([1, 2], '1:1'), configuration([2], '1:2', [1])]

  it('a learner is a follower if it is a voter in either configuration', () => {
    expect(roleFor(voting, observing)).toBe('Following')
    expect(roleFor({ ...observing, version: z('1:0') }, voting)).toBe('Following')
    expect(roleFor(observing, observing)).toBe('Observing')
  })
})

describe('RECFG-9: the first version', () => {
  const { config } = new Server(1, enabled)
  const zero = { committed: config.ensemble, lastSeen: config.ensemble }

  it('assigns a first version only to an unversioned static configuration', () => {
    expect(Reconfigurations.withFirstVersion(config, zero, 7).lastSeen.version).toEqual(z('7:0'))
    const unfinished = { ...zero, lastSeen: configuration([1], '1:1') }
    expect(Reconfigurations.withFirstVersion(config, unfinished, 7)).toBe(unfinished)
    expect(Reconfigurations.withFirstVersion(new Server(1).config, zero, 7)).toBe(zero)
  })
})
