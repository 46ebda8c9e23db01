/** The client connections of a server: open, change, close, and stop or resume reading. */
import * as Sequences from '../../core/sequence.js'
import { addressId, SUPER } from '../../service/acl.js'
import { withSuper } from '../../service/authentication.js'
import * as SortedMaps from '../../service/sorted-map.js'
import * as Watches from '../../service/watch.js'
import type { ClientOpened, ConnectionId } from '../event.js'
import { UNTOUCHED, type Connection } from '../state.js'
import type { SessionId } from '../../service/session.js'
import type { Turn } from '../turn.js'
import { auditUnanswered } from '../audit.js'
import { continueLater, emit } from '../turn.js'

export const NO_SESSION: SessionId = 0n

/** A connection as it is accepted. */
export const opened = ({ config }: Turn, { address, connection: id, subject }: ClientOpened): Connection => ({
  id,
  phase: 'opened',
  ids: [
    addressId(address),
    ...(subject === undefined ? [] : withSuper(config.service, { scheme: 'x509', id: subject })),
    ...(config.skipAcl ? [SUPER] : []),
  ],
  authentication: undefined,
  sessionId: NO_SESSION,
  isLocal: false,
  timeoutMs: 0,
  readOnly: undefined,
  pending: Sequences.empty(),
  pendingBytes: 0,
  localWeight: 0,
  restored: 0,
  answers: 'flowing',
  credit: config.limits.answerBytesPerStep,
  reading: 'on',
  lastTouch: UNTOUCHED,
})

export const find = (turn: Turn, id: ConnectionId): Connection | undefined =>
  SortedMaps.get(turn.server.connections, id)

/** The connection that carries the session, if it is one of this server. */
export const ofSession = (turn: Turn, sessionId: SessionId): Connection | undefined => {
  const id = SortedMaps.get(turn.server.connectionOf, sessionId)
  return id === undefined ? undefined : find(turn, id)
}

export const put = (turn: Turn, connection: Connection): void => {
  turn.server.connections = SortedMaps.set(turn.server.connections, connection.id, connection)
}

/** Gives the connection its session; from now on `ofSession` finds it. */
export const bind = (turn: Turn, connection: Connection): void => {
  put(turn, connection)
  turn.server.connectionOf = SortedMaps.set(turn.server.connectionOf, connection.sessionId, connection.id)
}

/** Drops the connection, its watches and whatever it still waits for (FWD-4). Says nothing to anybody. */
export const forget = (turn: Turn, connection: Connection): void => {
  const { server } = turn
  server.connections = SortedMaps.remove(server.connections, connection.id)
  if (SortedMaps.get(server.connectionOf, connection.sessionId) === connection.id) {
    server.connectionOf = SortedMaps.remove(server.connectionOf, connection.sessionId)
  }
  server.outstandingRequests -= connection.pending.length
  server.outstandingBytes -= connection.pendingBytes
  auditUnanswered(turn, connection)
  leaveWatches(turn, connection.id)
  resumeWhenIdle(turn)
}

/** There may be a hundred thousand of them: what is left after a slice goes in later turns. */
const leaveWatches = (turn: Turn, id: ConnectionId): void => {
  const { server, config } = turn
  const left = Watches.leave(server.watches, id)
  if (left === server.watches) return
  server.watches = Watches.sweep(left, config.limits.watchesPerStep)
  if (!Watches.isSwept(server.watches)) continueLater(turn)
}

/** Forgets the connection and closes it, after what has been sent on it. */
export const close = (turn: Turn, connection: Connection): void => {
  forget(turn, connection)
  emit(turn, { kind: 'ClientClose', connection: connection.id })
}

/** FWD-4: closes every connection. What their pending requests come to is unknown to their clients. */
export const closeAll = (turn: Turn): void => {
  const { server } = turn
  for (const [id] of SortedMaps.entries(server.connections)) emit(turn, { kind: 'ClientClose', connection: id })
  server.connections = SortedMaps.empty()
  server.connectionOf = SortedMaps.empty()
  server.watches = Watches.empty
  server.outstandingRequests = 0
  server.outstandingBytes = 0
  server.paused = Sequences.empty()
}

// --- reading

/** Too much of this connection waits. Half of it is little again. */
const isFull = ({ config: { limits } }: Turn, connection: Connection, share = 1): boolean =>
  connection.pending.length >= share * limits.pendingRequests ||
  connection.pendingBytes >= share * limits.pendingBytes ||
  connection.localWeight >= share * limits.answersPerStep

/** Too much waits, of all connections together. */
const isBusy = ({ server, config }: Turn, share = 1): boolean =>
  server.outstandingRequests > share * config.globalOutstandingLimit ||
  server.outstandingBytes > share * config.limits.outstandingBytes

/** Back-pressure: at the limits, reading stops from a client that already has requests under way. */
export const pauseWhenBusy = (turn: Turn, connection: Connection): Connection => {
  if (connection.reading !== 'on' || Sequences.isEmpty(connection.pending)) return connection
  const reading = isFull(turn, connection) ? 'full' : isBusy(turn) ? 'busy' : 'on'
  if (reading === 'on') return connection
  if (reading === 'busy') remember(turn, connection.id)
  emit(turn, { kind: 'ClientPause', connection: connection.id })
  return { ...connection, reading }
}

/**
 * Down at half of its limits a connection is read from again, unless the whole server is busy; and one of which nothing waits
 * is, however busy others keep the server. Called after it has been answered.
 */
export const resumeReading = (turn: Turn, id: ConnectionId): void => {
  const connection = find(turn, id)
  if (connection?.reading === 'busy' && Sequences.isEmpty(connection.pending)) resume(turn, connection)
  if (connection?.reading === 'full' && !isFull(turn, connection, 1 / 2)) {
    if (isBusy(turn) && !Sequences.isEmpty(connection.pending)) {
      remember(turn, id)
      put(turn, { ...connection, reading: 'busy' })
    } else resume(turn, connection)
  }
  resumeWhenIdle(turn)
}

/** Down at half of the limits everybody is read from again. Called whenever less is waiting. */
const resumeWhenIdle = (turn: Turn): void => {
  const { server } = turn
  if (Sequences.isEmpty(server.paused) || isBusy(turn, 1 / 2)) return
  const paused = Sequences.toArray(server.paused)
  server.paused = Sequences.empty()
  for (const id of paused) {
    const connection = find(turn, id)
    if (connection?.reading !== 'busy') continue
    if (isFull(turn, connection, 1 / 2)) put(turn, { ...connection, reading: 'full' })
    else resume(turn, connection)
  }
}

const resume = (turn: Turn, connection: Connection): void => {
  put(turn, { ...connection, reading: 'on' })
  emit(turn, { kind: 'ClientResume', connection: connection.id })
}

/**
 * Who is paused while all of the server is busy. Before they pile up, those that are read from again or closed are left out, and each
 * of the others stands there once: a client may have been paused and read from many times since.
 */
const remember = (turn: Turn, id: ConnectionId): void => {
  const { server } = turn
  const known = server.paused
  const others =
    known.length > 2 * server.connections.size + PAUSED_AT_LEAST
      ? Sequences.fromArray(
          [...new Set(Sequences.toArray(known))].filter((each) => find(turn, each)?.reading === 'busy'),
        )
      : known
  server.paused = Sequences.append(id)(others)
}

const PAUSED_AT_LEAST = 64
