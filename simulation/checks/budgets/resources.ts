/** Checks that neither a server's control messages nor its state grow without a bound, however long it lives. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import { MAX_DIGESTS } from '../../../src/server/peers/divergence.js'
import { MAX_PENDING_REPORTS } from '../../../src/server/sessions/lease.js'
import type { Activity, ObservedStep } from './activity.js'
import type { Context } from './context.js'

/** The limit for votes, dials and PINGs to one peer. Two servers that respond to each other forever send about 170. */
const MESSAGES_PER_SECOND = 60

/** Checks the rate of the server's control messages. Each round of syncs may add one PING (READ-2). */
export const checkTraffic = (
  { report, health }: Context,
  { own, nowMs, event, before, after, effects }: ObservedStep,
): void => {
  if (nowMs - own.traffic.sinceMs >= 1000) own.traffic = { sinceMs: nowMs, counts: new Map(), syncRounds: 0 }
  const { traffic } = own
  traffic.syncRounds += Math.max(
    0,
    (after.leadership?.syncRounds.latest ?? 0) - (before.leadership?.syncRounds.latest ?? 0),
  )
  const isResponse = event.kind === 'Received' && event.side === 'leader' && event.packet.type === 'PING'
  for (const effect of effects) {
    const to = controlMessageReceiverOf(effect)
    if (to === undefined || isResponse) continue
    const count = (traffic.counts.get(to) ?? 0) + 1
    traffic.counts.set(to, count)
    // After a pause, a server handles the messages of several seconds at once.
    if (Math.max(health.process(own.id), health.process(to)) >= traffic.sinceMs - 1000) continue
    if (count > MESSAGES_PER_SECOND + traffic.syncRounds)
      report('LIMITS', `server ${own.id} sends ${count} votes, dials or PINGs to server ${to} within one second`)
  }
}

/** Returns the receiver if the effect is a vote, a dial or a PING. */
const controlMessageReceiverOf = (effect: ServerEffect): ServerId | undefined =>
  effect.kind === 'Notify' || effect.kind === 'Connect' || (effect.kind === 'Send' && effect.packet.type === 'PING')
    ? effect.to
    : undefined

/** The parts of the state that hold the users' data. The service checks and transfers.ts bound them. */
const USER_DATA = ['database', 'history.entries', 'watches', 'local.sessions', 'ids']

/** The collections that grow with time, up to a fixed size. */
const FIXED_LIMITS: Readonly<Record<string, number>> = {
  'state.lease.pendingReports': MAX_PENDING_REPORTS,
  'state.trust.digests': MAX_DIGESTS,
}

/** Returns the fixed limit of the collection at this path, or of the one that contains it. */
const fixedLimitOf = (path: string): number | undefined =>
  Object.entries(FIXED_LIMITS).find(([name]) => path.startsWith(name))?.[1]

/**
 * Describes a collection that is too large for an idle server, if there is one. No collection then needs more than one
 * element per server, session or client connection.
 */
export const findExcess = ({ servers }: Context, { id, server, clients }: Activity): string | undefined => {
  const limit = Math.max(servers.length, server.database.sessions.size, server.local.sessions.size + clients.size)
  const search = (value: unknown, path: string): string | undefined => {
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return undefined
    if (USER_DATA.some((name) => path.endsWith(`.${name}`))) return undefined
    const size = 'size' in value ? value.size : 'length' in value && value.length
    if (typeof size === 'number' && size > (fixedLimitOf(path) ?? limit))
      return `server ${id} is idle, but keeps ${size} elements in ${path}`
    for (const [name, part] of isMap(value) ? value.entries() : Object.entries(value)) {
      const excess = search(part, `${path}.${String(name)}`)
      if (excess !== undefined) return excess
    }
    return undefined
  }
  return search(server, 'state')
}

/** Recognizes a Map, a Set or a SortedMap. */
const isMap = (value: object): value is ReadonlyMap<unknown, unknown> => 'size' in value && 'entries' in value
