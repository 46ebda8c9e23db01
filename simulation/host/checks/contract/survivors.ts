/**
 * Checks that an empty server receives no blank vote from a survivor (HOST-8). Blank votes of all other voters would
 * make it start a new ensemble (ELEC-10.3). The theorem needs only one survivor, but this check covers each of them.
 */
import type { CoreConfig } from '../../../../src/core/config.js'
import type { ServerId } from '../../../../src/core/configuration.js'
import { isEnabled } from '../../../../src/core/membership.js'
import type { Notification } from '../../../../src/core/message.js'
import { areSame, votersOf } from '../../../../src/core/quorum.js'
import { DAMAGED_EPOCH } from '../../../../src/core/vote.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { ServerEffect } from '../../../../src/server/effect.js'
import type { Ensemble } from '../../ensemble/ensemble.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'
import type { Context } from './context.js'
import { isEmpty } from './promised-disk.js'

export class SurvivorCheck implements HostHooks {
  /** The survivors of each server that has started empty, until it adopts an epoch. */
  private readonly survivors = new Map<ServerId, Set<ServerId>>()
  private readonly founders: readonly ServerId[]
  private firstCommitEpoch = Infinity

  constructor(
    private readonly ensemble: Ensemble,
    private readonly contexts: ReadonlyMap<ServerId, Context>,
  ) {
    this.founders = ensemble.membership.voters
  }

  beforeEffects({ after, config, core, id }: HostStep): void {
    for (const { effects, event } of core) {
      if (this.firstCommitEpoch === Infinity && effects.some(({ kind }) => kind === 'Deliver'))
        this.firstCommitEpoch = after.peer.currentEpoch
      if (event.kind === 'Started' && event.durable.loss?.kind === 'Empty') {
        const listed = votersOf(config.core.ensemble.quorums)
        this.survivors.set(id, new Set(listed.filter((other) => other !== id && this.isSurvivor(other))))
      }
      // A survivor that is wiped in turn may send blank votes.
      if (event.kind === 'Started' && !this.isSurvivor(id)) for (const each of this.survivors.values()) each.delete(id)
      if (event.kind === 'Notified') this.receive(config.core, event.from, event.notification)
    }
  }

  beforeEffect(id: ServerId, effect: ServerEffect): void {
    if (effect.kind === 'Persist' && effect.durable.kind === 'CurrentEpoch') this.survivors.delete(id)
  }

  /**
   * Returns whether the server is damaged, or has a history and at least the epoch of the first commit. With a lower
   * epoch, it could adopt a blank vote (ELEC-3).
   */
  private isSurvivor(id: ServerId): boolean {
    const disk = this.contexts.get(id)?.promised.durable
    if (disk === undefined) return false
    return disk.loss?.kind === 'Unknown' || (!isEmpty(disk) && disk.currentEpoch >= this.firstCommitEpoch)
  }

  /** Before the first commit, only a joiner has survivors: the founders, whose votes list other voters (RECFG-9). */
  private isSurvivorOf(receiver: CoreConfig, sender: ServerId): boolean {
    const { ensemble, founders } = this
    const isJoiner = isEnabled(receiver) && votersOf(receiver.ensemble.quorums).some((id) => !founders.includes(id))
    if (isJoiner && this.firstCommitEpoch === Infinity) return founders.includes(sender)
    // An edit of the voters in zoo.cfg is outside the theorem.
    const isCovered = ensemble
      .memberships()
      .every(({ voters }) => (ensemble.isStatic ? voters === founders : voters.includes(sender)))
    return isCovered && this.survivors.get(receiver.self)?.has(sender) === true
  }

  private receive(receiver: CoreConfig, from: ServerId, notification: Notification): void {
    const { log } = this.ensemble
    if (notification.state !== 'LOOKING' || !this.isSurvivorOf(receiver, from)) return
    if (this.survivors.get(receiver.self)?.has(from) === true) log.reach('a wiped voter receives a vote of a survivor')
    if (isBlank(receiver, notification))
      log.report('HOST-8', `server ${receiver.self} is empty, and receives a blank vote from the survivor ${from}`)
  }
}

/** Returns whether a vote reports no transaction, no damage, and no other voters than the receiver's zoo.cfg has. */
const isBlank = (receiver: CoreConfig, { configuration, vote }: Notification): boolean =>
  Zxids.equals(vote.zxid, Zxids.ZERO) &&
  vote.peerEpoch !== DAMAGED_EPOCH &&
  (!isEnabled(receiver) || configuration === undefined || areSame(configuration.quorums, receiver.ensemble.quorums))
