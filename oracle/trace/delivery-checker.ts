/**
 * Checks L1 traces, which record only the applied transactions. All servers must apply the same transactions in the
 * same order, without gaps (TOTAL-ORDER, SM-1).
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { TraceEvent } from '../../src/wire/trace/line.js'
import type { Coverage, Evidence, Place, Verdict, Violation } from '../verdict.js'
import { readZxid } from './convert.js'

export interface DeliveryChecker {
  /** Checks the next event. Returns the first violation so far, if any. */
  readonly add: (place: Place, event: TraceEvent) => Violation | undefined
  readonly end: () => Verdict
}

/** A transaction as reported by the first server that applied it. */
interface AppliedTransaction {
  readonly zxid: Zxid
  readonly evidence: Evidence
  readonly before: Zxid
  readonly content: string | undefined
}

/** The pruning interval, in stored transactions. Pruning discards the transactions that all servers have applied. */
const PRUNE_INTERVAL = 10_000

const CHECKED_PROPERTIES = ['all servers apply the same transactions in the same order, without gaps'] as const

/**
 * Returns an incremental checker for L1 traces.
 * @param traces the number of traced servers. A transaction is discarded once all of them have applied it.
 */
export const createDeliveryChecker = (traces: number): DeliveryChecker => new DeliveryOrder(traces)

class DeliveryOrder implements DeliveryChecker {
  private readonly firstApplied = new Map<string, AppliedTransaction>()
  private readonly lastApplied = new Map<ServerId, Zxid>()
  private readonly counts = new Map<string, number>()
  private readonly serversWithGaps = new Set<ServerId>()
  private hasComparedServers = false
  private violation: Violation | undefined

  constructor(private readonly traceCount: number) {}

  /** Tracks each server's position and checks each applied transaction. Returns the first violation so far. */
  add(place: Place, event: TraceEvent): Violation | undefined {
    if (this.violation !== undefined) return this.violation
    const { server } = event
    this.counts.set(event.event, (this.counts.get(event.event) ?? 0) + 1)
    if (event.event === 'gap') this.serversWithGaps.add(server)
    // After a restart or a gap, the position is unknown until the server installs a snapshot or applies a transaction.
    if (event.event === 'start' || event.event === 'gap') this.lastApplied.delete(server)
    if (event.event === 'install') this.lastApplied.set(server, readZxid(event.zxid))
    if (event.event === 'apply') this.violation = this.checkApply(place, server, readZxid(event.zxid), event.content)
    return this.violation
  }

  /** Returns the verdict. Without a violation, it is inconclusive if events are missing or nothing was compared. */
  end(): Verdict {
    if (this.violation !== undefined) return this.violation
    const coverage: Coverage = { grain: CHECKED_PROPERTIES, counts: this.counts }
    const reasons = [...this.serversWithGaps].map(
      (server) => `events of server ${server} are missing, so some applied transactions may be unchecked`,
    )
    if (!this.hasComparedServers)
      reasons.push('no transaction appears in the traces of two servers, so there is nothing to compare')
    return reasons.length === 0 ? { kind: 'Consistent', coverage } : { kind: 'Inconclusive', reasons, coverage }
  }

  /** Checks that the server's zxids increase, and that the transaction agrees with its first application. */
  private checkApply(place: Place, server: ServerId, zxid: Zxid, content: string | undefined): Violation | undefined {
    const before = this.lastApplied.get(server)
    this.lastApplied.set(server, zxid)
    // The server's previous zxid is unknown, so comparison starts with its next transaction.
    if (before === undefined) return undefined
    const evidence = { place, text: `Server ${server} applies ${Zxids.show(zxid)}`, from: server }
    if (!Zxids.isAfter(zxid, before))
      return orderViolation(`${evidence.text}, but it has already applied ${Zxids.show(before)}.`, [evidence])
    const applied = { zxid, evidence, before, content }
    const first = this.firstApplied.get(Zxids.show(zxid))
    if (first === undefined) {
      this.store(applied)
      return undefined
    }
    this.hasComparedServers ||= first.evidence.from !== server
    return findDisagreement(first, applied)
  }

  /** Stores a transaction. Periodically discards those that every server has passed. */
  private store(applied: AppliedTransaction): void {
    const { firstApplied, lastApplied } = this
    firstApplied.set(Zxids.show(applied.zxid), applied)
    if (firstApplied.size % PRUNE_INTERVAL !== 0 || lastApplied.size < this.traceCount) return
    const slowest = [...lastApplied.values()].reduce((one, other) => (Zxids.isBefore(other, one) ? other : one))
    for (const [key, { zxid }] of firstApplied) if (Zxids.isBefore(zxid, slowest)) firstApplied.delete(key)
  }
}

/** Returns a violation if two applications of one zxid differ in their content or their predecessor. */
const findDisagreement = (first: AppliedTransaction, later: AppliedTransaction): Violation | undefined => {
  const { text } = later.evidence
  const evidence = [first.evidence, later.evidence]
  if (first.content !== undefined && later.content !== undefined && first.content !== later.content)
    return orderViolation(`${text}, but that zxid was applied earlier with different content.`, evidence)
  if (Zxids.equals(first.before, later.before)) return undefined
  return orderViolation(
    `${text} directly after ${Zxids.show(later.before)}, ` +
      `but it was previously applied directly after ${Zxids.show(first.before)}.`,
    evidence,
  )
}

const orderViolation = (what: string, evidence: readonly Evidence[]): Violation => ({
  kind: 'Violation',
  property: 'TOTAL-ORDER',
  clauses: ['BCAST-6', 'BCAST-7'],
  what,
  instead: [],
  evidence,
})
