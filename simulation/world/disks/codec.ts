/** Passes the contents of a disk through the file formats of src/wire. The server gets the decoded values. RECV-11. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Entry } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Epoch } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Database } from '../../../src/service/database.js'
import { digestOf } from '../../../src/service/database.js'
import { databaseFold, itemsOf } from '../../../src/service/snapshot.js'
import type { Transaction } from '../../../src/service/transaction.js'
import {
  decodeLogHeader,
  encodeLogHeader,
  encodeLogRecord,
  MAXIMUM_LOG_PAYLOAD,
  scanRecord,
} from '../../../src/wire/log.js'
import { decodeEpoch, encodeEpoch } from '../../../src/wire/number-file.js'
import { encodeSnapshotFile, SnapshotFileDecoder } from '../../../src/wire/snapshot-file.js'
import { decodeTransaction } from '../../../src/wire/transaction.js'
import { Writer } from '../../../src/wire/jute.js'
import { describeDifferences } from '../differences.js'
import { contentOfDatabase, contentOfEntry } from '../equality.js'
import type { Random } from '../random.js'
import type { Report } from '../world-hooks.js'
import type { Recovered } from './contents.js'
import type { Tear } from './disk.js'

type Log = readonly Entry<Transaction>[]

/**
 * Returns a function that simulates a crash during an append: the `kept` entries reach the file whole, and the `torn`
 * entry ends at a random byte. It returns the entries that recovery reads, which must be exactly the kept ones.
 */
export const makeTear =
  (random: Random, report: Report): Tear =>
  (kept, torn) => {
    const writer = new Writer(512)
    if (torn !== undefined) encodeLogRecord(writer, torn.transaction.bytes)
    // A random proper prefix of the torn record, or no bytes if there is none.
    const tail = writer.written().subarray(0, random.below(writer.length))
    // Log records do not store an entry's configuration, but the checkers need it.
    return rereadLog(report, kept, tail).map((entry, index) => ({ ...kept[index], ...entry }))
  }

/** Encodes and decodes the epoch files, the log and the snapshot. Reports every difference. */
export const reread = (report: Report, { durable, database }: Recovered): Recovered => ({
  durable: {
    ...durable,
    acceptedEpoch: rereadEpoch(report, durable.acceptedEpoch),
    currentEpoch: rereadEpoch(report, durable.currentEpoch),
    entries: Sequences.fromArray(rereadLog(report, Sequences.toArray(durable.entries), PADDING)),
  },
  database: rereadSnapshot(report, database),
})

/** Writes the database to a snapshot and loads it again. Returns undefined if loading fails. */
export const tryReload = (database: Database): Database | undefined => {
  const builder = [...itemsOf(database)].reduce((all, item) => databaseFold.add(all, item), databaseFold.start())
  const loaded = databaseFold.finish(builder, database.lastProcessed)
  return isLeft(loaded) ? undefined : loaded.right
}

/** Returns the database after saving and loading a snapshot. Reports a failure, and then returns the original. */
export const reload = (report: Report, server: ServerId, database: Database): Database => {
  const copy = tryReload(database)
  if (copy === undefined)
    report('SM-5', `server ${server}: the recovered database cannot be loaded from its own snapshot`)
  return copy ?? database
}

/** Tells `scanRecord` that the bytes extend to the end of the file. */
const IS_WHOLE_FILE = true

/** Log files are preallocated with zeros. */
const PADDING = new Uint8Array(32)

/** Checks that the epoch survives encoding and decoding, and returns it. */
const rereadEpoch = (report: Report, epoch: Epoch): Epoch => {
  const decoded = decodeEpoch(encodeEpoch(epoch))
  if (isLeft(decoded) || decoded.right !== epoch) report('WIRE', `epoch ${epoch} cannot be read back from its file`)
  return epoch
}

/**
 * Encodes the log, appends `tail` (padding or a torn record), and decodes the result. Recovery must return exactly the
 * written records, tolerate the tail, and reject a flipped bit (RECV-11).
 */
const rereadLog = (report: Report, log: Log, tail: Uint8Array): Log => {
  const writer = new Writer(512)
  encodeLogHeader(writer)
  for (const { transaction } of log) encodeLogRecord(writer, transaction.bytes)
  const tailOffset = writer.length
  writer.raw(tail)
  const file = writer.written()
  const found = readLog(file)
  // The last byte that a checksum covers. A one-byte end mark follows each record.
  const flipOffset = tailOffset - 2
  const differences = describeDifferences(log.map(contentOfEntry), found.map(contentOfEntry))
  if (differences !== undefined) report('RECV-11', `recovery does not read the written records: ${differences}`)
  else if (scanRecord(file, tailOffset, IS_WHOLE_FILE).kind === 'Corrupt')
    report('RECV-11', 'recovery treats padding or a torn record as corruption')
  else if (log.length > 0 && readLog(file.with(flipOffset, (file[flipOffset] ?? 0) ^ 1)).length === log.length)
    report('RECV-11', 'recovery accepts a record with a flipped bit')
  return found
}

/** Returns the records before the first invalid one. */
const readLog = (file: Uint8Array): Log => {
  const start = decodeLogHeader(file)
  if (isLeft(start)) return []
  const found: Entry<Transaction>[] = []
  for (
    let scan = scanRecord(file, start.right, IS_WHOLE_FILE);
    scan.kind === 'Record';
    scan = scanRecord(file, scan.next, IS_WHOLE_FILE)
  ) {
    const decoded = decodeTransaction(scan.payload.slice())
    if (isLeft(decoded)) break
    found.push(decoded.right)
  }
  return found
}

/** The read size is small, so that most records span several reads. */
const READ_BYTES = 101

/** Encodes the database as a snapshot file and returns the decoded copy, or reports a difference. */
const rereadSnapshot = (report: Report, database: Database): Database => {
  const zxid = database.lastProcessed
  const digest = { zxid, digest: digestOf(database) }
  const decoder = new SnapshotFileDecoder(databaseFold, MAXIMUM_LOG_PAYLOAD)
  for (const bytes of encodeSnapshotFile(itemsOf(database), digest, zxid))
    for (let start = 0; start < bytes.length; start += READ_BYTES) {
      const chunk = bytes.slice(start, start + READ_BYTES)
      decoder.feed(chunk)
      // Overwrite the input with garbage, to expose decoded values that share memory with it.
      chunk.fill(0xee)
    }
  const file = decoder.finish(zxid)
  const fail = (why: string): Database => {
    report('WIRE', `the snapshot of ${Zxids.show(zxid)} ${why}`)
    return database
  }
  if (isLeft(file)) return fail('cannot be decoded')
  const { database: decoded, isMarked: _, ...trailers } = file.right
  const differences = describeDifferences(
    { items: contentOfDatabase(database), digest, lastZxid: zxid },
    { items: contentOfDatabase(decoded), ...trailers },
  )
  return differences === undefined ? decoded : fail(`does not decode to the state that was written: ${differences}`)
}
