/** ELEC-14: a leader that shuts down only repeats a vote on which all other voters already agree. */
import { describe, expect, it } from 'vitest'
import { shutdownVoteOf } from '../../../src/core/election/shutdown-vote.js'
import type { Notification } from '../../../src/core/message.js'
import { EMPTY_EPOCH } from '../../../src/core/vote.js'
import * as Zxids from '../../../src/core/zxid.js'
import { Server, vote } from '../support/server.js'

const notificationFor = (candidate: number, round = 1n, state: Notification['state'] = 'LOOKING'): Notification => ({
  state,
  vote: vote(candidate),
  round,
  configurationVersion: Zxids.ZERO,
})

const shutdownVote = (...received: readonly (readonly [number, Notification])[]): Notification | undefined =>
  shutdownVoteOf(1, [1, 2, 3], Zxids.ZERO, Zxids.ZERO, new Map(received))

it('a leader that shuts down repeats the vote on which all other voters agree', () => {
  expect(shutdownVote([2, notificationFor(3)], [3, notificationFor(3)])).toEqual(notificationFor(3))
})

describe('a leader that shuts down', () => {
  it.each([EMPTY_EPOCH, 1])('does not repeat a vote with epoch %i that lacks its last commit', (epoch) => {
    const blank = { ...notificationFor(2), vote: vote(2, '0:0', epoch) }
    expect(shutdownVoteOf(1, [1, 2], Zxids.ZERO, Zxids.zxid(1, 1), new Map([[2, blank]]))).toBeUndefined()
  })

  it.each<[string, readonly (readonly [number, Notification])[]]>([
    ['sends no vote until the first of the other voters has voted', [[3, notificationFor(3)]]],
    ['sends no vote until the last of the other voters has voted', [[2, notificationFor(3)]]],
    [
      'does not send a vote while the other voters disagree',
      [
        [2, notificationFor(2)],
        [3, notificationFor(3)],
      ],
    ],
    [
      'does not send a vote if the rounds differ',
      [
        [2, notificationFor(3)],
        [3, notificationFor(3, 2n)],
      ],
    ],
    [
      'does not send a vote if a voter already has a leader',
      [
        [2, notificationFor(3, 1n, 'FOLLOWING')],
        [3, notificationFor(3)],
      ],
    ],
    [
      'does not send a vote for itself',
      [
        [2, notificationFor(1)],
        [3, notificationFor(1)],
      ],
    ],
  ])('%s', (_, received) => {
    expect(shutdownVote(...received)).toBeUndefined()
  })
})

it('the vote that a leader sends at shutdown lets a follower decide without waiting for a better vote', () => {
  const follower = new Server(2).receivesVote(3, vote(3))
  expect(follower.role).toBe('Looking')
  const notification = shutdownVote([2, notificationFor(3)], [3, notificationFor(3)])
  expect(follower.receivesVote(1, notification?.vote ?? vote(1)).role).toBe('Following')
})
