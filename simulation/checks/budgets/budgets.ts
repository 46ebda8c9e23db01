/** Derives the limits on how long servers may take to make progress from their timeouts and the simulated delays. */
import { MAX_SYNC_MS } from '../../world/disks/disk-queue.js'
import { MAX_DELAY_MS } from '../../world/network/links.js'
import type { WorldOptions } from '../../world/options.js'
import { worldTiming, worldTimingOf } from '../../world/options.js'
import type { Timeouts } from '../../world/timeouts.js'

/** The worst-case round trip: a message, the fsync in progress, the fsync of the new data, and the response. */
export const roundTripMs = 2 * MAX_DELAY_MS + 2 * MAX_SYNC_MS
/** Votes, connection, discovery and synchronization need fewer than ten round trips. */
export const joinMs = 10 * roundTripMs
/** A failover has time to resend one vote. The first vote is lost if its receiver still follows the old leader. */
export const failoverMs = worldTiming.minNotificationIntervalMs + worldTiming.finalizeWaitMs + joinMs
/** The number of epochs that a recovery may need, one for each of its attempts. */
export const RECOVERY_EPOCHS = 3
export const CONNECT_RETRIES = 20

/** Returns the limit of discovery and synchronization. It doubles with each timeout, up to one minute (LIVE-2). */
export const attemptMsOf = (initMs: number, timeouts: number): number =>
  Math.max(initMs, Math.min(initMs * 2 ** timeouts, 60_000))

export type Budgets = ReturnType<typeof budgetsOf>

/** Returns the budgets of a server with these timeouts. Times are in simulated milliseconds. */
export const budgetsOf = (options: Pick<WorldOptions, 'timeouts'>) => {
  const { tickTimeMs, initLimit, syncLimit, maxNotificationIntervalMs } = worldTimingOf(options)
  const initMs = initLimit * tickTimeMs
  const syncMs = syncLimit * tickTimeMs
  return {
    initMs,
    syncMs,
    heartbeatMs: tickTimeMs / 2,
    /** The leader checks its learners twice per syncLimit. */
    dropMs: 1.5 * syncMs,
    /** A learner checks its leader 50 times per tick (BCAST-8.3). */
    leaveMs: syncMs + Math.ceil(tickTimeMs / 50) + 1,
    responseMs: tickTimeMs,
    /**
     * The time for failure detection and three election attempts. One attempt may already be in progress, one may split
     * the vote (LIVE-1), and one may be forced by a voter with a higher acceptedEpoch (DISC-2).
     */
    recoveryMs: 1.5 * syncMs + 3 * (initMs + maxNotificationIntervalMs),
  } as const
}

/** Returns a budget of the slowest of these servers. An election or a commit may have to wait for any of them. */
export const longestOf = (all: Iterable<Timeouts>, name: keyof Budgets): number =>
  Math.max(0, ...Array.from(all, (timeouts) => budgetsOf({ timeouts })[name]))
