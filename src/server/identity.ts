/** Ignores the servers of another ensemble (RECV-16), and records which voters run another implementation. */
import { notifyOne } from '../core/election/notify.js'
import { isVotingMember } from '../core/membership.js'
import type { Epoch } from '../core/zxid.js'
import type { ServerConfig } from './config.js'
import type { Notified } from './event.js'
import type { Turn } from './state.js'

const REPORT_INTERVAL_MS = 60_000

/** Returns the epoch in which the ensemble was restored, or 0 if no restore has drawn its id. */
export const epochInId = (id = ''): Epoch => Number(/^restored-(\d+)-[\da-f]{8}-[\da-f]{8}$/.exec(id)?.[1] ?? 0)

/** Returns whether the sender belongs to another ensemble. RECV-16.3. */
export const isForeign = (
  { ensembleId: own }: ServerConfig,
  { ensembleId, isOtherImplementation }: Notified,
): boolean => {
  if (own !== undefined && ensembleId !== undefined) return ensembleId !== own
  // Every restored server has the id from its first start, so a server without one has missed the restore.
  return isOtherImplementation !== true && epochInId(own ?? ensembleId) > 0
}

/** Drops a configuration from before the restore, which an old Apache ZooKeeper server may still send. RECV-16.4. */
export const withoutOldMembers = ({ ensembleId }: ServerConfig, event: Notified): Notified => {
  const { configurationVersion, round, state, vote } = event.notification
  const isOld = configurationVersion.epoch > 0 && configurationVersion.epoch < epochInId(ensembleId)
  return isOld ? { ...event, notification: { configurationVersion, round, state, vote } } : event
}

/** Reports a server of another ensemble. A LOOKING sender gets a response, so that it can report this server too. */
export const refuseForeign = (turn: Turn, { ensembleId = 'unset', from, notification }: Notified): void => {
  const { clauses, config, effects, now, server } = turn
  clauses.push('RECV-16')
  if (notification.state === 'LOOKING' && server.peer.role.kind !== 'Looking')
    for (const effect of notifyOne(config.core, server.peer, from)) if (effect.kind === 'Notify') effects.push(effect)
  if (now.monotonicMs - server.foreignReportedAtMs < REPORT_INTERVAL_MS) return
  server.foreignReportedAtMs = now.monotonicMs
  const text =
    `ignoring server ${from}: its ensembleId is ${ensembleId}, and this server's is ${config.ensembleId ?? 'unset'}. ` +
    'Remedy: follow docs/troubleshooting.md#data-of-another-ensemble'
  effects.push({ kind: 'Log', line: ['error', text, 'ensemble.differs'] })
}

/** Records only voters, because other senders can claim any number of ids. */
export const recordImplementation = ({ server }: Turn, { from, isOtherImplementation = false }: Notified): void => {
  const rest = server.otherImplementations.filter((id) => id !== from)
  server.otherImplementations = isOtherImplementation && isVotingMember(server.peer, from) ? [...rest, from] : rest
}
