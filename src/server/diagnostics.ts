/** Logs why a learner leaves its leader, why a leader steps down, and how it synchronizes learners. BCAST-8, LIVE-2. */
import type { ServerId } from '../core/configuration.js'
import type { Event } from '../core/event.js'
import { isNext, lastZxid } from '../core/history.js'
import { isLearning } from '../core/learner/learner.js'
import type { LearnerPeer } from '../core/learner/learner.js'
import * as Batches from '../core/learner/batch.js'
import type { LogRange } from '../core/log-range.js'
import { allVoters } from '../core/membership.js'
import type { QuorumMessage } from '../core/message.js'
import type { Leading, Peer } from '../core/state.js'
import type { TimerName } from '../core/timer.js'
import { show } from '../core/zxid.js'
import type { Zxid } from '../core/zxid.js'
import type { Transaction } from '../service/transaction.js'
import type { CheckedStep } from './claims.js'
import type { ServerConfig } from './config.js'
import type { LogLine } from './log-event.js'
import type { Turn } from './state.js'
import { waitingFor } from './waiting.js'

// --- On a learner

/**
 * Logs the reason if the server stopped following its leader in this step. Disconnects and reconfigurations have their
 * own log events. SYNC-11.
 */
export const reportLeaderLoss = (
  turn: Turn,
  event: Event<Transaction>,
  before: Peer<Transaction>,
  output: CheckedStep<Transaction>,
): void => {
  if (isLearning(turn.server.peer) || !isLearning(before) || output.clauses.includes('RECFG-5')) return
  if (event.kind === 'TimerFired')
    turn.effects.push({ kind: 'Log', line: ['warn', describeTimeout(turn, before, event.timer), 'leader.silent'] })
  if (event.kind !== 'Received') return
  const reported = output.objection ?? output.effects.find((effect) => effect.kind === 'HistoriesDiffer')?.reason
  // The packet check or the core has already reported this reason.
  if (reported !== undefined) {
    turn.server.leaderRefusal = reported
    return
  }
  const line = describeRefusal(before, event.message)
  const [, text] = line
  // Do not log the same reason again, because retries usually fail in the same way.
  if (text !== turn.server.leaderRefusal) turn.effects.push({ kind: 'Log', line })
  turn.server.leaderRefusal = text
}

const describeTimeout = ({ config }: Turn, peer: LearnerPeer<Transaction>, timer: TimerName): string => {
  const { initLimit, syncLimit, tickTimeMs } = config.core.timing
  return timer === 'liveness'
    ? `leader ${peer.role.leader} has not responded for ${syncLimit * tickTimeMs} ms (syncLimit)`
    : `timed out (initLimit allows at most ${initLimit * tickTimeMs} ms): ${waitingFor(peer) ?? ''}`
}

/** Returns the log line for a message that made this learner abandon its leader: a gap, or any other violation. */
const describeRefusal = (peer: LearnerPeer<Transaction>, message: QuorumMessage<Transaction>): LogLine => {
  const { leader, phase } = peer.role
  const last = lastReceived(peer)
  if ('entry' in message && last !== undefined && !isNext(last, message.entry.zxid)) {
    const text =
      `refused the history of leader ${leader}: it has a gap between ${show(last)} and ${show(message.entry.zxid)}. ` +
      'Other servers may have accepted the gap, so run `zab check data` on the directories of all servers before you ' +
      `restart server ${leader} with snapshotSizeFactor=-1. See docs/troubleshooting.md`
    return ['warn', text, 'history.gap']
  }
  const text =
    `refused ${showMessage(message)} from leader ${leader} in phase ${phase.kind}; this server's accepted epoch is ${peer.acceptedEpoch}. ` +
    `If this repeats, restart server ${leader}`
  return ['warn', text, 'leader.refused']
}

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
  { effects }: Turn,
  id: ServerId,
  sent: { readonly type: string; readonly zxid: Zxid } | LogRange,
): void => {
  const text =
    'type' in sent
      ? `synchronizing learner ${id} by ${sent.type} to ${show(sent.zxid)}`
      : `learner ${id} receives the transactions after ${show(sent.after)} up to ${show(sent.upTo)} from the log`
  effects.push({ kind: 'Log', line: ['info', text, 'learner.synchronized'] })
}

/** Logs the reason if a timer has made the leader step down. */
export const reportQuorumLoss = (turn: Turn, timer: TimerName, before: Peer<Transaction>): void => {
  if (before.role.kind !== 'Leading' || turn.server.peer.role.kind === 'Leading') return
  const reason = stepDownReason(turn, timer, before, before.role)
  if (reason !== undefined) turn.effects.push({ kind: 'Log', line: ['warn', reason, 'quorum.lost'] })
}

/** Explains why a timer made the leader step down. Returns undefined if the cause was not a missing quorum. */
const stepDownReason = (
  { config, now, server }: Turn,
  timer: TimerName,
  before: Peer<Transaction>,
  { learners, phase }: Leading,
): string | undefined => {
  if (phase.kind !== 'Broadcasting')
    return timer === 'phase.limit'
      ? `no quorum in time (initLimit allows at most ${initLimitMs(config)} ms): ${waitingFor(before) ?? ''}`
      : undefined
  // An established leader checks its quorum only on the PING timer.
  if (timer !== 'leader.ping') return undefined
  const others = allVoters(before).filter((id) => id !== before.self)
  const inSync = new Set(
    learners.filter(({ isCounted, stage }) => isCounted && stage.kind === 'Synced').map(({ id }) => id),
  )
  const states = others.map((id) => {
    if (inSync.has(id)) return `server ${id} is in sync`
    if (learners.some((learner) => learner.id === id)) return `server ${id} is connected but not in sync`
    const contact = server.contacts.get(id)
    return contact === undefined
      ? `server ${id} has not connected in this epoch`
      : `server ${id} has not responded for ${Math.round(now.monotonicMs - contact.receivedAtMs)} ms`
  })
  return `lost the quorum in epoch ${phase.epoch}, with ${inSync.size} of ${others.length} other voters in sync: ${states.join(', ')}`
}

const initLimitMs = ({ core: { timing } }: ServerConfig): number => timing.initLimit * timing.tickTimeMs
