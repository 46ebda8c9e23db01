/**
 * Progress budgets are limits on how long servers may take to make progress. They are derived from the configuration
 * and the simulated delays.
 */
import type { Timing } from '../../../src/core/config.js'
import { MAX_SYNC_MS } from '../../world/disks/disk-queue.js'
import { MAX_DELAY_MS } from '../../world/network/links.js'
import { worldTiming } from '../../world/options.js'

/** The longest delays without a fault. */
export interface UsualDelays {
  readonly packetMs: number
  readonly syncMs: number
  /** The amount by which a timer may miss its time. */
  readonly timerMs: number
}

/** Returns the budgets of an ensemble. Times are in simulated milliseconds. */
export const budgetsOf = (timing: Timing, usual: UsualDelays) => {
  const { tickTimeMs, initLimit, syncLimit, leaderSyncLimit = 0 } = timing
  const initMs = initLimit * tickTimeMs
  const syncMs = syncLimit * tickTimeMs
  const leaderSyncMs = Math.max(syncLimit, leaderSyncLimit) * tickTimeMs
  const roundTripMs = 2 * usual.packetMs + 2 * usual.syncMs
  const joinMs = 10 * roundTripMs
  const checksPerLagCheck = Math.ceil(timing.minAckTimeoutMs / leaderSyncMs)
  return {
    timing,
    timerMs: usual.timerMs,
    initMs,
    /** The time after which a server may give up on discovery or synchronization. */
    attemptMs: initMs,
    syncMs,
    leaderSyncMs,
    /** The worst case: deliver a message, finish a running fsync, fsync the new data and deliver the response. */
    roundTripMs,
    /** Votes, connection, discovery and synchronization need fewer than ten round trips. */
    joinMs,
    heartbeatMs: tickTimeMs / 2,
    /** The leader checks its learners twice per syncLimit. */
    dropMs: 1.5 * leaderSyncMs,
    /** Only some of those checks look at the acknowledgements (BCAST-8). */
    checksPerLagCheck,
    lagMs: 1.5 * leaderSyncMs * checksPerLagCheck,
    leaveMs: syncMs + tickTimeMs / 10,
    responseMs: tickTimeMs,
    /**
     * The failover budget allows time to resend one vote. The first vote is lost if its receiver still follows the old
     * leader.
     */
    failoverMs: timing.minNotificationIntervalMs + timing.finalizeWaitMs + joinMs,
    /**
     * The time for failure detection and three election attempts. One attempt may already be in progress, one may split
     * the vote (LIVE-1), and one may be forced by a voter with a higher acceptedEpoch (DISC-2).
     */
    recoveryMs: 1.5 * leaderSyncMs + 3 * (initMs + timing.maxNotificationIntervalMs),
    recoveryEpochs: 3,
    connectRetries: 20,
  } as const
}

export type Budgets = ReturnType<typeof budgetsOf>

/** The budgets of the world. */
export const budgets = budgetsOf(worldTiming, { packetMs: MAX_DELAY_MS, syncMs: MAX_SYNC_MS, timerMs: 0 })
