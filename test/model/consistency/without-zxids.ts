// Checks a history as if its recorder had captured no zxids, so that only the search can find an order.
import { checkWithSomeZxids, withoutHeaderZxids } from '../../../model/consistency/check.js'
import type { Call, History } from '../../../model/consistency/history/history.js'
import { isCompleted } from '../../../model/consistency/history/history.js'
import type { Verdict } from '../../../model/consistency/verdict.js'
import { withoutZxids } from '../../../model/executions.js'

const strip = (call: Call): Call =>
  isCompleted(call) ? { ...call, outcome: { ...call.outcome, result: withoutZxids(call.outcome.result) } } : call

export const checkWithoutZxids = (history: History, maximumMoves?: number): Verdict =>
  checkWithSomeZxids(withoutHeaderZxids({ ...history, calls: history.calls.map(strip) }), maximumMoves)
