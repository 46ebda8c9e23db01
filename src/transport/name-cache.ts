/**
 * The last known IP addresses of the members' host names. With them, servers and clients survive slow or failing DNS.
 *
 * Every use refreshes an entry, because containers change their addresses. A failed lookup keeps the former addresses.
 * They are not dialled if the name has been removed, because another member may now have them.
 *
 * A lookup cannot be cancelled, and occupies a thread of the pool that also serves the disk. A name therefore has at
 * most one lookup in flight, and names whose last lookup was slow take turns.
 */
import ipaddr from 'ipaddr.js'
import type { Limits } from '../configuration/limits.js'
import type { Clock } from '../host/runtime/clock.js'
import type { Log } from '../host/runtime/log.js'
import { waitAtMost } from '../host/runtime/wait.js'
import { codeOf, problemOf } from '../host/runtime/problem.js'
import type { Lookup } from '../host/socket.js'

export interface NameCacheOptions {
  /** Returns the hosts of all members. Other names are not cached, because any peer can advertise them. */
  readonly hosts: () => readonly string[]
  /** Returns true for this server's own hosts, which often resolve without DNS. */
  readonly isOwn: (host: string) => boolean
  readonly lookup: Lookup
  readonly log: Pick<Log, 'warn'>
  readonly clock: Clock
  readonly limits: Pick<Limits, 'intervalMs' | 'nameRefreshMs' | 'slowLookupMs'>
}

/** A lookup in flight. */
interface Refresh {
  readonly result: Promise<readonly string[]>
  /** Resolves when the lookup ends or turns out to be slow. */
  readonly endedOrSlow: Promise<void>
}

class Entry {
  /** Empty until a lookup succeeds. */
  ips: readonly string[] = []
  refreshedAtMs = -Infinity
  wasSlow = false
  /** The outcome of the last lookup. `NotFound` means that the resolver has denied the name. */
  outcome: 'Found' | 'NotFound' | 'Failed' = 'Failed'
  refresh: Refresh | undefined
}

export class NameCache {
  private readonly entries = new Map<string, Entry>()
  /** Resolves when the last queued lookup of a slow name has ended. */
  private slowLookups: Promise<unknown> = Promise.resolve()
  private timer: NodeJS.Timeout | undefined
  private isStopped = false

  constructor(private readonly options: NameCacheOptions) {}

  /** Looks up all hosts, now and periodically. */
  start(): void {
    for (const host of this.options.hosts()) this.ipsOf(host)
    this.startAfter(this.options.limits.nameRefreshMs)
  }

  /** Calls `start` after a delay, unless the cache stops first. */
  startAfter(delayMs: number): void {
    this.timer = this.options.clock.setTimeout(() => this.start(), delayMs).unref()
  }

  /** Drops the queued lookups, because each would delay the exit of the process. */
  stop(): void {
    this.isStopped = true
    this.options.clock.clearTimeout(this.timer)
  }

  /** Returns the known addresses of a member's host without waiting. Refreshes them at most once per second. */
  readonly ipsOf = (host: string): readonly string[] => {
    if (isIpAddress(host)) return [host]
    const entry = this.entryOf(host)
    if (this.options.clock.nowMs() - entry.refreshedAtMs >= this.options.limits.intervalMs) this.refresh(host, entry)
    return entry.ips
  }

  /** Returns the current addresses of a host, or the last known ones if the lookup is slow or fails. */
  readonly lookup: Lookup = async (host) => {
    if (isIpAddress(host)) return [host]
    if (!this.options.hosts().includes(host)) return this.options.lookup(host)
    const entry = this.entryOf(host)
    const { endedOrSlow, result } = this.refresh(host, entry)
    await endedOrSlow
    const isRemoved = entry.outcome === 'NotFound' && (await this.canResolvePeer())
    return entry.ips.length === 0 || isRemoved ? result : entry.ips
  }

  /** Returns whether some peer's name resolves. A broken name server may deny all names. */
  private async canResolvePeer(): Promise<boolean> {
    const { hosts, isOwn } = this.options
    const peers = hosts().filter((host) => !isOwn(host) && !isIpAddress(host))
    await Promise.all(peers.map((host) => this.refresh(host, this.entryOf(host)).endedOrSlow))
    return peers.some((host) => this.entryOf(host).outcome === 'Found')
  }

  private entryOf(host: string): Entry {
    return this.entries.getOrInsertComputed(host, () => new Entry())
  }

  /** Starts or queues a lookup, unless the name has one in flight. */
  private refresh(host: string, entry: Entry): Refresh {
    if (entry.refresh !== undefined) return entry.refresh
    const resolve = () => this.resolve(host, entry)
    const result = entry.wasSlow ? this.slowLookups.then(resolve) : resolve()
    const ended = result.catch(() => undefined).then(() => (entry.refresh = undefined))
    if (entry.wasSlow) this.slowLookups = ended
    const { clock, limits } = this.options
    const endedOrSlow = waitAtMost(limits.slowLookupMs, (done) => void ended.then(done), clock)
    return (entry.refresh = { result, endedOrSlow })
  }

  /** Runs one lookup, and records its outcome. */
  private async resolve(host: string, entry: Entry): Promise<readonly string[]> {
    const { clock, limits, log, lookup } = this.options
    if (this.isStopped) throw new Error('the server is stopping')
    const startedAtMs = clock.nowMs()
    try {
      entry.ips = await lookup(host)
      entry.outcome = 'Found'
      return entry.ips
    } catch (error) {
      entry.outcome = codeOf(error) === 'ENOTFOUND' ? 'NotFound' : 'Failed'
      const isFirstLookup = entry.refreshedAtMs === -Infinity
      if (isFirstLookup) log.warn(`cannot resolve ${host}: ${problemOf(error)}`, 'host.unresolved')
      throw error
    } finally {
      entry.refreshedAtMs = clock.nowMs()
      entry.wasSlow = entry.refreshedAtMs - startedAtMs > limits.slowLookupMs
    }
  }
}

/** Other spellings of an IPv4 address, such as `10.0.0.01`, are left to the resolver. */
const isIpAddress = (host: string): boolean => ipaddr.IPv4.isValidFourPartDecimal(host) || ipaddr.IPv6.isValid(host)
