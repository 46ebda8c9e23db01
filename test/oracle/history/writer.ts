/** Converts an in-memory client history into the events that a recorder would write. */
import type { Call, History } from '../../../model/consistency/history/history.js'
import { show } from '../../../src/core/zxid.js'
import type { HistoryEvent, RecordedKind } from '../../../oracle/history/event.js'
import { showSessionId } from '../../../src/service/session.js'
import { historyOperationOf, resultOf } from '../../../oracle/history/encode.js'

interface Timed {
  readonly at: number
  readonly event: HistoryEvent
}

/** Returns the events in time order. Omits commits, session creation and requests that the format cannot express. */
export const eventsOf = (history: History): readonly HistoryEvent[] => {
  const { calls, syncs = [], events, reconnections, ends = [] } = history
  const records: readonly RecordedKind[] = [
    ...(reconnections === undefined ? [] : (['connections'] as const)),
    ...(reconnections === undefined || events === undefined ? [] : (['watches'] as const)),
  ]
  const timed: readonly Timed[] = [
    ...calls.flatMap(eventsOfCall),
    ...syncs.flatMap(({ session, xid, invoked, zxid }): readonly Timed[] => {
      const seen = { session: showSessionId(session), xid }
      // The response time of a sync is not recorded. Use the earliest time that keeps the replies in order.
      const returned = calls
        .filter((call) => call.session === session && call.xid < xid)
        .reduce((latest, { outcome }) => (outcome.kind === 'ok' ? Math.max(latest, outcome.returned) : latest), invoked)
      return [
        { at: invoked, event: { event: 'invoke', ...seen, operation: { op: 'sync' } } },
        { at: returned, event: { event: 'return', ...seen, zxid: show(zxid), result: {} } },
      ]
    }),
    ...(events ?? []).map(
      ({ session, type, path, receivedAt }): Timed => ({
        at: receivedAt,
        event: { event: 'watch', session: showSessionId(session), type, path },
      }),
    ),
    ...(reconnections ?? []).flatMap(({ session, at, restored }): readonly Timed[] => {
      const seen = { session: showSessionId(session) }
      return [
        { at, event: { event: 'connected', ...seen } },
        ...(restored === undefined
          ? []
          : [{ at: restored.at, event: { event: 'restored', ...seen, zxid: show(restored.zxid) } } as const]),
      ]
    }),
    ...ends.map(
      ({ session, receivedAt }): Timed => ({
        at: receivedAt,
        event: { event: 'expired', session: showSessionId(session) },
      }),
    ),
  ]
  return [
    { event: 'history', version: 1, records },
    ...timed.toSorted((one, other) => one.at - other.at).map(({ event }) => event),
  ]
}

const eventsOfCall = ({ session, xid, operation, invoked, outcome }: Call): readonly Timed[] => {
  const request = historyOperationOf(operation)
  if (request === undefined) return []
  const seen = { session: showSessionId(session), xid }
  const invocation: Timed = { at: invoked, event: { event: 'invoke', ...seen, operation: request } }
  switch (outcome.kind) {
    case 'unknown':
      return [invocation]
    case 'fail':
      return [invocation, { at: outcome.returned, event: { event: 'unsent', ...seen } }]
    case 'ok': {
      const { returned, zxid, result } = outcome
      return [
        invocation,
        { at: returned, event: { event: 'return', ...seen, zxid: show(zxid), result: resultOf(result) } },
      ]
    }
  }
}
