/**
 * Splits each session into three ordered threads: its writes, its reads and its expiry. Reads and completed writes keep
 * their relative order. An indeterminate write may take effect after a read on the next connection (FWD-4, SESS-5).
 */
import type { SessionId } from '../../../src/service/session.js'
import type { PartialResult } from '../../sequential/result.js'
import type { Operation } from '../../sequential/service.js'
import type { Call, History } from '../history/history.js'
import { isCompleted, isWrite } from '../history/history.js'
import type { Expiry } from '../history/indeterminate.js'
import { expiries, checkable } from '../history/indeterminate.js'
import { observableWrites } from '../history/reads-from.js'
import { touchedKeys, keysTouchedByClose } from '../history/touches.js'
import type { OperationRef, TimedOperation } from './linearization.js'

export interface OrderedOperation extends TimedOperation {
  readonly session: SessionId
  readonly operation: Operation
  /** The recorded result, or undefined if the outcome is unknown. */
  readonly response: PartialResult | undefined
  readonly call: Call | undefined
  /** True for an expiry after which no write of the session has a response. Only its deletions can be observed. */
  readonly isUnnoticed?: boolean
}

/** Each session has three consecutive threads: writes, reads and expiry. */
const THREADS_PER_SESSION = 3

/** Returns the threads of all sessions in a history. */
export const threadsOf = (history: History): readonly (readonly OrderedOperation[])[] => {
  const calls = [...checkable(history.calls), ...observableWrites(history)].sort(
    (first, second) => first.xid - second.xid,
  )
  const ends = new Map(expiries(history).map((expiry) => [expiry.session, expiry]))
  const bySession = Map.groupBy(calls, ({ session }) => session)
  return [...new Set([...bySession.keys(), ...ends.keys()])].flatMap((session, index) => {
    const own = bySession.get(session) ?? []
    const writes = own.filter((call) => isWrite(call) && !isRedundantClose(call, own))
    const reads = own.filter((call) => !isWrite(call))
    const writeThread = THREADS_PER_SESSION * index
    const readThread = writeThread + 1
    const end = ends.get(session)
    return [
      operationsOf(writes, reads, readThread),
      operationsOf(reads, writes, writeThread),
      end === undefined ? [] : [expiryOperation(end, own, writeThread)],
    ]
  })
}

/**
 * True for a session's last call if it is a close of unknown outcome. Such a close doubles the search, and adds no
 * order: if a client could observe it, the session has an expiry with the same effect.
 */
const isRedundantClose = (call: Call, own: readonly Call[]): boolean =>
  call.operation.op === 'closeSession' && !isCompleted(call) && call === own.at(-1)

/**
 * Converts the calls of one thread to operations, each of which waits for the session's other thread. `others` holds
 * that thread's calls, and `thread` is its index. Both lists are in request (xid) order.
 *
 * For example, a read that follows a completed write and then an indeterminate write waits only for the first write.
 */
const operationsOf = (calls: readonly Call[], others: readonly Call[], thread: number): readonly OrderedOperation[] => {
  let next = 0
  // The length of the prefix of `others` that ends with the last completed call before the current one.
  let awaitedCount = 0
  return calls.map((call) => {
    for (let other = others[next]; other !== undefined && other.xid < call.xid; other = others[next]) {
      next += 1
      if (isCompleted(other)) awaitedCount = next
    }
    return operationOf(call, { thread, index: awaitedCount })
  })
}

/**
 * Converts a call to an operation of the search. `after` is the progress that the session's other thread must make
 * first.
 */
const operationOf = (call: Call, after: OperationRef): OrderedOperation => ({
  session: call.session,
  operation: call.operation,
  // Reads may be arbitrarily stale.
  invoked: isWrite(call) ? call.invoked : -Infinity,
  returned: isCompleted(call) ? call.outcome.returned : Infinity,
  response: isCompleted(call) ? call.outcome.result : undefined,
  isOptional: !isCompleted(call),
  call,
  after,
  touched: touchedKeys(call),
})

/** Models a session expiry as a closeSession. `writes` is the index of the session's write thread. */
const expiryOperation = (
  { session, afterXid, doneBy }: Expiry,
  calls: readonly Call[],
  writes: number,
): OrderedOperation => ({
  session,
  operation: { op: 'closeSession' },
  // No client invokes an expiry, so it has no earliest time. It is optional unless a client saw the session end.
  invoked: -Infinity,
  returned: doneBy ?? Infinity,
  response: undefined,
  isOptional: doneBy === undefined,
  isUnnoticed: !calls.some((call) => isWrite(call) && isCompleted(call) && call.xid > afterXid),
  call: undefined,
  after: { thread: writes, index: calls.filter((call) => isWrite(call) && call.xid <= afterXid).length },
  touched: keysTouchedByClose(session, calls),
})
