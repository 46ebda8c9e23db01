/**
 * Passes the values that nodes broadcast and deliver to the checker of the six delivery properties. Nodes need no
 * zxids: a value gets its zxid here, from the epoch and the order of its broadcast.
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
  /** The first delivery at each position, and the first broadcast of each epoch. */
  private readonly agreed: Witness[] = []
  private readonly primaries = new Map<number, Witness>()
  private readonly checker = createDeliveryChecker((zxid) => this.names.get(Zxids.show(zxid)) ?? '')
  private events = 0

  /** Returns a new value. */
  submit(): string {
    const value = `v${this.submitted.size + 1}`
    this.submitted.set(value, this.submitted.size + 1)
    return value
  }

  numberOf(value: string): number {
    return this.submitted.get(value) ?? 0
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
    return (server) => this.states.get(server)?.some((value) => this.numberOf(value) > before) === true
  }

  /** Empties the state of a server. */
  clear(server: ServerId): void {
    this.states.set(server, [])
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
    if (findings.length > 0 || this.events === eventsBefore) return findings[0]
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
    if (this.zxids.has(value)) return { clause: NODE_FAILED, what: `${what} again. Broadcast a value at most once` }
    const zxid = Zxids.zxid(epoch, this.zxids.size + 1)
    this.zxids.set(value, zxid)
    this.names.set(Zxids.show(zxid), `${value} (epoch ${epoch})`)
    this.add('Broadcast', server, zxid)
    const first = this.primaries.get(epoch) ?? { server, value }
    this.primaries.set(epoch, first)
    if (first.server === server) return undefined
    const rival = `in which server ${first.server} has broadcast ${first.value}`
    return { clause: 'UNIQUE-PRIMARY', what: `${what} in epoch ${epoch}, ${rival}.` }
  }

  private deliver(server: ServerId, value: string): Finding | undefined {
    const zxid = this.zxids.get(value) ?? UNKNOWN_ZXID
    if (zxid === UNKNOWN_ZXID) this.names.set(Zxids.show(zxid), quote(value))
    this.add('Applied', server, zxid)
    const state = this.states.get(server) ?? []
    const position = state.push(value)
    const first = this.agreed[position - 1] ?? { server, value }
    this.agreed[position - 1] = first
    // The checker has plainer words for an invented or a repeated value.
    if (first.value === value || zxid === UNKNOWN_ZXID || state.indexOf(value) < position - 1) return undefined
    const other = first.server === server ? 'it has earlier' : `server ${first.server} has`
    const what = `Server ${server} delivers ${value} at position ${position}, where ${other} delivered ${first.value}.`
    return { clause: 'AGREEMENT', what }
  }

  private add(kind: 'Broadcast' | 'Applied' | 'Installed', server: ServerId, zxid: Zxid): void {
    this.events += 1
    this.checker.add({ kind, server, zxid, place: { source: 'run', unit: 'event', position: this.events } })
  }
}
