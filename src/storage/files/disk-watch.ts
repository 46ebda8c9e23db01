/**
 * Detects a disk that does not respond (RECV-14). Each file operation is timed by itself, so a task of many operations,
 * such as a snapshot, may take any time while it makes progress.
 */
import type { Limits } from '../../configuration/limits.js'
import type { LogAtLevel } from '../../host/runtime/log.js'
import type { File, FileSystem } from '../../host/file-system.js'
import type { Lock } from '../../host/lock.js'
import { ioFailure } from './file-operations.js'
import { Peak } from '../../admin/meter.js'

interface Operation {
  readonly name: string
  readonly path: string
  readonly startedMs: number
  /** The value of `checks` when the operation started. */
  readonly checks: number
}

export class DiskWatch {
  /** True from the warning about an operation until no operation is overdue. */
  isStalled = false
  /** The longest completed operation, in milliseconds. */
  readonly slowest = new Peak()
  /** The operations in progress, oldest first. There are only a few. */
  private readonly operations: Operation[] = []
  private checks = 0

  constructor(
    private readonly log: LogAtLevel,
    private readonly limits: Limits,
  ) {}

  /** The age of the oldest operation in progress, or 0 if the disk is idle. */
  get ageMs(): number {
    const [oldest] = this.operations
    return oldest === undefined ? 0 : performance.now() - oldest.startedMs
  }

  /** Times an operation that has just started. Returns the same promise. */
  track<A>(name: string, path: string, result: Promise<A>): Promise<A> {
    const operation = { name, path, startedMs: performance.now(), checks: this.checks }
    const end = (): void => {
      this.operations.splice(this.operations.indexOf(operation), 1)
      this.slowest.add(performance.now() - operation.startedMs)
    }
    this.operations.push(operation)
    result.then(end, end)
    return result
  }

  /**
   * Logs the start and the end of a stall, and throws a StorageFailure once an operation has taken `timeoutMs`. Call it
   * every `limits.intervalMs`. It counts calls instead of reading a clock, so a pause of the process does not count.
   */
  check(timeoutMs: number): void {
    const [oldest] = this.operations
    const waitedMs = oldest === undefined ? 0 : (this.checks - oldest.checks) * this.limits.intervalMs
    this.checks += 1
    const wasStalled = this.isStalled
    this.isStalled = waitedMs >= this.limits.diskStallMs
    if (wasStalled && !this.isStalled) this.log('info', 'the disk responds again', 'disk.resumed')
    if (oldest === undefined || !this.isStalled) return
    const hint = oldest.name === 'open' ? ', or the process has no free file descriptor' : ''
    const message = `the disk has not responded for ${waitedMs / 1000} s${hint}`
    if (!wasStalled) this.log('warn', `${oldest.path}: ${oldest.name}: ${message}`, 'disk.stalled')
    if (waitedMs >= timeoutMs) throw ioFailure(oldest.name, oldest.path, { code: 'ETIMEDOUT', message })
  }
}

/** Returns a file system whose operations `watch` times. */
export const watchedFileSystem = (inner: FileSystem, watch: DiskWatch): FileSystem => ({
  list: (directory) => watch.track('list', directory, inner.list(directory)),
  makeDirectory: (directory) => watch.track('create directory', directory, inner.makeDirectory(directory)),
  open: async (path, mode) => watchedFile(await watch.track('open', path, inner.open(path, mode)), watch),
  status: (path) => watch.track('stat', path, inner.status(path)),
  rename: (from, to) => watch.track('rename', from, inner.rename(from, to)),
  remove: (path) => watch.track('remove', path, inner.remove(path)),
  syncDirectory: (directory) => watch.track('fsync', directory, inner.syncDirectory(directory)),
})

/** Returns a lock whose operations `watch` times. */
export const watchedLock = (inner: Lock, directory: string, watch: DiskWatch): Lock => ({
  ...inner,
  check: () => watch.track('check the lock', directory, inner.check()),
  release: () => watch.track('release the lock', directory, inner.release()),
})

const watchedFile = (file: File, watch: DiskWatch): File => ({
  path: file.path,
  size: () => watch.track('stat', file.path, file.size()),
  read: (target, length, position) => watch.track('read', file.path, file.read(target, length, position)),
  write: (source, length, position) => watch.track('write', file.path, file.write(source, length, position)),
  truncate: (size) => watch.track('truncate', file.path, file.truncate(size)),
  sync: () => watch.track('fdatasync', file.path, file.sync()),
  close: () => watch.track('close', file.path, file.close()),
})
