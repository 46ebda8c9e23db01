/**
 * The rules for watches (SESS-6). A watch fires on the first change after it is set. Each event must match the type of
 * its change, and events must arrive in the order of the changes. An event must also arrive before any response that
 * reflects the change.
 *
 * A *span* pairs the read that set a watch with the event that the watch fired. A watch is *armed* once the search has
 * ordered its read, and *triggered* once the search has ordered a change to its node.
 *
 * An event is *unexplained* until its watch is triggered.
 */
import type { WatchEventType } from '../../../src/service/response.js'
import { TextMap } from '../../../src/collections/text-map.js'
import { hashOf } from '../../sequential/tree.js'
import type { Call } from '../history/history.js'
import { isWrite } from '../history/history.js'
import type { Constraint, Prefix, ModelStep, UndoLog } from '../search/constraint.js'
import type { Minimum } from '../search/minimum.js'
import { makeMinimum } from '../search/minimum.js'
import type { WatchSpan, WatchSpans } from '../checkers/watches.js'
import { firstChangesBy } from '../checkers/watches.js'

/** The reason why a watch made the search reject a call. */
export interface Objection {
  readonly span: WatchSpan
  /**
   * - `missed`: a response would reflect the change before its event.
   * - `spurious`: the event has arrived, but its change is not ordered yet.
   * - `mistyped`: the change has another type than the event.
   * - `reordered`: the change of an earlier event is not ordered yet.
   */
  readonly reason: 'missed' | 'spurious' | 'mistyped' | 'reordered'
  /** The rejected call. Undefined for a session expiry, and at the end of the order. */
  readonly call: Call | undefined
  /** The number of calls that were ordered. */
  readonly depth: number
}

/**
 * Creates the watch constraint for a backtracking search that orders the calls. It is stateful, so each search needs a
 * new instance. `notified` maps a read to the last watch that fired before the read began.
 *
 * @param objections receives the deepest objection of each watch, for the report
 */
export const watchConstraint = (
  { spans, notified }: WatchSpans,
  objections = new Map<WatchSpan, Objection>(),
): Constraint => {
  const byRead = new Map<Call, Numbered>(
    spans.map((span, index) => [span.read, { span, index, hash: hashOf(`watch ${index}`) }]),
  )
  const watches = new WatchStates(spans)
  /** Records an objection. Returns true if there is none. */
  const accepts = (span: WatchSpan | undefined, reason: Objection['reason'], call: Call | undefined, depth: number) => {
    if (span === undefined) return true
    const known = objections.get(span)
    // An event is unexplained whenever its change is rejected, so `spurious` is the weakest reason.
    const isKept = known !== undefined && known.reason !== 'spurious' && reason === 'spurious'
    if (depth >= (known?.depth ?? 0)) objections.set(span, isKept ? { ...known, depth } : { span, reason, call, depth })
    return false
  }
  return {
    // A write must follow the changes whose events arrived before its invocation. A read must follow the change behind
    // the last event that its client had received.
    allows: (call, { calls }) => {
      const awaited = isWrite(call) ? watches.unexplainedBefore(call.invoked) : notified.get(call)
      return watches.isTriggered(awaited) || accepts(awaited, 'spurious', call, calls.size)
    },
    // The position of a read that sets a watch matters if its result can recur after a change.
    isSensitiveTo: (call) => canRecur(byRead.get(call)?.span),
    // Runs when the search orders an operation. A read arms its watch. A write triggers watches, and is rejected if it
    // contradicts their events.
    apply: (step, prefix, undo) => {
      const watch = step.call === undefined ? undefined : byRead.get(step.call)
      if (watch !== undefined) watches.arm(watch, undo)
      if ('watch' in step.operation || !watches.hasArmed()) return true
      return fireWatches(watches, step, undo).every(({ span, type }) => {
        const reason = reasonAgainst(watches, span, type, prefix)
        return reason === undefined || accepts(span, reason, step.call, prefix.calls.size)
      })
    },
    // The order may end only when every event has a cause.
    isComplete: () => accepts(watches.unexplainedBefore(Infinity), 'spurious', undefined, Infinity),
    key: () => watches.key(),
  }
}

/** Whether the result of the watch's read can recur after a change. It cannot if its stat has the last change's zxid. */
const canRecur = (span: WatchSpan | undefined): boolean =>
  span !== undefined && span.read.outcome.result.stat?.[span.key.startsWith('data') ? 'mzxid' : 'pzxid'] === undefined

/** Triggers the armed watches on the nodes that a step changes, and returns them with the type of their change. */
const fireWatches = (watches: WatchStates, step: ModelStep, undo: UndoLog) =>
  firstChangesBy(step).flatMap(({ key, type }) => watches.trigger(key, undo).map((span) => ({ span, type })))

/** Checks that an event follows the responses that preceded it, has the change's type and follows the previous event. */
const reasonAgainst = (
  watches: WatchStates,
  { event, lastResponse, previous, isRestored }: WatchSpan,
  type: WatchEventType | undefined,
  { calls }: Prefix,
): Objection['reason'] | undefined => {
  if (!calls.has(lastResponse)) return 'missed'
  if (event !== undefined && event.type !== type && !isRestored) return 'mistyped'
  return watches.isTriggered(previous) ? undefined : 'reordered'
}

/** Which watches are armed or triggered at the current point of the search. Every change can be undone. */
class WatchStates {
  private readonly armed = new TextMap<readonly Numbered[]>()
  /** The exclusive or of the hashes of the armed watches. */
  private digest = 0n
  /** The watches that are not triggered yet. */
  private readonly waiting: Set<WatchSpan>
  private readonly byArrival: ReadonlyMap<number, readonly WatchSpan[]>
  /** The arrival times of watch events whose triggering changes the search has not yet ordered. */
  private readonly unexplained: Minimum

  constructor(spans: readonly WatchSpan[]) {
    this.unexplained = makeMinimum(spans.map(arrivalOf))
    this.waiting = new Set(spans)
    this.byArrival = Map.groupBy(spans, arrivalOf)
  }

  /** Returns the watch of the first unexplained event, if that event arrived before the given time. */
  unexplainedBefore(time: number): WatchSpan | undefined {
    const arrival = this.unexplained.least()
    return arrival < time ? this.byArrival.get(arrival)?.find((span) => this.waiting.has(span)) : undefined
  }

  hasArmed(): boolean {
    return this.armed.size > 0
  }

  isTriggered(span: WatchSpan | undefined): boolean {
    return span === undefined || !this.waiting.has(span)
  }

  arm(watch: Numbered, undo: UndoLog): void {
    const { key } = watch.span
    this.setArmed(key, [...(this.armed.get(key) ?? []), watch], undo)
  }

  /** Marks the armed watches under `key` as triggered, and returns them. */
  trigger(key: string, undo: UndoLog): readonly WatchSpan[] {
    const watches = this.armed.get(key)
    if (watches === undefined) return []
    this.setArmed(key, [], undo)
    for (const { span, index } of watches) {
      this.waiting.delete(span)
      // `unexplained` tracks the earliest arrival time of an unexplained event. Infinity removes this event from it.
      this.unexplained.set(index, Infinity)
      undo.push(() => {
        this.waiting.add(span)
        this.unexplained.set(index, arrivalOf(span))
      })
    }
    return watches.map(({ span }) => span)
  }

  /** Returns a memoization key for the set of armed watches. */
  key(): string {
    return this.digest.toString(36)
  }

  /** Replaces the armed watches under `key`, and logs how to undo that. */
  private setArmed(key: string, watches: readonly Numbered[], undo: UndoLog): void {
    const { armed } = this
    const before = armed.get(key) ?? []
    const set = (list: readonly Numbered[]): void => {
      for (const { hash } of [...before, ...watches]) this.digest ^= hash
      if (list.length === 0) armed.delete(key)
      else armed.set(key, list)
    }
    set(watches)
    undo.push(() => set(before))
  }
}

interface Numbered {
  readonly span: WatchSpan
  readonly index: number
  readonly hash: bigint
}

const arrivalOf = ({ event }: WatchSpan): number => event?.receivedAt ?? Infinity
