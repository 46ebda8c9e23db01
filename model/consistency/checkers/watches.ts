/**
 * Checks watch events against the writes (SESS-6). An event must precede every response that reflects its change. A
 * one-shot watch fires at most once, and only after a change.
 *
 * After a reconnect, a client *restores* its watches with a setWatches request. A write is *indeterminate* if its
 * client received no response. A change is *hidden* if it may have happened but is missing from the history, like an
 * indeterminate write or a session expiry. A watch's *deadline* is the first response that reflects its change.
 *
 * A watch's *trigger* is the first change after it was set. A watch is *live* if it was set on the current connection,
 * and *overtaken* if the event of a later change has arrived before its own.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { WatchEventType } from '../../../src/service/response.js'
import type { PersistentWatchResult } from './persistent-watches.js'
import { checkPersistentWatches, timeline } from './persistent-watches.js'
import type { NodeChange, Changes } from './changes.js'
import { changesOf } from './changes.js'
import type { CompletedCall, History, PersistentWatch, WatchEvent } from '../history/history.js'
import { isAbandoned, showEvent } from '../history/history.js'
import { firstIndex, groupBy } from '../lists.js'
import { expiries, unknownWrites } from '../history/indeterminate.js'
import { canSetField, touchedKeys, keysTouchedByClose } from '../history/touches.js'
import { appliedWrites } from './replay.js'
import type { Position, Observation } from '../history/observations.js'
import { firstPositionReaching, positionsOf, observationsOf } from '../history/observations.js'
import type { Verdict } from '../verdict.js'
import { all, consistent, violated } from '../verdict.js'

/** An `exist` watch is set by calling `exists` on a missing node. */
type WatchKind = 'data' | 'exist' | 'child'

interface Watch {
  readonly kind: WatchKind
  readonly path: string
  readonly read: CompletedCall
  readonly at: number
  /** The change that must trigger the watch, or undefined if the node never changes again. */
  readonly trigger: NodeChange | undefined
  /** The first response that reflects this change. */
  readonly deadline: Position | undefined
  /** True if the watch was set on the current connection. Otherwise its event may summarize several missed changes. */
  readonly isLive: boolean
  /** The client has already received NodeDeleted for this node. The server may send the event again. */
  readonly isConsumed?: true
  /** The watch may have been lost with a connection, so its event is optional. */
  readonly isOptional?: true
}

/** Checks one-shot and persistent watches. Returns `Consistent` if events were not recorded. Takes O(n log n) time. */
export const checkWatches = (history: History): Verdict => {
  if (history.events === undefined) return consistent
  const changes = changesOf(appliedWrites(history))
  const hidden = hiddenCauseOf(history)
  const orderedChanges = history.persistentWatches === undefined ? [] : timeline(changes)
  const excused = groupBy([...eventsOfAbandonedReads(history)], ({ session }) => session)
  return all(
    [...observationsOf(history)].flatMap(([session, observations]) => {
      const { verdict, explained } = checkPersistentWatches(observations, orderedChanges, hidden === undefined)
      // These events need no matching one-shot watch.
      const allowed = new Set([...explained, ...(excused.get(session) ?? [])])
      return [checkSession(observations, changes, hidden, allowed), verdict]
    }),
  )
}

/**
 * Returns the watch events that may come from abandoned reads. A read can set a watch even if the client stops waiting
 * for the response.
 */
export const eventsOfAbandonedReads = ({ calls, events = [] }: History): ReadonlySet<WatchEvent> => {
  // For each session and path, the time of the earliest abandoned read that requested a watch.
  const since = new Map<string, number>()
  for (const { session, operation, invoked } of calls.filter(isAbandoned)) {
    if (!('watch' in operation) || !operation.watch) continue
    const key = `${session} ${operation.path}`
    since.set(key, Math.min(invoked, since.get(key) ?? Infinity))
  }
  return new Set(
    events.filter(({ session, path, receivedAt: at }) => (since.get(`${session} ${path}`) ?? Infinity) < at),
  )
}

/**
 * Tests whether an indeterminate write or a session expiry could have caused an event. Undefined if all changes are
 * known.
 */
type HiddenCause = ((event: Pick<WatchEvent, 'path' | 'receivedAt'>) => boolean) | undefined

/** Returns a test for events that a change missing from the history could explain, or undefined if none is missing. */
const hiddenCauseOf = (history: History): HiddenCause => {
  const [writes, ends] = [unknownWrites(history), expiries(history)]
  if (history.commits !== undefined || writes.length + ends.length === 0) return undefined
  return ({ path, receivedAt: arrivedAt }) =>
    writes.some(
      (call) =>
        // The czxid test covers a sequential create, whose final path is unknown.
        call.invoked < arrivedAt && (touchedKeys(call).includes(path) || canSetField(call.operation, 'czxid', path)),
    ) ||
    ends.some(({ session }) =>
      keysTouchedByClose(
        session,
        history.calls.filter((call) => call.session === session),
      ).includes(path),
    )
}

/** The checker's state for one session. */
interface Session {
  readonly positions: readonly Position[]
  readonly changes: Changes
  /** Present only if the list of changes may be incomplete. */
  readonly hidden: HiddenCause
  /** Events that a persistent watch or an abandoned read accounts for. */
  readonly explained: PersistentWatchResult['explained']
  /** The active watches, keyed by kind and path. */
  readonly active: Map<string, Watch>
  isRestoring: boolean
  latest: LastEvent
}

/** Checks the one-shot watches of one session by replaying its observations in time order. */
const checkSession = (
  observations: readonly Observation[],
  changes: Changes,
  hidden: HiddenCause,
  explained: PersistentWatchResult['explained'],
): Verdict => {
  const session: Session = {
    ...{ positions: positionsOf(observations), changes, hidden, explained },
    ...{ active: new Map(), isRestoring: false, latest: NO_EVENT },
  }
  const unknowns: Verdict[] = []
  for (const observation of observations) {
    const verdict = observe(session, observation)
    if (verdict.kind === 'Violation') return verdict
    if (verdict.kind === 'Inconclusive') unknowns.push(verdict)
  }
  // At the end of the history, every deadline has passed.
  return all([checkOverdue(session, Infinity), ...unknowns])
}

/** Applies one observation to the session's active watches, and returns a violation if it reveals one. */
const observe = (session: Session, observation: Observation): Verdict => {
  switch (observation.kind) {
    case 'answer': {
      const { call, at } = observation
      const watch = watchSetBy(call)
      if (watch !== undefined) armWatch(session, { ...watch, read: call, at }, call.outcome.zxid)
      return consistent
    }
    case 'event':
      return onEvent(session, observation.event)
    case 'watching':
      return removeOneShot(session, observation.watch)
    case 'reconnected':
      return onReconnect(session, observation.watches, observation.at)
    case 'restored':
      onRestore(session, observation.zxid, observation.at)
      return consistent
  }
}

/**
 * Handles a request that adds or removes a watch. `oneShot` is set only if the request removes a one-shot watch, and is
 * that watch's kind. The watch no longer has to fire, but it is still a violation if it should have fired earlier.
 */
const removeOneShot = (session: Session, { oneShot, path, at }: PersistentWatch): Verdict => {
  // The request concerns a persistent watch, which persistent-watches.ts tracks.
  if (oneShot === undefined) return consistent
  const verdict = checkOverdue(session, at)
  session.active.delete(`${oneShot} ${path}`)
  // Servers store a watch on a missing node as a data watch, so the removal covers both.
  if (oneShot === 'data') session.active.delete(`exist ${path}`)
  return verdict
}

/**
 * Activates a watch that was set at zxid `since`. Looks up the change that must trigger it, and the first response that
 * its event must precede. An active watch of the same kind and path stays, unless it is optional.
 */
const armWatch = (
  { active, changes, positions }: Session,
  watch: Pick<Watch, 'kind' | 'path' | 'read' | 'at'>,
  since: Zxids.Zxid,
): void => {
  const { kind, path, at } = watch
  const key = `${kind} ${path}`
  const known = active.get(key)
  if (known !== undefined && known.isOptional !== true) return
  const trigger = firstAfter((kind === 'child' ? changes.ofChildren : changes.ofNode).get(path) ?? [], since)
  const deadline = trigger === undefined ? undefined : firstPositionReaching(positions, at, trigger.zxid)
  active.set(key, { ...watch, trigger, deadline, isLive: true })
}

/** Removes the watches that an event fires, and checks the event's order, type and timing against each of them. */
const onEvent = (session: Session, event: WatchEvent): Verdict => {
  const { active, isRestoring } = session
  const kinds = KINDS.filter((kind) => fires(event.type, kind) && active.has(`${kind} ${event.path}`))
  // One NodeDeleted event normally triggers both the data watch and the child watch. During setWatches, each kind fires
  // separately, and child watches fire last.
  const nonChildKinds = kinds.filter((kind) => kind !== 'child')
  const fired = isRestoring && nonChildKinds.length > 0 ? nonChildKinds : kinds
  // A persistent watch or an unanswered read may account for the event.
  if (fired.length === 0 && session.explained.has(event)) return consistent
  if (fired.length === 0) return violated('SESS-6', `${showEvent(event)} matches no watch of the session`)
  // A child watch that did not fire here stays active for its own NodeDeleted, but that event is no longer required.
  for (const kind of kinds) if (!fired.includes(kind)) markConsumed(session, `${kind} ${event.path}`)
  return all(fired.map((kind) => fireWatch(session, `${kind} ${event.path}`, event)))
}

/** Removes the active watch under `key`, and checks the order, type and timing of the event that fired it. */
const fireWatch = (session: Session, key: string, event: WatchEvent): Verdict => {
  const { active, hidden } = session
  const watch = active.get(key)
  if (watch === undefined) return consistent
  active.delete(key)
  const verdict = isOvertaken(watch, session.latest)
    ? outOfOrder(event, watch, session.latest)
    : checkEvent(event, watch, hidden)
  // Later events must follow this change. Its zxid is certain only if no change is hidden and the watch was set on
  // this connection.
  if (hidden === undefined && watch.isLive && watch.trigger !== undefined)
    session.latest = { zxid: watch.trigger.zxid, at: event.receivedAt }
  return verdict
}

const markConsumed = ({ active }: Session, key: string): void => {
  const watch = active.get(key)
  if (watch !== undefined) active.set(key, { ...watch, deadline: undefined, isConsumed: true })
}

/**
 * Handles a new connection. `watches` says what becomes of the active watches:
 * - `Restored`: the client registers them again, so their events are still required.
 * - `MaybeRestoredLater`: the connection ends before the setWatches response, so their events become optional.
 * - `Gone`: the client has dropped them.
 *
 * In the last two cases, this is the last chance to report an overdue event.
 */
const onReconnect = (session: Session, watches: RestoreStatus, at: number): Verdict => {
  const { active } = session
  const overdueVerdict = watches === 'Restored' ? consistent : checkOverdue(session, at)
  session.isRestoring = watches !== 'Gone'
  session.latest = NO_EVENT
  if (watches === 'Gone') active.clear()
  // Without a setWatches response, the new server may not have the watches, so their events become optional.
  const overrides = watches === 'Restored' ? {} : ({ deadline: undefined, isOptional: true } as const)
  for (const [key, watch] of active) active.set(key, { ...watch, ...overrides, isLive: false })
  return overdueVerdict
}

type RestoreStatus = Extract<Observation, { readonly kind: 'reconnected' }>['watches']

/**
 * Handles the setWatches response at `zxid`. Drops the watches whose NodeDeleted has already arrived (`isConsumed`).
 * Re-arms each `exist` watch, which waits for a missing node, if the node may have been created and deleted while the
 * client was disconnected. This is the only case in which a client may miss an event.
 */
const onRestore = (session: Session, zxid: Zxids.Zxid, at: number): void => {
  const { active, changes, hidden } = session
  session.isRestoring = false
  for (const [key, { isConsumed }] of [...active]) if (isConsumed === true) active.delete(key)
  const mayBeGone = (path: string): boolean =>
    hidden !== undefined || lastUpTo(changes.ofNode.get(path) ?? [], zxid)?.type === 'NodeDeleted'
  for (const [key, { kind, path, trigger, read, isOptional }] of [...active]) {
    const wasCreated = kind === 'exist' && trigger !== undefined && !Zxids.isAfter(trigger.zxid, zxid)
    if (isOptional === true || !wasCreated || !mayBeGone(path)) continue
    // The server sees only that the node is still missing. It sends no event, and the watch waits for the next change.
    active.delete(key)
    armWatch(session, { kind, path, read, at }, zxid)
  }
}

const KINDS: readonly WatchKind[] = ['data', 'exist', 'child']

/**
 * Checks that an event has a cause, has the right type, and arrived after its write began but before any response that
 * reflects it.
 */
const checkEvent = (event: WatchEvent, watch: Watch, hidden: HiddenCause): Verdict => {
  // The triggering change is uncertain in these cases, so the event cannot be compared with it.
  if (watch.isOptional === true || hidden?.(event) === true) return consistent
  const { kind, trigger, deadline, read, isLive } = watch
  if (deadline !== undefined && deadline.at < event.receivedAt)
    return violated(
      'SESS-6',
      `${showEvent(event)} arrived after a response that reflects the change`,
      read,
      ...callOf(deadline),
    )
  /** Returns a violation that cites the event, the read that set the watch, and the writes behind these changes. */
  const wrong = (clause: string, what: string, ...about: readonly NodeChange[]): Verdict =>
    violated(clause, `${showEvent(event)}${what}`, read, ...about.flatMap(callOf))
  if (trigger === undefined) return wrong('SESS-6', ' arrived, but the node did not change')
  if (trigger.call !== undefined && trigger.call.invoked > event.receivedAt)
    return wrong('OSC', ' arrived before the triggering write was invoked', trigger)
  if (isLive && trigger.type !== event.type)
    return wrong('SESS-6', ` arrived, but ${trigger.type} was expected`, trigger)
  // A restored watch may summarize several changes, so its event need not have the type of the first one.
  if (!isLive && !canFireOnRestore(event.type, kind))
    return wrong('SESS-6', ` is not a valid event for a restored ${kind} watch`)
  return consistent
}

/** Returns whether setWatches can fire this event type for a watch of this kind. */
const canFireOnRestore = (type: WatchEventType, kind: WatchKind): boolean => {
  switch (kind) {
    case 'exist':
      return type === 'NodeCreated'
    case 'data':
      return type === 'NodeDataChanged' || type === 'NodeDeleted'
    case 'child':
      return type === 'NodeChildrenChanged' || type === 'NodeDeleted'
  }
}

/** The latest change reported on the current connection, and the arrival time of its event. */
interface LastEvent {
  readonly zxid: Zxids.Zxid
  readonly at: number
}

const NO_EVENT: LastEvent = { zxid: Zxids.ZERO, at: -Infinity }

/** Returns whether this watch's event is out of order, because an event for a later change has already arrived. */
const isOvertaken = ({ trigger, isLive, at, isConsumed }: Watch, latest: LastEvent): boolean =>
  trigger !== undefined && isLive && isConsumed !== true && at < latest.at && Zxids.isBefore(trigger.zxid, latest.zxid)

/** Returns the violation for an event that arrived after the event of a later change. */
const outOfOrder = (event: WatchEvent, { read, trigger }: Watch, { zxid }: LastEvent): Verdict =>
  violated(
    'SESS-6',
    `${showEvent(event)} arrived after the event for the later change ${Zxids.show(zxid)}`,
    read,
    ...(trigger === undefined ? [] : callOf(trigger)),
  )

/** Reports a violation if an active watch should have fired before the given time. */
const checkOverdue = ({ active, hidden, latest }: Session, before: number): Verdict => {
  for (const watch of active.values()) {
    const { kind, path, trigger, deadline, read } = watch
    const isMissed = isOvertaken(watch, latest) || (deadline !== undefined && deadline.at < before)
    // Skip paths for which `changes` may be incomplete.
    if (trigger !== undefined && isMissed && hidden?.({ path, receivedAt: Infinity }) !== true)
      return violated(
        'SESS-6',
        `the ${kind} watch on ${path} did not fire for the change at ${Zxids.show(trigger.zxid)}`,
        read,
        ...callOf(trigger),
        ...(deadline === undefined ? [] : callOf(deadline)),
      )
  }
  return consistent
}

const callOf = <C>({ call }: { readonly call: C | undefined }): readonly C[] => (call === undefined ? [] : [call])

const firstAfter = (changes: readonly NodeChange[], since: Zxids.Zxid): NodeChange | undefined =>
  changes[firstIndex(changes, ({ zxid }) => Zxids.isAfter(zxid, since))]

const lastUpTo = (changes: readonly NodeChange[], zxid: Zxids.Zxid): NodeChange | undefined =>
  changes[firstIndex(changes, (change) => Zxids.isAfter(change.zxid, zxid)) - 1]

/** Returns the watch that a completed read sets, if any. */
export const watchSetBy = ({ operation, outcome }: CompletedCall): Pick<Watch, 'kind' | 'path'> | undefined => {
  if (!('watch' in operation) || !operation.watch) return undefined
  const { op, path } = operation
  const { error } = outcome.result
  // Only `exists` can watch a missing node.
  if (error === 'NONODE') return op === 'exists' ? { kind: 'exist', path } : undefined
  if (error !== 'OK') return undefined
  return { kind: op === 'exists' || op === 'getData' ? 'data' : 'child', path }
}

/** Returns whether an event of this type triggers a watch of this kind. */
export const fires = (type: WatchEventType, kind: WatchKind): boolean => {
  switch (type) {
    case 'NodeCreated':
    case 'NodeDataChanged':
      return kind !== 'child'
    case 'NodeDeleted':
      return true
    case 'NodeChildrenChanged':
      return kind === 'child'
  }
}
