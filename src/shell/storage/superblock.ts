/**
 * The one record that this implementation adds to a data directory (RECV-10). It is authoritative: recovery checks
 * ZooKeeper's files against it. It has a checksum and is replaced atomically and durably, so no crash can explain an
 * invalid one. ZooKeeper ignores it.
 */
import * as path from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import type { Configuration, ServerId } from '../../core/configuration.js'
import type { Loss } from '../../core/effect.js'
import { newest } from '../../core/known-configurations.js'
import type { Epoch, Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { configurationFrom, MAX_TEXT_LENGTH, renderConfigurationText } from '../../service/configuration/text.js'
import { crc32OfText } from '../../service/digest.js'
import type { Host } from '../host.js'
import { assert } from '../runtime/assert.js'
import { isDamage } from './error.js'
import { type DataDirectory, replaceFile, temporaryOf, withFile } from './file-operations.js'
import { SUPERBLOCK } from './names.js'

/** The ensemble that the data belongs to. */
export type Identity =
  /** No valid superblock covers the history, other software has continued it, or `zab restore` has created it. */
  | { readonly kind: 'Imported' }
  /** The directory was empty, or a leader without an id has confirmed its history. */
  | { readonly kind: 'Unnamed' }
  /** `isSettled` is true once every voter has stored the id. */
  | { readonly kind: 'Named'; readonly id: string; readonly isSettled: boolean }

/** A loss that damaged files reveal. */
export type RecordedLoss = Exclude<Loss, { readonly kind: 'Empty' }>

export interface Superblock {
  /** The server that last used the directory. Undefined until one has. */
  readonly server?: ServerId | undefined
  readonly identity: Identity
  readonly acceptedEpoch: Epoch
  readonly currentEpoch: Epoch
  /** A zxid that is committed, and was durable in this directory. */
  readonly committed: Zxid
  /** The digest of the tree at `committed`, in hexadecimal. It ties the logs and snapshots to this record. */
  readonly digest?: string | undefined
  /** No snapshot that this server has written is later. */
  readonly snapshotLimit?: Zxid | undefined
  /** The members that the server last ran with or saw committed. Version zero means that they come from zoo.cfg. */
  readonly configuration?: Configuration | undefined
  /** True if the server last ran standalone, or was forced to run alone. */
  readonly isAlone: boolean
  /** Set from the discovery of damage until its repair (RECV-15). It outlives the damaged files. */
  readonly loss?: RecordedLoss | undefined
  /** True if the history may be wrong although its files are valid. It ends together with `loss`. */
  readonly isSuspect: boolean
  /** The transaction at which the tree differed from the leader's digest. Recovery then tolerates a mismatch (SM-5). */
  readonly differsAt?: Zxid | undefined
}

/** The content for a directory of which nothing is known. */
export const BLANK: Superblock = {
  identity: { kind: 'Imported' },
  acceptedEpoch: 0,
  currentEpoch: 0,
  committed: Zxids.ZERO,
  isAlone: false,
  isSuspect: false,
}

// --- Format: a line with a CRC-32, followed by JSON
// A later release may only add optional fields. After a downgrade, any other change would count as damage.

const zxid = t.strict({ epoch: t.number, counter: t.number })

const fields = t.intersection([
  t.type({
    identity: t.union([
      t.type({ kind: t.literal('Imported') }),
      t.type({ kind: t.literal('Unnamed') }),
      t.type({ kind: t.literal('Named'), id: t.string, isSettled: t.boolean }),
    ]),
    acceptedEpoch: t.number,
    currentEpoch: t.number,
    committed: zxid,
    isAlone: t.boolean,
    isSuspect: t.boolean,
  }),
  t.partial({
    server: t.number,
    configuration: t.array(t.string),
    loss: t.union([t.type({ kind: t.literal('Unknown') }), t.type({ kind: t.literal('Bounded'), upTo: zxid })]),
    differsAt: zxid,
    digest: t.string,
    snapshotLimit: zxid,
  }),
])

const withChecksum = (text: string): string => `#${crc32OfText(text).toString(16)}\n${text}\n`

/** Returns the text after the checksum, or undefined if they do not match. */
const withoutChecksum = (whole: string): string | undefined => {
  const text = whole.slice(whole.indexOf('\n') + 1, -1)
  return withChecksum(text) === whole ? text : undefined
}

/** Returns the content of the file. */
export const encodeSuperblock = ({ configuration, ...rest }: Superblock): Buffer => {
  const lines = configuration && renderConfigurationText(configuration).split('\n')
  return Buffer.from(withChecksum(JSON.stringify({ ...rest, configuration: lines }, undefined, 2)))
}

/** Returns undefined if the bytes are not a valid superblock. */
export const decodeSuperblock = (bytes: Uint8Array): Superblock | undefined => {
  const decoded = fields.decode(parseJson(withoutChecksum(Buffer.from(bytes).toString()) ?? ''))
  if (isLeft(decoded)) return undefined
  const { configuration: lines, ...rest } = decoded.right
  if (lines === undefined) return rest
  const configuration = configurationFrom(lines.join('\n'))
  return configuration && { ...rest, configuration }
}

const parseJson = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

// --- Reading

/** UTF-8 needs at most three bytes per UTF-16 code unit, so a larger file exceeds the limit on configurations. */
const MAX_FILE_BYTES = 4 * MAX_TEXT_LENGTH

/**
 * Reads a small file and makes it durable, because its content may exist only in the page cache (RECV-12). Returns
 * undefined if the file does not exist, and no bytes if the disk cannot return them.
 */
export const recoverFile = async (directory: DataDirectory, name: string): Promise<Buffer | undefined> => {
  const { fileSystem, dataDirectory } = directory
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
    return Buffer.alloc(0)
  })
}

export interface FoundSuperblock {
  readonly state: 'valid' | 'invalid' | 'missing'
  /** Unless the file is valid, the epochs are unknown, and the other fields come from `OLD_FILES` or `BLANK`. */
  readonly content: Superblock
}

/** Reads the superblock of a directory. Rejects only on an I/O error that needs an operator. */
export const recoverSuperblock = async (directory: DataDirectory): Promise<FoundSuperblock> => {
  const bytes = await recoverFile(directory, SUPERBLOCK)
  if (bytes === undefined) return { state: 'missing', content: await importOldFiles(directory) }
  const content = decodeSuperblock(bytes)
  return content === undefined ? { state: 'invalid', content: BLANK } : { state: 'valid', content }
}

/** The files in which earlier versions stored this content. Recovery deletes them once the superblock is durable. */
export const OLD_FILES = [
  'committedConfiguration',
  'lastEnsemble',
  'committedZxid',
  'incomplete',
  'dataDiffers',
  'epochs',
]

/** Reads `OLD_FILES`, some of which had no checksum. A corrupt record of a loss stands for a loss of unknown size. */
const importOldFiles = async (directory: DataDirectory): Promise<Superblock> => {
  const texts: (string | undefined)[] = []
  const names = await directory.fileSystem.list(directory.dataDirectory)
  for (const name of OLD_FILES) {
    const whole = names.includes(name) ? (await recoverFile(directory, name))?.toString() : undefined
    texts.push(whole?.startsWith('#') === true ? (withoutChecksum(whole) ?? '') : whole?.trim())
  }
  const [agreed = '', last = '', committed = '', incomplete, differs = ''] = texts
  const upTo = Zxids.parse(incomplete ?? '')
  const loss: RecordedLoss = upTo === undefined ? { kind: 'Unknown' } : { kind: 'Bounded', upTo }
  return {
    ...BLANK,
    committed: Zxids.fromBigInt(BigInt(`0x${/^([0-9a-f]{16})\n\1$/.exec(committed)?.[1] ?? 0}`)),
    configuration: newest(configurationFrom(agreed), configurationFrom(last)),
    isAlone: last === 'alone',
    loss: incomplete === undefined ? undefined : loss,
    differsAt: Zxids.parse(differs),
  }
}

// --- Writing

/** Writes the superblock, one replacement at a time. */
export class SuperblockWriter {
  /** Resolves when all requested writes have succeeded or failed. */
  idle: Promise<unknown> = Promise.resolve()
  /** The content of the last successful write, or the initial content. */
  durable: Superblock
  /** The content of the file, if it is known. */
  private written: Buffer | undefined
  private isWriting = false

  /** @param content includes every requested change. `isStored` is true if the file already has it. */
  constructor(
    private readonly directory: DataDirectory & { readonly host?: Pick<Host, 'hasExpensiveAssertions'> },
    public content: Superblock,
    isStored: boolean,
  ) {
    this.durable = content
    if (isStored) this.written = encodeSuperblock(content)
  }

  /** Resolves when the change is durable. Writes nothing if the file already has the result. */
  update(change: Partial<Superblock>): Promise<void> {
    const before = this.content
    this.content = { ...before, ...change }
    const { committed, loss } = this.content
    assert(loss !== undefined || !Zxids.isBefore(committed, before.committed), 'only a loss lowers the committed zxid')
    const done = this.idle.then(() => this.write())
    this.idle = done.catch(() => undefined)
    return done
  }

  /** Resolves when a snapshot with this zxid may become visible. */
  allowSnapshot(zxid: Zxid): Promise<void> {
    return this.update({ snapshotLimit: Zxids.max(zxid, this.content.snapshotLimit ?? zxid) })
  }

  private async write(): Promise<void> {
    const { content } = this
    const { dataDirectory, fileSystem, host } = this.directory
    const bytes = encodeSuperblock(content)
    assert(!this.isWriting, 'one write of the superblock runs at a time')
    if (this.written?.equals(bytes) === true) return
    if (host?.hasExpensiveAssertions === true)
      assert(decodeSuperblock(bytes) !== undefined, 'recovery can read the superblock')
    this.written = undefined
    this.isWriting = true
    await replaceFile(fileSystem, dataDirectory, SUPERBLOCK, bytes).finally(() => (this.isWriting = false))
    this.written = bytes
    this.durable = content
  }
}
