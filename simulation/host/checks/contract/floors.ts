/**
 * Works out what a server's notifications must say about disks (ELEC-16). The shell adds that below the server's step,
 * so notifications.ts checks it on arrival.
 *
 * A floor that is too low lets an old disk vote, and one that is too high makes a healthy server wait. That the voters
 * report their commits and store those of the others is a task of ../background.ts.
 */
import type { ServerId } from '../../../../src/core/configuration.js'
import { knownVoters } from '../../../../src/core/election/hints.js'
import { lastZxid } from '../../../../src/core/history.js'
import { isVotingMember } from '../../../../src/core/membership.js'
import type { Zxid } from '../../../../src/core/zxid.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { DiskTag } from '../../../../src/server/event.js'
import { superblockOf } from '../../ensemble/damage.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'
import type { Context } from './context.js'
import { upTo } from './logs.js'
import type { OldDiskCheck } from './old-disks.js'
import { latest } from './promised-disk.js'

/** Describes a wrong field of the tag, or returns undefined. */
export type TagCheck = (tag: DiskTag | undefined) => string | undefined

/** The record of one process. */
export class FloorRecord implements HostHooks {
  /** The floor of each other voter, from the reports that this server has received or found on its disk. */
  private floors = new Map<ServerId, Zxid>()
  private isServing = false

  constructor(
    private readonly context: Context,
    private readonly oldDisks: OldDiskCheck,
  ) {}

  beforeEffects({ after, before, event }: HostStep): void {
    const { server } = this.context
    this.isServing = after.service.kind !== 'NotServing'
    // Damage may have struck the superblock since the server has read it.
    if (event.kind === 'Started')
      this.floors = new Map(server.isDamaged ? event.floors : superblockOf(server.machine.disk)?.floors)
    if (event.kind !== 'Notified' || event.disk?.recorded === undefined || before.service.kind === 'NotServing') return
    const { peer } = before
    if (!knownVoters(peer).includes(event.from)) return
    // ELEC-16.2: a floor that this server's own history reaches never falls.
    const old = this.floors.get(event.from) ?? Zxids.ZERO
    const kept = Zxids.isAfter(old, lastZxid(peer.history)) ? Zxids.ZERO : old
    this.floors = new Map(this.floors.entries().filter(([id]) => isVotingMember(peer, id)))
    this.floors.set(event.from, Zxids.max(kept, event.disk.recorded))
  }

  /** Returns the check of a notification that the server sends now. */
  checkFor(to: ServerId): TagCheck {
    const { context, isServing } = this
    const { ensemble, logs, promised, server } = context
    const floor = this.floors.get(to) ?? Zxids.ZERO
    const isOutdated = this.oldDisks.isOutdated(server.id)
    if (isOutdated) ensemble.log.reach('a voter learns that its disk is outdated')
    // A stopping server records its last commit, but no longer reports the append before it as durable.
    const stored = isServing && promised.unsynced.length > 0 ? superblockOf(server.machine.disk)?.committed : undefined
    const isDurableCommit = (zxid: Zxid): boolean => {
      const isStored = stored !== undefined && Zxids.equals(zxid, stored)
      const log = upTo((isStored ? latest(promised) : promised.durable).log, zxid)
      return Zxids.equals(log.zxid, zxid) && logs.isDelivered(log)
    }
    return (tag) => {
      if (tag === undefined) return 'it says nothing about disks'
      if (!Zxids.equals(tag.floor, floor))
        return `the floor is ${Zxids.show(tag.floor)} instead of ${Zxids.show(floor)}`
      if (tag.isOutdated !== isOutdated) return `it calls the sender ${tag.isOutdated ? 'outdated' : 'up to date'}`
      if (tag.recorded === undefined) return isServing ? 'it lacks the recorded commit' : undefined
      if (!isServing) return 'it has a recorded commit, although the sender does not serve'
      return isDurableCommit(tag.recorded) ? undefined : `${Zxids.show(tag.recorded)} is no commit on the sender's disk`
    }
  }
}
