/** A server joins a leader that needs the LOOKING voters for its quorum (ELEC-6.5, ELEC-6.6). */
import { expect, it } from 'vitest'
import { EMPTY_EPOCH } from '../../../src/core/vote.js'
import type { Setting } from '../support/server.js'
import { Server, vote } from '../support/server.js'

const WINNER = vote(3, '1:1', 1)
const FIVE = { voters: [1, 2, 3, 4, 5] }

/** Returns server 1 after it has resent its vote. */
const waiting = (setting: Setting = {}): Server => new Server(1, setting).fires('election.resend')
const meetsLeader = (server: Server): Server => server.receivesVote(3, WINNER, 7, 'LEADING')

it.each<[string, () => Server, string]>([
  ['joins a lone leader after its first resend', waiting, 'Following'],
  ['waits before its first resend', () => new Server(1), 'Looking'],
  [
    'joins if its resend interval cannot grow',
    () => new Server(1, { timing: { maxNotificationIntervalMs: 200 } }).fires('election.resend'),
    'Following',
  ],
  ['prefers an election that has a quorum', () => waiting().receivesVote(2, vote(2)), 'Looking'],
  ['waits if it is incomplete', () => waiting({ disk: { loss: { kind: 'Empty' } } }), 'Looking'],
  [
    'waits if it is an observer',
    () => waiting({ voters: [2, 3, 4], observers: [1] }).receivesVote(2, vote(2)),
    'Looking',
  ],
  ['waits if it would not complete a quorum', () => waiting(FIVE), 'Looking'],
  ['counts another LOOKING voter', () => waiting(FIVE).receivesVote(2, vote(2)), 'Following'],
  ['counts a follower of that leader', () => waiting(FIVE).receivesVote(2, WINNER, 7, 'FOLLOWING'), 'Following'],
  [
    'does not count a follower of another leader',
    () => waiting(FIVE).receivesVote(2, vote(4), 1, 'FOLLOWING'),
    'Looking',
  ],
  [
    'joins a leader that was LOOKING before',
    () => waiting(FIVE).receivesVote(3, WINNER).receivesVote(2, WINNER, 7, 'FOLLOWING'),
    'Following',
  ],
  ['does not count an abstention', () => waiting(FIVE).receivesVote(2, vote(2, '0:0', EMPTY_EPOCH)), 'Looking'],
])('a server %s', (_, start, role) => {
  expect(meetsLeader(start()).role).toBe(role)
})

it("a follower's report suffices only while the leader's last report is LEADING", () => {
  const servers = [meetsLeader(waiting(FIVE)), meetsLeader(waiting(FIVE)).receivesVote(3, WINNER), waiting()]
  expect(servers.map((server) => server.receivesVote(2, WINNER, 7, 'FOLLOWING').role)).toEqual([
    'Following',
    'Looking',
    'Looking',
  ])
})
