/**
 * Finds and reads ranges of the log for learners (SYNC-4). It only reads, so it runs beside the queue of writes.
 *
 * Invariant: one search runs at a time, so that reconnecting learners cannot overload the disk.
 */
import { type FoundLog, type LogExtent, type LogRange, NOT_FOUND } from '../../core/log-range.js'
import type { Zxid } from '../../core/zxid.js'
import { type KnownLog, type LoggedTransaction, readLogRange, seekLogRange } from '../history/log-range.js'
import type { Shared } from './shared.js'
import type { Snapshotter } from './snapshotter.js'

export class LogSearch {
  private lastSearch: Promise<unknown> = Promise.resolve()
  /** The number of searches that run or wait. */
  private searches = 0
  /** The findings of reads that have been logged. */
  private readonly damage = new Set<string>()

  constructor(
    private readonly shared: Pick<Shared, 'directories' | 'superblock'>,
    private readonly snapshotter: Pick<Snapshotter, 'requireSnapshot'>,
    private readonly wholeSince: Zxid,
  ) {}

  /** Checks that the log contains the range. Returns NOT_FOUND if too many searches wait, or if this one times out. */
  seek(range: LogRange, limit: LogExtent): Promise<FoundLog> {
    const { limits } = this.shared.directories.host
    // With NOT_FOUND, the learner receives a snapshot instead.
    if (this.searches >= limits.connections / 4) return Promise.resolve(NOT_FOUND)
    this.searches += 1
    const endMs = performance.now() + limits.timeoutMs
    const found = this.lastSearch
      .then(() => seekLogRange(this.shared.directories, range, limit, this.knownLog(), endMs))
      .finally(() => (this.searches -= 1))
    this.lastSearch = found
    return found
  }

  /** Reads a range that `seek` found, one slice at a time. Rejects if the range has since been deleted. */
  read(range: LogRange): AsyncIterable<readonly LoggedTransaction[]> {
    return readLogRange(this.shared.directories, range, this.knownLog())
  }

  private knownLog(): KnownLog {
    /** Logs a finding once. After a new snapshot, recovery no longer needs the damaged file. */
    const onDamage = (reason: string): void => {
      if (this.damage.has(reason)) return
      this.damage.add(reason)
      this.shared.directories.log('warn', reason, 'storage.damaged')
      this.snapshotter.requireSnapshot()
    }
    return { wholeSince: this.wholeSince, committed: this.shared.superblock.content.committed, onDamage }
  }
}
