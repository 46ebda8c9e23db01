/** One direction of the path between two machines. All of their connections share its bandwidth. */

/** A narrow link serves its connections in turns of this length, so their bytes arrive steadily. */
const TURN_MS = 50

export class Link {
  /** The delay that distance adds to each packet. */
  distanceMs = 0
  /** The lasting bandwidth, which suffices for the workload. */
  bytesPerSecond = Infinity
  /** The bandwidth during a fault, which may not suffice. */
  narrowBytesPerSecond = Infinity
  /** A firewall silently drops all packets of a connection that has once been idle for this long. */
  idleLimitMs = Infinity
  /** For each port, the time at which that firewall has forgotten all connections, even busy ones. */
  readonly clearedAtMs = new Map<number, number>()
  /** The number of connections that the receiving machine has accepted, and the time of the last one. */
  accepted = 0
  acceptedAtMs = -Infinity
  /** The number of packets that have entered the link. */
  packets = 0
  private busyUntilMs = 0

  /** Queues one turn of a connection's bytes. Returns their number, and the time until they have passed. */
  enqueue(waitingBytes: number, nowMs: number): { readonly bytes: number; readonly delayMs: number } {
    this.packets += 1
    const bytesPerSecond = Math.min(this.bytesPerSecond, this.narrowBytesPerSecond)
    if (bytesPerSecond === Infinity) return { bytes: Infinity, delayMs: 0 }
    // A simulated connection waits for each turn to arrive. Distant turns are larger, so that this costs no bandwidth.
    // Several busy connections on a distant link can therefore exceed its bandwidth together.
    const turnBytes = Math.ceil((bytesPerSecond * (TURN_MS + this.distanceMs)) / 1000)
    const bytes = Math.min(waitingBytes, turnBytes)
    this.busyUntilMs = Math.max(this.busyUntilMs, nowMs) + (TURN_MS * bytes) / turnBytes
    return { bytes, delayMs: this.busyUntilMs - nowMs }
  }
}
