/** What a learner exchanges with its current leader, besides the core's messages. */
import type { Sequence } from '../../core/sequence.js'
import * as Sequences from '../../core/sequence.js'
import type { SessionId } from '../../service/session.js'
import type { SortedMap } from '../../collections/sorted-map.js'
import * as SortedMaps from '../../collections/sorted-map.js'
import type { ConnectionId } from '../event.js'
import type { SessionTouch } from '../packet.js'
import type { View } from '../part.js'

export interface Learnership {
  /** The number of PINGs that this learner has responded to. */
  readonly pingRound: number
  /** The sessions that have been active since the last PING, listed once per connection. SESS-2. */
  readonly touches: Sequence<SessionTouch>
  /** The client connections that are waiting for the leader to complete a sync, in request order. READ-2. */
  readonly syncs: Sequence<ConnectionId>
  /** The number of unanswered REVALIDATE packets of each session. SESS-4. */
  readonly validations: SortedMap<SessionId, number>
  /** The latest digest that this learner has applied since it began to serve. SM-5. */
  readonly leaderDigest: bigint | undefined
}

/** The server returns to this value when it stops serving. */
export const initial: Learnership = {
  pingRound: 0,
  touches: Sequences.empty(),
  syncs: Sequences.empty(),
  validations: SortedMaps.empty(),
  leaderDigest: undefined,
}

/** Lists an active session for the next PING. */
export const listSession = (learnership: Learnership, touch: SessionTouch): Learnership => ({
  ...learnership,
  touches: Sequences.append(touch)(learnership.touches),
})

/** Starts a new round after a PING. In it, each connection may list its session again. */
export const startRound = (learnership: Learnership): Learnership => ({
  ...learnership,
  pingRound: learnership.pingRound + 1,
  touches: Sequences.empty(),
})

/** Records a forwarded sync. The leader's SYNC names no request, so a learner matches the responses in order. */
export const awaitSync = (learnership: Learnership, connection: ConnectionId): Learnership => ({
  ...learnership,
  syncs: Sequences.append(connection)(learnership.syncs),
})

/** Removes the oldest sync. */
export const endSync = (learnership: Learnership): Learnership => ({
  ...learnership,
  syncs: Sequences.drop(1)(learnership.syncs),
})

/** Counts a REVALIDATE that the learner sends (1), or the leader's response (−1). */
export const countValidation = (learnership: Learnership, id: SessionId, change: 1 | -1): Learnership => {
  const before = learnership.validations
  const count = (SortedMaps.get(before, id) ?? 0) + change
  return { ...learnership, validations: count > 0 ? SortedMaps.set(before, id, count) : SortedMaps.remove(before, id) }
}

/** Keeps the digest of an applied transaction. Before the server serves, a digest may be that of an earlier leader. */
export const keepDigest = ({ server }: View, learnership: Learnership, digest: bigint | undefined): Learnership => {
  if (digest === undefined || server.service.kind === 'NotServing') return learnership
  // This runs for every transaction, and a literal is much faster than a spread.
  const { pingRound, touches, syncs, validations } = learnership
  return { pingRound, touches, syncs, validations, leaderDigest: digest }
}
