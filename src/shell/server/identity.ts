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
import { assert } from '../runtime/assert.js'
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

  /** Records a notification. Returns the part of it that the core may see, if any. */
  admit(from: ServerId, notification: Notification, tag: string | undefined): Notification | undefined {
    const peer = this.options.peer()
    const before = this.reports.get(from)?.identity
    const sender = tag === undefined ? undefined : identityOf(tag)
    if (allVoters(peer).includes(from) || syncedLearnersOf(peer).includes(from))
      this.reports.set(from, { identity: sender, notification })
    // RECV-16.1
    if (this.isForeign(sender)) {
      if (before === undefined || tagOf(before) !== tag) this.reportConflict(from, tag ?? '')
      // The sender needs a response to find out why it is alone.
      if (notification.state === 'LOOKING' && peer.role.kind !== 'Looking') this.options.notify(from)
      return undefined
    }
    this.spread()
    // Only an election adopts votes. Otherwise the core responds with the leader, which the sender may then join.
    if (peer.role.kind === 'Looking' && this.mustIgnore(notification, sender)) {
      if (notification.vote.leader === from) this.reportUnconfirmed(from)
      return undefined
    }
    // RECV-16.2: the configuration comes from the same files as the history.
    const isUnconfirmed = this.isSettled() && sender !== undefined && sender.kind !== 'Named'
    return isUnconfirmed ? withoutConfiguration(notification) : notification
  }

  /** Returns whether the last notification of a server shows that it runs another implementation. */
  isOtherImplementation(id: ServerId): boolean {
    return this.reports.has(id) && this.reports.get(id)?.identity === undefined
  }

  /** Returns whether some member is known to run another implementation. */
  isMixed(): boolean {
    const peer = this.options.peer()
    return [...allVoters(peer), ...syncedLearnersOf(peer)].some((id) => this.isOtherImplementation(id))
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
    assert(!this.isForeign(identity) && stageOf(identity) >= stageOf(this.own), 'a server keeps its ensemble id')
    this.own = identity
    return this.options.storage.setIdentity(identity)
  }

  private isForeign(other: Identity | undefined): boolean {
    const { own } = this
    return own.kind === 'Named' && other?.kind === 'Named' && other.id !== own.id
  }

  private isSettled(): boolean {
    return stageOf(this.own) === STAGE.settled
  }

  /** Returns whether a vote could elect a history that may be another ensemble's. RECV-16.2. */
  private mustIgnore({ state, vote }: Notification, sender: Identity | undefined): boolean {
    if (this.own.kind !== 'Named') return false
    if (sender?.kind === 'Imported') return true
    // The vote names an established leader, this server, or a candidate that claims no history.
    if (state !== 'LOOKING' || vote.leader === this.options.peer().self || !isComplete(vote)) return false
    if (this.isOtherImplementation(vote.leader)) return false
    const candidate = this.reports.get(vote.leader)?.identity
    // A sender with the id may have adopted the vote before the candidate's data was replaced. A candidate with another
    // id ignores these votes and cannot lead, and only an attempt to follow it makes the sender vote again.
    if (candidate?.kind === 'Named') return this.isForeign(candidate) && sender?.kind !== 'Named'
    if (candidate?.kind === 'Imported') return true
    // Until the id is settled, a quorum that lacks it can start later epochs. A sender with the id has checked the
    // candidate, which may have stopped since.
    return this.isSettled() && sender?.kind === 'Unnamed'
  }

  /** Spreads the id among the servers of an established leader. The leader chooses it, and later settles it. */
  private spread(): void {
    const { peer, notify } = this.options
    const { service, self } = peer()
    if (service.kind === 'NotServing') return
    const leader = service.kind === 'Leader' ? self : service.leader
    const servers = this.serversOf(leader, service.epoch)
    // RECV-16.3
    const known = [...servers.values()].find((identity) => stageOf(identity) > stageOf(this.own))
    const next = known ?? (leader === self ? this.nextIdentity(servers) : undefined)
    if (next !== undefined) void this.store(next).then(() => (leader === self ? this.spread() : notify(leader)))
    else if (leader === self) this.informLearners(servers)
  }

  /** Returns the identities of the peers that have reported this leader and epoch. Only those are known to be recent. */
  private serversOf(leader: ServerId, epoch: number): ReadonlyMap<ServerId, Identity> {
    const isCurrent = ({ state, vote }: Notification): boolean =>
      state !== 'LOOKING' && vote.leader === leader && vote.peerEpoch === epoch
    return new Map(
      [...this.reports].flatMap(([id, { identity, notification }]) =>
        identity === undefined || this.isForeign(identity) || !isCurrent(notification) ? [] : [[id, identity] as const],
      ),
    )
  }

  /** Returns the leader's next stage, once all other voters have reached its current one. RECV-16.4. */
  private nextIdentity(learners: ReadonlyMap<ServerId, Identity>): Identity | undefined {
    const { own, options } = this
    const peer = options.peer()
    const isLevel = (id: ServerId): boolean =>
      id === peer.self || (learners.has(id) && stageOf(learners.get(id)) === stageOf(own))
    if (this.isSettled() || learners.size === 0 || !allVoters(peer).every(isLevel)) return undefined
    return own.kind === 'Named' ? { ...own, isSettled: true } : { kind: 'Named', id: options.newId(), isSettled: false }
  }

  /** Sends the leader's identity to the learners that are at an earlier stage. */
  private informLearners(learners: ReadonlyMap<ServerId, Identity>): void {
    const { notify, storage } = this.options
    for (const [id, identity] of learners) {
      if (stageOf(identity) >= stageOf(storage.identity)) continue
      // The learner reports again once it has stored the change. Until then, it needs no second notification.
      this.reports.delete(id)
      notify(id)
    }
  }

  private reportUnconfirmed(from: ServerId): void {
    this.options.log.warn(
      `ignoring the vote of server ${from}: its data has no ensemble id. Remedy: start all other voters. ` +
        'See docs/troubleshooting.md#data-of-another-ensemble',
      'ensemble.unconfirmed',
    )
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

const withoutConfiguration = ({ state, vote, round, configurationVersion }: Notification): Notification => ({
  state,
  vote,
  round,
  configurationVersion,
})

const syncedLearnersOf = ({ role }: Peer<unknown>): readonly ServerId[] =>
  role.kind === 'Leading' ? role.learners.filter(({ stage }) => stage.kind === 'Synced').map(({ id }) => id) : []
