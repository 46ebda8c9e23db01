/**
 * Limits the requests in flight on one connection. A response proves only that the session was alive when its request was
 * sent, so a request or a ping that waits behind a long pipeline proves nothing.
 *
 * Each response measures the link: it has carried the load that was ahead of that request, in that time. The window is
 * the load that would take a sixth of the session timeout at this rate.
 */
import type { MultiOperation, Request } from '../service/request.js'

/** Some requests. The size of a response is unknown in advance, so reads are counted instead. */
interface Load {
  readonly bytes: number
  readonly reads: number
}

/** The record of a request in flight. */
export interface Departure {
  readonly sentMs: number
  readonly load: Load
  /** The load in flight just after the sending, including the request itself. */
  readonly ahead: Load
}

/** The share of the session timeout within which a response should arrive. */
export const RESPONSE_TIME_SHARE = 1 / 6
/** The most that the window grows per round trip, because later responses may be larger than the measured ones. */
const MAX_GROWTH = 4
/**
 * The first window has one read per this much of the session timeout. Responses of 1 MB at 500 kB/s then take at most
 * half of the timeout.
 */
const TIMEOUT_PER_READ_MS = 4000
/** After a pause of this length, the next requests are unrelated to the measured ones. */
const IDLE_MS = 100

const NONE: Load = { bytes: 0, reads: 0 }

export class SendWindow {
  private readonly first: Load
  private allowed: Load
  private inFlight = NONE
  private lastArrivalMs = -Infinity
  /** True if the last request that asked for room has got none. */
  private isFull = false

  /** With a `firstBytes` of Infinity, the window admits every request. */
  constructor(
    firstBytes: number,
    private readonly timeoutMs: number,
  ) {
    this.first = { bytes: firstBytes, reads: timeoutMs / TIMEOUT_PER_READ_MS }
    this.allowed = this.first
  }

  /** Counts the request as sent, or returns undefined if it must wait for a response. A single request never waits. */
  admit(request: Request, nowMs: number): Departure | undefined {
    if (this.first.bytes === Infinity) return { sentMs: nowMs, load: NONE, ahead: NONE }
    const { inFlight } = this
    if (inFlight.bytes === 0 && nowMs - this.lastArrivalMs > IDLE_MS) this.allowed = this.first
    const load = { bytes: sizeOf(request), reads: Number(UNBOUNDED_READS.has(request.op)) }
    const ahead = { bytes: inFlight.bytes + load.bytes, reads: inFlight.reads + load.reads }
    this.isFull =
      (inFlight.bytes > 0 && ahead.bytes > this.allowed.bytes) ||
      (load.reads > 0 && inFlight.reads > 0 && ahead.reads > this.allowed.reads)
    if (this.isFull) return undefined
    this.inFlight = ahead
    return { sentMs: nowMs, load, ahead }
  }

  /** Counts the request as answered, and adapts the window. It grows only if a request is waiting for room. */
  release({ sentMs, load, ahead }: Departure, nowMs: number): void {
    const { first, inFlight } = this
    this.inFlight = { bytes: inFlight.bytes - load.bytes, reads: inFlight.reads - load.reads }
    this.lastArrivalMs = nowMs
    const factor = Math.min((RESPONSE_TIME_SHARE * this.timeoutMs) / (nowMs - sentMs), this.isFull ? MAX_GROWTH : 1)
    this.allowed = {
      bytes: Math.max(factor * ahead.bytes, first.bytes),
      reads: Math.max(factor * ahead.reads, factor < 1 ? 0 : first.reads),
    }
  }
}

/** The requests whose responses can be much larger than they are. */
const UNBOUNDED_READS: ReadonlySet<Request['op']> = new Set([
  'getData',
  'getChildren',
  'getChildren2',
  'getACL',
  'getEphemerals',
  'multiRead',
])

/** The approximate size of a request and its response, without paths and data. */
const OVERHEAD_BYTES = 100

/** Estimates the size of a request in bytes. */
export const sizeOf = (request: Request | MultiOperation): number => {
  if (request.op === 'multi') return request.operations.reduce((sum, each) => sum + sizeOf(each), 0)
  const data = 'data' in request ? (request.data?.length ?? 0) : 0
  return pathsOf(request).reduce((sum, path) => sum + (path?.length ?? 0), OVERHEAD_BYTES + data)
}

const pathsOf = (request: Request | MultiOperation): readonly (string | null)[] => {
  if ('path' in request) return [request.path]
  if (request.op === 'multiRead') return request.operations.map(({ path }) => path)
  if (request.op !== 'setWatches' && request.op !== 'setWatches2') return []
  const persistent = request.op === 'setWatches2' ? [request.persistentWatches, request.recursiveWatches] : []
  return [request.dataWatches, request.existWatches, request.childWatches, ...persistent].flat()
}
