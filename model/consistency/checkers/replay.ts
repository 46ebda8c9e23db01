/**
 * Replays a history on the sequential model in zxid order. Checks the results of writes (WRITE-LINEARIZABLE) and of
 * reads (OSC).
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { PartialResult } from '../../sequential/result.js'
import { matchesResult } from '../../sequential/result.js'
import { createService } from '../../sequential/service.js'
import type { Operation } from '../../sequential/service.js'
import type { Call, History } from '../history/history.js'
import { byZxid, isCompleted, isWrite, requestKey } from '../history/history.js'
import { checkable } from '../history/indeterminate.js'
import { mismatch } from '../mismatch.js'
import type { Verdict } from '../verdict.js'
import { consistent } from '../verdict.js'

interface CommittedWrite {
  readonly zxid: Zxids.Zxid
  readonly session: bigint
  readonly operation: Operation
  readonly call: Call | undefined
}

/** A write that was applied, and its result. The client may not have received the result. */
export interface AppliedWrite extends CommittedWrite {
  readonly result: PartialResult
}

/**
 * Replays the commit log and compares each response with the model. Before each write, it runs the reads with lower
 * zxids. A final pass without a write runs the remaining reads.
 */
export const checkReplay = (history: History): Verdict => {
  const service = createService(history.settings)
  const reads = checkable(history.calls)
    .filter((call) => !isWrite(call))
    .sort(byZxid)
  let next = 0
  for (const write of [...committedWrites(history), undefined]) {
    for (let read = reads[next]; read !== undefined; read = reads[next]) {
      if (write !== undefined && !Zxids.isBefore(read.outcome.zxid, write.zxid)) break
      // The model ignores the zxid argument of a read.
      const expected = service.execute(read.session, read.operation, Zxids.ZERO)
      if (!matchesResult(expected, read.outcome.result)) return mismatch(read, expected)
      next += 1
    }
    if (write === undefined) break
    const expected = service.execute(write.session, write.operation, write.zxid)
    const { call } = write
    if (call !== undefined && isCompleted(call) && !matchesResult(expected, call.outcome.result))
      return mismatch(call, expected)
  }
  return consistent
}

/**
 * Returns the writes that were definitely applied, in zxid order. Without `commits`, these are the completed writes.
 */
export const appliedWrites = (history: History): readonly AppliedWrite[] => {
  if (history.commits === undefined)
    return checkable(history.calls)
      .filter(isWrite)
      .sort(byZxid)
      .map((call) => ({ ...call, zxid: call.outcome.zxid, call, result: call.outcome.result }))
  const service = createService(history.settings)
  return committedWrites(history).map((write) => ({
    ...write,
    result: service.execute(write.session, write.operation, write.zxid),
  }))
}

/**
 * Pairs each commit with its operation. Omits commits without a request, and writes rejected because the session moved.
 */
const committedWrites = (history: History): readonly CommittedWrite[] => {
  const calls = new Map(history.calls.filter(isWrite).map((call) => [requestKey(call.session, call.xid), call]))
  return (history.commits ?? []).flatMap((commit) => {
    const call = commit.internal === undefined ? calls.get(requestKey(commit.session, commit.xid)) : undefined
    const operation = commit.internal ?? call?.operation
    return operation === undefined || commit.isRefused === true
      ? []
      : [{ zxid: commit.zxid, session: commit.session, operation, call }]
  })
}
