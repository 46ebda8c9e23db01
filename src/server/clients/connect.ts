/** A client arrives: session establishment, in the order in which ZooKeeper decides. SESS-1, SESS-3, SESS-4. */
import * as Zxids from '../../core/zxid.js'
import type { ConnectRequest } from '../../service/request.js'
import type { SessionId } from '../../service/session.js'
import { isPasswordOf, negotiateTimeout } from '../../service/session.js'
import * as SortedMaps from '../../service/sorted-map.js'
import type { ClientOpened, ConnectionId } from '../event.js'
import type { Connection } from '../state.js'
import type { Turn } from '../turn.js'
import { bind, close, find, NO_SESSION, ofSession, opened, put } from './connections.js'
import { askLeader, createSession, reattach } from '../forward.js'
import { isLocal, openLocal } from './local-sessions.js'
import { accept, reject } from './settle.js'
import { cite, emit } from '../turn.js'

/** Who comes while nobody is served is turned away at once. */
export const clientOpened = (turn: Turn, event: ClientOpened): void => {
  const { connection: id } = event
  const { service, isReadOnly } = turn.server
  if (service.kind === 'NotServing' && !isReadOnly) emit(turn, { kind: 'ClientClose', connection: id })
  else if (SortedMaps.get(turn.server.connections, id) === undefined) put(turn, opened(turn, event))
}

export const clientConnect = (turn: Turn, id: ConnectionId, request: ConnectRequest): void => {
  const { server, config } = turn
  const connection = find(turn, id)
  if (connection === undefined) return
  // A second ConnectRequest on one connection is no request at all.
  if (connection.phase !== 'opened') {
    close(turn, connection)
    return
  }
  // Who wants to write must look for a server that has a quorum.
  if (server.isReadOnly && request.readOnly !== true) {
    close(turn, connection)
    return
  }
  if (Zxids.isAfter(request.lastZxidSeen, server.lastProcessed)) {
    // SESS-3: this server is behind what the client has seen; it must try another.
    cite(turn, 'SESS-3')
    close(turn, connection)
    return
  }
  const timeoutMs = negotiateTimeout(request.timeoutMs, config.minSessionTimeoutMs, config.maxSessionTimeoutMs)
  const arriving: Connection = { ...connection, timeoutMs, readOnly: request.readOnly }
  emit(turn, { kind: 'ClientPause', connection: id })
  if (request.sessionId === NO_SESSION) create(turn, arriving)
  else resume(turn, { ...arriving, sessionId: request.sessionId }, request.password)
}

/** SESS-1: a new session; the answer comes when its transaction has been applied here. */
const create = (turn: Turn, connection: Connection): void => {
  const { server, config } = turn
  const sessionId = newSessionId(turn)
  cite(turn, 'SESS-1')
  if (server.isReadOnly || config.localSessions !== 'Disabled') {
    openLocal(turn, { ...connection, sessionId })
    return
  }
  bind(turn, { ...connection, phase: 'creating', sessionId })
  createSession(turn, sessionId, connection.timeoutMs)
}

/** Ids begin at the time of a start, and a machine whose clock does not run while it is off may start at the same time again. */
const newSessionId = ({ server }: Turn): SessionId => {
  let sessionId = server.nextSessionId
  while (SortedMaps.get(server.database.sessions, sessionId) !== undefined)
    sessionId = BigInt.asIntN(64, sessionId + 1n)
  server.nextSessionId = BigInt.asIntN(64, sessionId + 1n)
  return sessionId
}

/** SESS-4: an old session. One connection a session: an earlier one here ends, for who has the password. */
const resume = (turn: Turn, connection: Connection, password: Uint8Array): void => {
  const { server, config } = turn
  const { sessionId, timeoutMs } = connection
  cite(turn, 'SESS-4')
  if (!isPasswordOf(sessionId, password)) {
    reject(turn, connection)
    return
  }
  const former = ofSession(turn, sessionId)
  if (former !== undefined) close(turn, former)
  if (isLocal(turn, sessionId)) {
    openLocal(turn, connection)
  } else if (server.isReadOnly) {
    // The ensemble may know the session, and nobody can ask: its client looks elsewhere, or asks for a new one.
    close(turn, connection)
  } else if (server.leadership === undefined) {
    bind(turn, { ...connection, phase: 'validating' })
    askLeader(turn, sessionId, timeoutMs)
  } else if (reattach(turn, sessionId, timeoutMs, config.core.self)) {
    bind(turn, connection)
    accept(turn, connection)
  } else {
    reject(turn, connection)
  }
}
