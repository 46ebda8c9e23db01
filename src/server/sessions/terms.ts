/**
 * The *terms* of an epoch say how long its leases last. Its leader sets them, so the servers' own timeouts may differ.
 * A server stores them before it adopts the epoch, so a later leader knows how long it must wait. SESS-7.10.
 *
 * Stored terms can only prolong that wait, because every epoch's terms cover the timeouts of its leader. A server that
 * has lost them, or never had any, therefore waits as long as a release without terms.
 */
import type { Timing } from '../../core/config.js'
import type { ServerEffect } from '../effect.js'
import type { EpochTerms, Terms } from '../packet.js'
import { NONE } from '../part.js'

export type LeaseTiming = Pick<Timing, 'syncLimit' | 'tickTimeMs'>

/** A learner's lease is one tick longer than the leader's, because its grant waits for the next PING. */
export const learnerLeaseMs = ({ syncLimit, tickTimeMs }: LeaseTiming): number => (syncLimit + 1) * tickTimeMs

/** Returns the terms that a leader with these timeouts sets. */
export const termsFor = (timing: LeaseTiming): Terms => ({ leaseMs: learnerLeaseMs(timing), tickMs: timing.tickTimeMs })

const NO_LEASES: Terms = { leaseMs: 0, tickMs: 0 }

/** The terms of a server that knows of no epoch. It adopts one before it serves, and so replaces them. */
export const UNKNOWN_TERMS: EpochTerms = { current: NO_LEASES, running: NO_LEASES }

/** Returns the terms that follow `known` in an epoch that has these timeouts. */
export const nextTerms = (timing: LeaseTiming, known: EpochTerms): EpochTerms => {
  const current = termsFor(timing)
  return { current, running: cover(current, known.running) }
}

const cover = (one: Terms, other: Terms): Terms => ({
  leaseMs: Math.max(one.leaseMs, other.leaseMs),
  tickMs: Math.max(one.tickMs, other.tickMs),
})

/** Returns the time from a lease's renewal until its last response has arrived. */
const spanMs = ({ leaseMs, tickMs }: Terms): number => leaseMs + tickMs

/** Returns the terms after a server has served this long in their epoch. Those of earlier epochs lapse by then. */
export const termsAfter = (terms: EpochTerms, servedMs: number): EpochTerms =>
  servedMs > spanMs(terms.running) ? { current: terms.current, running: terms.current } : terms

/** Returns by how much the leases of earlier epochs may outlast those of the current one. */
export const excessMs = ({ current, running }: EpochTerms): number => spanMs(running) - spanMs(current)

/** Warns if a new leader keeps the sessions of earlier epochs for longer than its own timeouts require. SESS-7.11. */
export const reportExcess = (terms: EpochTerms): readonly ServerEffect[] => {
  if (excessMs(terms) <= 0) return NONE
  const text =
    `an earlier leader granted leases of ${terms.running.leaseMs} ms, and this one grants ${terms.current.leaseMs} ms, ` +
    `so the existing sessions may expire up to ${excessMs(terms)} ms later`
  return [{ kind: 'Log', line: ['warn', text, 'expiry.delayed'] }]
}
