/** Measures elections, downtime and proposals for the `mntr` command and the status page. */
import type { Durable } from '../core/effect.js'
import type { Zxid } from '../core/zxid.js'
import * as Zxids from '../core/zxid.js'
import type { ServerEvent } from '../server/event.js'
import type { Packet } from '../server/packet.js'
import type { Server } from '../server/server.js'
import type { Transaction } from '../service/transaction.js'
import type { ProtocolMetrics, ServicePeriod } from './view.js'
import { Meter, MILLISECONDS } from './meter.js'

/** The number of service periods that the status page shows. */
const RECENT_PERIODS = 8

interface Moment {
  readonly zxid: Zxid
  readonly atMs: number
}

export class ProtocolMeters implements ProtocolMetrics {
  readonly electionTimes = new Meter(0)
  readonly unavailableTimes = new Meter(0)
  readonly leaderUnavailableTimes = new Meter(0)
  readonly commitTimes = new Meter(undefined, MILLISECONDS)
  readonly proposalSizes = new Meter(0)
  readonly received = { PROPOSAL: 0, COMMIT: 0, REVALIDATE: 0 }
  elections = 0
  committedAsLeader = 0
  diffs = 0
  snapshots = 0
  leadingSinceMs: number | undefined
  recentPeriods: readonly ServicePeriod[] = []
  private lookingSinceMs: number | undefined
  private idleSinceMs: number | undefined
  private isInPeriod = false
  /** The last time at which this server served, and is known to have had a quorum. */
  private confirmedAtMs: number | undefined
  private lastProcessed: Zxid = Zxids.ZERO
  /** The proposal whose commit latency is being measured. Only one is sampled at a time. */
  private timed: Moment | undefined

  constructor(private readonly nowMs: () => number) {
    this.idleSinceMs = nowMs()
  }

  get outageSinceMs(): number | undefined {
    return this.isInPeriod ? undefined : this.confirmedAtMs
  }

  /** Called after each server step, before its effects are performed. */
  stepped(event: ServerEvent, { lastProcessed, lease, peer, service }: Server): void {
    if (event.kind === 'Received') this.countReceived(event.packet)
    if (lastProcessed !== this.lastProcessed) this.countCommits(lastProcessed)
    if ((peer.role.kind === 'Looking') !== (this.lookingSinceMs !== undefined)) this.recordElectionChange()
    if ((service.kind === 'NotServing') !== (this.idleSinceMs !== undefined)) this.recordServiceChange(service)
    this.trackPeriod(service, lease)
  }

  /** Records proposal sizes. On a leader, every appended entry is a proposal. */
  persists(durable: Durable<Transaction>): void {
    if (this.leadingSinceMs === undefined || durable.kind !== 'Append') return
    for (const { transaction } of durable.entries) this.proposalSizes.add(transaction.bytes.length)
    const zxid = durable.entries.at(-1)?.zxid
    if (this.timed === undefined && zxid !== undefined) this.timed = { zxid, atMs: this.nowMs() }
  }

  /** Counts an outgoing packet that starts a learner's synchronization. */
  sends({ type }: Packet): void {
    if (type === 'SNAP') this.snapshots += 1
    else if (type === 'DIFF' || type === 'TRUNC') this.diffs += 1
  }

  reset(): void {
    const { electionTimes, unavailableTimes, leaderUnavailableTimes, commitTimes, proposalSizes } = this
    for (const meter of [electionTimes, unavailableTimes, leaderUnavailableTimes, commitTimes, proposalSizes])
      meter.reset()
    Object.assign(this.received, { PROPOSAL: 0, COMMIT: 0, REVALIDATE: 0 })
    this.elections = this.committedAsLeader = this.diffs = this.snapshots = 0
  }

  private countReceived({ type }: Packet): void {
    if (type === 'PROPOSAL' || type === 'COMMIT' || type === 'REVALIDATE') this.received[type] += 1
  }

  /** Counts commits by subtracting zxid counters, which are consecutive within an epoch. */
  private countCommits(zxid: Zxid): void {
    const before = this.lastProcessed
    this.lastProcessed = zxid
    if (this.leadingSinceMs === undefined) return
    this.committedAsLeader += zxid.counter - (zxid.epoch === before.epoch ? before.counter : 0)
    if (this.timed === undefined || Zxids.isBefore(zxid, this.timed.zxid)) return
    this.commitTimes.add(this.nowMs() - this.timed.atMs)
    this.timed = undefined
  }

  /** Records the start or end of an election. */
  private recordElectionChange(): void {
    const nowMs = this.nowMs()
    if (this.lookingSinceMs !== undefined) this.electionTimes.add(nowMs - this.lookingSinceMs)
    else this.elections += 1
    this.lookingSinceMs = this.lookingSinceMs === undefined ? nowMs : undefined
  }

  /** Records that the server started or stopped serving. A start ends an outage, whose duration is recorded. */
  private recordServiceChange(service: Server['service']): void {
    const nowMs = this.nowMs()
    const leads = service.kind === 'Leader'
    this.leadingSinceMs = leads ? nowMs : undefined
    this.timed = undefined
    if (this.idleSinceMs !== undefined) {
      const withoutServiceMs = nowMs - this.idleSinceMs
      this.unavailableTimes.add(withoutServiceMs)
      if (leads) this.leaderUnavailableTimes.add(withoutServiceMs)
    }
    this.idleSinceMs = service.kind === 'NotServing' ? nowMs : undefined
  }

  /** An outage counts from the last renewal of the lease (SESS-7), because a paused or isolated server notices it late. */
  private trackPeriod(service: Server['service'], { endedAtMs, renewedAtMs }: Server['lease']): void {
    const wasInPeriod = this.isInPeriod
    this.isInPeriod = service.kind !== 'NotServing' && endedAtMs === undefined
    if (!this.isInPeriod) return
    if (wasInPeriod) {
      this.confirmedAtMs = Math.max(this.confirmedAtMs ?? renewedAtMs, renewedAtMs)
      return
    }
    const sinceMs = this.nowMs()
    const downtimeMs = this.confirmedAtMs === undefined ? undefined : sinceMs - this.confirmedAtMs
    this.recentPeriods = [{ service, sinceMs, downtimeMs }, ...this.recentPeriods].slice(0, RECENT_PERIODS)
    this.confirmedAtMs = sinceMs
  }
}
