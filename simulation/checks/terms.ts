/**
 * Works out, from the steps alone, between which bounds a leader's *running terms* must lie. Those are the longest
 * terms of any epoch whose leases may not have ended (SESS-7.10). Terms that are too short can give a lock two holders,
 * and terms that are too long delay the expiry of sessions without a reason.
 */
import type { Timing } from '../../src/core/config.js'
import type { Epoch } from '../../src/core/zxid.js'
import type { Terms } from '../../src/server/packet.js'
import type { WorldStep } from '../world/world-hooks.js'
import { hasPersisted } from './effects.js'

/** Returns the terms that a leader with these timeouts must set. */
export const termsOf = ({ syncLimit, tickTimeMs }: Timing): Terms => ({
  leaseMs: (syncLimit + 1) * tickTimeMs,
  tickMs: tickTimeMs,
})

/** Returns whether a session timeout is *short*, which means less than three leases (SESS-7). */
export const isShort = ({ leaseMs }: Terms, timeoutMs: number): boolean => timeoutMs < 3 * leaseMs

/**
 * Returns the time in which a client notices a lost server: the server's lease ends, its last response takes a tick,
 * and the client waits for two thirds of its timeout. It is at least the timeout and a tick.
 */
export const noticeMsOf = ({ leaseMs, tickMs }: Terms, timeoutMs: number): number =>
  tickMs + Math.max(timeoutMs, leaseMs + (2 * timeoutMs) / 3)

/** Returns whether `longer` has at least the lease and the tick of `shorter`. */
export const isCovered = (shorter: Terms, longer: Terms): boolean =>
  shorter.leaseMs <= longer.leaseMs && shorter.tickMs <= longer.tickMs

const NO_TERMS: Terms = { leaseMs: 0, tickMs: 0 }

const coverBoth = (one: Terms, other: Terms): Terms => ({
  leaseMs: Math.max(one.leaseMs, other.leaseMs),
  tickMs: Math.max(one.tickMs, other.tickMs),
})

/** Returns whether the last response under these terms has arrived, once a later epoch has served for this long. */
const hasLapsed = ({ leaseMs, tickMs }: Terms, servedMs: number): boolean => servedMs > leaseMs + tickMs

/** The upper bound. It records the terms that one process has found on its disk, received or set. */
export class KnownTerms {
  /** The longest terms that the process has a reason to wait for. */
  longest = NO_TERMS
  /** For how long the process had served in its epoch when its latest step began, or 0. */
  servedMs = 0
  private current = NO_TERMS
  private servingSinceMs = 0

  observe({ after, before, config, effects, event, now }: Omit<WorldStep, 'id'>): void {
    this.servedMs = before.service.kind === 'NotServing' ? 0 : now.monotonicMs - this.servingSinceMs
    if (hasLapsed(this.longest, this.servedMs)) this.longest = this.current
    if (after.service !== before.service) this.servingSinceMs = now.monotonicMs
    if (event.kind === 'Started') this.longest = event.leaseTerms?.running ?? NO_TERMS
    const received = event.kind === 'Received' && event.packet.type === 'NEWLEADER' ? event.packet.terms : undefined
    if (received !== undefined) [this.current, this.longest] = [received.current, received.running]
    if (after.peer.role.kind !== 'Leading' || !hasPersisted(effects, 'CurrentEpoch')) return
    this.current = termsOf(config.core.timing)
    this.longest = coverBoth(this.current, this.longest)
  }
}

/** The lower bound. It records the epochs whose leases may still be running, and reads no terms that a server has. */
export class LiveTerms {
  private readonly byEpoch = new Map<Epoch, Terms>()

  /** @param servedMs that of the process's `KnownTerms`, after this step */
  observe({ after, before, config }: WorldStep, servedMs: number): void {
    if (after.service !== before.service && after.service.kind === 'Leader')
      this.byEpoch.set(after.service.epoch, termsOf(config.core.timing))
    if (before.service.kind === 'NotServing' || this.byEpoch.size <= 1) return
    for (const [epoch, terms] of this.byEpoch)
      if (epoch < before.service.epoch && hasLapsed(terms, servedMs)) this.byEpoch.delete(epoch)
  }

  /** Returns the shortest terms that cover the leases of all epochs before this one. */
  before(epoch: Epoch): Terms {
    return this.byEpoch
      .entries()
      .filter(([earlier]) => earlier < epoch)
      .reduce((covered, [, terms]) => coverBoth(covered, terms), NO_TERMS)
  }
}
