/**
 * Checks that servers apply the committed sequence in order and that equal prefixes give equal states (SM-5).
 *
 * A position is a number of applied entries. `recordOf(server)` is the checkers' record of a server.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Database } from '../../../src/service/database.js'
import { makeTableComparison } from './tables.js'
import type { ChecksHost } from './host.js'
import type { CommittedSequence } from './sequence.js'
import type { ServerRecords } from './server-record.js'

export interface States {
  /** Checks the client-visible state after a step. */
  readonly applied: (server: ServerId, database: Database) => void
  /** Returns the number of committed entries that the database includes. */
  readonly positionOf: (database: Database) => number
}

/** The checker's dependencies and state. */
interface Context extends ChecksHost {
  readonly sequence: CommittedSequence
  readonly recordOf: ServerRecords
  readonly initialEnd: (epoch: Epoch) => Zxid | undefined
  /** The expected digests by position. */
  readonly digests: Map<number, bigint>
  readonly compareTables: ReturnType<typeof makeTableComparison>
}

/** Creates the state checker. `initialEnd` returns the last zxid of an epoch's initial history. */
export const makeStates = (
  host: ChecksHost,
  sequence: CommittedSequence,
  recordOf: ServerRecords,
  initialEnd: Context['initialEnd'],
): States => {
  const compareTables = makeTableComparison(host.report)
  const context: Context = { ...host, sequence, recordOf, initialEnd, compareTables, digests: new Map() }
  return {
    applied: (server, database) => checkDatabase(context, server, database),
    positionOf: ({ lastProcessed }) => positionAfter(sequence, lastProcessed, 0),
  }
}

/** Checks that a server's new database follows the committed sequence, and equals those of others at its position. */
const checkDatabase = (context: Context, server: ServerId, database: Database): void => {
  const record = context.recordOf(server)
  if (record.database === database) return
  const before = record.database?.lastProcessed ?? Zxids.ZERO
  const { lastProcessed } = database
  record.database = database
  checkMonotonic(context, server, before, lastProcessed)
  // An older snapshot has replaced the state, so the position must be found again.
  if (Zxids.isBefore(lastProcessed, before)) record.position = positionAfter(context.sequence, lastProcessed, 0)
  advancePosition(context, server, lastProcessed)
  compareDigest(context, server, record.position, context.digestOf(database))
  context.compareTables(server, record.position, database)
}

/** Treats all entries up to `applied` as committed and moves the server past them. `applied` must be one of them. */
const advancePosition = (
  { sequence, recordOf, initialEnd, report }: Context,
  server: ServerId,
  applied: Zxid,
): void => {
  const record = recordOf(server)
  // A zxid with counter 0 names no entry. It stands for the end of the epoch's initial history.
  const isEpochStart = applied.counter === 0
  sequence.commitUpTo(server, isEpochStart ? (initialEnd(applied.epoch) ?? Zxids.ZERO) : applied)
  record.position = positionAfter(sequence, applied, record.position)
  const expected = sequence.committed[record.position - 1]?.zxid ?? sequence.origin
  if (!isEpochStart && !Zxids.equals(expected, applied))
    report('TOTAL-ORDER', `server ${server} delivers ${Zxids.show(applied)}, which is not in the committed sequence`)
}

/** Returns the number of committed entries up to `zxid`. The search starts at position `from`. */
const positionAfter = ({ committed }: CommittedSequence, zxid: Zxid, from: number): number => {
  for (let position = from; ; position += 1) {
    const entry = committed[position]
    if (entry === undefined || Zxids.isAfter(entry.zxid, zxid)) return position
  }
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

/** Checks that the digest matches the other servers' digests and the leader's prediction (SM-5). */
const compareDigest = (context: Context, server: ServerId, position: number, digest: bigint): void => {
  const { digests, sequence, report } = context
  const expected = digests.get(position)
  if (expected === undefined) digests.set(position, digest)
  else if (expected !== digest) report('SM-5', `the state of server ${server} diverges after ${position} transactions`)
  const last = sequence.committed[position - 1]
  if (last?.transaction.digest !== undefined && last.transaction.digest !== digest)
    report('SM-5', `the digest of server ${server} differs from the digest in transaction ${Zxids.show(last.zxid)}`)
}
