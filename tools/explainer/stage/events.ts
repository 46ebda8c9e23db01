/**
 * Detects the events that the narration reports, by comparing a frame with the previous one. The frame's command
 * is no evidence of an event, because a command may have no effect.
 */
import { isSameValue } from '../../../simulation/world/equality.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../../src/core/zxid.js'
import type { ClientRead, ClientWrite, Cut, Frame, HandledEvent } from '../run/frame.js'
import type { ServerView, View } from '../run/view.js'
import type { Fate, Superseded } from './fates.js'
import type { Promiser } from './quorums.js'
import { promisersOf } from './quorums.js'
import { isUsers } from './user-paths.js'

/** A leader starts to synchronize a learner. `zxid` is the one in its first message. */
export interface SyncStarted {
  readonly kind: 'SyncStarted'
  readonly leader: ServerId
  readonly learner: ServerId
  readonly mode: 'DIFF' | 'TRUNC' | 'SNAP'
  readonly zxid: Zxid
  /** The zxids of the transactions that the leader sends to the learner in the same step. */
  readonly proposed: readonly Zxid[]
}

/** `server` is the state before the change. */
export interface ProcessChanged {
  readonly kind: 'Crashed' | 'Restarted' | 'Frozen' | 'Resumed'
  readonly server: ServerView
}

export type ProtocolEvent =
  | ProcessChanged
  /** All links from and to the server are now blocked. */
  | { readonly kind: 'Isolated'; readonly server: ServerView }
  | { readonly kind: 'LinksCut'; readonly cuts: readonly Cut[] }
  | { readonly kind: 'LinksHealed' }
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
  /** A read is stale, or is its client's first read after a stale one. */
  | { readonly kind: 'Read'; readonly read: ClientRead }
  /** These writes have left the last log that had them. `fate` is that of the newest one. */
  | { readonly kind: 'Dropped'; readonly writes: readonly ClientWrite[]; readonly fate: Superseded }

/** Returns the events that lead from the view `before` to `frame`, whose view is `after`, most important last. */
export const eventsOf = (before: View, frame: Frame, after: View): readonly ProtocolEvent[] => [
  ...(isClientServed(frame) ? [{ kind: 'ClientServed' as const }] : []),
  ...after.servers.flatMap((server, index) => changesOfServer(before.servers[index] ?? server, server, after)),
  ...frame.handled.flatMap((handled) => [...promiseIn(frame, handled), ...syncsIn(handled)]),
  ...notableReadsIn(before, frame),
  ...changesOfLinks(before, after, frame),
  ...after.servers.flatMap((server, index) => changesOfProcess(before.servers[index] ?? server, server, frame)),
]

/** Returns one event if any write has been dropped between two lists of fates. The user's writes displace the others. */
export const dropsIn = (before: readonly Fate[], after: readonly Fate[], view: View): readonly ProtocolEvent[] => {
  const dropped = view.writes.filter(({ id }) => after[id]?.kind === 'dropped' && before[id]?.kind !== 'dropped')
  const writes = dropped.some(isUsers) ? dropped.filter(isUsers) : dropped
  const fate = after[writes.at(-1)?.id ?? -1]
  return fate?.kind === 'dropped' ? [{ kind: 'Dropped', writes, fate }] : []
}

const notableReadsIn = ({ lastReads }: View, { clientChanges }: Frame): readonly ProtocolEvent[] =>
  clientChanges.flatMap((change) =>
    change.kind === 'read' && (change.read.missed ?? lastReads.get(change.read.client)?.missed) !== undefined
      ? [{ kind: 'Read', read: change.read }]
      : [],
  )

const changesOfProcess = (server: ServerView, after: ServerView, { handled }: Frame): readonly ProcessChanged[] => {
  if (after.status === 'down') return server.status === 'down' ? [] : [{ kind: 'Crashed', server }]
  if (handled.some((step) => step.server === server.id && step.event.kind === 'Started'))
    return [{ kind: 'Restarted', server }]
  return server.isFrozen === after.isFrozen ? [] : [{ kind: after.isFrozen ? 'Frozen' : 'Resumed', server }]
}

const changesOfLinks = (before: View, after: View, { command }: Frame): readonly ProtocolEvent[] => {
  if (after.cuts.length === 0) return before.cuts.length === 0 ? [] : [{ kind: 'LinksHealed' }]
  const cuts = after.cuts.filter((cut) => !before.cuts.some((old) => isSameValue(old, cut)))
  if (cuts.length === 0) return []
  // Each other server has two links to this one, and each link has two ports.
  const isCutOff = ({ id }: ServerView, view: View): boolean =>
    view.cuts.filter(({ from, to }) => from !== to && (from === id || to === id)).length ===
    4 * (view.servers.length - 1)
  const cutOff = before.servers.filter((each) => isCutOff(each, after) && !isCutOff(each, before))
  // Blocking the last link between two servers cuts off both, so only the command tells which one it has isolated.
  const targets = command?.kind === 'isolate' ? [command.server] : command?.kind === 'partition' ? command.group : []
  const server = cutOff.length === 1 ? cutOff[0] : cutOff.find(({ id }) => targets.includes(id))
  return [server === undefined ? { kind: 'LinksCut', cuts } : { kind: 'Isolated', server }]
}

const isClientServed = ({ handled, clientChanges }: Frame): boolean =>
  handled.length === 0 &&
  clientChanges.some(
    (change) => change.kind === 'read' || (change.kind === 'write' && change.write.outcome === 'acknowledged'),
  )

const isServing = ({ status }: ServerView): boolean =>
  status === 'leader' || status === 'stale-leader' || status === 'follower' || status === 'observer'

/** Returns the events that a change of one server's status or epoch represents. */
const changesOfServer = (before: ServerView, after: ServerView, view: View): readonly ProtocolEvent[] => {
  const { id, status, adopted: epoch } = after
  const followsCandidate = view.servers.some(({ name, status }) => name === after.leader && status === 'candidate')
  if (after.role === 'following' && followsCandidate && epoch > before.adopted)
    return [{ kind: 'Synchronized', follower: id, epoch }]
  if (status === before.status) return []
  if (status === 'looking' && isServing(before)) return [{ kind: 'ElectionStarted', server: after }]
  if (status === 'candidate') return [{ kind: 'Elected', candidate: id }]
  if (!isServing(after)) return []
  if (before.status === 'candidate') return [{ kind: 'Established', leader: id, epoch }]
  return status === 'stale-leader' && !after.isFrozen ? [{ kind: 'QuorumLost', leader: id }] : []
}

/** Returns a `Promised` event if this step ends discovery at a candidate. */
const promiseIn = (frame: Frame, { server: candidate, before, result }: HandledEvent): readonly ProtocolEvent[] => {
  const { role } = result.server.peer
  const earlier = before.peer.role
  if (role.kind !== 'Leading' || role.phase.kind !== 'StoringCurrentEpoch') return []
  if (earlier.kind === 'Leading' && earlier.phase.kind === 'StoringCurrentEpoch') return []
  return [{ kind: 'Promised', candidate, epoch: role.phase.epoch, promisers: promisersOf(frame, candidate, role) }]
}

const proposedTo = (learner: ServerId, effects: HandledEvent['result']['effects']): readonly Zxid[] =>
  effects.flatMap((effect) =>
    effect.kind === 'Send' && effect.to === learner && 'entry' in effect.packet ? [effect.packet.entry.zxid] : [],
  )

/** Returns one event per DIFF, TRUNC or SNAP that this step sends. */
const syncsIn = ({ server: leader, result }: HandledEvent): readonly ProtocolEvent[] =>
  result.effects.flatMap((effect): readonly ProtocolEvent[] => {
    if (effect.kind !== 'Send') return []
    const { packet, to: learner } = effect
    return packet.type === 'DIFF' || packet.type === 'TRUNC' || packet.type === 'SNAP'
      ? [
          {
            kind: 'SyncStarted',
            leader,
            learner,
            mode: packet.type,
            zxid: packet.zxid,
            proposed: proposedTo(learner, result.effects),
          },
        ]
      : []
  })
