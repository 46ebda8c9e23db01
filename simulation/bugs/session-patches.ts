/** Patches of the server's `step` that weaken the expiry of sessions, or the confirmation of syncs. */
import type { ServerId } from '../../src/core/configuration.js'
import type { ServerEvent } from '../../src/server/event.js'
import * as server from '../../src/server/server.js'
import type { ServerStep } from '../../src/server/server.js'
import type { Contact, Lease } from '../../src/server/sessions/lease.js'
import { termsFor } from '../../src/server/sessions/terms.js'
import type { TrackedSession } from '../../src/server/sessions/tracker.js'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import type { Program } from '../world/machines/node.js'
import { rewriteEffects, rewriteEvents, rewriteSteps } from './fault.js'

// --- Expiry

const withLease = (step: ServerStep, change: Partial<Lease>): ServerStep => ({
  ...step,
  server: { ...step.server, lease: { ...step.server.lease, ...change } },
})

const withContacts = (step: ServerStep, change: (contact: Contact, id: ServerId) => Partial<Contact>): ServerStep =>
  withLease(step, {
    contacts: new Map(Array.from(step.server.lease.contacts, ([id, each]) => [id, { ...each, ...change(each, id) }])),
  })

/**
 * Violates SESS-7.5. The leader keeps a session for one timeout after it has lost contact with its server. That covers
 * the server's lease only if the timeout is not short.
 */
export const assumesLongTimeouts: Program = {
  initial: server.initial,
  step: (config, before, event, now) => {
    const { leadership, lease } = before
    if (leadership === undefined || event.kind !== 'TimerFired' || event.timer !== 'session.expiry')
      return server.step(config, before, event, now)
    const { syncLimit, tickTimeMs } = config.core.timing
    const lostAtMs = (id: ServerId): number => {
      const contact = lease.contacts.get(id)
      if (contact === undefined) return id === config.core.self ? -Infinity : now.monotonicMs
      return now.monotonicMs - contact.askedAtMs > syncLimit * tickTimeMs
        ? contact.receivedAtMs
        : contact.interruptedAtMs
    }
    const isDue = ({ deadlineMs, owners, timeoutMs }: TrackedSession): boolean => {
      const unreportedAtMs = Math.min(Math.max(...owners.map(lostAtMs)), deadlineMs - timeoutMs / 3) + tickTimeMs
      return now.monotonicMs >= Math.max(deadlineMs, unreportedAtMs + timeoutMs)
    }
    // A session without owners waits for no lease.
    const sessions = SortedMaps.fromEntries(
      Array.from(
        SortedMaps.entries(leadership.sessions),
        ([id, each]) => [id, isDue(each) ? { ...each, owners: [] } : each] as const,
      ),
    )
    return server.step(config, { ...before, leadership: { ...leadership, sessions } }, event, now)
  },
}

/** Violates SESS-7.5: a new leader expires a session while a server of its predecessor may still answer the client. */
export const ignoresFormerLeases = rewriteSteps((_before, _event, step) => withLease(step, { startedAtMs: -Infinity }))

/** Violates SESS-7.5: the leader has forgotten a non-member, and takes it for a new learner when it returns. */
export const forgetsLeaseOfNonMember = rewriteSteps(({ lease }, _event, step) =>
  withContacts(step, (_, id) => (lease.contacts.has(id) ? {} : { interruptedAtMs: -Infinity })),
)

/** Violates SESS-2: a client that dies beside a healthy server keeps its session as if that server were lost. */
export const distrustsReports = rewriteSteps((_before, _event, step) =>
  withContacts(step, ({ receivedAtMs }) => ({ interruptedAtMs: receivedAtMs })),
)

// --- Terms

/** Violates SESS-7.10, as release 0.2.0 does: a learner counts its lease by its own timeouts. */
export const countsByOwnTimeouts = rewriteEvents((event, { core }) => {
  if (event.kind !== 'Received' || event.packet.type !== 'NEWLEADER' || event.packet.terms === undefined) return event
  const terms = { ...event.packet.terms, current: termsFor(core.timing) }
  return { ...event, packet: { ...event.packet, terms } }
})

/** Violates SESS-7.10: after a restart, a leader knows only its own timeouts. */
export const storesNoTerms = rewriteEffects((effect) => (effect.kind === 'RecordTerms' ? [] : [effect]))

/** Violates SESS-7.10: a leader passes on the terms of earlier epochs, however long it has served. */
export const keepsLapsedTerms = rewriteSteps((_before, _event, step) => ({
  ...step,
  effects: step.effects.map((effect) =>
    effect.kind === 'Send' && effect.packet.type === 'NEWLEADER'
      ? { ...effect, packet: { ...effect.packet, terms: step.server.lease.terms } }
      : effect,
  ),
}))

// --- Syncs

/** Returns a server that asks no quorum about the syncs of the matching events. Every voter has answered round 0. */
const skipsConfirmation = (isAffected: (event: ServerEvent) => boolean): Program => ({
  initial: server.initial,
  step: (config, before, event, now) => {
    const { leadership } = before
    if (leadership === undefined || !isAffected(event)) return server.step(config, before, event, now)
    const { syncRounds } = leadership
    const rewound = { ...leadership, syncRounds: { ...syncRounds, latest: -1 } }
    const step = server.step(config, { ...before, leadership: rewound }, event, now)
    const after = step.server.leadership
    return { ...step, server: { ...step.server, leadership: after && { ...after, syncRounds } } }
  },
})

/** Returns the xid of a sync that a learner has forwarded. The barrier of a resumed session has the xid 0. */
const xidOfForwardedSync = (event: ServerEvent): number | undefined =>
  event.kind === 'Received' && event.packet.type === 'REQUEST' && event.packet.request.request.op === 'sync'
    ? event.packet.request.cxid
    : undefined

/** Violates READ-2, as Apache ZooKeeper does: a deposed leader answers a sync. */
export const syncsUnconfirmed = skipsConfirmation(
  (event) =>
    (event.kind === 'ClientRequested' && event.request.request.op === 'sync') || (xidOfForwardedSync(event) ?? 0) > 0,
)

/** Violates SESS-8: a deposed leader completes the barrier of a resumed session. */
export const resumesUnconfirmed = skipsConfirmation(
  (event) => event.kind === 'ClientConnect' || xidOfForwardedSync(event) === 0,
)
