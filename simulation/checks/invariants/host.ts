/** The parts of the simulator that the invariant checkers read. */
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { Database } from '../../../src/service/database.js'
import type { Disk } from '../../world/disks/disk.js'
import type { EnsembleAge } from '../../world/ensemble-age.js'
import type { QuorumPredicate } from '../../world/quorums.js'
import { quorumPredicateOf } from '../../world/quorums.js'
import type { Report } from '../../world/world-hooks.js'
import type { ConfigurationsCheck, Voters } from './configurations.js'
import { makeConfigurations } from './configurations.js'

export interface ChecksHost {
  readonly voters: readonly ServerId[]
  readonly disk: (server: ServerId) => Disk
  /** The initial configuration, if reconfiguration is enabled. */
  readonly ensemble?: Configuration | undefined
  /** Needed only if reconfiguration is enabled. */
  readonly configurations?: ConfigurationsCheck | undefined
  /** Returns whether the server is a prospective or established leader. */
  readonly isLeading?: (server: ServerId) => boolean
  /** The quorum predicate for the initial voters. Defaults to a majority. */
  readonly decide?: QuorumPredicate | undefined
  /** The epochs and zxid counters that the run skips. */
  readonly past?: EnsembleAge
  readonly digestOf: (database: Database) => bigint
  readonly report: Report
}

/** Evaluates quorums over the voters' disks. */
export interface Electorate {
  readonly configurations: ConfigurationsCheck
  /** Returns whether the server is complete (ELEC-10), and a voter in any configuration proposed so far. */
  readonly isVoter: (server: ServerId) => boolean
  /** Returns the voters whose disks satisfy the predicate. An incomplete voter counts with its former disk. */
  readonly votersWhere: (predicate: (disk: ReturnType<Disk['vouched']>) => boolean) => Voters
  readonly isQuorum: (some: Voters, voterSets: readonly Voters[]) => boolean
}

/** Creates the quorum evaluator that the checkers share. */
export const makeElectorate = ({ voters, disk, configurations, decide, report }: ChecksHost): Electorate => {
  // The host supplies a tracker only if reconfiguration is enabled. Otherwise the voters are fixed.
  const isReconfigurable = false
  const tracker = configurations ?? makeConfigurations(voters, isReconfigurable, report)
  return {
    configurations: tracker,
    isVoter: (server) => tracker.everVoters().includes(server) && disk(server).isComplete(),
    votersWhere: (predicate) => tracker.everVoters().filter((voter) => predicate(disk(voter).vouched())),
    // Without a custom predicate (`decide`) there are no weighted groups, so each set needs a plain majority.
    isQuorum: (ids, voterSets) => voterSets.every((set) => (decide ?? quorumPredicateOf(set, undefined))(ids)),
  }
}
