/**
 * Progress budgets are limits on how long servers may take to make progress. They are derived from the configuration
 * and the simulated delays.
 */
import { MAX_SYNC_MS } from '../../world/disks/disk-queue.js'
import { MAX_DELAY_MS } from '../../world/network/links.js'
import type { WorldOptions } from '../../world/options.js'
import { worldTimingOf } from '../../world/options.js'

/**
 * The worst-case round trip: deliver a message, finish a running fsync, fsync the new data and deliver the response.
 */
const roundTripMs = 2 * MAX_DELAY_MS + 2 * MAX_SYNC_MS
/** Votes, connection, discovery and synchronization need fewer than ten round trips. */
const joinMs = 10 * roundTripMs

export type Budgets = ReturnType<typeof budgetsOf>

/** Returns the budgets of a world. Times are in simulated milliseconds. */
export const budgetsOf = (options: Pick<WorldOptions, 'timeouts'>) => {
  const { tickTimeMs, initLimit, syncLimit, finalizeWaitMs, minNotificationIntervalMs, maxNotificationIntervalMs } =
    worldTimingOf(options)
  const initMs = initLimit * tickTimeMs
  const syncMs = syncLimit * tickTimeMs
  return {
    initMs,
    syncMs,
    roundTripMs,
    joinMs,
    heartbeatMs: tickTimeMs / 2,
    /** The leader checks its learners twice per syncLimit. */
    dropMs: 1.5 * syncMs,
    leaveMs: syncMs + tickTimeMs / 10,
    responseMs: tickTimeMs,
    /**
     * The failover budget allows time to resend one vote. The first vote is lost if its receiver still follows the old
     * leader.
     */
    failoverMs: minNotificationIntervalMs + finalizeWaitMs + joinMs,
    /**
     * The time for failure detection and three election attempts. One attempt may already be in progress, one may split
     * the vote (LIVE-1), and one may be forced by a voter with a higher acceptedEpoch (DISC-2).
     */
    recoveryMs: 1.5 * syncMs + 3 * (initMs + maxNotificationIntervalMs),
    recoveryEpochs: 3,
    connectRetries: 20,
  } as const
}
