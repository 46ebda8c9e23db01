/**
 * Saves images of disks, and reverts servers to them. All files of an image are valid, so recovery notices nothing.
 * ../checks/contract/old-disks.ts decides what the ensemble must then survive.
 *
 * An image is used only while the members are those of its time, and until a runbook starts. The fuzzer also never runs
 * two hosts with one id, which is the third case in which docs/data-directory.md allows a loss.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { excuseForServer } from '../ensemble/damage.js'
import type { Membership } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'
import { keepSome, type SimulatedDisk } from '../system/disk.js'

export class DiskImages {
  private readonly images = new Map<ServerId, { readonly disk: SimulatedDisk; readonly membership: Membership }>()

  constructor(private readonly ensemble: Ensemble) {}

  /**
   * Saves what a power cut would leave of the server's disk. Returns false instead if the server is damaged or was just
   * reverted, or if the members have changed and have not all served since.
   */
  save(server: Server): boolean {
    const { hooks, loop, membership, servedMembership } = this.ensemble
    if (!this.isIntactMember(server) || server.newerDisk !== undefined || servedMembership !== membership) return false
    this.images.set(server.id, { disk: server.machine.disk.restart(keepSome(loop.random.below(2 ** 32))), membership })
    for (const each of hooks) each.imageSaved?.(server.id)
    return true
  }

  /** Cuts the server's power, and gives it the disk of its image. Returns false if it does nothing. */
  revert(server: Server): boolean {
    const { ensemble } = this
    const image = this.images.get(server.id)
    if (image?.membership !== ensemble.membership || !this.isIntactMember(server)) return false
    // Any number of servers may be reverted, but damaged ones need a majority to repair them.
    const excuse = ensemble.voters().some(({ isDamaged }) => isDamaged) ? excuseForServer(ensemble, server) : undefined
    if (excuse !== undefined && ensemble.log.excuse(excuse)) return false
    server.stop('powerCut')
    server.newerDisk ??= server.machine.disk
    server.machine.disk = image.disk.copy()
    for (const each of ensemble.hooks) each.reverted?.(server.id)
    return true
  }

  /** Discards all images. A runbook may change the ids and hosts that they name. */
  clear(): void {
    this.images.clear()
  }

  private isIntactMember(server: Server): boolean {
    const { ensemble } = this
    const isMember = ensemble.members().includes(server) && ensemble.requested.length === 0
    return isMember && !server.isMissing && !server.isDamaged && !server.needsOperator
  }
}
