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

/** Follows the id in a tag until the id is settled. */
const NEW = '_new'

/** Returns the tag that carries an identity in a notification. */
const tagOf = (identity: Identity): string =>
  identity.kind === 'Named' ? identity.id + (identity.isSettled ? '' : NEW) : identity.kind

const identityOf = (tag: string): Identity =>
  tag === 'Imported' || tag === 'Unnamed'
    ? { kind: tag }
    : { kind: 'Named', id: tag.replace(NEW, ''), isSettled: !tag.endsWith(NEW) }

/** A server goes through these stages in order. */
const STAGE = { none: 0, named: 1, settled: 2 } as const

const stageOf = (identity: Identity | undefined): number =>
  identity?.kind === 'Named' ? STAGE[identity.isSettled ? 'settled' : 'named'] : STAGE.none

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
    if (report.identity?.kind !== 'Imported' && (state !== 'LOOKING' || !this.isUnconfirmed(vote, report.identity)))
      return true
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
    const isAgreed = [leader?.identity, this.own].every((each) => stageOf(each) === STAGE.settled)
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
  private isUnconfirmed(vote: Vote, sender: Identity | undefined): boolean {
    const { acceptedEpoch, self } = this.options.peer()
    if (vote.leader === self || !isComplete(vote) || this.isOtherImplementation(vote.leader)) return false
    const candidate = this.reports.get(vote.leader)?.identity
    if (candidate?.kind === 'Named') return this.isForeign(candidate)
    if (candidate?.kind === 'Imported') return true
    // Until the id is settled, a quorum that lacks it can start later epochs. A sender with the id has checked the
    // candidate, which may have stopped since.
    return stageOf(this.own) === STAGE.settled && sender?.kind === 'Unnamed' && vote.peerEpoch > acceptedEpoch
  }

  /** Spreads the id among the servers of an established leader. The leader chooses it, and later settles it. */
  private agree(): void {
    const { storage, peer, notify, newId } = this.options
    const { service, self } = peer()
    if (service.kind === 'NotServing') return
    const leader = service.kind === 'Leader' ? self : service.leader
    // Only these notifications are known to be recent.
    const isCurrent = ({ state, vote }: Notification): boolean =>
      state !== 'LOOKING' && vote.leader === leader && vote.peerEpoch === service.epoch
    const companions = new Map(
      [...this.reports].flatMap(([id, { identity, notification }]) =>
        identity === undefined || this.isForeign(identity) || !isCurrent(notification) ? [] : [[id, identity] as const],
      ),
    )
    const stage = stageOf(this.own)
    const others = allVoters(peer()).filter((id) => id !== self)
    const isUnanimous = others.every((id) => companions.has(id) && stageOf(companions.get(id)) === stage)
    const advance = (own: Identity): Identity =>
      own.kind === 'Named' ? { ...own, isSettled: true } : { kind: 'Named', id: newId(), isSettled: false }
    // RECV-16.3
    const known = [...companions.values()].find((identity) => stageOf(identity) > stage)
    // RECV-16.4
    const mayAdvance = leader === self && stage < STAGE.settled && companions.size > 0 && isUnanimous
    const next = known ?? (mayAdvance ? advance(this.own) : undefined)
    if (next !== undefined) void this.store(next).then(() => (leader === self ? this.agree() : notify(leader)))
    else if (leader === self)
      for (const [id, identity] of companions) {
        if (stageOf(identity) >= stageOf(storage.identity)) continue
        // The learner responds once it has stored the change.
        this.reports.delete(id)
        notify(id)
      }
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
