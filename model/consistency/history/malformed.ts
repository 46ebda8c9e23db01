/** Validates the structure of a client history before its consistency is checked. */
import { MAX_COUNTER, show } from '../../../src/core/zxid.js'
import type { Zxid } from '../../../src/core/zxid.js'
import type { SessionId } from '../../../src/service/session.js'
import type { Call, History } from './history.js'
import { showCall } from './history.js'

/** Returns the reason why the history is malformed, or undefined if it is well formed. Takes linear time. */
export const validateHistory = (history: History): string | undefined => {
  const requests = new Map<SessionId, Set<number>>()
  const created = new Set<SessionId>()
  for (const call of history.calls) {
    const flaw = validateCall(call)
    if (flaw !== undefined) return `${flaw}: ${showCall(call)}`
    const own = requests.getOrInsertComputed(call.session, () => new Set())
    if (own.has(call.xid)) return `two requests of a session have the same xid: ${showCall(call)}`
    own.add(call.xid)
    if (call.operation.op !== 'createSession') continue
    if (created.has(call.session)) return `a session is created twice: ${showCall(call)}`
    created.add(call.session)
  }
  return validateTimestamps(history) ?? validateZxids(history)
}

/** Returns the reason why a call's xid, times or zxid are invalid, or undefined if they are valid. */
const validateCall = ({ xid, invoked, outcome }: Call): string | undefined => {
  if (!Number.isSafeInteger(xid)) return 'the xid is not a safe integer'
  if (!Number.isFinite(invoked)) return 'the invocation time is not a finite number'
  if (outcome.kind === 'unknown') return undefined
  if (!Number.isFinite(outcome.returned)) return 'the return time is not a finite number'
  if (outcome.returned < invoked) return 'a call returned before it was invoked'
  return outcome.kind === 'ok' && !isZxid(outcome.zxid) ? 'the response has an invalid zxid' : undefined
}

/** Returns the reason why a timestamp outside the calls is invalid, or undefined if all are valid. */
const validateTimestamps = ({
  events = [],
  reconnections = [],
  ends = [],
  syncs = [],
}: History): string | undefined => {
  const timestamps = [
    ...events.map(({ receivedAt }) => receivedAt),
    ...ends.map(({ receivedAt }) => receivedAt),
    ...syncs.map(({ invoked }) => invoked),
    ...reconnections.flatMap(({ at, restored }) => (restored === undefined ? [at] : [at, restored.at])),
  ]
  if (!timestamps.every(Number.isFinite))
    return 'a watch event, session end, sync or reconnection has an invalid timestamp'
  const isBackwards = reconnections.some(({ at, restored }) => restored !== undefined && restored.at < at)
  return isBackwards ? 'watches are restored before the session reconnects' : undefined
}

/** Returns a message about the first invalid zxid in the commits, syncs and watch restorations, if any. */
const validateZxids = ({ commits = [], reconnections = [], syncs = [] }: History): string | undefined => {
  const restored = reconnections.flatMap((each) => (each.restored === undefined ? [] : [each.restored.zxid]))
  const wrong = [...[...commits, ...syncs].map(({ zxid }) => zxid), ...restored].find((zxid) => !isZxid(zxid))
  return wrong === undefined ? undefined : `${show(wrong)} is not a valid zxid`
}

const isZxid = ({ epoch, counter }: Zxid): boolean =>
  Number.isSafeInteger(epoch) && epoch >= 0 && Number.isSafeInteger(counter) && counter >= 0 && counter <= MAX_COUNTER
