/**
 * Writes the leader's snapshot to a temporary file while it arrives. The body of a SNAP transfer is also the body of a
 * snapshot file, so the learner need not encode the tree that it has just decoded.
 */
import * as path from 'node:path'
import { Readable } from 'node:stream'
import type { Zxid } from '../../core/zxid.js'
import { type Database, digestOf } from '../../service/database.js'
import type { SnapshotCopy } from '../../wire/quorum.js'
import { SnapshotSealer } from '../../wire/snapshot-file.js'
import { assert } from '../../host/runtime/assert.js'
import { fileName } from '../files/names.js'
import { type SnapshotDirectory, writeSnapshotBytes } from './snapshots.js'

/** The socket that delivers a snapshot. It is paused while the disk is behind. */
export interface SnapshotSource {
  readonly pause: () => unknown
  readonly resume: () => unknown
}

/** The caller must call `start` once, and afterwards either `moveTo`, or `cancel` and `remove`. */
export class IncomingSnapshot implements SnapshotCopy {
  /** The decoded content of the file. Undefined until the whole snapshot has arrived and is valid. */
  database: Database | undefined
  private readonly temporary: string
  private readonly sealer = new SnapshotSealer(true)
  /** The bytes that wait for the disk. */
  private readonly waiting: Readable
  private written: Promise<void> = Promise.resolve()

  constructor(
    private readonly directory: SnapshotDirectory,
    private readonly zxid: Zxid,
    private readonly source: SnapshotSource,
  ) {
    this.temporary = path.join(directory.dataDirectory, fileName('receiving-snapshot', zxid))
    this.waiting = new Readable({ highWaterMark: directory.host.limits.syncBytes, read: () => source.resume() })
    this.waiting.push(this.sealer.header)
  }

  /** Starts to write the file in the background. After an error, the transfer continues, and `moveTo` rejects. */
  start(): void {
    if (this.waiting.destroyed) return
    this.written = writeSnapshotBytes(this.directory, this.temporary, this.waiting)
    this.written.catch(() => this.cancel())
  }

  write(bytes: Uint8Array): void {
    if (this.waiting.destroyed) return
    if (!this.waiting.push(this.sealer.add(bytes.slice()))) this.source.pause()
  }

  end(database: Database): void {
    const { sealer, waiting, zxid } = this
    this.database = database
    waiting.push(sealer.trailers({ zxid, digest: digestOf(database) }, zxid))
    waiting.push(null)
    this.source.resume()
  }

  /** Waits until the content is durable, and renames the file. The caller must sync the directory. */
  async moveTo(location: string): Promise<void> {
    assert(this.database !== undefined, 'only a complete snapshot is installed')
    await this.written
    await this.directory.fileSystem.rename(this.temporary, location)
  }

  /** Stops writing, and ignores further bytes. */
  cancel(): void {
    this.waiting.destroy()
    this.source.resume()
  }

  /** Deletes the file of a cancelled snapshot. If that fails, the next recovery deletes it. */
  async remove(): Promise<void> {
    await this.written.catch(() => undefined)
    await this.directory.fileSystem.remove(this.temporary).catch(() => undefined)
  }
}
