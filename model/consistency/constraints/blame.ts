/**
 * Finds the cause in a history that has no valid order, and the few calls that show it.
 *
 * A search stops with every session waiting, but most sessions only wait for one faulty response or watch event. Each
 * of these is a *suspect*. The culprit is the suspect without which another search gets furthest.
 */
import * as Zxids from '../../../src/core/zxid.js'
import { differencesOf, matchesResult } from '../../sequential/result.js'
import { parentOf } from '../../sequential/tree.js'
import type { Call, CompletedCall, History } from '../history/history.js'
import { isCompleted, isWrite, showEvent } from '../history/history.js'
import type { StatZxid } from '../history/stats.js'
import { hasEffect } from '../history/positions.js'
import { dataKey, namedPathsOf, touchedKeys, writtenDataKeys } from '../history/touches.js'
import { compareChildren, mismatch } from '../mismatch.js'
import type { Constraint, ModelStep } from '../search/constraint.js'
import type { HistoryOrder, Mismatch, Trail } from '../search/history-order.js'
import { initialServiceOf, orderHistory } from '../search/history-order.js'
import type { Violation } from '../verdict.js'
import { violated } from '../verdict.js'
import { syncConstraint } from './syncs.js'
import type { WatchSpan, WatchSpans } from '../checkers/watches.js'
import { firstChangesBy, watchSpansOf } from '../checkers/watches.js'
import type { Objection } from './watches.js'
import { watchConstraint } from './watches.js'

/** The maximum number of suspects. Each costs a search. */
const MAX_SUSPECTS = 6

/** A search that orders this many more calls has passed the original obstacle. */
const CLEAR_PROGRESS = 200

/** The moves that a search without a suspect gets beyond those that led to the obstacle. */
const EXTRA_MOVES = 2000

/** Returns the suspect without which the search gets furthest. Prefers earlier suspects. */
const culpritAmong = <Suspect>(
  suspects: readonly Suspect[],
  failed: HistoryOrder,
  searchWithout: (suspect: Suspect, moves: number) => HistoryOrder,
): Suspect | undefined => {
  let best = { suspect: suspects[0], explained: -1 }
  for (const suspect of suspects.length > 1 ? suspects.slice(0, MAX_SUSPECTS) : []) {
    const { outcome, explained } = searchWithout(suspect, failed.movesToStop + EXTRA_MOVES)
    if (outcome === 'solved' || explained > failed.explained + CLEAR_PROGRESS) return suspect
    if (explained > best.explained) best = { suspect, explained }
  }
  return best.suspect
}

const noOrder = ({ stuckAt }: HistoryOrder): Violation =>
  violated('OSC', 'no order of the operations explains the responses', ...stuckAt.slice(0, MAX_SUSPECTS))

// --- responses

/** Describes the response that stopped the search. */
export const blameResponse = (
  history: History,
  failed: HistoryOrder,
  constraintsOf: (history: History) => readonly Constraint[] = () => [],
): Violation => {
  const { stuckAt, mismatches, unclaimed } = failed
  const wrong = stuckAt.filter(isCompleted).filter((call) => mismatches.has(call))
  const suspects = new Set([...wrong.slice(0, MAX_SUSPECTS - 1), ...(unclaimed ? [unclaimed.shownBy] : [])])
  const culprit = culpritAmong([...suspects], failed, (suspect, moves) => {
    const outcome = { kind: 'unknown', isAbandoned: true } as const
    const excused = { ...history, calls: history.calls.map((call) => (call === suspect ? { ...call, outcome } : call)) }
    return orderHistory(excused, moves, constraintsOf(excused))
  })
  if (culprit === undefined) return noOrder(failed)
  const closest = closestOf(culprit, mismatches.get(culprit) ?? [])
  if (closest !== undefined) return describeMismatch(history, culprit, closest)
  return unclaimed === undefined ? noOrder(failed) : describeUnclaimed(unclaimed)
}

/** Describes the read that stopped the search, in a history that would be valid without its syncs. */
export const blameSync = (history: History, failed: HistoryOrder): Violation => {
  const { what, calls } = blameResponse(history, failed, (excused) => [
    syncConstraint(excused, 'same epoch'),
    watchConstraint(watchSpansOf(excused)),
  ])
  return { ...violated('READ-2', `after a sync, ${what}`, ...calls), anomaly: 'stale-read-after-sync' }
}

/**
 * Returns the mismatch with the fewest wrong fields. A wrong error hides the other fields, so it comes last. Among
 * equals, it prefers the state that has the most of the listed children, because the response shows that they exist.
 * It then prefers the state with the most writes that were acknowledged before the call, which a user would expect.
 */
const closestOf = (call: CompletedCall, mismatches: readonly Mismatch[]): Mismatch | undefined => {
  const distanceOf = ({ expected }: Mismatch): number => {
    const differences = differencesOf(expected, call.outcome.result)
    return differences.some(({ field }) => field === 'error') ? Number.MAX_SAFE_INTEGER : differences.length
  }
  const surplusOf = ({ expected }: Mismatch): number => compareChildren(expected, call.outcome.result).surplus.length
  const isEarlier = ({ call: write }: ModelStep): boolean =>
    write !== undefined && isCompleted(write) && write.outcome.returned < call.invoked
  const ranked = mismatches.map((each) => ({ each, acknowledged: stepsOf(each.trail).filter(isEarlier).length }))
  return ranked.toSorted(
    (one, other) =>
      distanceOf(one.each) - distanceOf(other.each) ||
      surplusOf(one.each) - surplusOf(other.each) ||
      other.acknowledged - one.acknowledged,
  )[0]?.each
}

const describeUnclaimed = ({ field, path, zxid, shownBy }: StatZxid): Violation => ({
  ...violated('OSC', `no write can have set the ${field} of ${path} to ${Zxids.show(zxid)}`, shownBy),
  anomaly: `wrong-${field}`,
})

/** Describes a wrong response, with the writes that determine the right one. */
const describeMismatch = (history: History, call: CompletedCall, { expected, trail }: Mismatch): Violation => {
  // Without its zxid, a read may also be wrong because it is too old.
  const violation = { ...mismatch(call, expected), ...(!isWrite(call) && { clause: 'OSC' }) }
  const steps = stepsOf(trail)
  const changesTo = (keys: readonly string[]): readonly ModelStep[] =>
    steps.filter((step) => firstChangesBy(step).some(({ key }) => keys.includes(key)))
  const callsOf = (some: readonly ModelStep[]): readonly Call[] => some.flatMap((step) => step.call ?? [])
  const { operation } = call
  // Only reads have a `watch` field.
  const changes = 'watch' in operation ? changesTo([`data ${operation.path}`, `child ${operation.path}`]) : []
  const missed = missedChangeOf(history, call, steps, new Set(changes))
  if (missed === undefined) {
    const writes = callsOf(changesTo(keysBehind(call, expected)).slice(-2))
    return { ...violation, calls: [...writes, ...failedWritesBehind(history, call, writes.at(-1)), call] }
  }
  // The session's previous response is usually the reason why the read may not be stale.
  const previous = history.calls.findLast(
    (own) => own.session === call.session && own.xid < call.xid && isCompleted(own),
  )
  return {
    ...violation,
    calls: [...callsOf([missed]), ...(previous === undefined ? [] : [previous]), call],
    // A node that vanishes usually has another cause than a stale read, so an error keeps its anomaly.
    ...(call.outcome.result.error === 'OK' && { anomaly: 'missed-write' }),
  }
}

/** The maximum number of failed writes in a counterexample. */
const MAX_FAILED_WRITES = 3

/**
 * Returns the failed writes that may explain a wrong response, if the server has applied them after all. They touch the
 * response's paths, and they overlap or follow the last successful write.
 */
const failedWritesBehind = (history: History, call: CompletedCall, last: Call | undefined): readonly Call[] => {
  const paths = namedPathsOf(call)
  const failed = history.calls
    .filter(isCompleted)
    .filter((each) => each !== call && isWrite(each) && !hasEffect(each))
    .filter(
      ({ invoked, outcome }) => invoked < call.outcome.returned && outcome.returned > (last?.invoked ?? -Infinity),
    )
    .filter((each) => touchedKeys(each).some((key) => paths.includes(key)))
  const { data } = call.outcome.result
  const shown = data === undefined ? [] : paths.map((path) => dataKey(path, data))
  const authors = failed.filter(({ operation }) => writtenDataKeys(operation).some((key) => shown.includes(key)))
  return (authors.length > 0 ? authors : failed).slice(-MAX_FAILED_WRITES)
}

/** The fields that a change of a node's children affects. */
const CHILD_FIELDS = new Set(['numChildren', 'cversion', 'pzxid'])

/** Returns the watch keys of the changes that determine the first wrong field of a response. */
const keysBehind = ({ operation, outcome }: CompletedCall, expected: Mismatch['expected']): readonly string[] => {
  const [difference] = differencesOf(expected, outcome.result)
  if (difference === undefined) return []
  const { field, index = 0 } = difference
  const values = [difference.expected, difference.got]
  const request = operation.op === 'multi' ? operation.operations[index] : operation
  if (request === undefined || !('path' in request)) return []
  const { path } = request
  const { missing, surplus } = compareChildren(expected, outcome.result)
  if (field === 'children') return [...missing, ...surplus].map((name) => `data ${path === '/' ? '' : path}/${name}`)
  // The name of a sequential node depends on the children of its parent.
  if (field === 'path') return [`child ${parentOf(path)}`]
  const isAboutChildren = CHILD_FIELDS.has(field) || values.includes('NOTEMPTY')
  const isAboutParent = 'flags' in request && values.includes('NONODE')
  return [`data ${isAboutParent ? parentOf(path) : path}`, ...(isAboutChildren ? [`child ${path}`] : [])]
}

const stepsOf = (trail: Trail): readonly ModelStep[] => {
  const steps: ModelStep[] = []
  for (let at = trail; at !== undefined; at = at.previous) steps.push(at.step)
  return steps.reverse()
}

/** Replays the steps, and returns the last of the changes before which the read's response was right. */
const missedChangeOf = (
  history: History,
  { session, operation, outcome }: CompletedCall,
  steps: readonly ModelStep[],
  changes: ReadonlySet<ModelStep>,
): ModelStep | undefined => {
  const service = initialServiceOf(history)
  let missed: ModelStep | undefined
  for (const step of steps) {
    if (changes.has(step) && matchesResult(service.execute(session, operation, Zxids.ZERO), outcome.result))
      missed = step
    service.execute(step.session, step.operation, step.zxid)
  }
  return missed
}

// --- watches

/** Describes the watch that stopped the search, in a history that would be valid without its watches. */
export const blameWatch = (
  history: History,
  watches: WatchSpans,
  objections: ReadonlyMap<WatchSpan, Objection>,
  failed: HistoryOrder,
): Violation => {
  const suspects = [...objections.values()].sort((one, other) => other.depth - one.depth)
  const culprit = culpritAmong(suspects, failed, ({ span }, moves) => {
    const spans = watches.spans.filter((other) => other !== span)
    return orderHistory(history, moves, [watchConstraint({ ...watches, spans })])
  })
  return culprit === undefined ? noOrder(failed) : describeObjection(culprit, failed)
}

/** Describes a watch whose event contradicts the writes. Cites the read that set it, and the call that it rejected. */
const describeObjection = ({ span, reason, call }: Objection, { stuckAt }: HistoryOrder): Violation => {
  const { key, read, event, previous } = span
  const subject = event === undefined ? `the event for the watch on ${key}` : showEvent(event)
  const waiting = stuckAt.filter(({ session }) => session === read.session).slice(0, 1)
  const { what, calls, events } = {
    missed: {
      what: `${subject} did not arrive before a response that reflects its change`,
      calls: waiting,
      events: [],
    },
    spurious: { what: `${subject} arrived before any change that can cause it`, calls: [], events: [] },
    mistyped: { what: `${subject} has the wrong type for the first change`, calls: [], events: [] },
    reordered: { what: `${subject} arrived after the event of a later change`, calls: [], events: [previous?.event] },
  }[reason]
  return {
    ...violated('SESS-6', what, read, ...(call === undefined ? [] : [call]), ...calls),
    anomaly: `${reason}-watch-event`,
    events: [...events, event].flatMap((each) => each ?? []),
  }
}
