/** Injects network faults into relayed traffic. No fault reorders data or leaves a gap in an open connection. */
import type { Socket } from 'node:net'

/** `inbound` is the traffic towards the server that accepted the connection, and `outbound` is the traffic from it. */
export type Direction = 'inbound' | 'outbound'

export type LinkFault =
  /** Buffers both directions until the fault ends. */
  | { readonly kind: 'hold' }
  /** Discards one direction, including closes. When the fault ends, the connections that lost anything are closed. */
  | { readonly kind: 'drop'; readonly direction: Direction }
  | { readonly kind: 'delay'; readonly direction: Direction; readonly delayMs: number }

/** One direction of one connection. */
export interface Route {
  readonly source: Socket
  readonly destination: Socket
}

interface Queued {
  readonly send: () => void
  readonly bytes: number
  readonly timer: NodeJS.Timeout | undefined
}

/** The maximum number of bytes that a gate buffers. Above this limit, the gate applies back-pressure. */
const MAX_QUEUED_BYTES = 16 * 1024 * 1024

/** Carries one direction of all connections of a relay. */
export class Gate {
  private fault: LinkFault | undefined
  private readonly queue: Queued[] = []
  private queuedBytes = 0
  private readonly paused = new Set<Socket>()
  private readonly broken = new Set<Route>()

  constructor(private readonly direction: Direction) {}

  /** Calls `send` now, later or never, depending on the fault. `bytes` is the size of the data that `send` writes. */
  pass(route: Route, send: () => void, bytes = 0): void {
    const { fault } = this
    if (fault === undefined) return send()
    if (fault.kind === 'drop') return void this.broken.add(route)
    // All timers have the same duration, so they fire in the order of the queue.
    const timer = fault.kind === 'delay' ? setTimeout(() => this.sendOldest(1), fault.delayMs) : undefined
    this.queue.push({ send, bytes, timer })
    this.queuedBytes += bytes
    if (this.queuedBytes > MAX_QUEUED_BYTES) this.paused.add(route.source.pause())
  }

  /** Ends the current fault, and starts `fault` if it affects this direction. */
  setFault(fault: LinkFault | undefined): void {
    this.fault = fault?.kind === 'hold' || fault?.direction === this.direction ? fault : undefined
    for (const { source, destination } of this.broken) {
      source.destroy()
      destination.destroy()
    }
    this.broken.clear()
    this.sendOldest(this.queue.length)
  }

  /** Sends the first `count` entries of the queue. */
  private sendOldest(count: number): void {
    const oldest = this.queue.splice(0, count)
    for (const { bytes } of oldest) this.queuedBytes -= bytes
    // Resume first, because `send` pauses its source again if the destination is full.
    if (this.queuedBytes <= MAX_QUEUED_BYTES) {
      for (const source of this.paused) source.resume()
      this.paused.clear()
    }
    for (const { send, timer } of oldest) {
      clearTimeout(timer)
      send()
    }
  }
}
