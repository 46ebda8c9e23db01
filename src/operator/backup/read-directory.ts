/** Rebuilds a server's state from its files, and collects evidence that the files are incomplete. */
import * as path from 'node:path'
import type { Configuration } from '../../core/configuration.js'
import type { Zxid } from '../../core/zxid.js'
import { equals, isAfter, show, ZERO } from '../../core/zxid.js'
import { epochInId } from '../../server/peers/identity.js'
import type { LogEvent } from '../../server/log-event.js'
import { configurationIn } from '../../service/configuration-node.js'
import { renderConfigurationText } from '../../membership/configuration-text.js'
import { type Database, withConfigurationText } from '../../service/database.js'
import type { AutomaticSecret } from '../../service/session-key.js'
import type { FileSystem } from '../../host/file-system.js'
import type { Directories } from '../../storage/history/cleaning.js'
import { withFile } from '../../storage/files/file-operations.js'
import { type Disk, diskOf, NAME_BOTH_DIRECTORIES, type ServerDirectories } from '../../storage/inspection/disk.js'
import { withFrozenFiles } from '../../storage/inspection/frozen-disk.js'
import { type ReadOnlyFiles, readOnlyFiles } from '../../storage/inspection/read-only.js'
import type { FileEnd } from '../../storage/log/logs.js'
import { filesOf, SUPERBLOCK } from '../../storage/files/names.js'
import { openSuperblock } from '../../storage/recovery/recovery.js'
import { type Facts, findAbsentLog, readFacts } from '../../storage/recovery/recovery-facts.js'
import { type FoundSuperblock, isDamaged } from '../../storage/superblock/superblock.js'
import { findDigestMismatch, NO_SNAPSHOT, replayHistory, treeAt } from '../../storage/recovery/verified-history.js'
import { LOG_RECORD_OVERHEAD } from '../../wire/log.js'
import type { SnapshotHost } from './backup-file.js'

/** A server's directories as the source of a backup. */
export interface DirectorySource {
  readonly location: ServerDirectories & {
    /** The members that the server's zoo.cfg lists, if it is known. */
    readonly configuration?: Configuration | undefined
  }
  /** If true, evidence of missing writes causes a warning instead of an error. */
  readonly allowsIncomplete: boolean
  readonly warn: (text: string) => void
  /** Called if Apache ZooKeeper has written the files last. */
  readonly onApacheFiles?: (() => void) | undefined
}

/** The ensemble id in the superblock while a restore replaces the files. */
export const UNFINISHED_RESTORE = 'an unfinished restore'

/** Recovery's options for a backup, which has no zoo.cfg, and treats the whole log as committed (`decidesAlone`). */
const OPTIONS = { listed: undefined, isBackup: true, autocreate: true, decidesAlone: true }

/**
 * Returns the state at the end of the log, which may include uncommitted transactions. Does not modify the files.
 * Rejects if recovery fails or writes may be missing. The server may be running.
 */
export const readDirectory = (
  host: SnapshotHost,
  source: DirectorySource,
  disk: Disk = diskOf(host),
): Promise<Database> =>
  withFrozenFiles(disk, [source.location], (frozen) => readState(host, source, readOnlyFiles(frozen)))

/**
 * Returns a standalone server's random session secret, or undefined for a member of an ensemble. A standalone server
 * has no history id, so `seriesIdOf` tells its backups from another server's by this secret.
 */
export const readStandaloneSecret = async (
  host: SnapshotHost,
  { dataDirectory }: ServerDirectories,
): Promise<AutomaticSecret | undefined> => {
  const directory = { host, fileSystem: readOnlyFiles(diskOf(host)), dataDirectory, log: () => undefined }
  const { identity, sessionSecret } = (await openSuperblock(directory, OPTIONS)).content
  return identity.server === undefined ? sessionSecret : undefined
}

const readState = async (host: SnapshotHost, source: DirectorySource, fileSystem: ReadOnlyFiles): Promise<Database> => {
  const { location, warn } = source
  const { dataDirectory, directory } = location
  const reported: string[] = []
  // Collect the evidence of missing writes, and forward other warnings.
  const log = (level: string, text: string, event: LogEvent): void => {
    if (event === 'snapshot.differs') reported.push(text)
    else if (level !== 'info') warn(text)
  }
  const directories = { host, fileSystem, dataDirectory, directory, log }
  const facts = await salvageFacts(directories, await openSuperblock(directories, OPTIONS))
  if (facts.superblock.content.identity.ensemble === UNFINISHED_RESTORE)
    throw new Error(`${dataDirectory}: a restore was interrupted. Repeat that command, with the same backup`)
  if (facts.isEmpty) throw new Error(`${dataDirectory}: there is no snapshot. ${NAME_BOTH_DIRECTORIES}`)
  const { damage, history, superblock } = facts
  if (superblock.state === 'missing' || facts.isContinued) source.onApacheFiles?.()
  const database = treeAt(history, history.last)
  const recorded = `${path.join(dataDirectory, SUPERBLOCK)}: the server has recorded that its history is incomplete`
  const evidence = [
    findMissingLog(location, facts),
    ...reported,
    ...damage,
    damage.length === 0 && isDamaged(superblock.content) ? recorded : undefined,
    ...(await Promise.all(history.ends.map((end) => findTruncation(fileSystem, end, warn)))),
    findUnreadLog(directory, await fileSystem.list(directory), database.lastProcessed),
  ]
  const problems = evidence.filter((problem) => problem !== undefined)
  reportProblems(source, problems, database.lastProcessed)
  if (equals(database.lastProcessed, ZERO))
    warn(`${dataDirectory}: found no readable transaction, so this backup is empty. Do not restore it over other data`)
  const { ensemble } = superblock.content.identity
  if (history.last.epoch > 0 && history.last.epoch === epochInId(ensemble))
    warn(
      `${dataDirectory}: the server has logged nothing since the restore ${ensemble}, which has raised its zxid. ` +
        'A server that was not restored may have later writes, despite a lower zxid',
    )
  // A restore checks that these members have stopped. No transaction records those of a static ensemble.
  const members = membersIn(facts, location.configuration)
  return members ? withConfigurationText(database, renderConfigurationText(members), members.version) : database
}

/** Runs the read-only part of recovery. Without a snapshot, the logs suffice if their digest confirms them. */
export const salvageFacts = async (
  directories: Directories & { readonly fileSystem: ReadOnlyFiles },
  superblock: FoundSuperblock,
): Promise<Facts> => {
  const facts = await readFacts(directories, superblock, OPTIONS)
  if (facts.snapshot !== undefined) return facts
  const history = await replayHistory(directories, NO_SNAPSHOT, { committed: ZERO, decidesAlone: true, tear: 'Record' })
  const hasDigest = history.entries.some(({ transaction }) => transaction.digest !== undefined)
  const isConfirmed = hasDigest && (await findDigestMismatch(history, directories.host.limits)) === undefined
  return isConfirmed ? { ...facts, history } : facts
}

/** Returns the newest members that the files record, or else the `listed` ones from zoo.cfg. */
export const membersIn = (facts: Facts, listed?: Configuration): Configuration | undefined => {
  const { history, isContinued, superblock } = facts
  const [recorded, inTree] = [superblock.content.configuration, configurationIn(treeAt(history, history.last))]
  // Apache ZooKeeper may have added voters without a new version, so the longest list is the safest.
  if (isContinued)
    return [listed, inTree, recorded].toSorted(
      (one, other) => (other?.members.length ?? 0) - (one?.members.length ?? 0),
    )[0]
  return (inTree && recorded && isAfter(inTree.version, recorded.version) ? inTree : recorded) ?? inTree ?? listed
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
 * for a harmless reason: the committed zxid matches the snapshot, and the user named the log directory.
 */
const findMissingLog = ({ directory, isLogDirectoryAssumed }: ServerDirectories, facts: Facts): string | undefined => {
  const { committed } = facts.superblock.content
  const isCommitInSnapshot = facts.superblock.state === 'valid' && equals(committed, facts.snapshot?.base ?? ZERO)
  // The committed zxid can be a few seconds old. Newer transactions may therefore exist in another log directory.
  return isCommitInSnapshot && isLogDirectoryAssumed !== true ? undefined : findAbsentLog(directory, facts)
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

/** A record starts with an 8-byte checksum, followed by the length of its payload. */
const LENGTH_OFFSET = 8

/**
 * Returns a problem if a log ends inside a record, which indicates a partial copy. Logs are
 * preallocated, so a crash would have left zeros after the torn record instead.
 */
const findTruncation = async (
  files: FileSystem,
  { end, location }: FileEnd,
  warn: DirectorySource['warn'],
): Promise<string | undefined> => {
  if (end.kind !== 'Torn') return undefined
  warn(`${location}: offset ${end.offset}: skipping a torn write at this record: ${end.reason}`)
  const length = Buffer.alloc(4)
  const size = await withFile(files, location, (file) =>
    file.read(length, length.length, end.offset + LENGTH_OFFSET).then(() => file.size()),
  )
  return end.offset + LOG_RECORD_OVERHEAD + length.readUInt32BE() > size
    ? `${location}: the file ends inside the record at offset ${end.offset}, so it may be a partial copy`
    : undefined
}
