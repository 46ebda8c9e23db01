/** One direction of the path between two machines. All of their connections share its bandwidth. */

/** A narrow link serves its connections in turns of this length, so their bytes arrive steadily. */
const TURN_MS = 50

/** A packet with more bytes ahead of it on a link with a bandwidth counts as late. */
const USUAL_BYTES = 1000

/** Returns the longest usual delay that a distance and a bandwidth add to a packet. */
export const usualDelayMs = (distanceMs: number, bytesPerSecond = Infinity): number =>
  distanceMs + (1000 * USUAL_BYTES) / bytesPerSecond

export class Link {
  /** The delay that distance adds to each packet. */
  distanceMs = 0
  /** The lasting bandwidth, which suffices for the workload. */
  bytesPerSecond = Infinity
  /** The bandwidth during a fault, which may not suffice. */
  narrowBytesPerSecond = Infinity
  /** A firewall silently drops all packets of a connection that has once been idle for this long. */
  idleLimitMs = Infinity
  /** The connections that the receiving machine's processes have accepted. */
  readonly accepted: { readonly port: number; readonly atMs: number }[] = []
  private busyUntilMs = 0

  /** The delay that the lasting conditions may add to a packet. It excuses nothing, but the deadlines allow for it. */
  get usualMs(): number {
    return usualDelayMs(this.distanceMs, this.bytesPerSecond)
  }

  /** Returns the time that the link needs for this many bytes. */
  durationOf(bytes: number): number {
    return (1000 * bytes) / Math.min(this.bytesPerSecond, this.narrowBytesPerSecond)
  }

  /** Queues one turn of a connection's bytes. Returns their number, and the time until they have passed. */
  enqueue(waitingBytes: number, nowMs: number): { readonly bytes: number; readonly delayMs: number } {
    if (this.durationOf(1) === 0) return { bytes: Infinity, delayMs: 0 }
    const bytes = Math.min(waitingBytes, Math.ceil(TURN_MS / this.durationOf(1)))
    this.busyUntilMs = Math.max(this.busyUntilMs, nowMs) + this.durationOf(bytes)
    return { bytes, delayMs: this.busyUntilMs - nowMs }
  }
}
