/** What the documentation promises about availability and disk use, in terms that an operator can observe. */
import { basename } from 'node:path'
import * as Zxids from '../../src/core/zxid.js'
import { filesOf } from '../../src/shell/storage/names.js'
import type { Ensemble } from './ensemble.js'
import { isDataFile, membersOf, zooCfgOf } from './installation.js'
import type { Server } from './server.js'

/**
 * Returns the servers that must serve without an operator. They are the members that can reach a majority of running,
 * intact voters. Nothing is promised while a partition is only partial, or a link is too narrow. While DNS fails, a
 * server counts only if it has resolved all members since its start.
 */
export const serversThatMustServe = (ensemble: Ensemble): readonly Server[] => {
  const { links, network } = ensemble
  if (ensemble.linksOf().some((link) => link.narrowBytesPerSecond < Infinity)) return []
  const members = ensemble.select(ensemble.memberships().flatMap(membersOf))
  const knowsAddresses = ({ machine }: Server): boolean =>
    !network.dns.isFailing || members.every((member) => machine.node.resolved.has(member.machine.node.name))
  const running = ensemble.servers.filter(({ isEnabled }) => isEnabled)
  /** Counts the cut ports between two servers in both directions. */
  const cutsBetween = ({ id: one }: Server, { id: other }: Server): number =>
    (['election', 'quorum'] as const)
      .flatMap((port) => [links.isCut(one, other, port), links.isCut(other, one, port)])
      .filter(Boolean).length
  const ALL_CUT = 4
  const sides = running.map((server) => running.filter((other) => cutsBetween(server, other) === 0))
  const isCleanSide = (side: readonly Server[]): boolean =>
    side.every((server) =>
      running.every((other) => cutsBetween(server, other) === (side.includes(other) ? 0 : ALL_CUT)),
    )
  const memberships = [...ensemble.recentMemberships, ...ensemble.memberships()]
  // A new or returning voter counts only once all members know it (docs/reconfiguration.md).
  const isVoterUpTo = (last: number, { id }: Server): boolean =>
    memberships.slice(0, last + 1).every(({ voters }) => voters.includes(id))
  const hasMajority = (side: readonly Server[]): boolean => {
    const healthy = side.filter((each) => isIntact(each) && knowsAddresses(each))
    return memberships.every(
      ({ voters }, index) => 2 * healthy.filter((each) => isVoterUpTo(index, each)).length > voters.length,
    )
  }
  return (sides.find((side) => isCleanSide(side) && hasMajority(side)) ?? []).filter(
    (server) =>
      isWorking(server) &&
      knowsAddresses(server) &&
      ensemble.memberships().every((each) => membersOf(each).includes(server.id)),
  )
}

const isWorking = ({ machine, needsOperator }: Server): boolean =>
  !needsOperator && machine.diskError === undefined && machine.diskSlowdown === 1

const isIntact = (server: Server): boolean => isWorking(server) && !server.isDamaged && !server.isIncomplete

/** Returns the time that recovery may take: a pause of the election's backoff, and several attempts to synchronize. */
export const recoveryLimitMs = ({ schedule }: Ensemble): number => {
  const zooCfg = zooCfgOf(schedule)
  return 120_000 + 3 * Number(zooCfg['tickTime']) * Number(zooCfg['initLimit'])
}

/** With this `autopurge.purgeInterval`, a run can wait for a purge. */
export const FREQUENT_PURGES = '2s'

/** The most data files that are neither logs nor snapshots. docs/data-directory.md lists them. */
const MAX_STATE_FILES = 3

/**
 * Describes the files that an idle server should have purged, replaced or kept, or returns undefined.
 * @param acknowledged the zxids of the acknowledged writes
 */
export const describeWrongFiles = (
  { schedule }: Ensemble,
  { machine, isDamaged }: Server,
  acknowledged: readonly Zxids.Zxid[],
): string | undefined => {
  const zooCfg = zooCfgOf(schedule)
  const retained = Number(zooCfg['autopurge.snapRetainCount'] ?? 3)
  const snapCount = Number(zooCfg['snapCount'] ?? Infinity)
  const names = machine.disk
    .paths()
    .filter(isDataFile)
    .map((path) => basename(path).replace(/\.gz$/, ''))
  const [snapshots, logs] = [filesOf('snapshot', names), filesOf('log', names)]
  const [oldest, newest] = [snapshots[0]?.zxid ?? Zxids.ZERO, snapshots.at(-1)?.zxid ?? Zxids.ZERO]
  const others = names.filter((name) => !/^(?:log\.|snapshot\.|damaged-|replaced-)/.test(name))
  const unsaved = acknowledged.filter((zxid) => Zxids.isAfter(zxid, newest)).length
  if (others.length > MAX_STATE_FILES || others.some((name) => name.includes('-'))) return `keeps ${others.join(', ')}`
  const replaced = new Set(names.filter((name) => name.startsWith('replaced-')).map((name) => name.split('.')[0]))
  if (replaced.size > 1) return `keeps ${[...replaced].join(', ')}`
  // A purge keeps damaged snapshots, and the logs that they need.
  if (isDamaged) return undefined
  const isLogged = (write: Zxids.Zxid): boolean => logs.some(({ zxid }) => !Zxids.isAfter(zxid, write))
  if (acknowledged.some((zxid) => Zxids.isAfter(zxid, oldest) && !isLogged(zxid)))
    return `lacks the log that follows its oldest snapshot, ${Zxids.show(oldest)}`
  if (unsaved > 3 * snapCount) return `has no snapshot of its last ${unsaved} writes, with snapCount=${snapCount}`
  if (zooCfg['autopurge.purgeInterval'] !== FREQUENT_PURGES) return undefined
  if (snapshots.length > retained) return `keeps ${snapshots.length} snapshots, although it should retain ${retained}`
  const obsolete = logs.filter(({ zxid }) => !Zxids.isAfter(zxid, oldest)).length > 1
  return obsolete ? `keeps logs that end before its oldest snapshot, ${Zxids.show(oldest)}` : undefined
}
