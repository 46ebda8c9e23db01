/** Rebuilds a server's state from its files, and collects evidence that the files are incomplete. */
import * as path from 'node:path'
import type { Location } from '../../oracle/runners/directories/location.js'
import { NAME_BOTH_DIRECTORIES } from '../../oracle/runners/directories/location.js'
import { nodeHost } from '../../src/shell/node/host.js'
import type { Change } from '../../src/shell/node/storage/read-only.js'
import { readOnlyFiles } from '../../src/shell/node/storage/read-only.js'
import { toArray } from '../../src/core/sequence.js'
import type { Zxid } from '../../src/core/zxid.js'
import { isAfter, show } from '../../src/core/zxid.js'
import type { LogEvent } from '../../src/server/log-event.js'
import { apply } from '../../src/service/apply.js'
import type { Database } from '../../src/service/database.js'
import { withFile } from '../../src/shell/storage/file-operations.js'
import { recover, type Recovered, showAbsentLog } from '../../src/shell/storage/recovery.js'
import { filesOf, SUPERBLOCK } from '../../src/shell/storage/names.js'
import { LOG_RECORD_OVERHEAD } from '../../src/wire/log.js'

/** A server's directories as the source of a backup. */
export interface DirectorySource {
  readonly location: Location
  /** If true, evidence of missing writes causes a warning instead of an error. */
  readonly allowsIncomplete: boolean
  readonly warn: (text: string) => void
}

/**
 * Returns the state at the end of the log, which may include uncommitted transactions. Does not modify the files.
 * Rejects if recovery fails or writes may be missing.
 */
export const readDirectory = async (source: DirectorySource): Promise<Database> => {
  const { location, warn } = source
  const { dataDirectory, directory } = location
  const fileSystem = readOnlyFiles()
  const reported: string[] = []
  // Collect the evidence of missing writes, and forward other warnings.
  const log = (level: string, text: string, event: LogEvent): void => {
    if (event === 'storage.damaged' || event === 'snapshot.differs') reported.push(text)
    else if (level !== 'info') warn(text)
  }
  // List the files first, because a running server may create another log during recovery.
  const names = await fileSystem.list(directory)
  const recovered = await recover(
    { host: nodeHost, fileSystem, dataDirectory, directory, log },
    { autocreate: true, decidesAlone: true, keepsSuspect: true },
  )
  if (recovered.found.state !== 'History')
    throw new Error(`${dataDirectory}: there is no snapshot. ${NAME_BOTH_DIRECTORIES}`)
  const database = toArray(recovered.durable.entries).reduce(
    (state, entry) => apply(state, entry).database,
    recovered.database,
  )
  const truncated = await Promise.all(fileSystem.changes().map(findTruncation))
  const unread = findUnreadLog(directory, names, database.lastProcessed)
  const evidence = [
    findMissingLog(location, recovered),
    ...reported,
    findRecordedLoss(location, recovered, database),
    ...truncated,
    unread,
  ]
  const problems = evidence.filter((problem) => problem !== undefined)
  reportProblems(source, problems, database.lastProcessed)
  return database
}

/** Throws the first problem with a remedy. If an incomplete backup is allowed, warns about each problem instead. */
const reportProblems = (
  { location, allowsIncomplete, warn }: DirectorySource,
  problems: readonly string[],
  lastZxid: Zxid,
): void => {
  const [first] = problems
  if (first !== undefined && !allowsIncomplete) {
    const remedy =
      location.isLogDirectoryAssumed === true ? NAME_BOTH_DIRECTORIES : 'Check dataLogDir, or back up another server'
    throw new Error(`${first}. ${remedy}. To save the state up to ${show(lastZxid)} anyway, add --allow-incomplete`)
  }
  for (const problem of problems) warn(problem)
}

/**
 * Describes the evidence that a transaction log is missing. Returns undefined if there is none, or if the log is absent
 * for a harmless reason: the committed zxid matches the snapshot (`isNoted`), and the user named the log directory.
 */
const findMissingLog = (
  { directory, isLogDirectoryAssumed }: Location,
  { absentLog }: Recovered,
): string | undefined => {
  // The committed zxid can be a few seconds old. Newer transactions may therefore exist in another log directory.
  const isExpected = absentLog?.isNoted === true && isLogDirectoryAssumed !== true
  return absentLog === undefined || isExpected ? undefined : showAbsentLog(directory, absentLog)
}

/**
 * Finds a log whose name is after the end of the history. Recovery skips a log without a complete record, which an
 * interrupted copy leaves. It also skips a name with a suffix, such as `log.100000001.gz`.
 */
const findUnreadLog = (directory: string, names: readonly string[], end: Zxid): string | undefined => {
  const isLater = (name: string): boolean =>
    filesOf('log', [name.split('.', 2).join('.')]).some(({ zxid }) => isAfter(zxid, end))
  const name = names.find(isLater)
  return name === undefined
    ? undefined
    : `${path.join(directory, name)}: this log begins after ${show(end)}, but it is empty, truncated or renamed, so writes may be missing`
}

/** Describes a loss that the server recorded at an earlier start, and has not repaired yet. */
const findRecordedLoss = (
  { dataDirectory }: Location,
  { damage, durable: { loss } }: Recovered,
  { lastProcessed }: Database,
): string | undefined =>
  damage.length === 0 && (loss?.kind === 'Unknown' || (loss?.kind === 'Bounded' && isAfter(loss.upTo, lastProcessed)))
    ? `${path.join(dataDirectory, SUPERBLOCK)}: the server has recorded that its history is incomplete`
    : undefined

/** A record starts with an 8-byte checksum, followed by the length of its payload. */
const LENGTH_OFFSET = 8

/**
 * Returns a problem if recovery truncated a log that ends inside a record, which indicates a partial copy. Logs are
 * preallocated, so a crash would have left zeros after the torn record instead.
 */
const findTruncation = async (change: Change): Promise<string | undefined> => {
  if (change.kind !== 'Cut') return undefined
  const length = Buffer.alloc(4)
  await withFile(readOnlyFiles(), change.path, (file) => file.read(length, length.length, change.to + LENGTH_OFFSET))
  return change.to + LOG_RECORD_OVERHEAD + length.readUInt32BE() > change.from
    ? `${change.path}: the file ends inside the record at offset ${change.to}, so it may be a partial copy`
    : undefined
}
