/** Helpers for storage tests: sample transactions, awaitable writes and comparable recovery results. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { Durable } from '../../../src/core/effect.js'
import type { Entry } from '../../../src/core/message.js'
import { toArray } from '../../../src/core/sequence.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { CommittedState } from '../../../src/server/effect.js'
import type { Database } from '../../../src/service/database.js'
import * as Databases from '../../../src/service/database.js'
import { crc32OfText } from '../../../src/service/digest.js'
import { itemsOf } from '../../../src/service/snapshot.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { Limits } from '../../../src/configuration/limits.js'
import type { Listed } from '../../../src/configuration/membership.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import type { StorageError } from '../../../src/storage/error.js'
import { StorageFailure, toStorageError } from '../../../src/storage/error.js'
import type { FileSystem } from '../../../src/host/file-system.js'
import type { SnapshotSource } from '../../../src/storage/snapshots/incoming-snapshot.js'
import type { Lock } from '../../../src/host/lock.js'
import type { StorageOptions } from '../../../src/storage/storage.js'
import type { OpenedStorage, StorageHost } from '../../../src/storage/open.js'
import { openStorage } from '../../../src/storage/open.js'
import {
  BLANK,
  decodeSuperblock,
  encodeSuperblock,
  type Superblock,
} from '../../../src/storage/superblock/superblock.js'
import type { SnapshotCopy } from '../../../src/wire/quorum.js'
import { encodeSnapshot } from '../../../src/wire/snapshot.js'
import { encodeTransaction } from '../../../src/wire/transaction.js'

/** Creates a record with `size` data bytes. `tag` distinguishes records that have the same zxid. */
export const entry = (epoch: number, counter: number, size = 20, tag = 0): Entry<Transaction> => {
  const zxid = Zxids.zxid(epoch, counter)
  const data = new Uint8Array(size).fill(1 + (counter % 255))
  const fields = {
    sessionId: 0x100n,
    cxid: tag,
    timeMs: 1_700_000_000_000 + counter,
    record: { type: 'setData', path: '/node', data, version: counter },
    digest: undefined,
  } as const
  return { zxid, transaction: { ...fields, bytes: encodeTransaction(zxid, fields) } }
}

/** Returns the record with the digest that the tree should have after it. */
export const withDigest = ({ zxid, transaction }: Entry<Transaction>, digest: bigint): Entry<Transaction> => ({
  zxid,
  transaction: { ...transaction, digest, bytes: encodeTransaction(zxid, { ...transaction, digest }) },
})

export const entries = (epoch: number, from: number, to: number, size = 20, tag = 0): readonly Entry<Transaction>[] =>
  Array.from({ length: to - from + 1 }, (_, index) => entry(epoch, from + index, size, tag))

export const databaseAt = (zxid: Zxid): Database => Databases.withLastProcessed(Databases.empty, zxid)

/** Returns what a server records that has committed its whole history, up to `zxid`. */
export const committedAt = (zxid: Zxid): CommittedState => ({
  database: databaseAt(zxid),
  unapplied: [],
  occasion: 'Periodic',
  floors: new Map(),
})

/** Creates a majority-quorum configuration with all voters on one host. */
export const configurationOf = (version: Zxid, ids: readonly ServerId[]): Configuration => ({
  version,
  members: ids.map((id) => ({
    id,
    role: 'participant',
    host: 'host',
    quorumPort: 2000 + id,
    electionPort: 3000 + id,
  })),
  quorums: { kind: 'Majority', voters: ids },
})

/** Returns a superblock with a valid checksum and any content. */
export const withChecksum = (text: string): Buffer => Buffer.from(`#${crc32OfText(text).toString(16)}\n${text}\n`)

/** Returns a valid superblock with other values. */
export const changeSuperblock = (bytes: Uint8Array, change: Partial<Superblock>): Buffer =>
  encodeSuperblock({ ...(decodeSuperblock(bytes) ?? BLANK), ...change })

/** Formats an entry as `1:7`, or as `1:7#2` if it has a tag. */
export const nameOf = ({ zxid, transaction }: Entry<Transaction>): string =>
  transaction.cxid === 0 ? Zxids.show(zxid) : `${Zxids.show(zxid)}#${transaction.cxid}`

/** Returns the settings of server 1 among these voters. */
export const listing = (ids: readonly ServerId[] = [1, 2, 3], changes: Partial<Listed> = {}): Listed => ({
  self: 1,
  ensemble: configurationOf(Zxids.ZERO, ids),
  ensembleId: undefined,
  reconfigEnabled: false,
  standalone: false,
  ...changes,
})

export const defaultOptions: StorageOptions = {
  listed: undefined,
  dataDir: '/data',
  dataLogDir: '/data',
  preAllocSizeKiB: 8,
  snapRetainCount: 3,
  purgeIntervalMs: 0,
  forceSync: true,
  autocreate: true,
  decidesAlone: false,
  log: () => undefined,
}

/** Returns the path of a file in the directory of `defaultOptions`. */
export const at = (name: string): string => `/data/version-2/${name}`

export type LoggedLine = Readonly<Parameters<StorageOptions['log']>>

export interface Opened extends OpenedStorage {
  /** The tokens reported as durable, in order. */
  readonly persisted: readonly number[]
  readonly failure: () => StorageError | undefined
  /** Persists and waits; rejects with the StorageFailure when storage fails. */
  readonly persist: (durable: Durable<Transaction>, snapshot?: Database) => Promise<void>
  readonly append: (list: readonly Entry<Transaction>[]) => Promise<void>
  readonly names: () => readonly string[]
}

export const watch = (): {
  readonly on: { readonly persisted: (token: number) => void; readonly failed: (error: StorageError) => void }
  readonly bind: (opened: OpenedStorage) => Opened
} => {
  const persisted: number[] = []
  const waiters: { readonly token: number; readonly resolve: () => void; readonly reject: (error: Error) => void }[] =
    []
  let failure: StorageError | undefined
  let token = 0
  return {
    on: {
      persisted: (reported) => {
        persisted.push(reported)
        while (waiters[0] !== undefined && waiters[0].token <= reported) waiters.shift()?.resolve()
      },
      failed: (error) => {
        failure = error
        for (const waiter of waiters.splice(0)) waiter.reject(new StorageFailure(error))
      },
    },
    bind: ({ storage, recovered }) => {
      const persist = (durable: Durable<Transaction>, snapshot?: Database): Promise<void> => {
        token += 1
        const mine = token
        if (failure !== undefined) return Promise.reject(new StorageFailure(failure))
        const result = new Promise<void>((resolve, reject) => void waiters.push({ token: mine, resolve, reject }))
        storage.persist(mine, durable, snapshot)
        return result
      }
      return {
        storage,
        recovered,
        persisted,
        failure: () => failure,
        persist,
        append: (list) => persist({ kind: 'Append', entries: list }),
        names: () => toArray(recovered.durable.entries).map(nameOf),
      }
    },
  }
}

export const NO_LOCK: Lock = { check: () => Promise.resolve(), release: () => Promise.resolve() }

/** Opens storage without a lock. Rejects with a StorageFailure. */
export const open = (
  fileSystem: FileSystem,
  options: Partial<StorageOptions> = {},
  overrides: Partial<Limits> = {},
): Promise<Opened> => {
  const limits = { ...nodeHost.limits, ...overrides }
  return openOn({ ...nodeHost, limits, files: fileSystem, lock: () => Promise.resolve(NO_LOCK) }, options)
}

/** Opens storage with this lock. Rejects with a StorageFailure. */
export const openWithLock = (files: FileSystem, lock: Lock, options: Partial<StorageOptions> = {}): Promise<Opened> =>
  openOn({ ...nodeHost, files, lock: () => Promise.resolve(lock) }, options)

/** Opens storage with the files and the lock of a host. Rejects with a StorageFailure. */
export const openOn = async (host: StorageHost, options: Partial<StorageOptions>): Promise<Opened> => {
  const { on, bind } = watch()
  const opened = await openStorage(host, { ...defaultOptions, ...options }, on)
  if (isLeft(opened)) throw new StorageFailure(opened.left)
  return bind(opened.right)
}

/** Saves the empty tree as a snapshot, and waits until that has succeeded or failed. */
export const saveSnapshot = async ({ append, storage }: Opened, zxid: Zxid): Promise<void> => {
  const attempts = (): number => storage.statistics.snapshots + storage.statistics.failedSnapshots
  const before = attempts()
  storage.saveSnapshot(zxid, databaseAt(zxid))
  while (attempts() === before) await append([])
}

/** Starts the transfer of a snapshot from the leader and delivers its whole body, but does not end it. */
export const receive = (
  { storage }: Opened,
  database: Database,
  source: SnapshotSource = { pause: () => undefined, resume: () => undefined },
): SnapshotCopy => {
  const copy = storage.receiveSnapshot(database.lastProcessed, source)
  for (const chunk of encodeSnapshot(itemsOf(database))) copy.write(chunk)
  return copy
}

/** Returns the StorageError that the promise rejects with, or undefined if it resolves. */
export const errorOf = (promise: Promise<unknown>): Promise<StorageError | undefined> =>
  promise.then(
    () => undefined,
    (thrown: unknown) => toStorageError(thrown),
  )

/** Returns a copy in which one bit is inverted. */
export const flipped = (bytes: Uint8Array, bit: number): Uint8Array => {
  const result = Uint8Array.from(bytes)
  result[bit >> 3] = (result[bit >> 3] ?? 0) ^ (1 << (bit & 7))
  return result
}
