/**
 * Decides with which members a server starts. Without reconfiguration, they come from zoo.cfg alone. With it, the
 * replicated configuration applies as soon as there is one (RECFG-3).
 */
import { type Configuration, isReplicated, type Member, type ServerId } from '../core/configuration.js'
import { isQuorum, type QuorumSystem, votersOf } from '../core/quorum.js'
import * as Zxids from '../core/zxid.js'
import { hasWildcardHost } from '../membership/server-line.js'
import type { StartConfiguration } from './start-configuration.js'

/** The settings that say who a server is, and who its peers are. */
export type Listed = Pick<
  StartConfiguration,
  'ensemble' | 'ensembleId' | 'isGenerated' | 'reconfigEnabled' | 'self' | 'standalone'
>

/** True if the ensemble replicates its members. */
export const isReconfigurable = ({ reconfigEnabled, standalone }: Listed): boolean => reconfigEnabled && !standalone

/** Returns the listed members. A dynamic file has no checksum, so its version must not outrank a stored one. */
export const listedMembers = ({ ensemble }: Listed): Configuration => ({ ...ensemble, version: Zxids.ZERO })

/** Returns the members that the server starts with, given the newest configuration in its data. */
export const membersOf = (listed: Listed, stored: Configuration | undefined): Configuration =>
  isReconfigurable(listed) && stored !== undefined && isReplicated(stored) ? stored : listedMembers(listed)

/** Formats the version and members, as in `1:0 with servers 1, 2, 3 (observer)`. */
export const showConfiguration = ({ members, version }: Configuration): string =>
  `${Zxids.show(version)} with servers ${members.map(showMember).join(', ')}`

const showMember = ({ id, role }: Member): string => (role === 'observer' ? `${id} (observer)` : String(id))

/** True if the server is a quorum by itself. */
export const isAlone = (self: ServerId, { quorums }: Configuration): boolean => isQuorum(quorums, (id) => id === self)

/** True if the voters of `now` could lose a write that those of `before` have acknowledged. */
export const isUnsafeChange = (self: ServerId, before: Configuration, now: Configuration): boolean => {
  // A server without peers may change its id.
  if (before.members.length === 1 && now.members.length === 1) return false
  // Each of two voters overlaps their old quorum, but both could start to run alone.
  return (isAlone(self, now) && !isAlone(self, before)) || hasDisjointQuorums(before.quorums, now.quorums)
}

/**
 * True if zoo.cfg confirms no address of the members, and omits one of them. The data may then be a copy, whose server
 * would dial the original ensemble.
 */
export const isElsewhere = ({ ensemble }: Listed, { members }: Configuration): boolean =>
  members.some(({ id }) => ensemble.members.every((listed) => listed.id !== id)) &&
  ensemble.members.every(
    (listed) =>
      hasWildcardHost(listed) ||
      !members.some(({ host, quorumPort }) => host === listed.host && quorumPort === listed.quorumPort),
  )

/**
 * The maximum number of voters common to both configurations for which all quorums are enumerated. Above this number,
 * any change of voters is treated as unsafe.
 */
const MAX_SHARED_VOTERS = 16

/**
 * True if some quorum of `later` is disjoint from some quorum of `earlier`. The later ensemble can then lose writes
 * that the earlier one acknowledged.
 */
export const hasDisjointQuorums = (earlier: QuorumSystem, later: QuorumSystem): boolean => {
  const before = new Set<ServerId>(votersOf(earlier))
  const common = votersOf(later).filter((id) => before.has(id))
  if (common.length > MAX_SHARED_VOTERS) return !isSameSet(before, new Set(votersOf(later)))
  // Disjoint quorums cannot share a voter, so assign each common voter to one side and try every assignment. Any other
  // voter belongs to one configuration only, and always counts for that side.
  for (let split = 0; split < 2 ** common.length; split += 1) {
    const toLater = new Set(common.filter((_, index) => ((split >> index) & 1) === 1))
    const isCommon = new Set(common)
    const hasLater = isQuorum(later, (id) => (isCommon.has(id) ? toLater.has(id) : true))
    const hasEarlier = isQuorum(earlier, (id) => (isCommon.has(id) ? !toLater.has(id) : true))
    if (hasLater && hasEarlier) return true
  }
  return false
}

const isSameSet = (one: ReadonlySet<ServerId>, other: ReadonlySet<ServerId>): boolean =>
  one.size === other.size && [...one].every((id) => other.has(id))
