/** Tests the rule for a server whose history is incomplete (ELEC-10), on one core and on ensembles of real cores. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { DurableState } from '../../../src/core/effect.js'
import { isDeclared } from '../../../src/core/election/incomplete.js'
import type { ServerState } from '../../../src/core/message.js'
import type { Vote } from '../../../src/core/vote.js'
import { DAMAGED_EPOCH, EMPTY_EPOCH, MINIMAL_VOTE } from '../../../src/core/vote.js'
import * as Zxids from '../../../src/core/zxid.js'
import { ensembleOf, Network } from '../support/network.js'
import type { Setting } from '../support/server.js'
import { configuration, diskOf, enabled, leaderInfo, Server, vote } from '../support/server.js'
import { cover } from '../../support/cover.js'

type Disk = DurableState<string>

const empty: Disk = { ...diskOf(0, 0), loss: { kind: 'Empty' } }
const declared: Disk = { ...empty, loss: { kind: 'Empty', firstStart: 'Quorum' } }
const neverNew: Disk = { ...empty, loss: { kind: 'Empty', firstStart: 'Never' } }
const damaged: Disk = { ...diskOf(1, 1), loss: { kind: 'Unknown' } }
const asEmpty = (id: number): Vote => vote(id, '0:0', EMPTY_EPOCH)
const asDamaged = (id: number, last = '0:0'): Vote => vote(id, last, DAMAGED_EPOCH)
const untrusted = (leader: number, peerEpoch = 0): Vote => ({ leader, zxid: Zxids.UNTRUSTED, peerEpoch })
const idsUpTo = (count: number): readonly number[] => Array.from({ length: count }, (_, index) => index + 1)

/** Returns server 1 after it has received the votes of servers 2, 3 and so on. */
const informed = (disk: Disk, votes: readonly Vote[], setting: Setting = {}): Server =>
  votes.reduce((server, each, index) => server.receivesVote(index + 2, each), new Server(1, { ...setting, disk }))

const proposalOf = ({ peer: { role } }: Server): Vote | undefined =>
  role.kind === 'Looking' ? role.proposal : undefined

/** Ends the wait for a better vote, and returns the elected server. */
const decide = (server: Server): number | undefined => {
  if (server.role === 'Looking') server.fires('election.finalize')
  const { role } = server.peer
  return 'finalVote' in role ? role.finalVote.vote.leader : undefined
}

describe('ELEC-10.1: abstentions', () => {
  it.each<[string, Disk, Vote]>([
    ['an empty server', { ...empty, acceptedEpoch: 3 }, asEmpty(1)],
    ['a damaged server', { ...diskOf(1, 1, '1:1'), loss: { kind: 'Unknown' } }, asDamaged(1, '1:1')],
    ['a damaged server without data', { ...diskOf(0, 0), loss: { kind: 'Unknown' } }, asDamaged(1)],
  ])('%s abstains, even if all other voters agree', (_, disk, expected) => {
    const server = new Server(1, { disk })
    expect(server.notified().map(({ notification }) => notification.vote)).toEqual([expected, expected])
    expect(server.clauses).toEqual(expect.arrayContaining(['ELEC-1', 'ELEC-10']))
    for (const id of [2, 3]) server.receivesVote(id, vote(3, '9:9', 9), 5)
    expect([proposalOf(server), server.peer.round, decide(server)]).toEqual([expected, 5n, undefined])
  })

  it('a complete server ignores a vote with zxid −1', () => {
    const server = new Server(1).receivesVote(2, untrusted(2, 9))
    expect([proposalOf(server), server.clauses]).toEqual([vote(1), ['ELEC-10']])
  })

  it.each([
    [1, vote(1)],
    [9, MINIMAL_VOTE],
  ])('server %i neither adopts nor counts an abstention', (id, own) => {
    const server = new Server(id, { observers: [9] }).receivesVote(2, asDamaged(2, '9:9')).receivesVote(3, asEmpty(3))
    expect([proposalOf(server), decide(server)]).toEqual([own, undefined])
  })

  it('an incomplete observer abstains, and joins a leader that a quorum follows', () => {
    const server = new Server(9, { observers: [9], disk: empty })
    const winner = vote(3, '1:1', 1)
    for (const id of [2, 3]) server.receivesVote(id, winner)
    expect([proposalOf(server), decide(server)]).toEqual([asEmpty(9), undefined])
    expect(server.receivesVote(3, winner, 1, 'LEADING').role).toBe('Observing')
  })
})

describe('ELEC-10.2: while a server abstains', () => {
  it('an echo of its abstention changes nothing', () => {
    const server = new Server(1, { disk: empty }).receivesVote(2, asEmpty(1), 4)
    expect([server.effects, server.clauses]).toEqual([[], ['ELEC-10']])
  })

  it('a vote for its lost history starts a new round', () => {
    const server = new Server(1, { disk: empty }).receivesVote(2, vote(1, '1:3', 1), 4)
    expect([server.peer.round, proposalOf(server), server.clauses[0]]).toEqual([5n, asEmpty(1), 'ELEC-10'])
  })

  it('a vote for its lost history changes nothing if the next round would wrap around', () => {
    const server = new Server(1, { disk: empty }).receivesVote(2, vote(1, '1:3', 1), 2n ** 63n - 1n)
    expect([server.peer.round, server.effects, server.clauses]).toEqual([1n, [], ['ELEC-10']])
  })
})

describe('ELEC-10.3: the first start', () => {
  it.each<[string, Disk, readonly Vote[], Vote]>([
    ['votes beside empty voters', empty, [asEmpty(2), asEmpty(3)], vote(1)],
    ['adopts a vote that arrived while it abstained', empty, [vote(2), asEmpty(3)], vote(2)],
    ['votes for the highest epoch', empty, [vote(2, '0:0', 4), vote(3, '0:0', 1)], vote(2, '0:0', 4)],
    ['abstains beside a silent voter', empty, [asEmpty(2)], asEmpty(1)],
    ['abstains beside a transaction', empty, [vote(2, '0:1'), asEmpty(3)], asEmpty(1)],
    ['abstains beside damage', empty, [asDamaged(2), asEmpty(3)], asEmpty(1)],
    ['abstains beside zxid −1', empty, [untrusted(2), asEmpty(3)], asEmpty(1)],
    ['abstains if it is never new', neverNew, [vote(2), vote(3)], asEmpty(1)],
    ['votes beside a blank quorum if it is declared', declared, [asEmpty(2)], vote(1)],
    ['abstains alone although it is declared', declared, [], asEmpty(1)],
    ['does not count zxid −1 although it is declared', declared, [untrusted(2)], asEmpty(1)],
    ['abstains if it is damaged', damaged, [vote(2), vote(3)], asDamaged(1)],
  ])('a server %s', (_, disk, votes, expected) => {
    expect(proposalOf(informed(disk, votes))).toEqual(expected)
  })

  it('a sole voter leads if it is empty, but not if it is damaged', () => {
    expect([empty, damaged].map((disk) => decide(new Server(1, { disk, voters: [1] })))).toEqual([1, undefined])
  })

  it('lasts until the end of the round', () => {
    const server = informed(empty, [vote(2), vote(3)]).receivesVote(2, vote(2, '1:1', 1))
    expect(proposalOf(server)).toEqual(vote(2, '1:1', 1))
    expect(proposalOf(server.receivesVote(2, vote(2), 2))).toEqual(asEmpty(1))
    expect(proposalOf(informed(empty, [vote(3), vote(3)]).fires('phase.limit'))).toEqual(asEmpty(1))
  })

  it('ends when a vote for the lost history of this server arrives', () => {
    const server = informed(empty, [asEmpty(2), asEmpty(3)]).receivesVote(2, vote(1, '1:3', 1))
    expect([server.peer.round, proposalOf(server)]).toEqual([2n, asEmpty(1)])
  })

  const looking = (each: Vote) => [each, 'LOOKING'] as const
  const fromAll = (each: Vote, state: ServerState) => idsUpTo(4).map(() => [each, state] as const)
  const [leading, follower] = [
    [vote(2, '0:0', 1), 'LEADING'],
    [vote(2, '0:0', 1), 'FOLLOWING'],
  ] as const

  it.each<[string, readonly (readonly [Vote, ServerState])[], number | undefined]>([
    ['bootstraps when all voters are empty', fromAll(vote(5), 'LOOKING'), 5],
    ['waits for the last voter', fromAll(vote(4), 'LOOKING').slice(1), undefined],
    ['joins an established leader', [leading, follower, follower], 2],
    [
      'waits while a smaller ensemble serves',
      [leading, ...[vote(3, '0:0', 1), vote(3, '0:0', 1), vote(5)].map(looking)],
      undefined,
    ],
    ['does not resume its former leadership', fromAll(vote(1, '0:0', 1), 'FOLLOWING'), undefined],
    ['ignores votes for its lost data', fromAll(vote(1, '0:0', 1), 'LOOKING'), undefined],
  ])('in an ensemble of five, an empty server %s', (_, notifications, leader) => {
    const server = new Server(1, { disk: empty, voters: idsUpTo(5) })
    for (const [index, [each, state]] of notifications.entries()) server.receivesVote(index + 2, each, 1, state)
    expect(decide(server)).toBe(leader)
  })

  it('cites the rule when it refuses to lead its former followers', () => {
    const server = new Server(1, { disk: empty }).receivesVote(2, vote(1, '0:0', 1), 1, 'FOLLOWING')
    expect(server.clauses).toEqual(['ELEC-6', 'ELEC-10'])
  })
})

describe('ELEC-10.3: withdrawing a declaration', () => {
  const withData = vote(3, '1:1', 1)

  it.each<[string, Vote, number, ServerState]>([
    ['a transaction', withData, 1, 'LOOKING'],
    ['a transaction in an earlier round', withData, 0, 'LOOKING'],
    ['damage', asDamaged(3), 1, 'LOOKING'],
    ['an established leader with a blank vote', vote(3, '0:0', 1), 7, 'LEADING'],
  ])('a server withdraws permanently after a report of %s', (_, reported, round, state) => {
    const server = new Server(1, { disk: declared }).receivesVote(3, reported, round, state)
    expect([isDeclared(server.peer), server.clauses[0]]).toEqual([false, 'ELEC-10'])
    expect(proposalOf(server.receivesVote(2, vote(2), 9))).toEqual(asEmpty(1))
  })

  it.each<[string, number, Vote, ServerState]>([
    ['zxid −1', 3, untrusted(3), 'LOOKING'],
    ['a placeholder vote', 3, MINIMAL_VOTE, 'LOOKING'],
    ['an epoch without transactions', 3, vote(3, '0:0', 2), 'LOOKING'],
    ['a leader whose epoch it has promised', 3, vote(3, '0:0', 1), 'LEADING'],
    ['a transaction from an observer', 9, withData, 'LOOKING'],
  ])('a server stays declared after a report of %s', (_, from, reported, state) => {
    const server = new Server(1, { disk: { ...declared, acceptedEpoch: 1 }, observers: [9] })
    expect(isDeclared(server.receivesVote(from, reported, 1, state).peer)).toBe(true)
  })

  it.each([
    ['Looking', 2],
    ['Following', 2],
    ['Leading', 1],
  ])('a %s server replaces its vote with an abstention in a new round', (role, candidate) => {
    const server = informed(declared, [asEmpty(2)]).receivesVote(2, vote(candidate))
    if (role !== 'Looking') decide(server)
    expect(server.role).toBe(role)
    const notification = { state: 'LOOKING', vote: asEmpty(1), round: 2n }
    expect(server.receivesVote(3, withData).notified()).toMatchObject([{ notification }, { notification }])
    expect(decide(server)).toBeUndefined()
  })
})

describe('RECFG-9: a first start with reconfiguration', () => {
  it.each([
    ['begins if all founders list the same voters', empty, [2, 3], [3, 2, 1], vote(1)],
    ['waits if the others list fewer voters', empty, [2, 3], [2, 3], asEmpty(1)],
    ['waits if the others list more voters', empty, [2, 3], [1, 2, 3, 4], asEmpty(1)],
    ['needs all founders although it is declared', declared, [2], [1, 2, 3], asEmpty(1)],
  ])('%s', (_, disk, senders, listed, expected) => {
    const server = new Server(1, { ...enabled, disk })
    for (const id of senders) server.receivesVote(id, asEmpty(id), 1, 'LOOKING', configuration(listed))
    expect(proposalOf(server)).toEqual(expected)
  })

  it('does not begin because a hint names this server as the only voter', () => {
    const server = new Server(1, { ...enabled, disk: empty })
    expect(decide(server.receivesVote(2, vote(2, '0:0', 1), 1, 'LOOKING', configuration([1], '1:1')))).toBeUndefined()
  })
})

describe('ELEC-10.4: ACKEPOCH', () => {
  it.each<[string, Disk, readonly Vote[], Zxids.Zxid]>([
    ['counts in a first start', empty, [vote(2), vote(3, '0:0', 1)], Zxids.ZERO],
    [
      'does not count if another voter has reported a higher epoch',
      empty,
      [vote(2, '0:0', 5), vote(3)],
      Zxids.UNTRUSTED,
    ],
    ['does not count outside a first start', empty, [], Zxids.UNTRUSTED],
    ['does not count after damage', damaged, [vote(2), vote(3)], Zxids.UNTRUSTED],
  ])('%s', (_, disk, votes, lastZxid) => {
    const voted = vote(3, '0:0', 1)
    const server = informed(disk, votes).receivesVote(2, voted, 4, 'FOLLOWING').receivesVote(3, voted, 4, 'LEADING')
    const { effects } = server.connects(3, 'leader').receives(3, 'leader', leaderInfo(2)).syncs()
    expect(effects).toMatchObject([{ message: { type: 'ACKEPOCH', currentEpoch: 0, lastZxid } }])
  })
})

/** Starts one real core per disk. The refinement check is off, because it starts from empty disks. */
const ensembleWith = (disks: readonly Disk[], running = disks.length): Network => {
  const ids = idsUpTo(disks.length)
  const network = new Network(ensembleOf(ids))
  network.hooks = undefined
  for (const [index, disk] of disks.entries()) network.node(index + 1).disk = disk
  return network.start(...idsUpTo(running))
}

/** Returns the transactions that the server has delivered, without those that only let a voter pass the fence. */
const writesAt = (network: Network, id: number) => network.deliveredBy(id).filter((each) => each !== 'fresh')

const rolesIn = ({ nodes }: Network): readonly string[] => [...nodes.values()].map(({ peer }) => peer.role.kind)

/** Delivers packets in the given order, without any wait for a better vote. Then lets the election finish. */
const electInOrder = (network: Network, order: readonly number[]): Network => {
  for (const choice of order) {
    network.deliver((count) => choice % count)
    for (const [id, { timers }] of network.nodes)
      if (timers.has('election.finalize')) network.fire(id, 'election.finalize')
  }
  network.elect()
  // A hasty decision can leave a server with a candidate that never leads.
  for (let attempt = 0; attempt < 5 && !network.isServing(); attempt += 1) {
    for (const [id, { timers }] of network.nodes) if (timers.has('phase.limit')) network.fire(id, 'phase.limit')
    network.elect()
  }
  return network
}

/** Returns whether the server has finished its election, but does not serve yet. */
const isSynchronizing = (network: Network, id: number): boolean => {
  const peer = network.nodes.get(id)?.peer
  return peer !== undefined && 'finalVote' in peer.role && peer.service.kind === 'NotServing'
}

/** Like `electInOrder`. Returns whether some server had the votes of a quorum before the first vote of `holder`. */
const electWithLateVotes = (network: Network, order: readonly number[], holder: number): boolean => {
  const { step } = network
  const senders = new Map([...network.nodes.keys()].map((id) => [id, new Set([id])]))
  network.step = (config, peer, event) => {
    if (event.kind === 'Notified') senders.get(peer.self)?.add(event.from)
    return step(config, peer, event)
  }
  electInOrder(network, order)
  return [...senders.values()].some((inOrder) => [...inOrder].indexOf(holder) > senders.size / 2)
}

describe('ELEC-10 in an ensemble', () => {
  const orders = fc.array(fc.nat(), { maxLength: 100, size: 'max' })
  const runs = { numRuns: 40 }

  it('bootstraps in any message order', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 5 }), orders, (count, order) => {
        const network = electInOrder(ensembleWith(idsUpTo(count).map(() => empty)), order)
        expect(network.isServing()).toBe(true)
        expect([...network.nodes.values()].filter(({ disk }) => disk.loss !== undefined)).toEqual([])
      }),
      runs,
    )
  })

  it('keeps the only copy of a transaction while a minority is empty, however late its votes arrive', async () => {
    const classify = cover({ hasLateVote: 30 })
    await fc.assert(
      fc.property(fc.constantFrom(3, 5, 7), fc.nat(), orders, (count, shift, order) => {
        // A quorum has acknowledged 1:1, and all of its members but one are wiped.
        const diskAt = (place: number): Disk =>
          place === 0 ? diskOf(1, 1, '1:1') : place <= count / 2 ? empty : diskOf(1, 1)
        const network = ensembleWith(idsUpTo(count).map((id) => diskAt((id + shift) % count)))
        classify({ hasLateVote: electWithLateVotes(network, order, count - (shift % count)) })
        for (const id of idsUpTo(count)) expect(writesAt(network, id)).toEqual(['1:1'])
      }),
      runs,
    )
  })

  it('waits while a quorum is empty beside a complete server, however late its votes arrive', {
    tags: 'gate',
  }, async () => {
    const classify = cover({ hasLateVote: 20 })
    await fc.assert(
      fc.property(fc.constantFrom(3, 5, 7), fc.nat(), orders, (count, index, order) => {
        const disks = idsUpTo(count).map((id) => (id === 1 + (index % count) ? diskOf(1, 1, '1:1') : empty))
        const network = ensembleWith(disks)
        classify({ hasLateVote: electWithLateVotes(network, order, 1 + (index % count)) })
        expect(new Set(rolesIn(network))).toEqual(new Set(['Looking']))
      }),
      { numRuns: 10 },
    )
  })

  it('waits if two of three voters are damaged', () => {
    const network = ensembleWith([damaged, damaged, diskOf(1, 1, '1:1')])
    expect(rolesIn(network.elect())).toEqual(['Looking', 'Looking', 'Looking'])
  })

  it('elects the data among complete voters that have never adopted an epoch', async () => {
    await fc.assert(
      fc.property(fc.constantFrom(empty, damaged), orders, (third, order) => {
        const network = electInOrder(ensembleWith([diskOf(0, 0, '0:1'), diskOf(0, 0), third]), order)
        for (const id of idsUpTo(3)) expect(writesAt(network, id)).toEqual(['0:1'])
      }),
      runs,
    )
  })

  it.each<[string, readonly Disk[], number | undefined]>([
    ['elect a leader if all three are declared', [declared, declared, declared], 3],
    ['wait if only two are declared', [declared, declared, empty], undefined],
  ])('three of five new voters %s', (_, disks, leader) => {
    expect(
      ensembleWith([...disks, empty, empty], 3)
        .elect()
        .leader(),
    ).toBe(leader)
  })

  it('a declared quorum completes a first start despite crashes and late voters of any kind', async () => {
    const classify = cover({ hasCrashDuringSync: 20 })
    const voting = fc.constantFrom(declared, declared, diskOf(0, 0))
    const late = fc.constantFrom(declared, empty, neverNew, diskOf(0, 0))
    const restarts = fc.array(fc.tuple(orders, fc.subarray([1, 2, 3, 4, 5])), { maxLength: 4 })
    await fc.assert(
      fc.property(fc.tuple(voting, voting, voting, late, late), restarts, (disks, rounds) => {
        const network = ensembleWith(disks, 3)
        let hasCrashDuringSync = false
        for (const [order, victims] of rounds) {
          for (const choice of order) {
            const id = 1 + (choice % disks.length)
            network.deliver((channels) => choice % channels)
            network.sync(id, 1)
            if (network.node(id).timers.has('election.finalize')) network.fire(id, 'election.finalize')
          }
          hasCrashDuringSync ||= victims.some((id) => isSynchronizing(network, id))
          for (const id of victims) network.crash(id).start(id)
        }
        classify({ hasCrashDuringSync })
        expect(electInOrder(network, []).isServing()).toBe(true)
      }),
      runs,
    )
  })

  it('completes a first start after any servers crash at any point', async () => {
    const classify = cover({ hasCrashDuringSync: 10 })
    const crashes = fc.array(fc.tuple(orders, fc.subarray([1, 2, 3, 4, 5])), { minLength: 1, maxLength: 3 })
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 5 }), crashes, fc.nat(5), (count, rounds, voting) => {
        // The first servers vote at once, as empty Apache ZooKeeper servers do.
        const network = ensembleWith(idsUpTo(count).map((id) => (id < voting ? diskOf(0, 0) : empty)))
        let hasCrashDuringSync = false
        for (const [order, victims] of rounds) {
          for (const choice of order) {
            network.deliver((channels) => choice % channels)
            const id = 1 + (choice % count)
            network.sync(id, 1)
            if (choice % 7 === 0 && network.node(id).timers.has('election.finalize'))
              network.fire(id, 'election.finalize')
          }
          hasCrashDuringSync ||= victims.some((id) => isSynchronizing(network, id))
          for (const id of victims) if (id <= count) network.crash(id).start(id)
        }
        classify({ hasCrashDuringSync })
        expect(electInOrder(network, []).isServing()).toBe(true)
      }),
      runs,
    )
  })
})
