/**
 * Decides which quorums each action needs once the voters change. It reads the histories in the state of the
 * specification, and does not rely on the configuration that a server has in memory.
 *
 * A decision needs a quorum of the last configuration in the history (RECFG-3). Apache ZooKeeper also allows a change
 * whose quorums do not overlap the previous ones. Until such a change commits, a decision needs a quorum of both.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { QuorumSystem } from '../../src/core/quorum.js'
import { votersOf } from '../../src/core/quorum.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import * as Symbols from '../../spec/symbols.js'
import type { QuorumRequirement } from './quorums.js'
import type { Reader, Relation } from './reader.js'
import type { Universe } from './universe.js'
import type { Violation } from './violation.js'

/** The quorums that a reconfiguration introduces, and the zxid of its transaction. */
interface Voters {
  readonly version: Zxid
  readonly quorums: QuorumSystem
}

/** In all methods, `epoch` and `node` are indices in the model (universe.ts). */
export class ConfigurationTracker {
  /** All proposed reconfigurations, in zxid order. */
  private known: readonly Voters[] = []

  constructor(
    private readonly universe: Universe,
    private readonly reader: Reader,
    private readonly violated: (violation: Violation) => void,
  ) {}

  /** Returns the quorums that may start an epoch. Each includes the leader, even if its removal is pending. */
  toStart(leader: ServerId, node: number, epoch: number): QuorumRequirement {
    return this.requirementOf(this.changesIn(Symbols.reported, node, epoch), epoch, leader)
  }

  toEstablish(epoch: number): QuorumRequirement {
    // An epoch has no proposals before it is established, so its epoch history is still the initial history.
    return this.requirementOf(this.changesIn(Symbols.epochHistory, epoch), epoch)
  }

  /** Returns the quorums that may commit the zxid. Before a pending change, those of the old voters also suffice. */
  toCommit(zxid: Zxid): QuorumRequirement {
    const epoch = this.reader.epochOf(zxid.epoch)
    const changes = this.changesIn(Symbols.epochHistory, epoch)
    const earlier = changes.filter(({ version }) => !Zxids.isAfter(version, zxid))
    const latest = this.requirementOf(changes, epoch)
    if (earlier.length === changes.length) return latest
    const { quorums, description } = this.requirementOf(earlier, epoch)
    return {
      ...latest,
      quorums: [...latest.quorums, ...quorums],
      description: `${description}, or of ${latest.description}`,
    }
  }

  /** Records a reconfiguration, and checks that the previous one is committed (RECFG-1). */
  proposed(server: ServerId, zxid: Zxid, quorums: QuorumSystem): void {
    const epoch = this.reader.epochOf(zxid.epoch)
    const previous = this.changesIn(Symbols.epochHistory, epoch).findLast(({ version }) =>
      Zxids.isBefore(version, zxid),
    )
    if (previous !== undefined && !this.isCommittedBy(epoch, previous)) {
      const proposes = `server ${server} proposes reconfiguration ${Zxids.show(zxid)}`
      const what = `${proposes} before reconfiguration ${Zxids.show(previous.version)} is committed`
      this.violated({ id: 'RECFG-1', what, clauses: ['RECFG-1'] })
    }
    const others = this.known.filter(({ version }) => !Zxids.equals(version, zxid))
    this.known = [...others, { version: zxid, quorums }].sort((one, other) => Zxids.compare(one.version, other.version))
  }

  /** Returns the quorums that a history with these changes requires. `including` is added to each quorum. */
  private requirementOf(changes: readonly Voters[], epoch: number, including?: ServerId): QuorumRequirement {
    const { universe } = this
    const last = changes.at(-1)
    if (last === undefined) return { quorums: universe.quorums, description: 'the voters', clauses: [] }
    const previous = changes.at(-2) ?? { version: Zxids.ZERO, quorums: universe.quorumSystem }
    const required = this.isCommittedBy(epoch, last) || this.overlap(previous, last) ? [last] : [previous, last]
    const systems = required.map(({ quorums }) => quorums)
    const description = required.map(showVoters).join(' and ')
    return { quorums: universe.quorumsOf(systems, including), description, clauses: ['RECFG-3'] }
  }

  /** Returns whether each quorum of one configuration shares a server with each quorum of the other. */
  private overlap(first: Voters, second: Voters): boolean {
    const { quorumsOf } = this.universe
    return quorumsOf([first.quorums]).every((one) =>
      quorumsOf([second.quorums]).every((other) => one.members.some((id) => other.members.includes(id))),
    )
  }

  /** Returns the reconfigurations t for which `relation(...first, t)` holds. */
  private changesIn(relation: Relation, ...first: readonly number[]): readonly Voters[] {
    return this.known.filter((change) => this.isIn(change, relation, ...first))
  }

  /** A commit by a later epoch does not count, because an epoch in between may have started without the change. */
  private isCommittedBy(epoch: number, change: Voters): boolean {
    for (let each = epoch; each > 0; each -= 1) if (this.isIn(change, Symbols.committedIn, each)) return true
    return false
  }

  private isIn({ version }: Voters, relation: Relation, ...first: readonly number[]): boolean {
    const transaction = this.universe.transactionOf(version)
    return transaction !== undefined && this.reader.holds(relation, ...first, transaction)
  }
}

/** Returns a text such as `{1, 2, 3} (version 1:2)`. */
const showVoters = ({ version, quorums }: Voters): string =>
  `{${votersOf(quorums).join(', ')}} (version ${Zxids.show(version)})`
