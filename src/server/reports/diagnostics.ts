/** Explains why a role, a quorum connection or a session ends, and how a leader synchronizes learners. BCAST-8, LIVE-2. */
import type { ServerId } from '../../core/configuration.js'
import type { Event } from '../../core/event.js'
import { isNext, lastZxid } from '../../core/history.js'
import { isLeading, learnerOf } from '../../core/leader/learners.js'
import * as Batches from '../../core/learner/batch.js'
import type { LearnerPeer } from '../../core/learner/learner.js'
import { isLearning } from '../../core/learner/learner.js'
import type { LogRange } from '../../core/log-range.js'
import { isVotingMember, quorumsOf } from '../../core/membership.js'
import type { QuorumMessage } from '../../core/message.js'
import { votersOf } from '../../core/quorum.js'
import type { Leading, Peer } from '../../core/state.js'
import { leaderSyncLimitMs } from '../../core/timer.js'
import type { Zxid } from '../../core/zxid.js'
import { show } from '../../core/zxid.js'
import { ephemeralCountOf, someEphemeralsOf } from '../../service/database.js'
import { type SessionId, showSessionId } from '../../service/session.js'
import type { Transaction } from '../../service/transaction.js'
import type { ServerConfig } from '../config.js'
import type { ServerEffect } from '../effect.js'
import { type Outcome, outcome } from '../part.js'
import type { CheckedStep } from '../peers/claims.js'
import type { Reason } from '../reason.js'
import type { TrackedSession } from '../sessions/tracker.js'
import type { FullView } from '../state.js'
import { waitingFor } from './waiting.js'
import { pluralize } from '../../text/quantities.js'

/** One step of the core. The core states no reasons, so they are derived from its input and its clauses. */
interface Transition {
  readonly before: Peer<Transaction>
  readonly event: Event<Transaction>
  readonly step: CheckedStep<Transaction>
}

/** Reports why the server has left its role, if it had one. The state is the server's next `leaderRefusal`. */
export const reportRoleEnd = (view: FullView, transition: Transition): Outcome<string | undefined> => {
  const { before, step } = transition
  const { handOver, leaderRefusal } = view.server
  if (step.state.role.kind === 'Stopped') return outcome(leaderRefusal)
  // The followers of a leader that finishes its last writes may be stopping too.
  if (isLeading(before))
    return outcome(leaderRefusal, [
      roleEnd('leading', stepDownReason(view, transition, before.role), handOver !== 'NotBegun'),
    ])
  if (!isLearning(before)) return outcome(leaderRefusal)
  const name = `${before.role.kind.toLowerCase()} server ${before.role.leader}`
  const reason = leaderLossReason(view, transition, before)
  if (reason.code !== 'leader_refused' && reason.code !== 'history_gap')
    return outcome(leaderRefusal, [roleEnd(name, reason, false)])
  // Do not log the same refusal again, because retries usually fail in the same way.
  const isQuiet = [leaderRefusal, objectionOf(step)].includes(reason.detail)
  return outcome(reason.detail, [roleEnd(name, reason, isQuiet)])
}

const roleEnd = (name: string, reason: Reason, isQuiet: boolean): ServerEffect => ({
  kind: 'Ended',
  subject: 'role',
  name,
  reason,
  isQuiet,
})

/** Returns why the core closes its quorum connection to the server `id`. */
export const disconnectReasonOf = ({ config }: FullView, { before, event, step }: Transition, id: ServerId): Reason => {
  const { timing } = config.core
  if (step.state.incarnation !== before.incarnation) return { code: 'role_ended' }
  if (event.kind === 'Received')
    return {
      code: 'peer_refused',
      detail: step.objection ?? `${event.message.type} violates ${step.clauses.join(', ')}`,
    }
  if (event.kind !== 'TimerFired' || !isLeading(before)) return { code: 'not_leading' }
  if (event.timer !== 'liveness') return { code: 'sync_timeout', limit: initLimitOf(config) }
  const limitMs = leaderSyncLimitMs(timing)
  return learnerOf(before.role, id)?.activity === 'silent'
    ? { code: 'learner_silent', limit: ["the leader's syncLimit", limitMs, 'ms'] }
    : { code: 'learner_lagging', limit: ['ACK timeout', Math.max(limitMs, timing.minAckTimeoutMs), 'ms'] }
}

export const initLimitOf = ({ core: { timing } }: ServerConfig) =>
  ['initLimit', timing.initLimit * timing.tickTimeMs, 'ms'] as const

/** Describes a discovery or synchronization that timed out. A stall ends it before the limit (core/stall.ts). */
const stallOf = ({ config, server }: FullView, peer: Peer<Transaction>) => ({
  limit: initLimitOf(config),
  detail: `no progress for ${server.peer.attempt?.idleMs ?? 0} ms, which can end the attempt earlier; ${waitingFor(peer) ?? ''}`,
})

// --- On a learner

const leaderLossReason = (view: FullView, { event, step }: Transition, peer: LearnerPeer<Transaction>): Reason => {
  const { syncLimit, tickTimeMs } = view.config.core.timing
  if (step.clauses.includes('RECFG-5')) return { code: 'reconfigured' }
  if (event.kind === 'TimerFired' || event.kind === 'Polled')
    return event.kind === 'TimerFired' && event.timer === 'liveness'
      ? { code: 'leader_silent', limit: ['syncLimit', syncLimit * tickTimeMs, 'ms'] }
      : { code: 'leader_silent', ...stallOf(view, peer) }
  if (event.kind !== 'Received') return { code: 'leader_disconnected' }
  const detail = objectionOf(step)
  return detail === undefined ? describeRefusal(peer, event.message) : { code: 'leader_refused', detail }
}

/** Returns the objection that the packet check or the core has logged, if any. */
const objectionOf = ({ effects, objection }: Transition['step']): string | undefined =>
  objection ?? effects.find((effect) => effect.kind === 'HistoriesDiffer')?.reason

/** Explains a message that made this learner abandon its leader: a gap, or any other violation. SYNC-11. */
const describeRefusal = (peer: LearnerPeer<Transaction>, message: QuorumMessage<Transaction>): Reason => {
  const { leader, phase } = peer.role
  const last = lastReceived(peer)
  if ('entry' in message && last !== undefined && !isNext(last, message.entry.zxid)) {
    const detail =
      `refused the history of leader ${leader}: it has a gap between ${show(last)} and ${show(message.entry.zxid)}. ` +
      'Other servers may have accepted the gap, so do not restart any server yet. ' +
      'Follow docs/migrate.md#gap-in-the-leaders-history'
    return { code: 'history_gap', detail }
  }
  const detail =
    `refused ${showMessage(message)} from leader ${leader} in phase ${phase.kind}; this server's accepted epoch is ${peer.acceptedEpoch}. ` +
    remedyFor(peer, message)
  return { code: 'leader_refused', detail }
}

/** Returns the advice for a refusal. Only a voter can make a leader start a later epoch (DISC-2). */
const remedyFor = ({ acceptedEpoch, role }: LearnerPeer<Transaction>, message: QuorumMessage<Transaction>): string =>
  message.type === 'LEADERINFO' && message.epoch < acceptedEpoch
    ? 'If this repeats, follow docs/troubleshooting.md#a-server-without-a-vote-is-ahead'
    : `If this repeats, restart server ${role.leader}`

/** The zxid that the next entry must follow. Undefined in phases that accept no entries. */
const lastReceived = (peer: LearnerPeer<Transaction>): Zxid | undefined => {
  const { phase } = peer.role
  if ('batch' in phase) return Batches.lastZxid(phase, peer.history)
  return phase.kind === 'AwaitingUptodate' || phase.kind === 'Broadcasting' ? lastZxid(peer.history) : undefined
}

const showMessage = (message: QuorumMessage<Transaction>): string => {
  if ('entry' in message) return `${message.type} ${show(message.entry.zxid)}`
  if ('zxid' in message) return `${message.type} ${show(message.zxid)}`
  return 'epoch' in message ? `${message.type} for epoch ${message.epoch}` : message.type
}

// --- On the leader

/** Logs the message that starts a learner's synchronization, or the range that the learner receives from the log. */
export const reportSynchronization = (
  id: ServerId,
  sent: { readonly type: string; readonly zxid: Zxid } | LogRange,
): ServerEffect => {
  const text =
    'type' in sent
      ? `synchronizing learner ${id} by ${sent.type} to ${show(sent.zxid)}`
      : `learner ${id} receives the transactions after ${show(sent.after)} up to ${show(sent.upTo)} from the log`
  return { kind: 'Log', line: ['info', text, 'learner.synchronized'] }
}

const stepDownReason = (view: FullView, { before, event, step }: Transition, { learners, phase }: Leading): Reason => {
  const { config, now, server } = view
  if (!isVotingMember(before, before.self)) return { code: 'reconfigured' }
  if (event.kind === 'Polled') return { code: 'quorum_lost', ...stallOf(view, before) }
  if (event.kind === 'Submitted') return { code: 'epoch_exhausted' }
  if (event.kind !== 'TimerFired' || step.clauses.includes('DISC-4'))
    return { code: 'voter_ahead', ...('from' in event && { detail: `server ${event.from}` }) }
  if (phase.kind !== 'Broadcasting') return { code: 'quorum_lost', ...stallOf(view, before) }
  const others = votersOf(quorumsOf(before)).filter((id) => id !== before.self)
  const inSync = new Set(
    learners.filter(({ isCounted, stage }) => isCounted && stage.kind === 'Synced').map(({ id }) => id),
  )
  const states = others.map((id) => {
    if (inSync.has(id)) return `server ${id} is in sync`
    if (learners.some((learner) => learner.id === id)) return `server ${id} is connected but not in sync`
    const contact = server.lease.contacts.get(id)
    return contact === undefined
      ? `server ${id} has not connected in this epoch`
      : `server ${id} has not responded for ${Math.round(now.monotonicMs - contact.receivedAtMs)} ms`
  })
  const detail = `epoch ${phase.epoch} has ${inSync.size} of ${pluralize(others.length, 'other voter')} in sync: ${states.join(', ')}`
  const limitMs = leaderSyncLimitMs(config.core.timing)
  const hasLeftEarly = (id: ServerId): boolean =>
    learners.every((learner) => learner.id !== id) &&
    now.monotonicMs - (server.lease.contacts.get(id)?.receivedAtMs ?? -Infinity) < limitMs
  if (others.some(hasLeftEarly)) return { code: 'quorum_disconnected', detail }
  return { code: 'quorum_lost', limit: ["the leader's syncLimit", limitMs, 'ms'], detail }
}

// --- Sessions

/** Reports this leader's decision to expire a session. Call it while the ephemeral nodes still exist. */
export const reportExpiry = (view: FullView, id: SessionId, { owner, timeoutMs }: TrackedSession): ServerEffect => {
  const place = owner === undefined ? 'no server has reported it to this leader' : `it was last on server ${owner}`
  return reportSessionEnd(id, expiredAfter(timeoutMs, `${place}; ${showEphemerals(view, id)}`))
}

export const reportLocalExpiry = (id: SessionId, { timeoutMs }: TrackedSession): ServerEffect =>
  reportSessionEnd(id, expiredAfter(timeoutMs, 'it was local'))

const expiredAfter = (timeoutMs: number, detail: string): Reason => ({
  code: 'session_expired',
  limit: ['session timeout', timeoutMs, 'ms'],
  detail,
})

/**
 * Reports an expiry on a learner, before it applies the closeSession. A leader's own request has the cxid 0. A learner
 * does not remember its former clients, so it reports every expiry that deletes nodes.
 */
export const reportExpiryByLeader = (view: FullView, { cxid, sessionId }: Transaction): readonly ServerEffect[] => {
  const { database, service } = view.server
  return cxid === 0 && 'leader' in service && ephemeralCountOf(database, sessionId) > 0
    ? [reportSessionEnd(sessionId, { code: 'expired_by_leader', detail: showEphemerals(view, sessionId) })]
    : []
}

export const reportSessionEnd = (id: SessionId, reason: Reason): ServerEffect => ({
  kind: 'Ended',
  subject: 'session',
  name: `session ${showSessionId(id)}`,
  reason,
})

const SHOWN_PATHS = 5

const showEphemerals = ({ server: { database } }: FullView, id: SessionId): string =>
  [`ephemeral nodes: ${ephemeralCountOf(database, id)}`, ...someEphemeralsOf(database, id, SHOWN_PATHS)].join(', ')
