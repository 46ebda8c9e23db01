/**
 * The facts that a checker can observe about a server. The simulator and the explorer read them from the core's state
 * and writes (observe.ts, disk.ts), and the oracle infers them from messages. Elections, timers and pings produce none.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Entry } from '../../src/core/message.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import type { SentClaim } from './messages.js'

/** The details of each kind of observation. `among` lists the servers that a leader counted toward its quorum. */
interface Details {
  /** The server offers a new epoch, so it must have promised that epoch to itself. */
  readonly Offered: { readonly epoch: Epoch }
  /** acceptedEpoch is durable. */
  readonly Promised: { readonly epoch: Epoch; readonly leader: ServerId }
  /** The leader has completed discovery. */
  readonly Discovered: { readonly epoch: Epoch; readonly among: readonly ServerId[] }
  /** The learner sends ACKEPOCH with its last zxid, after a new or a repeated promise. */
  readonly Joined: { readonly epoch: Epoch; readonly leader: ServerId; readonly zxid: Zxid }
  /** The log now ends at `zxid`. It need not be durable yet. The oracle also uses this for the next three cases. */
  readonly Logged: { readonly epoch: Epoch; readonly zxid: Zxid }
  /** The log on disk is truncated after `zxid`. */
  readonly Truncated: { readonly epoch: Epoch; readonly zxid: Zxid }
  /** A crash has stopped the truncation after `goal`, when the log on disk still ended at `zxid`. */
  readonly TruncatedHalfway: { readonly epoch: Epoch; readonly zxid: Zxid; readonly goal: Zxid }
  /** A snapshot and the entries up to `zxid` have replaced the history on disk. */
  readonly Replaced: { readonly epoch: Epoch; readonly zxid: Zxid }
  /** The log is durable up to `zxid`. */
  readonly Flushed: { readonly zxid: Zxid }
  /** currentEpoch is durable. */
  readonly Adopted: { readonly epoch: Epoch }
  readonly Established: { readonly epoch: Epoch; readonly among: readonly ServerId[] }
  readonly Proposed: { readonly epoch: Epoch; readonly entry: Entry<unknown> }
  /** The server sends the ACK of a proposal, or the leader counts its own durable log. */
  readonly Acknowledged: { readonly zxid: Zxid }
  readonly Committed: { readonly zxid: Zxid; readonly among: readonly ServerId[] }
  /**
   * The state machine is now at `zxid`. `entries` lists the newly applied zxids that are still in memory. Only with a
   * snapshot may the state be older than before.
   */
  readonly Delivered: { readonly zxid: Zxid; readonly entries: readonly Zxid[]; readonly hasSnapshot: boolean }
  /** The server keeps its log up to `zxid`, and its state machine up to `applied`. */
  readonly Crashed: { readonly zxid: Zxid; readonly applied: Zxid }
  /** After a crash, the state machine restarts from the server's own snapshot at `zxid`. */
  readonly Restored: { readonly zxid: Zxid }
  readonly LostDisk: unknown
  /** The learner sends ACKEPOCH with zxid −1. */
  readonly ReportedLoss: { readonly epoch: Epoch; readonly leader: ServerId }
  /** A server that had lost its disk has received the history up to `zxid`. */
  readonly Repaired: { readonly epoch: Epoch; readonly zxid: Zxid }
  readonly Sent: { readonly to: ServerId; readonly claim: SentClaim }
  /** The last zxid in an ACKEPOCH. It decides between DIFF and TRUNC, so it matters after a repeated promise too. */
  readonly ReportedLog: { readonly zxid: Zxid }
  /** `log` lists the zxids of a suffix of the log, after that of the snapshot or entry which precedes it. */
  readonly HasLog: { readonly log: readonly Zxid[] }
  readonly HasEntries: { readonly entries: readonly Entry<unknown>[] }
  readonly HasEpochs: { readonly acceptedEpoch: Epoch; readonly currentEpoch: Epoch }
}

/** A fact about one server. Observations are plain data, so the explorer can apply them to many states. */
export type Observation<Kind extends keyof Details = keyof Details> = {
  [K in Kind]: { readonly kind: K } & Details[K]
}[Kind]
