/**
 * The small files that this implementation adds to a data directory. Each is replaced atomically, and reveals
 * its own corruption. ZooKeeper ignores them.
 */
import * as path from 'node:path'
import { type Either, isLeft, left, map, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import type { Configuration } from '../../core/configuration.js'
import type { Loss } from '../../core/effect.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { MAX_TEXT_LENGTH, parseConfigurationText, renderConfigurationText } from '../../service/configuration/text.js'
import { crc32OfText } from '../../service/digest.js'
import { isDamage, StorageFailure } from './error.js'
import { type FileSystem, replaceFile, temporaryOf, withFile } from './file-system.js'
import { COMMITTED_CONFIGURATION, COMMITTED_ZXID, INCOMPLETE, LAST_ENSEMBLE } from './names.js'

/** The directory that holds the snapshots and the state files. */
export interface DataDirectory {
  readonly fileSystem: FileSystem
  readonly dataDirectory: string
}

/** UTF-8 needs at most three bytes per UTF-16 code unit, so a larger file exceeds the limit on configurations. */
const MAX_FILE_BYTES = 4 * MAX_TEXT_LENGTH

/** Stands for the content of a file that the disk cannot return. */
export const UNREADABLE = 'unreadable'

/** The content of a small file, or undefined if it does not exist. */
type Content = Buffer | typeof UNREADABLE | undefined

/** Reads a small file and makes it durable, because its content may exist only in the page cache (RECV-12). */
export const recoverFile = async ({ fileSystem, dataDirectory }: DataDirectory, name: string): Promise<Content> => {
  const location = path.join(dataDirectory, name)
  // The content of a temporary file was never reported as durable.
  await fileSystem.remove(temporaryOf(location))
  if (!(await fileSystem.list(dataDirectory)).includes(name)) return undefined
  return withFile(fileSystem, location, async (file) => {
    const bytes = Buffer.alloc(Math.min(MAX_FILE_BYTES, await file.size()))
    const length = await file.read(bytes, bytes.length, 0)
    await file.sync()
    return bytes.subarray(0, length)
  }).catch((thrown: unknown) => {
    if (!isDamage(thrown)) throw thrown
    return UNREADABLE
  })
}

/** Precedes the text with its CRC-32, in a line that the configuration format treats as a comment. */
const withChecksum = (text: string): string => `#${crc32OfText(text).toString(16)}\n${text}\n`

/** Durably replaces a file with a checksum and the text. */
export const writeChecked = ({ fileSystem, dataDirectory }: DataDirectory, name: string, text: string): Promise<void> =>
  replaceFile(fileSystem, dataDirectory, name, Buffer.from(withChecksum(text)))

/** Returns the text that `writeChecked` stored, or undefined if the file is missing or corrupt. */
export const readChecked = (content: Content): string | undefined => {
  const whole = content?.toString() ?? ''
  const text = whole.slice(whole.indexOf('\n') + 1, -1)
  return withChecksum(text) === whole ? text : undefined
}

/** Parses a file. Returns undefined if it does not exist, and rejects with CorruptFile if it is invalid. */
const recoverParsed = async <A>(
  directory: DataDirectory,
  name: string,
  parse: (text: string) => Either<string, A>,
): Promise<A | undefined> => {
  const content = await recoverFile(directory, name)
  if (content === undefined) return undefined
  // Earlier versions wrote no checksum.
  const text =
    readChecked(content) ?? /^(?:alone|server\.[^#]*\nversion=[0-9a-f]+)(?=\n$)/.exec(content.toString())?.[0]
  const parsed = text === undefined ? left('its checksum does not match') : parse(text)
  if (!isLeft(parsed)) return parsed.right
  throw new StorageFailure({ kind: 'CorruptFile', path: path.join(directory.dataDirectory, name), reason: parsed.left })
}

// --- The committed configuration (RECFG-4, RECFG-5). ZooKeeper stores the same text in `zoo.cfg.dynamic.…`.

const parseConfiguration = (text: string): Either<string, Configuration> => {
  const parsed = parseConfigurationText(text)
  return isLeft(parsed) || parsed.right.members.length > 0 ? parsed : left('it lists no servers')
}

/** Replaces the stored configuration durably. */
export const writeConfiguration = (directory: DataDirectory, stored: Configuration): Promise<void> =>
  writeChecked(directory, COMMITTED_CONFIGURATION, renderConfigurationText(stored))

/** Returns the stored configuration, or undefined if there is none. Rejects if the file is corrupt. */
export const recoverConfiguration = (directory: DataDirectory): Promise<Configuration | undefined> =>
  recoverParsed(directory, COMMITTED_CONFIGURATION, parseConfiguration)

// --- The last membership. It distinguishes a standalone server from a member whose zoo.cfg has lost its server lines.

export type LastEnsemble =
  | { readonly kind: 'Alone' }
  | { readonly kind: 'Ensemble'; readonly configuration: Configuration }

const ALONE = 'alone'

const renderEnsemble = (last: LastEnsemble): string =>
  last.kind === 'Alone' ? ALONE : renderConfigurationText(last.configuration)

const parseEnsemble = (text: string): Either<string, LastEnsemble> =>
  text === ALONE
    ? right({ kind: 'Alone' })
    : pipe(
        parseConfiguration(text),
        map((configuration) => ({ kind: 'Ensemble', configuration })),
      )

/** Replaces the `lastEnsemble` file durably, unless `stored` shows that it already has this content. */
export const writeLastEnsemble = async (
  directory: DataDirectory,
  last: LastEnsemble,
  stored: LastEnsemble | undefined,
): Promise<void> => {
  if (stored !== undefined && renderEnsemble(stored) === renderEnsemble(last)) return
  await writeChecked(directory, LAST_ENSEMBLE, renderEnsemble(last))
}

/** Returns the stored membership, or undefined if there is none. Rejects if the file is corrupt. */
export const recoverLastEnsemble = (directory: DataDirectory): Promise<LastEnsemble | undefined> =>
  recoverParsed(directory, LAST_ENSEMBLE, parseEnsemble)

// --- The record that the history is incomplete (RECV-15). It outlives the damaged files.

/** A loss that damaged files reveal. */
export type RecordedLoss = Exclude<Loss, { readonly kind: 'Empty' }>

/** Durably records the loss. */
export const writeLoss = (directory: DataDirectory, loss: RecordedLoss): Promise<void> =>
  writeChecked(directory, INCOMPLETE, loss.kind === 'Bounded' ? Zxids.toHex(loss.upTo) : 'unknown')

/** Returns the recorded loss, or undefined if there is none. A corrupt record stands for a loss of unknown size. */
export const recoverLoss = async (directory: DataDirectory): Promise<RecordedLoss | undefined> => {
  const content = await recoverFile(directory, INCOMPLETE)
  if (content === undefined) return undefined
  const upTo = Zxids.parse(readChecked(content) ?? '')
  return upTo === undefined ? { kind: 'Unknown' } : { kind: 'Bounded', upTo }
}

// --- The committed zxid (RECV-10). Recovery uses it to apply records early and to detect missing log files.

/**
 * Replaces the `committedZxid` file. An older value is still true, so it is not fsynced. The caller must have written the log
 * record first, and must delete the file before it truncates or replaces the history.
 */
export const writeCommittedZxid = ({ fileSystem, dataDirectory }: DataDirectory, zxid: Zxid): Promise<void> => {
  // Two identical lines make truncation and corruption detectable.
  const line = `${Zxids.toBigInt(zxid).toString(16).padStart(16, '0')}\n`
  return replaceFile(fileSystem, dataDirectory, COMMITTED_ZXID, Buffer.from(line + line), { isDurable: false })
}

/** Returns the recorded zxid, or ZERO if the file is missing or a crash has torn it. Rejects if it is corrupt. */
export const recoverCommittedZxid = async (directory: DataDirectory): Promise<Zxid> => {
  const text = (await recoverFile(directory, COMMITTED_ZXID))?.toString() ?? ''
  const digits = /^([0-9a-f]{16})\n\1\n$/.exec(text)?.[1]
  if (digits !== undefined) return Zxids.fromBigInt(BigInt(`0x${digits}`))
  // A crash leaves a prefix of the two lines, which zeros may follow.
  if (/^(?:[0-9a-f]{16}\n)?[0-9a-f]{0,16}\0*$/.test(text)) return Zxids.ZERO
  const location = path.join(directory.dataDirectory, COMMITTED_ZXID)
  throw new StorageFailure({ kind: 'CorruptFile', path: location, reason: 'its two lines differ' })
}
