/** Tests when polls end a stalled discovery or synchronization (LIVE-2). A poll is half a tick, or one second. */
import { expect, it } from 'vitest'
import { initial } from '../../src/core/peer.js'
import {
  broadcasting,
  diskOf,
  elected,
  established,
  following,
  leaderInfo,
  newLeader,
  promised,
  Server,
  sync,
  synchronizing,
  vote,
} from './support/server.js'

const timing = { syncLimit: 2, leaderSyncLimit: 6 }
const [SHORT, LONG, NEVER] = [4, 12, 100]

const poll = (server: Server, hasProgressed = false, otherImplementations: readonly number[] = []): Server =>
  server.on({ kind: 'Polled', hasProgressed, otherImplementations })

/** Returns the number of idle polls after which the server leaves its role, or NEVER. */
const pollsUntilTimeout = (server: Server, otherImplementations: readonly number[] = []): number => {
  const { incarnation } = server.peer
  for (let count = 1; count < NEVER; count += 1)
    if (poll(server, false, otherImplementations).peer.incarnation !== incarnation) return count
  return NEVER
}

const awaitingUptodate = (voters: readonly number[]): Server =>
  promised({ timing, voters }).receives(3, 'leader', sync('DIFF', '0:0'), newLeader(1)).syncs()

it.each<[string, () => Server, number]>([
  ['an elected server without a connected quorum', () => elected({ timing }), SHORT],
  ['an elected server with a connected quorum', () => synchronizing({ timing }), NEVER],
  ['a learner in discovery', () => following({ timing }), LONG],
  ['a learner whose promise may defer the epoch', () => following({ timing, disk: diskOf(10, 1) }), NEVER],
  ["a learner that has promised its leader's last epoch", () => following({ timing, disk: diskOf(9, 1) }), LONG],
  ['one of four voters that waits for its history', () => promised({ timing, voters: [1, 2, 3, 4] }), LONG],
  ['a learner that waits for its disk', () => following({ timing }).receives(3, 'leader', leaderInfo(1)), NEVER],
  ['a learner whose ACK completes a quorum', () => awaitingUptodate([1, 2, 3]), LONG],
  ['a learner whose leader needs more ACKs', () => awaitingUptodate([1, 2, 3, 4]), NEVER],
])('limits the idle polls of %s', (_, start, expected) => {
  expect(pollsUntilTimeout(poll(start()))).toBe(expected)
})

it('ignores polls while the server is stopped, elects a leader or serves', () => {
  const stopped = new Server(1)
  stopped.peer = initial(stopped.config)
  for (const server of [stopped, new Server(1), established(), broadcasting()])
    expect(poll(server).peer.attempt).toBeUndefined()
})

it('counts from the last progress', () => {
  expect(pollsUntilTimeout(poll(poll(poll(promised({ timing }))), true))).toBe(LONG)
})

it('waits for a leader of another implementation', () => {
  expect([2, 3].map((id) => pollsUntilTimeout(poll(promised({ timing })), [id]))).toEqual([LONG, NEVER])
})

it.each([
  ['shortens the limit if a voter stays in one round', 2, 5, 'LOOKING', SHORT],
  ['keeps the limit if the voter starts another round', 2, 6, 'LOOKING', LONG],
  ['keeps the limit if the voter has found a leader', 2, 5, 'FOLLOWING', LONG],
  ['keeps the limit if a non-voter stays in one round', 9, 5, 'LOOKING', LONG],
] as const)('%s', (_, from, round, state, expected) => {
  const server = poll(poll(promised({ timing })).receivesVote(from, vote(2), 5))
  expect(pollsUntilTimeout(poll(server, true).receivesVote(from, vote(2), round, state))).toBe(expected)
})

it('keeps the limit while a round has lasted only twice the wait for better votes', () => {
  const server = poll(poll(promised({ timing: { ...timing, finalizeWaitMs: 1000 } })).receivesVote(2, vote(2), 5))
  expect(pollsUntilTimeout(poll(server, true).receivesVote(2, vote(2), 5))).toBe(LONG)
})

it('doubles the limit after each timeout', () => {
  const server = elected({ timing })
  for (const factor of [1, 2, 4]) {
    expect([pollsUntilTimeout(poll(server)), server.clauses[0]]).toEqual([factor * SHORT, 'LIVE-2'])
    server.receivesVote(2, vote(3), server.peer.round).fires('election.finalize')
  }
})

it('forgets its attempts once it has served', () => {
  const server = poll(awaitingUptodate([1, 2, 3])).receives(3, 'leader', { type: 'UPTODATE' })
  expect(server.loses(3, 'leader').peer.attempt).toBeUndefined()
})
