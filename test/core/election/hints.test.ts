/** Tests elections among servers that have logged different configurations (RECFG-7, ELEC-9). */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as Votes from '../../../src/core/vote.js'
import { ensembleOf, Network } from '../support/network.js'
import { holds } from '../support/property.js'
import { change, diskWith, FIRST, foundingFollower } from '../support/reconfiguration.js'
import { configuration, enabled, Server, vote, weightless } from '../support/server.js'

const OWN = configuration([1, 2, 3], '1:2', [8])
const NEWER = configuration([2, 3, 4, 5, 6], '1:7')

/** Returns a LOOKING server. Its history has the observer 8, and only its zoo.cfg lists server 7. */
const looking = (self = 1): Server => new Server(self, { ...enabled, voters: [1, 2, 3, 7], disk: diskWith(OWN) })
const best = (id: number) => vote(id, '9:9', 9)
const recipients = (server: Server): readonly number[] => server.notified().map(({ to }) => to)

/** Returns whether the server records a vote in which the sender proposes itself. */
const counts = (server: Server, from: number): boolean => {
  const { role } = server.receivesVote(from, best(from), server.peer.round).peer
  return role.kind !== 'Looking' || role.received.has(from)
}

describe('the senders that count', () => {
  it.each([
    ['a non-member', 9],
    ['a server that only zoo.cfg lists', 7],
    ['an observer', 8],
  ])('%s neither votes nor vouches for itself', (_, from) => {
    const server = looking()
    const before = server.peer
    for (const state of ['LOOKING', 'FOLLOWING', 'LEADING'] as const)
      expect(server.receivesVote(from, best(from), 5, state, configuration([from], '9:9')).peer).toBe(before)
  })

  it('a voter vouches for the voters in its hint until the election ends', () => {
    const server = looking().receivesVote(2, vote(2), 1, 'LOOKING', configuration([1, 2, 3, 4], '1:3', [5]))
    expect([recipients(server), server.clauses[0]]).toEqual([[4], 'RECFG-7'])
    expect([counts(server, 5), counts(server, 4)]).toEqual([false, true])
    server.receivesVote(2, best(4)).fires('election.finalize').fires('phase.limit')
    expect([server.peer.round, counts(server, 4), server.configurations()]).toEqual([2n, false, 'C 1:2 S 1:2'])
  })

  it('a voter vouches for its candidate', () => {
    const server = looking().receivesVote(2, best(4))
    expect([recipients(server), counts(server, 4)]).toEqual([[2, 3, 4], true])
  })

  it.each([
    ['comes from a zoo.cfg', looking, best(2), '0:0'],
    ['is older than the committed configuration', looking, best(2), '1:1'],
    ['comes from the zoo.cfg of a losing founder', () => new Server(3, enabled), vote(2), '0:0'],
    ['reaches a server without reconfiguration', () => new Server(1), best(2), '1:3'],
  ])('a hint vouches for no server if it %s', (_, start, voted, version) => {
    const server = start().receivesVote(2, voted, 1, 'LOOKING', configuration([1, 2, 3, 4], version))
    expect(counts(server, 4)).toBe(false)
  })

  it('the placeholder vote of a new voter starts a later round', () => {
    expect(looking().receivesVote(2, Votes.MINIMAL_VOTE, 7).peer.round).toBe(7n)
  })
})

describe('a LOOKING server', () => {
  it("does not count by another server's zoo.cfg before its own history names the voters", () => {
    expect(new Server(1, enabled).receivesVote(2, best(2), 1, 'LEADING', configuration([2], '0:0')).role).toBe(
      'Looking',
    )
  })

  it.each(['0:0', '1:1', '1:2'])('does not follow a wiped voter that leads alone under version %s', (version) => {
    const server = new Server(1, { ...enabled, disk: diskWith(FIRST, change('1:2', [1, 2, 3, 4])) })
    expect(server.receivesVote(2, best(2), 1, 'LEADING', configuration([2], version)).role).toBe('Looking')
  })

  it('stands while its removal is pending, and needs a quorum of the new voters', () => {
    const server = new Server(1, { ...enabled, disk: diskWith(FIRST, change('1:2', [2, 3])) })
    const own = vote(1, '1:2', 1)
    expect(server.notified()[0]?.notification).toMatchObject({ vote: own, configuration: configuration([2, 3], '1:2') })
    expect([2, 3].map((id) => server.receivesVote(id, own).fires('election.finalize').role)).toEqual([
      'Looking',
      'Leading',
    ])
  })

  it("counts a vote in its candidate's configuration, and passes that hint on", () => {
    const server = looking().receivesVote(2, best(4), 1, 'LOOKING', NEWER)
    expect(server.notified().at(-1)?.notification).toMatchObject({ vote: best(4), configuration: NEWER })
    const roleAfter = (id: number) =>
      server.receivesVote(id, best(4), 1, 'LOOKING', NEWER).fires('election.finalize').role
    expect([3, 4].map(roleAfter)).toEqual(['Looking', 'Following'])
  })

  it("joins an unknown leader once a quorum of the leader's voters follows it", () => {
    const server = looking()
    const roleAfter = (id: number) =>
      server.receivesVote(id, best(4), 6, id === 4 ? 'LEADING' : 'FOLLOWING', NEWER).role
    expect([2, 4, 5].map(roleAfter)).toEqual(['Looking', 'Looking', 'Following'])
    expect(server.configurations()).toBe('C 1:2 S 1:2')
  })

  it('does not notify itself when a hint makes it a voter', () => {
    const server = looking(8).receivesVote(2, vote(2), 1, 'LOOKING', configuration([1, 2, 3, 8], '1:3'))
    expect(recipients(server)).toEqual([1, 2, 3])
  })

  it('does not elect the placeholder, even if a quorum sends it', () => {
    const server = looking(8).receivesVote(1, Votes.MINIMAL_VOTE).receivesVote(2, Votes.MINIMAL_VOTE)
    expect(server.peer.role).toMatchObject({ kind: 'Looking', finalizing: false })
  })

  it('decides at once if all voters agree', () => {
    expect(looking().receivesVote(2, best(3)).receivesVote(3, best(3)).role).toBe('Following')
  })

  it('does not adopt a candidate of weight 0 (QUO-2)', () => {
    const server = new Server(1, { ...enabled, ensemble: weightless }).receivesVote(2, best(3))
    expect(server.peer.role).toMatchObject({ proposal: vote(1) })
  })

  it('starts no epoch after a forged hint has elected it', () => {
    const server = looking().receivesVote(2, best(1), 1, 'LOOKING', configuration([1], '9:9'))
    expect([server.phase, server.peer.acceptedEpoch]).toEqual(['CollectingEpochs', 1])
  })
})

describe('ELEC-11.1: at the first resend after 5 s, a server', () => {
  const adopt = (server: Server, from = 2) => server.receivesVote(from, best(4), 1, 'LOOKING', NEWER)

  it.each([
    ['drops a candidate whose other voters do not agree', adopt, 2n, 1],
    ['keeps that candidate if they have just agreed', (server: Server) => [2, 3, 4].reduce(adopt, server), 1n, 4],
    ['keeps its round without a hint', (server: Server) => server, 1n, 1],
  ])('%s', (_, inform, round, leader) => {
    const server = inform(looking())
    expect([1, 2, 3, 4, 5].map(() => server.fires('election.resend').peer.round)).toEqual([1n, 1n, 1n, 1n, round])
    expect(server.peer.role).toMatchObject({ proposal: { leader } })
    expect(server.clauses).toContain('ELEC-11')
  })
})

describe('replies', () => {
  it.each([
    ['gets a vote that it will count', looking, 1, 'LOOKING', [9]],
    ['gets no vote from an earlier round', looking, 5, 'LOOKING', []],
    ['gets no vote from a server outside its hint', () => looking(8), 1, 'LOOKING', []],
    ['gets no vote if it has a leader', looking, 1, 'FOLLOWING', []],
    ['always gets the result of an election', foundingFollower, 5, 'LOOKING', [9]],
  ] as const)('a non-member %s', (_, start, round, state, expected) => {
    expect(recipients(start().receivesVote(9, vote(9), round, state, OWN))).toEqual(expected)
  })

  it('end, whichever configurations and rounds the servers have', async () => {
    const ids = [1, 2, 3, 4]
    const voters = fc.subarray(ids, { minLength: 1 })
    const servers = fc.record({
      voters,
      version: fc.constantFrom('0:0', '1:1', '1:2'),
      pending: fc.option(voters),
      round: fc.bigInt(1n, 3n),
    })
    const becomesIdle = fc.property(fc.array(servers, { minLength: 4, maxLength: 4 }), (drawn) => {
      const network = new Network(ensembleOf(ids), enabled)
      network.autoSync = false
      for (const [index, { voters, version, pending, round }] of drawn.entries()) {
        const node = network.node(index + 1)
        node.disk = diskWith(configuration(voters, version), ...(pending === null ? [] : [change('1:3', pending)]))
        network.start(index + 1)
        node.peer = { ...node.peer, round }
      }
      for (const timer of ['election.resend', 'election.finalize', 'election.resend'] as const)
        for (const id of ids) network.fire(id, timer).settle()
    })
    await holds(becomesIdle, 300)
  })
})
