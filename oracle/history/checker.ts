/**
 * Checks a client history against the consistency model.
 * The history parser (reader.ts) supplies `reading`. A move is one step of the search for a valid order of writes.
 */
import { checkHistory, checkWithSomeZxids } from '../../model/consistency/check.js'
import type { Call, Commit, History } from '../../model/consistency/history/history.js'
import { isCompleted, isWrite, showCall } from '../../model/consistency/history/history.js'
import { hasEffect } from '../../model/consistency/history/positions.js'
import { DEFAULT_MAXIMUM_MOVES } from '../../model/consistency/placing/replay.js'
import type { Verdict as ModelVerdict, Progress } from '../../model/consistency/verdict.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Coverage, Evidence, Verdict } from '../verdict.js'
import { inconclusive } from '../verdict.js'
import type { ViolationKind } from './event.js'
import type { ObservedViolation, ParsedHistory } from './reader.js'
import { historyOf } from './reader.js'
import { findUnrecordedState } from './unrecorded-state.js'

/** The default step limit for the search that resolves unknown outcomes and missing zxids. */
export const MAXIMUM_MOVES = 1_000_000

/**
 * Returns the verdict on a parsed client history.
 * @param source the name of the history in reports
 * @param commits all committed transactions, if known. They make a search for the write order unnecessary.
 */
export const checkParsedHistory = (
  source: string,
  reading: ParsedHistory,
  maximumMoves = MAXIMUM_MOVES,
  commits?: readonly Commit[],
): Verdict => {
  const recorded = historyOf(reading)
  const history: History =
    commits !== undefined && hasAllCompletedWrites(commits, recorded) ? { ...recorded, commits } : recorded
  const { unsortedLine } = reading
  if (unsortedLine !== undefined)
    return inconclusive(
      `${source}:${unsortedLine}: "at" decreases, so the order of events is unknown. Sort the lines by time.`,
    )
  if (reading.observed !== undefined) return observedViolationOf(source, reading.observed)
  const checked = checkAgainstModel(history, reading, maximumMoves)
  const { verdict } = checked
  const coverage = coverageOf(source, history, reading, checked)
  const unchecked = uncheckedPartsOf(source, history, reading)
  const undecided = (...why: string[]): Verdict => ({ kind: 'Inconclusive', reasons: [...why, ...unchecked], coverage })
  switch (verdict.kind) {
    case 'Held':
      return unchecked.length === 0 ? { kind: 'Consistent', coverage } : undecided()
    case 'Unknown': {
      const advice = verdict.progress === undefined ? [] : adviceOn(source, verdict.progress, reading, maximumMoves)
      return undecided(withSessionNames(reading, verdict.why), ...advice)
    }
    case 'Violated': {
      const unrecorded = findUnrecordedState(source, history.calls, reading)
      if (unrecorded === undefined || !DEPENDS_ON_TREE.includes(verdict.clause))
        return violationOf(source, reading, verdict)
      const what = withSessionNames(reading, verdict.what)
      return undecided(unrecorded, `This may explain an apparent violation of ${verdict.clause}: ${what}`)
    }
  }
}

/** Returns the reasons why the model cannot check the whole history. */
const uncheckedPartsOf = (source: string, { calls }: History, { unchecked }: ParsedHistory): readonly string[] => [
  ...(calls.some(isCompleted) ? [] : ['the history has no response that the model can check']),
  ...[...unchecked].map(([reason, lines]) => `${showLines(source, lines)}: not checked: ${reason}`),
]

const OBSERVED_CLAUSES: Readonly<Record<ViolationKind, string>> = {
  'reordered-reply': 'FWD-2',
  'unexpected-reply': 'FWD-3',
  'replaced-session': 'SESS-1',
  'malformed-message': 'WIRE',
  'missing-reply': 'FWD-3',
  'unexpected-error': 'FWD-3',
  'early-expiry': 'SESS-2',
  crash: 'LIVENESS',
  unavailable: 'LIVENESS',
}

const observedViolationOf = (source: string, { kind, text, evidence }: ObservedViolation): Verdict => ({
  kind: 'Violation',
  property: kind,
  clauses: [OBSERVED_CLAUSES[kind]],
  what: sentence(text),
  instead: [],
  evidence: evidence.map(([position, shown]) => ({ place: { source, unit: 'line', position }, text: shown })),
})

/** Converts a violation of the model to a verdict that cites the lines of the history. */
const violationOf = (
  source: string,
  reading: ParsedHistory,
  { clause, what, calls }: Extract<ModelVerdict, { readonly kind: 'Violated' }>,
): Verdict => ({
  kind: 'Violation',
  property: clause,
  clauses: [clause],
  what: sentence(withSessionNames(reading, what)),
  instead: [],
  evidence: calls.flatMap((call) => evidenceOf(source, call, reading)).toSorted(inOrder),
})

/** Replaces session ids in the text with the names that the history uses. */
const withSessionNames = ({ sessions }: ParsedHistory, text: string): string =>
  text.replace(/(?<=session )0x[\da-f]+/g, (id) => sessions.nameOf(BigInt(id)))

/**
 * Znodes that the client history does not record can cause false violations of these clauses. Such znodes cannot
 * explain a lost write or a wrong order.
 */
const DEPENDS_ON_TREE: readonly string[] = ['WRITE-LINEARIZABLE', 'READ-1', 'OSC', 'INTEGRITY', 'SESS-1', 'SESS-6']

interface ModelResult {
  readonly verdict: ModelVerdict
  readonly counts: readonly (readonly [name: string, count: number])[]
  readonly notChecked?: string
}

/**
 * Runs the consistency model on the history. The zxids normally give the order of writes. A search is needed if zxids
 * are missing, or if watches are recorded and the name of a sequential node is unknown.
 */
const checkAgainstModel = (history: History, { hasZxids }: ParsedHistory, maximumMoves: number): ModelResult => {
  const { calls, events, commits } = history
  const needsSearch = !hasZxids || (events !== undefined && calls.some(hidesSequentialName))
  const verdict = (needsSearch ? checkWithSomeZxids : checkHistory)(history, maximumMoves)
  // The search reached its move limit. Report how many responses it left undecided.
  if (verdict.kind === 'Unknown' && verdict.progress !== undefined)
    return { verdict, counts: [['undecided responses', verdict.progress.responses - verdict.progress.explained]] }
  if (needsSearch || verdict.kind !== 'Held' || events === undefined || commits !== undefined)
    return { verdict, counts: [] }
  // If a write or session expiry with an unknown outcome may have changed a znode, `checkHistory` accepts any watch
  // event on that znode. The search below checks these events exactly.
  const watches = checkWithSomeZxids({ ...history, syncs: [] }, Math.min(maximumMoves, DEFAULT_MAXIMUM_MOVES))
  return watches.kind === 'Unknown'
    ? { verdict, counts: [], notChecked: 'whether writes of unknown outcome explain some of the watch events.' }
    : { verdict: watches, counts: [] }
}

/**
 * Returns whether the call created a sequential node (bit 1 of `flags`) whose name was not recorded. `checkHistory`
 * needs that name to check the watches on the node.
 */
const hidesSequentialName = (call: Call): boolean => {
  if (!isCompleted(call) || !hasEffect(call)) return false
  const { operation, outcome } = call
  const results = outcome.result.results ?? [outcome.result]
  return (operation.op === 'multi' ? operation.operations : [operation]).some(
    (each, index) => 'flags' in each && (each.flags & 2) !== 0 && results[index]?.path === undefined,
  )
}

const showLines = (source: string, [first = 0, ...others]: readonly number[]): string =>
  `${source}:${first}${others.length === 0 ? '' : ` and ${others.length} more`}`

/** Describes what an unfinished search verified, and how to complete it. */
const adviceOn = (
  source: string,
  { stuckAt }: Progress,
  { hasZxids }: ParsedHistory,
  maximumMoves: number,
): readonly string[] => {
  // `stuckAt` holds the calls that the search could not order. Cite the line of the first response among them.
  const line = stuckAt.find(isCompleted)?.outcome.returned
  const start = line === undefined ? '' : `, starting at ${source}:${line}`
  return [
    hasZxids
      ? 'Verified for the whole history: zxids agree with real time, session order and syncs, ' +
        'and no stat shows a lost write.'
      : 'Verified for the whole history: responses arrive in request order, and the known zxids agree with real time.',
    `Undecided: whether the remaining results are possible${start}.`,
    `Raise --max-moves (now ${maximumMoves}), or record several shorter runs. ` +
      `${hasZxids ? 'Stats' : 'Zxids, stats'} and a distinct value per write shorten the search.`,
  ]
}

/** Returns whether the commits cover every completed write. The recording of commits may have stopped early. */
const hasAllCompletedWrites = (commits: readonly Commit[], { calls }: History): boolean => {
  const last = commits.at(-1)?.zxid ?? Zxids.ZERO
  return calls.every((call) => !isWrite(call) || !isCompleted(call) || !Zxids.isAfter(call.outcome.zxid, last))
}

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`

// --- evidence

/** Returns one piece of evidence for the request and one for the response, if any. */
const evidenceOf = (source: string, call: Call, reading: ParsedHistory): readonly Evidence[] => {
  // `showCall` formats a call as "request → response".
  const [request = '', response = ''] = withSessionNames(reading, showCall(call)).split(' → ')
  const place = (position: number) => ({ source, unit: 'line', position }) as const
  return [
    { place: place(call.invoked), text: `${request}: invoked` },
    ...(isCompleted(call) ? [{ place: place(call.outcome.returned), text: `${request}: ${response}` }] : []),
  ]
}

const inOrder = (one: Evidence, other: Evidence): number => one.place.position - other.place.position

// --- coverage

/** Counts the kinds of calls and events in the history, and lists what was accepted without a check. */
const coverageOf = (source: string, history: History, { rejected }: ParsedHistory, checked: ModelResult): Coverage => {
  const counts = new Map<string, number>([
    ['sessions', new Set(history.calls.map(({ session }) => session)).size],
    ['completed writes', history.calls.filter((call) => isWrite(call) && isCompleted(call)).length],
    ['completed reads', history.calls.filter((call) => !isWrite(call) && isCompleted(call)).length],
    ['requests of unknown outcome', history.calls.filter(({ outcome }) => outcome.kind === 'unknown').length],
    ['completed syncs', history.syncs?.length ?? 0],
    ['watch events', history.events?.length ?? 0],
    ['new connections', history.reconnections?.length ?? 0],
    ...[...rejected].map(([error, lines]) => [`requests rejected with ${error}`, lines.length] as const),
    ...checked.counts,
  ])
  const notChecked = [
    ...[...rejected].map(
      ([error, lines]) => `${showLines(source, lines)}: whether the rejection with ${error} was justified.`,
    ),
    ...(checked.notChecked === undefined ? [] : [`${source}: ${checked.notChecked}`]),
  ]
  return { grain: checkedPropertiesOf(history), counts, ...(notChecked.length > 0 && { notChecked }) }
}

const checkedPropertiesOf = ({ events }: History): readonly string[] => [
  'writes are linearizable, take effect at most once and follow session order',
  'reads follow one total order of writes and are monotonic within each session',
  'ephemeral nodes are deleted when their session ends',
  'a sync observes all writes that were acknowledged before it',
  ...(events === undefined ? [] : ['each watch event has a cause and arrives before the client can read the change']),
]
