/**
 * Checks the time from which a server counts its lease against the packets that it has sent and received (SESS-7.1 to
 * SESS-7.3). A later time can give a lock two holders, and an earlier one disconnects clients without a reason.
 *
 * Each rule reads only one server's clock, so it also holds while clocks drift. Whole servers share one clock, so
 * ../../host/checks/contract/leases.ts also checks what the rules guarantee together.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import { isQuorum } from '../../../src/core/quorum.js'
import type { Grant } from '../../../src/server/packet.js'
import { initial } from '../../../src/server/sessions/lease.js'
import type { Server } from '../../../src/server/state.js'
import { syncLimitMsOf } from '../../world/timeouts.js'
import type { ObservedStep } from '../step.js'
import { type Contact, type Contacts, isReport, TOLERANCE_MS } from './contacts.js'
import { isSynced, isSyncedVoter } from '../members.js'

const NEVER_MS = initial.renewedAtMs

/** The longest age that a grant can carry. */
const MAX_AGE_MS = 0x7fff_ffff

/** Checks that a serving server has no lease beyond its duration, and loses none before. */
const checkDuration = ({ after, before, now, report }: ObservedStep, durationMs: number): void => {
  const isCurrent = ({ lease }: Server, marginMs: number): boolean =>
    lease.renewedAtMs + marginMs >= now.monotonicMs - durationMs
  const isHeld = after.lease.endedAtMs === undefined
  if (isHeld && !isCurrent(after, TOLERANCE_MS))
    report('SESS-7', `holds a lease of ${durationMs} ms that is ${now.monotonicMs - after.lease.renewedAtMs} ms old`)
  if (!isHeld && after.service === before.service && isCurrent(before, -TOLERANCE_MS))
    report('SESS-7', `has no lease, although it has renewed that within the last ${durationMs} ms`)
}

const reportRenewal = ({ after, report }: ObservedStep, dueMs: number): void =>
  report('SESS-7', `counts its lease from ${after.lease.renewedAtMs} ms, but its packets justify ${dueMs} ms`)

export class LeaderLeaseCheck {
  /** The last time at which, as far as the leader can know, a quorum followed it. */
  private followedAtMs = NEVER_MS
  /** The time from which each learner may count its last grant, on the leader's clock. */
  private readonly grantedFromMs = new Map<ServerId, number>()

  constructor(private readonly contacts: Contacts) {}

  observe(step: ObservedStep): void {
    const { after, before, config, effects } = step
    if (after.peer.role.kind !== 'Leading') {
      this.followedAtMs = NEVER_MS
      return
    }
    if (after.lease.renewedAtMs > this.followedAtMs) {
      const times = [before, after].map((server) => this.quorumMs(step, server, (_, { hasAnswered }) => hasAnswered))
      this.followedAtMs = Math.max(this.followedAtMs, ...times)
    }
    for (const effect of effects)
      if (effect.kind === 'Send' && effect.packet.type === 'PING' && effect.packet.grant !== undefined)
        this.checkGrant(step, effect.to, effect.packet.grant)
    if (after.service.kind !== 'Leader') return
    if (after.lease.renewedAtMs > this.followedAtMs) reportRenewal(step, this.followedAtMs)
    checkDuration(step, syncLimitMsOf(config.core.timing))
    if (after.service === before.service && isReport(step)) this.checkReport(step)
  }

  /** Returns the latest time since which the leader and accepted learners, as a quorum, have answered its packets. */
  private quorumMs(
    { config, now }: ObservedStep,
    { peer }: Server,
    isAccepted: (id: ServerId, contact: Contact) => boolean,
  ): number {
    const askedAtMs = new Map([[config.core.self, now.monotonicMs]])
    for (const [id, contact] of this.contacts.all) if (isAccepted(id, contact)) askedAtMs.set(id, contact.askedAtMs)
    const isAnswered = (timeMs: number): boolean =>
      isQuorum(peer.configuration.lastSeen.quorums, (id) => (askedAtMs.get(id) ?? NEVER_MS) >= timeMs)
    return Math.max(NEVER_MS, ...askedAtMs.values().filter(isAnswered))
  }

  /** Checks that a grant does not let the learner's lease begin after the leader's own, and records its start. */
  private checkGrant({ after, report }: ObservedStep, learner: ServerId, { quorumAgeMs }: Grant): void {
    const heardAtMs = this.contacts.all.get(learner)?.heardAtMs ?? Infinity
    const dueMs = Math.min(heardAtMs - after.lease.renewedAtMs, MAX_AGE_MS)
    if (quorumAgeMs < dueMs)
      report(
        'SESS-7',
        `grants server ${learner} a lease with the age ${quorumAgeMs} ms, but its own was ${dueMs} ms old`,
      )
    this.grantedFromMs.set(learner, heardAtMs - quorumAgeMs)
  }

  /** Checks that a report renews the leader's lease at once, and each grant that would gain more than a tick. */
  private checkReport(step: ObservedStep): void {
    const { after, before, config, report } = step
    const { renewedAtMs } = after.lease
    const dueMs = this.quorumMs(step, before, (id) => isSyncedVoter(before, id))
    if (renewedAtMs < dueMs) reportRenewal(step, dueMs)
    for (const [id, { heardAtMs }] of this.contacts.all) {
      // The age in a grant is rounded up.
      const gainMs = Math.min(heardAtMs, renewedAtMs) - (this.grantedFromMs.get(id) ?? NEVER_MS) - 1
      if (gainMs > config.core.timing.tickTimeMs && isSynced(before, id))
        report('SESS-7', `leaves server ${id} with a grant that is ${gainMs} ms older than necessary`)
    }
  }
}

export class LearnerLeaseCheck {
  private durationMs = 0
  /** The time from which the grants so far let the learner count its lease. */
  private dueMs = NEVER_MS
  private acknowledgedAtMs: number | undefined
  /** The time of the learner's first response to each PING, by the leader's clock in that PING. */
  private readonly reportedAtMs = new Map<number, number>()

  observe(step: ObservedStep): void {
    const { after, effects, event, now } = step
    const received = event.kind === 'Received' && event.side === 'leader' ? event.packet : undefined
    if (received?.type === 'NEWLEADER') this.durationMs = received.terms?.current.leaseMs ?? 0
    if (received?.type === 'PING' && received.grant !== undefined) {
      const { quorumAgeMs, stamp } = received.grant
      const askedAtMs = this.reportedAtMs.get(stamp) ?? this.acknowledgedAtMs ?? NEVER_MS
      this.dueMs = Math.max(this.dueMs, askedAtMs - quorumAgeMs)
    }
    for (const effect of effects) {
      if (effect.kind !== 'Send' || effect.side !== 'leader') continue
      const { packet } = effect
      if (packet.type === 'ACKEPOCH') this.forget()
      if (packet.type === 'ACK' && packet.zxid.counter === 0) this.acknowledgedAtMs ??= now.monotonicMs
      if (packet.type === 'PING' && packet.zxid.epoch !== 0 && !this.reportedAtMs.has(packet.zxid.counter))
        this.reportedAtMs.set(packet.zxid.counter, now.monotonicMs)
    }
    if (!('leader' in after.service)) return
    // A learner may forget a report that is too old for a lease.
    const isOfUse = this.dueMs >= now.monotonicMs - this.durationMs
    const { renewedAtMs } = after.lease
    if (renewedAtMs > this.dueMs || (isOfUse && renewedAtMs < this.dueMs)) reportRenewal(step, this.dueMs)
    checkDuration(step, this.durationMs)
  }

  private forget(): void {
    this.dueMs = NEVER_MS
    this.acknowledgedAtMs = undefined
    this.reportedAtMs.clear()
  }
}
