/** Ignores the servers of another ensemble (RECV-16), and records what a vote says about its sender. */
import type { ServerId } from '../core/configuration.js'
import { notifyOne } from '../core/election/notify.js'
import { isEnabled } from '../core/membership.js'
import type { Epoch } from '../core/zxid.js'
import { MAX_MEMBERS } from '../service/configuration/text.js'
import { isKnownMember } from './admission.js'
import type { ServerConfig } from './config.js'
import type { Notified } from './event.js'
import type { Reason } from './reason.js'
import type { Turn } from './state.js'

const REPORT_INTERVAL_MS = 60_000

/** Returns the epoch in which the ensemble was restored, or 0 if no restore has drawn its id. */
export const epochInId = (id = ''): Epoch => Number(/^restored-(\d+)-[\da-f]{8}-[\da-f]{8}$/.exec(id)?.[1] ?? 0)

/** Returns whether a restore has drawn the id. */
export const isRestored = (id: string | undefined): boolean => epochInId(id) > 0

/**
 * Compares the ids of two servers of this implementation, where '' means none. Every restored server has the id from
 * its first start, so a server without one has missed the restore.
 */
const areOtherEnsembles = (own = '', other = ''): boolean =>
  own === '' || other === '' ? isRestored(own) || isRestored(other) : own !== other

/** Returns whether the sender belongs to another ensemble. RECV-16.3. */
export const isForeign = (
  { core, ensembleId: own }: ServerConfig,
  { ensembleId, isOtherImplementation, notification }: Notified,
): boolean => {
  if (isOtherImplementation !== true) return areOtherEnsembles(own, ensembleId)
  // RECV-16.4: Apache ZooKeeper sends no id, but its configuration may be older than the restore.
  const { epoch } = notification.configurationVersion
  return isEnabled(core) && epoch > 0 && epoch < epochInId(own)
}

/** Returns why a learner of another ensemble is refused, or undefined for any other learner. RECV-16.5. */
export const foreignLearnerRefusal = (own: string | undefined, claimed: string | undefined): Reason | undefined =>
  claimed !== undefined && areOtherEnsembles(own, claimed)
    ? { code: 'peer_refused', detail: explainIds(own, claimed) }
    : undefined

const explainIds = (own = '', other = ''): string =>
  `its ensembleId is ${other || 'unset'}, and this server's is ${own || 'unset'}. Remedy: follow docs/troubleshooting.md#data-of-another-ensemble`

/** Reports a server of another ensemble. A LOOKING sender gets a response, so that it can report this server too. */
export const refuseForeign = (turn: Turn, { ensembleId, from, notification }: Notified): void => {
  const { clauses, config, effects, now, server } = turn
  clauses.push('RECV-16')
  if (notification.state === 'LOOKING' && server.peer.role.kind !== 'Looking')
    for (const effect of notifyOne(config.core, server.peer, from)) if (effect.kind === 'Notify') effects.push(effect)
  if (now.monotonicMs - server.foreignReportedAtMs < REPORT_INTERVAL_MS) return
  server.foreignReportedAtMs = now.monotonicMs
  const text = `ignoring server ${from}: ${explainIds(config.ensembleId, ensembleId)}`
  effects.push({ kind: 'Log', line: ['error', text, 'ensemble.differs'] })
}

/** Keeps only the latest non-members, because they can claim any number of ids. */
export const recordSender = (
  { config, server }: Turn,
  { from, hasFixedVoters, isOtherImplementation }: Notified,
): void => {
  const update = (ids: readonly ServerId[], isIncluded = false): readonly ServerId[] => {
    const rest = ids.filter(
      (id, index) => id !== from && (index < MAX_MEMBERS || isKnownMember(server.peer, config.core.ensemble, id)),
    )
    return isIncluded ? [from, ...rest] : rest
  }
  server.otherImplementations = update(server.otherImplementations, isOtherImplementation)
  server.fixedPeers = update(server.fixedPeers, hasFixedVoters)
}
