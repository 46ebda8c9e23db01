/** Detects the protocol events that the narration reports, by comparing a frame with the previous one. */
import type { Command } from '../../../simulation/world/command.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../../src/core/zxid.js'
import type { Frame, HandledEvent } from '../run/frame.js'
import type { ServerView, View } from '../run/view.js'
import type { Promiser } from './quorums.js'
import { promisersOf } from './quorums.js'

/** A leader starts to synchronize a learner. `zxid` is the one in its first message. */
export interface SyncStarted {
  readonly kind: 'SyncStarted'
  readonly leader: ServerId
  readonly learner: ServerId
  readonly mode: 'DIFF' | 'TRUNC' | 'SNAP'
  readonly zxid: Zxid
}

export type ProtocolEvent =
  | { readonly kind: 'Command'; readonly command: Command }
  /** A server that was serving clients starts an election. */
  | { readonly kind: 'ElectionStarted'; readonly server: ServerView }
  /** A running, established leader can no longer reach a quorum, but has not noticed yet. */
  | { readonly kind: 'QuorumLost'; readonly leader: ServerId }
  | { readonly kind: 'Elected'; readonly candidate: ServerId }
  | {
      readonly kind: 'Promised'
      readonly candidate: ServerId
      readonly epoch: Epoch
      readonly promisers: readonly Promiser[]
    }
  | SyncStarted
  /** A follower has stored the candidate's history and epoch. */
  | { readonly kind: 'Synchronized'; readonly follower: ServerId; readonly epoch: Epoch }
  | { readonly kind: 'Established'; readonly leader: ServerId; readonly epoch: Epoch }
  /** A client receives the result of a read or the acknowledgement of a write. The view's title describes it. */
  | { readonly kind: 'ClientServed' }

/** Returns the events that lead from the view `before` to `frame`, whose view is `after`, most important last. */
export const eventsOf = (before: View, frame: Frame, after: View): readonly ProtocolEvent[] => [
  ...(isClientServed(frame) ? [{ kind: 'ClientServed' as const }] : []),
  ...after.servers.flatMap((server, index) => changesOfServer(before.servers[index] ?? server, server, after)),
  ...frame.handled.flatMap((handled) => [...promiseIn(frame, handled), ...syncsIn(handled)]),
  ...(frame.command === undefined ? [] : [{ kind: 'Command' as const, command: frame.command }]),
]

const isClientServed = ({ handled, clientChanges }: Frame): boolean =>
  handled.length === 0 &&
  clientChanges.some(
    (change) => change.kind === 'read' || (change.kind === 'write' && change.write.outcome === 'acknowledged'),
  )

const isServing = ({ standing }: ServerView): boolean =>
  standing === 'leader' || standing === 'stale-leader' || standing === 'follower' || standing === 'observer'

/** Returns the events that a change of one server's standing or epoch represents. */
const changesOfServer = (before: ServerView, after: ServerView, view: View): readonly ProtocolEvent[] => {
  const { id, standing, adopted: epoch } = after
  const followsCandidate = view.servers.some(({ name, standing }) => name === after.leader && standing === 'candidate')
  if (after.role === 'following' && followsCandidate && epoch > before.adopted)
    return [{ kind: 'Synchronized', follower: id, epoch }]
  if (standing === before.standing) return []
  if (standing === 'looking' && isServing(before)) return [{ kind: 'ElectionStarted', server: after }]
  if (standing === 'candidate') return [{ kind: 'Elected', candidate: id }]
  if (!isServing(after)) return []
  if (before.standing === 'candidate') return [{ kind: 'Established', leader: id, epoch }]
  return standing === 'stale-leader' && !after.isFrozen ? [{ kind: 'QuorumLost', leader: id }] : []
}

/** Returns a `Promised` event if this step ends discovery at a candidate. */
const promiseIn = (frame: Frame, { server: candidate, before, result }: HandledEvent): readonly ProtocolEvent[] => {
  const { role } = result.server.peer
  const earlier = before.peer.role
  if (role.kind !== 'Leading' || role.phase.kind !== 'StoringCurrentEpoch') return []
  if (earlier.kind === 'Leading' && earlier.phase.kind === 'StoringCurrentEpoch') return []
  return [{ kind: 'Promised', candidate, epoch: role.phase.epoch, promisers: promisersOf(frame, candidate, role) }]
}

/** Returns one event per DIFF, TRUNC or SNAP that this step sends. */
const syncsIn = ({ server: leader, result }: HandledEvent): readonly ProtocolEvent[] =>
  result.effects.flatMap((effect): readonly ProtocolEvent[] => {
    if (effect.kind !== 'Send') return []
    const { packet, to: learner } = effect
    return packet.type === 'DIFF' || packet.type === 'TRUNC' || packet.type === 'SNAP'
      ? [{ kind: 'SyncStarted', leader, learner, mode: packet.type, zxid: packet.zxid }]
      : []
  })
