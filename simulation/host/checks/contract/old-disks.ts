/**
 * Checks the votes of a server that runs on an earlier image of its disk (ELEC-16), and excuses those that may lose writes.
 *
 * A server *knows* that it is outdated once a voter has sent it a floor above the end of its history. floors.ts checks that
 * each voter sends the floor that it must know. Such a server may only join a leader that has a quorum without it.
 *
 * It may vote if it knows nothing, or if the outdated servers leave no quorum. Even then, all checks continue, unless it
 * supports a leader that its newer disk would have rejected. Only that can lose a write, and it ends the run.
 */
import type { ServerId } from '../../../../src/core/configuration.js'
import { knownVoters } from '../../../../src/core/election/hints.js'
import { lastZxid } from '../../../../src/core/history.js'
import { isVotingMember } from '../../../../src/core/membership.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { ServerEffect } from '../../../../src/server/effect.js'
import type { Notified } from '../../../../src/server/event.js'
import { evidenceOf, superblockOf } from '../../ensemble/damage.js'
import type { Ensemble } from '../../ensemble/ensemble.js'
import type { Excuse } from '../../ensemble/excuses.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'
import type { SimulatedDisk } from '../../system/disk.js'

/** The excuses that end a run. */
export const LOSS_EXCUSES = ['unknownFloor', 'outdatedMajority'] as const satisfies readonly Excuse[]

type Peer = HostStep['after']['peer']

/** The record of one process. */
interface Elector {
  peer: Peer
  /** The last notification of each voter in this election. */
  readonly heard: Map<ServerId, Notified>
  /** The highest floor that a voter has sent to the complete server during an election, since the server last served. */
  floor: Zxids.Zxid
  /** The reason why the server could take its role without a leader that has a quorum of others. */
  excuse: (typeof LOSS_EXCUSES)[number] | undefined
}

const newElector = (peer: Peer): Elector => ({ peer, heard: new Map(), floor: Zxids.ZERO, excuse: undefined })

export class OldDiskCheck implements HostHooks {
  private readonly electors = new Map<ServerId, Elector>()

  constructor(private readonly ensemble: Ensemble) {}

  /** Returns whether the server knows that it is outdated. */
  isOutdated(id: ServerId): boolean {
    const elector = this.electors.get(id)
    return elector !== undefined && Zxids.isAfter(elector.floor, lastZxid(elector.peer.history))
  }

  stopped(id: ServerId): void {
    this.electors.delete(id)
  }

  beforeEffects({ after: { peer, service }, before, effects, event, id }: HostStep): void {
    const elector = this.electors.getOrInsertComputed(id, () => newElector(peer))
    const wasLooking = before.peer.role.kind === 'Looking'
    elector.peer = peer
    if (wasLooking && event.kind === 'Notified' && knownVoters(before.peer).includes(event.from)) {
      elector.heard.set(event.from, event)
      // An incomplete server abstains anyway (ELEC-10).
      if (before.peer.incomplete === undefined)
        elector.floor = Zxids.max(elector.floor, event.disk?.floor ?? Zxids.ZERO)
    }
    if (service.kind !== 'NotServing') elector.floor = Zxids.ZERO
    if (peer.role.kind === 'Looking') return
    const newerDisk = this.ensemble.servers[id - 1]?.newerDisk
    if (newerDisk !== undefined && peer.incomplete === undefined && isVotingMember(peer, id)) {
      if (wasLooking) this.checkRole(elector)
      if (effects.some((effect) => isPromise(effect, peer))) this.checkPromise(elector, newerDisk)
    }
    elector.heard.clear()
  }

  /** Checks the role with which a reverted voter has ended its election. */
  private checkRole(elector: Elector): void {
    const { ensemble } = this
    const { heard, peer } = elector
    const { role, self } = peer
    const isQuorum = (test: (event: Notified | undefined) => boolean): boolean =>
      ensemble.isQuorum(ensemble.servers.filter(({ id }) => id !== self && test(heard.get(id))))
    elector.excuse = undefined
    if (!this.isOutdated(self)) elector.excuse = 'unknownFloor'
    else if (!isQuorum((event) => event?.disk?.isOutdated !== true)) elector.excuse = 'outdatedMajority'
    else if ('leader' in role && isQuorum((event) => servesWith(role.leader, event)))
      ensemble.log.reach('an outdated voter joins a leader that has a quorum without it')
    else if (role.kind !== 'Stopped')
      ensemble.log.report(
        'ELEC-16',
        `server ${self} knows that its disk is outdated, but helps to elect server ${'leader' in role ? role.leader : self}`,
      )
  }

  /** Ends the run if a vote that has an excuse leads to a promise which contradicts the newer disk. */
  private checkPromise({ excuse, peer }: Elector, newerDisk: SimulatedDisk): void {
    const { log, loop } = this.ensemble
    const leader = 'leader' in peer.role ? this.electors.get(peer.role.leader)?.peer : peer
    if (excuse === undefined || leader?.role.kind !== 'Leading') return
    if (!isRejectedBy(newerDisk, leader, peer.acceptedEpoch))
      return log.reach('a reverted voter supports a leader that has all it has lost')
    log.excuse(excuse)
    log.note('essential', 'supports a leader that its newer disk would have rejected, so the run ends', peer.self)
    loop.end()
  }
}

/** Returns whether the sender of the notification serves as this leader, or under it. Only then does it report a commit. */
const servesWith = (leader: ServerId, event: Notified | undefined): boolean =>
  event?.disk?.recorded !== undefined && event.notification.vote.leader === leader

/** Returns whether the effect promises an epoch: a learner sends ACKEPOCH, and a leader stores its `acceptedEpoch`. */
const isPromise = (effect: ServerEffect, { role }: Peer): boolean =>
  role.kind === 'Leading'
    ? effect.kind === 'Persist' && effect.durable.kind === 'AcceptedEpoch'
    : effect.kind === 'Send' && effect.packet.type === 'ACKEPOCH'

/**
 * Returns whether a server with this disk would have refused the leader's epoch, or would not have counted toward it
 * (DISC-4), or would have made the leader step down for its more recent history (DISC-5).
 */
const isRejectedBy = (disk: SimulatedDisk, leader: Peer, epoch: Zxids.Epoch): boolean => {
  const { acceptedEpoch = 0, currentEpoch = 0 } = superblockOf(disk) ?? {}
  if (leader.service.kind === 'Leader') return epoch < acceptedEpoch
  const lead = currentEpoch - leader.currentEpoch || Zxids.compare(evidenceOf(disk), lastZxid(leader.history))
  return epoch <= acceptedEpoch || lead > 0
}
