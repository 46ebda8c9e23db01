/** Scans one server's data directory. The logs are streamed to keep memory use low. */
import * as path from 'node:path'
import { isLeft, isRight } from 'fp-ts/lib/Either.js'
import type { Configuration } from '../../../src/core/configuration.js'
import type { Entry } from '../../../src/core/message.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Transaction } from '../../../src/service/transaction.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { recoverSuperblock } from '../../../src/storage/superblock/superblock.js'
import type { Epochs } from '../../../src/storage/superblock/epoch-files.js'
import { showStorageError, StorageFailure, unknownLayout } from '../../../src/storage/error.js'
import { discardUnfinished, finishInstall } from '../../../src/storage/history/cleaning.js'
import type { FileSystem } from '../../../src/host/file-system.js'
import type { DataDirectory } from '../../../src/storage/files/file-operations.js'
import { withFile } from '../../../src/storage/files/file-operations.js'
import type { LogEnd } from '../../../src/storage/log/log-reader.js'
import { scanLog } from '../../../src/storage/log/log-reader.js'
import type { FilePrefix, NamedFile } from '../../../src/storage/files/names.js'
import { ACCEPTED_EPOCH, CURRENT_EPOCH, filesOf, SUPERBLOCK } from '../../../src/storage/files/names.js'
import { listSnapshots } from '../../../src/storage/snapshots/snapshots.js'
import { showWireError } from '../../../src/wire/error.js'
import { decodeEpoch } from '../../../src/wire/number-file.js'
import { decodeTransaction } from '../../../src/wire/transaction.js'
import { readContents } from '../../directories/contents.js'
import type { Lineage } from '../../directories/lineage.js'
import { endOf, LineageReader } from '../../directories/lineage.js'
import type { EpochFile, ServerFiles } from '../../directories/server-files.js'
import type { Location } from '../../../src/operator/node/location.js'
import { NAME_BOTH_DIRECTORIES } from '../../../src/storage/inspection/disk.js'

export interface LogFile {
  /** The full path. */
  readonly path: string
  readonly bytes: number
  readonly records: number
  readonly first: Zxid | undefined
  /** The highest zxid in the file. */
  readonly last: Zxid | undefined
  readonly end: LogEnd | { readonly kind: 'Damaged'; readonly offset: number; readonly reason: string }
}

export interface DirectoryScan {
  readonly location: Location
  readonly files: ServerFiles
  /** The `ensembleId` that the superblock records. */
  readonly ensembleId: string | undefined
  readonly logs: readonly LogFile[]
  /** All snapshots, including compressed ones, in ascending zxid order. */
  readonly snapshots: readonly { readonly name: string; readonly zxid: Zxid }[]
  readonly records: number
  /** The number of duplicate log records. */
  readonly repeated: number
  /** Messages about unreadable or invalid files. */
  readonly problems: readonly string[]
}

/**
 * Returns a summary of a server's epochs, snapshots and logs. Rejects with a StorageFailure if the directory is
 * unreadable.
 * @param fileSystem must be an overlay (read-only.ts), because the scan first completes interrupted file operations
 */
export const scanDirectory = async (
  fileSystem: FileSystem,
  location: Location,
  progress: (bytes: number) => void,
): Promise<DirectoryScan> => {
  const { dataDirectory, directory, name, server } = location
  // SYNC-14: a crash may have interrupted a snapshot installation. Scan the state that a restart would recover.
  const directories = { host: nodeHost, fileSystem, dataDirectory, directory, log: () => undefined }
  await discardUnfinished(directories)
  await finishInstall(directories, 'Delete')
  const names = await fileSystem.list(dataDirectory)
  const snapshots = listSnapshots(names)
  const snapshotZxids = snapshots.map(({ zxid }) => zxid)
  const logs = await scanLogs(fileSystem, directory, snapshotZxids, progress)
  const problems: string[] = []
  const metadata = await readMetadata(directories, location.configuration, problems)
  const missingFiles = findMissingFiles(location, names, logs, metadata)
  problems.push(...missingFiles, ...findMisnamed(dataDirectory, names, 'snapshot', snapshots))
  /** An epoch file may lag behind the superblock (RECV-10). */
  const readEpoch = async (file: keyof Epochs): Promise<EpochFile | undefined> => {
    const found = names.includes(file) ? await epochIn(fileSystem, path.join(dataDirectory, file), problems) : undefined
    const epoch = metadata.epochs[file]
    return found !== undefined && found.epoch < epoch ? { epoch, file: path.join(dataDirectory, SUPERBLOCK) } : found
  }
  const files: ServerFiles = {
    name,
    server,
    acceptedEpoch: await readEpoch(ACCEPTED_EPOCH),
    currentEpoch: await readEpoch(CURRENT_EPOCH),
    lineage: logs.lineage,
    contents: logs.contents,
    configuration: metadata.configuration,
    committed: metadata.committed,
    isPartial: missingFiles.length > 0 || logs.isPartial,
  }
  const { records, repeated } = logs
  problems.push(...logs.problems)
  return { location, files, ensembleId: metadata.ensembleId, logs: logs.files, snapshots, records, repeated, problems }
}

/** Returns the commit point that a server has recorded, if any. */
export const readCommit = async (
  fileSystem: FileSystem,
  { dataDirectory }: Location,
): Promise<ServerFiles['committed']> => (await readMetadata({ fileSystem, dataDirectory }, undefined, [])).committed

/** The contents of the superblock, which Apache ZooKeeper does not write. */
interface Metadata extends Pick<ServerFiles, 'configuration' | 'committed'> {
  readonly epochs: Epochs
  readonly ensembleId: string | undefined
  readonly hasSuperblock: boolean
}

/**
 * Reads the last committed zxid and the newer of two configurations: the one that the caller `configured`, and the one
 * that the server last stored. A corrupt or unknown superblock adds a message to `problems`.
 */
const readMetadata = async (
  directory: DataDirectory,
  configured: Configuration | undefined,
  problems: string[],
): Promise<Metadata> => {
  const { state, content } = await recoverSuperblock(directory)
  const file = path.join(directory.dataDirectory, SUPERBLOCK)
  if (state === 'invalid') problems.push(`${file}: the file is corrupt (RECV-15)`)
  if (state === 'unknown') problems.push(unknownLayout(file).message)
  return {
    committed: Zxids.equals(content.committed, Zxids.ZERO) ? undefined : { zxid: content.committed, file },
    configuration: newer(configured, content.configuration),
    epochs: content,
    ensembleId: content.identity.ensemble,
    hasSuperblock: state === 'valid',
  }
}

/** Returns a message for each sign that log files are missing. `names` lists the files in the data directory. */
const findMissingFiles = (
  { dataDirectory, directory, isLogDirectoryAssumed }: Location,
  names: readonly string[],
  logs: LogScan,
  { committed, hasSuperblock }: Metadata,
): readonly string[] => {
  const messages: string[] = []
  const end = endOf(logs.lineage)
  if (committed !== undefined && Zxids.isAfter(committed.zxid, end))
    messages.push(
      `${dataDirectory}: this server committed transactions up to ${Zxids.show(committed.zxid)}, ` +
        `but its history ends at ${Zxids.show(end)}, so files are missing or damaged (RECV-10)`,
    )
  // Without a superblock, the extent of any missing logs is unknown.
  const hasOnlySnapshots = listSnapshots(names).length > 0 && logs.files.length === 0 && !hasSuperblock
  if (isLogDirectoryAssumed === true && hasOnlySnapshots)
    messages.push(`${directory}: there are snapshots but no transaction logs. ${NAME_BOTH_DIRECTORIES}`)
  return messages
}

/**
 * Returns a message for each file that has the prefix of a log or snapshot, but was not read as one. A crash may leave a
 * temporary file, which holds nothing durable.
 */
const findMisnamed = (
  directory: string,
  names: readonly string[],
  prefix: FilePrefix,
  read: readonly NamedFile[],
): readonly string[] => {
  const known = new Set(read.map(({ name }) => name))
  return names
    .filter((name) => name.startsWith(`${prefix}.`) && !known.has(name) && !name.endsWith('.tmp'))
    .map(
      (name) =>
        `${path.join(directory, name)}: not read, because of its name. To check it, unpack or rename it in a copy`,
    )
}

const newer = (one: Configuration | undefined, other: Configuration | undefined): Configuration | undefined =>
  one === undefined || (other !== undefined && Zxids.isAfter(other.version, one.version)) ? other : one

interface LogScan {
  readonly files: readonly LogFile[]
  readonly lineage: Lineage
  readonly contents: ServerFiles['contents']
  readonly records: number
  readonly repeated: number
  readonly problems: readonly string[]
  readonly isPartial: boolean
}

/**
 * Reads all log files in order, to build the server's history and block checksums. A damaged file is reported and makes
 * the result partial.
 */
const scanLogs = async (
  fileSystem: FileSystem,
  directory: string,
  snapshotZxids: readonly Zxid[],
  progress: (bytes: number) => void,
): Promise<LogScan> => {
  const lineage = new LineageReader(snapshotZxids)
  const contents = readContents()
  const files: LogFile[] = []
  const problems: string[] = []
  let repeated = 0
  /** Adds one log record to the history and the checksums. Returns an error message if it cannot be decoded. */
  const addRecord = (file: string, payload: Uint8Array, offset: number): string | undefined => {
    const decoded = decodeTransaction(payload)
    if (isLeft(decoded)) return showWireError(decoded.left)
    const { zxid, transaction } = decoded.right
    const status = lineage.add(zxid, file, offset)
    if (status === 'New') contents.add(zxid, transaction)
    if (status === 'Known') repeated += 1
    return undefined
  }
  const names = await fileSystem.list(directory)
  const logs = filesOf('log', names)
  for (const { name } of logs) {
    const file = await scanFile(fileSystem, path.join(directory, name), addRecord, progress)
    files.push(file)
    if (file.end.kind !== 'Damaged') continue
    problems.push(describeDamage(file.path, file.end.offset, file.end.reason))
    // The rest of the damaged file is unknown, so the next record may not continue the history.
    lineage.interrupt()
  }
  problems.push(...findMisnamed(directory, names, 'log', logs))
  const isPartial = problems.length > 0
  const records = files.reduce((sum, file) => sum + file.records, 0)
  return { files, lineage: lineage.end(), contents: contents.end(), records, repeated, problems, isPartial }
}

const describeDamage = (file: string, offset: number, reason: string): string =>
  `${file}: offset ${offset}: ${reason}. A crash cannot cause this damage (RECV-11). ` +
  'The disk or the server is faulty. The rest of this file was not checked'

/** Scans one log file and passes each record to `addRecord`, which returns an error message for an invalid one. */
const scanFile = async (
  fileSystem: FileSystem,
  location: string,
  addRecord: (file: string, payload: Uint8Array, offset: number) => string | undefined,
  progress: (bytes: number) => void,
): Promise<LogFile> => {
  let [records, offset, bytes] = [0, 0, 0]
  let first: Zxid | undefined
  let last: Zxid | undefined
  let decodeError: string | undefined
  let end: LogFile['end']
  try {
    end = await withFile(fileSystem, location, async (file) => {
      bytes = await file.size()
      return scanLog(file, nodeHost.limits, (record) => {
        decodeError = addRecord(location, record.payload, record.offset)
        if (decodeError !== undefined) return false
        first ??= record.zxid
        last = last === undefined ? record.zxid : Zxids.max(last, record.zxid)
        progress(record.end - offset)
        offset = record.end
        records += 1
        return true
      })
    })
    if (decodeError !== undefined) end = { kind: 'Damaged', offset, reason: decodeError }
  } catch (thrown) {
    if (!(thrown instanceof StorageFailure)) throw thrown
    const { error } = thrown
    end = { kind: 'Damaged', offset: error.kind === 'CorruptLog' ? error.offset : offset, reason: reasonOf(thrown) }
  }
  return { path: location, bytes, records, first, last, end }
}

const reasonOf = ({ error }: StorageFailure): string =>
  error.kind === 'CorruptLog' || error.kind === 'Io' ? error.reason : showStorageError(error)

const MAX_EPOCH_FILE_BYTES = 64

/** Reads an epoch file. If it is invalid, adds a message to `problems` and returns undefined. */
const epochIn = async (fileSystem: FileSystem, file: string, problems: string[]): Promise<EpochFile | undefined> => {
  const epoch = await withFile(fileSystem, file, async (opened) => {
    const bytes = new Uint8Array(MAX_EPOCH_FILE_BYTES)
    return decodeEpoch(bytes.subarray(0, await opened.read(bytes, bytes.length, 0)))
  })
  if (isRight(epoch)) return { epoch: epoch.right, file }
  problems.push(`${file}: the file does not contain a valid epoch, so this server's promises are unknown (RECV-10)`)
  return undefined
}

// --- reading individual entries

/**
 * Calls `onEntry` for each log record, starting at zxid `first`, until the callback returns false. Includes records
 * that a snapshot has replaced.
 */
export const readEntries = async (
  fileSystem: FileSystem,
  logs: readonly LogFile[],
  first: Zxid,
  onEntry: (entry: Entry<Transaction>, file: string, offset: number) => boolean,
): Promise<void> => {
  let shouldContinue = true
  for (const log of logs) {
    if (!shouldContinue) return
    if (log.last === undefined || Zxids.isBefore(log.last, first)) continue
    // In a damaged file, read only the records that precede the damage.
    const readable = log.end.kind === 'Damaged' ? log.records : Infinity
    if (readable === 0) continue
    let count = 0
    await withFile(fileSystem, log.path, (file) =>
      scanLog(file, nodeHost.limits, (record) => {
        count += 1
        if (Zxids.isBefore(record.zxid, first)) return count < readable
        const decoded = decodeTransaction(record.payload.slice())
        if (isRight(decoded)) shouldContinue = onEntry(decoded.right, log.path, record.offset)
        return shouldContinue && count < readable
      }),
    )
  }
}
