/** What the documentation promises about availability and disk use, in terms that an operator can observe. */
import { basename } from 'node:path'
import { limits } from '../../src/configuration/limits.js'
import type { ServerId } from '../../src/core/configuration.js'
import * as Zxids from '../../src/core/zxid.js'
import { filesOf } from '../../src/shell/storage/names.js'
import type { Ensemble } from './ensemble.js'
import type { Excuse } from './excuses.js'
import { isDataFile, membersOf, PORTS, zooCfgOf } from './installation.js'
import type { Server } from './server.js'

/** The longest typical fsync with which a server counts toward a majority. */
const SUFFICIENT_SYNC_MS = 100

/** The excuses for which a server neither serves nor counts toward a majority. */
const UNFIT = ['needsOperator', 'faultyDisk', 'unresolvedPeers'] as const
/** The excuses for which a server does not count toward a majority, but must serve if the others are one. */
const INCOMPLETE = ['damagedVoter', 'emptyVoter'] as const

type Condition = (typeof UNFIT | typeof INCOMPLETE)[number]

const hasCondition = (ensemble: Ensemble, server: Server, condition: Condition): boolean => {
  const { diskError, diskSlowdown, hardware, node } = server.machine
  switch (condition) {
    case 'needsOperator':
      return server.needsOperator
    case 'faultyDisk':
      return diskError !== undefined || diskSlowdown * hardware.syncMs > SUFFICIENT_SYNC_MS
    case 'unresolvedPeers': {
      const members = ensemble.select(ensemble.memberships().flatMap(membersOf))
      return ensemble.network.dns.isFailing && members.some(({ machine }) => !node.resolved.has(machine.node.name))
    }
    case 'damagedVoter':
      return server.isDamaged
    case 'emptyVoter':
      return !server.hasServed
  }
}

/**
 * Returns the servers that must serve without an operator. They are the members that can reach a majority of running,
 * intact voters.
 * @param waived the excuses that do not apply
 */
export const serversThatMustServe = (ensemble: Ensemble, waived: readonly Excuse[] = []): readonly Server[] => {
  const { links } = ensemble
  const hasAny = (server: Server, conditions: readonly Condition[]): boolean =>
    conditions.some((each) => !waived.includes(each) && hasCondition(ensemble, server, each))
  const running = ensemble.servers.filter(({ isEnabled }) => isEnabled)
  /** Counts the cut ports between two servers in both directions. */
  const cutsBetween = ({ id: one }: Server, { id: other }: Server): number =>
    (['election', 'quorum'] as const)
      .flatMap((port) => [links.isCut(one, other, port), links.isCut(other, one, port)])
      .filter(Boolean).length
  const ALL_CUT = 4
  const sides = running.map((server) => running.filter((other) => cutsBetween(server, other) === 0))
  const isCleanSide = (side: readonly Server[]): boolean =>
    waived.includes('partialPartition') ||
    side.every((server) =>
      running.every((other) => cutsBetween(server, other) === (side.includes(other) ? 0 : ALL_CUT)),
    )
  const memberships = [...ensemble.recentMemberships, ...ensemble.memberships()]
  // A new or returning voter counts only once all members know it.
  const isVoterUpTo = (last: number, { id }: Server): boolean =>
    memberships.slice(waived.includes('newVoter') ? last : 0, last + 1).every(({ voters }) => voters.includes(id))
  const hasMajority = (side: readonly Server[]): boolean => {
    const healthy = side.filter((each) => !hasAny(each, [...UNFIT, ...INCOMPLETE]))
    return memberships.every(
      ({ voters }, index) => 2 * healthy.filter((each) => isVoterUpTo(index, each)).length > voters.length,
    )
  }
  return (sides.find((side) => isCleanSide(side) && hasMajority(side)) ?? []).filter(
    (server) => !hasAny(server, UNFIT) && ensemble.memberships().every((each) => membersOf(each).includes(server.id)),
  )
}

/** Returns an excuse that frees this server from serving, or undefined if it has no majority anyway. */
export const excuseForSilence = (ensemble: Ensemble, server: Server): Excuse | undefined => {
  const all = [...UNFIT, ...INCOMPLETE, 'newVoter', 'partialPartition'] as const
  return all.find((_, index) => serversThatMustServe(ensemble, all.slice(0, index + 1)).includes(server))
}

/** EDGE-1 allows three replacements in 10 s. The handshake of the first may have been 5 s late. */
const REPLACEMENTS = { count: 3, periodMs: 15_000 }

/** Returns whether a server has refused to replace its election link since `sinceMs`, and was allowed to. */
export const isRateLimited = (ensemble: Ensemble, from: ServerId, to: ServerId, sinceMs: number): boolean => {
  const [one, other] = [from, to].map((id) => ensemble.servers[id - 1]?.machine.node)
  const requests = (other && one?.linkTo(other).accepted.filter(({ port }) => port === PORTS.election)) ?? []
  const isExcess = ({ atMs }: { readonly atMs: number }, index: number): boolean =>
    atMs >= sinceMs - limits.timeoutMs &&
    atMs - (requests[index - REPLACEMENTS.count]?.atMs ?? -Infinity) < REPLACEMENTS.periodMs
  return requests.some(isExcess) && ensemble.log.hasLogged(to, `server ${from} was already replaced`, sinceMs)
}

/** Returns the time that recovery may take: a pause of the election's backoff, and several attempts to synchronize. */
export const recoveryLimitMs = ({ schedule }: Ensemble): number => {
  const zooCfg = zooCfgOf(schedule)
  return 120_000 + 3 * Number(zooCfg['tickTime']) * Number(zooCfg['initLimit'])
}

/** With this `autopurge.purgeInterval`, a run can wait for a purge. */
export const FREQUENT_PURGES = '2s'

/** The most data files that are neither logs nor snapshots. docs/data-directory.md lists them. */
const MAX_STATE_FILES = 3

/** A deviation from the documented files, and its excuse if it has one. */
export interface WrongFiles {
  readonly what: string
  readonly excuse?: Excuse | undefined
}

/**
 * Describes the files that an idle server should have closed, purged, replaced or kept, or returns undefined.
 * @param acknowledged the zxids of the acknowledged writes
 */
export const findWrongFiles = (
  { schedule }: Ensemble,
  server: Server,
  acknowledged: readonly Zxids.Zxid[],
): WrongFiles | undefined => {
  const zooCfg = zooCfgOf(schedule)
  const retained = Number(zooCfg['autopurge.snapRetainCount'] ?? 3)
  const snapCount = Number(zooCfg['snapCount'] ?? Infinity)
  const names = server.machine.disk
    .paths()
    .filter(isDataFile)
    .map((path) => basename(path).replace(/\.gz$/, ''))
  const [snapshots, logs] = [filesOf('snapshot', names), filesOf('log', names)]
  const [oldest, newest] = [snapshots[0]?.zxid ?? Zxids.ZERO, snapshots.at(-1)?.zxid ?? Zxids.ZERO]
  const others = names.filter((name) => !/^(?:log\.|snapshot\.|damaged-|replaced-)/.test(name))
  const unsaved = acknowledged.filter((zxid) => Zxids.isAfter(zxid, newest)).length
  const open = server.describeOpenFiles()
  if (open !== undefined) return { what: open }
  if (others.length > MAX_STATE_FILES || others.some((name) => name.includes('-')))
    return { what: `keeps ${others.join(', ')}` }
  const replaced = new Set(names.filter((name) => name.startsWith('replaced-')).map((name) => name.split('.')[0]))
  if (replaced.size > 1) return { what: `keeps ${[...replaced].join(', ')}` }
  const damage = server.isDamaged ? 'damagedHistory' : undefined
  const isLogged = (write: Zxids.Zxid): boolean => logs.some(({ zxid }) => !Zxids.isAfter(zxid, write))
  if (acknowledged.some((zxid) => Zxids.isAfter(zxid, oldest) && !isLogged(zxid)))
    return { what: `lacks the log that follows its oldest snapshot, ${Zxids.show(oldest)}`, excuse: damage }
  if (unsaved > 3 * snapCount) {
    const what = `has no snapshot of its last ${unsaved} writes, with snapCount=${snapCount}`
    return { what, excuse: damage ?? 'skippedSnapshot' }
  }
  const excuse = zooCfg['autopurge.purgeInterval'] === FREQUENT_PURGES ? damage : 'noPurge'
  if (snapshots.length > retained)
    return { what: `keeps ${snapshots.length} snapshots, although it should retain ${retained}`, excuse }
  const obsolete = logs.filter(({ zxid }) => !Zxids.isAfter(zxid, oldest)).length > 1
  return obsolete
    ? { what: `keeps logs that end before its oldest snapshot, ${Zxids.show(oldest)}`, excuse }
    : undefined
}
