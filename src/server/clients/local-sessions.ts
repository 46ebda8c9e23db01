/**
 * Sessions that live on this server alone, without a transaction: while it serves reads without a quorum, or always with
 * `localSessionsEnabled`. They own no nodes: one that makes an ephemeral node becomes a session of the ensemble first.
 */
import type { RequestResult } from '../../service/apply.js'
import { errorCode } from '../../service/error.js'
import * as SortedMaps from '../../service/sorted-map.js'
import { isEphemeralMode } from '../../service/prepare/prepare-create.js'
import type { MultiOperation, Request } from '../../service/request.js'
import type { SessionId } from '../../service/session.js'
import { bind, close, find, ofSession, put } from './connections.js'
import type { ConnectionId } from '../event.js'
import { createSession } from '../forward.js'
import { isOrdered } from './ordered.js'
import { accept } from './settle.js'
import type { Connection } from '../state.js'
import { hasListened } from '../process-pause.js'
import * as tracker from '../tracker.js'
import type { Turn } from '../turn.js'
import { emit } from '../turn.js'

/** Opens the session, or takes it up again. */
export const openLocal = (turn: Turn, connection: Connection): void => {
  const { server, config, now } = turn
  const { sessionId, timeoutMs } = connection
  if (server.localSessions.size === 0) watchExpiry(turn)
  const self = config.core.self
  server.localSessions = tracker.track(
    server.localSessions,
    sessionId,
    timeoutMs,
    self,
    now.monotonicMs,
    config.tickTimeMs,
  )
  const local: Connection = { ...connection, isLocal: true }
  bind(turn, local)
  accept(turn, local)
}

export const isLocal = ({ server }: Turn, sessionId: SessionId): boolean =>
  SortedMaps.get(server.localSessions, sessionId) !== undefined

const forgetLocal = ({ server }: Turn, sessionId: SessionId): void => {
  server.localSessions = tracker.forget(server.localSessions, sessionId)
}

/** A timer: those that have been silent for too long end, a slice at a time. */
export const expireLocal = (turn: Turn): void => {
  const { server, config, now } = turn
  if (!hasListened(turn)) return watchExpiry(turn)
  const { expiringLocal } = server
  let search = expiringLocal ?? SortedMaps.restOf(server.localSessions)
  for (let count = 0; ; count += 1) {
    const next = tracker.nextExpired(server.localSessions, search, now.monotonicMs)
    server.expiringLocal = next === undefined ? undefined : search
    // As with those of the ensemble (leader.ts).
    if (next === undefined && expiringLocal === undefined) break
    if (next === undefined || count === config.limits.expiredPerStep)
      return emit(turn, { kind: 'SetTimer', timer: 'session.local', afterMs: 1 })
    search = next.search
    forgetLocal(turn, next.id)
    const connection = ofSession(turn, next.id)
    if (connection !== undefined) close(turn, connection)
  }
  if (server.localSessions.size > 0) watchExpiry(turn)
}

const watchExpiry = (turn: Turn): void => {
  const afterMs = tracker.untilNextBucket(turn.now.monotonicMs, turn.config.tickTimeMs)
  emit(turn, { kind: 'SetTimer', timer: 'session.local', afterMs })
}

/**
 * What a request of a local session comes to, where no leader is to be asked: it ends here, it may not write while there is no
 * quorum, and it may own nothing. undefined: it goes the way of all requests.
 */
export const localOutcome = (turn: Turn, connection: Connection, request: Request): RequestResult | undefined => {
  const { server, config } = turn
  if (!connection.isLocal || !isOrdered(request)) return undefined
  if (request.op === 'closeSession') {
    forgetLocal(turn, connection.sessionId)
    return { error: errorCode.OK, body: undefined }
  }
  if (server.isReadOnly) return { error: errorCode.NOTREADONLY, body: undefined }
  return makesEphemeral(request) && config.localSessions !== 'Upgraded'
    ? { error: errorCode.EPHEMERALONLOCALSESSION, body: undefined }
    : undefined
}

/**
 * Before a session owns a node the ensemble hears of it. The request is in its queue by now: a leader that can order no more
 * closes all connections within this very step.
 */
export const upgrade = (turn: Turn, id: ConnectionId, request: Request): void => {
  const connection = find(turn, id)
  if (connection?.isLocal !== true || !makesEphemeral(request)) return
  forgetLocal(turn, connection.sessionId)
  put(turn, { ...connection, isLocal: false })
  createSession(turn, connection.sessionId, connection.timeoutMs)
}

const makesEphemeral = (request: Request): boolean =>
  request.op === 'multi' ? request.operations.some(isEphemeral) : 'flags' in request && isEphemeral(request)

const isEphemeral = (operation: MultiOperation): boolean => 'flags' in operation && isEphemeralMode(operation.flags)
