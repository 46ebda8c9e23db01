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
import type { PlacementResult } from './placing.js'
import { placeAll } from './placing.js'
import type { Verdict } from '../verdict.js'
import { all, consistent, undecided, violated } from '../verdict.js'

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
 * Checks that every response matches the sequential model at its zxid. The commit log, if present, shows which
 * indeterminate writes took effect. Otherwise a search decides. Returns `Inconclusive` if the search reaches its limit.
 * @param maximumMoves the number of search moves allowed beyond one per call
 */
export const checkResults = (history: History, maximumMoves: number = DEFAULT_MAXIMUM_MOVES): Verdict =>
  history.commits === undefined ? checkBySearch(history, maximumMoves) : checkCommitted(history)

/** The default move limit, which allows a few seconds of search. */
export const DEFAULT_MAXIMUM_MOVES = 20_000

/**
 * Replays the commit log and compares each response with the model. Before each write, it runs the reads with lower
 * zxids. A final pass without a write runs the remaining reads.
 */
const checkCommitted = (history: History): Verdict => {
  const service = createService()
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
  const service = createService()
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

/** Checks a history without a commit log, by searching for the positions of the writes whose outcome is unknown. */
const checkBySearch = (history: History, maximumMoves: number): Verdict => {
  const placings = placeAll(history, maximumMoves)
  const unfinished = placings.filter(({ outcome }) => outcome === 'bound')
  const responses = checkable(history.calls).length
  const atLimit = undecided({
    responses,
    explained: responses - new Set(unfinished.flatMap(({ unexplained }) => unexplained)).size,
    optional: unfinished.reduce((sum, { optional }) => sum + optional, 0),
    stuckAt: unfinished.flatMap(({ unexplained }) => unexplained.slice(0, 1)).sort(byZxid),
  })
  return all(placings.map((placing) => verdictOf(placing, atLimit)))
}

/** Converts the search result of one partition to a verdict. Returns `atLimit` if the search reached its move limit. */
const verdictOf = ({ outcome, stuck }: PlacementResult, atLimit: Verdict): Verdict => {
  switch (outcome) {
    case 'solved':
      return consistent
    case 'bound':
      return atLimit
    case 'impossible': {
      if (stuck === undefined) return violated('OSC', 'no order of the operations explains the responses')
      const { call, expected } = stuck
      // `expected` is undefined for an expiry that fits nowhere, a result for a wrong response, or else a zxid.
      if (expected === undefined)
        return violated(
          'SESS-1',
          'a session expired before this call, ' +
            'but no position of the expiry among the operations explains the responses',
          call,
        )
      if ('error' in expected) return mismatch(call, expected)
      return violated(
        'INTEGRITY',
        `the response contains zxid ${Zxids.show(expected)}, which no write can have produced`,
        call,
      )
    }
  }
}
