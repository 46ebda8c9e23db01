/**
 * The one record that this implementation adds to a data directory (RECV-10). It is authoritative: recovery checks
 * ZooKeeper's files against it. It has a checksum and is replaced atomically and durably, so no crash can explain an
 * invalid one. ZooKeeper ignores it, so it is outdated after ZooKeeper has continued the history (RECV-15).
 */
import * as path from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import type { Configuration, ServerId } from '../../core/configuration.js'
import type { Epoch, Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { configurationFrom, MAX_TEXT_LENGTH, renderConfigurationText } from '../../membership/configuration-text.js'
import { crc32OfText } from '../../service/digest.js'
import { secret } from '../../service/secret.js'
import type { AutomaticSecret } from '../../service/session-key.js'
import type { Host } from '../../host/host.js'
import { assert } from '../../host/runtime/assert.js'
import type { Listed } from '../../configuration/membership.js'
import type { EpochTerms } from '../../server/packet.js'
import { annotate, annotationsOf } from '../../wire/annotations.js'
import { readJson } from '../../text/json.js'
import { Draft } from './draft.js'
import { ifDamaged } from '../error.js'
import { type DataDirectory, replaceFile, withFile } from '../files/file-operations.js'
import { DRAFT, SUPERBLOCK } from '../files/names.js'

/** What the server knows about its history. Adopting an epoch makes it `Complete`, and so does an import. */
export type Standing =
  /** The directory was empty, so the server is new or has lost everything. */
  | 'Empty'
  | 'Complete'
  /** The history may lack acknowledged writes. This record outlives the damaged files (RECV-15). */
  | 'Damaged'
  /** The history may be wrong although its files are valid (SM-5). */
  | 'Suspect'

/**
 * The values that an older release may drop. Release 0.2.0 refuses an unknown field, so they are stored as annotations of
 * `configuration`, and only with it. That release keeps them until its first write, so they may also be outdated.
 */
interface Droppable {
  /** The terms of the leases that may still be running (SESS-7.10). */
  readonly leaseTerms?: EpochTerms | undefined
  /** The last commit that each other voter has announced from its own superblock (ELEC-16.2). */
  readonly floors?: ReadonlyMap<ServerId, Zxid> | undefined
}

export interface Superblock extends Droppable {
  /** The ids in zoo.cfg at the last start. A standalone server records no server id. */
  readonly identity: { readonly ensemble?: string | undefined; readonly server?: ServerId | undefined }
  /** True once the server ignores peers without an ensemble id (RECV-16.6). */
  readonly isIdRequired?: boolean | undefined
  /** The ensemble's own session secret (SESS-10). No other file has it. */
  readonly sessionSecret?: AutomaticSecret | undefined
  readonly standing: Standing
  readonly acceptedEpoch: Epoch
  readonly currentEpoch: Epoch
  /** A zxid that is committed, and was durable in this directory. */
  readonly committed: Zxid
  /** The digest of the tree at `committed`, in hexadecimal. It ties the logs and snapshots to this record. */
  readonly digest?: string | undefined
  /** The end of the history that the server adopted its epoch with. A shorter history must not claim that epoch. */
  readonly adopted?: Zxid | undefined
  /** No snapshot that this server has written is later. */
  readonly snapshotLimit?: Zxid | undefined
  /** The members of the last adopted epoch, or later committed ones. Version zero means that they come from zoo.cfg. */
  readonly configuration?: Configuration | undefined
  /** The transaction at which the tree differed from the leader's digest. Recovery then tolerates a mismatch (SM-5). */
  readonly differsAt?: Zxid | undefined
}

/** The content for a directory of which nothing is known. */
export const BLANK: Superblock = {
  identity: {},
  standing: 'Empty',
  acceptedEpoch: 0,
  currentEpoch: 0,
  committed: Zxids.ZERO,
}

/** True if the server must not use its logs and snapshots. */
export const isDamaged = ({ standing }: Superblock): boolean => standing === 'Damaged' || standing === 'Suspect'

// --- Format: a line with a CRC-32, followed by JSON

/**
 * Raise this with any change that release 0.1.0 must not ignore, because that release drops unknown fields. Every format
 * keeps the checksum and this field.
 */
const FORMAT = 1

const zxid = t.strict({ epoch: t.number, counter: t.number })

const position = { acceptedEpoch: t.number, currentEpoch: t.number, committed: zxid }
const evidence = { configuration: t.array(t.string), differsAt: zxid, digest: t.string, snapshotLimit: zxid }
const sessionSecret = t.strict({ text: t.string, isInUse: t.boolean })

/** The layout that this release writes. Any change needs a new recording in test/formats. */
export const currentLayout = t.exact(
  t.intersection([
    t.type({
      format: t.literal(FORMAT),
      identity: t.exact(t.partial({ ensemble: t.string, server: t.number })),
      standing: t.keyof({ Empty: null, Complete: null, Damaged: null, Suspect: null }),
      ...position,
    }),
    t.partial({ adopted: zxid, isIdRequired: t.boolean, sessionSecret, ...evidence }),
  ]),
)

/** The layout before format 1. */
const unnumberedLayout = t.exact(
  t.intersection([
    t.type({
      identity: t.union([
        t.strict({ kind: t.keyof({ Imported: null, Unnamed: null }) }),
        t.exact(
          t.intersection([t.type({ kind: t.literal('Named'), id: t.string }), t.partial({ isSettled: t.boolean })]),
        ),
      ]),
      isAlone: t.boolean,
      isSuspect: t.boolean,
      ...position,
    }),
    t.partial({
      server: t.number,
      loss: t.union([t.strict({ kind: t.literal('Unknown') }), t.strict({ kind: t.literal('Bounded'), upTo: zxid })]),
      ...evidence,
    }),
  ]),
)

/**
 * Converts the unnumbered layout to format 1.
 *
 * - The ensemble's id is dropped. A leader drew it, so zoo.cfg lacks it, and the server would refuse its own data.
 * - A server that ran alone has neither an id nor members, as a standalone server has in format 1.
 * - Restored data named no server until its first start, so it belongs to `self`, the server that opens it.
 * - A bounded loss becomes a loss of unknown size, so the server waits for a repair.
 */
const migrate = (
  old: t.TypeOf<typeof unnumberedLayout>,
  self: ServerId | undefined,
): t.TypeOf<typeof currentLayout> => {
  const { configuration, identity: _identity, isAlone, isSuspect, loss, server = self, ...unchanged } = old
  const withoutLoss = old.currentEpoch === 0 ? 'Empty' : 'Complete'
  return {
    format: FORMAT,
    identity: isAlone || server === undefined ? {} : { server },
    standing: isSuspect ? 'Suspect' : loss === undefined ? withoutLoss : 'Damaged',
    ...unchanged,
    ...(!isAlone && configuration !== undefined && { configuration }),
  }
}

const withChecksum = (text: string): string => `#${crc32OfText(text).toString(16)}\n${text}\n`

/** Returns the text after the checksum, or undefined if they do not match. */
const withoutChecksum = (whole: string): string | undefined => {
  const text = whole.slice(whole.indexOf('\n') + 1, -1)
  return withChecksum(text) === whole ? text : undefined
}

/** Returns the content of the file. */
export const encodeSuperblock = (superblock: Superblock): Buffer => {
  const { configuration, floors, leaseTerms, sessionSecret: drawn, ...rest } = superblock
  const annotations = { floor: floors, lease: leaseTerms }
  const stored = {
    format: FORMAT,
    ...rest,
    configuration: configuration && annotate(annotations, renderConfigurationText(configuration)).split('\n'),
    sessionSecret: drawn && { text: drawn.value.reveal(), isInUse: drawn.isInUse },
  }
  return Buffer.from(withChecksum(JSON.stringify(stored, undefined, 2)))
}

export interface FoundSuperblock {
  /** An `unknown` file has a valid checksum, so it is not damaged. Nothing may replace it. */
  readonly state: 'valid' | 'invalid' | 'missing' | 'unknown'
  /** `BLANK`, unless the file is valid. */
  readonly content: Superblock
  /** True if the file has an earlier layout. */
  readonly isMigrated?: boolean
}

/** Classifies and decodes the content of the file. `self` is the member that opens it, if there is one. */
export const parseSuperblock = (bytes: Uint8Array, self?: ServerId): FoundSuperblock => {
  const text = withoutChecksum(Buffer.from(bytes).toString())
  if (text === undefined) return { state: 'invalid', content: BLANK }
  const old = readExactly(unnumberedLayout, text)
  const stored = old === undefined ? readExactly(currentLayout, text) : migrate(old, self)
  const content = stored && contentOf(stored)
  return content === undefined
    ? { state: 'unknown', content: BLANK }
    : { state: 'valid', content, isMigrated: old !== undefined }
}

/** Returns undefined if the bytes are not a valid superblock. */
export const decodeSuperblock = (bytes: Uint8Array): Superblock | undefined => {
  const { content, state } = parseSuperblock(bytes)
  return state === 'valid' ? content : undefined
}

/** Returns undefined if the text has another layout. That includes an unknown field, which the next write would lose. */
const readExactly = <A>(layout: t.Decoder<unknown, A>, text: string): A | undefined => {
  const decoded = readJson(layout, text)
  if (isLeft(decoded)) return undefined
  // Decoding removes unknown fields, and may reorder the others.
  return JSON.stringify(decoded.right).length === JSON.stringify(JSON.parse(text)).length ? decoded.right : undefined
}

const contentOf = (stored: t.TypeOf<typeof currentLayout>): Superblock | undefined => {
  const { configuration: lines, format: _format, sessionSecret: drawn, ...plain } = stored
  const rest = { ...plain, ...(drawn && { sessionSecret: { value: secret(drawn.text), isInUse: drawn.isInUse } }) }
  if (lines === undefined) return rest
  const text = lines.join('\n')
  const configuration = configurationFrom(text)
  const { floor: floors, lease: leaseTerms } = annotationsOf(text)
  return configuration && { ...rest, configuration, ...(leaseTerms && { leaseTerms }), ...(floors && { floors }) }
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
  if (!(await fileSystem.list(dataDirectory)).includes(name)) return undefined
  return withFile(fileSystem, location, async (file) => {
    const bytes = Buffer.alloc(Math.min(MAX_FILE_BYTES, await file.size()))
    const length = await file.read(bytes, bytes.length, 0)
    await file.sync()
    return bytes.subarray(0, length)
  }).catch(ifDamaged(Buffer.alloc(0)))
}

/** Reads the superblock of a directory. Rejects only on an I/O error that needs an operator. */
export const recoverSuperblock = async (directory: DataDirectory, listed?: Listed): Promise<FoundSuperblock> => {
  const bytes = await recoverFile(directory, SUPERBLOCK)
  if (bytes === undefined) return { state: 'missing', content: BLANK }
  return parseSuperblock(bytes, listed?.standalone === false ? listed.self : undefined)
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
  private readonly draft: Draft

  /** @param content includes every requested change. `isStored` is true if the file already has it. */
  constructor(
    private readonly directory: DataDirectory & { readonly host: Pick<Host, 'hasExpensiveAssertions'> },
    public content: Superblock,
    isStored: boolean,
  ) {
    this.durable = content
    this.draft = new Draft(directory.fileSystem, path.join(directory.dataDirectory, DRAFT))
    if (isStored) this.written = encodeSuperblock(content)
  }

  /** Resolves when the change is durable. Writes nothing if the file already has the result. */
  update(change: Partial<Superblock>): Promise<void> {
    return this.replace({ ...this.content, ...change })
  }

  /** Like `update`, but for the whole content. */
  replace(content: Superblock): Promise<void> {
    const isLowered = Zxids.isBefore(content.committed, this.content.committed)
    assert(!isLowered || isDamaged(content), 'only a loss lowers the committed zxid')
    this.content = content
    const done = this.idle.then(() => this.write())
    this.idle = done.catch(() => undefined)
    return done
  }

  /** Does half the work of a likely next `update` in the background. It changes nothing that recovery reads. */
  prepare(change: Partial<Superblock>): void {
    this.draft.write(encodeSuperblock({ ...this.content, ...change }))
  }

  /** Deletes the file that `prepare` has left. Never rejects. */
  discardDraft(): Promise<void> {
    return this.draft.discard()
  }

  /** Writes the content again, because the file may be lost. */
  async rewrite(): Promise<void> {
    await this.idle
    this.written = undefined
    await this.update({})
  }

  /** Resolves when a snapshot with this zxid may become visible. */
  allowSnapshot(zxid: Zxid): Promise<void> {
    return this.update({ snapshotLimit: Zxids.max(zxid, this.content.snapshotLimit ?? zxid) })
  }

  private async write(): Promise<void> {
    const { content } = this
    const { host } = this.directory
    const bytes = encodeSuperblock(content)
    assert(!this.isWriting, 'one write of the superblock runs at a time')
    if (this.written?.equals(bytes) === true) return
    if (host.hasExpensiveAssertions === true)
      assert(decodeSuperblock(bytes) !== undefined, 'recovery can read the superblock')
    this.written = undefined
    this.isWriting = true
    await this.store(bytes).finally(() => (this.isWriting = false))
    this.written = bytes
    this.durable = content
  }

  private async store(bytes: Buffer): Promise<void> {
    const { dataDirectory, fileSystem } = this.directory
    if (await this.draft.moveTo(path.join(dataDirectory, SUPERBLOCK), bytes))
      await fileSystem.syncDirectory(dataDirectory)
    else await replaceFile(fileSystem, dataDirectory, SUPERBLOCK, bytes)
  }
}
