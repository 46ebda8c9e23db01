/** Checks a client history, as reader.ts has parsed it, against the consistency model. */
import {
  checkWithZxids,
  checkWithSomeZxids,
  DEFAULT_MAXIMUM_MOVES,
  withoutHeaderZxids,
} from '../../model/consistency/check.js'
import type { Call, Commit, History } from '../../model/consistency/history/history.js'
import { hasZxid, isCompleted, isWrite, showCall, showEvent } from '../../model/consistency/history/history.js'
import { hasEffect } from '../../model/consistency/history/positions.js'
import type { Verdict as ModelVerdict, Progress, Violation } from '../../model/consistency/verdict.js'
import { showData } from '../../model/sequential/result.js'
import type { Operation } from '../../model/sequential/service.js'
import type { MultiOperation } from '../../src/service/request.js'
import { showSessionId } from '../../src/service/session.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Coverage, Verdict } from '../verdict.js'
import { inconclusive } from '../verdict.js'
import type { ViolationKind } from './event.js'
import type { CitedLine, ParsedHistory } from './reader.js'
import { historyOf } from './reader.js'
import { findUnrecordedState } from './unrecorded-state.js'

/**
 * The default limit on the moves of the search for an order of writes, which resolves unknown outcomes and missing
 * zxids.
 */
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
  if (reading.observed !== undefined) {
    const { kind, text, evidence } = reading.observed
    return violationOf(source, reading, { clause: OBSERVED_CLAUSES[kind], anomaly: kind, what: text }, evidence)
  }
  const checked = checkAgainstModel(history, reading, maximumMoves)
  const { verdict } = checked
  const coverage = coverageOf(source, history, reading, checked)
  const unchecked = uncheckedPartsOf(source, reading)
  const undecided = (...why: string[]): Verdict => ({ kind: 'Inconclusive', reasons: [...why, ...unchecked], coverage })
  switch (verdict.kind) {
    case 'Consistent':
      return unchecked.length === 0 ? { kind: 'Consistent', coverage } : undecided()
    case 'Inconclusive': {
      const advice = verdict.progress === undefined ? [] : adviceOn(source, verdict.progress, maximumMoves)
      return undecided(withSessionNames(reading, verdict.why), ...advice)
    }
    case 'Violation': {
      const unrecorded = findUnrecordedState(source, history.calls, reading)
      if (unrecorded === undefined || !DEPENDS_ON_TREE.includes(verdict.clause))
        return violationOf(source, reading, verdict, linesOf(history, verdict))
      const what = withSessionNames(reading, verdict.what)
      return undecided(unrecorded, `This may explain an apparent violation of ${verdict.clause}: ${what}`)
    }
  }
}

/** Returns the reasons why the model cannot check the whole history. */
const uncheckedPartsOf = (source: string, { unchecked }: ParsedHistory): readonly string[] =>
  [...unchecked].map(([reason, lines]) => `${showLines(source, lines)}: not checked: ${reason}`)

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

/** Returns a verdict that cites the given lines of the history, in order and once each. */
const violationOf = (
  source: string,
  reading: ParsedHistory,
  { clause, anomaly = clause, what }: Pick<Violation, 'clause' | 'anomaly' | 'what'>,
  lines: readonly CitedLine[],
): Verdict => ({
  kind: 'Violation',
  property: anomaly,
  clauses: [clause],
  what: sentence(withSessionNames(reading, what)),
  instead: [],
  evidence: [...new Map(lines)]
    .sort(([one], [other]) => one - other)
    .map(([position, text]) => ({ place: { source, unit: 'line', position }, text: withSessionNames(reading, text) })),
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
  readonly notChecked?: string
}

/**
 * Runs the consistency model on the history. The zxids in reply headers suggest an order, which is fast to check. But
 * correct servers may differ in these zxids, so any other result than `Consistent` comes from a search without them.
 */
const checkAgainstModel = (history: History, reading: ParsedHistory, maximumMoves: number): ModelResult => {
  const hasHeaderZxids = history.calls.some(hasZxid)
  const hinted = checkWithHeaderZxids(history, reading, maximumMoves)
  // A server whose commits were observed speaks ZooKeeper's quorum protocol, and shares its zxids with other servers.
  const isExact = reading.hasExactZxids || history.commits !== undefined
  if (hinted.verdict.kind === 'Consistent' || isExact || !hasHeaderZxids) return hinted
  const verdict = checkWithSomeZxids(withoutHeaderZxids(history), maximumMoves)
  if (hinted.verdict.kind === 'Inconclusive') return verdict.kind === 'Inconclusive' ? hinted : { verdict }
  const suspicion = withSessionNames(reading, hinted.verdict.what)
  return { verdict, notChecked: `the zxids in reply headers. If they had ZooKeeper's meaning, ${suspicion}.` }
}

/**
 * Checks the order that the zxids in reply headers give. A search is needed if some are missing, or if watches are
 * recorded and the name of a sequential node is unknown.
 */
const checkWithHeaderZxids = (history: History, { hasZxids }: ParsedHistory, maximumMoves: number): ModelResult => {
  const { calls, events, commits } = history
  const needsSearch = !hasZxids || (events !== undefined && calls.some(hidesSequentialName))
  const verdict = (needsSearch ? checkWithSomeZxids : checkWithZxids)(history, maximumMoves)
  if (needsSearch || verdict.kind !== 'Consistent' || events === undefined || commits !== undefined) return { verdict }
  // If a write or session expiry with an unknown outcome may have changed a znode, `checkWithZxids` accepts any watch
  // event on that znode. The search below checks these events exactly.
  const watches = checkWithSomeZxids({ ...history, syncs: [] }, Math.min(maximumMoves, DEFAULT_MAXIMUM_MOVES))
  return watches.kind === 'Inconclusive'
    ? { verdict, notChecked: 'whether writes of unknown outcome explain some of the watch events.' }
    : { verdict: watches }
}

/**
 * Returns whether the call created a sequential node (bit 1 of `flags`) whose name was not recorded. `checkWithZxids`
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

/** Describes where an unfinished search stopped, and how to complete it. */
const adviceOn = (source: string, { stuckAt }: Progress, maximumMoves: number): readonly string[] => {
  // `stuckAt` holds the calls that the search could not order. Cite the line of the first response among them.
  const line = stuckAt.find(isCompleted)?.outcome.returned
  return [
    `Undecided: whether the remaining results are possible${line === undefined ? '' : `, starting at ${source}:${line}`}.`,
    `Raise --max-moves (now ${maximumMoves}), or record several shorter runs. ` +
      'Zxids, stats and a distinct value per write shorten the search.',
  ]
}

/** Returns whether the commits cover every completed write. The recording of commits may have stopped early. */
const hasAllCompletedWrites = (commits: readonly Commit[], { calls }: History): boolean => {
  const last = commits.at(-1)?.zxid ?? Zxids.ZERO
  return calls.every((call) => !isWrite(call) || !isCompleted(call) || !Zxids.isAfter(call.outcome.zxid, last))
}

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`

// --- evidence

/** Returns the lines of a violation: its requests, responses and watch events, and the sync that a read must obey. */
const linesOf = ({ syncs = [] }: History, { clause, calls, events = [] }: Violation): readonly CitedLine[] => {
  const read = clause === 'READ-2' ? calls.at(-1) : undefined
  const sync = syncs.findLast(({ session, xid }) => session === read?.session && xid < read.xid)
  return [
    ...calls.flatMap(linesOfCall),
    ...events.map((event): CitedLine => [event.receivedAt, showEvent(event)]),
    ...(sync === undefined
      ? []
      : [[sync.invoked, `session ${showSessionId(sync.session)} #${sync.xid} sync: invoked`] as const]),
  ]
}

const linesOfCall = (call: Call): readonly CitedLine[] => {
  // `showCall` formats a call as "request → response".
  const [request = '', response = ''] = showCall(call).split(' → ')
  const invocation: CitedLine = [call.invoked, `${request}${showArguments(call.operation)}: invoked`]
  return isCompleted(call) ? [invocation, [call.outcome.returned, `${request}: ${response}`]] : [invocation]
}

/** Formats the arguments that follow the path, or the operations of a multi. Omits default values. */
const showArguments = (operation: Operation | MultiOperation): string => {
  if (operation.op === 'multi')
    return ` (${operation.operations.map((each) => `${each.op} ${each.path}${showArguments(each)}`).join('; ')})`
  // Bit 0 of `flags` means ephemeral, and bit 1 means sequential.
  const flags = 'flags' in operation ? operation.flags : 0
  return [
    'data' in operation ? ` ${showData(operation.data)}` : '',
    'version' in operation && operation.version !== -1 ? ` if version ${operation.version}` : '',
    (flags & 1) === 0 ? '' : ' ephemeral',
    (flags & 2) === 0 ? '' : ' sequential',
    'watch' in operation && operation.watch ? ' with watch' : '',
  ].join('')
}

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
  ])
  const progress = checked.verdict.kind === 'Inconclusive' ? checked.verdict.progress : undefined
  if (progress !== undefined) counts.set('undecided responses', progress.responses - progress.explained)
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
