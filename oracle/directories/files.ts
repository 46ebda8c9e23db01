/** Builds the files of a data directory from given contents, which need not be valid. */
import type { Contents } from '../../simulation/world/disks/contents.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { itemsOf } from '../../src/service/snapshot.js'
import { encodeLogHeader, encodeLogRecord } from '../../src/wire/log.js'
import { encodeEpoch } from '../../src/wire/number-file.js'
import { encodeSnapshotFile } from '../../src/wire/snapshot-file.js'
import { Writer } from '../../src/wire/jute.js'

export type Files = ReadonlyMap<string, Uint8Array>

/** Returns ZooKeeper's file name for a log or snapshot: the zxid in hexadecimal, without `0x`. */
const named = (kind: string, zxid: Zxid): string => `${kind}.${Zxids.toHex(zxid).slice(2)}`

/** Returns the encoded epoch, snapshot and log files, keyed by file name. */
export const filesOf = ({
  acceptedEpoch,
  currentEpoch,
  log,
  snapshots,
}: Pick<Contents, 'acceptedEpoch' | 'currentEpoch' | 'log' | 'snapshots'>): Files => {
  const files = new Map<string, Uint8Array>([
    ['acceptedEpoch', encodeEpoch(acceptedEpoch)],
    ['currentEpoch', encodeEpoch(currentEpoch)],
  ])
  for (const { zxid, database } of snapshots)
    files.set(named('snapshot', zxid), Buffer.concat([...encodeSnapshotFile(itemsOf(database), undefined, zxid)]))
  // All records go into one log file, which is named after the first zxid.
  const [first] = log
  if (first === undefined) return files
  const writer = new Writer(1 << 16)
  encodeLogHeader(writer)
  for (const { transaction } of log) encodeLogRecord(writer, transaction.bytes)
  return files.set(named('log', first.zxid), writer.written().slice())
}
