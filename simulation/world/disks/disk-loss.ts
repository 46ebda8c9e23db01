/**
 * Decides when a server may lose acknowledged data. It then restarts as an incomplete server (ELEC-10).
 *
 * 1. A server that has never been a voter may lose any data at any time, because it is in no quorum (OBS-1, RECFG-10).
 * 2. A voter may lose data while the other complete voters form a quorum. Otherwise the ensemble may have to wait for
 *    an operator, or may have no copy of a committed transaction.
 * 3. With reconfiguration, no voter of any proposed configuration loses data. A removed voter may hold the only
 *    evidence of a configuration (RECFG-3).
 * 4. Further voters may lose data if one voter keeps its history. The ensemble then waits for an operator, so the
 *    command `repair` restores such a disk.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Durable } from '../../../src/core/effect.js'
import { votersOf } from '../../../src/core/quorum.js'
import type { WorldOptions } from '../options.js'
import { isReconfigurable } from '../options.js'
import { quorumPredicateOf } from '../quorums.js'
import type { Disk } from './disk.js'

/** Returns the voters of the configurations that a disk write logs. */
export const proposedVotersOf = (durable: Durable<unknown>): readonly ServerId[] =>
  durable.kind === 'Append' || durable.kind === 'Snapshot'
    ? durable.entries.flatMap(({ configuration }) => (configuration ? votersOf(configuration.quorums) : []))
    : []

/** Applies rules 1 to 3 to `server`. `everVoters` lists the voters of all configurations proposed so far. */
export const canLoseDisk = (
  options: WorldOptions,
  everVoters: readonly ServerId[],
  isComplete: (voter: ServerId) => boolean,
  server: ServerId,
): boolean => {
  if (options.isReckless === true || !everVoters.includes(server)) return true
  const others = everVoters.filter((voter) => voter !== server && isComplete(voter))
  return !isReconfigurable(options) && quorumPredicateOf(everVoters, options.groups)(others)
}

/** Applies rule 4 to a server with a complete disk. `others` are the disks of the other voters. */
export const canLoseRestorably = (options: WorldOptions, others: readonly Disk[]): boolean =>
  !isReconfigurable(options) &&
  // Without such a history, an empty server would take the ensemble for a new one.
  others.some((disk) => disk.isComplete() && disk.currentEpoch() > 0 && disk.lastZxid().counter > 0)
