/** What the checkers of the contract share. */
import { type Limits, limitsFor } from '../../../../src/configuration/limits.js'
import type { Ensemble } from '../../ensemble/ensemble.js'
import type { Server } from '../../ensemble/server.js'
import type { Logs } from './logs.js'
import type { Harm, PromisedDisk } from './promised-disk.js'

/** The checkers' record of one server. It outlives the server's processes. */
export interface Context {
  readonly ensemble: Ensemble
  readonly server: Server
  readonly logs: Logs
  /** Reports a violation by this server. `what` continues the words "server 1". */
  readonly report: (clause: string, what: string) => void
  promised: PromisedDisk
  /** The number of the server's damages that `promised` reflects, because a later start has reported their result. */
  knownDamages: number
}

/** Returns the harm that recovery may find. It can read a damaged file that an earlier start did not need. */
export const harmOf = (context: Context): Harm => {
  if (context.server.isImported) return 'Imported'
  if (isTampered(context)) return 'Damage'
  return context.server.isDamaged ? 'Flaw' : 'None'
}

/** Returns the limits of the server's host. */
export const limitsOf = ({ ensemble, server }: Context): Limits => ({
  ...limitsFor(server.machine.hardware.memoryBytes),
  ...ensemble.schedule.limits,
})

/**
 * Returns whether the transactions that wait for the disk certainly fill the backlog, so that the ports must hold requests
 * back. The oldest write does not count, because a part of it may be durable.
 */
export const isBacklogFull = ({ promised }: Context, { backlogBytes }: Limits): boolean =>
  promised.unsynced
    .slice(1)
    .flatMap(({ write }) => (write.kind === 'Append' ? write.entries : []))
    .reduce((sum, { transaction }) => sum + transaction.bytes.length, 0) >= backlogBytes

/** Returns whether damage may have changed the server's files since storage last reported them. */
export const isTampered = ({ knownDamages, server }: Context): boolean => server.damages.total > knownDamages
