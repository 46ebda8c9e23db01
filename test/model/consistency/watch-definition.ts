// A naive SESS-6 checker for small histories without reconnections. It replays the commit log to compute the expected
// watch events.
import type { CompletedCall, History, WatchEvent } from '../../../model/consistency/history/history.js'
import { isCompleted, requestKey } from '../../../model/consistency/history/history.js'
import type { Operation, Service } from '../../../model/sequential/service.js'
import { createService } from '../../../model/sequential/service.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { WatchEventType } from '../../../src/service/response.js'

type Kind = 'data' | 'exist' | 'child'

interface Watch {
  readonly kind: Kind
  readonly path: string
  /** The change that triggers the watch. */
  readonly change: Change | undefined
}

interface Change {
  readonly zxid: Zxids.Zxid
  readonly type: WatchEventType
  /** The invocation time of the write. The event cannot arrive earlier. */
  readonly invoked: number
}

/** Checks the watch events of every session. Requires a commit log and a history without reconnections. */
export const hasValidEvents = (history: History): boolean =>
  [...new Set(history.calls.map(({ session }) => session))].every((session) => hasValidSessionEvents(history, session))

const hasValidSessionEvents = (history: History, session: bigint): boolean => {
  const completed = history.calls.filter(isCompleted).filter((call) => call.session === session)
  const events = (history.events ?? []).filter((event) => event.session === session)
  const observations: readonly (CompletedCall | WatchEvent)[] = [...completed, ...events].sort(
    (a, b) => timeOf(a) - timeOf(b),
  )
  let watches: readonly Watch[] = []
  for (const observation of observations) {
    if ('type' in observation) {
      const fired = watches.filter(
        ({ path, change }) =>
          path === observation.path && change?.type === observation.type && change.invoked <= observation.receivedAt,
      )
      const isLate = watches.some(({ change }) =>
        fired.some(
          (watch) =>
            change !== undefined && watch.change !== undefined && Zxids.isBefore(change.zxid, watch.change.zxid),
        ),
      )
      if (fired.length === 0 || isLate) return false
      watches = watches.filter((watch) => !fired.includes(watch))
    } else {
      const { zxid } = observation.outcome
      if (watches.some(({ change }) => change !== undefined && !Zxids.isAfter(change.zxid, zxid))) return false
      const added = watchSetBy(observation)
      if (added !== undefined && !watches.some(({ kind, path }) => kind === added.kind && path === added.path))
        watches = [...watches, { ...added, change: firstChange(history, added, zxid) }]
    }
  }
  return true
}

const timeOf = (observation: CompletedCall | WatchEvent): number =>
  'type' in observation ? observation.receivedAt : observation.outcome.returned

const watchSetBy = ({ operation, outcome }: CompletedCall): Omit<Watch, 'change'> | undefined => {
  if (!('watch' in operation) || !operation.watch) return undefined
  const { path, op } = operation
  if (outcome.result.error !== 'OK') return op === 'exists' ? { kind: 'exist', path } : undefined
  return { kind: op.startsWith('getChildren') ? 'child' : 'data', path }
}

/** Finds the first change after `since` by comparing the watched node before and after each commit. */
const firstChange = (history: History, watch: Omit<Watch, 'change'>, since: Zxids.Zxid): Change | undefined => {
  const service = createService()
  for (const { zxid, session, xid, internal } of history.commits ?? []) {
    const call = history.calls.find((each) => requestKey(each.session, each.xid) === requestKey(session, xid))
    const operation = internal ?? call?.operation
    if (operation === undefined) continue
    const before = lastChangeOf(service, watch)
    service.execute(session, operation, zxid)
    const type = Zxids.isAfter(zxid, since) ? typeOf(watch, before, lastChangeOf(service, watch), zxid) : undefined
    const invoked = internal === undefined ? (call?.invoked ?? -Infinity) : -Infinity
    if (type !== undefined) return { zxid, type, invoked }
  }
  return undefined
}

const lastChangeOf = (service: Service, { kind, path }: Omit<Watch, 'change'>): Zxids.Zxid | undefined => {
  const exists: Operation = { op: 'exists', path, watch: false }
  const { stat } = service.execute(0n, exists, Zxids.ZERO)
  return kind === 'child' ? stat?.pzxid : stat?.mzxid
}

const typeOf = (
  { kind }: Omit<Watch, 'change'>,
  before: Zxids.Zxid | undefined,
  after: Zxids.Zxid | undefined,
  zxid: Zxids.Zxid,
): WatchEventType | undefined => {
  if (after === undefined) return before === undefined ? undefined : 'NodeDeleted'
  if (before === undefined) return kind === 'child' ? undefined : 'NodeCreated'
  if (!Zxids.equals(after, zxid) || Zxids.equals(before, after)) return undefined
  return kind === 'child' ? 'NodeChildrenChanged' : 'NodeDataChanged'
}
