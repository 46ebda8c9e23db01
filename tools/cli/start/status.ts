/** Derives the server status that `zab start` displays from `mntr` responses. */
import type { Either } from 'fp-ts/lib/Either.js'
import { fromBigInt, show } from '../../../src/core/zxid.js'

const SERVING_ROLES = ['leader', 'follower', 'observer', 'standalone'] as const

export type ShownRole = 'starting' | 'looking' | 'down' | (typeof SERVING_ROLES)[number]

export interface Status {
  readonly id: number
  readonly address: string
  readonly role: ShownRole
  /** The protocol phase, such as `broadcast`, or `-` if it is unknown. */
  readonly phase: string
  readonly epoch: number | undefined
  /** The last zxid as `epoch:counter`. */
  readonly lastZxid: string | undefined
  readonly sessions: number | undefined
  readonly requestsPerSecond: number | undefined
}

/** The result of polling a server once, with a monotonic timestamp. */
export interface Sample {
  readonly atMs: number
  readonly packetsReceived: number | undefined
  readonly status: Status
}

/** Returns the sample of a server that has not been polled yet. */
export const firstSample = (id: number, address: string): Sample => ({
  atMs: 0,
  packetsReceived: undefined,
  status: { id, address, role: 'starting', ...NO_METRICS },
})

const NO_METRICS = {
  phase: '-',
  epoch: undefined,
  lastZxid: undefined,
  sessions: undefined,
  requestsPerSecond: undefined,
} as const

/**
 * Returns the next sample from a `mntr` response or a connection error (Left). `isRunning` is true if the process is
 * alive.
 */
export const nextSample = (
  before: Sample,
  response: Either<string, string>,
  isRunning: boolean,
  atMs: number,
): Sample => {
  const { address, id, role } = before.status
  if (response._tag === 'Left') {
    const silentRole = roleWithoutResponse(role, isRunning)
    return { atMs, packetsReceived: undefined, status: { id, address, role: silentRole, ...NO_METRICS } }
  }
  const metrics = parseMonitor(response.right)
  const packetsReceived = numberOf(metrics.get('zk_packets_received'))
  const seconds = (atMs - before.atMs) / 1000
  return {
    atMs,
    packetsReceived,
    status: {
      id,
      address,
      role: roleOf(metrics.get('zk_server_state')),
      phase: phaseOf(metrics.get('zk_peer_state')),
      epoch: numberOf(metrics.get('zk_zab_epoch')),
      lastZxid: showDecimalZxid(metrics.get('zk_last_zxid')),
      sessions: numberOf(metrics.get('zk_global_sessions') ?? metrics.get('zk_num_alive_connections')),
      requestsPerSecond: rate(before.packetsReceived, packetsReceived, seconds),
    },
  }
}

/** A live process that has not responded since it started is starting. Any other live process counts as looking. */
const roleWithoutResponse = (previous: ShownRole, isRunning: boolean): ShownRole => {
  if (!isRunning) return 'down'
  return previous === 'down' || previous === 'starting' ? 'starting' : 'looking'
}

/**
 * Returns packets per second, excluding the poll itself, or undefined if a sample is missing. A restart resets the
 * counter, so a negative result is reported as 0.
 */
const rate = (before: number | undefined, after: number | undefined, seconds: number): number | undefined =>
  before === undefined || after === undefined || seconds <= 0
    ? undefined
    : Math.max(0, Math.round((after - before - 1) / seconds))

/** Parses `name<tab>value` lines and skips all others. */
const parseMonitor = (text: string): ReadonlyMap<string, string> =>
  new Map(
    text.split('\n').flatMap((line) => {
      const tab = line.indexOf('\t')
      return tab > 0 ? [[line.slice(0, tab), line.slice(tab + 1).trim()] as const] : []
    }),
  )

/** A server whose response reports no role is in the LOOKING state. */
const roleOf = (text: string | undefined): ShownRole => SERVING_ROLES.find((role) => role === text) ?? 'looking'

/** Converts a peer state such as `following - synchronization - diff` to `synchronization diff`. */
const phaseOf = (peerState: string | undefined): string =>
  peerState === undefined ? '-' : peerState.split(' - ').slice(1).join(' ')

/** Converts a decimal zxid from `mntr` to `epoch:counter`. */
const showDecimalZxid = (text: string | undefined): string | undefined =>
  text === undefined || !/^\d{1,20}$/.test(text) ? undefined : show(fromBigInt(BigInt(text)))

const numberOf = (text: string | undefined): number | undefined => {
  const value = Number(text)
  return text === undefined || Number.isNaN(value) ? undefined : value
}
