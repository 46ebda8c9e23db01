/**
 * Collects the indeterminate writes and session expiries that the search may insert into the order.
 *
 * Each is a *candidate*. A write is *indeterminate* if its client received no response. A candidate's *window* is the
 * zxid range (`after`, `before`) in which it may have taken effect. `touched` names the paths, values and sessions that
 * it may affect. A *partition* is an independent part of the history.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { SessionId } from '../../../src/service/session.js'
import type { Operation } from '../../sequential/service.js'
import type { History } from '../history/history.js'
import { requestKey } from '../history/history.js'
import { groupBy } from '../lists.js'
import { unknownWrites } from '../history/indeterminate.js'
import { writtenDataKeys, touchedKeys, keysTouchedByClose } from '../history/touches.js'
import type { EndWindow, Windows } from './windows.js'

/** An operation that the search may insert at most once, within its zxid window. */
export interface Candidate extends EndWindow {
  readonly session: SessionId
  /** Undefined for a session expiry, which is not part of the request order. */
  readonly xid: number | undefined
  readonly operation: Operation
  readonly touched: readonly string[]
}

/**
 * Returns the candidates of one partition, sorted by the start of their windows.
 *
 * @param windows the windows of the whole history
 */
export const candidatesOf = (part: History, windows: Windows): readonly Candidate[] => {
  const writes = unknownWrites(part).flatMap((call): readonly Candidate[] => {
    const window = windows.ofWrites.get(requestKey(call.session, call.xid))
    if (window === undefined) return []
    const { session, xid, operation } = call
    return [
      {
        session,
        xid,
        operation,
        ...window,
        // These two flags apply only to session expiries.
        isCertain: false,
        isNeeded: false,
        touched: [...touchedKeys(call), ...writtenDataKeys(operation)],
      },
    ]
  })
  const ends = [...groupBy(part.calls, ({ session }) => session)].flatMap(([session, calls]): readonly Candidate[] => {
    const window = windows.ofEnds.get(session)
    if (window === undefined) return []
    const operation = { op: 'closeSession' } as const
    return [{ session, xid: undefined, operation, ...window, touched: keysTouchedByClose(session, calls) }]
  })
  return [...writes, ...ends].sort((first, second) => Zxids.compare(first.after, second.after))
}
