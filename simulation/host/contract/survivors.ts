/**
 * Checks that a wiped server receives no blank vote from a survivor (rule 8). Blank votes of all other voters would make
 * it start a new ensemble (ELEC-10.3). The theorem needs only one survivor, but this check covers each of them.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Notification } from '../../../src/core/message.js'
import { DAMAGED_EPOCH } from '../../../src/core/vote.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { Ensemble } from '../ensemble.js'
import type { HostHooks, HostStep } from '../observe.js'
import type { Context } from './context.js'
import { isEmpty } from './promised-disk.js'

export class SurvivorCheck implements HostHooks {
  /** The survivors of each server that has started empty, until it adopts an epoch. */
  private readonly survivors = new Map<ServerId, Set<ServerId>>()
  private readonly voters: readonly ServerId[]
  private firstCommitEpoch = Infinity

  constructor(
    private readonly ensemble: Ensemble,
    private readonly contexts: ReadonlyMap<ServerId, Context>,
  ) {
    this.voters = ensemble.membership.voters
  }

  beforeEffects({ after, core, id }: HostStep): void {
    for (const { effects, event } of core) {
      if (this.firstCommitEpoch === Infinity && effects.some(({ kind }) => kind === 'Deliver'))
        this.firstCommitEpoch = after.peer.currentEpoch
      if (event.kind === 'Started' && event.durable.loss?.kind === 'Empty')
        this.survivors.set(id, new Set(this.voters.filter((other) => other !== id && this.isSurvivor(other))))
      // A survivor that is wiped in turn may send blank votes.
      if (event.kind === 'Started' && !this.isSurvivor(id)) for (const each of this.survivors.values()) each.delete(id)
      if (event.kind === 'Notified') this.receive(event.from, id, event.notification)
    }
  }

  beforeEffect(id: ServerId, effect: ServerEffect): void {
    if (effect.kind === 'Persist' && effect.durable.kind === 'CurrentEpoch') this.survivors.delete(id)
  }

  /** A committed transaction alone is not enough, because a voter adopts a blank vote with a higher epoch (ELEC-3). */
  private isSurvivor(id: ServerId): boolean {
    const disk = this.contexts.get(id)?.promised.durable
    if (disk === undefined) return false
    return disk.loss?.kind === 'Unknown' || (!isEmpty(disk) && disk.currentEpoch >= this.firstCommitEpoch)
  }

  private receive(from: ServerId, to: ServerId, { state, vote }: Notification): void {
    const { ensemble } = this
    if (state !== 'LOOKING' || this.survivors.get(to)?.has(from) !== true) return
    // The theorem assumes fixed voters.
    if (ensemble.memberships().some(({ voters }) => voters !== this.voters)) return
    ensemble.log.reach('a wiped voter receives a vote of a survivor')
    if (Zxids.equals(vote.zxid, Zxids.ZERO) && vote.peerEpoch !== DAMAGED_EPOCH)
      ensemble.log.report('HOST-8', `server ${to} is wiped, and receives a blank vote from the survivor ${from}`)
  }
}
