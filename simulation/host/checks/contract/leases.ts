/**
 * Checks at each step that a server with a lease has had contact with a quorum within that lease, directly or through its
 * leader (SESS-7.1 to SESS-7.3). The leader's zoo.cfg says how long the lease lasts (SESS-7.10). Clients would notice a
 * wrong lease only if two locks happened to overlap.
 */
import type { Configuration, ServerId } from '../../../../src/core/configuration.js'
import { votersOf } from '../../../../src/core/quorum.js'
import type { Packet } from '../../../../src/server/packet.js'
import { syncLimitMsOf } from '../../../world/timeouts.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'
import type { Context } from './context.js'
import { TOLERANCE_MS } from '../../../checks/knowledge/contacts.js'

/** For each PING with a grant, the latest start and the duration of the lease that it allows. The key names the PING. */
export type Grants = Map<string, { readonly fromMs: number; readonly durationMs: number }>

/** Identifies a PING by its ends and its counter, which is the leader's clock. */
const keyOf = (leader: ServerId, learner: ServerId, stamp: number): string => `${leader} ${learner} ${stamp}`

export class LeaseCheck implements HostHooks {
  /** The latest time at which, as far as this process can know, a quorum followed it or its leader. */
  private contactMs = -Infinity
  /** The duration of the lease in the last grant that this server has received. */
  private grantedMs = 0
  /** The time at which this server last sent NEWLEADER to each learner. */
  private readonly offeredAtMs = new Map<ServerId, number>()
  /** The last complete round trip with each learner. */
  private readonly roundTrips = new Map<ServerId, { readonly startMs: number; readonly endMs: number }>()

  constructor(
    private readonly context: Context,
    private readonly grants: Grants,
  ) {}

  beforeEffects(step: HostStep): void {
    const { after, before, effects, event } = step
    const nowMs = step.now.monotonicMs
    if (event.kind === 'Received' && event.side === 'leader') this.receiveGrant(event.from, event.packet)
    if (event.kind === 'Received' && event.side === 'learner') this.receiveReport(event.from, event.packet, nowMs)
    for (const { peer } of [before, after])
      if (peer.role.kind === 'Leading') this.countQuorum(peer.configuration.lastSeen, nowMs)
    for (const effect of effects) if (effect.kind === 'Send') this.send(effect.to, effect.packet, nowMs)
    const isServing = after.service.kind !== 'NotServing' && after.handOver !== 'Voting'
    if (isServing && after.lease.endedAtMs === undefined) this.checkLease(step)
  }

  private send(to: ServerId, packet: Packet, nowMs: number): void {
    if (packet.type === 'NEWLEADER') this.offeredAtMs.set(to, nowMs)
    if (packet.type !== 'PING' || packet.grant === undefined) return
    const fromMs = Math.min(this.contactMs, this.roundTrips.get(to)?.endMs ?? -Infinity)
    const { id, timeouts } = this.context.server
    const durationMs = syncLimitMsOf(timeouts) + timeouts.tickTimeMs
    this.grants.set(keyOf(id, to, packet.zxid.counter), { fromMs, durationMs })
  }

  private receiveGrant(leader: ServerId, packet: Packet): void {
    if (packet.type !== 'PING') return
    const grant = this.grants.get(keyOf(leader, this.context.server.id, packet.zxid.counter))
    if (grant === undefined) return
    this.contactMs = Math.max(this.contactMs, grant.fromMs)
    this.grantedMs = grant.durationMs
  }

  /**
   * Records the round trip that a learner's packet completes. The counter of its PING repeats the leader's clock,
   * except in the response to a stand-in (epoch 0, LIVE-3) and in a receipt (epoch −1). An ACK with the counter 0
   * responds to NEWLEADER.
   */
  private receiveReport(learner: ServerId, packet: Packet, endMs: number): void {
    if (packet.type === 'PING' && (packet.zxid.epoch > 0 || packet.zxid.epoch < -1))
      this.roundTrips.set(learner, { startMs: packet.zxid.counter, endMs })
    if (packet.type === 'ACK' && packet.zxid.counter === 0) {
      const startMs = Math.max(this.offeredAtMs.get(learner) ?? 0, this.roundTrips.get(learner)?.startMs ?? 0)
      this.roundTrips.set(learner, { startMs, endMs })
    }
  }

  /** Advances `contactMs` to the latest time since which a majority has completed a round trip. */
  private countQuorum({ quorums }: Configuration, nowMs: number): void {
    const newestFirst = votersOf(quorums)
      .map((id) => (id === this.context.server.id ? nowMs : (this.roundTrips.get(id)?.startMs ?? -Infinity)))
      .sort((one, other) => other - one)
    this.contactMs = Math.max(this.contactMs, newestFirst[newestFirst.length >> 1] ?? -Infinity)
  }

  private checkLease({ after, now }: HostStep): void {
    const { report, server } = this.context
    const leaseMs = after.service.kind === 'Leader' ? syncLimitMsOf(server.timeouts) : this.grantedMs
    const reportAt = (what: string, atMs: number): void =>
      report(
        'SESS-7',
        `${what} ${atMs.toFixed(1)} ms, but its last contact with a quorum was at ${this.contactMs.toFixed(1)} ms`,
      )
    if (after.lease.renewedAtMs > this.contactMs + TOLERANCE_MS)
      reportAt('counts its lease from', after.lease.renewedAtMs)
    if (now.monotonicMs > this.contactMs + leaseMs + TOLERANCE_MS)
      reportAt(`holds a lease of ${leaseMs} ms at`, now.monotonicMs)
  }
}
