/** Explains why a peer belongs to another ensemble. Either `ensembleId` or the id of its history shows that. RECV-16. */
import type { ServerId } from '../../core/configuration.js'
import type { ServerConfig } from '../config.js'
import type { Notified } from '../event.js'
import type { Reason } from '../reason.js'
import type { Server } from '../state.js'
import { hasOtherHistory, historyTagOf } from './history-id.js'
import { isForeign, isForeignLearner } from './identity.js'

/** The ids that a learner appends to its identity. Apache ZooKeeper neither sends nor reads them. */
export interface LearnerIds {
  /** Empty if the learner has no id (RECV-16.5). */
  readonly ensembleId?: string | undefined
  /** Absent unless the learner's history has confirmed it (RECV-16.11). */
  readonly historyId?: string | undefined
}

/** Returns why the sender of a notification is ignored, if it is. */
export const explainForeign = (config: ServerConfig, server: Server, event: Notified): string | undefined => {
  if (isForeign(config, server, event)) return explainEnsembleIds(config.ensembleId, event.ensembleId)
  return hasOtherHistory(server, event) ? explainHistoryIds(historyTagOf(server).id, event.history?.id) : undefined
}

/** Returns why a learner is refused, if it is. A leader has every committed transaction, and so every confirmed id. */
export const foreignLearnerRefusal = (
  config: ServerConfig,
  server: Server,
  learner: ServerId,
  { ensembleId, historyId }: LearnerIds,
): Reason | undefined => {
  if (isForeignLearner(config, server, learner, ensembleId))
    return { code: 'peer_refused', detail: explainEnsembleIds(config.ensembleId, ensembleId) }
  const { id } = historyTagOf(server)
  if (historyId === undefined || historyId === id) return undefined
  return { code: 'peer_refused', detail: explainHistoryIds(id, historyId) }
}

const explainEnsembleIds = (own = '', other = ''): string =>
  `its ensembleId is ${other || 'unset'}, and this server's is ${own || 'unset'}. ` +
  'Remedy: follow docs/troubleshooting.md#data-of-another-ensemble'

const explainHistoryIds = (own: string, other = ''): string =>
  `its data has ${other ? `the id ${other}` : 'no id'}, and this server's has ${own || 'none'}. ` +
  'Remedy: delete nothing, and follow docs/troubleshooting.md#the-ids-of-the-histories-differ'
