/**
 * The checker's own version of the reconfiguration rules (RECFG-1, 3, 5, 6 and 9). It does not rely on the
 * configuration that a server has in memory.
 *
 * Reconfigurations are ordinary transactions. A history and its committed prefix therefore determine which quorums are
 * required.
 */
import type { Configuration, Member } from '../../src/core/configuration.js'
import { areSame } from '../../src/core/quorum.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'

/** A reconfiguration in a history. Its version is the zxid of its transaction. */
export interface Reconfiguration {
  readonly configuration: Configuration
  /** Whether the deciding epoch or an earlier one has committed it. A later epoch does not count. */
  readonly isCommitted: boolean
}

/** The reconfigurations of one history, in zxid order. */
export type Reconfigurations = readonly Reconfiguration[]

/**
 * Returns the configurations that must each supply a quorum. The latest configuration is always required. Until it
 * commits, the previous configuration is required too.
 *
 * The caller takes `reconfigurations` from:
 * - the history up to a transaction, to commit that transaction (RECFG-3)
 * - the leader's history at the time of its promise, to complete discovery
 * - the epoch's initial history, to establish the epoch (RECFG-6)
 */
export const requiredConfigurations = (
  initial: Configuration,
  reconfigurations: Reconfigurations,
): readonly Configuration[] => {
  const last = reconfigurations.at(-1)
  if (last === undefined) return [initial]
  if (last.isCommitted) return [last.configuration]
  return [reconfigurations.at(-2)?.configuration ?? initial, last.configuration]
}

/** Returns whether a reconfiguration may be proposed, which requires the previous one to be committed (RECFG-1). */
export const canPropose = (reconfigurations: Reconfigurations): boolean => reconfigurations.at(-1)?.isCommitted ?? true

/**
 * Returns whether a server may activate the configuration (RECFG-5, RECFG-9). Only the initial configuration and
 * committed configurations may be activated. The initial configuration starts with version 0:0, which the leader of
 * epoch e may change to e:0. That version is valid once a quorum has adopted e or a later epoch.
 */
export const canActivate = (
  initial: Configuration,
  committed: readonly Configuration[],
  isAgreed: (epoch: Epoch) => boolean,
  configuration: Configuration,
): boolean => {
  const { version } = configuration
  // A version e:0 belongs to no transaction, so it can only be the initial configuration with a new version.
  return Zxids.isNewLeaderZxid(version)
    ? isAgreed(version.epoch) && haveSameMembers(initial, configuration)
    : [{ ...initial, version: Zxids.ZERO }, ...committed].some(
        (known) => Zxids.equals(known.version, version) && haveSameMembers(known, configuration),
      )
}

/** Returns whether two configurations have the same servers, roles and quorums. Addresses are ignored. */
const haveSameMembers = (first: Configuration, second: Configuration): boolean =>
  areSame([first.quorums], [second.quorums]) && rolesIn(first) === rolesIn(second)

/** Formats configurations, for example `{1, 2, 3} (version 1:2)`. */
export const describeConfigurations = (configurations: readonly Configuration[]): string =>
  configurations
    .map((configuration) => `{${rolesIn(configuration)}} (version ${Zxids.show(configuration.version)})`)
    .join(' and ')

/** Returns the reconfigurations up to and including `zxid`. */
export const upTo = (reconfigurations: Reconfigurations, zxid: Zxid): Reconfigurations =>
  reconfigurations.filter(({ configuration }) => !Zxids.isAfter(configuration.version, zxid))

/** Formats the members in id order, such as `1, 2, observer 3`. Equal texts mean equal members and roles. */
const rolesIn = ({ members }: Configuration): string =>
  members
    .toSorted((one, other) => one.id - other.id)
    .map(({ id, role }: Member) => (role === 'observer' ? `observer ${id}` : String(id)))
    .join(', ')
