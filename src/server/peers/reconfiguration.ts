/**
 * Extracts configurations from transactions and snapshots for the core, which treats both as opaque. RECFG-1, RECFG-3,
 * RECFG-9.
 */
import * as E from 'fp-ts/lib/Either.js'
import type { Configuration, Member } from '../../core/configuration.js'
import { isReplicated } from '../../core/configuration.js'
import type { DurableState } from '../../core/effect.js'
import { isLeading } from '../../core/leader/learners.js'
import { isEnabled, quorumsOf } from '../../core/membership.js'
import type { Entry, LeaderMessage, MessageOf } from '../../core/message.js'
import * as Core from '../../core/peer.js'
import { areSame, isVoter, votersOf } from '../../core/quorum.js'
import { isSynchronized } from '../../core/reconfiguration.js'
import * as Sequences from '../../core/sequence.js'
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import { configurationIn, configurationOf } from '../../service/configuration-node.js'
import { renderConfigurationText } from '../../membership/configuration-text.js'
import type { Database } from '../../service/database.js'
import { withConfigurationText } from '../../service/database.js'
import { type ErrorCode, errorCode } from '../../service/error.js'
import { movedMemberOf } from '../../service/reconfigure.js'
import type { Transaction } from '../../service/transaction.js'
import type { ServerConfig } from '../config.js'
import type { Packet } from '../packet.js'
import type { View } from '../part.js'
import { serversOf } from '../reason.js'
import type { FullView, Server } from '../state.js'
import { scopeOf } from './known-peers.js'

/**
 * Returns the entry, annotated with the configuration that its transaction proposes, if any. A core without
 * reconfiguration ignores the annotation, but the theorem needs the same entries on all servers.
 */
export const withConfiguration = (entry: Entry<Transaction>): Entry<Transaction> => {
  if (entry.configuration !== undefined) return entry
  const configuration = configurationOf(entry.transaction)
  return configuration === undefined ? entry : { ...entry, configuration }
}

/**
 * Returns a fatal error message if the entry holds an unparsable configuration, for example from a newer release.
 * Skipping it would make the server count quorums with an outdated configuration (RECFG-3).
 */
export const configurationErrorOf = (
  config: ServerConfig,
  { zxid, transaction }: Entry<Transaction>,
): string | undefined =>
  isEnabled(config.core) && transaction.record.type === 'reconfig' && configurationOf(transaction) === undefined
    ? `cannot parse the configuration proposed by ${Zxids.show(zxid)}. Run a server version that supports its format`
    : undefined

/** Returns the configuration in a tree, unless it is only the copy of a zoo.cfg. */
const replicatedIn = (database: Database): Configuration | undefined => {
  const configuration = configurationIn(database)
  return configuration !== undefined && isReplicated(configuration) ? configuration : undefined
}

/** Returns the core's SNAP message, including the snapshot's configuration. RECFG-3. */
export const snapMessage = (config: ServerConfig, zxid: Zxid, snapshot: Database): LeaderMessage<Transaction> => {
  const configuration = isEnabled(config.core) ? replicatedIn(snapshot) : undefined
  return { type: 'SNAP', zxid, ...(configuration === undefined ? {} : { configuration }) }
}

/** Adds the configuration that is committed by UPTODATE, because an Apache ZooKeeper learner activates it then. */
export const newLeaderPacket = (
  { config, server: { peer } }: View,
  message: MessageOf<'NEWLEADER'>,
): Extract<Packet, { readonly type: 'NEWLEADER' }> => {
  const { committed, lastSeen } = peer.configuration
  return isEnabled(config.core)
    ? { ...message, configuration: peer.service.kind === 'Leader' ? committed : lastSeen }
    : message
}

/** Adds the configurations of the snapshot and of the log entries to the state recovered from disk. RECFG-3. */
export const withRecoveredConfigurations = (
  durable: DurableState<Transaction>,
  snapshot: Database,
): DurableState<Transaction> => {
  const entries = Sequences.fromArray(Sequences.toArray(durable.entries).map(withConfiguration))
  const configuration = replicatedIn(snapshot)
  return configuration === undefined ? { ...durable, entries } : { ...durable, entries, configuration }
}

/** Returns the members for the first entry. The leader's own line may be only a listen address. RECFG-9. */
export const firstConfigurationOf = ({ knownPeers, peer }: Server): Configuration =>
  withAddressOf(knownPeers.dialledAs, peer.configuration.lastSeen)

/** Gives one member the address in `dialledAs`, if more peers can dial that one. */
const withAddressOf = (dialledAs: Member | undefined, configuration: Configuration): Configuration => {
  const members = configuration.members.map((member) => {
    if (member.id !== dialledAs?.id || scopeOf(dialledAs) <= scopeOf(member)) return member
    const { otherAddresses: _, ...rest } = member
    return { ...rest, host: dialledAs.host, quorumPort: dialledAs.quorumPort, electionPort: dialledAs.electionPort }
  })
  return { ...configuration, members }
}

/**
 * Copies zoo.cfg to /zookeeper/config, unless a replicated configuration applies or `configurationText` is empty.
 *
 * A server without reconfiguration keeps the version of a logged configuration that has its quorums. During the rolling
 * restart that enables reconfiguration, its next snapshot would otherwise name no voters.
 */
export const withConfigurationNode = (config: ServerConfig, database: Database): Database => {
  const { configurationText, core } = config
  if (configurationText === '') return database
  const known = replicatedIn(database)
  if (known !== undefined && isEnabled(config.core)) return database
  if (known === undefined || known.version.counter === 0 || !areSame(known.quorums, core.ensemble.quorums))
    return withConfigurationText(database, configurationText, core.ensemble.version)
  const { members, version } = known
  const own = members.find(({ id }) => id === core.self)
  return withConfigurationText(
    database,
    renderConfigurationText(withAddressOf(own, { ...core.ensemble, version })),
    version,
  )
}

/** Why the leader does not propose a valid configuration: an error for the client, and a reason for the log. */
interface Refusal {
  readonly error: ErrorCode
  readonly reason: string
}

/** Returns why the leader does not propose a valid configuration, if it does not. RECFG-1, RECFG-2. */
export const reconfigRefusalOf = (view: FullView, proposed: Configuration): Refusal | undefined =>
  moveRefusalOf(view, proposed) ?? voterRefusalOf(view, proposed)

/** Refuses a new address for a known id, unless the leader has started with that address in zoo.cfg. RECFG-1. */
const moveRefusalOf = ({ config, server }: FullView, proposed: Configuration): Refusal | undefined => {
  const { committed } = server.peer.configuration
  const moved = movedMemberOf([...committed.members, ...server.recordedMembers.known], config.core.ensemble, proposed)
  if (moved === undefined) return undefined
  const reason =
    `it gives server ${moved.id} a new address, but its old host could vote too, even after a removal. ` +
    'Remedy: add the new host with an id that no server has had, and with an empty data directory'
  return { error: errorCode.BADARGUMENTS, reason }
}

/** Refuses a change that some member would not follow, or for which the voters are not ready. */
const voterRefusalOf = (
  { config, server: { knownPeers, peer } }: FullView,
  proposed: Configuration,
): Refusal | undefined => {
  const { committed } = peer.configuration
  const members = [...committed.members, ...proposed.members]
  const fixed = members.find(({ id }) => knownPeers.withFixedVoters.includes(id))
  if (fixed !== undefined) {
    const reason = `server ${fixed.id} would keep the old voters. Remedy: restart it with reconfigEnabled=true`
    return { error: errorCode.RECONFIGDISABLED, reason }
  }
  const foreign = members.find(({ id }) => knownPeers.otherImplementations.includes(id))
  if (foreign !== undefined) {
    const reason = `server ${foreign.id} runs Apache ZooKeeper, which counts quorums differently. Remedy: migrate it first`
    return { error: errorCode.BADARGUMENTS, reason }
  }
  const unnamed = knownPeers.withoutId.find((id) => isVoter(proposed.quorums, id) && !isVoter(committed.quorums, id))
  if (unnamed !== undefined) {
    const reason = `the voters would ignore server ${unnamed}, which has no ensembleId. Remedy: restart it with that id`
    return { error: errorCode.BADARGUMENTS, reason }
  }
  const leader = Core.canReconfigure(config.core, peer, proposed)
  if (E.isRight(leader)) return undefined
  if (leader.left === 'NoOverlap') return { error: errorCode.BADARGUMENTS, reason: describeSteps(committed, proposed) }
  if (leader.left === 'VoterMissing') return { error: errorCode.NEWCONFIGNOQUORUM, reason: describeMissingVoters(peer) }
  const reason =
    leader.left === 'NotSynchronized'
      ? 'the new voter is not synchronized. Remedy: first add it as an observer, start it, and wait until it serves, as "zab member add" does. See docs/hand-written.md#add-a-server'
      : 'too few of the new voters follow this leader, and observers do not count. Remedy: see docs/hand-written.md#if-a-request-fails'
  return { error: errorCode.NEWCONFIGNOQUORUM, reason }
}

const describeMissingVoters = (peer: Server['peer']): string => {
  const missing = votersOf(quorumsOf(peer)).filter((id) => isLeading(peer) && !isSynchronized(peer)(id))
  return (
    `not all voters are synchronized (missing ${serversOf(missing)}), and one that misses an addition can block a later ` +
    'election. Remedy: wait until all voters serve, or remove a dead voter first. See docs/hand-written.md#if-a-request-fails'
  )
}

/** Lists the single changes that lead to the proposed voters. Additions come first, so that a voter always remains. */
const describeSteps = ({ quorums: before }: Configuration, { quorums: after }: Configuration): string => {
  if (before.kind !== 'Majority' || after.kind !== 'Majority')
    return 'it changes groups or weights. Remedy: follow docs/hand-written.md#changes-that-need-a-restore'
  const steps = [
    ...votersOf(after).flatMap((id) => (isVoter(before, id) ? [] : `add voter ${id}`)),
    ...votersOf(before).flatMap((id) => (isVoter(after, id) ? [] : `remove voter ${id}`)),
  ]
  return `it changes ${steps.length} voters. Remedy: send one request for each step: ${steps.join(', then ')}`
}
