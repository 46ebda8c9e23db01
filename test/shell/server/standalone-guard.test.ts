/** A server with standalone data must not join an existing ensemble or lead servers that have data. */
import { describe, expect, it } from 'vitest'
import type { ServerState } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import * as Zxids from '../../../src/core/zxid.js'
import { isStandaloneDataInEnsemble, makeStandaloneGuard } from '../../../src/shell/server/standalone-guard.js'
import type { LastEnsemble } from '../../../src/shell/storage/recovery.js'
import {
  ackEpoch,
  diskOf,
  elected,
  followerInfo,
  following,
  leaderInfo,
  Server,
  vote,
} from '../../core/support/server.js'
import { configurationOf } from '../storage/support/harness.js'
import { lineWith } from '../../support/messages.js'

const THREE = { kind: 'Ensemble', configuration: configurationOf(Zxids.ZERO, [1, 2, 3]) } as const
const ALONE: LastEnsemble = { kind: 'Alone' }

const isWritten = (last: LastEnsemble | undefined, base: Zxids.Zxid, now: LastEnsemble): boolean =>
  isStandaloneDataInEnsemble(
    {
      durable: { acceptedEpoch: 1, currentEpoch: 1, base, entries: Sequences.empty() },
      found: { state: 'History', isInitialized: false, acceptedEpoch: 1, lastEnsemble: last },
    },
    now,
  )

const guard = makeStandaloneGuard({ dataDir: '/data' })

type ReceivedVote = readonly [from: number, state: ServerState, leader: number]

/** Sends votes from epoch 1 to server 1. If server 1 then refuses to connect to the leader, returns the reason. */
const refusalToConnect = (acceptedEpoch: number, ...votes: readonly ReceivedVote[]): string | undefined => {
  const server = new Server(1, { disk: diskOf(acceptedEpoch, 0, '0:1') })
  return votes
    .map(([from, state, leader]) => {
      const before = server.peer
      return guard.checkNotification(state, before, server.receivesVote(from, vote(leader, '1:1', 1), 1, state).peer)
    })
    .find((reason) => reason !== undefined)
}

/** If the guard rejects a Persist effect of the last step, returns the reason. */
const refusalOf = (server: Server): string | undefined =>
  server.effects
    .map((effect) => (effect.kind === 'Persist' ? guard.checkPersist(effect.durable, server.peer) : undefined))
    .find((reason) => reason !== undefined)

/**
 * Elects server 3, which has standalone data, and sends it an ACKEPOCH from server 2. If the guard stops server 3,
 * returns the reason.
 */
const leads = (...ack: Parameters<typeof ackEpoch>): string | undefined => {
  const server = elected({ disk: diskOf(5, 5, '5:1') })
  server.connects(2, 'learner').receives(2, 'learner', followerInfo(1)).syncs()
  return refusalOf(server.receives(2, 'learner', ackEpoch(...ack)))
}

describe('the standalone data guard', () => {
  it('applies only when an ensemble member starts with data from standalone mode', () => {
    expect(isWritten(ALONE, Zxids.zxid(1, 9), THREE)).toBe(true)
    expect(isWritten(ALONE, Zxids.ZERO, THREE)).toBe(false)
    expect(isWritten(ALONE, Zxids.zxid(1, 9), ALONE)).toBe(false)
    expect(isWritten(THREE, Zxids.zxid(1, 9), THREE)).toBe(false)
    expect(isWritten(undefined, Zxids.zxid(1, 9), THREE)).toBe(false)
  })

  it('stops the server when a leader proposes a new epoch to it in LEADERINFO', () => {
    const learner = following({ disk: diskOf(0, 0, '0:1') })
    expect(refusalOf(learner)).toBeUndefined()
    expect(refusalOf(learner.receives(3, 'leader', leaderInfo(2)))).toMatch(lineWith(3, '/data', 'version-2'))
  })

  it('stops the server before its higher acceptedEpoch can depose the existing leader', () => {
    const formed: readonly ReceivedVote[] = [
      [2, 'FOLLOWING', 3],
      [3, 'LEADING', 3],
    ]
    expect(refusalToConnect(1, ...formed)).toBeUndefined()
    expect(refusalToConnect(2, ...formed)).toMatch(lineWith(3, '/data'))
  })

  it('ignores notifications from a single peer, which could be forged', () => {
    expect(refusalToConnect(2, [3, 'LEADING', 3])).toBeUndefined()
    expect(refusalToConnect(2, [3, 'LEADING', 3], [3, 'FOLLOWING', 3])).toBeUndefined()
  })

  it('stops a prospective leader if a follower already has data', () => {
    expect(leads(0, '0:0')).toBeUndefined()
    expect(leads(1, '1:7')).toMatch(lineWith(2, '/data', 'version-2'))
  })
})
