/**
 * Checks H1–H4 and Q2 with global, append-only ghost state. It holds the committed sequence, and the transaction and
 * predecessor of every zxid.
 *
 * Ghost state exists only in the checker. H1–H4 say that logs are ordered, agree on each zxid, have no gaps and share
 * prefixes. Q2 says that a committed entry is durable on a quorum.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Entry } from '../../../src/core/message.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Transaction } from '../../../src/service/transaction.js'
import { describeDifferences, sidesOf } from '../../world/differences.js'
import { isSameValue } from '../../world/equality.js'
import type { EnsembleAge } from '../../world/ensemble-age.js'
import type { Report } from '../../world/world-hooks.js'
import { lastWritten } from './server-record.js'
import type { Context } from './context.js'
import { isQuorum, votersWhere } from './context.js'
import { checkLaterPrimaries } from './primaries.js'

/** Maps a zxid to a unique safe integer, assuming that a run has fewer than 2^21 epochs. */
const keyOf = ({ origin }: Context, zxid: Zxid): number => (zxid.epoch - origin.epoch) * 0x100000000 + zxid.counter

export const isCommitted = (context: Context, zxid: Zxid): boolean => context.committedKeys.has(keyOf(context, zxid))

/** Checks an entry that a server appends after `previous`. */
export const checkAppend = (context: Context, server: ServerId, entry: Entry<Transaction>, previous: Zxid): void => {
  const { origin, report, past = {} } = context
  // A leader proposes the first configuration in the step that establishes it, before the run can skip counters.
  const isFirstConfiguration = entry.configuration !== undefined && Zxids.equals(previous, origin)
  checkOrder(report, server, previous, entry.zxid, isFirstConfiguration ? {} : past)
  if (!context.logged.has(keyOf(context, entry.zxid))) context.configurations.proposed(entry, previous)
  checkLogMatching(context, server, entry, previous)
}

/** Checks that all servers log the same transaction (H2) and the same predecessor (H4) for a zxid. */
const checkLogMatching = (context: Context, server: ServerId, entry: Entry<Transaction>, previous: Zxid): void => {
  const { logged, report } = context
  const { zxid } = entry
  const first = logged.get(keyOf(context, zxid))
  // A predecessor ⟨e, 0⟩ marks a snapshot from the start of epoch e and does not identify a transaction.
  const isPreviousComparable = previous.counter !== 0
  if (first === undefined) logged.set(keyOf(context, zxid), { server, entry, previous })
  else if (!isSameValue(first.entry.transaction, entry.transaction)) {
    const differences = describeDifferences(first.entry.transaction, entry.transaction, sidesOf(first.server, server))
    report('H2', `two transactions have the zxid ${Zxids.show(zxid)}: ${differences}`)
  } else if (!Zxids.equals(first.previous, previous) && isPreviousComparable) {
    const differences = describeDifferences(first.previous, previous, sidesOf(first.server, server))
    report('H4', `two logs differ in the zxid before ${Zxids.show(zxid)}: ${differences}`)
  }
}

/** Extends the committed sequence to `zxid`, by following predecessors back to the last commit. */
export const commitUpTo = (context: Context, server: ServerId, zxid: Zxid): void => {
  const { logged, committed, origin, report } = context
  const lastCommitted = committed.at(-1)?.zxid ?? origin
  const newestFirst: Entry<Transaction>[] = []
  let at = zxid
  while (Zxids.isAfter(at, lastCommitted)) {
    const found = logged.get(keyOf(context, at))
    if (found === undefined)
      return report('INTEGRITY', `server ${server} commits ${Zxids.show(at)}, which no server has logged`)
    newestFirst.push(found.entry)
    at = found.previous
  }
  // The chain of predecessors skipped the last commit, so it belongs to a diverging history.
  if (newestFirst.length > 0 && !Zxids.equals(at, lastCommitted))
    return report(
      'TOTAL-ORDER',
      `server ${server} commits ${Zxids.show(zxid)} after ${Zxids.show(at)}, ` +
        `but the last commit was ${Zxids.show(lastCommitted)}`,
    )
  for (const entry of newestFirst.reverse()) commit(context, server, entry)
}

/** Commits an entry. It must be durable on a quorum of the voters in the committing server's history (Q2, RECFG-3). */
const commit = (context: Context, server: ServerId, entry: Entry<Transaction>): void => {
  const holders = votersWhere(context, (disk) => disk.has(entry.zxid))
  context.lastVoters = context.configurations.votersAt(lastWritten(context.recordOf(server)))
  if (!isQuorum(context, holders, context.lastVoters))
    context.report(
      'Q2',
      `${Zxids.show(entry.zxid)} is committed at server ${server}, ` +
        `but durable only at [${holders.join(', ')}], which is not a quorum`,
    )
  context.committed.push(entry)
  checkLaterPrimaries(context, server, entry.zxid)
  context.committedKeys.add(keyOf(context, entry.zxid))
}

/** Checks that zxids increase (H1) and that each epoch's counters are consecutive from `countersUsed + 1` (H3). */
const checkOrder = (
  report: Report,
  server: ServerId,
  previous: Zxid,
  zxid: Zxid,
  { countersUsed = 0 }: EnsembleAge,
): void => {
  // `countersUsed` is the number of counters that the run skips in each epoch, in order to test large zxids.
  const isFirstOfEpoch = zxid.epoch !== previous.epoch || previous.counter === 0
  if (!Zxids.isAfter(zxid, previous))
    report('H1', `server ${server} appends ${Zxids.show(zxid)} after ${Zxids.show(previous)}`)
  else if (zxid.counter !== (isFirstOfEpoch ? countersUsed : previous.counter) + 1)
    report('H3', `server ${server} leaves a gap between ${Zxids.show(previous)} and ${Zxids.show(zxid)}`)
}
