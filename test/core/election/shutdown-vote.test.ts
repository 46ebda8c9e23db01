/** ELEC-14: a leader that shuts down only repeats a vote on which all other voters already agree. */
import { describe, expect, it } from 'vitest'
import { notifyOne } from '../../../src/core/election/notify.js'
import { EMPTY_EPOCH } from '../../../src/core/vote.js'
import { Network, ensembleOf } from '../support/network.js'
import type { Server } from '../support/server.js'
import { ack, broadcasting, established, vote } from '../support/server.js'

const SUCCESSOR = vote(2, '1:1', 1)

/** Returns server 3, which has resigned after it committed 1:1. */
const resigned = (): Server =>
  established().submits('a').syncs().receives(2, 'learner', ack('1:1')).on({ kind: 'Resigned' })

describe('a leader that has resigned', () => {
  it('repeats the vote on which all other voters agree, once', () => {
    const leader = resigned().receivesVote(1, SUCCESSOR, 2).receivesVote(2, SUCCESSOR, 2)
    const notification = { state: 'LOOKING', vote: SUCCESSOR, round: 2n }
    expect(leader.notified()).toMatchObject([1, 2].map((to) => ({ to, notification })))
    expect([leader.role, leader.clauses]).toEqual(['Stopped', ['ELEC-14']])
    expect(leader.receivesVote(1, SUCCESSOR, 2).receivesVote(2, SUCCESSOR, 2).effects).toEqual([])
  })

  it.each([
    ['a voter has not voted', 9, SUCCESSOR, 1, 'LOOKING'],
    ['the voters disagree', 1, vote(1, '1:1', 1), 1, 'LOOKING'],
    ['the rounds differ', 1, SUCCESSOR, 2, 'LOOKING'],
    ['a voter already has a leader', 1, SUCCESSOR, 1, 'FOLLOWING'],
  ] as const)('sends no vote if %s', (_, from, voted, round, state) => {
    expect(resigned().receivesVote(from, voted, round, state).receivesVote(2, SUCCESSOR).effects).toEqual([])
  })

  it.each([
    ['a vote for itself', vote(3, '1:1', 1)],
    ['a vote that lacks its last commit', vote(2, '0:0', 1)],
    ['an abstention', vote(2, '0:0', EMPTY_EPOCH)],
  ])('does not repeat %s', (_, voted) => {
    expect(resigned().receivesVote(1, voted).receivesVote(2, voted).effects).toEqual([])
  })

  it('has no vote of its own with which to respond', () => {
    const { config, peer } = resigned()
    expect(notifyOne(config, peer, 1)).toEqual([])
  })

  it('does not store the vote of a non-voter', () => {
    expect(resigned().receivesVote(9, SUCCESSOR).peer.role).toEqual({ kind: 'Stopped', votes: new Map() })
  })

  it('lets its followers elect a successor without a timer', () => {
    const network = new Network(ensembleOf([1, 2, 3])).start(1, 2, 3).elect()
    network.dispatch(3, { kind: 'Resigned' })
    for (const id of [1, 2]) network.dispatch(id, { kind: 'Disconnected', from: 3, side: 'leader' })
    expect(network.settle().node(2).peer.service.kind).toBe('Leader')
  })
})

it('a follower does not resign', () => {
  expect(broadcasting().on({ kind: 'Resigned' }).role).toBe('Following')
})
