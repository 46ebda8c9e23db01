/** Writes snapshots of the local state in the background, one at a time. A failure is logged but is not fatal. */
import * as path from 'node:path'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import type { Database } from '../../service/database.js'
import { assert } from '../../host/runtime/assert.js'
import type { Directories } from '../history/cleaning.js'
import { showStorageError, toStorageError } from '../error.js'
import { fileName } from '../files/names.js'
import { renameToSnapshot, writeSnapshot } from '../snapshots/snapshots.js'
import type { StorageStatistics } from '../statistics.js'
import type { SuperblockWriter } from '../superblock/superblock.js'

interface Job {
  readonly zxid: Zxid
  readonly database: Database
  readonly temporary: string
  isCancelled: boolean
}

export class Snapshotter {
  /** Resolves when the current snapshot has been written to its temporary file, or discarded. */
  written: Promise<void> = Promise.resolve()
  private job: Job | undefined
  /** A failed snapshot, and the record count at which to retry it. */
  private retry: { readonly job: Job; readonly records: number } | undefined

  /** @param enqueue runs a task in the disk queue, so that it cannot overlap a truncation */
  constructor(
    private readonly directories: Directories,
    private readonly statistics: StorageStatistics,
    private readonly superblock: Pick<SuperblockWriter, 'allowSnapshot' | 'durable'>,
    private readonly enqueue: (task: () => Promise<void>) => void,
  ) {}

  get isBusy(): boolean {
    return this.job !== undefined
  }

  /** True if a snapshot may still be published, now or by a retry. */
  get isPending(): boolean {
    return this.job?.isCancelled === false || this.retry !== undefined
  }

  /** Writes a snapshot under a temporary name, and then enqueues its rename. */
  start(zxid: Zxid, database: Database): void {
    assert(!this.isBusy, 'one snapshot is written at a time')
    assert(Zxids.equals(zxid, database.lastProcessed), 'a snapshot is named after its last transaction')
    const temporary = path.join(this.directories.dataDirectory, fileName('saving-snapshot', zxid))
    const job = { zxid, database, temporary, isCancelled: false }
    this.job = job
    this.retry = undefined
    this.written = this.write(job).catch((thrown: unknown) => this.fail(job, thrown))
  }

  /** Prevents the current snapshot from being published or retried. Called before the history changes. */
  cancel(): void {
    if (this.job !== undefined) this.job.isCancelled = true
    this.retry = undefined
  }

  /** Returns a failed snapshot once, as soon as its retry is due. */
  takeDueRetry(): Pick<Job, 'zxid' | 'database'> | undefined {
    if (this.retry === undefined || this.statistics.records < this.retry.records) return undefined
    const { job } = this.retry
    this.retry = undefined
    return job
  }

  /** Writes the temporary file, and enqueues its rename unless the job was cancelled meanwhile. */
  private async write(job: Job): Promise<void> {
    const startedMs = performance.now()
    await writeSnapshot(this.directories, job.temporary, job.zxid, job.database, () => job.isCancelled)
    if (job.isCancelled) return this.discard(job)
    this.statistics.snapshotTimes.add(performance.now() - startedMs)
    await this.superblock.allowSnapshot(job.zxid)
    this.enqueue(() => this.publish(job).catch((thrown: unknown) => this.fail(job, thrown)))
  }

  /** Durably renames the snapshot, which makes it visible to recovery. */
  private async publish(job: Job): Promise<void> {
    if (job.isCancelled) return this.discard(job)
    const { directories, statistics } = this
    const name = Zxids.show(job.zxid)
    const { snapshotLimit = Zxids.ZERO } = this.superblock.durable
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

  /** A temporary file that cannot be deleted now is deleted by the next recovery. */
  private async discard(job: Job): Promise<void> {
    await this.directories.fileSystem.remove(job.temporary).catch(() => undefined)
    this.job = undefined
  }

  /**
   * Discards a failed snapshot and schedules a retry. The log still contains every transaction. But without snapshots
   * it keeps growing, so every failure is an error.
   */
  private async fail(job: Job, thrown: unknown): Promise<void> {
    await this.discard(job)
    if (job.isCancelled) return
    const { directories, statistics } = this
    statistics.failedSnapshots += 1
    statistics.failedSnapshotsInARow += 1
    this.retry = { job, records: statistics.records + directories.host.limits.snapshotRetryRecords }
    const count =
      statistics.failedSnapshotsInARow > 1 ? ` (${statistics.failedSnapshotsInARow} consecutive failures)` : ''
    const reason = showStorageError(toStorageError(thrown))
    directories.log('error', `cannot write snapshot ${Zxids.show(job.zxid)}${count}: ${reason}`, 'snapshot.failed')
  }
}
