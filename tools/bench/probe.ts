/** Probes whether an ensemble accepts writes. One client per server writes sequentially and reconnects after errors. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Zxid } from '../../src/core/zxid.js'
import type { Address } from '../../src/addresses/host-port.js'
import type { Session } from './load/session.js'
import { openSession } from './load/session.js'

/** The timeout for a connection attempt or a write. */
const ATTEMPT_LIMIT_MS = 2000
const RETRY_MS = 10

export interface Acknowledgement {
  readonly atMs: number
  readonly zxid: Zxid
}

/** Writes until an acknowledgement satisfies `isLast`, and returns that acknowledgement. Rejects after `limitMs`. */
export const writeUntil = async (
  addresses: readonly Address[],
  isLast: (acknowledgement: Acknowledgement) => boolean,
  limitMs: number,
  stop: AbortSignal,
): Promise<Acknowledgement> => {
  const over = new AbortController()
  // `AbortSignal.any` holds its sources weakly. Without a later use, the timeout would be collected and never fire.
  const limit = AbortSignal.timeout(limitMs)
  const signal = AbortSignal.any([over.signal, stop, limit])
  let last: Acknowledgement | undefined
  /** Keeps the first acknowledgement that satisfies `isLast`, and stops all clients. */
  const onAcknowledged = (acknowledgement: Acknowledgement): void => {
    if (last !== undefined || !isLast(acknowledgement)) return
    last = acknowledgement
    over.abort()
  }
  await Promise.all(addresses.map((address) => writeWithReconnects(address, onAcknowledged, signal)))
  if (last === undefined) throw new Error(limit.aborted ? `no write within ${limitMs / 1000} s` : 'interrupted')
  return last
}

/** Writes to one server until the signal aborts. Opens a new session after every failure. */
const writeWithReconnects = async (
  address: Address,
  onAcknowledged: (acknowledgement: Acknowledgement) => void,
  signal: AbortSignal,
): Promise<void> => {
  while (!signal.aborted) {
    const session = await openSession(address, ATTEMPT_LIMIT_MS).catch(() => undefined)
    if (session !== undefined) await writeOn(session, onAcknowledged, signal).catch(() => undefined)
    session?.destroy()
    await sleep(RETRY_MS, undefined, { signal }).catch(() => undefined)
  }
}

/** Writes until the signal aborts or a write fails. Rejects on connection loss. */
const writeOn = async (
  session: Session,
  onAcknowledged: (acknowledgement: Acknowledgement) => void,
  signal: AbortSignal,
): Promise<void> => {
  const data = new Uint8Array(0)
  while (!signal.aborted) {
    // Dropping the connection makes a stalled write reject.
    const timer = setTimeout(() => session.destroy(), ATTEMPT_LIMIT_MS)
    // The root node always exists, and version -1 makes the write unconditional.
    const { error, zxid } = await session
      .call({ op: 'setData', path: '/', data, version: -1 })
      .finally(() => clearTimeout(timer))
    if (error !== 0) return
    onAcknowledged({ atMs: performance.now(), zxid })
  }
  // An unclosed session would expire during the next measurement.
  await session.call({ op: 'closeSession' })
}
