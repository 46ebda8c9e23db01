/** The parts of the simulator that the invariant checkers read, and the state that they share. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Entry } from '../../../src/core/message.js'
import type { Epoch, Zxid } from '../../../src/core/zxid.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { Disk } from '../../world/disks/disk.js'
import type { EnsembleAge } from '../../world/ensemble-age.js'
import type { QuorumPredicate } from '../../world/quorums.js'
import { quorumPredicateOf } from '../../world/quorums.js'
import { originOf } from '../../world/ensemble-age.js'
import type { ConfigurationsCheck, ConfigurationsHost, Voters } from './configurations.js'
import { makeConfigurations } from './configurations.js'
import { makeReplicaComparison } from './replicas.js'
import type { ServerRecords } from './server-record.js'
import { makeServerRecords } from './server-record.js'

export interface ChecksHost extends ConfigurationsHost {
  /** The quorum predicate for the initial voters. Defaults to a majority. */
  readonly decide?: QuorumPredicate | undefined
  /** The epochs and zxid counters that the run skips. */
  readonly past?: EnsembleAge
}

/** An entry and its predecessor, as the first server to log its zxid wrote them. */
interface LoggedEntry {
  readonly server: ServerId
  readonly entry: Entry<Transaction>
  readonly previous: Zxid
}

export interface Context extends ChecksHost {
  readonly recordOf: ServerRecords
  readonly configurations: ConfigurationsCheck
  /** The zxid that precedes the first entry. */
  readonly origin: Zxid
  readonly logged: Map<number, LoggedEntry>
  /** The committed sequence so far. */
  readonly committed: Entry<Transaction>[]
  readonly committedKeys: Set<number>
  /** The voters whose quorum has made the latest commit. That quorum has all committed entries. */
  lastVoters: Voters
  /** The established leaders, oldest first. */
  readonly leaderships: { readonly leader: ServerId; readonly epoch: Epoch; readonly initialEnd: Zxid }[]
  /** The last zxid of the initial history of each epoch, once it is known. */
  readonly initialEnds: Map<Epoch, Zxid>
  readonly compareReplicas: ReturnType<typeof makeReplicaComparison>
}

export const makeContext = (host: ChecksHost): Context => ({
  ...host,
  recordOf: makeServerRecords(),
  configurations: makeConfigurations(host),
  origin: originOf(host.past ?? {}),
  logged: new Map(),
  committed: [],
  committedKeys: new Set(),
  lastVoters: [],
  leaderships: [],
  initialEnds: new Map(),
  compareReplicas: makeReplicaComparison(host.report),
})

/** Returns whether the server is complete (ELEC-10), and a voter in any configuration proposed so far. */
export const isVoter = ({ configurations, disk }: Context, server: ServerId): boolean =>
  configurations.everVoters().includes(server) && disk(server).isComplete()

/** Returns the voters whose disks satisfy the predicate. An incomplete voter counts with its former disk. */
export const votersWhere = (context: Context, predicate: (disk: ReturnType<Disk['vouched']>) => boolean): Voters =>
  context.configurations.everVoters().filter((voter) => predicate(context.disk(voter).vouched()))

/** Returns whether `ids` are a quorum of `voters`: by the run's weighted groups, or else as a majority. */
export const isQuorum = ({ decide }: Context, ids: Voters, voters: Voters): boolean =>
  (decide ?? quorumPredicateOf(voters, undefined))(ids)
