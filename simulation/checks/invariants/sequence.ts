/**
 * Global, append-only ghost state for checking H1–H4 and Q2. It holds the committed sequence, and the transaction and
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
import { isSameTransaction } from '../../world/equality.js'
import type { EnsembleAge } from '../../world/ensemble-age.js'
import { originOf } from '../../world/ensemble-age.js'
import type { Report } from '../../world/world-hooks.js'
import type { Voters } from './configurations.js'
import type { Electorate } from './host.js'
import type { Primaries } from './primaries.js'
import type { ServerRecords } from './server-record.js'
import { lastWritten } from './server-record.js'

export interface CommittedSequence {
  /** Called when a server appends the entry after `previous`. */
  readonly appended: (server: ServerId, entry: Entry<Transaction>, previous: Zxid) => void
  /** Called when a server treats all entries up to `zxid` as committed. */
  readonly commitUpTo: (server: ServerId, zxid: Zxid) => void
  readonly isCommitted: (zxid: Zxid) => boolean
  /** Returns the voters whose quorum has made the latest commit. That quorum has all committed entries. */
  readonly lastVoters: () => Voters
  /** The zxid that precedes the first entry. */
  readonly origin: Zxid
  /** The committed sequence so far. */
  readonly committed: readonly Entry<Transaction>[]
}

/** An entry and its predecessor, as the first server to log its zxid wrote them. */
interface LoggedEntry {
  readonly entry: Entry<Transaction>
  readonly previous: Zxid
}

/** The checker's dependencies and ghost state. */
interface Context {
  readonly electorate: Electorate
  readonly primaries: Pick<Primaries, 'committed'>
  readonly recordOf: ServerRecords
  readonly report: Report
  readonly origin: Zxid
  readonly keyOf: (zxid: Zxid) => number
  readonly logged: Map<number, LoggedEntry>
  readonly committed: Entry<Transaction>[]
  readonly committedKeys: Set<number>
  lastVoters: Voters
}

/** Creates the ghost state, with an empty committed sequence. */
export const makeSequence = (
  electorate: Electorate,
  primaries: Pick<Primaries, 'committed'>,
  recordOf: ServerRecords,
  report: Report,
  past: EnsembleAge = {},
): CommittedSequence => {
  const origin = originOf(past)
  /** Maps a zxid to a unique safe integer, assuming that a run has fewer than 2^21 epochs. */
  const keyOf = (zxid: Zxid): number => (zxid.epoch - origin.epoch) * 0x100000000 + zxid.counter
  const dependencies = { electorate, primaries, recordOf, report, origin, keyOf }
  const context: Context = {
    ...dependencies,
    logged: new Map(),
    committed: [],
    committedKeys: new Set(),
    lastVoters: [],
  }
  return {
    appended: (server, entry, previous) => {
      // A leader proposes the first configuration in the step that establishes it, before the run can skip counters.
      const isFirstConfiguration = entry.configuration !== undefined && Zxids.equals(previous, origin)
      checkOrder(report, server, previous, entry.zxid, isFirstConfiguration ? {} : past)
      if (!context.logged.has(keyOf(entry.zxid))) electorate.configurations.proposed(entry, previous)
      checkLogMatching(context, server, entry, previous)
    },
    commitUpTo: (server, zxid) => commitUpTo(context, server, zxid),
    isCommitted: (zxid) => context.committedKeys.has(keyOf(zxid)),
    lastVoters: () => context.lastVoters,
    origin,
    committed: context.committed,
  }
}

/** Checks that all servers log the same transaction (H2) and the same predecessor (H4) for a zxid. */
const checkLogMatching = (context: Context, server: ServerId, entry: Entry<Transaction>, previous: Zxid): void => {
  const { logged, keyOf, report } = context
  const { zxid } = entry
  const first = logged.get(keyOf(zxid))
  // A predecessor ⟨e, 0⟩ marks a snapshot from the start of epoch e and does not identify a transaction.
  const isPreviousComparable = previous.counter !== 0
  if (first === undefined) logged.set(keyOf(zxid), { entry, previous })
  else if (!isSameTransaction(first.entry.transaction, entry.transaction))
    report('H2', `server ${server} has a conflicting transaction at ${Zxids.show(zxid)}`)
  else if (!Zxids.equals(first.previous, previous) && isPreviousComparable)
    report(
      'H4',
      `server ${server} has ${Zxids.show(previous)} before ${Zxids.show(zxid)}, ` +
        `but other servers have ${Zxids.show(first.previous)}`,
    )
}

/** Extends the committed sequence to `zxid`, by following predecessors back to the last commit. */
const commitUpTo = (context: Context, server: ServerId, zxid: Zxid): void => {
  const { logged, keyOf, committed, origin, report } = context
  const lastCommitted = committed.at(-1)?.zxid ?? origin
  const newestFirst: Entry<Transaction>[] = []
  let at = zxid
  while (Zxids.isAfter(at, lastCommitted)) {
    const found = logged.get(keyOf(at))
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
  const { configurations, votersWhere, isQuorum } = context.electorate
  const holders = votersWhere((disk) => disk.has(entry.zxid))
  context.lastVoters = configurations.votersAt(lastWritten(context.recordOf(server)))
  if (!isQuorum(holders, context.lastVoters))
    context.report(
      'Q2',
      `${Zxids.show(entry.zxid)} is committed at server ${server}, ` +
        `but durable only at [${holders.join(', ')}], which is not a quorum`,
    )
  context.committed.push(entry)
  context.primaries.committed(server, entry.zxid)
  context.committedKeys.add(context.keyOf(entry.zxid))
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
