/**
 * Reads as much of the history as the files prove, and describes the damage that ends it (RECV-15). Changes no log or
 * snapshot.
 *
 * A fuzzy snapshot, as Apache ZooKeeper writes it, may contain transactions after the zxid in its name.
 */
import * as path from 'node:path'
import { filterOrElse, isLeft, left } from 'fp-ts/lib/Either.js'
import type { Limits } from '../../configuration/limits.js'
import type { Entry } from '../../core/message.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { apply } from '../../service/apply.js'
import type { Database } from '../../service/database.js'
import * as Databases from '../../service/database.js'
import type { Transaction } from '../../service/transaction.js'
import { copyOf } from '../../wire/jute.js'
import type { DecodedSnapshotFile } from '../../wire/snapshot-file.js'
import { decodeTransaction } from '../../wire/transaction.js'
import type { Directories } from '../history/cleaning.js'
import { isDamage, showDamage, unknownLayout } from '../error.js'
import type { ScannedRecord } from '../log/log-reader.js'
import { type ReplayedLogs, replayLogs, type Tear } from '../log/logs.js'
import type { NamedFile } from '../files/names.js'
import { makeReplayWindow, type Replayed } from './replay-window.js'
import { contentEnd, hasWrongDigest, listSnapshots, readSnapshot, syncSnapshot } from '../snapshots/snapshots.js'

export interface Snapshot {
  readonly base: Zxid
  /** The last zxid that the snapshot may contain. */
  readonly end: Zxid
  readonly database: Database
  /** True if the snapshot has the mark by which this implementation says that a superblock exists. */
  readonly isMarked: boolean
}

/** The state before the first transaction. */
export const NO_SNAPSHOT: Snapshot = { base: Zxids.ZERO, end: Zxids.ZERO, database: Databases.empty, isMarked: false }

export interface FoundSnapshot {
  /** The newest valid snapshot, if there is one. */
  readonly snapshot: Snapshot | undefined
  /** The newer snapshots, which could not be loaded. */
  readonly unusable: readonly NamedFile[]
}

/** Loads the newest valid snapshot. */
export const newestSnapshot = async (directories: Directories): Promise<FoundSnapshot> => {
  const { fileSystem, dataDirectory, log } = directories
  const unusable: NamedFile[] = []
  for (const { name, zxid } of listSnapshots(await fileSystem.list(dataDirectory)).toReversed()) {
    const read = await readSnapshot(directories, name, zxid).then(
      filterOrElse(matchesName(zxid), () => 'its content does not match the zxid in its name'),
      (thrown: unknown) => left(damageOf(thrown)),
    )
    const location = path.join(dataDirectory, name)
    if (isLeft(read)) {
      unusable.unshift({ name, zxid })
      log('warn', `${location}: cannot load the snapshot: ${read.left}. Trying an older snapshot`, 'snapshot.unusable')
      continue
    }
    await syncSnapshot(directories, name)
    if (hasWrongDigest(read.right, zxid))
      log('warn', `${location}: the snapshot's digest does not match its content`, 'snapshot.differs')
    const { database, isMarked } = read.right
    return { snapshot: { base: zxid, end: contentEnd(read.right, zxid), database, isMarked }, unusable }
  }
  return { snapshot: undefined, unusable }
}

/**
 * Checks a snapshot's last zxid against its name, which has no checksum. ZooKeeper before 3.9 stores no last zxid. Only
 * an unmarked snapshot may be fuzzy, and so end after its name.
 */
const matchesName =
  (nameZxid: Zxid) =>
  ({ isMarked, lastZxid = nameZxid }: DecodedSnapshotFile<Database>): boolean =>
    isMarked ? Zxids.equals(lastZxid, nameZxid) : !Zxids.isBefore(lastZxid, nameZxid)

/** Describes an error that damaged files cause, and rethrows any other. */
export const damageOf = (thrown: unknown): string => {
  if (!isDamage(thrown)) throw thrown
  return showDamage(thrown.error)
}

export interface VerifiedHistory extends Omit<Replayed, 'largest' | 'records'>, Omit<ReplayedLogs, 'failure'> {
  /** The transactions after `base`. */
  readonly entries: readonly Entry<Transaction>[]
  /** The reasons why transactions may be missing after `last`. */
  readonly damage: readonly string[]
}

/** Returns the history that consists of a snapshot alone. */
export const historyAt = ({ base, database }: Snapshot): VerifiedHistory => ({
  base,
  database,
  applied: 0,
  appliedBytes: 0,
  entries: [],
  last: base,
  reachesBase: true,
  damage: [],
  ends: [],
})

interface ReplayOptions {
  /** The highest zxid known to be committed. */
  readonly committed: Zxid
  readonly decidesAlone: boolean
  readonly tear: Tear
}

/** Replays the logs on the snapshot, up to the first damaged or missing record. */
export const replayHistory = async (
  directories: Directories,
  snapshot: Snapshot,
  { committed, decidesAlone, tear }: ReplayOptions,
): Promise<VerifiedHistory> => {
  const { database, base } = snapshot
  const { limits } = directories.host
  const windowLimits = { records: limits.replayRecords, bytes: limits.windowBytes / 2 }
  const decode = decoderOf(snapshot)
  const window = makeReplayWindow(database, base, decode, windowLimits, committed, decidesAlone)
  try {
    const { failure, ...logs } = await replayLogs(directories, base, tear, window.add)
    const { records, ...replayed } = window.end()
    const entries: Entry<Transaction>[] = []
    for await (const slice of inSlices(records, ({ payload }) => payload.length, limits))
      for (const record of slice) entries.push(decode(record))
    return { ...logs, ...replayed, entries, damage: failure === undefined ? [] : [showDamage(failure)] }
  } catch (thrown) {
    // The window decodes records late, so the state before an undecodable record is no longer available.
    return { ...historyAt(snapshot), damage: [damageOf(thrown)] }
  }
}

/** Returns a decoder for the records that follow a snapshot. Their checksums are valid, so it refuses any that it cannot decode. */
const decoderOf =
  (snapshot: Snapshot) =>
  ({ path: location, payload, zxid }: ScannedRecord): Entry<Transaction> => {
    const decoded = decodeTransaction(copyOf(payload))
    if (isLeft(decoded)) throw unknownLayout(location)
    const { transaction } = decoded.right
    // A fuzzy snapshot may already contain these transactions, so their digests do not match the tree during replay.
    return {
      zxid,
      transaction: Zxids.isBefore(zxid, snapshot.end) ? { ...transaction, digest: undefined } : transaction,
    }
  }

/**
 * Compares the replayed tree with the last digest in the log, and returns that digest's zxid if they differ. This finds
 * what checksums and counters cannot, such as the missing end of an epoch or a file from another ensemble (SM-5).
 */
export const findDigestMismatch = async (history: VerifiedHistory, limits: Limits): Promise<Zxid | undefined> => {
  const checked = history.entries.findLast(({ transaction }) => transaction.digest !== undefined)
  if (checked?.transaction.digest === undefined) return undefined
  const tree = await treeInSlices(history, checked.zxid, limits)
  return Databases.compareDigest(tree, checked.transaction.digest) === 'Different' ? checked.zxid : undefined
}

/** Applies the entries up to `last`. */
export const treeAt = ({ database, entries }: Pick<VerifiedHistory, 'database' | 'entries'>, last: Zxid): Database =>
  entries
    .filter(({ zxid }) => !Zxids.isAfter(zxid, last))
    .reduce((tree, entry) => apply(tree, entry).database, database)

/** Like `treeAt`, for a server whose ports are bound. It must turn clients away without delay while it loads. */
export const treeInSlices = async (
  history: Pick<VerifiedHistory, 'database' | 'entries'>,
  last: Zxid,
  limits: Limits,
): Promise<Database> => {
  let { database } = history
  for await (const entries of inSlices(history.entries, ({ transaction }) => transaction.bytes.length, limits))
    database = treeAt({ database, entries }, last)
  return database
}

/** Yields the items in groups of about `sliceBytes`, and lets the event loop run between the groups. */
async function* inSlices<A>(
  items: readonly A[],
  bytesOf: (item: A) => number,
  { sliceBytes }: Limits,
): AsyncGenerator<readonly A[], void> {
  let [start, bytes] = [0, 0]
  for (const [index, item] of items.entries()) {
    bytes += bytesOf(item)
    if (bytes < sliceBytes) continue
    yield items.slice(start, index + 1)
    await new Promise((resolve) => setImmediate(resolve))
    start = index + 1
    bytes = 0
  }
  yield items.slice(start)
}
