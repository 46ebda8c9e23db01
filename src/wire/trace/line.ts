/**
 * The trace format, in which a server records its protocol events as one JSON object per line.
 *
 * Any implementation can write a trace (docs/instrument.md), so each event needs only data that is available where the
 * event occurs. Messages mirror ZooKeeper's packets, with a type and a zxid.
 */
import type { ServerId } from '../../core/configuration.js'
import type { ServerState } from '../../core/message.js'
import type { Epoch } from '../../core/zxid.js'

/** A zxid as `epoch:counter` in decimal. A JSON number cannot hold 64 bits. */
export type ZxidText = string

/**
 * The levels of detail of a trace. Each level includes the previous one.
 *
 * - L1: starts, stops, and applied and broadcast transactions.
 * - L2: sent and received messages.
 * - L3: durable writes.
 *
 * L0 is the client history, which has its own format (docs/schemas/history.schema.json).
 */
export const levels = ['L1', 'L2', 'L3'] as const
export type Level = (typeof levels)[number]

/** The first line that each process writes to a trace file. Without `groups`, a quorum is a majority of the voters. */
export interface TraceHeader extends TracedMembers {
  readonly event: 'trace'
  readonly version: 1
  readonly level: Level
}

/** The membership of the ensemble. */
export interface TracedMembers {
  readonly voters: readonly ServerId[]
  readonly observers?: readonly ServerId[] | undefined
  readonly groups?: readonly TracedGroup[] | undefined
}

/** Voters and their weights. */
export type TracedGroup = readonly { readonly id: ServerId; readonly weight: number }[]

/** A transaction in a trace. `content` is the transaction or its digest, computed the same way on all servers. */
export interface TracedEntry {
  readonly zxid: ZxidText
  readonly content: string
  /**
   * The new membership, if this is a reconfiguration. `true` means that the membership is unknown, so later events
   * cannot be checked.
   */
  readonly reconfiguration?: TracedMembers | true | undefined
}

/** A message on the quorum port. An epoch is written as a zxid, so epoch 5 is `5:0`. */
export type TracedMessage =
  /** `zxid` holds the acceptedEpoch in FOLLOWERINFO and OBSERVERINFO, and the new epoch in LEADERINFO and NEWLEADER. */
  | { readonly type: 'FOLLOWERINFO' | 'OBSERVERINFO' | 'LEADERINFO' | 'NEWLEADER'; readonly zxid: ZxidText }
  /** `zxid` is the learner's last logged zxid. */
  | { readonly type: 'ACKEPOCH'; readonly zxid: ZxidText; readonly currentEpoch: Epoch }
  | { readonly type: 'DIFF' | 'TRUNC' | 'SNAP' | 'ACK' | 'COMMIT' | 'COMMITANDACTIVATE'; readonly zxid: ZxidText }
  | ({ readonly type: 'PROPOSAL' | 'INFORM' | 'INFORMANDACTIVATE' } & TracedEntry)
  /** The checker skips the ignored types, so a trace may omit them. */
  | { readonly type: 'UPTODATE' | IgnoredType; readonly zxid?: ZxidText | undefined }

export const ignoredTypes = ['PING', 'REQUEST', 'REVALIDATE', 'SYNC'] as const
type IgnoredType = (typeof ignoredTypes)[number]

/** The fields common to all events. */
export interface Stamp {
  readonly server: ServerId
  /** The sequence number within this process. It is 1 for the start event and has no gaps. */
  readonly seq: number
  /** A timestamp from any clock. It is only a hint, because messages determine the event order across servers. */
  readonly time?: number | undefined
}

/**
 * The fields specific to each event type. `connection` is the learner's source port, which distinguishes connections
 * between the same two servers.
 */
export type TraceEventBody =
  // L1
  /** The process has loaded its state from disk. */
  | {
      readonly event: 'start'
      readonly acceptedEpoch?: Epoch | undefined
      readonly currentEpoch?: Epoch | undefined
      readonly lastZxid?: ZxidText | undefined
    }
  /** The process shuts down cleanly. A killed process writes no stop event. */
  | { readonly event: 'stop' }
  /** The state machine has applied the next transaction. */
  | { readonly event: 'apply'; readonly zxid: ZxidText; readonly content?: string | undefined }
  /** The primary has assigned a zxid to a new transaction. This event is optional. */
  | { readonly event: 'broadcast'; readonly zxid: ZxidText; readonly content?: string | undefined }
  /** The state machine has loaded the state at `zxid`, from disk or from a leader's snapshot. */
  | { readonly event: 'install'; readonly zxid: ZxidText }
  /** Some events were not recorded. */
  | { readonly event: 'gap' }
  // L2
  | {
      readonly event: 'send'
      readonly to: ServerId
      readonly connection?: number | undefined
      readonly message: TracedMessage
    }
  | {
      readonly event: 'receive'
      readonly from: ServerId
      readonly connection?: number | undefined
      readonly message: TracedMessage
    }
  /** The server sends an election notification. */
  | {
      readonly event: 'notify'
      readonly to: ServerId
      readonly state: ServerState
      readonly leader: ServerId
      readonly zxid: ZxidText
      readonly peerEpoch: Epoch
      /** A string if the round is too large for a JSON number. */
      readonly round: number | string
    }
  // L3: each event reports a write that has become durable.
  | { readonly event: 'acceptedEpoch' | 'currentEpoch'; readonly epoch: Epoch }
  | ({ readonly event: 'append' } & TracedEntry)
  /** The log now ends at `zxid`. */
  | { readonly event: 'truncate'; readonly zxid: ZxidText }
  /** A leader's snapshot has replaced the history. `entries` are later transactions persisted atomically with it. */
  | { readonly event: 'snapshot'; readonly zxid: ZxidText; readonly entries?: readonly TracedEntry[] | undefined }

export type TraceEvent = Stamp & TraceEventBody

export type TraceLine = TraceHeader | TraceEvent
