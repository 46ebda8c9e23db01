/**
 * A file whose content is written and synced before it is needed. If the guess was right, replacing another file with it
 * takes one fsync instead of two. Recovery never reads a draft, so a wrong or failed one has no effect.
 */
import type { FileSystem } from '../../host/file-system.js'
import { withFile, writeSynced } from '../files/file-operations.js'

export class Draft {
  /** The content of the last request to `write`, until the file is discarded. */
  private bytes: Buffer | undefined
  /** The last operation. It resolves to true if it has made the content durable. */
  private last = Promise.resolve(false)

  constructor(
    private readonly fileSystem: FileSystem,
    private readonly location: string,
  ) {}

  /** Replaces the content in the background. */
  write(bytes: Buffer): void {
    this.bytes = bytes
    this.enqueue(async () => {
      if (this.bytes !== bytes) return false
      await writeSynced(this.fileSystem, this.location, bytes)
      return true
    })
  }

  /** Renames the file if it durably has this content, and returns whether it did. The caller must sync the directory. */
  moveTo(target: string, bytes: Buffer): Promise<boolean> {
    if (this.bytes?.equals(bytes) !== true) return Promise.resolve(false)
    const moved = this.last.then(async (isDurable) => {
      if (!isDurable || !(await this.hasContent(bytes))) return false
      await this.fileSystem.rename(this.location, target)
      return true
    })
    this.enqueue(() => moved.then(() => false))
    return moved
  }

  /** Deletes the file, and resolves when all operations have ended. Never rejects. */
  async discard(): Promise<void> {
    if (this.bytes !== undefined) this.enqueue(() => this.fileSystem.remove(this.location).then(() => false))
    this.bytes = undefined
    await this.last
  }

  private enqueue(operation: () => Promise<boolean>): void {
    this.last = this.last.then(operation).catch(() => false)
  }

  /** Reads the draft back, because another program can delete or change it while it waits. */
  private async hasContent(bytes: Buffer): Promise<boolean> {
    const found = Buffer.alloc(bytes.length + 1)
    const length = await withFile(this.fileSystem, this.location, (file) => file.read(found, found.length, 0)).catch(
      () => 0,
    )
    return bytes.equals(found.subarray(0, length))
  }
}
