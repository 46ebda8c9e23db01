/**
 * Pairs each one-shot watch with the event that it fired. This needs only the order within each session, not zxids.
 *
 * A *span* is the lifetime of one watch, from the read that sets it to its event or its loss. A watch survives a
 * reconnect if the client restores it before any other request completes.
 */
import type { WatchEventType } from '../../../src/service/response.js'
import { changesOf } from '../checkers/changes.js'
import { eventsOfAbandonedReads, fires, watchSetBy } from '../checkers/watches.js'
import type { CompletedCall, Call, History, WatchEvent } from '../history/history.js'
import { isCompleted, isWrite, showEvent } from '../history/history.js'
import type { Observation } from '../history/observations.js'
import { observationsOf } from '../history/observations.js'
import { isMoved } from '../history/indeterminate.js'
import { nodesIn } from '../history/stats.js'
import { firstIndex } from '../lists.js'
import type { AppliedWrite } from '../checkers/replay.js'
import type { Step } from '../search/constraint.js'
import type { Verdict } from '../verdict.js'
import { all, consistent, inconclusive, violated } from '../verdict.js'

/** The lifetime of a watch. */
export interface WatchSpan {
  /** See `watchKey`. */
  readonly key: string
  readonly read: CompletedCall
  readonly event: WatchEvent | undefined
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

const KINDS = ['data', 'child'] as const

/** Identifies a watch within a connection. A watch set by `exists` counts as a data watch. */
const watchKey = (kind: (typeof KINDS)[number], path: string): string => `${kind} ${path}`

/** Returns the keys of the watches that a write triggers, each with the type of its event. */
export const firstChangesBy = (
  step: Omit<Step, 'result'> & Pick<AppliedWrite, 'result'>,
): readonly { readonly key: string; readonly type: WatchEventType | undefined }[] => {
  // Closing a session deletes its ephemeral nodes. Version -1 matches any version.
  const deletions = step.released.map((path) => ({ ...step, operation: { op: 'delete', path, version: -1 } as const }))
  const { ofNode, ofChildren } = changesOf([step, ...deletions])
  return [
    ...[...ofNode].map(([path, [first]]) => ({ key: watchKey('data', path), type: first?.type })),
    ...[...ofChildren].map(([path, [first]]) => ({ key: watchKey('child', path), type: first?.type })),
  ]
}

/**
 * Returns the spans of all watches. `verdict` is `Violation` if the order within a session shows a violation, and
 * `Inconclusive` if some watches could not be checked.
 */
export const watchSpansOf = (history: History): WatchSpans & { readonly verdict: Verdict } => {
  const found: Found = { history, spans: [], notified: new Map(), excused: eventsOfAbandonedReads(history) }
  const verdicts: Verdict[] = []
  for (const observations of history.events === undefined ? [] : observationsOf(history).values()) {
    // Without zxids, the events of persistent and one-shot watches cannot be told apart, so skip the session.
    if (observations.some(({ kind }) => kind === 'watching')) {
      verdicts.push(
        inconclusive('persistent watches were not checked. Record the zxid of every response to check them.'),
      )
      continue
    }
    const session: Session = {
      ...{ ...found, active: new Map(), dropped: new Set(), spare: new Set() },
      ...{ delivered: [], lastResponse: undefined, isRestoring: false },
    }
    for (const observation of observations) {
      const verdict = observe(session, observation)
      if (verdict.kind === 'Violation') return { ...found, verdict }
      if (verdict.kind === 'Inconclusive') verdicts.push(verdict)
    }
    dropWatches(session)
  }
  return { spans: found.spans, notified: found.notified, verdict: all(verdicts) }
}

interface Found {
  readonly history: History
  readonly spans: WatchSpan[]
  readonly notified: Map<Call, WatchSpan>
  readonly excused: ReadonlySet<WatchEvent>
}

/** A watch that has not fired yet. */
interface ActiveWatch extends Pick<WatchSpan, 'read' | 'isRestored'> {
  /**
   * Set if the watch waited for a missing node when its connection ended. A client misses a node that is created and
   * deleted while it is disconnected, so only the responses up to this one constrain the change.
   */
  readonly lastResponse?: Call | undefined
}

interface Session extends Found {
  readonly active: Map<string, ActiveWatch>
  /** Keys of watches that were not restored, as far as the history shows. */
  readonly dropped: Set<string>
  /** The paths for which one NodeDeleted has just fired a data and a child watch. A server may send one per watch. */
  readonly spare: Set<string>
  /** The watches that were set on the current connection and have fired. */
  delivered: WatchSpan[]
  lastResponse: Call | undefined
  /** True from a reconnect until the watches are restored or dropped. */
  isRestoring: boolean
}

/** Opens or ends watch spans according to the session's next response, event or reconnection. */
const observe = (session: Session, observation: Observation): Verdict => {
  switch (observation.kind) {
    case 'answer':
      return onResponse(session, observation.call)
    case 'event':
      return onEvent(session, observation.event)
    case 'reconnected':
      onReconnect(session)
      return consistent
    case 'restored':
      session.isRestoring = false
      return consistent
    case 'watching':
      return consistent
  }
}

/** Opens a span if the call set a watch. For a read, also records the last watch that fired before the read began. */
const onResponse = (session: Session, call: CompletedCall): Verdict => {
  const { active, delivered, notified } = session
  // Client libraries stop delivering events when the program closes the session.
  if (call.operation.op === 'closeSession' || isMoved(call.outcome.result)) return consistent
  if (session.isRestoring) dropWatches(session)
  session.spare.clear()
  session.lastResponse = call
  for (const { path } of nodesIn(call)) {
    const waiting = active.get(watchKey('data', path))
    if (waiting?.lastResponse === undefined) continue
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
  // The new read constrains the change more than a restored watch on a missing node does.
  if (active.get(key)?.lastResponse !== undefined) endSpan(session, key, undefined)
  if (!active.has(key)) active.set(key, { read: call, isRestored: false })
  session.dropped.delete(key)
  return consistent
}

/**
 * Ends the spans of the watches that the event fires. An event without an active watch is a violation, unless an
 * earlier connection or an unanswered read may have set the watch.
 */
const onEvent = (session: Session, event: WatchEvent): Verdict => {
  const { active, dropped, spare, excused } = session
  const keys = KINDS.filter((kind) => fires(event.type, kind)).map((kind) => watchKey(kind, event.path))
  const fired = keys.filter((key) => active.has(key))
  for (const key of fired) endSpan(session, key, event)
  if (fired.length > 1) spare.add(event.path)
  if (fired.length > 0 || (event.type === 'NodeDeleted' && spare.delete(event.path))) return consistent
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

const onReconnect = (session: Session): void => {
  const { active } = session
  for (const [key, { read, lastResponse = session.lastResponse }] of active)
    active.set(key, { read, isRestored: true, ...(read.outcome.result.error === 'NONODE' && { lastResponse }) })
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
  const { read, isRestored, lastResponse = session.lastResponse ?? read } = watch
  // The search must order the watch's change after `lastResponse`, and no earlier than the change of `previous`.
  const previous = isRestored ? undefined : delivered.at(-1)
  const span = { key, read, event, lastResponse, previous, isRestored }
  spans.push(span)
  if (event !== undefined && !isRestored) delivered.push(span)
}
