/** What the documentation promises about availability and disk use, in terms that an operator can observe. */
import { basename } from 'node:path'
import * as Zxids from '../../../src/core/zxid.js'
import type { Ensemble } from './ensemble.js'
import type { Excuse } from './excuses.js'
import { allTimeoutsOf, historyFilesOf, isDataFile, zooCfgOf } from './installation.js'
import type { Server } from './server.js'

/** Returns the members that are certain to count toward a quorum. There are none until all know the current members. */
export const completeMembers = (ensemble: Ensemble): readonly Server[] =>
  ensemble.requested.length === 0 && ensemble.servedMembership === ensemble.membership
    ? ensemble.members().filter(({ isDamaged, newerDisk }) => !isDamaged && newerDisk === undefined)
    : []

/** Returns the running members, if they include a quorum of complete voters and all other faults have ended. */
export const serversThatMustServe = (ensemble: Ensemble): readonly Server[] => {
  const { links, network, servers } = ensemble
  const isImpaired = ({ isEnabled, machine, needsOperator }: Server): boolean =>
    isEnabled && (needsOperator || machine.diskError !== undefined || machine.diskSlowdown !== 1)
  if (links.hasFaults() || network.dns.isFailing || servers.some(isImpaired)) return []
  const hasQuorum = ensemble.isQuorum(completeMembers(ensemble).filter(({ isEnabled }) => isEnabled))
  return hasQuorum ? ensemble.members().filter(({ isEnabled }) => isEnabled) : []
}

/** Returns the time that recovery may take: the backoff of TCP, and several attempts to synchronize. */
export const recoveryLimitMs = ({ schedule }: Pick<Ensemble, 'schedule'>): number =>
  120_000 + 3 * Math.max(...allTimeoutsOf(schedule).map(({ initLimit, tickTimeMs }) => initLimit * tickTimeMs))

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
 * Describes the files that an idle server should have purged, replaced or kept, or returns undefined.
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
    .map((path) => basename(path))
  const { logs, snapshots } = historyFilesOf(server.machine)
  const [oldest, newest] = [snapshots[0]?.zxid ?? Zxids.ZERO, snapshots.at(-1)?.zxid ?? Zxids.ZERO]
  const others = names.filter((name) => !/^(?:log\.|snapshot\.|damaged-|replaced-)/.test(name))
  const unsaved = acknowledged.filter((zxid) => Zxids.isAfter(zxid, newest)).length
  if (others.length > MAX_STATE_FILES || others.some((name) => name.includes('-')))
    return { what: `keeps ${others.join(', ')}` }
  const replaced = new Set(names.filter((name) => name.startsWith('replaced-')).map((name) => name.split('.')[0]))
  if (replaced.size > 1) return { what: `keeps ${[...replaced].join(', ')}` }
  const damage = server.isDamaged ? 'damagedHistory' : undefined
  const isLogged = (write: Zxids.Zxid): boolean => logs.some(({ zxid }) => !Zxids.isAfter(zxid, write))
  if (acknowledged.some((zxid) => Zxids.isAfter(zxid, oldest) && !isLogged(zxid)))
    return { what: `lacks the log that follows its oldest snapshot, ${Zxids.show(oldest)}`, excuse: damage }
  // A busy server may skip a snapshot until later writes, which the final phase supplies.
  if (schedule.final !== undefined && unsaved > 3 * snapCount)
    return { what: `has no snapshot of its last ${unsaved} writes, with snapCount=${snapCount}`, excuse: damage }
  const excuse = zooCfg['autopurge.purgeInterval'] === FREQUENT_PURGES ? damage : 'noPurge'
  if (snapshots.length > retained)
    return { what: `keeps ${snapshots.length} snapshots, although it should retain ${retained}`, excuse }
  const obsolete = logs.filter(({ zxid }) => !Zxids.isAfter(zxid, oldest)).length > 1
  return obsolete
    ? { what: `keeps logs that end before its oldest snapshot, ${Zxids.show(oldest)}`, excuse }
    : undefined
}
