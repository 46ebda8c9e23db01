/**
 * Discards parts of a running server's history: it truncates, installs the leader's snapshot, repairs lost files and
 * purges. The steps on the disk are in history/cleaning.ts.
 *
 * Invariants:
 * - Each change is a barrier, and checks the lock before it deletes a log or a snapshot.
 * - No open log and no pending snapshot continues a discarded history.
 * - A truncation removes no recorded commit. A snapshot that lacks one keeps the old files aside (RECV-15.3).
 */
import type { Durable, Token } from '../../core/effect.js'
import type { Entry } from '../../core/message.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { assert } from '../../host/runtime/assert.js'
import type { Database } from '../../service/database.js'
import type { Transaction } from '../../service/transaction.js'
import type { SnapshotCopy } from '../../wire/quorum.js'
import { StorageFailure, toStorageError } from '../error.js'
import type { NamedFile } from '../files/names.js'
import {
  type Disposal,
  disposalOf,
  hasLostNewHistory,
  installSnapshot,
  logReplacement,
  logTruncation,
  purge,
  truncateHistory,
} from '../history/cleaning.js'
import type { Recovered } from '../recovery/recovery-plan.js'
import { NO_SNAPSHOT } from '../recovery/verified-history.js'
import { IncomingSnapshot, type SnapshotSource } from '../snapshots/incoming-snapshot.js'
import { isDamaged } from '../superblock/superblock.js'
import type { EpochWriter } from './epoch-writer.js'
import { checkStillHeld, type Shared } from './shared.js'
import type { Snapshotter } from './snapshotter.js'

type Entries = readonly Entry<Transaction>[]

export class HistoryWriter {
  /** True until a request replaces the logs and snapshots that recovery has not used (RECV-15). */
  hasDamagedFiles: boolean
  /** A committed zxid at which the history starts. The superblock may not have recorded one yet. */
  private base: Zxid
  /** The leader's snapshot, from its first byte until `requestInstall` takes it. */
  private incoming: IncomingSnapshot | undefined
  /** The snapshots that recovery could not load. */
  private readonly unusable: readonly NamedFile[]

  constructor(
    private readonly shared: Shared,
    private readonly snapshotter: Snapshotter,
    private readonly epochs: Pick<EpochWriter, 'lostCopy' | 'rewrite'>,
    recovered: Recovered,
  ) {
    this.hasDamagedFiles = isDamaged(recovered.superblock)
    this.base = recovered.durable.base
    this.unusable = recovered.unusable
  }

  // --- Requests, which enqueue their work

  /** Sets damaged files aside before the first change to the empty history that the server has started with. */
  replaceDamagedFiles(request: Durable<Transaction>['kind']): void {
    if (!this.hasDamagedFiles || request === 'AcceptedEpoch') return
    this.hasDamagedFiles = false
    // A snapshot from the leader replaces the files by itself.
    if (request !== 'Snapshot') this.shared.queue.enqueue(() => this.install(Zxids.ZERO, NO_SNAPSHOT.database, []))
  }

  /** Starts to store the bytes of the leader's snapshot in a temporary file. */
  receiveSnapshot(zxid: Zxid, source: SnapshotSource): SnapshotCopy {
    const { directories, lock, queue } = this.shared
    this.discardIncoming()
    const incoming = (this.incoming = new IncomingSnapshot(directories, zxid, source))
    queue.enqueue(() => this.snapshotter.postpone())
    // An earlier transfer may have had the same file name. Its rename or deletion is ahead in the queue.
    queue.enqueue(() => checkStillHeld(lock).then(() => incoming.start()))
    return incoming
  }

  /** Deletes the leader's snapshot, unless `requestInstall` has taken it. */
  discardIncoming(): void {
    const { incoming } = this
    if (incoming === undefined) return
    this.incoming = undefined
    incoming.cancel()
    this.shared.queue.enqueue(() => incoming.remove())
  }

  /** Requests that a snapshot and the entries after it replace the history. Reuses the leader's bytes if it has them. */
  requestInstall(token: Token, zxid: Zxid, database: Database | undefined, entries: Entries): void {
    const snapshot = database && (this.takeIncoming(database) ?? database)
    this.shared.queue.request(token, () => {
      if (snapshot !== undefined) return this.install(zxid, snapshot, entries)
      throw new StorageFailure({ kind: 'Misused', reason: 'a Snapshot request has no snapshot data to install' })
    })
  }

  /** Returns the leader's snapshot if its content is `database`. The caller then owns its file. */
  private takeIncoming(database: Database): IncomingSnapshot | undefined {
    const { incoming } = this
    if (incoming?.database !== database) return undefined
    this.incoming = undefined
    return incoming
  }

  // --- Barriers, which only the queue may run

  /** Truncates the history after `zxid`. Rejects if that would remove a committed transaction (SYNC-9). */
  async truncate(zxid: Zxid): Promise<void> {
    const { directories, queue, superblock } = this.shared
    const { committed } = superblock.content
    if (Zxids.isBefore(zxid, committed))
      throw new StorageFailure({ kind: 'CannotTruncate', zxid, reason: `${Zxids.show(committed)} is committed` })
    await this.prepareToDiscard()
    if (Zxids.isBefore(zxid, superblock.content.adopted ?? zxid)) await superblock.update({ adopted: zxid })
    logTruncation(directories, queue.end, zxid)
    await truncateHistory(directories, zxid)
    this.assertDetached()
    queue.continueAfter(zxid)
  }

  /**
   * Checks that the files which recovery needs still exist, and otherwise writes them again (RECV-14).
   * @param database a committed state
   * @param entries the entries that follow it in the history
   */
  async repairLostFiles(database: Database, entries: Entries): Promise<void> {
    const { directories, inventory, lock, watch } = this.shared
    const found = await watch.track('check the files', directories.directory, inventory.findLost())
    const lost = found.concat(this.epochs.lostCopy ?? [])
    if (lost.length === 0) return
    const text = `another program has deleted, replaced or shortened ${lost.join(', ')}`
    if (lock.unsupported?.[0] !== undefined) throw new StorageFailure({ kind: 'FilesLost', reason: text })
    directories.log('error', `${text}. Writes wait until the history is saved again`, 'storage.lost')
    await this.rewrite(database, entries)
  }

  /** Deletes the files that the `retain` newest snapshots do not need. */
  async purge(retain: number): Promise<void> {
    const { directories, lock, statistics, superblock } = this.shared
    await checkStillHeld(lock)
    if (!isDamaged(superblock.content)) await purge(directories, retain, this.unusable)
    // An error here only leaves the size metrics stale.
    await statistics.measureDirectories(directories).catch(() => undefined)
  }

  /** Replaces the history with the leader's snapshot. Keeps the old files unless they are known to be redundant. */
  private async install(zxid: Zxid, snapshot: Database | IncomingSnapshot, entries: Entries): Promise<void> {
    const { directories, queue, superblock } = this.shared
    const { end } = queue
    const wasDamaged = isDamaged(superblock.content)
    const committed = Zxids.max(superblock.content.committed, this.base)
    const disposal = wasDamaged ? 'Keep' : disposalOf(committed, zxid, entries)
    await this.prepareToDiscard()
    // After a crash, the recorded loss tells recovery to keep the files.
    if (disposal === 'Keep' && !wasDamaged) await superblock.update({ standing: 'Damaged' })
    // The leader's tree may differ from the recorded one, and a snapshot of Apache ZooKeeper may be fuzzy.
    await Promise.all([superblock.update({ adopted: undefined, digest: undefined }), superblock.allowSnapshot(zxid)])
    await this.replaceHistory(zxid, snapshot, entries, disposal)
    if (disposal === 'Keep' && Zxids.isAfter(superblock.content.committed, zxid))
      await superblock.update({ committed: zxid })
    await superblock.update({ differsAt: undefined })
    this.snapshotter.onInstalled()
    this.base = zxid
    queue.continueAfter(entries.at(-1)?.zxid ?? zxid)
    logReplacement(directories, end, zxid, queue.end)
  }

  /** Writes the whole durable state again, and keeps the remaining files aside. Rejects if the lock is lost too. */
  private async rewrite(database: Database, entries: Entries): Promise<void> {
    const { directories, queue, superblock } = this.shared
    const zxid = database.lastProcessed
    assert(Zxids.equals(entries.at(-1)?.zxid ?? zxid, queue.end), 'memory has the whole history')
    await this.prepareToDiscard()
    for (const each of [directories.dataDirectory, directories.directory])
      await directories.fileSystem.makeDirectory(each)
    // The superblock comes first, so that recovery detects an interrupted repair.
    await superblock.rewrite()
    await superblock.allowSnapshot(zxid)
    await this.epochs.rewrite()
    await this.replaceHistory(zxid, database, entries, 'Keep')
  }

  /** Installs the history. If a new file disappears meanwhile, records the loss, because the rest may look complete. */
  private async replaceHistory(
    zxid: Zxid,
    snapshot: Database | IncomingSnapshot,
    entries: Entries,
    disposal: Disposal,
  ): Promise<void> {
    const { directories, inventory, superblock } = this.shared
    inventory.forgetHistory()
    try {
      await installSnapshot(directories, zxid, snapshot, entries, disposal)
    } catch (thrown) {
      if (hasLostNewHistory(toStorageError(thrown)) && !isDamaged(superblock.content))
        await superblock.update({ standing: 'Damaged' })
      throw thrown
    }
    this.assertDetached()
  }

  /** Closes everything that refers to the end of the history, before that end is discarded. */
  private async prepareToDiscard(): Promise<void> {
    this.snapshotter.cancel()
    await checkStillHeld(this.shared.lock)
    await this.shared.writer.roll()
  }

  private assertDetached(): void {
    assert(
      !this.shared.writer.isOpen && !this.snapshotter.isPending,
      'no log or snapshot continues a discarded history',
    )
  }
}
