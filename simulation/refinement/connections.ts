/**
 * The rules of one connection between a leader and a learner: the order of its messages, the leader's choice of DIFF,
 * TRUNC or SNAP, and that the learner does only what it was sent. The specification cannot check these, because it has
 * no messages. The oracle has its own, more tolerant rules for other implementations (oracle/protocol/messages.ts).
 */
import { contains, upTo } from '../../spec/history.js'
import type { PredicateName } from '../../spec/messages.js'
import type { Guards, History, State } from '../../spec/state.js'
import { epochOf, promisesTo, serverOf } from '../../spec/state.js'
import { canDecide } from '../../spec/voters.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Epoch } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { pointOf } from './mapping.js'
import type { Observation } from './observation.js'

/** The last message of the handshake that a connection has carried. `batch` stands for DIFF, TRUNC or SNAP. */
type Stage = 'ACKEPOCH' | 'batch' | 'NEWLEADER' | 'ACK of NEWLEADER' | 'UPTODATE'

/** From the start of the sync batch, the leader may send transactions and commits. They keep the stage. */
const FORWARDING = {
  batch: 'batch',
  NEWLEADER: 'NEWLEADER',
  'ACK of NEWLEADER': 'ACK of NEWLEADER',
  UPTODATE: 'UPTODATE',
} as const

/** For each message after ACKEPOCH, the stages in which it may be sent, and the stage that follows. */
const ORDER: Partial<Record<PredicateName, Partial<Record<Stage, Stage>>>> = {
  DIFF: { ACKEPOCH: 'batch' },
  TRUNC: { ACKEPOCH: 'batch' },
  SNAP: { ACKEPOCH: 'batch' },
  NEWLEADER: { batch: 'NEWLEADER' },
  // A learner repeats this ACK after UPTODATE (SYNC-12).
  'ACK of NEWLEADER': { NEWLEADER: 'ACK of NEWLEADER', UPTODATE: 'UPTODATE' },
  UPTODATE: { 'ACK of NEWLEADER': 'UPTODATE' },
  PROPOSAL: FORWARDING,
  COMMIT: FORWARDING,
  INFORM: FORWARDING,
}

export interface Connection {
  readonly stage: Stage
  /** The log that the learner has reported. Undefined if it has lost its disk. */
  readonly reported: History | undefined
  /** Defined once the leader has begun it. It takes the learner's log from `start` to `end`, the commit point. */
  readonly batch?: { readonly mode: SyncMode; readonly start: History; readonly end: History }
  /** True once the learner has stored the TRUNC or the SNAP. A DIFF needs no such write. */
  readonly isLogReady?: boolean
  /** The learner's last ACK of a proposal. */
  readonly acked?: History
}

type SyncMode = 'DIFF' | 'TRUNC' | 'SNAP'

/** Returns the key of the connection that an observation belongs to. A new ACKEPOCH replaces that connection. */
export const connectionKeyOf = (state: State, id: ServerId, seen: Observation): string => {
  if (seen.kind === 'Sent') {
    // The step that repeats an ACK of NEWLEADER may also make its sender the leader of a later epoch.
    const { predicate, senderEpoch, epoch = senderEpoch } = seen.claim
    return predicate === 'ACK of NEWLEADER' ? keyOf(epoch, seen.to, id) : keyOf(epoch, id, seen.to)
  }
  const epoch = 'epoch' in seen ? seen.epoch : serverOf(state, id).acceptedEpoch
  return keyOf(epoch, 'leader' in seen ? seen.leader : epochOf(state, epoch).leader, id)
}

const keyOf = (epoch: Epoch, leader: ServerId | undefined, learner: ServerId): string => [epoch, leader, learner].join()

interface ConnectionStep {
  readonly guards: Guards
  readonly next: Connection | undefined
}

/** Returns the guards of an observation, and the connection after it. `state` is the state before the observation. */
export const connectionStepOf = (
  state: State,
  connection: Connection | undefined,
  id: ServerId,
  seen: Observation,
): ConnectionStep => {
  if (seen.kind === 'Joined') return { guards: {}, next: { stage: 'ACKEPOCH', reported: pointOf(state, seen) } }
  if (seen.kind === 'ReportedLoss') return { guards: {}, next: { stage: 'ACKEPOCH', reported: undefined } }
  if (seen.kind === 'Sent') return send(state, connection, id, seen)
  const guards = obeys(state, connection, id, seen)
  if (seen.kind === 'Acknowledged') return { guards, next: connection && { ...connection, acked: seen.zxid } }
  const isRewrite = seen.kind === 'Truncated' || seen.kind === 'Replaced' || seen.kind === 'Repaired'
  return { guards, next: connection && isRewrite ? { ...connection, isLogReady: true } : connection }
}

/**
 * Returns a server that the leader has counted without the right message. The specification needs only a quorum, and
 * still counts the ACK of an earlier connection until the learner truncates its log.
 */
export const findMiscounted = (
  state: State,
  connections: ReadonlyMap<string, Connection>,
  leader: ServerId,
  seen: Observation,
): ServerId | undefined => {
  if (seen.kind === 'Discovered') return seen.among.find((id) => !promisesTo(state, leader, seen.epoch).has(id))
  if (seen.kind !== 'Committed') return undefined
  const { zxid, among } = seen
  const ackOf = (id: ServerId): History | undefined =>
    id === leader ? epochOf(state, zxid.epoch).acks.get(id) : connections.get(keyOf(zxid.epoch, leader, id))?.acked
  return among.find((id) => !contains(state, ackOf(id), zxid))
}

const send = (
  state: State,
  connection: Connection | undefined,
  id: ServerId,
  seen: Observation<'Sent'>,
): ConnectionStep => {
  const { predicate, senderEpoch } = seen.claim
  const order = ORDER[predicate]
  if (order === undefined) return { guards: {}, next: connection }
  const stage = connection && order[connection.stage]
  if (connection === undefined || stage === undefined)
    return { guards: { 'the messages of a connection are in order': false }, next: connection }
  const zxid = pointOf(state, seen)
  if (predicate === 'DIFF' || predicate === 'TRUNC' || predicate === 'SNAP')
    return beginBatch(state, connection, { leader: id, epoch: senderEpoch, mode: predicate, zxid })
  const known = predicate === 'INFORM' ? connection.batch?.end : connection.batch?.start
  const isMissing = seen.claim.zxid === undefined || !contains(state, known, zxid)
  const next = stage === connection.stage ? connection : { ...connection, stage }
  return { guards: { 'the learner lacks the transaction': isMissing }, next }
}

/** Checks the leader's choice (SYNC-4). The learner obeys it without a check, so a wrong choice corrupts its log. */
const beginBatch = (
  state: State,
  { reported }: Connection,
  { leader, epoch, mode, zxid }: { leader: ServerId; epoch: Epoch; mode: SyncMode; zxid: History },
): ConnectionStep => {
  const { initial, committed: end = initial } = epochOf(state, epoch)
  const { delivered } = serverOf(state, leader)
  // A sole voter delivers its initial history in the step that sends SNAP, and messages are observed last.
  const mayBeOlder = Zxids.equals(delivered, initial) && canDecide(state, epoch, initial, [leader])
  const guards: Readonly<Record<SyncMode, Guards>> = {
    DIFF: {
      "the learner's log is a committed prefix": reported !== undefined && contains(state, end, reported),
      'the zxid is the commit point': Zxids.equals(zxid, end),
    },
    TRUNC: {
      'the zxid is the last commit that the learner has':
        reported !== undefined && Zxids.equals(zxid, upTo(state, end, reported)),
    },
    SNAP: { "the snapshot is the leader's state": Zxids.equals(zxid, delivered) || mayBeOlder },
  }
  const start = mode === 'DIFF' ? (reported ?? zxid) : zxid
  return {
    guards: guards[mode],
    next: { stage: 'batch', reported, batch: { mode, start, end }, isLogReady: mode === 'DIFF' },
  }
}

/** Returns what the leader must have sent before a server writes or delivers. */
const obeys = (state: State, connection: Connection | undefined, id: ServerId, seen: Observation): Guards => {
  const { acceptedEpoch, durable, delivered } = serverOf(state, id)
  const batch = connection?.batch
  const isAt = (mode: SyncMode, place: 'start' | 'end'): boolean =>
    batch?.mode === mode && Zxids.equals(batch[place], pointOf(state, seen))
  const isReady = connection?.isLogReady === true
  if (seen.kind === 'Truncated') return { 'this TRUNC is pending': isAt('TRUNC', 'start') && !isReady }
  if (seen.kind === 'TruncatedHalfway')
    return obeys(state, connection, id, { ...seen, kind: 'Truncated', zxid: seen.goal })
  if (seen.kind === 'Replaced' || seen.kind === 'Repaired')
    return { 'the write is a pending SNAP with its whole sync batch': isAt('SNAP', 'end') && !isReady }
  if (epochOf(state, acceptedEpoch).leader === id) return {}
  if (seen.kind === 'Logged' || seen.kind === 'Acknowledged')
    return { 'the learner has applied DIFF, TRUNC or SNAP': isReady }
  if (seen.kind === 'Adopted')
    return { 'the sync batch is durable': isReady && batch !== undefined && contains(state, durable, batch.end) }
  if (seen.kind !== 'Delivered' || Zxids.equals(pointOf(state, seen), delivered)) return {}
  return seen.hasSnapshot
    ? { 'the leader has sent this SNAP': isAt('SNAP', 'start') }
    : { 'the leader has sent UPTODATE': connection?.stage === 'UPTODATE' }
}

/** Describes a connection for a violation. */
export const showConnection = (connection: Connection | undefined): readonly string[] => {
  if (connection === undefined) return ['the learner has sent no ACKEPOCH']
  const { stage, reported, batch } = connection
  return [
    `the learner has reported ${reported === undefined ? 'a lost disk' : Zxids.show(reported)}`,
    ...(batch === undefined
      ? []
      : [
          `the sync batch of ${batch.mode} begins after ${Zxids.show(batch.start)} and ends at ${Zxids.show(batch.end)}`,
        ]),
    ...(stage === 'batch' ? [] : [`the handshake has reached ${stage}`]),
  ]
}
