/** Names the situations that a session meets in a run of real servers. */
import { isShort } from '../../../src/server/sessions/lease.js'
import * as SortedMaps from '../../../src/collections/sorted-map.js'
import type { Story } from './lease-calls.js'
import { trackedIn } from './lease-calls.js'

/** Returns which situations occur in the story. */
export const situationsOf = ({ run, leader, session, isInherited, moves }: Story) => {
  const steps = moves.map(({ step }) => step)
  const events = moves.flatMap(({ actions }) => actions.map(([, event]) => event))
  const owners = steps.map(({ after }) => trackedIn(after, session)?.owners ?? [])
  const expiry = steps.find(({ before, after }) => trackedIn(before, session) && !trackedIn(after, session))
  const lateMs = expiry ? expiry.now.monotonicMs - (trackedIn(expiry.before, session)?.deadlineMs ?? 0) : 0
  const stamps = steps.flatMap(({ id, now }) => (id === leader ? [now.monotonicMs] : []))
  const isShortSession = steps.some(
    (step) => step.id === leader && isShort({ ...step, server: step.after }, run.timeoutMs),
  )
  return {
    isShort: isShortSession,
    isLong: !isShortSession,
    isInherited,
    hasMoved: owners.some(({ length }) => length > 1),
    /** A learner's lease ends while it has a connection of the session. */
    hasLostOwner: steps.some(
      ({ id, before, after }) =>
        id !== leader && SortedMaps.has(before.connectionOf, session) && after.lease.endedAtMs !== undefined,
    ),
    /** The leader's lease resumes while it tracks the session. */
    hasOutage: steps.some(
      ({ before, after }) =>
        trackedIn(before, session) !== undefined &&
        before.lease.endedAtMs !== undefined &&
        after.lease.endedAtMs === undefined,
    ),
    hasLabel: events.some(([name, , label]) => name === 'ping' && label !== undefined),
    hasStandIn: events.some(([name]) => name === 'standIn'),
    hasWrapped: stamps.some((ms) => ms < 2 ** 32) && stamps.some((ms) => ms >= 2 ** 32),
    hasExpired: expiry !== undefined,
    hasWaitedToExpire: expiry !== undefined && lateMs > expiry.config.tickTimeMs,
  }
}
