/** Tests the rule for a server whose history is incomplete (ELEC-10), on one core and on ensembles of real cores. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { DurableState } from '../../../src/core/effect.js'
import { canSupport, requirementOf } from '../../../src/core/election/incomplete.js'
import type { ServerState } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Vote } from '../../../src/core/vote.js'
import { MINIMAL_VOTE } from '../../../src/core/vote.js'
import * as Zxids from '../../../src/core/zxid.js'
import { ensembleOf, Network } from '../support/network.js'
import type { Setting } from '../support/server.js'
import {
  ackEpoch,
  configuration,
  diskOf,
  enabled,
  followerInfo,
  leaderInfo,
  Server,
  vote,
  z,
} from '../support/server.js'

type Disk = DurableState<string>

const empty: Disk = { ...diskOf(0, 0), loss: { kind: 'Empty' } }
const unknown = (disk = diskOf(0, 0)): Disk => ({ ...disk, loss: { kind: 'Unknown' } })
const damaged = (upTo: string, disk = diskOf(1, 1)): Disk => ({ ...disk, loss: { kind: 'Bounded', upTo: z(upTo) } })
const untrusted = (leader: number, peerEpoch = 0): Vote => ({ leader, zxid: Zxids.UNTRUSTED, peerEpoch })
const idsUpTo = (count: number): readonly number[] => Array.from({ length: count }, (_, index) => index + 1)

/** Returns server 1 after it has received the votes of servers 2, 3 and so on. */
const informed = (disk: Disk, votes: readonly Vote[], setting: Setting = {}): Server =>
  votes.reduce((server, each, index) => server.receivesVote(index + 2, each), new Server(1, { ...setting, disk }))

const requirement = ({ config, peer }: Server) => peer.incomplete && requirementOf(config.rules, peer, peer.incomplete)
const proposalOf = ({ peer: { role } }: Server): Vote | undefined =>
  role.kind === 'Looking' ? role.proposal : undefined

/** Ends the wait for a better vote, and returns the elected server. */
const decide = (server: Server): number | undefined => {
  if (server.role === 'Looking') server.fires('election.finalize')
  const { role } = server.peer
  return 'finalVote' in role ? role.finalVote.vote.leader : undefined
}

describe('ELEC-10.1: votes and reports', () => {
  it.each<[string, Disk, Vote]>([
    ['an empty server', empty, vote(1)],
    ['a damaged server', damaged('2:5', diskOf(2, 2, '1:1')), vote(1, '1:1')],
    ['a damaged server without a log', damaged('1:1'), vote(1)],
    ['a server with a log and an unknown loss', unknown(diskOf(2, 2, '1:1')), vote(1, '1:1')],
    ['a server with no log and an unknown loss', unknown(), untrusted(1)],
  ])('%s votes for itself with epoch 0', (_, disk, expected) => {
    const server = new Server(1, { disk })
    expect(server.notified().map(({ notification }) => notification.vote)).toEqual([expected, expected])
    expect(server.clauses).toEqual(expect.arrayContaining(['ELEC-1', 'ELEC-10']))
  })

  it('a complete server ignores a vote with zxid −1', () => {
    const server = new Server(1).receivesVote(2, untrusted(2, 9))
    expect([proposalOf(server), server.clauses]).toEqual([vote(1), ['ELEC-10']])
  })

  it('keeps only the latest report of each voter', () => {
    const server = informed(unknown(), [vote(2), vote(3)]).receivesVote(2, vote(2, '1:1'))
    expect(server.peer.incomplete?.reports).toEqual(
      new Map([
        [2, vote(2, '1:1')],
        [3, vote(3)],
      ]),
    )
  })

  it.each<[string, Vote, ServerState, boolean]>([
    ['keeps the report of a voter that has elected a complete candidate', vote(2, '1:1', 1), 'LEADING', true],
    ['keeps the report of a voter that has elected an incomplete candidate', vote(3), 'FOLLOWING', true],
    ['withdraws the report of an established leader', vote(2, '1:1', 2), 'LEADING', false],
    ['withdraws the report of a voter that sends a placeholder', MINIMAL_VOTE, 'LOOKING', false],
  ])('%s', (_, latest, state, isKept) => {
    const votes = [vote(2, '1:1', 1), vote(3, '0:0', 1), vote(4, '0:0', 1)]
    const server = informed(empty, votes, { ...enabled, voters: idsUpTo(5) }).receivesVote(2, latest, 1, state)
    expect(server.peer.incomplete?.reports.get(2)).toEqual(isKept ? latest : undefined)
  })

  it('keeps a voter incomplete until it votes for itself as a complete server', () => {
    const server = informed(unknown(), [vote(2), vote(3)]).receivesVote(2, vote(3, '1:1', 1))
    expect(server.peer.incomplete?.reports.get(2)).toEqual(vote(2))
    expect(server.receivesVote(2, vote(2, '1:2', 1)).peer.incomplete?.reports.get(2)).toEqual(vote(2, '1:2', 1))
  })

  it('discards the reports when it starts a new election', () => {
    const server = informed(empty, [vote(3, '1:1', 1), vote(3, '1:1', 1)]).fires('phase.limit')
    expect([server.role, requirement(server)]).toEqual(['Looking', { kind: 'Unreported', voters: [2, 3] }])
  })
})

describe('ELEC-10.2: the complete voters are a quorum', () => {
  const [lagging, recent] = [vote(3, '1:1', 1), vote(2, '1:2', 1)]

  it.each([empty, unknown(), damaged('9:9')])('votes for the most recent report after the loss $loss.kind', (disk) => {
    const server = new Server(1, { disk }).receivesVote(2, recent)
    expect([requirement(server), proposalOf(server)?.leader]).toEqual([{ kind: 'Unreported', voters: [3] }, 1])
    server.receivesVote(3, lagging)
    expect([requirement(server), decide(server)]).toEqual([{ kind: 'Delegated' }, 2])
  })

  it.each([
    [2, 1],
    [3, 2],
    [4, 3],
    [5, 3],
  ])('in an ensemble of %i, needs %i complete reports', (count, needed) => {
    const leaderAfter = (reports: number): number | undefined =>
      decide(
        informed(
          empty,
          idsUpTo(reports).map(() => recent),
          { voters: idsUpTo(count) },
        ),
      )
    expect([leaderAfter(needed - 1), leaderAfter(needed)]).toEqual([undefined, 2])
  })

  it('does not count zxid −1 as a complete report', () => {
    expect(requirement(informed(empty, [recent, untrusted(3, 1)]))).toEqual({ kind: 'Unmet', best: recent })
  })

  it('needs complete reports in both configurations during a reconfiguration', () => {
    const entries = [{ zxid: z('1:1'), transaction: 'reconfig', configuration: configuration([1, 4, 5], '1:1') }]
    const disk = damaged('1:1', { ...diskOf(1, 1), entries: Sequences.fromArray(entries) })
    expect(requirement(informed(disk, [recent, recent], enabled))).toEqual({ kind: 'Unreported', voters: [4, 5] })
  })

  it('does not decide if a report is withdrawn while it waits for a better vote', () => {
    const server = informed(empty, [recent, lagging]).receivesVote(3, vote(3, '1:1', 2), 7, 'LEADING')
    expect([proposalOf(server), decide(server)]).toEqual([recent, undefined])
  })

  it('does not vote for an incomplete candidate, or for its own lost history', () => {
    const stale = vote(1, '1:3', 1)
    expect(decide(informed(empty, [stale, stale]))).toBeUndefined()
    const server = new Server(1, { disk: empty, voters: idsUpTo(5) })
    for (const id of [2, 3, 4]) server.receivesVote(id, recent, 0)
    expect([requirement(server), proposalOf(server.receivesVote(5, vote(5)))]).toEqual([{ kind: 'Delegated' }, vote(1)])
  })

  it('lets an incomplete observer follow the votes of a quorum', () => {
    const server = new Server(9, { disk: unknown(), observers: [9] })
    expect(decide(server.receivesVote(2, vote(3)).receivesVote(3, vote(3)))).toBe(3)
  })
})

describe('ELEC-10.3: a quorum is incomplete', () => {
  const superseding = damaged('1:1', diskOf(3, 3, '1:1'))

  it.each<[string, Disk, Vote, 'Known' | 'Unmet']>([
    ['a damaged server accepts a history that reaches its evidence', damaged('1:2'), vote(2, '1:2', 1), 'Known'],
    ['a damaged server accepts an incomplete history that does so', damaged('1:2'), vote(2, '1:2'), 'Known'],
    ['a damaged server rejects a history that ends before its evidence', damaged('1:2'), vote(2, '1:1', 1), 'Unmet'],
    ['a damaged server rejects a superseded epoch', superseding, vote(2, '2:1', 2), 'Unmet'],
    ['a damaged server accepts its current epoch', superseding, vote(2, '1:1', 3), 'Known'],
    ['a damaged server accepts the epoch of its last zxid', superseding, vote(2, '1:2'), 'Known'],
    ['an empty server rejects an ensemble with a complete voter', empty, vote(2, '1:1', 1), 'Unmet'],
    ['an empty server rejects it after a promise too', { ...empty, acceptedEpoch: 1 }, vote(2, '1:1', 1), 'Unmet'],
    ['an empty server rejects a complete voter without transactions', empty, vote(2, '0:0', 1), 'Unmet'],
    ['an empty server accepts that voter after a promise', { ...empty, acceptedEpoch: 1 }, vote(2, '0:0', 1), 'Known'],
    ['an empty server accepts an ensemble without a complete voter', empty, vote(2, '1:1'), 'Known'],
    ['no history covers an unknown loss', unknown(), vote(2, '9:9', 9), 'Unmet'],
  ])('%s', (_, disk, best, kind) => {
    const server = informed(disk, [best, vote(3)])
    expect([requirement(server), decide(server)]).toEqual([{ kind, best }, kind === 'Known' ? 2 : undefined])
  })

  it.each<[Vote, Vote, number]>([
    [vote(2, '2:1'), vote(3, '1:5', 1), 2],
    [vote(2, '1:5'), vote(3, '1:1', 2), 3],
    [vote(2, '1:5', 1), vote(3, '1:5'), 2],
  ])('ranks an incomplete history by the epoch of its last zxid (case %#)', (second, third, leader) => {
    const server = informed(damaged('1:1'), [second, third])
    expect([requirement(server), decide(server)]).toMatchObject([{ best: { leader } }, leader])
  })

  it('supports a recent history of another voter, but not one that is attributed to itself', () => {
    const { config, peer } = informed(damaged('1:1'), [vote(2, '1:2', 1), vote(3)])
    expect([1, 2].map((leader) => canSupport(config.rules, peer, vote(leader, '1:2', 1)))).toEqual([false, true])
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
    ['leads if all voters have elected its present history', fromAll(vote(1), 'FOLLOWING'), 1],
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

describe('ELEC-10 with a newer configuration', () => {
  const learns = (disk: Disk, voters: readonly number[], round: bigint): Server => {
    const announced = { configurationVersion: z('1:0'), configuration: configuration(voters, '1:0') }
    const notification = { state: 'LOOKING', vote: vote(2, '0:0', 1), round, ...announced } as const
    return new Server(1, { ...enabled, disk, voters: idsUpTo(5) }).on({ kind: 'Notified', from: 2, notification })
  }

  it('an incomplete server does not become the only voter', () => {
    const server = learns(empty, [1], 1n)
    expect([server.configurations(), server.clauses[0], decide(server)]).toEqual(['C 0:0 S 0:0', 'ELEC-10', undefined])
    expect(decide(learns(diskOf(1, 1), [1], 1n))).toBe(1)
  })

  it.each([[[1, 2]], [[1, 2, 3]], [[2]]])('an incomplete server adopts the voters %j', (voters) => {
    expect(learns(empty, voters, 1n).configurations()).toBe('C 1:0 S 1:0')
  })

  it('an incomplete server does not wait for removed voters', () => {
    const server = learns(empty, [1, 2], 2n).receivesVote(2, vote(2, '0:0', 1), 2)
    expect(decide(server)).toBe(2)
  })
})

describe('ELEC-10.4: ACKEPOCH', () => {
  const disk = damaged('1:2', diskOf(1, 1, '1:1'))
  const promise = (server: Server) => server.connects(3, 'leader').receives(3, 'leader', leaderInfo(2)).syncs().effects

  it('reports epoch 0 and the verified zxid to a leader that it supports', () => {
    const server = informed(disk, [vote(2), vote(3, '1:2', 1)]).receivesVote(2, vote(3, '1:2', 1))
    expect(promise(server)).toMatchObject([{ message: ackEpoch(0, '1:1') }])
  })

  it('reports zxid −1 to a leader that it has elected together with a complete quorum', () => {
    const server = informed(disk, [vote(3, '1:2', 1), vote(3, '1:2', 1)])
    expect(promise(server)).toMatchObject([{ message: { type: 'ACKEPOCH', lastZxid: Zxids.UNTRUSTED } }])
  })

  it('reports zxid −1 to a leader that other voters have elected', () => {
    const voted = vote(3, '1:2', 2)
    const server = new Server(1, { disk }).receivesVote(2, voted, 4, 'FOLLOWING').receivesVote(3, voted, 4, 'LEADING')
    expect(promise(server)).toMatchObject([{ message: { type: 'ACKEPOCH', lastZxid: Zxids.UNTRUSTED } }])
  })

  /** Returns server 1 after it has won with `voted` and received the ACKEPOCH of server 2. */
  const discovering = (own: Disk, voted: Vote, reported: ReturnType<typeof ackEpoch>): Server =>
    informed(own, [voted, voted])
      .connects(2, 'learner')
      .receives(2, 'learner', followerInfo(0))
      .syncs()
      .receives(2, 'learner', reported)

  it.each([
    [ackEpoch(1, '1:1'), 'StoringCurrentEpoch'],
    [ackEpoch(2, '1:1'), 'Looking'],
  ])('an incomplete leader claims only the epoch of its last zxid (case %#)', (reported, phase) => {
    const leader = discovering(damaged('1:1', diskOf(3, 3, '1:1')), vote(1, '1:1'), reported)
    expect([leader.phase, leader.peer.incomplete === undefined]).toEqual([phase, phase !== 'Looking'])
  })

  it.each([
    [vote(1, '1:2', 1), ackEpoch(0, '0:0'), 'Looking'],
    [vote(1, '1:2', 1), ackEpoch(1, '1:1'), 'StoringCurrentEpoch'],
    [vote(1, '1:1', 1), ackEpoch(0, '0:0'), 'StoringCurrentEpoch'],
  ])(
    'a leader counts an incomplete follower only if it has the elected history (case %#)',
    (voted, reported, phase) => {
      expect(discovering(diskOf(1, 1, '1:1'), voted, reported).phase).toBe(phase)
    },
  )
})

/** Starts one real core per disk. The refinement check is off, because it starts from empty disks. */
const ensembleWith = (disks: readonly Disk[]): Network => {
  const ids = idsUpTo(disks.length)
  const network = new Network(ensembleOf(ids))
  network.hooks = undefined
  for (const [index, disk] of disks.entries()) network.node(index + 1).disk = disk
  return network.start(...ids)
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

describe('ELEC-10 in an ensemble', () => {
  const orders = fc.array(fc.nat(), { maxLength: 100, size: 'max' })
  const runs = { numRuns: 40 }

  it('bootstraps in any message order', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 5 }), orders, (count, order) => {
        const network = electInOrder(ensembleWith(idsUpTo(count).map(() => empty)), order)
        expect(network.isServing()).toBe(true)
        expect([...network.nodes.values()].filter(({ disk }) => disk.loss !== undefined)).toEqual([])
      }),
      runs,
    )
  })

  it('keeps the only copy of a transaction while a minority is empty, however late its votes arrive', () => {
    fc.assert(
      fc.property(fc.constantFrom(2, 3, 4, 5, 7), fc.nat(), orders, (count, shift, order) => {
        // A quorum has acknowledged 1:1, and all of its members but one are wiped.
        const diskAt = (place: number): Disk =>
          place === 0 ? diskOf(1, 1, '1:1') : place <= count / 2 ? empty : diskOf(1, 1)
        const network = electInOrder(ensembleWith(idsUpTo(count).map((id) => diskAt((id + shift) % count))), order)
        for (const id of idsUpTo(count)) expect(writesAt(network, id)).toEqual(['1:1'])
      }),
      runs,
    )
  })

  it('waits while a quorum is empty beside a complete server, however late its votes arrive', { tags: 'gate' }, () => {
    fc.assert(
      fc.property(fc.constantFrom(3, 5, 7), fc.nat(), orders, (count, index, order) => {
        const disks = idsUpTo(count).map((id) => (id === 1 + (index % count) ? diskOf(1, 1, '1:1') : empty))
        expect(new Set(rolesIn(electInOrder(ensembleWith(disks), order)))).toEqual(new Set(['Looking']))
      }),
      { numRuns: 10 },
    )
  })

  /** Two damaged servers, of which the first has the longer log, and an intact server that lags behind both. */
  const besideLagging = (upTo: string): Network =>
    ensembleWith([
      damaged(upTo, diskOf(1, 1, '1:1', '1:2', '1:3')),
      damaged(upTo, diskOf(1, 1, '1:1', '1:2')),
      diskOf(1, 1, '1:1'),
    ])

  it('waits if two damaged servers have evidence beyond every history', () => {
    expect(rolesIn(besideLagging('1:4').elect())).toEqual(['Looking', 'Looking', 'Looking'])
  })

  it('elects the longest verified history if it reaches the evidence, and repairs the other servers', () => {
    fc.assert(
      fc.property(orders, (order) => {
        const network = electInOrder(besideLagging('1:3'), order).submit(1, 'new').settle()
        for (const id of idsUpTo(3))
          expect([writesAt(network, id), network.node(id).disk.loss]).toEqual([['1:1', '1:2', '1:3', 'new'], undefined])
      }),
      runs,
    )
  })

  it('elects a damaged server if all other voters are empty', () => {
    const network = ensembleWith([damaged('1:1', diskOf(1, 1, '1:1')), empty, empty]).elect()
    expect([network.leader(), network.deliveredBy(3)]).toEqual([1, ['1:1']])
  })

  it('keeps a transaction that the candidate loses in a crash after its vote', () => {
    const network = ensembleWith([diskOf(1, 1), diskOf(2, 2), diskOf(1, 1)]).elect()
    // Servers 1 and 2 commit the transaction. Server 3 has it only in memory.
    network.autoSync = false
    network.submit(2, 'a').settle()
    for (const id of [1, 2]) network.sync(id)
    expect(network.settle().deliveredBy(2)).toEqual(['a'])
    network.crash(1).crash(2).settle().node(1).disk = empty
    network.start(1, 2)
    while (network.node(1).peer.role.kind === 'Looking') network.fire(3, 'election.resend').deliver(() => 0)
    // Server 1 has elected server 3, which now restarts without the transaction.
    network.crash(3).partition(2, 3).start(3).autoSync = true
    expect(writesAt(electInOrder(network.elect().heal(), []), 3)).toEqual(['a'])
  })
})
