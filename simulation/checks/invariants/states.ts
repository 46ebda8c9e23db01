/**
 * Checks that servers apply the committed sequence in order and that equal prefixes give equal states (SAME-STATE).
 *
 * A position is a number of applied entries.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Database } from '../../../src/service/database.js'
import { digestOf } from '../../../src/service/database.js'
import { firstIndex } from '../../../model/consistency/lists.js'
import { describeDifferences } from '../../world/differences.js'
import type { Context } from './context.js'
import { commitUpTo } from './sequence.js'

/** Checks that a server's new database follows the committed sequence, and equals those of others at its position. */
export const checkDatabase = (context: Context, server: ServerId, database: Database): void => {
  const record = context.recordOf(server)
  if (record.database === database) return
  const before = record.database?.lastProcessed ?? Zxids.ZERO
  const { lastProcessed } = database
  record.database = database
  checkMonotonic(context, server, before, lastProcessed)
  const position = commitApplied(context, server, lastProcessed)
  // The first violation ends a run, and only the comparison of two replicas can name a znode.
  context.compareReplicas(server, position, database)
  checkLoggedDigest(context, server, position, digestOf(database))
}

/** Treats all entries up to `applied` as committed and returns their number. `applied` must be one of them. */
const commitApplied = (context: Context, server: ServerId, applied: Zxid): number => {
  const { committed, origin, initialEnds, report } = context
  // A zxid with counter 0 names no entry. It stands for the end of the epoch's initial history.
  const isEpochStart = applied.counter === 0
  commitUpTo(context, server, isEpochStart ? (initialEnds.get(applied.epoch) ?? Zxids.ZERO) : applied)
  const position = firstIndex(committed, ({ zxid }) => Zxids.isAfter(zxid, applied))
  const expected = committed[position - 1]?.zxid ?? origin
  if (!isEpochStart && !Zxids.equals(expected, applied))
    report('TOTAL-ORDER', `server ${server} delivers ${Zxids.show(applied)}, which is not in the committed sequence`)
  return position
}

/**
 * Checks that clients never see a server's state move backwards. The state may move backwards while the server is not
 * serving, because a leader that has not yet applied its log may send an older snapshot.
 */
const checkMonotonic = ({ recordOf, report }: Context, server: ServerId, before: Zxid, now: Zxid): void => {
  const record = recordOf(server)
  if (record.service.kind === 'NotServing') return
  if (Zxids.isBefore(now, before))
    report('BCAST-6', `server ${server} serves a state that goes back from ${Zxids.show(before)} to ${Zxids.show(now)}`)
  // Unlike `before`, `served` also covers states served before a period without service.
  if (Zxids.isBefore(now, record.served))
    report('SESS-3', `server ${server} serves ${Zxids.show(now)} after it has served ${Zxids.show(record.served)}`)
  record.served = now
}

/** Checks that the digest is the one that the leader has predicted. Either of the two may be wrong (SM-5). */
const checkLoggedDigest = (
  { committed, report }: Context,
  server: ServerId,
  position: number,
  digest: bigint,
): void => {
  const last = committed[position - 1]
  const logged = last?.transaction.digest
  if (last === undefined || logged === undefined || logged === digest) return
  const differences = describeDifferences(logged, digest, ["in the leader's transaction", `on server ${server}`])
  report('SAME-STATE', `two digests of the tree after ${Zxids.show(last.zxid)} differ: ${differences}`)
}
