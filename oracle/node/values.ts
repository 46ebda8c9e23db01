/**
 * Passes the values that nodes broadcast and deliver to the checker of the six delivery properties. Nodes need no
 * zxids: a value gets its zxid here, from the epoch and the order of its broadcast.
 */
import type { Violation } from '../../simulation/world/state.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { createDeliveryChecker } from '../delivery/checker.js'
import type { NodeAction } from './protocol.js'
import { MAX_EPOCH, NODE_FAILED, quote } from './protocol.js'

type Finding = Omit<Violation, 'atMs'>

/** The zxid of a value that no primary has broadcast. */
const UNKNOWN_ZXID = Zxids.zxid(MAX_EPOCH + 1, 1)

export class Values {
  /** The position of each value in the order of submission. */
  private readonly submitted = new Map<string, number>()
  private readonly zxids = new Map<string, Zxid>()
  private readonly names = new Map([[Zxids.show(Zxids.ZERO), 'the start of the history']])
  /** The position of the newest value in each server's state. */
  private readonly newest = new Map<ServerId, number>()
  private readonly checker = createDeliveryChecker((zxid) => this.names.get(Zxids.show(zxid)) ?? '')
  private events = 0

  /** Returns a new value. */
  submit(): string {
    const value = `v${this.submitted.size + 1}`
    this.submitted.set(value, this.submitted.size)
    return value
  }

  /** Returns a predicate: does the server's state have a value that is submitted after this call? */
  watchProgress(): (server: ServerId) => boolean {
    const first = this.submitted.size
    return (server) => (this.newest.get(server) ?? -1) >= first
  }

  /** Empties the state of a server. */
  clear(server: ServerId): void {
    this.newest.delete(server)
    this.add('Installed', server, Zxids.ZERO)
  }

  /** Checks the broadcasts and deliveries in one response. */
  check(server: ServerId, actions: readonly NodeAction[]): Finding | undefined {
    const eventsBefore = this.events
    for (const action of actions) {
      const finding = action.type === 'broadcast' ? this.broadcast(server, action.value, action.epoch) : undefined
      if (finding !== undefined) return finding
      if (action.type === 'deliver') this.deliver(server, action.value)
      if (action.type !== 'restore') continue
      this.clear(server)
      for (const value of action.values) this.deliver(server, value)
    }
    const verdict = this.events === eventsBefore ? undefined : this.checker.end(Zxids.ZERO)
    if (verdict?.kind !== 'Violation') return undefined
    return { clause: verdict.property, what: [verdict.what, ...verdict.evidence.map(({ text }) => text)].join('\n') }
  }

  private broadcast(server: ServerId, value: string, epoch: number): Finding | undefined {
    const what = `server ${server} broadcasts ${quote(value)}`
    if (!this.submitted.has(value)) return { clause: NODE_FAILED, what: `${what}. Report only submitted values` }
    if (this.zxids.has(value)) return { clause: NODE_FAILED, what: `${what} again. Broadcast a value at most once` }
    const zxid = Zxids.zxid(epoch, this.zxids.size + 1)
    this.zxids.set(value, zxid)
    this.names.set(Zxids.show(zxid), `${value} (epoch ${epoch})`)
    this.add('Broadcast', server, zxid)
    return undefined
  }

  private deliver(server: ServerId, value: string): void {
    const zxid = this.zxids.get(value) ?? UNKNOWN_ZXID
    if (zxid === UNKNOWN_ZXID) this.names.set(Zxids.show(zxid), quote(value))
    this.newest.set(server, Math.max(this.newest.get(server) ?? -1, this.submitted.get(value) ?? -1))
    this.add('Applied', server, zxid)
  }

  private add(kind: 'Broadcast' | 'Applied' | 'Installed', server: ServerId, zxid: Zxid): void {
    this.events += 1
    this.checker.add({ kind, server, zxid, place: { source: 'run', unit: 'event', position: this.events } })
  }
}
