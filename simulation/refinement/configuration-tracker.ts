/**
 * Applies the rules of configuration-rules.ts to a run. It records reconfigurations when they are proposed, and reads
 * everything else from the abstract state. It only chooses the quorums and configurations of an action. The guards in
 * spec/configurations.ts then check that choice, except in the oracle.
 *
 * The *abstract state* is the state of the specification (spec/zab.ts). A reconfiguration is a transaction, and its
 * zxid is the `version` of the new configuration. `count` records that the run reached a rare case.
 */
import type { Configuration, ServerId } from '../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { sizeOf } from '../../spec/logic/structure.js'
import * as Symbols from '../../spec/symbols.js'
import type { Reconfigurations } from './configuration-rules.js'
import { describeConfigurations, requiredConfigurations, canActivate, canPropose, upTo } from './configuration-rules.js'
import { reconfigurationSituations } from './situations.js'
import type { QuorumRequirement } from './quorums.js'
import type { Reader, Relation } from './reader.js'
import type { Universe } from './universe.js'
import type { Violation } from './violation.js'

export interface ConfigurationTracker {
  // These return the quorums that each action requires. `epoch` and `node` are indices in the model (universe.ts).
  readonly toStart: (leader: ServerId, node: number, epoch: number) => QuorumRequirement
  readonly toEstablish: (epoch: number) => QuorumRequirement
  readonly toCommit: (zxid: Zxid) => QuorumRequirement
  /** Records a proposed reconfiguration and checks RECFG-1. */
  readonly proposed: (server: ServerId, zxid: Zxid, configuration: Configuration) => void
  /** Checks that the server may activate the configuration (RECFG-5, RECFG-9). */
  readonly activated: (server: ServerId, configuration: Configuration) => void
}

/** The parts of the abstract system that the tracker uses. */
interface TrackedSystem {
  readonly universe: Universe
  readonly reader: Reader
  readonly violated: (violation: Violation) => void
}

/** Creates a tracker for one run, starting from the `initial` configuration. */
export const makeConfigurationTracker = (
  initial: Configuration,
  system: TrackedSystem,
  count: (what: string) => void = () => undefined,
): ConfigurationTracker => new Tracker(initial, system, count)

class Tracker implements ConfigurationTracker {
  /** All proposed reconfigurations, in zxid order. */
  private known: readonly Configuration[] = []

  constructor(
    private readonly initial: Configuration,
    private readonly system: TrackedSystem,
    private readonly count: (what: string) => void,
  ) {}

  /**
   * Returns the quorums that may start an epoch. Each includes the leader, which supplies the initial history, even if
   * a pending reconfiguration removes the leader from the voters.
   */
  toStart(leader: ServerId, node: number, epoch: number): QuorumRequirement {
    const reported = this.reconfigurationsIn(epoch, Symbols.reported, node, epoch)
    if (isLastPending(reported)) this.count(reconfigurationSituations.unfinished)
    return this.requirementOf(reported, ['RECFG-6', 'RECFG-3'], leader)
  }

  toEstablish(epoch: number): QuorumRequirement {
    // An epoch has no proposals before it is established, so its epoch history is still the initial history.
    return this.requirementOf(this.reconfigurationsIn(epoch, Symbols.epochHistory, epoch), ['RECFG-6'])
  }

  /** Returns the quorums that may commit the zxid, given the reconfigurations up to it. */
  toCommit(zxid: Zxid): QuorumRequirement {
    const before = upTo(this.inEpochOf(zxid), zxid)
    if (isLastPending(before)) this.count(reconfigurationSituations.joint)
    return this.requirementOf(before, ['RECFG-3'])
  }

  /** Checks that all earlier reconfigurations are committed (RECFG-1), and records the new one under its zxid. */
  proposed(server: ServerId, zxid: Zxid, configuration: Configuration): void {
    const before = this.inEpochOf(zxid).filter((other) => Zxids.isBefore(other.configuration.version, zxid))
    const pending = before.at(-1)?.configuration.version ?? Zxids.ZERO
    if (!canPropose(before))
      this.system.violated({ id: 'RECFG-1', what: showEarlyProposal(server, zxid, pending), clauses: ['RECFG-1'] })
    this.count(reconfigurationSituations.proposed)
    const others = this.known.filter(({ version }) => !Zxids.equals(version, zxid))
    this.known = [...others, { ...configuration, version: zxid }].toSorted(byVersion)
    const { universe, reader } = this.system
    universe.configurations?.define(reader.transactionOf(zxid), configuration.quorums)
    // The invariant speaks of all quorums of the configuration, so add them before any action needs one.
    universe.quorumsOf([configuration.quorums])
  }

  /** Checks that the server activates a committed configuration (RECFG-5, RECFG-9). */
  activated(server: ServerId, configuration: Configuration): void {
    const committed = this.known.filter((each) => this.isIn(each, Symbols.committed))
    if (!canActivate(this.initial, committed, (epoch) => this.isAgreed(epoch), configuration)) {
      const what = showEarlyActivation(server, configuration)
      this.system.violated({ id: 'RECFG-5', what, clauses: ['RECFG-5', 'RECFG-9'] })
    }
    // A version e:0 only relabels the initial configuration, so it does not count as a reconfiguration.
    if (!Zxids.isNewLeaderZxid(configuration.version)) this.count(reconfigurationSituations.activated)
  }

  /** Returns whether `relation(...first, t)` holds for the transaction t that proposed the configuration. */
  private isIn({ version }: Configuration, relation: Relation, ...first: readonly number[]): boolean {
    const transaction = this.system.universe.transactionOf(version)
    return transaction !== undefined && this.system.reader.holds(relation, ...first, transaction)
  }

  /** Returns the proposed reconfigurations t for which `relation(...first, t)` holds, as `epoch` may regard them. */
  private reconfigurationsIn(epoch: number, relation: Relation, ...first: readonly number[]): Reconfigurations {
    return this.known
      .filter((configuration) => this.isIn(configuration, relation, ...first))
      .map((configuration) => ({ configuration, isCommitted: this.isCommittedBy(epoch, configuration) }))
  }

  /** Returns whether this epoch or an earlier one has committed the configuration. */
  private isCommittedBy(epoch: number, configuration: Configuration): boolean {
    for (let each = epoch; each > 0; each -= 1) if (this.isIn(configuration, Symbols.committedIn, each)) return true
    return false
  }

  private inEpochOf(zxid: Zxid): Reconfigurations {
    const epoch = this.system.reader.epochOf(zxid.epoch)
    return this.reconfigurationsIn(epoch, Symbols.epochHistory, epoch)
  }

  /**
   * Returns the quorums that a history with these reconfigurations requires. `including` is added to each quorum, and a
   * violation cites `clauses`.
   */
  private requirementOf(
    history: Reconfigurations,
    clauses: readonly string[],
    including?: ServerId,
  ): QuorumRequirement {
    const configurations = requiredConfigurations(this.initial, history)
    const systems = configurations.map(({ quorums }) => quorums)
    const quorums = this.system.universe.quorumsOf(systems, including)
    const [active = 0, latest = active] = configurations.map((each) => this.indexOf(each))
    return { quorums, parameters: { active, latest }, description: describeConfigurations(configurations), clauses }
  }

  private indexOf(configuration: Configuration): number {
    const { universe, reader } = this.system
    if (configuration === this.initial) return 0
    return universe.configurations?.idOf(reader.transactionOf(configuration.version)) ?? 0
  }

  /**
   * Returns whether this epoch or a later epoch is established. A later leader can inherit the configuration version
   * that an earlier leader assigned.
   */
  private isAgreed(epoch: Epoch): boolean {
    const { universe, reader } = this.system
    const epochs = Array.from({ length: sizeOf(universe.structure, 'epoch') }, (_, id) => id)
    return epochs.slice(reader.epochOf(epoch)).some((id) => reader.holds(Symbols.established, id))
  }
}

const isLastPending = (history: Reconfigurations): boolean => history.at(-1)?.isCommitted === false

const byVersion = (one: Configuration, other: Configuration): number => Zxids.compare(one.version, other.version)

const showEarlyProposal = (server: ServerId, zxid: Zxid, before: Zxid): string =>
  `server ${server} proposes reconfiguration ${Zxids.show(zxid)} ` +
  `before reconfiguration ${Zxids.show(before)} is committed`

const showEarlyActivation = (server: ServerId, configuration: Configuration): string =>
  `server ${server} activates the uncommitted configuration ${describeConfigurations([configuration])}`
