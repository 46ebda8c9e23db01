/** Records when a process sent and received messages. It is independent of the server's own bookkeeping. */
import type { ServerId } from '../../../src/core/configuration.js'
import { committedZxid } from '../../../src/core/history.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { ConnectionId, ServerEvent } from '../../../src/server/event.js'
import type { Packet } from '../../../src/server/packet.js'
import type { Server } from '../../../src/server/state.js'
import { firstIndex } from '../../../model/consistency/lists.js'
import { isCorePacket } from '../../world/machines/node.js'
import type { Budgets } from './budgets.js'
import { hasLogged } from '../effects.js'

export interface TimedZxid {
  readonly zxid: Zxid
  readonly atMs: number
}

/** A connection from a learner, at the accepting server. */
export interface LearnerConnection {
  readonly openedAtMs: number
  info?: Extract<Packet, { readonly type: 'FOLLOWERINFO' }>
  /** Whether the server has lowered the promise in `info`, because it is too far ahead (EDGE-2). */
  isLowered?: boolean
  /** The last zxid that the learner reported in ACKEPOCH. */
  lastZxid?: Zxid
  /** Whether that ACKEPOCH was the learner's first promise of the epoch. */
  isNewPromise?: boolean
  /** The time at which the ACK of NEWLEADER arrived, or Infinity if it has not arrived yet. */
  syncedAtMs: number
  receivedAtMs: number
  pingedAtMs: number
  acknowledged: Zxid
  /** The number of consecutive liveness checks at which an acknowledgement was overdue. */
  lateChecks: number
}

/** The attempts to lead or follow since a server last served. The shell polls each attempt for progress (LIVE-2). */
export interface Attempts {
  /** The attempts that initLimit has ended after a poll. */
  timeouts: number
  /** The attempts that a poll has ended. */
  stalls: number
  isPolled: boolean
  /** Whether a role has begun, or a write has completed, since the last poll of an attempt. */
  hasAdvanced: boolean
  /** The time of the last poll that has restarted initLimit. */
  extendedAtMs: number
  /** The number of consecutive polls without progress in the current attempt. The first poll does not count. */
  idlePolls: number
  /** Whether a LOOKING server has notified this one during the current attempt. */
  hasSeenLooking: boolean
}

export const NO_ATTEMPTS: Readonly<Attempts> = {
  ...{ timeouts: 0, stalls: 0, isPolled: false, hasAdvanced: true },
  ...{ extendedAtMs: 0, idlePolls: -1, hasSeenLooking: false },
}

/** The recorded activity of one process. A crash discards this record. */
export interface Activity {
  readonly id: ServerId
  /** The budgets that follow from this server's own timeouts. */
  readonly budgets: Budgets
  /** The state before the step that is being checked. */
  server: Server
  roleAtMs: number
  /** The number of times that the server has retried connecting to the leader in its current role. */
  connectRetries: number
  attempts: Attempts
  /** The control messages to each peer in the second that began at `sinceMs`, and the rounds of syncs in that time. */
  traffic: { readonly sinceMs: number; readonly counts: Map<ServerId, number>; syncRounds: number }
  serviceAtMs: number
  configuredAtMs: number
  /** The time of the latest protocol message from the leader. */
  receivedAtMs: number
  /** Latest time at which this leader had a quorum. */
  quorumAtMs: number
  resendMs: number
  /** The zxid of the latest state that was saved, installed or recovered. */
  snapshot: Zxid
  /** The proposals made since this server became leader. */
  proposals: TimedZxid[]
  commits: TimedZxid[]
  readonly learners: Map<ServerId, LearnerConnection>
  /** For each open client connection, its number of pending requests and the time of its last progress. */
  readonly clients: Map<ConnectionId, { readonly pending: number; readonly atMs: number }>
}

export interface ObservedStep {
  /** The record of the server that takes the step. */
  readonly own: Activity
  readonly nowMs: number
  readonly event: ServerEvent
  readonly before: Server
  readonly after: Server
  readonly effects: readonly ServerEffect[]
}

export const makeActivity = (id: ServerId, server: Server, budgets: Budgets): Activity => ({
  budgets,
  attempts: { ...NO_ATTEMPTS },
  traffic: { sinceMs: -Infinity, counts: new Map(), syncRounds: 0 },
  ...{ id, server, roleAtMs: 0, serviceAtMs: 0, configuredAtMs: 0, receivedAtMs: 0, quorumAtMs: 0, resendMs: 0 },
  ...{ snapshot: Zxids.ZERO, connectRetries: 0, proposals: [], commits: [], learners: new Map(), clients: new Map() },
})

/** Returns the timestamp of the first entry after `zxid`, or Infinity if there is none. */
export const firstAfterMs = (list: readonly TimedZxid[], zxid: Zxid): number =>
  list[firstIndex(list, (each) => Zxids.isAfter(each.zxid, zxid))]?.atMs ?? Infinity

/** Returns whether the step changed the server's role. Leaving and re-entering the same role counts as a change. */
export const hasChangedRole = ({ before, after }: ObservedStep): boolean =>
  before.peer.incarnation !== after.peer.incarnation || before.peer.role.kind !== after.peer.role.kind

/** Returns whether the server refuses or corrects the step's message, because it may be forged (EDGE-2). */
export const hasObjected = ({ effects }: ObservedStep): boolean => hasLogged(effects, 'peer.implausible')

/** Updates the server's record from the event of a step: connections, receive times and timer counts. */
export const recordEvent = (step: ObservedStep): void => {
  const { own, nowMs, event } = step
  switch (event.kind) {
    case 'Started':
      own.snapshot = event.database.lastProcessed
      return
    case 'Connected':
      if (event.side === 'learner')
        own.learners.set(event.from, {
          openedAtMs: nowMs,
          receivedAtMs: nowMs,
          pingedAtMs: nowMs,
          syncedAtMs: Infinity,
          acknowledged: Zxids.ZERO,
          lateChecks: 0,
        })
      return
    case 'Disconnected':
      if (event.side === 'learner') own.learners.delete(event.from)
      return
    case 'Received':
      // Only ZAB's own packets count as signs of life. Forwarded requests and session traffic do not.
      if (!isCorePacket(event.packet)) return
      // `side` is the role of the remote end of the connection.
      if (event.side === 'leader') own.receivedAtMs = nowMs
      else recordPacket(own.learners.get(event.from), event.packet, step)
      return
    case 'TimerFired':
      if (event.timer === 'learner.reconnect') own.connectRetries += 1
      if (event.timer === 'liveness') countLateAcks(own, nowMs)
      return
    default:
  }
}

/** Counts, for each learner of a leader, the consecutive liveness checks at which its ACK was late. */
const countLateAcks = ({ budgets, learners, proposals }: Activity, nowMs: number): void => {
  const checkIntervalMs = budgets.syncMs / 2
  for (const learner of learners.values()) {
    const unacknowledgedForMs = nowMs - firstAfterMs(proposals, learner.acknowledged)
    learner.lateChecks = unacknowledgedForMs >= checkIntervalMs ? learner.lateChecks + 1 : 0
  }
}

/** Records a learner's packet at the leader. */
const recordPacket = (learner: LearnerConnection | undefined, packet: Packet, step: ObservedStep): void => {
  if (learner === undefined) return
  const { nowMs } = step
  learner.receivedAtMs = nowMs
  if (packet.type === 'FOLLOWERINFO') {
    learner.info ??= packet
    learner.isLowered = hasObjected(step)
  }
  if (packet.type === 'ACKEPOCH') {
    learner.lastZxid = packet.lastZxid
    learner.isNewPromise = packet.currentEpoch !== Zxids.REPEATED_PROMISE
  }
  if (packet.type !== 'ACK') return
  learner.acknowledged = Zxids.max(learner.acknowledged, packet.zxid)
  // A learner's first ACK acknowledges NEWLEADER, so the earliest one marks the end of synchronization.
  learner.syncedAtMs = Math.min(learner.syncedAtMs, nowMs)
}

/** Updates the server's record from the result of a step: role, configuration, client requests and commits. */
export const recordOutcome = (step: ObservedStep): void => {
  const { own, nowMs, event, before, after } = step
  own.server = after
  if (hasChangedRole(step)) {
    own.roleAtMs = nowMs
    own.connectRetries = 0
  }
  if (before.peer.configuration !== after.peer.configuration) own.configuredAtMs = nowMs
  if (event.kind === 'ClientOpened') own.clients.set(event.connection, { pending: 0, atMs: nowMs })
  if (event.kind === 'ClientClosed') own.clients.delete(event.connection)
  if (event.kind === 'ClientConnect' || event.kind === 'ClientRequested')
    adjustPendingRequests(step, event.connection, 1)
  for (const effect of step.effects) recordEffect(step, effect)
  // A leader applies a transaction as soon as it commits, so its database shows the latest commit.
  const zxid = after.database.lastProcessed
  if (after.service.kind === 'Leader' && Zxids.isAfter(zxid, before.database.lastProcessed))
    own.commits.push({ zxid, atMs: nowMs })
}

/**
 * Counts a request (+1) or a response (-1) on a client connection. The connection's waiting time restarts with each
 * response, and with a request on an idle connection.
 */
const adjustPendingRequests = ({ own, nowMs }: ObservedStep, connection: ConnectionId, change: 1 | -1): void => {
  const client = own.clients.get(connection)
  if (client === undefined) return
  const atMs = change < 0 || client.pending === 0 ? nowMs : client.atMs
  own.clients.set(connection, { pending: client.pending + change, atMs })
}

/** Updates the server's record from one effect: it timestamps proposals and PINGs, and forgets closed connections. */
const recordEffect = (step: ObservedStep, effect: ServerEffect): void => {
  const { own, nowMs, after } = step
  switch (effect.kind) {
    case 'ServiceChanged':
      own.serviceAtMs = nowMs
      own.proposals = []
      own.commits = []
      return
    case 'Disconnect':
      if (effect.side === 'learner') own.learners.delete(effect.from)
      return
    case 'Send': {
      const learner = effect.side === 'learner' ? own.learners.get(effect.to) : undefined
      if (learner === undefined) return
      if (effect.packet.type === 'PING') learner.pingedAtMs = nowMs
      // The ACK of NEWLEADER will cover every transaction committed so far.
      if (effect.packet.type === 'NEWLEADER') learner.acknowledged = committedZxid(after.peer.history)
      return
    }
    case 'Persist':
      if (effect.durable.kind === 'Append' && after.service.kind === 'Leader')
        for (const { zxid } of effect.durable.entries) own.proposals.push({ zxid, atMs: nowMs })
      return
    case 'ClientSend':
      // Every message except a watch event answers one request.
      if (effect.message.kind !== 'WatchNotification') adjustPendingRequests(step, effect.connection, -1)
      return
    case 'ClientClose':
      own.clients.delete(effect.connection)
      return
    default:
  }
}
