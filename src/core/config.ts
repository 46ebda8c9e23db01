/** The settings of one server. Unlike the ensemble's configuration, they are constant while the process runs. */
import type { Configuration, ServerId } from './configuration.js'
import type { Rules } from './rules.js'
import { rules } from './rules.js'

/** The constant input of `initial` and `step`. Start from `defaultConfig`, and pass the same value to every step. */
export interface CoreConfig {
  /** This server's id. */
  readonly self: ServerId
  /** The initial configuration, from the static configuration file. */
  readonly ensemble: Configuration
  /**
   * Whether the ensemble may change its configuration (RECFG-1 … RECFG-10), like ZooKeeper's `reconfigEnabled`. When
   * disabled, the server keeps the static configuration and ignores configurations from other servers.
   */
  readonly reconfiguration: 'Disabled' | 'Enabled'
  /** The durations from which the core computes its SetTimer effects. */
  readonly timing: Timing
  /** The bounds on the entries that synchronization keeps in memory or reads from disk (SYNC-4). */
  readonly limits: Limits
  /** The guards of the protocol. Production code keeps those of `defaultConfig`. */
  readonly rules: Rules
}

/** Timeouts. As in zoo.cfg, durations are in milliseconds and limits are in ticks. */
export interface Timing {
  /** The length of one tick. */
  readonly tickTimeMs: number
  /** The number of ticks allowed for discovery and synchronization. */
  readonly initLimit: number
  /** The number of ticks of silence after which a leader or learner is considered failed. */
  readonly syncLimit: number
  /** Replaces `syncLimit` at the leader, if it is larger. It does not delay the detection of a silent leader. */
  readonly leaderSyncLimit?: number
  /** The time for which a responsive voter may stop acknowledging, if syncLimit is shorter (BCAST-8.1). */
  readonly minAckTimeoutMs: number
  /** The time to wait for a better vote after a quorum agrees (ELEC-5). */
  readonly finalizeWaitMs: number
  /** The initial interval for resending notifications. It doubles after each resend (ELEC-11). */
  readonly minNotificationIntervalMs: number
  /** The upper bound of the resend interval, and so of the wait after a lost notification. */
  readonly maxNotificationIntervalMs: number
  /** The delay between attempts to connect to the leader's quorum port. */
  readonly reconnectDelayMs: number
}

/** Size limits for synchronization. */
export interface Limits {
  /** The number of committed entries kept in memory for DIFF, like ZooKeeper's `commitLogCount`. */
  readonly committedWindow: number
  /** The maximum number of proposals that a learner buffers during synchronization. It disconnects on overflow. */
  readonly learnerInbox: number
  /**
   * If the log entries that a learner lacks are at most this fraction of the snapshot size, the leader sends them from
   * disk instead of a snapshot (SYNC-4). A negative value disables this. ZooKeeper's default is 0.33.
   */
  readonly snapshotSizeFactor: number
}

/** The timeouts of ZooKeeper's sample zoo.cfg: ticks of 2 s, an initLimit of 10 and a syncLimit of 5. */
export const defaultTiming: Timing = {
  tickTimeMs: 2000,
  initLimit: 10,
  syncLimit: 5,
  minAckTimeoutMs: 5000,
  finalizeWaitMs: 200,
  minNotificationIntervalMs: 200,
  maxNotificationIntervalMs: 3000,
  reconnectDelayMs: 100,
}

/** The default limits. Synchronization from the on-disk log is disabled. */
export const defaultLimits: Limits = { committedWindow: 500, learnerInbox: 100_000, snapshotSizeFactor: -1 }

/** Returns the default settings of server `self`, with reconfiguration disabled. */
export const defaultConfig = (self: ServerId, ensemble: Configuration): CoreConfig => ({
  self,
  ensemble,
  reconfiguration: 'Disabled',
  timing: defaultTiming,
  limits: defaultLimits,
  rules,
})
