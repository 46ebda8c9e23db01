/**
 * Extracts configurations from transactions and snapshots for the core, which treats both as opaque. RECFG-1, RECFG-4,
 * RECFG-9.
 */
import * as E from 'fp-ts/lib/Either.js'
import type { Configuration, Member } from '../core/configuration.js'
import type { DurableState } from '../core/effect.js'
import { isKnownMember } from '../core/membership.js'
import type { Entry, LeaderMessage, MessageOf } from '../core/message.js'
import * as Core from '../core/peer.js'
import * as Reconfiguration from '../core/known-configurations.js'
import * as Sequences from '../core/sequence.js'
import * as Zxids from '../core/zxid.js'
import type { Zxid } from '../core/zxid.js'
import { configurationIn, configurationOf } from '../service/configuration/data.js'
import { isLoopbackHost } from '../service/configuration/host.js'
import { hasWildcardHost } from '../service/configuration/server-line.js'
import { renderConfigurationText } from '../service/configuration/text.js'
import type { Database } from '../service/database.js'
import { withConfigurationText } from '../service/database.js'
import type { EnsembleView } from '../service/reconfigure.js'
import type { Transaction } from '../service/transaction.js'
import type { ServerConfig } from './config.js'
import type { ServerEvent } from './event.js'
import type { Server } from './state.js'

const isEnabled = ({ core }: ServerConfig): boolean => Reconfiguration.isEnabled(core)

/** Returns the entry, annotated with the configuration that its transaction proposes, if any. */
export const withConfiguration = (config: ServerConfig, entry: Entry<Transaction>): Entry<Transaction> => {
  if (entry.configuration !== undefined || !isEnabled(config)) return entry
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
  isEnabled(config) && transaction.record.type === 'reconfig' && configurationOf(transaction) === undefined
    ? `cannot parse the configuration proposed by ${Zxids.show(zxid)}. Run a server version that supports its format`
    : undefined

/** Returns the core's SNAP message, including the snapshot's configuration. RECFG-4. */
export const snapMessage = (config: ServerConfig, zxid: Zxid, snapshot: Database): LeaderMessage<Transaction> => {
  const configuration = isEnabled(config) ? configurationIn(snapshot) : undefined
  return { type: 'SNAP', zxid, ...(configuration === undefined ? {} : { configuration }) }
}

/** Returns the core's NEWLEADER message. Every packet has a configuration, even if the leader's core sent none. */
export const newLeaderMessage = (config: ServerConfig, packet: MessageOf<'NEWLEADER'>): LeaderMessage<Transaction> =>
  isEnabled(config) ? packet : { type: 'NEWLEADER', epoch: packet.epoch }

/**
 * Adds configurations to the state recovered from disk. Annotates the log entries, and selects the newer of the stored
 * configuration and the snapshot's configuration. RECFG-4.
 */
export const withRecoveredConfigurations = (
  config: ServerConfig,
  durable: DurableState<Transaction>,
  snapshot: Database,
): DurableState<Transaction> => {
  if (!isEnabled(config)) return durable
  const entries = Sequences.fromArray(
    Sequences.toArray(durable.entries).map((entry) => withConfiguration(config, entry)),
  )
  const configuration = Reconfiguration.newest(durable.configuration, configurationIn(snapshot))
  return configuration === undefined ? { ...durable, entries } : { ...durable, entries, configuration }
}

/**
 * Replaces this server's wildcard or loopback address with the address that a member's notification lists for it.
 *
 * The first leader commits the lines of its own zoo.cfg (RECFG-9), in which its own line may be only a listen address.
 * A leader with other voters has received a vote before then, so it commits an address that the sender dials.
 */
export const withDialledAddress = (
  config: ServerConfig,
  peer: Server['peer'],
  { from, notification }: Extract<ServerEvent, { readonly kind: 'Notified' }>,
): Server['peer'] => {
  const { committed, lastSeen } = peer.configuration
  const isProvisional = isEnabled(config) && Zxids.equals(lastSeen.version, Zxids.ZERO)
  if (!isProvisional || !isKnownMember(peer, config.core.ensemble, from)) return peer
  const own = committed.members.find(({ id }) => id === peer.self)
  const dialled = notification.configuration?.members.find(({ id }) => id === peer.self)
  if (own === undefined || dialled === undefined || scopeOf(dialled) <= scopeOf(own)) return peer
  const { host, quorumPort, electionPort } = dialled
  const { otherAddresses: _, ...rest } = own
  const members = committed.members.map((each) => (each === own ? { ...rest, host, quorumPort, electionPort } : each))
  const corrected = { ...committed, members }
  return { ...peer, configuration: { committed: corrected, lastSeen: corrected } }
}

/** Ranks a member's address by the peers that can dial it: none, those on the same machine, or all. */
const scopeOf = (member: Member): 0 | 1 | 2 => {
  if (hasWildcardHost(member)) return 0
  return isLoopbackHost(member.host) ? 1 : 2
}

/**
 * Returns the database with the current configuration in /zookeeper/config. Each server writes the initial
 * configuration and its first version number locally, because no transaction contains them (RECFG-9). Changes nothing
 * if `configurationText` is empty.
 */
export const withConfigurationNode = (config: ServerConfig, committed: Configuration, database: Database): Database => {
  const { configurationText, core } = config
  if (configurationText === '') return database
  if (!isEnabled(config)) return withConfigurationText(database, configurationText, core.ensemble.version)
  const known = configurationIn(database)
  // Never overwrite the node with an older configuration.
  return known !== undefined && !Zxids.isAfter(committed.version, known.version)
    ? database
    : withConfigurationText(database, renderConfigurationText(committed), committed.version)
}

/**
 * Returns the context for validating a reconfig request. It is empty if reconfiguration is disabled. RECFG-1, RECFG-2.
 */
export const ensembleOf = (
  config: ServerConfig,
  { peer }: Pick<Server, 'peer'>,
): { readonly ensemble?: EnsembleView } =>
  isEnabled(config)
    ? {
        ensemble: {
          committed: peer.configuration.committed,
          listed: config.core.ensemble,
          check: (proposed) => {
            const leader = Core.canReconfigure(config.core, peer, proposed)
            if (E.isRight(leader)) return 'Possible'
            return leader.left === 'InProgress' ? 'InProgress' : 'NoQuorum'
          },
        },
      }
    : {}
