/** Signs of life of clients, written down where the leader will see them. SESS-2. */
import * as Sequences from '../core/sequence.js'
import type { Connection, LastTouch, Leadership } from './state.js'
import { withQueue, withSessions } from './state.js'
import type { Turn } from './turn.js'
import type { SessionTouch } from './packet.js'
import { put } from './clients/connections.js'
import { MAXIMUM_TOUCHES_PER_PING } from './limits.js'
import * as tracker from './tracker.js'

/**
 * SESS-2. Any request or ping of an open connection touches its session: in the leader's tracker at once, in a
 * learner's touch table until the next PING. What says nothing new is not written down again.
 */
export const touch = (turn: Turn, connection: Connection): Connection => {
  const { leadership } = turn.server
  if (connection.isLocal) return touchLocal(turn, connection)
  return leadership === undefined ? list(turn, connection) : extend(turn, connection, leadership)
}

/** On a learner: once a PING. */
const list = (turn: Turn, connection: Connection): Connection => {
  const { server } = turn
  const { pingRound } = server
  const { lastTouch, sessionId: id, timeoutMs } = connection
  const isListed = lastTouch.kind === 'Listed' && lastTouch.pingRound === pingRound
  if (isListed || server.touches.length >= MAXIMUM_TOUCHES_PER_PING) return connection
  server.touches = Sequences.append<SessionTouch>({ id, timeoutMs })(server.touches)
  return noted(turn, connection, { kind: 'Listed', pingRound })
}

/** On the leader: when the session's deadline moves, which it does by whole ticks. */
const extend = (turn: Turn, connection: Connection, leadership: Leadership): Connection => {
  const { server, config, now } = turn
  const { lastTouch, sessionId, timeoutMs } = connection
  const deadlineMs = tracker.deadlineOf(now.monotonicMs, timeoutMs, config.tickTimeMs)
  if (lastTouch.kind === 'Extended' && lastTouch.deadlineMs === deadlineMs) return connection
  const sessions = tracker.touch(leadership.sessions, sessionId, now.monotonicMs, config.tickTimeMs)
  if (sessions !== leadership.sessions) server.leadership = withSessions(leadership, sessions)
  return noted(turn, connection, { kind: 'Extended', deadlineMs })
}

const touchLocal = (turn: Turn, connection: Connection): Connection => {
  const { server, config, now } = turn
  server.localSessions = tracker.touch(server.localSessions, connection.sessionId, now.monotonicMs, config.tickTimeMs)
  return connection
}

const noted = (turn: Turn, connection: Connection, lastTouch: LastTouch): Connection => {
  const after = withQueue(connection, connection, lastTouch)
  put(turn, after)
  return after
}

/** A learner answers PING with its touch table and starts a new one. */
export const takeTouches = (turn: Turn): readonly SessionTouch[] => {
  const { server } = turn
  const touches = Sequences.toArray(server.touches)
  server.touches = Sequences.empty()
  server.pingRound += 1
  return touches
}
