/** Checks disk writes: logs grow in order, epochs never decrease, and committed entries survive (H1–H4, E2). */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Durable } from '../../../src/core/effect.js'
import type { Entry } from '../../../src/core/message.js'
import type { Epoch, Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { Context } from './context.js'
import { isQuorum, isVoter, votersWhere } from './context.js'
import { checkAppend, isCommitted } from './sequence.js'

/** Checks a disk write when a server issues it. */
export const checkWrite = (context: Context, server: ServerId, durable: Durable<Transaction>): void => {
  const { recordOf } = context
  switch (durable.kind) {
    case 'AcceptedEpoch':
      return checkEpochWrite(context, server, 'acceptedEpoch', durable.epoch)
    case 'CurrentEpoch':
      return checkEpochWrite(context, server, 'currentEpoch', durable.epoch)
    case 'Append':
      return append(context, server, durable.entries)
    case 'Truncate':
      checkDiscard(context, server, durable.zxid)
      recordOf(server).written = keptUpTo(recordOf(server).written, durable.zxid)
      return
    case 'Snapshot':
      checkDiscard(context, server, durable.zxid, durable.entries)
      recordOf(server).written = [durable.zxid]
      return append(context, server, durable.entries)
  }
}

/**
 * Checks that a server discards committed entries only if a quorum of other servers still has them. Such a discard is
 * possible: a leader may truncate a learner's log to the leader's commit point (SYNC-4), and a crash may prevent the
 * entries from being resent. Entries that are `rewritten` atomically with a snapshot are never lost (SYNC-8).
 */
const checkDiscard = (
  context: Context,
  server: ServerId,
  point: Zxid,
  rewritten: readonly Entry<Transaction>[] = [],
): void => {
  const isKept = (zxid: Zxid): boolean =>
    !Zxids.isAfter(zxid, point) || rewritten.some((entry) => Zxids.equals(entry.zxid, zxid))
  // A disk that has the last lost entry also has the earlier ones, so one check covers them all.
  const lost = context.recordOf(server).written.findLast((zxid) => isCommitted(context, zxid) && !isKept(zxid))
  if (lost === undefined) return
  // Exclude this server's copy. If it is incomplete, its former disk counts and is unaffected.
  const holders = votersWhere(context, (disk) => disk.has(lost)).filter(
    (voter) => voter !== server || !isVoter(context, server),
  )
  if (!isQuorum(context, holders, context.lastVoters))
    context.report(
      'COMMITTED-DURABLE',
      `server ${server} rolls back to ${Zxids.show(point)}, ` +
        `so only [${holders.join(', ')}] have the committed transaction ${Zxids.show(lost)}`,
    )
}

/** Checks that the written epoch does not decrease (E2), and records it. */
const checkEpochWrite = (
  { recordOf, report }: Context,
  server: ServerId,
  field: 'acceptedEpoch' | 'currentEpoch',
  epoch: Epoch,
): void => {
  const record = recordOf(server)
  if (epoch < record[field]) report('E2', `${field} of server ${server} decreases from ${record[field]} to ${epoch}`)
  record[field] = epoch
}

/** Checks each new entry against its predecessor in the server's log, and records it. */
const append = (context: Context, server: ServerId, entries: readonly Entry<Transaction>[]): void => {
  const { written } = context.recordOf(server)
  for (const entry of entries) {
    checkAppend(context, server, entry, written.at(-1) ?? Zxids.ZERO)
    written.push(entry.zxid)
  }
}

/** Returns the zxids up to `point`. Falls back to `[point]`, because the next append needs a predecessor. */
const keptUpTo = (written: readonly Zxid[], point: Zxid): Zxid[] => {
  const kept = written.filter((zxid) => !Zxids.isAfter(zxid, point))
  return kept.length === 0 ? [point] : kept
}
