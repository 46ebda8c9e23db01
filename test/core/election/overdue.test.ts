/** Tests the new rounds that make Apache ZooKeeper repeat its vote (ELEC-11.2). hints.test.ts covers ELEC-11.1. */
import { expect, it } from 'vitest'
import { Server, vote } from '../support/server.js'

const abstaining = (...voting: readonly number[]): Server =>
  voting.reduce(
    (server, id) => server.receivesVote(id, vote(id, '1:1', 1)),
    new Server(1, { disk: { loss: { kind: 'Empty' } } }),
  )

it.each<[string, Server, apache: readonly number[], round: bigint]>([
  ['starts a new round if a voter runs Apache ZooKeeper', new Server(1), [2, 9], 2n],
  ['keeps its round if only a non-voter does', new Server(1), [9], 1n],
  ['keeps a round in which a quorum agrees', new Server(1).receivesVote(2, vote(2)), [2], 1n],
  ['that abstains starts a new round if a quorum is voting', abstaining(2, 3), [2, 3], 2n],
  ['that abstains keeps its round if only a minority is', abstaining(2), [2, 3], 1n],
])('after 5 s, a server %s', (_, server, otherImplementations, round) => {
  const poll = { kind: 'Polled', hasProgressed: false, otherImplementations } as const
  expect([1, 2, 3, 4, 5].map(() => server.fires('election.resend').on(poll).peer.round)).toEqual([
    1n,
    1n,
    1n,
    1n,
    round,
  ])
})

/** Returns the time until a server with an Apache ZooKeeper voter starts its next round. */
const timeRound = (server: Server): number => {
  const { round } = server.peer
  let waitedMs = 0
  while (server.peer.round === round && server.peer.role.kind === 'Looking' && waitedMs < 1e6) {
    waitedMs += server.peer.role.resendAfterMs
    server.fires('election.resend').on({ kind: 'Polled', hasProgressed: false, otherImplementations: [2] })
  }
  return waitedMs
}

it('doubles the limit with each round, up to a minute', () => {
  const server = new Server(1)
  expect(Array.from({ length: 6 }, () => timeRound(server))).toEqual([6000, 12_000, 21_000, 42_000, 60_000, 60_000])
  expect(server.clauses).toEqual(['ELEC-11', 'ELEC-1'])
})

it('lets a long suspicion run to its end (ELEC-15.3)', () => {
  const server = new Server(1).receivesVote(2, vote(3)).receivesVote(3, vote(3)).fires('phase.limit')
  expect(timeRound(server.receivesVote(2, vote(3), 1, 'FOLLOWING').receivesVote(3, vote(3), 2))).toBe(21_000)
})
