/**
 * Writes snapshots of the local state in the background. A failure is logged but is not fatal.
 *
 * Invariants:
 * - At most one snapshot is queued or being written.
 * - A snapshot contains only logged transactions.
 * - It starts and becomes visible in a barrier, so neither step overlaps a change of the history.
 */
import * as path from 'node:path'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import type { Database } from '../../service/database.js'
import { assert } from '../../host/runtime/assert.js'
import { showStorageError, toStorageError } from '../error.js'
import { fileName } from '../files/names.js'
import { renameToSnapshot, writeSnapshot } from '../snapshots/snapshots.js'
import { checkStillHeld, type Shared } from './shared.js'

interface Job {
  readonly zxid: Zxid
  readonly database: Database
  readonly temporary: string
  isCancelled: boolean
}

export class Snapshotter {
  /** Resolves when the current snapshot has been written to its temporary file, or discarded. */
  written: Promise<void> = Promise.resolve()
  /** True from the decision to write a snapshot until its job exists. */
  private isStarting = false
  private job: Job | undefined
  /** A failed snapshot, and the record count at which to retry it. */
  private retry: { readonly job: Job; readonly records: number } | undefined

  /** @param isNeeded true if the files do not protect the state well, until the next snapshot */
  constructor(
    private readonly shared: Shared,
    public isNeeded: boolean,
  ) {}

  get isBusy(): boolean {
    return this.job !== undefined
  }

  /** True if a snapshot may still be published, now or by a retry. */
  get isPending(): boolean {
    return this.job?.isCancelled === false || this.retry !== undefined
  }

  /**
   * Enqueues a snapshot, unless another one is queued or being written. A skipped snapshot never joins the queue,
   * because every barrier splits a group commit.
   */
  save(zxid: Zxid, database: Database): void {
    if (this.isStarting || this.isBusy) {
      const text = `skipping snapshot ${Zxids.show(zxid)}: another snapshot is in progress`
      return this.shared.directories.log('info', text, 'snapshot.skipped')
    }
    this.isStarting = true
    this.isNeeded = false
    this.shared.queue.enqueue(() => this.start(zxid, database))
  }

  /**
   * Starts a failed snapshot again once the log has enough new records. The retry does not join the queue, because a
   * request in there may replace the history. A queued snapshot replaces the retry.
   */
  retryIfDue(): Promise<void> | undefined {
    if (this.retry === undefined || this.shared.statistics.records < this.retry.records) return undefined
    const { job } = this.retry
    this.retry = undefined
    if (this.isStarting) return undefined
    this.isStarting = true
    return this.start(job.zxid, job.database)
  }

  requireSnapshot(): void {
    this.isNeeded = true
  }

  /** Counts a snapshot that has replaced the history as the server's own. */
  onInstalled(): void {
    this.isNeeded = false
    this.shared.statistics.snapshots += 1
  }

  /**
   * Cancels a snapshot or its retry, because memory has no room for its old tree beside the current tree and the
   * leader's. If the leader's snapshot is not installed, the server writes its own when it serves again.
   */
  postpone(): void {
    this.isNeeded ||= this.isPending
    this.cancel()
  }

  /** Prevents the current snapshot from being published or retried. Called before the history changes. */
  cancel(): void {
    if (this.job !== undefined) this.job.isCancelled = true
    this.retry = undefined
  }

  /** Rolls the log, and starts to write the snapshot under a temporary name. */
  private async start(zxid: Zxid, database: Database): Promise<void> {
    const { directories, lock, queue, writer } = this.shared
    await checkStillHeld(lock)
    await writer.roll()
    assert(!Zxids.isAfter(zxid, queue.end), 'a snapshot contains only logged transactions')
    assert(!this.isBusy, 'one snapshot is written at a time')
    assert(Zxids.equals(zxid, database.lastProcessed), 'a snapshot is named after its last transaction')
    const temporary = path.join(directories.dataDirectory, fileName('saving-snapshot', zxid))
    const job = { zxid, database, temporary, isCancelled: false }
    this.job = job
    this.retry = undefined
    this.written = this.write(job).catch((thrown: unknown) => this.fail(job, thrown))
    this.isStarting = false
  }

  /** Writes the temporary file, and enqueues its rename unless the job was cancelled meanwhile. */
  private async write(job: Job): Promise<void> {
    const { directories, queue, statistics, superblock } = this.shared
    const startedMs = performance.now()
    await writeSnapshot(directories, job.temporary, job.zxid, job.database, () => job.isCancelled)
    if (job.isCancelled) return this.discard(job)
    statistics.snapshotTimes.add(performance.now() - startedMs)
    await superblock.allowSnapshot(job.zxid)
    queue.enqueue(() => this.publish(job).catch((thrown: unknown) => this.fail(job, thrown)))
  }

  /** Durably renames the snapshot, which makes it visible to recovery. */
  private async publish(job: Job): Promise<void> {
    if (job.isCancelled) return this.discard(job)
    const { directories, statistics, superblock } = this.shared
    const name = Zxids.show(job.zxid)
    const { snapshotLimit = Zxids.ZERO } = superblock.durable
    assert(!Zxids.isAfter(job.zxid, snapshotLimit), 'the superblock allows a snapshot before it is visible')
    await renameToSnapshot(directories, job.temporary, job.zxid)
    await directories.fileSystem.syncDirectory(directories.dataDirectory)
    this.job = undefined
    statistics.snapshots += 1
    const failures = statistics.failedSnapshotsInARow
    statistics.failedSnapshotsInARow = 0
    if (failures > 0)
      directories.log('info', `wrote snapshot ${name} (failed attempts: ${failures})`, 'snapshot.written')
    await statistics.measureDirectories(directories).catch((thrown: unknown) => {
      const reason = showStorageError(toStorageError(thrown))
      directories.log(
        'error',
        `wrote snapshot ${name}, but cannot measure disk usage: ${reason}`,
        'snapshot.unfinished',
      )
    })
  }

  /** Ends the job and deletes its temporary file. If that fails, the next recovery deletes it. */
  private async discard(job: Job): Promise<void> {
    await this.shared.directories.fileSystem.remove(job.temporary).catch(() => undefined)
    this.job = undefined
  }

  /**
   * Discards a failed snapshot and schedules a retry. The log still contains every transaction. But without snapshots
   * it keeps growing, so every failure is an error.
   */
  private async fail(job: Job, thrown: unknown): Promise<void> {
    await this.discard(job)
    if (job.isCancelled) return
    const { directories, statistics } = this.shared
    statistics.failedSnapshots += 1
    statistics.failedSnapshotsInARow += 1
    this.retry = { job, records: statistics.records + directories.host.limits.snapshotRetryRecords }
    const count =
      statistics.failedSnapshotsInARow > 1 ? ` (${statistics.failedSnapshotsInARow} consecutive failures)` : ''
    const reason = showStorageError(toStorageError(thrown))
    directories.log('error', `cannot write snapshot ${Zxids.show(job.zxid)}${count}: ${reason}`, 'snapshot.failed')
  }
}
