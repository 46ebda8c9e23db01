/** The parts of the simulator that the invariant checkers read. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Database } from '../../../src/service/database.js'
import type { Disk } from '../../world/disks/disk.js'
import type { EnsembleAge } from '../../world/ensemble-age.js'
import type { QuorumPredicate } from '../../world/quorums.js'
import { quorumPredicateOf } from '../../world/quorums.js'
import type { ConfigurationsCheck, ConfigurationsHost, Voters } from './configurations.js'
import { makeConfigurations } from './configurations.js'

export interface ChecksHost extends ConfigurationsHost {
  /** The quorum predicate for the initial voters. Defaults to a majority. */
  readonly decide?: QuorumPredicate | undefined
  /** The epochs and zxid counters that the run skips. */
  readonly past?: EnsembleAge
  readonly digestOf: (database: Database) => bigint
}

/** Evaluates quorums over the voters' disks. */
export interface Electorate {
  readonly configurations: ConfigurationsCheck
  /** Returns whether the server is complete (ELEC-10), and a voter in any configuration proposed so far. */
  readonly isVoter: (server: ServerId) => boolean
  /** Returns the voters whose disks satisfy the predicate. An incomplete voter counts with its former disk. */
  readonly votersWhere: (predicate: (disk: ReturnType<Disk['vouched']>) => boolean) => Voters
  readonly isQuorum: (some: Voters, voters: Voters) => boolean
}

/** Creates the quorum evaluator that the checkers share. */
export const makeElectorate = (host: ChecksHost): Electorate => {
  const { disk, decide } = host
  const tracker = makeConfigurations(host)
  return {
    configurations: tracker,
    isVoter: (server) => tracker.everVoters().includes(server) && disk(server).isComplete(),
    votersWhere: (predicate) => tracker.everVoters().filter((voter) => predicate(disk(voter).vouched())),
    // Without a custom predicate (`decide`) there are no weighted groups, so a quorum is a plain majority.
    isQuorum: (ids, voters) => (decide ?? quorumPredicateOf(voters, undefined))(ids),
  }
}
