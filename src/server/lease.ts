/**
 * The lease under which a server answers clients. It ends early enough that a client notices before its session can
 * expire. SESS-7.
 *
 * Packets from a quorum renew the leader's lease, and packets from the leader renew a learner's. A *probe* is a PING
 * with the epoch 0, whose counter is the leader's clock. It suspends a learner's renewals until the next ordinary PING.
 * A learner's response repeats the zxid, which tells the leader how old that response can be.
 */
import type { Timing } from '../core/config.js'
import type { ServerId } from '../core/configuration.js'
import { isCountedWith, isLeading, learnerOf } from '../core/leader/learners.js'
import { isKnownMember, quorumSystems } from '../core/membership.js'
import type { ConnectionSide } from '../core/message.js'
import type { Zxid } from '../core/zxid.js'
import { closeAll } from './connections.js'
import type { Packet } from './packet.js'
import type { TrackedSession, Turn } from './state.js'
import * as Trackers from './tracker.js'

/**
 * Returns the shortest session timeout for which SESS-7 holds, in milliseconds. A client waits two thirds of its
 * timeout for a silent server, so the lease must fit into the remaining third.
 */
export const safeSessionTimeoutMs = ({ syncLimit, tickTimeMs }: Pick<Timing, 'syncLimit' | 'tickTimeMs'>): number =>
  3 * (syncLimit + 1) * tickTimeMs

const leaseMsOf = ({ config }: Turn): number => config.core.timing.syncLimit * config.core.timing.tickTimeMs

// --- Holding the lease

/** Starts the lease of a server that begins to serve. A leader whose followers were slow must first probe them. */
export const startLease = (turn: Turn): void => {
  const { server, now } = turn
  server.renewedAtMs = server.leadership === undefined ? now.monotonicMs : -Infinity
  server.isProbed = false
  server.leaseEndedAtMs = wasRenewedWithin(turn, leaseMsOf(turn)) ? undefined : now.monotonicMs
}

/** Ends or resumes the lease, according to the last renewal. Every step starts with this check. */
export const checkLease = (turn: Turn): void => {
  const { service, leaseEndedAtMs } = turn.server
  if (service.kind === 'NotServing') return
  const isHeld = wasRenewedWithin(turn, leaseMsOf(turn))
  if (leaseEndedAtMs === undefined && !isHeld) endLease(turn)
  if (leaseEndedAtMs !== undefined && isHeld) resumeLease(turn, leaseEndedAtMs)
}

const endLease = (turn: Turn): void => {
  const { server, now, effects, clauses } = turn
  clauses.push('SESS-7')
  server.leaseEndedAtMs = now.monotonicMs
  const reason = { code: 'lease_expired', limit: ['syncLimit', leaseMsOf(turn), 'ms'] } as const
  effects.push({ kind: 'Ended', subject: 'lease', name: 'the lease', reason })
  closeAll(turn, { code: 'no_lease' })
}

const resumeLease = (turn: Turn, endedAtMs: number): void => {
  const { server, config, now, effects } = turn
  const { leadership } = server
  server.leaseEndedAtMs = undefined
  effects.push({ kind: 'Log', line: ['info', 'answering clients again', 'lease.renewed'] })
  if (leadership === undefined) return
  // SESS-7.6: clients could not keep their sessions alive while this leader had no contact with a quorum.
  const outageMs = now.monotonicMs - endedAtMs + leaseMsOf(turn)
  leadership.sessions = Trackers.postpone(leadership.sessions, outageMs, now.monotonicMs, config.tickTimeMs)
}

/** Returns whether the last renewal is recent. A leader counts its quorum only when the known renewal is too old. */
const wasRenewedWithin = (turn: Turn, ageMs: number): boolean => {
  const { server, now } = turn
  if (now.monotonicMs - server.renewedAtMs > ageMs) server.renewedAtMs = Math.max(server.renewedAtMs, quorumAtMs(turn))
  return now.monotonicMs - server.renewedAtMs <= ageMs
}

/** Returns the latest time since which a quorum has sent packets to this leader, or −Infinity. SESS-7.1. */
const quorumAtMs = (turn: Turn): number => {
  const { peer, contacts } = turn.server
  if (!isLeading(peer)) return -Infinity
  const hasQuorum = (sinceMs: number): boolean => {
    const isIn = isCountedWith(peer, ({ id, stage }) => stage.kind === 'Synced' && receivedAtMs(turn, id) >= sinceMs)
    return turn.config.core.rules.premises['SYNC-3.quorum'](quorumSystems(peer), isIn)
  }
  const times = [turn.now.monotonicMs, ...Array.from(contacts.values(), (contact) => contact.receivedAtMs)]
  return times.filter(hasQuorum).reduce((one, other) => Math.max(one, other), -Infinity)
}

const receivedAtMs = ({ server }: Turn, learner: ServerId): number =>
  server.contacts.get(learner)?.receivedAtMs ?? -Infinity

// --- Renewals

/** Records a packet as evidence that its sender is still there. `side` is the role of the sender. */
export const recordContact = (turn: Turn, from: ServerId, side: ConnectionSide, packet: Packet): void => {
  const { server, now } = turn
  if (side === 'learner') {
    recordLearner(turn, from, packet)
    return isProbe(packet) ? endProbes(turn) : undefined
  }
  // SESS-7.3
  if (packet.type === 'PING') server.isProbed = isProbe(packet)
  if (!server.isProbed && server.leadership === undefined) server.renewedAtMs = now.monotonicMs
}

/**
 * After a silence as long as the lease, a packet may have waited in a buffer while another leader was elected. Only a
 * round trip then restores the contact: a new synchronization, or the response to a probe. SESS-7.4.
 */
const recordLearner = (turn: Turn, id: ServerId, packet: Packet): void => {
  const { server, config } = turn
  const nowMs = turn.now.monotonicMs
  const known = server.contacts.get(id)
  const lastMs = receivedAtMs(turn, id)
  const record = (contacts: typeof server.contacts, receivedAtMs: number, interruptedAtMs: number): void => {
    server.contacts = new Map(contacts).set(id, { receivedAtMs, interruptedAtMs })
  }
  if (packet.type === 'ACKEPOCH') {
    // Forget the former non-members, because they can claim any number of ids.
    const { peer } = server
    const isKept = (each: ServerId): boolean =>
      isKnownMember(peer, config.core.ensemble, each) || (isLeading(peer) && learnerOf(peer.role, each) !== undefined)
    record(new Map([...server.contacts].filter(([each]) => isKept(each))), nowMs, lastMs)
  } else if (known !== undefined && nowMs - lastMs <= leaseMsOf(turn)) {
    if (nowMs > lastMs) record(server.contacts, nowMs, known.interruptedAtMs)
  } else if (known !== undefined && packet.type === 'PING' && isProbe(packet)) {
    // The response repeats the clock of the probe. The difference is modulo 2³², like that clock.
    const sentAtMs = Math.floor(nowMs) - ((clockOf(turn) - packet.zxid.counter) >>> 0)
    if (sentAtMs > lastMs) record(server.contacts, sentAtMs, lastMs)
  }
}

const isProbe = (packet: Packet): boolean => packet.type === 'PING' && packet.zxid.epoch === 0

/**
 * Sends an ordinary PING to each learner that needs no more probes, which renews its lease. The next periodic PING could
 * be a probe again, if the leader pauses often.
 */
const endProbes = (turn: Turn): void => {
  const { peer, leadership, lastProcessed } = turn.server
  if (leadership === undefined || !isLeading(peer)) return
  const packet: Packet = { type: 'PING', zxid: lastProcessed, touched: undefined }
  for (const { id, stage } of peer.role.learners)
    if (stage.kind === 'Synced' && probeFor(turn, id) === undefined)
      turn.effects.push({ kind: 'Send', to: id, side: 'learner', packet })
}

/** Returns the monotonic clock in milliseconds, modulo 2³². */
const clockOf = ({ now }: Turn): number => now.monotonicMs >>> 0

/** Returns whether a quorum has sent packets to this leader within the last tick. */
export const hasRecentQuorum = (turn: Turn): boolean => wasRenewedWithin(turn, turn.config.core.timing.tickTimeMs)

/** Returns the zxid of a probe, unless the learner and a quorum have sent packets within the last tick. */
export const probeFor = (turn: Turn, learner: ServerId): Zxid | undefined => {
  // SESS-7.2
  const isRecent = turn.now.monotonicMs - receivedAtMs(turn, learner) <= turn.config.core.timing.tickTimeMs
  return isRecent && hasRecentQuorum(turn) ? undefined : { epoch: 0, counter: clockOf(turn) }
}

// --- Expiry

/** Returns whether the leader may expire a session. Its client must have had a full timeout to reach the leader. */
export const mayExpire = (turn: Turn, { deadlineMs, timeoutMs, owner }: TrackedSession): boolean => {
  const { server, config, now } = turn
  // SESS-7.6
  if (now.monotonicMs < deadlineMs || server.leaseEndedAtMs !== undefined) return false
  // SESS-7.5: a learner that has lost contact may have answered the client without a report. A client that was silent
  // for half of its timeout was gone, so a learner that keeps failing cannot keep the session alive.
  const unreportedAtMs = Math.min(interruptedAtMs(turn, owner), deadlineMs - timeoutMs / 2) + config.tickTimeMs
  return now.monotonicMs >= unreportedAtMs + timeoutMs
}

/** Returns the time at which this leader's contact with a learner last ended, or −Infinity. */
const interruptedAtMs = (turn: Turn, learner: ServerId | undefined): number => {
  const contact = learner === undefined ? undefined : turn.server.contacts.get(learner)
  if (contact === undefined) return -Infinity
  return turn.now.monotonicMs - contact.receivedAtMs > leaseMsOf(turn) ? contact.receivedAtMs : contact.interruptedAtMs
}
