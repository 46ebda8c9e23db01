/** Determines which actions a server's local state enables. */
import { isRight } from 'fp-ts/lib/Either.js'
import type { CoreConfig } from '../../../src/core/config.js'
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import { isCountedWith, isLeading } from '../../../src/core/leader/learners.js'
import { allVoters, quorumSystems } from '../../../src/core/membership.js'
import type { Peer } from '../../../src/core/peer.js'
import { canReconfigure } from '../../../src/core/peer.js'
import { areSame } from '../../../src/core/quorum.js'
import type { Rules } from '../../../src/core/rules.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Voters } from './configurations.js'
import { configurationWith } from './configurations.js'
import { awaitedWrites } from './node-step.js'
import type { Reductions } from '../reductions.js'
import type { NodeState, Transaction } from './node-state.js'
import { isLinked } from './node-state.js'

/** The enabling conditions of a server's actions, computed once per server state. */
export interface EnabledActions {
  readonly role: 'Looking' | 'Connecting' | 'Following' | 'Preparing' | 'Broadcasting' | 'Stopped'
  readonly leader: ServerId
  readonly isLinked: boolean
  /** Whether the server is LOOKING and a quorum supports its vote. */
  readonly isFinalizing: boolean
  readonly hasQuorum: boolean
  readonly learners: readonly ServerId[]
  readonly writes: number
  /** The number of records in each unsynced write: the entry count for an append, otherwise 1. */
  readonly records: readonly number[]
  /** The choices for how many writes the next fsync makes durable. */
  readonly syncs: readonly number[]
  /** Present only with reconfiguration. */
  readonly configurationView?: ConfigurationView
}

/** A server's view of the configuration. */
interface ConfigurationView {
  /** The servers whose votes this server accepts. */
  readonly voters: readonly ServerId[]
  readonly committed: Zxid
  /** The configurations that other servers may learn from this server. */
  readonly announced: readonly Configuration[]
  /** The voter sets that this server may propose now (RECFG-1, RECFG-2). */
  readonly proposable: readonly Voters[]
}

/** The inputs needed to determine which reconfigurations a server may propose. */
export interface ReconfigurationOptions {
  readonly config: CoreConfig
  readonly candidates: readonly Voters[]
}

/** Returns true for a prospective or established leader. */
export const isLeader = (role: EnabledActions['role']): boolean => role === 'Preparing' || role === 'Broadcasting'

/**
 * Summarizes one server state as the facts that actions.ts needs to list its transitions: its role, its pending writes
 * and possible fsyncs and, for a leader, its learners and whether a quorum is in sync.
 */
export const readEnabledActions = (
  rules: Rules,
  node: NodeState,
  reductions: Reductions,
  reconfiguration?: ReconfigurationOptions,
): EnabledActions => {
  const { peer, writes } = node
  const { role } = peer
  // The defaults for all roles. Leader 0 means that the server follows no leader.
  const base = {
    leader: 0,
    isLinked: isLinked(peer),
    isFinalizing: role.kind === 'Looking' && role.finalizing,
    hasQuorum: false,
    learners: [],
    writes: writes.length,
    records: writes.map(({ durable }) => (durable.kind === 'Append' ? durable.entries.length : 1)),
    syncs: syncChoicesOf(node, reductions),
    ...(reconfiguration === undefined ? {} : { configurationView: configurationViewOf(peer, reconfiguration) }),
  }
  switch (role.kind) {
    case 'Stopped':
    case 'Looking':
      return { ...base, role: role.kind }
    case 'Following':
    case 'Observing':
      return { ...base, role: role.phase.kind === 'Connecting' ? 'Connecting' : 'Following', leader: role.leader }
    case 'Leading':
      return {
        ...base,
        role: role.phase.kind === 'Broadcasting' ? 'Broadcasting' : 'Preparing',
        learners: role.learners.map(({ id }) => id),
        hasQuorum: hasSyncedQuorum(rules, peer),
      }
  }
}

/**
 * Returns the choices for how many pending writes the next fsync makes durable. With the reduction, an fsync ends at
 * the next write that the server is waiting for. A shorter fsync adds no behaviour: the server does not react, and the
 * writes may survive a crash anyway. A longer one is equivalent to several short ones.
 */
const syncChoicesOf = (node: NodeState, { syncWhatIsAwaited }: Reductions): readonly number[] => {
  const counts = node.writes.map((_, index) => index + 1)
  const upToFirstAwaited = awaitedWrites(node).indexOf(true) + 1
  return syncWhatIsAwaited ? counts.filter((count) => count === upToFirstAwaited) : counts
}

/** Returns whether the server leads and forms a quorum with its synchronized followers (BCAST-8). */
const hasSyncedQuorum = (rules: Rules, peer: Peer<Transaction>): boolean => {
  if (!isLeading(peer)) return false
  const isSynced = isCountedWith(peer, ({ stage }) => stage.kind === 'Synced')
  return rules.premises['BCAST-8.quorum'](quorumSystems(peer), isSynced)
}

/**
 * Returns the configurations that the server knows, and the voter sets that it may propose. A candidate set may be
 * proposed if it differs from the committed voters and the core would accept the request.
 */
const configurationViewOf = (
  peer: Peer<Transaction>,
  { config, candidates }: ReconfigurationOptions,
): ConfigurationView => {
  const { committed } = peer.configuration
  return {
    voters: allVoters(peer),
    committed: committed.version,
    announced: announcedConfigurationsOf(peer),
    proposable: candidates.filter(
      (voters) =>
        !areSame([committed.quorums], [{ kind: 'Majority', voters }]) &&
        isRight(canReconfigure(config, peer, configurationWith(voters))),
    ),
  }
}

/**
 * Returns the configurations that this server's notifications may carry (RECFG-7). These include earlier committed
 * configurations, because a notification may be delayed.
 */
const announcedConfigurationsOf = ({
  configuration: { committed },
  history,
}: Peer<Transaction>): readonly Configuration[] => [
  committed,
  ...Sequences.slice(history.entries, 0, history.delivered).flatMap(({ configuration }) =>
    configuration !== undefined && Zxids.isBefore(configuration.version, committed.version) ? [configuration] : [],
  ),
]
