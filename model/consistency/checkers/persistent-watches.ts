/**
 * Checks persistent watches (SESS-6). A watch must report each change exactly once, in order, and before any response
 * that reflects the change.
 *
 * An *observation* is something that one client received: a response (`answer`), a watch event (`event`), the response
 * to addWatch or removeWatches (`watching`), a new connection (`reconnected`), or the response to the request that
 * registers its watches again on that connection (`restored`).
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { WatchEventType } from '../../../src/service/response.js'
import type { PersistentWatch, WatchEvent } from '../history/history.js'
import { showEvent } from '../history/history.js'
import type { Observation } from '../history/observations.js'
import type { Verdict } from '../verdict.js'
import { consistent, violated } from '../verdict.js'
import type { Changes, NodeChange } from './changes.js'

export interface PersistentWatchResult {
  readonly verdict: Verdict
  /** The received events that a persistent watch explains. */
  readonly explained: ReadonlySet<WatchEvent>
}

interface PathChange extends NodeChange {
  readonly path: string
}

/** Returns all changes that a persistent watch can report, in zxid order. */
export const timeline = ({ ofNode, ofChildren }: Changes): readonly PathChange[] =>
  [
    ...ofNode.entries().flatMap(([path, changes]) => changes.map((change) => ({ ...change, path }))),
    ...ofChildren
      .entries()
      .flatMap(([path, changes]) =>
        changes.filter(({ type }) => type === 'NodeChildrenChanged').map((change) => ({ ...change, path })),
      ),
  ].sort((one, other) => Zxids.compare(one.zxid, other.zxid))

type Watch = Pick<PersistentWatch, 'path' | 'isRecursive' | 'zxid'>

/** Returns whether a persistent watch covers an event with the given type and path. */
const coversEvent = (
  { path, isRecursive }: Pick<Watch, 'path' | 'isRecursive'>,
  type: WatchEventType,
  at: string,
): boolean =>
  isRecursive
    ? // A recursive watch reports the creation or deletion of the child itself instead.
      type !== 'NodeChildrenChanged' && (path === '/' || at === path || at.startsWith(`${path}/`))
    : at === path

/** The checker's state for one session. */
interface Session {
  readonly changes: readonly PathChange[]
  readonly explained: Set<WatchEvent>
  verdict: Verdict
  watches: readonly Watch[]
  /** True from a reconnect until the setWatches2 response. During this period, watch events are optional. */
  isRestoring: boolean
  /**
   * The time of the setWatches2 response, and the events since then. That response may repeat the client's old zxid
   * (SESS-9), so these events are checked only at the next response, or when the connection ends.
   */
  postponed: { readonly restoredAt: number; readonly events: WatchEvent[] } | undefined
  /** Index of the first change that may still require an event. */
  from: number
  readonly reported: Set<PathChange>
}

/**
 * Replays one session's observations against all changes, in zxid order. Returns the verdict, and the events that a
 * persistent watch accounts for (`explained`), which need no one-shot watch.
 *
 * @param isComplete whether `changes` includes every change. If false, the verdict is always `Consistent`.
 */
export const checkPersistentWatches = (
  observations: readonly Observation[],
  changes: readonly PathChange[],
  isComplete: boolean,
): PersistentWatchResult => {
  // The session never added or removed a persistent watch.
  if (!observations.some(({ kind }) => kind === 'watching')) return { verdict: consistent, explained: new Set() }
  const session: Session = {
    ...{ changes, explained: new Set(), verdict: consistent, watches: [] },
    ...{ isRestoring: false, postponed: undefined, from: 0, reported: new Set() },
  }
  for (const observation of observations) observe(session, observation)
  checkPostponed(session, undefined)
  return { verdict: isComplete ? session.verdict : consistent, explained: session.explained }
}

/** Updates the session's state with its next response, watch event, watch request or reconnection. */
const observe = (session: Session, observation: Observation): void => {
  switch (observation.kind) {
    case 'answer':
      return onResponse(session, observation.call.outcome.zxid)
    case 'event':
      return onEvent(session, observation.event)
    case 'watching':
      onResponse(session, observation.watch.zxid)
      session.watches = withChange(session.watches, observation.watch)
      return
    case 'reconnected':
      checkPostponed(session, undefined)
      session.isRestoring = observation.watches !== 'Gone'
      if (observation.watches === 'Gone') session.watches = []
      return
    case 'restored':
      onResponse(session, observation.zxid)
      session.isRestoring = false
      session.postponed = { restoredAt: observation.at, events: [] }
  }
}

/**
 * Checks the events since a restoration. `zxid` is that of the next response, if there is one.
 *
 * A restored watch need not report the changes that it missed while the client was disconnected, and the history does
 * not show which those were. So this finds the change at which the events begin, and excuses the earlier ones.
 */
const checkPostponed = (session: Session, zxid: Zxids.Zxid | undefined): void => {
  if (session.postponed === undefined) return
  const { restoredAt, events } = session.postponed
  session.postponed = undefined
  const isLive = (change: PathChange): boolean =>
    (change.call?.invoked ?? -Infinity) > restoredAt || (zxid !== undefined && Zxids.isAfter(change.zxid, zxid))
  const { changes, missable } = candidatesOf(session, isLive, events.length)
  // The events must reach every change that the response reflects.
  const due = zxid === undefined ? 0 : changes.filter((change) => !Zxids.isAfter(change.zxid, zxid)).length
  let first = Math.min(missable, Math.max(0, due - events.length))
  while (first < missable && !beginsAt(changes, first, events)) first += 1
  for (const change of changes.slice(0, first)) session.reported.add(change)
  for (const event of events) onEvent(session, event)
}

/**
 * Returns the next changes that need an event. The watch may have missed the first `missable` of them, which precede the
 * first live one. The list has enough further changes for `count` events, and ends with a whole transaction.
 */
const candidatesOf = (session: Session, isLive: (change: PathChange) => boolean, count: number) => {
  const changes: PathChange[] = []
  let missable = Infinity
  for (let index = session.from; changes.length < missable + count || !isBoundary(session.changes, index); index += 1) {
    const change = session.changes[index]
    if (change === undefined) break
    if (isLive(change)) missable = Math.min(missable, changes.length)
    if (isExpected(session, change)) changes.push(change)
  }
  return { changes, missable: Math.min(missable, changes.length) }
}

/** Returns false if the change at `index` belongs to the same transaction as the one before it. */
const isBoundary = (changes: readonly PathChange[], index: number): boolean => {
  const [before, change] = [changes[index - 1], changes[index]]
  return before === undefined || change === undefined || !Zxids.equals(before.zxid, change.zxid)
}

/** Returns whether a transaction begins at `first`, and the events report it and its successors in order. */
const beginsAt = (changes: readonly PathChange[], first: number, events: readonly WatchEvent[]): boolean => {
  let [from, until] = [first, first]
  const used = new Set<PathChange>()
  const isNext = ({ type, path }: WatchEvent): boolean => {
    if (first + used.size === until) {
      from = until
      do until += 1
      while (!isBoundary(changes, until))
    }
    const match = changes.slice(from, until).find((each) => each.type === type && each.path === path && !used.has(each))
    if (match !== undefined) used.add(match)
    return match !== undefined
  }
  return isBoundary(changes, first) && events.every(isNext)
}

/** Adds or removes a watch. If a watch is added twice, it keeps the zxid at which it was first added. */
const withChange = (watches: readonly Watch[], watch: PersistentWatch): readonly Watch[] => {
  // The request removed a one-shot watch, which watches.ts tracks.
  if (watch.oneShot !== undefined) return watches
  const others = watches.filter(({ path, isRecursive }) => path !== watch.path || isRecursive !== watch.isRecursive)
  if (watch.isRemoved === true) return others
  const isNew = others.length === watches.length
  return isNew ? [...watches, watch] : watches
}

/** Returns whether the change still needs an event: it is unreported, and an earlier watch covers it. */
const isExpected = ({ reported, watches }: Session, change: PathChange): boolean =>
  !reported.has(change) &&
  watches.some((watch) => Zxids.isAfter(change.zxid, watch.zxid) && coversEvent(watch, change.type, change.path))

/** Handles a response at `zxid`. The events for all changes up to that zxid must have arrived. */
const onResponse = (session: Session, zxid: Zxids.Zxid): void => {
  checkPostponed(session, zxid)
  const { changes } = session
  const next = (): PathChange | undefined => changes[session.from]
  for (let change = next(); change !== undefined && !Zxids.isAfter(change.zxid, zxid); change = next()) {
    if (!session.isRestoring && isExpected(session, change))
      fail(session, `a persistent watch missed the event ${showChange(change)}`, change)
    session.from += 1
  }
}

/**
 * Checks that an event matches a change of the earliest transaction that still needs one, and marks that change as
 * reported. Ignores events that no persistent watch covers.
 */
const onEvent = (session: Session, event: WatchEvent): void => {
  if (!session.watches.some((watch) => coversEvent(watch, event.type, event.path))) return
  session.explained.add(event)
  if (session.isRestoring) return
  if (session.postponed !== undefined) return void session.postponed.events.push(event)
  const candidates = nextExpectedChanges(session)
  // The order of events within one transaction is not checked.
  const match = candidates.find(({ type, path }) => type === event.type && path === event.path)
  if (match !== undefined) {
    session.reported.add(match)
    return
  }
  const [expected] = candidates
  fail(
    session,
    `${showEvent(event)} arrived, but ${expected === undefined ? 'no event' : showChange(expected)} was expected`,
    expected,
  )
}

/** Returns the changes that still need an event, from the earliest transaction that has any. */
const nextExpectedChanges = (session: Session): readonly PathChange[] => {
  const expected: PathChange[] = []
  for (let index = session.from; index < session.changes.length; index += 1) {
    const change = session.changes[index]
    const [first] = expected
    if (change === undefined || (first !== undefined && !Zxids.equals(change.zxid, first.zxid))) break
    if (isExpected(session, change)) expected.push(change)
  }
  return expected
}

/** Records a violation, unless the session already has one. */
const fail = (session: Session, what: string, change: PathChange | undefined): void => {
  if (session.verdict.kind !== 'Consistent') return
  session.verdict = violated('SESS-6', what, ...(change?.call === undefined ? [] : [change.call]))
}

const showChange = ({ type, path, zxid }: PathChange): string => `${type} ${path} at ${Zxids.show(zxid)}`
