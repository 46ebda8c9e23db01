/** Ignores the servers of another ensemble (RECV-16), and records what a vote says about its sender. */
import type { ServerId } from '../core/configuration.js'
import { knownVoters } from '../core/election/hints.js'
import { notifyOne } from '../core/election/notify.js'
import { candidatesOf, isEnabled, isVotingMember } from '../core/membership.js'
import type { Epoch } from '../core/zxid.js'
import { MAX_MEMBERS } from '../service/configuration/text.js'
import { isKnownMember } from './admission.js'
import type { ServerConfig } from './config.js'
import type { Notified } from './event.js'
import type { Reason } from './reason.js'
import type { Server, Turn } from './state.js'

const REPORT_INTERVAL_MS = 60_000

/** Returns the epoch in which the ensemble was restored, or 0 if no restore has drawn its id. */
export const epochInId = (id = ''): Epoch => Number(/^restored-(\d+)-[\da-f]{8}-[\da-f]{8}$/.exec(id)?.[1] ?? 0)

/** Returns whether a restore has drawn the id. */
export const isRestored = (id: string | undefined): boolean => epochInId(id) > 0

/** An observer passes on neither votes nor history, so it may get the id after the voters. */
const needsId = ({ core }: ServerConfig, { idStage, peer }: Server, sender: ServerId): boolean =>
  idStage !== 'Optional' && (knownVoters(peer).includes(sender) || !isKnownMember(peer, core.ensemble, sender))

/**
 * Compares the ids of two servers of this implementation, where '' means none. Every restored server has the id from
 * its first start, so a server without one has missed the restore.
 */
const hasOtherId = (config: ServerConfig, server: Server, sender: ServerId, other = ''): boolean => {
  const { ensembleId: own } = config
  if (own === undefined) return isRestored(other)
  return other === '' ? isRestored(own) || needsId(config, server, sender) : own !== other
}

/** Returns whether the sender belongs to another ensemble. RECV-16.3. */
export const isForeign = (
  config: ServerConfig,
  server: Server,
  { ensembleId, from, isOtherImplementation, notification }: Notified,
): boolean => {
  if (isOtherImplementation !== true) return hasOtherId(config, server, from, ensembleId)
  // RECV-16.4: Apache ZooKeeper sends no id, but its configuration may be older than the restore.
  const { epoch } = notification.configurationVersion
  return isEnabled(config.core) && epoch > 0 && epoch < epochInId(config.ensembleId)
}

/**
 * Returns the id that this server sends to its leader. A leader sends no id at the quorum port, so it must do the
 * comparison. The learner therefore withholds its id only if it expects a leader without one. RECV-16.5.
 */
export const idForLeader = ({ ensembleId = '' }: ServerConfig, server: Server, leader: ServerId): string =>
  server.idStage === 'Optional' && server.peersWithoutId.includes(leader) ? '' : ensembleId

/** Returns why a learner of another ensemble is refused, or undefined for any other learner. RECV-16.5. */
export const foreignLearnerRefusal = (
  config: ServerConfig,
  server: Server,
  learner: ServerId,
  claimed: string | undefined,
): Reason | undefined => {
  if (claimed === undefined) return undefined
  const differs = claimed === '' ? hasOtherId(config, server, learner) : claimed !== config.ensembleId
  return differs ? { code: 'peer_refused', detail: explainIds(config.ensembleId, claimed) } : undefined
}

const explainIds = (own = '', other = ''): string =>
  `its ensembleId is ${other || 'unset'}, and this server's is ${own || 'unset'}. Remedy: follow docs/troubleshooting.md#data-of-another-ensemble`

const notify = ({ config, effects, server }: Turn, to: ServerId): void => {
  for (const effect of notifyOne(config.core, server.peer, to)) if (effect.kind === 'Notify') effects.push(effect)
}

/** Reports a server of another ensemble. A LOOKING sender gets a response, so that it can report this server too. */
export const refuseForeign = (turn: Turn, { ensembleId, from, notification }: Notified): void => {
  const { clauses, config, effects, now, server } = turn
  clauses.push('RECV-16')
  if (notification.state === 'LOOKING' && server.peer.role.kind !== 'Looking') notify(turn, from)
  if (now.monotonicMs - server.foreignReportedAtMs < REPORT_INTERVAL_MS) return
  server.foreignReportedAtMs = now.monotonicMs
  const text = `ignoring server ${from}: ${explainIds(config.ensembleId, ensembleId)}`
  effects.push({ kind: 'Log', line: ['error', text, 'ensemble.differs'] })
}

/** Keeps only the latest non-members, because they can claim any number of ids. */
export const recordSender = (
  { config, server }: Turn,
  { ensembleId, from, hasFixedVoters, isOtherImplementation }: Notified,
): void => {
  const update = (ids: readonly ServerId[], isIncluded = false): readonly ServerId[] => {
    const rest = ids.filter(
      (id, index) => id !== from && (index < MAX_MEMBERS || isKnownMember(server.peer, config.core.ensemble, id)),
    )
    return isIncluded ? [from, ...rest] : rest
  }
  server.otherImplementations = update(server.otherImplementations, isOtherImplementation)
  server.fixedPeers = update(server.fixedPeers, hasFixedVoters)
  if (config.ensembleId === undefined) return
  server.peersWithId = update(server.peersWithId, ensembleId !== undefined)
  server.peersWithoutId = update(server.peersWithoutId, ensembleId === undefined && isOtherImplementation !== true)
}

/** Records that the id is required. Only a serving server does so, because a waiting one must change no file. RECV-16.6. */
export const requireIdWhenDue = (turn: Turn): void => {
  const { clauses, config, effects, server } = turn
  const { idStage, peer, peersWithId, service } = server
  if (idStage === 'Recorded' || config.ensembleId === undefined || service.kind === 'NotServing') return
  if (idStage === 'Optional' && !candidatesOf(peer).every((id) => id === peer.self || peersWithId.includes(id))) return
  server.idStage = 'Recorded'
  clauses.push('RECV-16')
  effects.push({ kind: 'RecordIdRequired' })
  if (!isVotingMember(peer, peer.self)) return
  // An observer that has a leader asks for no votes, so it would miss the id of a voter that has restarted since.
  for (const { id } of peer.configuration.lastSeen.members) if (!isVotingMember(peer, id)) notify(turn, id)
}
