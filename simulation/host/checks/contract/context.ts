/** What the checkers of the contract share. */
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

/** Returns whether damage may have changed the server's files since storage last reported them. */
export const isTampered = ({ knownDamages, server }: Context): boolean => server.damages.total > knownDamages
