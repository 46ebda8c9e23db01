/** Runs the production storage alone on a disk, keeps track of its promises, and injects a fault at any operation. */
import { basename } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Durable, Token } from '../../../../src/core/effect.js'
import type { FileSystem } from '../../../../src/host/file-system.js'
import type { LogEvent } from '../../../../src/server/log-event.js'
import type { Database } from '../../../../src/service/database.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import { showStorageError, type StorageError, StorageFailure } from '../../../../src/storage/error.js'
import { deliverCommitted } from '../../../../src/storage/recovery/recovery.js'
import { openStorage, type StorageHost } from '../../../../src/storage/open.js'
import type { Storage } from '../../../../src/storage/storage.js'
import type { Random } from '../../../world/random.js'
import type { SimulatedDisk } from '../../system/disk.js'
import type { EventLoop } from '../../system/event-loop.js'
import { COMPRESSORS } from '../../system/machine.js'
import type { Logs } from '../contract/logs.js'
import { afterWrite, latest, type PromisedDisk, type Recovered } from '../contract/promised-disk.js'
import type { Settings } from './setup.js'

/** Injects a bug below storage. */
export type StoragePatch = (host: StorageHost) => StorageHost

/** What all processes of a solo run share. */
export interface Bench {
  readonly loop: EventLoop
  readonly random: Random
  readonly logs: Logs
  readonly patch: StoragePatch
  /** Adds a step to those that a violation shows. */
  readonly note: (step: string) => void
  /** Ends the solo run with a violation. `what` continues the word "storage". */
  readonly fail: (clause: string, what: string) => never
}

export interface Started extends Recovered {
  readonly storage: Storage
}

/** Storage counts as idle after this time without a disk operation. No delay of an operation is as long. */
const IDLE_MS = 10

export class StorageProcess {
  /** The events that storage has logged. */
  readonly events = new Set<LogEvent>()
  failure: StorageError | undefined
  /** Precedes each disk operation, and returns true if it must fail. */
  fault: ((operation: string) => boolean) | undefined
  /** While this is true, another process can see the first part of a write. */
  splitsWrites = false
  operations = 0
  openFiles = 0
  /** The error of the next attempt to take or to check the lock. */
  lockError: StorageError | undefined
  private token: Token = 0

  constructor(
    private readonly bench: Bench,
    readonly disk: SimulatedDisk,
    public promised: PromisedDisk,
  ) {}

  /** Returns the state with which a server would start, or the error with which it would exit. */
  async start(settings: Settings): Promise<Started | string> {
    const host = this.bench.patch({
      files: this.files(),
      lock: () => this.useLock().then(() => ({ check: () => this.useLock(), release: () => Promise.resolve() })),
      compressors: COMPRESSORS,
      hasExpensiveAssertions: true,
      limits: settings.limits,
    })
    const opened = await openStorage(
      host,
      { ...settings, log: (_level, _text, event) => void this.events.add(event) },
      { persisted: (token) => this.complete(token), failed: (error) => void (this.failure = error) },
    )
    if (isLeft(opened)) return showStorageError(opened.left)
    const { recovered, storage } = opened.right
    const state = await deliverCommitted(recovered, host.limits)
    const { delivered = 0 } = state.durable
    if (delivered > settings.limits.replayRecords)
      this.bench.fail('RECV-10', `keeps ${delivered} committed records in memory`)
    return { ...state, storage }
  }

  persist(storage: Storage, write: Durable<Transaction>, snapshot?: Database): void {
    const { promised } = this
    const disk = afterWrite(this.bench.logs, latest(promised), write)
    if (disk === undefined) throw new Error(`the solo run contradicts its own log (${write.kind})`)
    const token = (this.token += 1)
    this.promised = { ...promised, unsynced: [...promised.unsynced, { token, write, disk }] }
    storage.persist(token, write, snapshot)
  }

  /** Waits until storage has stopped using the disk, even in the background. */
  async idle(): Promise<void> {
    for (let before = -1; before !== this.operations;) {
      before = this.operations
      await this.bench.loop.sleep(IDLE_MS)
    }
  }

  private complete(token: Token): void {
    const { unsynced } = this.promised
    const durable = unsynced.find((each) => each.token === token)?.disk
    if (durable !== undefined) this.promised = { durable, unsynced: unsynced.filter((each) => each.token > token) }
  }

  private useLock(): Promise<void> {
    const error = this.lockError
    if (error?.kind === 'Io') this.lockError = undefined
    return error === undefined ? Promise.resolve() : Promise.reject(new StorageFailure(error))
  }

  /** Some operations are slow, so that those in the background overtake each other. */
  private async perform<A>(operation: string, path: string, act: () => Promise<A>): Promise<A> {
    const { loop, random } = this.bench
    if (random.below(16) === 0) await loop.sleep(0.1)
    this.operations += 1
    const isRefused = this.fault?.(`${operation} ${basename(path)}`) === true
    return isRefused ? act().finally(this.disk.refuse(operation, path, 'ENOSPC')) : act()
  }

  private files(): FileSystem {
    const { disk } = this
    const open: FileSystem['open'] = async (path, mode) => {
      const file = await this.perform('open', path, () => disk.open(path, mode === 'createDurable' ? 'create' : mode))
      this.openFiles += 1
      return {
        ...file,
        write: async (...request) => {
          if (this.splitsWrites) {
            const [source, length, position] = request
            this.operations += 1
            await file.write(source, this.bench.random.below(length + 1), position)
            await this.bench.loop.sleep(IDLE_MS / 2)
          }
          await this.perform('write', path, () => file.write(...request))
          if (mode === 'createDurable') await this.perform('sync', path, file.syncLastWrite)
        },
        truncate: (size) => this.perform('truncate', path, () => file.truncate(size)),
        sync: () => this.perform('sync', path, file.beginSync()),
        close: () => Promise.resolve(void (this.openFiles -= 1)),
      }
    }
    return {
      open,
      list: disk.list,
      status: disk.status,
      makeDirectory: disk.makeDirectory,
      rename: (from, to) => this.perform('rename', from, () => disk.rename(from, to)),
      remove: (path) => this.perform('remove', path, () => disk.remove(path)),
      syncDirectory: (path) => this.perform('syncDirectory', path, disk.beginSyncDirectory(path)),
    }
  }
}
