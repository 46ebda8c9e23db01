/**
 * The types of the node protocol (docs/node.md), in which the simulator and a node exchange lines of JSON. They mirror
 * the core's events and effects (src/core/event.ts, src/core/effect.ts). Transactions are opaque strings, and
 * reconfiguration is omitted.
 */
import type { Timing } from '../../../src/core/config.js'
import type { MemberRole, ServerId } from '../../../src/core/configuration.js'
import type { ServiceState, Token } from '../../../src/core/effect.js'
import type { ConnectionSide, ServerState } from '../../../src/core/message.js'
import type { SetTimer, TimerName } from '../../../src/core/timer.js'
import type { Vote } from '../../../src/core/vote.js'
import type { Epoch, Zxid } from '../../../src/core/zxid.js'

// --- shared values

export interface NodeEntry {
  readonly zxid: Zxid
  readonly transaction: string
}

/** An election notification (ELEC-2). `vote` is absent if the sender has no vote. */
export interface NodeNotification {
  readonly state: ServerState
  readonly vote?: Vote | undefined
  readonly round: number
}

export type NodeMessage =
  // Learner to leader.
  | { readonly type: 'FOLLOWERINFO'; readonly role: MemberRole; readonly acceptedEpoch: Epoch }
  | { readonly type: 'ACKEPOCH'; readonly currentEpoch: Epoch; readonly lastZxid: Zxid }
  | { readonly type: 'ACK'; readonly zxid: Zxid }
  // Leader to learner.
  | { readonly type: 'LEADERINFO' | 'NEWLEADER'; readonly epoch: Epoch }
  | { readonly type: 'DIFF' | 'TRUNC' | 'SNAP' | 'COMMIT'; readonly zxid: Zxid }
  | { readonly type: 'PROPOSAL' | 'INFORM'; readonly entry: NodeEntry }
  | { readonly type: 'UPTODATE' }
  // Both directions.
  | { readonly type: 'PING'; readonly zxid: Zxid }

// --- to the node

/** The configuration that a server starts with. */
export interface NodeConfig {
  readonly self: ServerId
  readonly voters: readonly ServerId[]
  readonly observers: readonly ServerId[]
  readonly timing: Timing
}

export interface NodeDurableState {
  readonly acceptedEpoch: Epoch
  readonly currentEpoch: Epoch
  /** The zxid of the snapshot; `entries` follow it. */
  readonly base: Zxid
  readonly entries: readonly NodeEntry[]
  /** False if the history may lack acknowledged transactions (ELEC-10). */
  readonly trusted: boolean
}

export type NodeEvent =
  | { readonly kind: 'Started'; readonly config: NodeConfig; readonly durable: NodeDurableState }
  | { readonly kind: 'Notified'; readonly from: ServerId; readonly notification: NodeNotification }
  | { readonly kind: 'Connected' | 'Disconnected'; readonly from: ServerId; readonly side: ConnectionSide }
  | {
      readonly kind: 'Received'
      readonly from: ServerId
      readonly side: ConnectionSide
      readonly message: NodeMessage
    }
  | { readonly kind: 'TimerFired'; readonly timer: TimerName }
  | { readonly kind: 'Persisted'; readonly token: Token }
  | { readonly kind: 'Submitted'; readonly transaction: string }

// --- from the node

export type NodeDurable =
  | { readonly kind: 'AcceptedEpoch' | 'CurrentEpoch'; readonly epoch: Epoch }
  | { readonly kind: 'Append'; readonly entries: readonly NodeEntry[] }
  | { readonly kind: 'Truncate'; readonly zxid: Zxid }
  | { readonly kind: 'Snapshot'; readonly zxid: Zxid; readonly entries: readonly NodeEntry[] }

export type NodeEffect =
  | { readonly kind: 'Notify'; readonly to: ServerId; readonly notification: NodeNotification }
  | { readonly kind: 'Connect'; readonly to: ServerId }
  | { readonly kind: 'Disconnect'; readonly from: ServerId; readonly side: ConnectionSide }
  | { readonly kind: 'Send'; readonly to: ServerId; readonly side: ConnectionSide; readonly message: NodeMessage }
  | { readonly kind: 'Persist'; readonly token: Token; readonly durable: NodeDurable }
  | SetTimer
  | { readonly kind: 'CancelTimer'; readonly timer: TimerName }
  | { readonly kind: 'Deliver' | 'Proposed'; readonly entry: NodeEntry }
  | { readonly kind: 'InstallSnapshot'; readonly zxid: Zxid }
  | { readonly kind: 'ServiceChanged'; readonly service: ServiceState }
  | { readonly kind: 'Refused'; readonly transaction: string }
  | { readonly kind: 'HistoriesDiffer' | 'Fatal'; readonly reason: string }
