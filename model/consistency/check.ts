/**
 * The fast equivalent of ../definition.ts, which you should read first. Instead of trying every order, it replays the
 * commit log if the history has one, and otherwise lets the zxids guide a search. It also checks syncs and watches.
 */
import { equals, ZERO } from '../../src/core/zxid.js'
import { checkCommits } from './checkers/commits.js'
import { checkEvidence } from './checkers/evidence.js'
import { checkPipelines } from './checkers/fifo.js'
import { checkNothingLost, checkStats } from './checkers/lost.js'
import { checkNotOverwritten } from './checkers/overwritten.js'
import type { History } from './history/history.js'
import { hasZxid, isCompleted } from './history/history.js'
import { validateHistory } from './history/malformed.js'
import { checkExactOrder } from './constraints/exact-order.js'
import { checkOrder } from './constraints/order.js'
import { withZxidFromStat } from './history/stats.js'
import { checkPositions } from './checkers/reads.js'
import { checkReplay } from './checkers/replay.js'
import { checkEphemerals } from './checkers/sessions.js'
import type { Verdict } from './verdict.js'
import { all, inconclusive } from './verdict.js'
import { checkSyncs } from './checkers/syncs.js'
import { checkWatches } from './checkers/watch-triggers.js'
import { checkWriteOrder } from './checkers/writes.js'

/** The default move limit, which allows a few seconds of search. */
export const DEFAULT_MAXIMUM_MOVES = 20_000

/**
 * Checks a client history for linearizable writes, ordered sequential consistency (OSC) of reads, and the guarantees of
 * syncs, sessions, ephemeral nodes and watches. Every response must have its zxid.
 *
 * Returns `Inconclusive` if the history is malformed, if no response says anything about the tree, or if the search
 * reaches `maximumMoves`. Takes O(n log n) time, plus a search if the history has no `commits`.
 */
export const checkWithZxids = (history: History, maximumMoves: number = DEFAULT_MAXIMUM_MOVES): Verdict =>
  all([checkGuarantees(history, maximumMoves), checkEvidence(history)])

/** Like `checkWithZxids`, but requires no response. This suits a caller that observes the servers directly. */
export const checkGuarantees = (history: History, maximumMoves: number = DEFAULT_MAXIMUM_MOVES): Verdict => {
  const flaw = validateHistory(history)
  if (flaw !== undefined) return malformed(flaw)
  const direct = all([
    // Check write order first. A write order violation often breaks FIFO order too, and the report should name the
    // stronger guarantee.
    checkWriteOrder(history),
    checkCommits(history),
    checkNothingLost(history),
    checkPipelines(history),
    checkPositions(history),
    checkSyncs(history),
    checkEphemerals(history),
    checkWatches(history),
  ])
  if (direct.kind === 'Violation') return direct
  return all([direct, history.commits === undefined ? checkExactOrder(history, maximumMoves) : checkReplay(history)])
}

const malformed = (flaw: string): Verdict => inconclusive(`the history is malformed: ${flaw}`)

/**
 * Checks a client history in which some responses or syncs have no zxid. A missing zxid is recorded as 0. The check
 * uses the known zxids, including those in stats, and ignores the commit log. Returns `Inconclusive` if the search
 * reaches `maximumMoves` or the verdict depends on a missing zxid.
 */
export const checkWithSomeZxids = (history: History, maximumMoves: number = DEFAULT_MAXIMUM_MOVES): Verdict => {
  const flaw = validateHistory(history)
  if (flaw !== undefined) return malformed(flaw)
  const { syncs = [], ends = [] } = history
  const calls = history.calls.map(withZxidFromStat)
  // These checks are valid on any subset of the calls, and need no search.
  const known = { calls: calls.filter(hasZxid), ends }
  const verdict = all([
    checkWriteOrder(known),
    checkNothingLost(known),
    checkPipelines(history),
    checkPositions(known),
    checkSyncs({ calls: history.calls.filter(hasZxid), syncs: syncs.filter(({ zxid }) => !equals(zxid, ZERO)) }),
    checkEphemerals(known),
  ])
  if (verdict.kind === 'Violation') return verdict
  // Data and stats can show a lost write without a search. A short search still runs, because it describes it better.
  const shown = all([checkNotOverwritten(history), checkStats(history)])
  const moves = shown.kind === 'Violation' ? Math.min(maximumMoves, DEFAULT_MAXIMUM_MOVES) : maximumMoves
  const ordered = checkOrder({ ...history, calls }, moves)
  return all([ordered, ordered.kind === 'Inconclusive' ? shown : checkEvidence(history)])
}

/** Returns the history without its commits, and without the zxids from reply headers. The zxids in stats remain. */
export const withoutHeaderZxids = ({ commits: _, ...history }: History): History => ({
  ...history,
  calls: history.calls.map((call) =>
    isCompleted(call) ? { ...call, outcome: { ...call.outcome, zxid: ZERO } } : call,
  ),
  syncs: (history.syncs ?? []).map((sync) => ({ ...sync, zxid: ZERO })),
})
