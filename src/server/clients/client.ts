/** Requests of clients: what is local is answered, what must be ordered goes on its way, each in its turn. */
import * as Sequences from '../../core/sequence.js'
import { ZERO } from '../../core/zxid.js'
import { isRequiredProved } from '../../service/authentication.js'
import { errorCode } from '../../service/error.js'
import type { ClientRequest } from '../../service/request.js'
import type { ConnectionId } from '../event.js'
import type { Connection } from '../state.js'
import type { Turn } from '../turn.js'
import { answer, type AtOnce } from './answer.js'
import { proceed } from './answering.js'
import { close, find, forget, pauseWhenBusy, put } from './connections.js'
import { order, sync } from '../forward.js'
import { MAXIMUM_PENDING_PER_CONNECTION } from '../limits.js'
import { isOrdered } from './ordered.js'
import { enqueue } from './queue.js'
import { memoryOf } from './queue-weight.js'
import { touch } from '../touch.js'
import * as SortedMaps from '../../service/sorted-map.js'
import { emit, replyAt } from '../turn.js'
import { boundWatches } from './watching.js'
import { localOutcome, upgrade } from './local-sessions.js'

export const clientRequested = (
  turn: Turn,
  id: ConnectionId,
  { xid, request }: ClientRequest,
  frameBytes: number,
): void => {
  const found = find(turn, id)
  if (found === undefined) return
  if (found.phase !== 'open' || request.op === 'createSession') {
    close(turn, found)
    return
  }
  if (request.op !== 'auth' && request.op !== 'sasl' && !isRequiredProved(turn.config.service, found.ids)) {
    replyAt(turn, id, xid, ZERO, errorCode.SESSIONCLOSEDREQUIRESASLAUTH, undefined)
    close(turn, found)
    return
  }
  const connection = touch(turn, found)
  // Pings and auth replies are matched by their own xids, so they need not wait for anything.
  const overtakes = request.op === 'ping' || request.op === 'auth' || request.op === 'sasl'
  const isLong = request.op === 'setWatches' || request.op === 'setWatches2' || request.op === 'getEphemerals'
  if (!isOrdered(request) && !isLong && (overtakes || isIdle(connection))) {
    answerNow(turn, connection, xid, request)
    return
  }
  if (connection.pending.length >= MAXIMUM_PENDING_PER_CONNECTION) {
    closeForExcess(turn, connection, 'it has too many requests pending')
    return
  }
  const bytes = memoryOf(request, frameBytes)
  if (!makeRoom(turn, connection, bytes)) return
  const outcome = localOutcome(turn, connection, request)
  // In the queue before it is ordered: with one server a write may be delivered within this very step.
  const queued = enqueue(turn, connection, xid, request, bytes, outcome)
  put(turn, queued)
  const isOurs = outcome !== undefined || !isOrdered(request)
  if (isOurs) proceed(turn, queued)
  const waiting = find(turn, id)
  if (waiting !== undefined) put(turn, pauseWhenBusy(turn, waiting))
  if (isOurs) return
  if (request.op === 'sync') sync(turn, id, connection.sessionId, xid, request)
  else if (isOrdered(request)) {
    upgrade(turn, id, request)
    order(turn, connection.sessionId, xid, request, connection.ids)
  }
}

/** Nothing waits, and nothing is held back. */
const isIdle = ({ pending, answers }: Connection): boolean => Sequences.isEmpty(pending) && answers === 'flowing'

const answerNow = (turn: Turn, connection: Connection, xid: number, request: AtOnce): void => {
  const { watches } = turn.server
  if (!answer(turn, connection, xid, request)) close(turn, connection)
  else if (watches !== turn.server.watches) boundWatches(turn, connection.id)
}

const closeForExcess = (turn: Turn, connection: Connection, problem: string): void => {
  emit(turn, { kind: 'Log', line: ['warn', `client connection ${connection.id} closed: ${problem}`, 'client.closed'] })
  close(turn, connection)
}

/** Reading has stopped long before. Where all wait too long all the same, who has most goes. False: it is who asks now. */
const makeRoom = (turn: Turn, asking: Connection, bytes: number): boolean => {
  const { server, config } = turn
  if (server.outstandingBytes + bytes <= config.limits.outstandingBytesAtMost) return true
  let most = { ...asking, pendingBytes: asking.pendingBytes + bytes }
  for (const [, each] of SortedMaps.entries(server.connections)) if (each.pendingBytes > most.pendingBytes) most = each
  closeForExcess(
    turn,
    most.id === asking.id ? asking : most,
    `of ${server.outstandingBytes} bytes of waiting requests it has most`,
  )
  return most.id !== asking.id
}

/** The client is gone. Its session lives on until it expires; what it had asked for is answered to nobody. */
export const clientClosed = (turn: Turn, id: ConnectionId): void => {
  const connection = find(turn, id)
  if (connection !== undefined) forget(turn, connection)
}
