/** Checks the files and the reads of a storage that is idle. */
import { basename } from 'node:path'
import * as Zxids from '../../../../src/core/zxid.js'
import { EPOCH_FILES } from '../../../../src/storage/superblock/epoch-files.js'
import type { LoggedTransaction } from '../../../../src/storage/history/log-range.js'
import { DRAFT } from '../../../../src/storage/files/names.js'
import type { Storage } from '../../../../src/storage/storage.js'
import { isSameValue } from '../../../world/equality.js'
import { isTemporary } from '../../ensemble/damage.js'
import { dataFile } from '../../ensemble/installation.js'
import type { SimulatedDisk } from '../../system/disk.js'
import { entriesAfter, type Log } from '../contract/logs.js'
import { filesOn, historyOn } from './directory.js'
import type { Settings } from './setup.js'
import type { Bench, StorageProcess } from './storage-process.js'

/** As in Apache ZooKeeper, a log grows when less than this much of it is unused. */
const MARGIN_BYTES = 4096

/** Requires that no temporary file remains, and that an open log has the preallocation of its setting. */
export const checkIdleFiles = ({ fail }: Bench, { disk, openFiles }: StorageProcess, settings: Settings): void => {
  const temporary = disk.paths().find((path) => isTemporary(path) && basename(path) !== DRAFT)
  if (temporary !== undefined) fail('DISK-USE', `leaves ${basename(temporary)} behind`)
  if (openFiles > 1) fail('DISK-USE', `keeps ${openFiles} files open`)
  if (openFiles === 0) return
  const log = disk.read(filesOn(disk, 'log').at(-1)?.path ?? '')
  const increment = 1024 * settings.preAllocSizeKiB
  const unused = log.length - 1 - log.findLastIndex((byte) => byte !== 0)
  const isRight = increment === 0 ? unused === 0 : unused > 0 && unused <= increment + MARGIN_BYTES
  if (!isRight || log.length < increment)
    fail('DISK-USE', `has ${unused} of ${log.length} bytes unused in its log, with preAllocSize=${increment / 1024}`)
}

/** Requires that Apache ZooKeeper would find the promised epochs. */
export const checkEpochFiles = ({ fail }: Bench, { disk, promised }: StorageProcess): void => {
  for (const name of EPOCH_FILES)
    if (new TextDecoder().decode(disk.read(dataFile(name))) !== `${promised.durable[name]}`)
      fail('BACKGROUND', `continues without copying ${name} to its file`)
}

/** Requires that a purge has kept the newest snapshots, and only the logs that they need (RECV-8). */
export const checkPurged = ({ fail }: Bench, before: SimulatedDisk, after: SimulatedDisk, settings: Settings): void => {
  const { purgeIntervalMs, snapRetainCount } = settings
  const [snapshots, logs] = [filesOn(before, 'snapshot'), filesOn(before, 'log')]
  const oldest = purgeIntervalMs > 0 ? snapshots.at(-snapRetainCount)?.zxid : undefined
  const firstLog = oldest && logs.findLast(({ zxid }) => !Zxids.isAfter(zxid, oldest))?.zxid
  const expected = [
    ...snapshots.filter(({ zxid }) => !Zxids.isBefore(zxid, oldest ?? zxid)),
    ...logs.filter(({ zxid }) => !Zxids.isBefore(zxid, firstLog ?? zxid)),
  ]
  const show = (paths: readonly string[]): string => paths.map((path) => basename(path)).join(', ')
  const [wanted, found] = [show(expected.map(({ path }) => path)), show(historyOn(after))]
  if (wanted !== found) fail('DISK-USE', `has the files ${found} instead of ${wanted}`)
  if (oldest !== undefined && after.paths().some((path) => basename(path).startsWith('replaced-')))
    fail('DISK-USE', 'keeps a replaced history after a purge')
}

interface Range {
  /** The history of a learner, and a longer prefix of the server's. */
  readonly after: Log
  readonly log: Log
  /** True if the server can know that its log has no gap from `after` on, provided that no purge has deleted it. */
  readonly isComplete: boolean
}

const UNLIMITED = { transactions: Infinity, share: Infinity }

/** Requires that storage offers a learner exactly the entries that it lacks, or else a snapshot (SYNC-4, SYNC-11). */
export const checkRange = async (
  { fail, note }: Bench,
  { disk }: StorageProcess,
  storage: Storage,
  { after, isComplete, log }: Range,
): Promise<void> => {
  const expected = entriesAfter(log, after.zxid).map(({ transaction, zxid }) => ({ zxid, bytes: transaction.bytes }))
  const [first] = expected
  if (first === undefined) return
  const range = { after: after.zxid, upTo: log.zxid }
  note(`read the log after ${Zxids.show(after.zxid)} up to ${Zxids.show(log.zxid)}`)
  const isLogged = filesOn(disk, 'log').some(({ zxid }) => !Zxids.isAfter(zxid, after.zxid))
  const found = await storage.seekLog(range, UNLIMITED)
  if (!found.isWhole && isComplete && isLogged) fail('SYNC-4', 'does not find a range that its log has')
  if (!found.isWhole) return
  const read: LoggedTransaction[] = []
  for await (const slice of storage.readLog(range)) read.push(...slice)
  if (found.transactions !== expected.length || !isSameValue(read, expected))
    fail('HOST-7', `counts ${found.transactions} and reads ${read.length} entries that are not its history`)
  const bytes = expected.reduce((sum, each) => sum + each.bytes.length, 0)
  if (found.share !== bytes / disk.read(filesOn(disk, 'snapshot').at(-1)?.path ?? '').length)
    fail('SYNC-4', `measures ${bytes} bytes of its log as ${found.share} snapshots`)
  // A learner with one more entry of the ended epoch must not get a DIFF on top of that entry.
  const diverged = { after: Zxids.next(after.zxid), upTo: log.zxid }
  if (first.zxid.epoch > after.zxid.epoch && (await storage.seekLog(diverged, UNLIMITED)).isWhole)
    fail('HOST-7', `finds ${Zxids.show(diverged.after)}, which is not in its history`)
}
