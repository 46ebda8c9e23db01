/** Fixtures for a voter that is not yet serving, in an ensemble of three. */
import type { Configuration } from '../../../src/core/configuration.js'
import type { Looking, Role } from '../../../src/core/state.js'
import { MINIMAL_VOTE } from '../../../src/core/vote.js'
import { ZERO } from '../../../src/core/zxid.js'
import type { WaitingPeer } from '../../../src/server/reports/waiting.js'

const ensemble: Configuration = {
  version: ZERO,
  members: [],
  quorums: { kind: 'Majority', voters: [1, 2, 3] },
}

export const peer = (role: Role<unknown>, self = 1): WaitingPeer => ({
  self,
  configuration: { committed: ensemble, lastSeen: ensemble },
  role,
})

export const finalVote = { vote: MINIMAL_VOTE, round: 1n, configuration: ensemble }

const recorded = { ...finalVote, state: 'LOOKING' } as const

/**
 * Returns a LOOKING role with recorded votes. `received` lists the senders that are also LOOKING, and `outOfElection`
 * lists those that already have a leader.
 */
export const looking = (received: readonly number[], outOfElection: readonly number[] = []): Looking => ({
  kind: 'Looking',
  proposal: MINIMAL_VOTE,
  electorate: ensemble,
  hints: new Map(),
  received: new Map(received.map((id) => [id, recorded])),
  outOfElection: new Map(outOfElection.map((id) => [id, recorded])),
  resendAfterMs: 200,
  lookingMs: 0,
  overdueAfterMs: 5000,
  finalizing: false,
  waiting: new Map(),
})
