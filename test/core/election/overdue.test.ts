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

it('counts an election as overdue at exactly 5 s', () => {
  expect([4999, 5000].map(new Server(1).config.rules.premises['ELEC-11.overdue'])).toEqual([false, true])
})
