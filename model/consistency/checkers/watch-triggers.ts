/**
 * Compares the span of each watch with its *trigger*, the first change after the zxid of its read (SESS-6).
 *
 * A change is *hidden* if it may have happened but is missing from the history, like an indeterminate write or a
 * session expiry.
 */
import { takeLeftWhile } from 'fp-ts/lib/ReadonlyArray.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { History, Reconnection, WatchEvent } from '../history/history.js'
import { showEvent } from '../history/history.js'
import { expiries, unknownWrites } from '../history/indeterminate.js'
import type { Position } from '../history/observations.js'
import { firstPositionReaching, observationsOf, positionsOf } from '../history/observations.js'
import { canSetField, keysTouchedByClose, touchedKeys } from '../history/touches.js'
import { firstIndex } from '../lists.js'
import type { Verdict, Violation } from '../verdict.js'
import { all, consistent, violated } from '../verdict.js'
import type { Changes, NodeChange } from './changes.js'
import { changesOf } from './changes.js'
import { checkPersistentWatches, timeline } from './persistent-watches.js'
import { appliedWrites } from './replay.js'
import type { WatchSpan } from './watches.js'
import { watchSpansOf } from './watches.js'

/** Checks one-shot and persistent watches by their zxids. Returns `Consistent` if events were not recorded. */
export const checkWatches = (history: History): Verdict => {
  if (history.events === undefined) return consistent
  const changes = changesOf(appliedWrites(history))
  const hidden = hiddenCauseOf(history)
  const observations = observationsOf(history)
  const ordered = history.persistentWatches === undefined ? [] : timeline(changes)
  const persistent = [...observations.values()].map((own) => checkPersistentWatches(own, ordered, hidden === undefined))
  const paired = watchSpansOf(history, {
    persistentEvents: new Set(persistent.flatMap(({ explained }) => [...explained])),
  })
  const reconnections = Map.groupBy(
    (history.reconnections ?? []).toSorted((one, other) => one.at - other.at),
    ({ session }) => session,
  )
  const oneShot = [...Map.groupBy(paired.spans, ({ read }) => read.session)].map(([session, spans]) => {
    const positions = positionsOf(observations.get(session) ?? [])
    const responses = positions.filter(({ call }) => call !== undefined)
    return checkSession(
      { changes, hidden, positions, responses, reconnections: reconnections.get(session) ?? [] },
      spans,
    )
  })
  return all([...oneShot, paired.verdict, ...persistent.map(({ verdict }) => verdict)])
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

/** The changes of the tree, and what one session observed in time order. */
interface Session {
  readonly changes: Changes
  readonly hidden: HiddenCause
  readonly positions: readonly Position[]
  /** The positions without those of setWatches. */
  readonly responses: readonly Position[]
  readonly reconnections: readonly Reconnection[]
}

interface Watch extends WatchSpan {
  /** The time from which the watch waits for its trigger. */
  readonly since: number
  /** Undefined if the node never changes again. */
  readonly trigger: NodeChange | undefined
}

/** Checks each span, and that the events on a connection follow the order of their triggers. Spans are sorted by end. */
const checkSession = (session: Session, spans: readonly WatchSpan[]): Verdict => {
  let lastEvent = { zxid: Zxids.ZERO, at: -Infinity }
  for (const span of spans) {
    const watch = withTrigger(session, span)
    const { path, event, trigger, since, isRestored } = watch
    const verdict = checkWatch(session, watch)
    const receivedAt = event?.receivedAt ?? Infinity
    if (verdict.kind === 'Violation' && session.hidden?.({ path, receivedAt }) !== true) return verdict
    // The order is certain only if no change is hidden and the watch was set on this connection.
    if (session.hidden !== undefined || isRestored || trigger === undefined) continue
    if (since < lastEvent.at && Zxids.isBefore(trigger.zxid, lastEvent.zxid))
      return violationOf(watch, `did not arrive before the event for the later change ${Zxids.show(lastEvent.zxid)}`)
    if (event !== undefined) lastEvent = { zxid: trigger.zxid, at: receivedAt }
  }
  return consistent
}

/**
 * Finds the trigger of a span. A client misses a node that is created and deleted while it is disconnected. The
 * restored watch then waits for the next creation.
 */
const withTrigger = ({ changes, hidden, responses, reconnections }: Session, span: WatchSpan): Watch => {
  const { kind, path, read, endedAt } = span
  const own = (kind === 'child' ? changes.ofChildren : changes.ofNode).get(path) ?? []
  const indexAfter = (zxid: Zxids.Zxid): number => firstIndex(own, (change) => Zxids.isAfter(change.zxid, zxid))
  const countBefore = (time: number): number => firstIndex(reconnections, ({ at }) => at >= time)
  let watch: Watch = { ...span, since: read.outcome.returned, trigger: own[indexAfter(read.outcome.zxid)] }
  if (kind !== 'exist') return watch
  const survived = reconnections.slice(countBefore(watch.since), countBefore(endedAt))
  for (const restored of survived.flatMap((each) => each.restored ?? [])) {
    const { at } = restored
    // A restoration does not excuse an event that was overdue before it.
    const deadline = watch.trigger && firstPositionReaching(responses, watch.since, watch.trigger.zxid)
    if (deadline !== undefined && deadline.at < at) break
    // The server had applied the changes up to the zxid of its response, and perhaps later ones (SESS-9). If the next
    // response came before any event, those may reach that response. None was invoked after the restoration.
    const next = responses[firstIndex(responses, (each) => each.at > at)]
    const known = indexAfter(restored.zxid)
    const possible = next !== undefined && next.at < endedAt ? own.slice(known, indexAfter(next.zxid)) : []
    const applied = known + takeLeftWhile(({ call }: NodeChange) => (call?.invoked ?? -Infinity) <= at)(possible).length
    const last = own[applied - 1]
    const wasCreated =
      watch.trigger !== undefined && last !== undefined && !Zxids.isAfter(watch.trigger.zxid, last.zxid)
    const mayBeGone = last?.type === 'NodeDeleted' || hidden?.({ path, receivedAt: at }) === true
    if (at < endedAt && wasCreated && mayBeGone)
      watch = { ...span, since: at, trigger: own[applied], isRestored: countBefore(at) < countBefore(endedAt) }
  }
  return watch
}

/** Checks that an event has its trigger's type, follows its invocation, and precedes every response that reflects it. */
const checkWatch = ({ positions }: Session, watch: Watch): Verdict => {
  const { kind, event, trigger, since, endedAt, isRestored } = watch
  if (trigger === undefined)
    return event === undefined ? consistent : violationOf(watch, 'arrived, but the node did not change')
  const deadline = firstPositionReaching(positions, since, trigger.zxid)
  if (deadline !== undefined && deadline.at < endedAt)
    return violationOf(
      watch,
      `did not arrive before a response that reflects the change ${Zxids.show(trigger.zxid)}`,
      deadline,
    )
  if (event === undefined) return consistent
  if (trigger.call !== undefined && trigger.call.invoked > event.receivedAt)
    return { ...violationOf(watch, 'arrived before the triggering write was invoked'), clause: 'OSC' }
  // A restored watch may summarize several changes. It still reports a creation exactly if its node was missing.
  const hasRightType = isRestored ? (kind === 'exist') === (event.type === 'NodeCreated') : event.type === trigger.type
  return hasRightType ? consistent : violationOf(watch, `arrived, but ${trigger.type} was expected`)
}

/** Returns a violation that cites the read, the trigger, and the response that the event had to precede. */
const violationOf = ({ kind, path, read, event, trigger }: Watch, what: string, deadline?: Position): Violation => {
  const subject = event === undefined ? `the event for the ${kind} watch on ${path}` : showEvent(event)
  return violated('SESS-6', `${subject} ${what}`, read, ...[trigger, deadline].flatMap((each) => each?.call ?? []))
}
