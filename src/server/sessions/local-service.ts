/**
 * What a server offers without a leader: local sessions (`localSessionsEnabled`), and read-only mode
 * (`readonlymode.enabled`). A local session exists on one server only, and cannot own ephemeral nodes.
 *
 * In read-only mode, a server that cannot find a quorum serves reads to the clients that opt in. Their sessions are
 * local, and end when the server finds a quorum.
 */
import type { SessionId } from '../../service/session.js'
import * as SortedMaps from '../../collections/sorted-map.js'
import { type Outcome, outcome, type View } from '../part.js'
import type { ExpiryBatch, ExpirySearch, SessionTracker } from './tracker.js'
import * as Trackers from './tracker.js'

export interface LocalService {
  /** True while the server serves reads without a quorum. */
  readonly isReadOnly: boolean
  readonly sessions: SessionTracker
  /** The expiry scan in progress, if it needs more than one step. */
  readonly expiring: ExpirySearch | undefined
}

/** The server returns to this value when read-only mode ends. */
export const initial: LocalService = { isReadOnly: false, sessions: SortedMaps.empty(), expiring: undefined }

/** Enters read-only mode if the server is still in the LOOKING state. An incomplete history is never served. */
export const beginReadOnly = ({ server: { peer } }: View, local: LocalService): Outcome<LocalService> =>
  peer.role.kind !== 'Looking' || peer.incomplete !== undefined
    ? outcome(local)
    : outcome({ ...local, isReadOnly: true }, [
        { kind: 'Log', line: ['warn', 'entering read-only mode: no quorum is available', 'read-only.begins'] },
      ])

/** Tracks a new or resumed session. The expiry timer runs only while there are local sessions. */
export const open = (view: View, local: LocalService, id: SessionId, timeoutMs: number): Outcome<LocalService> => {
  const { config, now } = view
  const sessions = Trackers.track(local.sessions, id, timeoutMs, undefined, now.monotonicMs, config.tickTimeMs)
  const timers = local.sessions.size === 0 ? [Trackers.expiryTimer(view, 'session.local')] : []
  return outcome({ ...local, sessions }, timers)
}

/** Extends a session's deadline. Most requests leave it unchanged, and then allocate nothing. */
export const touch = ({ config, now }: View, local: LocalService, id: SessionId): LocalService => {
  const sessions = Trackers.touch(local.sessions, id, now.monotonicMs, config.tickTimeMs)
  return sessions === local.sessions ? local : { ...local, sessions }
}

/** Removes a session that has been closed, or has become global. */
export const forget = (local: LocalService, id: SessionId): LocalService => ({
  ...local,
  sessions: Trackers.forget(local.sessions, id),
})

/** Removes the next batch of expired sessions. The caller closes their connections. */
export const expire = (
  { config, now }: View,
  local: LocalService,
): { readonly state: LocalService; readonly batch: ExpiryBatch } => {
  const batch = Trackers.expiryBatch(
    local.sessions,
    local.expiring,
    ({ deadlineMs }) => deadlineMs <= now.monotonicMs,
    config.limits.expiredPerStep,
    () => 1,
  )
  return { state: batch.ids.reduce(forget, { ...local, expiring: batch.search }), batch }
}
