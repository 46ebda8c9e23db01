/**
 * Tracks a server's two configurations: `committed` (C in the clauses) and `lastSeen` (S). See RECFG-4, 5, 6, 9.
 *
 * `lastSeen` is the latest reconfiguration in the log after `committed`, so it can be recovered from the log.
 * `committed` is persisted separately. Otherwise a restarted server could wait for a quorum of members that have been
 * removed. membership.ts derives the quorums from both configurations.
 */
import { max } from 'fp-ts/lib/Ord.js'
import type { CoreConfig } from './config.js'
import type { Configuration, ServerId } from './configuration.js'
import { byVersion } from './configuration.js'
import type { History } from './history.js'
import { indexAfter } from './history.js'
import type { Entry } from './message.js'
import { isVoter } from './quorum.js'
import * as Sequences from './sequence.js'
import type { Configurations, Peer, Role } from './state.js'
import type { Outcome } from './step.js'
import { persist, stay } from './step.js'
import type { Zxid } from './zxid.js'
import * as Zxids from './zxid.js'

/** Returns whether reconfiguration is enabled. */
export const isEnabled = (config: CoreConfig): boolean => config.reconfiguration === 'Enabled'

const newer = max(byVersion)

/** Returns the configuration that the entry proposes, or undefined if it has none or reconfiguration is disabled. */
export const proposedConfigurationOf = <T>(
  config: CoreConfig,
  { zxid, configuration }: Entry<T>,
): Configuration | undefined =>
  configuration === undefined || !isEnabled(config) ? undefined : { ...configuration, version: zxid }

/**
 * Returns the configurations after logging the entry (RECFG-4). Only one reconfiguration can be pending (RECFG-1), so
 * logging a reconfiguration implies that its predecessor is committed.
 */
export const afterLogging = <T>(config: CoreConfig, known: Configurations, entry: Entry<T>): Configurations => {
  const proposed = proposedConfigurationOf(config, entry)
  // NEWLEADER may already have announced this configuration. Seeing it again does not imply that it is committed.
  return proposed === undefined || !Zxids.isAfter(proposed.version, known.lastSeen.version)
    ? known
    : { committed: known.lastSeen, lastSeen: proposed }
}

/**
 * Recomputes both configurations from the log entries that follow `committed`. Runs after a restart or synchronization
 * (RECFG-4).
 */
export const fromLog = <T>(config: CoreConfig, committed: Configuration, history: History<T>): Configurations =>
  isEnabled(config)
    ? Sequences.slice(history.entries, indexAfter(history, committed.version)).reduce<Configurations>(
        (known, entry) => afterLogging(config, known, entry),
        { committed, lastSeen: committed },
      )
    : { committed, lastSeen: committed }

/**
 * Returns `committed` or a configuration from the disk or a snapshot, whichever is newer. With reconfiguration
 * disabled, always returns `committed` (RECFG-4, RECFG-9).
 */
export const newerCommitted = (
  config: CoreConfig,
  committed: Configuration,
  stored: Configuration | undefined,
): Configuration => (stored === undefined || !isEnabled(config) ? committed : newer(committed, stored))

/** Returns the configuration with the higher version, ignoring an undefined argument. */
export const newest = (
  first: Configuration | undefined,
  second: Configuration | undefined,
): Configuration | undefined => (first === undefined || second === undefined ? (first ?? second) : newer(first, second))

/** Advances `lastSeen` to the configuration from NEWLEADER, which commits once the leader is established (RECFG-6). */
export const withLastSeen = (known: Configurations, offered: Configuration | undefined): Configurations =>
  offered === undefined ? known : { ...known, lastSeen: newer(known.lastSeen, offered) }

/**
 * Gives the configuration from zoo.cfg its first version, ⟨epoch, 0⟩, as a new leader starts synchronization (RECFG-9).
 * Any other configuration is unchanged.
 *
 * Version zero means that the ensemble has never agreed on the configuration. The new version is pending until a quorum
 * acknowledges NEWLEADER. It then outranks the possibly incomplete zoo.cfg of a server that joins later.
 */
export const withFirstVersion = (config: CoreConfig, known: Configurations, epoch: Zxids.Epoch): Configurations =>
  isEnabled(config) &&
  Zxids.equals(known.committed.version, Zxids.ZERO) &&
  Zxids.equals(known.lastSeen.version, Zxids.ZERO)
    ? { ...known, lastSeen: { ...known.lastSeen, version: Zxids.newLeaderZxid(epoch) } }
    : known

/** Marks a newer configuration as committed and persists it, without waiting for the write (RECFG-5). */
export const activate = <T, R extends Role<T>>(
  peer: Peer<T, R>,
  configuration: Configuration | undefined,
): Outcome<T, R> => {
  const { committed, lastSeen } = peer.configuration
  if (configuration === undefined || !Zxids.isAfter(configuration.version, committed.version)) return stay(peer)
  return persist(
    { ...peer, configuration: { committed: configuration, lastSeen: newer(configuration, lastSeen) } },
    { kind: 'Configuration', configuration },
  )
}

/** Returns the last configuration that the entries propose, if any. */
export const lastProposedConfiguration = <T>(
  config: CoreConfig,
  entries: readonly Entry<T>[],
): Configuration | undefined =>
  entries.reduce<Configuration | undefined>((last, entry) => proposedConfigurationOf(config, entry) ?? last, undefined)

/** Returns false if a committed reconfiguration has removed `leader` from the voters (RECFG-5). */
export const canLead = (config: CoreConfig, { configuration }: Peer<unknown>, leader: ServerId): boolean =>
  !isEnabled(config) || isVoter(configuration.committed.quorums, leader)

/** Returns the configuration fields of this server's notifications (RECFG-7). */
export const advertisedConfiguration = (
  config: CoreConfig,
  { configuration: { committed } }: Peer<unknown>,
): { readonly configurationVersion: Zxid; readonly configuration?: Configuration } =>
  isEnabled(config)
    ? { configurationVersion: committed.version, configuration: committed }
    : { configurationVersion: committed.version }
