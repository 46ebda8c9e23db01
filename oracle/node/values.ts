/**
 * Checks the values that nodes deliver. If the nodes also report broadcasts, the checker of the six delivery properties
 * gets both. Nodes need no zxids: a value gets its zxid here, from the epoch and the order of its broadcast.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { createDeliveryChecker } from '../delivery/checker.js'
import type { Finding } from './properties.js'
import type { NodeAction } from './protocol.js'
import { deliveredBy, MAX_EPOCH, NODE_FAILED, quote } from './protocol.js'

interface Witness {
  readonly server: ServerId
  readonly value: string
}

/** The zxid of a value that no primary has broadcast. */
const UNKNOWN_ZXID = Zxids.zxid(MAX_EPOCH + 1, 1)

export class Values {
  /** The position of each value in the order of submission, from 1. */
  private readonly submitted = new Map<string, number>()
  private readonly zxids = new Map<string, Zxid>()
  private readonly names = new Map([[Zxids.show(Zxids.ZERO), 'the start of the history']])
  /** The values that each server has delivered since its start. */
  private readonly states = new Map<ServerId, string[]>()
  /** The highest number of a value in each of those states. */
  private readonly newest = new Map<ServerId, number>()
  /** The first delivery at each position, and the first broadcast of each epoch. */
  private readonly agreed: Witness[] = []
  private readonly primaries = new Map<number, Witness>()
  private readonly positions = new Map<string, number>()
  private readonly checker = createDeliveryChecker((zxid) => this.names.get(Zxids.show(zxid)) ?? '')
  private events = 0

  /** @param needsBroadcasts whether every delivery needs a broadcast, even in a run that has reported none */
  constructor(private readonly needsBroadcasts: boolean) {}

  /** Returns false if the run has deliveries, and only those are checked. */
  hasPrimaryOrder(): boolean {
    return this.hasBroadcasts() || this.agreed.length === 0
  }

  /** Returns whether the program is known to report its broadcasts. */
  hasBroadcasts(): boolean {
    return this.needsBroadcasts || this.zxids.size > 0
  }

  /** Returns a new value. */
  submit(): string {
    const value = `v${this.submitted.size + 1}`
    this.submitted.set(value, this.submitted.size + 1)
    return value
  }

  numberOf(value: string): number {
    return this.submitted.get(value) ?? 0
  }

  /** Returns the position from 1 at which a server has first delivered the value, if any has. */
  positionOf(value: string): number | undefined {
    return this.positions.get(value)
  }

  /** Returns the value that has been delivered at this position. */
  at(position: number): string | undefined {
    return this.agreed[position - 1]?.value
  }

  /** Returns the number of values in a server's state. */
  lengthOf(server: ServerId): number {
    return this.states.get(server)?.length ?? 0
  }

  /** Counts the values that have been submitted, broadcast, and delivered by some server, and their epochs. */
  counts(): Readonly<Record<'submission' | 'broadcast' | 'epoch' | 'delivery', number>> {
    return {
      submission: this.submitted.size,
      broadcast: this.zxids.size,
      epoch: this.primaries.size,
      delivery: this.agreed.length,
    }
  }

  /** Returns a predicate: does the server's state have a value that is submitted after this call? */
  watchProgress(): (server: ServerId) => boolean {
    const before = this.submitted.size
    return (server) => (this.newest.get(server) ?? 0) > before
  }

  /** Empties the state of a server. */
  clear(server: ServerId): void {
    this.states.set(server, [])
    this.newest.delete(server)
    this.add('Installed', server, Zxids.ZERO)
  }

  /** Checks the broadcasts and deliveries in one response. A disagreement is the simplest finding, so it comes first. */
  check(server: ServerId, actions: readonly NodeAction[]): Finding | undefined {
    const eventsBefore = this.events
    const findings = actions.flatMap((action) => {
      if (action.type === 'broadcast') return this.broadcast(server, action.value, action.epoch) ?? []
      if (action.type === 'restore') this.clear(server)
      return deliveredBy(action).flatMap((value) => this.deliver(server, value) ?? [])
    })
    if (findings.length > 0 || this.events === eventsBefore || !this.hasBroadcasts()) return findings[0]
    const verdict = this.checker.end(Zxids.ZERO)
    if (verdict.kind !== 'Violation') return undefined
    const what = verdict.what.replaceAll('applies', 'delivers')
    // The checker begins with the primary, which may be correct if another server revives an abandoned value.
    const isLate = verdict.property === 'PRIMARY-INTEGRITY' && actions.every(({ type }) => type !== 'broadcast')
    const preface = isLate ? 'A value is delivered after a later epoch has begun without it. ' : ''
    return { clause: verdict.property, what: preface + what }
  }

  private broadcast(server: ServerId, value: string, epoch: number): Finding | undefined {
    const what = `Server ${server} broadcasts ${quote(value)}`
    if (!this.submitted.has(value)) return { clause: NODE_FAILED, what: `${what}. Report only submitted values` }
    if (this.zxids.has(value)) return { clause: NODE_FAILED, what: `${what} again. ${RETRY_ADVICE}` }
    const [early] = this.hasBroadcasts() ? [] : this.agreed
    if (early !== undefined)
      return {
        clause: 'INTEGRITY',
        what: `${what}, but server ${early.server} has delivered ${early.value} without a broadcast. Report all broadcasts, or none.`,
      }
    const zxid = Zxids.zxid(epoch, this.zxids.size + 1)
    this.zxids.set(value, zxid)
    this.names.set(Zxids.show(zxid), `${value} (epoch ${epoch})`)
    this.add('Broadcast', server, zxid)
    const first = this.primaries.getOrInsert(epoch, { server, value })
    if (first.server === server) return undefined
    const rival = `in which server ${first.server} has broadcast ${first.value}`
    return { clause: 'UNIQUE-PRIMARY', what: `${what} in epoch ${epoch}, ${rival}.` }
  }

  private deliver(server: ServerId, value: string): Finding | undefined {
    const state = this.states.get(server) ?? []
    const position = state.push(value)
    this.newest.set(server, Math.max(this.newest.get(server) ?? 0, this.numberOf(value)))
    const first = this.agreed[position - 1] ?? { server, value }
    this.agreed[position - 1] = first
    if (!this.positions.has(value)) this.positions.set(value, position)
    if (!this.hasBroadcasts())
      return this.checkAlone({ server, value }, position) ?? disagreement({ server, value }, position, first)
    const zxid = this.zxids.get(value) ?? UNKNOWN_ZXID
    if (zxid === UNKNOWN_ZXID) this.names.set(Zxids.show(zxid), quote(value))
    this.add('Applied', server, zxid)
    // The checker has plainer words for an invented or a repeated value.
    if (zxid === UNKNOWN_ZXID || state.indexOf(value) < position - 1) return undefined
    return disagreement({ server, value }, position, first)
  }

  /** Checks without a zxid that the value was submitted, and that it has no other position. */
  private checkAlone({ server, value }: Witness, position: number): Finding | undefined {
    const what = `Server ${server} delivers ${quote(value)}`
    if (!this.submitted.has(value)) return { clause: 'INTEGRITY', what: `${what}, but no client has submitted it.` }
    const index = (this.positions.get(value) ?? position) - 1
    const other = this.agreed[index]
    if (other === undefined || index === position - 1) return undefined
    if (index < position)
      return { clause: 'TOTAL-ORDER', what: `${what} twice, at positions ${index + 1} and ${position}.` }
    const skipped = this.agreed[position - 1]?.value ?? ''
    const earlier = `which ${subjectOf(other, server)} delivered before it`
    return { clause: 'TOTAL-ORDER', what: `${what} at position ${position}, without ${skipped}, ${earlier}.` }
  }

  private add(kind: 'Broadcast' | 'Applied' | 'Installed', server: ServerId, zxid: Zxid): void {
    this.events += 1
    this.checker.add({ kind, server, zxid, place: { source: 'run', unit: 'event', position: this.events } })
  }
}

const RETRY_ADVICE = 'Broadcast a value at most once. If your library retries proposals, report only deliveries'

/** Compares a delivery with the first one at its position. */
const disagreement = ({ server, value }: Witness, position: number, first: Witness): Finding | undefined => {
  if (first.value === value) return undefined
  const what = `Server ${server} delivers ${value} at position ${position}, where ${subjectOf(first, server)} delivered ${first.value}.`
  return { clause: 'AGREEMENT', what }
}

const subjectOf = (witness: Witness, server: ServerId): string =>
  witness.server === server ? 'it has earlier' : `server ${witness.server} has`
