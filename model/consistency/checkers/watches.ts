/**
 * Pairs each one-shot watch with the event that it fired. This needs only the order within each session, not zxids.
 *
 * A *span* is the lifetime of one watch, from the read that sets it to its event or its loss. A watch survives a
 * reconnect if the client restores it before any other request completes.
 *
 * Zxids then identify the change behind each span (watch-triggers.ts), or else a search does (constraints/watches.ts).
 */
import type { WatchEventType } from '../../../src/service/response.js'
import { TextMap, TextSet } from '../../../src/collections/text-map.js'
import { changesOf } from './changes.js'
import type { CompletedCall, Call, History, PersistentWatch, WatchEvent } from '../history/history.js'
import { isAbandoned, isCompleted, isWrite, showEvent } from '../history/history.js'
import type { Observation } from '../history/observations.js'
import { observationsOf } from '../history/observations.js'
import { isMoved } from '../history/indeterminate.js'
import { nodesIn } from '../history/stats.js'
import { firstIndex } from '../lists.js'
import type { AppliedWrite } from './replay.js'
import type { ModelStep } from '../search/constraint.js'
import type { Verdict } from '../verdict.js'
import { all, consistent, inconclusive, violated } from '../verdict.js'

/** An `exist` watch is set by calling `exists` on a missing node. */
type WatchKind = 'data' | 'exist' | 'child'

interface WatchTarget {
  readonly kind: WatchKind
  readonly path: string
}

/** The lifetime of a watch. */
export interface WatchSpan extends WatchTarget {
  /** See `watchKey`. */
  readonly key: string
  readonly read: CompletedCall
  readonly event: WatchEvent | undefined
  /** The time of the event or the loss. Infinity if the watch outlives the history. */
  readonly endedAt: number
  /**
   * The last response that arrived while the watch was active. This response must not reflect the triggering change.
   */
  readonly lastResponse: Call
  /** The span of the watch that fired just before this watch on the same connection. */
  readonly previous: WatchSpan | undefined
  /** True if the watch was set on an earlier connection. Its event may then summarize several changes, in any order. */
  readonly isRestored: boolean
}

/** The watches of a history. */
export interface WatchSpans {
  readonly spans: readonly WatchSpan[]
  /** Maps each read to the last watch that fired before the read began. Only watches on the read's connection count. */
  readonly notified: ReadonlyMap<Call, WatchSpan>
}

/**
 * Declares that the history has every zxid and every restoration of watches, and that its server sends events as
 * ZooKeeper does.
 */
interface ExactRecording {
  /** The events that a persistent watch accounts for. */
  readonly persistentEvents: ReadonlySet<WatchEvent>
}

const KINDS = ['data', 'child'] as const

/** Identifies a watch within a connection. A watch set by `exists` counts as a data watch. */
const watchKey = (kind: (typeof KINDS)[number], path: string): string => `${kind} ${path}`

/** Returns the keys of the watches that a write triggers, each with the type of its event. */
export const firstChangesBy = (
  step: Omit<ModelStep, 'result'> & Pick<AppliedWrite, 'result'>,
): readonly { readonly key: string; readonly type: WatchEventType | undefined }[] => {
  // Closing a session deletes its ephemeral nodes. Version -1 matches any version.
  const deletions = step.released.map((path) => ({ ...step, operation: { op: 'delete', path, version: -1 } as const }))
  const { ofNode, ofChildren } = changesOf([step, ...deletions])
  return [
    ...ofNode.entries().map(([path, [first]]) => ({ key: watchKey('data', path), type: first?.type })),
    ...ofChildren.entries().map(([path, [first]]) => ({ key: watchKey('child', path), type: first?.type })),
  ]
}

/**
 * Returns the spans of all watches. `verdict` is `Violation` if the order within a session shows a violation, and
 * `Inconclusive` if some watches could not be checked.
 */
export const watchSpansOf = (history: History, exact?: ExactRecording): WatchSpans & { readonly verdict: Verdict } => {
  const found: Found = { history, exact, spans: [], notified: new Map(), excused: eventsOfAbandonedReads(history) }
  const verdicts: Verdict[] = []
  for (const observations of history.events === undefined ? [] : observationsOf(history).values()) {
    // Without zxids, the events of persistent and one-shot watches cannot be told apart, so skip the session.
    if (exact === undefined && observations.some(({ kind }) => kind === 'watching')) {
      verdicts.push(
        inconclusive('persistent watches were not checked. Record the zxid of every response to check them.'),
      )
      continue
    }
    const session: Session = {
      ...found,
      active: new TextMap(),
      dropped: new TextSet(),
      spare: new TextSet(),
      delivered: [],
      lastResponse: undefined,
      isRestoring: false,
      now: -Infinity,
    }
    for (const observation of observations) {
      session.now = observation.at
      const verdict = observe(session, observation)
      if (verdict.kind === 'Violation') return { ...found, verdict }
      if (verdict.kind === 'Inconclusive') verdicts.push(verdict)
    }
    session.now = Infinity
    dropWatches(session)
  }
  return { spans: found.spans, notified: found.notified, verdict: all(verdicts) }
}

interface Found {
  readonly history: History
  readonly exact: ExactRecording | undefined
  readonly spans: WatchSpan[]
  readonly notified: Map<Call, WatchSpan>
  readonly excused: ReadonlySet<WatchEvent>
}

/** A watch that has not fired yet. */
interface ActiveWatch extends WatchTarget, Pick<WatchSpan, 'read' | 'isRestored'> {
  /**
   * Set if the watch waited for a missing node when its connection ended. A client misses a node that is created and
   * deleted while it is disconnected, so only the responses up to this one constrain the change.
   */
  readonly lastResponse?: Call | undefined
}

interface Session extends Found {
  readonly active: TextMap<ActiveWatch>
  /** Keys of watches that were not restored, as far as the history shows. */
  readonly dropped: TextSet
  /** The paths for which one NodeDeleted has just fired a data and a child watch. A server may send one per watch. */
  readonly spare: TextSet
  /** The watches that were set on the current connection and have fired. */
  delivered: WatchSpan[]
  lastResponse: Call | undefined
  /** True from a reconnect until the watches are restored or dropped. */
  isRestoring: boolean
  /** The time of the current observation. */
  now: number
}

/** Opens or ends watch spans according to the session's next response, event or reconnection. */
const observe = (session: Session, observation: Observation): Verdict => {
  switch (observation.kind) {
    case 'answer':
      return onResponse(session, observation.call)
    case 'event':
      return onEvent(session, observation.event)
    case 'reconnected':
      onReconnect(session, observation)
      return consistent
    case 'restored':
      session.isRestoring = false
      if (session.exact !== undefined) session.spare.clear()
      return consistent
    case 'watching':
      removeOneShot(session, observation.watch)
      return consistent
  }
}

/** Returns whether an event for the path arrived at the same time as the response, and so may have preceded it. */
const hasEventNow = ({ history, now }: Session, call: Call, path: string): boolean =>
  history.events?.some((event) => event.session === call.session && event.path === path && event.receivedAt === now) ===
  true

/** Opens a span if the call set a watch. For a read, also records the last watch that fired before the read began. */
const onResponse = (session: Session, call: CompletedCall): Verdict => {
  const { active, delivered, notified, exact } = session
  // Client libraries stop delivering events when the program closes the session.
  if (call.operation.op === 'closeSession' || isMoved(call.outcome.result)) return consistent
  if (session.isRestoring && exact === undefined) dropWatches(session)
  session.spare.clear()
  session.lastResponse = call
  for (const { path } of nodesIn(call)) {
    const waiting = active.get(watchKey('data', path))
    if (waiting?.lastResponse === undefined || hasEventNow(session, call, path)) continue
    const what = `a response shows ${path}, but the restored watch for its creation has not fired`
    return { ...violated('SESS-6', what, waiting.read, call), anomaly: 'missed-watch-event' }
  }
  const countBeforeCall = firstIndex(delivered, ({ event }) => (event?.receivedAt ?? Infinity) >= call.invoked)
  const lastFired = delivered[countBeforeCall - 1]
  // The client had received this event, so the read must reflect its change.
  if (lastFired !== undefined && !isWrite(call)) notified.set(call, lastFired)
  const watch = watchSetBy(call)
  if (watch === undefined) return consistent
  const key = watchKey(watch.kind === 'child' ? 'child' : 'data', watch.path)
  // Without zxids, the new read constrains the change more than a restored watch on a missing node does.
  if (exact === undefined && active.get(key)?.lastResponse !== undefined) endSpan(session, key, undefined)
  if (!active.has(key)) active.set(key, { ...watch, read: call, isRestored: false })
  session.dropped.delete(key)
  return consistent
}

/**
 * Ends the spans of the watches that the event fires. An event without an active watch is a violation, unless an
 * earlier connection or an unanswered read may have set the watch.
 */
const onEvent = (session: Session, event: WatchEvent): Verdict => {
  const { active, dropped, spare, excused, exact } = session
  const keys = KINDS.filter((kind) => fires(event.type, kind)).map((kind) => watchKey(kind, event.path))
  const fired = keys.filter((key) => active.has(key))
  for (const key of fired) endSpan(session, key, event)
  // Outside a restoration, one event also consumes all the watches that may have been restored.
  if (exact !== undefined && !session.isRestoring && keys.some((key) => dropped.has(key))) {
    for (const key of keys) dropped.delete(key)
    return consistent
  }
  // ZooKeeper sends one event per watch only while it restores them.
  if (fired.length > 1 && (exact === undefined || session.isRestoring)) spare.add(event.path)
  if (fired.length > 0 || (event.type === 'NodeDeleted' && spare.delete(event.path))) return consistent
  if (exact !== undefined) {
    // A restoration may report a deletion to the data watch, and then a recreated node to the child watch.
    const isSpare = fires(event.type, 'child') && spare.delete(event.path)
    const isExplained = isSpare || exact.persistentEvents.has(event) || excused.has(event)
    return isExplained || keys.some((key) => dropped.delete(key)) ? consistent : unwatchedEvent(session, event, keys)
  }
  if (keys.some((key) => dropped.has(key)))
    return inconclusive(`${showEvent(event)} was not checked: the history does not show that its watch was restored`)
  return excused.has(event)
    ? inconclusive(`${showEvent(event)} was not checked: the read that may have set the watch has no response`)
    : unwatchedEvent(session, event, keys)
}

/** Returns the violation for an event without a watch. If the session had such a watch, cites its read and its event. */
const unwatchedEvent = ({ history, spans }: Session, event: WatchEvent, keys: readonly string[]): Verdict => {
  const span = spans.findLast(({ read, key }) => read.session === event.session && keys.includes(key))
  if (span?.event === undefined) {
    const what = `${showEvent(event)} matches no watch of the session`
    return { ...violated('SESS-6', what), anomaly: 'unrequested-watch-event', events: [event] }
  }
  // The write that fired the watch is uncertain, so cite the last writes that may have caused either event.
  const writes = history.calls
    .filter(isCompleted)
    .filter(({ invoked, outcome }) => invoked < event.receivedAt && outcome.returned > span.read.invoked)
    .filter((call) =>
      firstChangesBy({ ...call, ...call.outcome, call, released: [] }).some(({ key }) => key === span.key),
    )
  const what = `${showEvent(event)} arrived, but its one-shot watch had already fired`
  return {
    ...violated('SESS-6', what, span.read, ...writes.slice(-2)),
    anomaly: 'repeated-watch-event',
    events: [span.event, event],
  }
}

/** Ends the span of the one-shot watch that the request removes, if any. */
const removeOneShot = (session: Session, { oneShot, path }: PersistentWatch): void => {
  if (oneShot === undefined) return
  endSpan(session, watchKey(oneShot, path), undefined)
  session.dropped.delete(watchKey(oneShot, path))
}

/** Carries the watches over to a new connection, unless an exact recording shows no restoration on it. */
const onReconnect = (session: Session, { watches }: Extract<Observation, { readonly kind: 'reconnected' }>): void => {
  const { active, dropped, exact } = session
  if (exact !== undefined && watches !== 'Restored') {
    dropWatches(session)
    if (watches === 'Gone') dropped.clear()
    else session.isRestoring = true
    return
  }
  for (const [key, { lastResponse = session.lastResponse, ...watch }] of active.entries())
    active.set(key, { ...watch, isRestored: true, ...(watch.kind === 'exist' && { lastResponse }) })
  session.delivered = []
  session.isRestoring = true
}

/** Ends all open spans without an event. */
const dropWatches = (session: Session): void => {
  for (const key of session.active.keys()) {
    session.dropped.add(key)
    endSpan(session, key, undefined)
  }
  session.isRestoring = false
}

/** Records the span of the active watch under `key`, if any. `event` is undefined if the watch never fired. */
const endSpan = (session: Session, key: string, event: WatchEvent | undefined): void => {
  const { active, delivered, spans } = session
  const watch = active.get(key)
  if (watch === undefined) return
  active.delete(key)
  const { kind, path, read, isRestored, lastResponse = session.lastResponse ?? read } = watch
  // The search must order the watch's change after `lastResponse`, and no earlier than the change of `previous`.
  const previous = isRestored ? undefined : delivered.at(-1)
  const span = { key, kind, path, read, event, endedAt: session.now, lastResponse, previous, isRestored }
  spans.push(span)
  if (event !== undefined && !isRestored) delivered.push(span)
}

/**
 * Returns the watch events that may come from abandoned reads. A read can set a watch even if the client stops waiting
 * for the response.
 */
const eventsOfAbandonedReads = ({ calls, events = [] }: History): ReadonlySet<WatchEvent> => {
  // For each session and path, the time of the earliest abandoned read that requested a watch.
  const since = new TextMap<number>()
  for (const { session, operation, invoked } of calls.filter(isAbandoned)) {
    if (!('watch' in operation) || !operation.watch) continue
    const key = `${session} ${operation.path}`
    since.set(key, Math.min(invoked, since.get(key) ?? Infinity))
  }
  return new Set(
    events.filter(({ session, path, receivedAt: at }) => (since.get(`${session} ${path}`) ?? Infinity) < at),
  )
}

/** Returns the watch that a completed read sets, if any. */
export const watchSetBy = ({ operation, outcome }: CompletedCall): WatchTarget | undefined => {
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
