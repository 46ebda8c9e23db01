/** Ignores the servers of another ensemble (RECV-16), and records which peers run another implementation. */
import type { ServerId } from '../../core/configuration.js'
import { allVoters } from '../../core/membership.js'
import type { Notification } from '../../core/message.js'
import type { Peer } from '../../core/state.js'
import type { Log } from '../runtime/log.js'

export interface IdentityOptions {
  readonly ensembleId: string | undefined
  readonly peer: () => Peer<unknown>
  /** Sends this server's current notification. */
  readonly notify: (to: ServerId) => void
  readonly log: Pick<Log, 'error'>
}

const REPORT_INTERVAL_MS = 60_000

export class EnsembleIdentity {
  /** Holds only voters, because other senders can claim any number of ids. */
  private readonly others = new Set<ServerId>()
  private reportedAtMs = -Infinity

  constructor(private readonly options: IdentityOptions) {}

  /** Records a notification. Returns whether the core may see it. */
  admit(from: ServerId, { state }: Notification, tag: string | undefined): boolean {
    const { ensembleId, log, notify, peer } = this.options
    if (tag === undefined && allVoters(peer()).includes(from)) this.others.add(from)
    else this.others.delete(from)
    if (ensembleId === undefined || tag === undefined || tag === '' || tag === ensembleId) return true
    // The sender needs a response to find out why it is alone.
    if (state === 'LOOKING' && peer().role.kind !== 'Looking') notify(from)
    if (performance.now() - this.reportedAtMs < REPORT_INTERVAL_MS) return false
    this.reportedAtMs = performance.now()
    log.error(
      `ignoring server ${from}: its ensembleId is ${tag}, and this server's is ${ensembleId}`,
      'ensemble.differs',
    )
    return false
  }

  /** Returns whether the last notification of a server shows that it runs another implementation. */
  isOtherImplementation(id: ServerId): boolean {
    return this.others.has(id)
  }

  /** Returns whether some voter is known to run another implementation. */
  isMixed(): boolean {
    return allVoters(this.options.peer()).some((id) => this.others.has(id))
  }
}
