/**
 * Compares the membership stored in the data directory with the membership in zoo.cfg.
 *
 * A configuration error must not make an ensemble member run alone. The member may lack writes that the other servers
 * have. Its new epoch would overwrite those writes when it rejoins the ensemble.
 */
import type { Loss } from '../../core/effect.js'
import { last } from '../../core/sequence.js'
import { type Either, left, right } from 'fp-ts/lib/Either.js'
import type { Configuration, Member, ServerId } from '../../core/configuration.js'
import { isQuorum, type QuorumSystem, votersOf } from '../../core/quorum.js'
import * as Zxids from '../../core/zxid.js'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import { exitCode } from '../../configuration/limits.js'
import { initializeCommandOf } from '../storage/names.js'
import type { LastEnsemble, Recovered } from '../storage/recovery.js'
import { show } from '../../core/zxid.js'
import { configurationIn } from '../../service/configuration/data.js'
import { ensembleProperties } from '../../service/configuration/ensemble.js'
import { hasWildcardHost } from '../../service/configuration/server-line.js'
import type { Log } from '../runtime/log.js'

export interface Membership {
  /** The members in zoo.cfg or its dynamic file. Their version is zero if it cannot be trusted. */
  readonly listed: Configuration
  /** What the history may lack under this membership (ELEC-10). */
  readonly loss: Loss | undefined
  /** The membership to store in the superblock. */
  readonly mark: LastEnsemble
  /**
   * True if the change of voters could lose acknowledged writes. The superblock is then updated only after the new
   * ensemble starts serving.
   */
  readonly isMarkedLater: boolean
  readonly warnings: readonly string[]
  /** Replaces the stored configuration, so that the removed voters do not return at the next start. */
  readonly forced: Configuration | undefined
}

/** The reason why the server must not start, and its exit code. */
export interface Refusal {
  readonly reason: string
  readonly code: number
}

/** Returns the membership to run with, or a Left that explains why the server must not start and how to fix it. */
export const checkMembership = (
  configuration: StartConfiguration,
  { damage, database, durable, found }: Pick<Recovered, 'damage' | 'database' | 'durable' | 'found'>,
): Either<Refusal, Membership> => {
  // `now` is the membership that this start would use, and `before` is the one that last used this data.
  const before = found.lastEnsemble
  const listed = checkVersion(configuration, before, durable.loss)
  const now = effective({ ...configuration, ensemble: listed }, durable.configuration)
  const isAlone = configuration.standalone || isQuorum(now.quorums, (id) => id === configuration.self)
  if (!isAlone) {
    // `startAlone` is the operator's override for running alone. It must not stay set on a server that has peers.
    if (configuration.startAlone) return left({ reason: NOT_ALONE, code: exitCode.misconfigured })
    // The core also takes a newer configuration from the snapshot.
    const dialled = effective({ ...configuration, ensemble: now }, configurationIn(database))
    if (isElsewhere(configuration, dialled))
      return left({ reason: elsewhereError(configuration, dialled), code: exitCode.fatal })
    // A server that has never adopted an epoch has acknowledged nothing.
    if (
      before?.kind === 'Ensemble' &&
      durable.currentEpoch > 0 &&
      !found.isInitialized &&
      hasLostVoters(before.configuration, now)
    )
      return left({ reason: lostVotersError(configuration, before.configuration, now), code: exitCode.fatal })
    return right({
      ...membershipWithPeers(before, now, found.isInitialized),
      listed,
      loss: durable.loss ?? lossByGrowth(configuration, before, now, durable),
    })
  }
  // A server without peers has no way to restore lost data.
  const { loss } = durable
  if (loss?.kind === 'Unknown' && found.state === 'Empty' && damage.length === 0)
    return left({ reason: emptyDirectoryError(configuration), code: exitCode.fatal })
  if (loss?.kind === 'Unknown' || (loss?.kind === 'Bounded' && Zxids.isAfter(loss.upTo, endOf(durable))))
    return left({ reason: lostDataError(configuration, damage, endOf(durable)), code: exitCode.storage })
  const problem = configuration.startAlone ? undefined : checkFormerMember(configuration, before, found.acceptedEpoch)
  if (problem !== undefined) return left({ reason: problem, code: exitCode.fatal })
  return right({ ...membershipAlone(configuration, now, durable.acceptedEpoch), listed, loss })
}

/**
 * Returns the listed members, without their version if it could let a damaged file override a committed configuration.
 * A dynamic file has no checksum, and takes its version from its name.
 */
const checkVersion = (
  configuration: StartConfiguration,
  before: LastEnsemble | undefined,
  loss: Loss | undefined,
): Configuration => {
  const { ensemble } = configuration
  if (!isReconfigurable(configuration)) return ensemble
  const unversioned = { ...ensemble, version: Zxids.ZERO }
  // An incomplete server has nothing to check the file against, so it takes the configuration from its peers.
  if (before?.kind !== 'Ensemble') return loss !== undefined && ensemble.members.length > 1 ? unversioned : ensemble
  // This server may have recorded the members before it learned their version.
  if (Zxids.equals(before.configuration.version, Zxids.ZERO)) return unversioned
  const order = Zxids.compare(ensemble.version, before.configuration.version)
  const isSame = linesOf(ensemble) === linesOf(before.configuration)
  // A higher version with the same members adds nothing but the risk of a damaged name.
  return (order === 0 && !isSame) || (order > 0 && isSame) ? unversioned : ensemble
}

/**
 * True if no member of the stored configuration has the address that zoo.cfg lists. This server's wildcard matches
 * any host. The server would contact only another ensemble, whose id matches its data (RECV-16).
 */
const isElsewhere = ({ ensemble, self }: StartConfiguration, { members }: Configuration): boolean =>
  ensemble.members.every((listed) => {
    const stored = members.find(({ id }) => id === listed.id)
    if (listed.id === self && stored !== undefined && hasWildcardHost(listed)) return false
    return stored?.host !== listed.host || stored.quorumPort !== listed.quorumPort
  })

/** True if the remaining voters could commit without any server that has an acknowledged write. */
const hasLostVoters = ({ quorums: before }: Configuration, { quorums: now }: Configuration): boolean =>
  votersOf(now).length < votersOf(before).length && hasDisjointQuorums(before, now)

const endOf = ({ base, entries }: Recovered['durable']): Zxids.Zxid => last(entries)?.zxid ?? base

/**
 * Marks the history as incomplete if the voters that zoo.cfg has added are a quorum by themselves. They are empty, and
 * would take a complete server as proof that they have lost data. Instead, all voters now compare histories (ELEC-10).
 */
const lossByGrowth = (
  { self }: StartConfiguration,
  before: LastEnsemble | undefined,
  now: Configuration,
  durable: Recovered['durable'],
): Loss | undefined => {
  if (before === undefined) return undefined
  const former = before.kind === 'Alone' ? [self] : votersOf(before.configuration.quorums)
  return isQuorum(now.quorums, (id) => !former.includes(id)) ? { kind: 'Bounded', upTo: endOf(durable) } : undefined
}

/** Returns an error message if the data belongs to an ensemble with other voters. */
const checkFormerMember = (
  configuration: StartConfiguration,
  before: LastEnsemble | undefined,
  storedEpoch: Zxids.Epoch,
): string | undefined => {
  const voters = before?.kind === 'Ensemble' ? votersOf(before.configuration.quorums) : []
  const others = voters.filter((id) => id !== configuration.self)
  // The data comes from an ensemble, such as Apache ZooKeeper's, whose members were not recorded.
  const isForeign = before === undefined && storedEpoch > 0
  return others.length > 0 || isForeign ? formerMemberError(configuration, others) : undefined
}

/** Returns the membership of a server that needs peers for a quorum. Warns if a change of voters can lose writes. */
const membershipWithPeers = (
  before: LastEnsemble | undefined,
  now: Configuration,
  isConfirmed: boolean,
): Omit<Membership, 'listed' | 'loss'> => {
  const canLoseWrites = before?.kind === 'Ensemble' && hasDisjointQuorums(before.configuration.quorums, now.quorums)
  return {
    mark: { kind: 'Ensemble', configuration: now },
    isMarkedLater: canLoseWrites && !isConfirmed,
    warnings: canLoseWrites ? [votersChangedWarning(votersOf(before.configuration.quorums), now)] : [],
    forced: undefined,
  }
}

/**
 * Returns the membership of a server that is a quorum by itself. `mark` is the value for the superblock.
 * `forced` replaces the stored configuration if the operator has forced a former ensemble member to start alone.
 */
const membershipAlone = (
  configuration: StartConfiguration,
  now: Configuration,
  acceptedEpoch: Zxids.Epoch,
): Omit<Membership, 'listed' | 'loss'> => {
  const { reconfigEnabled, standalone, startAlone } = configuration
  const replacesStored = isForcedAlone(configuration) && reconfigEnabled && !standalone
  return {
    // A forced start is recorded as `Alone`, so that later starts do not need the override key.
    mark: standalone || startAlone ? { kind: 'Alone' } : { kind: 'Ensemble', configuration: now },
    isMarkedLater: false,
    warnings: [],
    // Use the first zxid of the next epoch as the version, so that this configuration supersedes all those in the log.
    forced: replacesStored ? { ...now, version: Zxids.zxid(acceptedEpoch + 1, 0) } : undefined,
  }
}

const isForcedAlone = ({ ensemble, self, startAlone }: StartConfiguration): boolean =>
  startAlone && isQuorum(ensemble.quorums, (id) => id === self)

/**
 * True if reconfiguration is allowed. A server that was forced to run alone cannot add members, because it would remove
 * them again at its next start.
 */
export const isReconfigurable = (configuration: StartConfiguration): boolean =>
  configuration.reconfigEnabled && !configuration.standalone && !isForcedAlone(configuration)

/**
 * Returns the stored configuration if it is newer and reconfiguration is enabled, otherwise the one in zoo.cfg
 * (RECFG-4).
 */
const effective = (configuration: StartConfiguration, stored: Configuration | undefined): Configuration =>
  isReconfigurable(configuration) &&
  stored !== undefined &&
  Zxids.isAfter(stored.version, configuration.ensemble.version)
    ? stored
    : configuration.ensemble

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

const KEY = 'startAloneThoughOthersMayHaveNewerWrites'

const NOT_ALONE =
  `${KEY} is set, but zoo.cfg still lists other voters. Remedy: to run alone, remove every server line except this ` +
  "server's own; otherwise remove the key"

const formerMemberError = ({ dataDir }: StartConfiguration, others: readonly ServerId[]): string =>
  `${dataDir} belongs to an ensemble${others.length === 0 ? '' : ` (other voters: ${others.join(', ')})`}, but this ` +
  'server is configured to run alone. That could lose writes that the other voters acknowledged. ' +
  `Remedy: restore the server lines in zoo.cfg. To accept the data loss instead, set ${KEY}=yes`

const emptyDirectoryError = ({ dataDir, dataLogDir }: StartConfiguration): string =>
  `${dataDir} is empty, db.autocreate is false, and there is no other server to get the data from. Remedy: if this is a ` +
  `new server, create the empty file ${dataLogDir}/initialize; otherwise check that its volume is mounted`

const lostDataError = ({ dataDir }: StartConfiguration, damage: readonly string[], end: Zxids.Zxid): string =>
  `${damage[0] ?? `${dataDir} is marked as incomplete`}. Acknowledged writes after ${show(end)} may be lost, and there is no ` +
  'other server to get them from. Remedy: check that dataLogDir is mounted, and put back any missing files. To continue ' +
  `without those writes, run "${initializeCommandOf(dataDir)}" and restart. The server then keeps the damaged files aside`

const elsewhereError = ({ dataDir }: StartConfiguration, { members }: Configuration): string =>
  `${dataDir} belongs to an ensemble on ${members.map(({ host, quorumPort }) => `${host}:${quorumPort}`).join(', ')}, ` +
  'and zoo.cfg lists none of these addresses. Remedy: mount the right volume or an empty one. If these are the right ' +
  'servers, list them in zoo.cfg. To move an ensemble to new addresses, restore a backup there'

const lostVotersError = ({ dataDir }: StartConfiguration, before: Configuration, now: Configuration): string =>
  `this server last ran with the voters ${votersOf(before.quorums).join(', ')}, but now only ` +
  `${votersOf(now.quorums).join(', ')} are listed. Their quorum could lose acknowledged writes. Remedy: restore the ` +
  `server lines, or remove one voter at a time. To accept the risk instead, run "${initializeCommandOf(dataDir)}" and restart`

const votersChangedWarning = (before: readonly ServerId[], now: Configuration): string =>
  `the voters changed from ${before.join(', ')} to ${votersOf(now.quorums).join(', ')}. Old and new quorums may not ` +
  'overlap, so acknowledged writes may be lost. Remedy: change one voter at a time ' +
  'while a majority of the old voters is running, or use reconfiguration (reconfigEnabled=true)'

/** Formats the version and members, as in `1:0 with servers 1, 2, 3 (observer)`. */
export const showConfiguration = ({ members, version }: Configuration): string =>
  `${show(version)} with servers ${members.map(showMember).join(', ')}`

const showMember = ({ id, role }: Member): string => (role === 'observer' ? `${id} (observer)` : String(id))

/**
 * Returns a warning if reconfiguration is disabled and zoo.cfg differs from the stored configuration (RECFG-4).
 * In that case zoo.cfg takes precedence, and servers with different files may form disjoint quorums.
 */
export const overrideWarning = (
  { ensemble, reconfigEnabled }: StartConfiguration,
  stored: Configuration | undefined,
): string | undefined =>
  stored === undefined || reconfigEnabled || linesOf(stored) === linesOf(ensemble)
    ? undefined
    : `ignoring committed configuration ${showConfiguration(stored)}. With reconfigEnabled=false, the server lines in ` +
      'zoo.cfg apply instead. Remedy: list the current members in zoo.cfg on all servers, or set reconfigEnabled=true'

/**
 * Warns if the voters in zoo.cfg are not a quorum of `committed`. If those voters lost their disks, they would form a
 * second ensemble.
 */
export const warnIfOutdated = (
  configuration: StartConfiguration,
  committed: Configuration | undefined,
  log: Pick<Log, 'warn'>,
): void => {
  if (committed === undefined || !isReconfigurable(configuration) || configuration.zooCfgToRewrite !== undefined) return
  const listed = votersOf(configuration.ensemble.quorums)
  if (isQuorum(committed.quorums, (id) => listed.includes(id))) return
  log.warn(
    `zoo.cfg omits some voters of configuration ${showConfiguration(committed)}. After a disk loss, this server could bootstrap ` +
      'a second ensemble. Remedy: list all current members in zoo.cfg; no restart is needed',
    'configuration.outdated',
  )
}

/** Warns about each wildcard host in `committed`. An Apache ZooKeeper leader or a sole member can commit one. */
export const warnAboutWildcards = (
  configuration: StartConfiguration,
  { members, version }: Configuration,
  log: Pick<Log, 'warn'>,
): void => {
  if (!isReconfigurable(configuration) || Zxids.equals(version, Zxids.ZERO)) return
  for (const { id } of members.filter(hasWildcardHost))
    log.warn(
      `configuration ${show(version)} lists server ${id} with a wildcard host, so only peers that list it in zoo.cfg ` +
        `can reach it. Remedy: send a reconfig request that adds server.${id} again with its host name`,
      'configuration.wildcard',
    )
}

/** Renders the members and quorums, without client addresses. */
const linesOf = (configuration: Configuration): string =>
  ensembleProperties(configuration)
    .map(([key, value]) => `${key}=${value.split(';')[0] ?? ''}`)
    .join('\n')
