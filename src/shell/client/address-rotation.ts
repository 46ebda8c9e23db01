/**
 * Orders the addresses of one host name for successive connection attempts, least recently tried first.
 * The host tries the next address only if the TCP connection fails. Without rotation, the client could keep reconnecting to
 * a server that accepts connections but is not serving.
 */
import { limits } from '../../configuration/limits.js'
import type { Lookup } from '../host/socket.js'
import { codeOf } from '../runtime/problem.js'

/** The limit on concurrent DNS lookups. Each lookup occupies a thread and cannot be cancelled. */
const MAX_LOOKUPS = 2

interface Attempt {
  readonly resolve: (addresses: readonly string[]) => void
  readonly reject: (error: unknown) => void
}

export class AddressRotation {
  private addresses: readonly string[] = []
  private pendingLookups = 0
  /** The latest attempt. Earlier attempts have been abandoned, so their promises never settle. */
  private waiting: Attempt | undefined

  constructor(private readonly hostLookup: Lookup) {}

  /**
   * Resolves the name again for each connection attempt. `respond` passes the known addresses to the latest attempt,
   * once. The previous addresses stay in use unless the resolver reports that the name no longer exists.
   */
  readonly lookup: Lookup = (name) =>
    new Promise((resolve, reject) => {
      this.waiting = { resolve, reject }
      // An unfinished earlier lookup shows that the resolver is slow, so respond at once with the previous addresses.
      if (this.pendingLookups > 0 && this.addresses.length > 0) queueMicrotask(() => this.respond())
      if (this.pendingLookups < MAX_LOOKUPS) void this.refresh(name)
    })

  /** Moves an address to the end of the list, so that it is tried last. */
  markTried(tried: string | undefined): void {
    this.addresses = this.addresses.toSorted((one, other) => Number(one === tried) - Number(other === tried))
  }

  /** Looks up the name, and responds to the waiting attempt. A new address has index −1, so it comes first. */
  private async refresh(name: string): Promise<void> {
    this.pendingLookups += 1
    // A slow lookup could take longer than every attempt, so fall back to the previous addresses.
    const fallback = setTimeout(() => this.addresses.length > 0 && this.respond(), limits.slowLookupMs).unref()
    try {
      const found = await this.hostLookup(name)
      this.addresses = found.toSorted((one, other) => this.addresses.indexOf(one) - this.addresses.indexOf(other))
      this.respond()
    } catch (error) {
      if (codeOf(error) === 'ENOTFOUND') this.addresses = []
      this.respond(error)
    }
    clearTimeout(fallback)
    this.pendingLookups -= 1
  }

  /** Passes the addresses to the waiting attempt, if any, and rotates them. `error` applies only if there are none. */
  private respond(error?: unknown): void {
    const { waiting, addresses } = this
    if (waiting === undefined) return
    this.waiting = undefined
    this.markTried(addresses[0])
    if (addresses.length > 0) waiting.resolve(addresses)
    else waiting.reject(error ?? new Error('the host name has no address'))
  }
}
