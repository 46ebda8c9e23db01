/**
 * Writes the epochs of a running server: to the superblock in a barrier, and then to ZooKeeper's files in the background.
 *
 * Invariants:
 * - Neither epoch decreases.
 * - ZooKeeper's files are never ahead of the superblock, and lag behind it by at most one promise.
 */
import type { Epoch } from '../../core/zxid.js'
import { assert } from '../../host/runtime/assert.js'
import { toStorageError } from '../error.js'
import { ACCEPTED_EPOCH, CURRENT_EPOCH } from '../files/names.js'
import { removeDeclaration } from '../recovery/recovery.js'
import { EPOCH_FILES, type Epochs, writeEpoch } from '../superblock/epoch-files.js'
import type { Superblock } from '../superblock/superblock.js'
import type { Shared } from './shared.js'

export class EpochWriter {
  /** Resolves when ZooKeeper's files have the values in `copies`, or a copy has failed. */
  copied: Promise<void> = Promise.resolve()
  /** The path that has disappeared during a copy, until `rewrite` repairs that. */
  lostCopy: string | undefined
  private readonly copies = new Map<keyof Epochs, Epoch>()

  /** @param hasStartedUnmarked true if recovery has loaded a snapshot without the mark that says a superblock exists */
  constructor(
    private readonly shared: Shared,
    private readonly hasStartedUnmarked: boolean,
  ) {}

  /** Makes `acceptedEpoch` durable. Call it in a barrier. */
  async accept(epoch: Epoch): Promise<void> {
    const { superblock } = this.shared
    assert(epoch >= superblock.content.acceptedEpoch, 'acceptedEpoch never decreases')
    // The files lag by at most one promise, which `hasRunInEarlierEpoch` relies on.
    await Promise.all([superblock.update({ acceptedEpoch: epoch }), this.copied])
    return this.copy(ACCEPTED_EPOCH)
  }

  /** Makes `currentEpoch` durable, which ends a recorded loss (RECV-15.4). Call it in a barrier. */
  async adopt(epoch: Epoch): Promise<void> {
    const { directories, superblock } = this.shared
    assert(epoch >= superblock.content.currentEpoch, 'currentEpoch never decreases')
    await superblock.update(this.adoptionOf(epoch))
    void superblock.discardDraft()
    await this.copy(CURRENT_EPOCH)
    // The operator may have created the file after this start.
    return removeDeclaration(directories)
  }

  /** Drafts the likely next write of an epoch. A change of leader usually leads to the next epoch. */
  prepare(name: keyof Epochs): void {
    const { superblock } = this.shared
    const { acceptedEpoch } = superblock.content
    superblock.prepare(name === ACCEPTED_EPOCH ? { acceptedEpoch: acceptedEpoch + 1 } : this.adoptionOf(acceptedEpoch))
  }

  /** Writes both of ZooKeeper's files again, because they may be lost. */
  async rewrite(): Promise<void> {
    const { directories, superblock } = this.shared
    await this.copied
    for (const name of EPOCH_FILES) await writeEpoch(directories, name, superblock.content[name])
    this.lostCopy = undefined
  }

  private adoptionOf(currentEpoch: Epoch): Partial<Superblock> {
    return { currentEpoch, adopted: this.shared.queue.end, standing: 'Complete' }
  }

  /** Copies a durable epoch from the superblock to ZooKeeper's file. The copies run in order, in the background. */
  private async copy(name: keyof Epochs): Promise<void> {
    const { directories, inventory, queue, superblock } = this.shared
    const epoch = superblock.durable[name]
    if (this.copies.get(name) === epoch) return
    this.copies.set(name, epoch)
    this.copied = this.copied
      .then(() => (queue.isOpen ? writeEpoch(directories, name, epoch) : undefined))
      .catch((thrown: unknown) => this.onCopyFailed(thrown))
    // Without a marked snapshot, recovery would not notice the loss of the superblock, and would trust the files.
    if (!this.hasStartedUnmarked || inventory.hasNewSnapshot) return
    await this.copied
    if (this.lostCopy !== undefined) await writeEpoch(directories, name, epoch)
  }

  /** Leaves a deleted file to `repairLostFiles`, because memory may now have the only copy of acknowledged writes. */
  private onCopyFailed(thrown: unknown): void {
    const error = toStorageError(thrown)
    if (error.kind === 'Io' && error.code === 'ENOENT') this.lostCopy = error.path
    else this.shared.queue.fail(thrown)
  }
}
