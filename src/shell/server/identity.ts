/**
 * Keeps a server with the data of another ensemble out of the election (RECV-16).
 *
 * Epochs and zxids cannot tell two ensembles apart, and addresses change. An ensemble therefore has a random id, which
 * each server stores with its history and sends with its notifications.
 */
import type { ServerId } from '../../core/configuration.js'
import { isComplete } from '../../core/election/incomplete.js'
import { allVoters } from '../../core/membership.js'
import type { Notification } from '../../core/message.js'
import type { Peer } from '../../core/state.js'
import type { Vote } from '../../core/vote.js'
import type { Log } from '../runtime/log.js'
import type { Storage } from '../storage/storage.js'
import type { Identity } from '../storage/superblock.js'

export interface IdentityOptions {
  readonly storage: Pick<Storage, 'identity' | 'setIdentity'>
  readonly peer: () => Peer<unknown>
  /** Sends this server's current notification. */
  readonly notify: (to: ServerId) => void
  readonly newId: () => string
  readonly log: Pick<Log, 'error' | 'warn'>
}

/** The last notification of a peer. `identity` is undefined for another implementation, which sends none. */
interface Report {
  readonly identity: Identity | undefined
  readonly notification: Notification
}

/** Returns the tag that carries an identity in a notification. */
const tagOf = (identity: Identity): string => (identity.kind === 'Named' ? identity.id : identity.kind)

const identityOf = (tag: string): Identity =>
  tag === 'Imported' || tag === 'Unnamed' ? { kind: tag } : { kind: 'Named', id: tag }

export class EnsembleIdentity {
  /** Holds only the members and the learners, because other senders can claim any number of ids. */
  private readonly reports = new Map<ServerId, Report>()

  /** Includes a change that storage has not yet written, so that the server never takes two ids. */
  private own: Identity

  constructor(private readonly options: IdentityOptions) {
    this.own = options.storage.identity
  }

  /** Returns the tag for a notification. An incomplete server claims no history, so it does not count as imported. */
  tag(): string {
    const { identity } = this.options.storage
    return identity.kind === 'Imported' && this.options.peer().incomplete !== undefined ? 'Unnamed' : tagOf(identity)
  }

  /** Records a notification, and returns whether the core may see it. */
  admit(from: ServerId, notification: Notification, tag: string | undefined): boolean {
    const peer = this.options.peer()
    const before = this.reports.get(from)?.identity
    const report = { identity: tag === undefined ? undefined : identityOf(tag), notification }
    const isKnown = allVoters(peer).includes(from) || syncedLearnersOf(peer).includes(from)
    if (isKnown) this.reports.set(from, report)
    // RECV-16.1
    if (this.isForeign(report.identity)) {
      if (before === undefined || tagOf(before) !== tag) this.reportConflict(from, tag ?? '')
      // The sender needs a response to find out why it is alone.
      if (notification.state === 'LOOKING' && peer.role.kind !== 'Looking') this.options.notify(from)
      return false
    }
    this.agree()
    const { state, vote } = notification
    // Only an election adopts votes. Otherwise the core responds with the leader, which the sender may then join.
    if (peer.role.kind !== 'Looking' || this.own.kind !== 'Named' || peer.incomplete !== undefined) return true
    // RECV-16.2
    if (report.identity?.kind !== 'Imported' && (state !== 'LOOKING' || !this.isUnconfirmed(vote))) return true
    if (vote.leader === from)
      this.options.log.warn(`ignoring the vote of server ${from}: its data has no ensemble id`, 'ensemble.unconfirmed')
    return false
  }

  /** Returns whether the last notification of a server shows that it runs another implementation. */
  isOtherImplementation(id: ServerId): boolean {
    return this.reports.has(id) && this.reports.get(id)?.identity === undefined
  }

  /** Returns whether some member is known to run another implementation. */
  isMixed(): boolean {
    return [...this.reports.keys()].some((id) => this.isOtherImplementation(id))
  }

  /** Call before the server stores currentEpoch. Its history is then the leader's, and belongs to this ensemble. */
  onEpochAdopted(): void {
    const { role } = this.options.peer()
    const leader = 'leader' in role ? this.reports.get(role.leader)?.identity : undefined
    if (this.own.kind === 'Named') return
    if (leader?.kind === 'Named') void this.store(leader)
    else if (this.own.kind === 'Imported') void this.store({ kind: 'Unnamed' })
  }

  /** Call when the server starts to serve. A learner reports to a leader that may not have its id, or none at all. */
  onServing(): void {
    const { peer, notify } = this.options
    const { role } = peer()
    if (!('leader' in role)) return
    const leader = this.reports.get(role.leader)
    const isAgreed = leader?.identity?.kind === 'Named' && this.own.kind === 'Named'
    if (!isAgreed && (leader === undefined || leader.identity !== undefined)) notify(role.leader)
  }

  private store(identity: Identity): Promise<void> {
    this.own = identity
    return this.options.storage.setIdentity(identity)
  }

  private isForeign(other: Identity | undefined): boolean {
    const { own } = this
    return own.kind === 'Named' && other?.kind === 'Named' && other.id !== own.id
  }

  /** Returns whether a vote names a candidate whose history may be another ensemble's. */
  private isUnconfirmed(vote: Vote): boolean {
    const { acceptedEpoch, self } = this.options.peer()
    if (vote.leader === self || !isComplete(vote) || this.isOtherImplementation(vote.leader)) return false
    const candidate = this.reports.get(vote.leader)?.identity
    if (candidate?.kind === 'Named') return this.isForeign(candidate)
    // A server of this ensemble can lack the id for a moment after it was chosen.
    return candidate?.kind === 'Imported' || vote.peerEpoch > acceptedEpoch
  }

  /** Spreads the id among the servers of an established leader, or chooses one if none has any. */
  private agree(): void {
    const { storage, peer, notify, newId } = this.options
    const { service, self } = peer()
    if (service.kind === 'NotServing') return
    const leader = service.kind === 'Leader' ? self : service.leader
    // Only these notifications are known to be recent.
    const isCurrent = ({ state, vote }: Notification): boolean =>
      state !== 'LOOKING' && vote.leader === leader && vote.peerEpoch === service.epoch
    const companions = [...this.reports].filter(([, { notification }]) => isCurrent(notification))
    const unnamed = companions.filter(([, { identity }]) => identity?.kind === 'Unnamed').map(([id]) => id)
    const announce = (): void => {
      if (leader !== self) return
      for (const id of unnamed) {
        this.reports.delete(id)
        notify(id)
      }
    }
    if (storage.identity.kind === 'Named') announce()
    if (this.own.kind === 'Named') return
    // RECV-16.3
    const known = companions.map(([, { identity }]) => identity).find((identity) => identity?.kind === 'Named')
    // RECV-16.4
    const isNew =
      leader === self && unnamed.length > 0 && allVoters(peer()).every((id) => id === self || unnamed.includes(id))
    if (known !== undefined || isNew) void this.store(known ?? { kind: 'Named', id: newId() }).then(announce)
  }

  private reportConflict(from: ServerId, id: string): void {
    this.options.log.error(
      `ignoring server ${from}: its data belongs to ensemble ${id}, and this server's to ensemble ${tagOf(this.own)}. ` +
        'Remedy: find the server whose id differs from all others. Mount its own volume, or move its version-2 ' +
        'directories aside, and restart it',
      'ensemble.differs',
    )
  }
}

const syncedLearnersOf = ({ role }: Peer<unknown>): readonly ServerId[] =>
  role.kind === 'Leading' ? role.learners.filter(({ stage }) => stage.kind === 'Synced').map(({ id }) => id) : []
