/**
 * Checks what nodes tell their clients, and which terms they claim to lead.
 *
 * All servers deliver prefixes of one sequence, which `Values` checks. A read therefore needs no search for an order: its
 * count says which values it includes.
 */
import type { ServerId } from '../../src/core/configuration.js'
import { pluralize } from '../../src/text/quantities.js'
import type { Finding } from './properties.js'
import type { NodeAction } from './protocol.js'
import { deliveredBy, quote } from './protocol.js'
import type { Values } from './values.js'

type ProposalResponse = Extract<NodeAction, { readonly type: 'acknowledge' | 'refuse' }>

/** A client has learned that a value is committed. */
interface Known {
  readonly server: ServerId
  readonly value: string
  readonly source: 'acknowledgement' | 'read'
}

interface Read {
  readonly server: ServerId
  /** The number of values that clients knew of when the read began. */
  readonly known: number
  /** The last position of those values, as far as they were delivered then. */
  readonly required: number
  /** The others, whose positions were still open. */
  readonly undelivered: readonly string[]
}

export class Claims {
  /** The ids of the properties for which a report has been checked. */
  readonly checked = new Set<string>()
  private readonly outcomes = new Map<string, { readonly server: ServerId; readonly type: ProposalResponse['type'] }>()
  /** What clients have learned, oldest first. A read adds only its last value, which implies the earlier ones. */
  private readonly known: Known[] = []
  /** The known values that `required` does not cover yet. */
  private readonly undelivered = new Set<string>()
  private required = 0
  private readonly reads = new Map<number, Read>()
  private readonly leaders = new Map<number, ServerId>()
  private readCount = 0

  constructor(private readonly values: Values) {}

  /** Returns the id of a new read. */
  beginRead(server: ServerId): number {
    const required = this.requiredCount()
    this.reads.set(++this.readCount, { server, known: this.known.length, required, undelivered: [...this.undelivered] })
    return this.readCount
  }

  /** Returns the number of values that a new read must include, as far as their positions are known. */
  requiredCount(): number {
    for (const value of this.undelivered) {
      const position = this.values.positionOf(value)
      if (position === undefined) continue
      this.undelivered.delete(value)
      this.required = Math.max(this.required, position)
    }
    return this.required
  }

  /** Checks the reports in one response. `Values` must have seen its deliveries, so that their order does not matter. */
  check(server: ServerId, actions: readonly NodeAction[]): Finding | undefined {
    return actions.map((action) => this.checkAction(server, action)).find((finding) => finding !== undefined)
  }

  /** Returns a function that describes a value which was acknowledged before this call, and is still not delivered. */
  watchLosses(): () => Finding | undefined {
    const earlier = [...this.known]
    return () => {
      const lost = earlier.find(({ value }) => this.values.positionOf(value) === undefined)
      if (lost === undefined) return undefined
      const what = `Server ${lost.server} has acknowledged ${lost.value}, but the servers deliver later values without it.`
      return { clause: 'CLIENT-ACK', what }
    }
  }

  private checkAction(server: ServerId, action: NodeAction): Finding | undefined {
    if (action.type === 'acknowledge' || action.type === 'refuse') return this.decide(server, action)
    if (action.type === 'result') return this.endRead(server, action.id, action.count)
    if (action.type === 'lead') return this.lead(server, action.term)
    const value = deliveredBy(action).find((each) => this.outcomes.get(each)?.type === 'refuse')
    if (value === undefined) return undefined
    const what = `Server ${server} delivers ${value}, which server ${this.outcomes.get(value)?.server ?? ''} has refused.`
    return { clause: 'CLIENT-REFUSAL', what }
  }

  private decide(server: ServerId, { type, value }: ProposalResponse): Finding | undefined {
    const what = `Server ${server} ${type}s ${quote(value)}`
    if (this.values.numberOf(value) === 0)
      return invalid(`${what}, which was never submitted. Report only submitted values`)
    const earlier = this.outcomes.get(value)
    if (earlier?.type === type) return undefined
    if (earlier !== undefined)
      return invalid(`${what}, which server ${earlier.server} has ${earlier.type}d. Report only one outcome per value`)
    this.outcomes.set(value, { server, type })
    this.checked.add(type === 'refuse' ? 'CLIENT-REFUSAL' : 'CLIENT-ACK')
    if (type === 'acknowledge') this.learn({ server, value, source: 'acknowledgement' })
    else if (this.values.positionOf(value) !== undefined)
      return { clause: 'CLIENT-REFUSAL', what: `${what}, which a server has already delivered.` }
    return undefined
  }

  private learn(known: Known): void {
    this.known.push(known)
    this.undelivered.add(known.value)
  }

  private endRead(server: ServerId, id: number, count: number): Finding | undefined {
    const read = this.reads.get(id)
    if (read?.server !== server)
      return invalid(
        `Server ${server} reports a result for read ${id}, which is not pending there. Answer each read once`,
      )
    this.reads.delete(id)
    const what = `Server ${server} returns ${pluralize(count, 'value')} for read ${id}`
    const { delivery } = this.values.counts()
    if (count > delivery)
      return { clause: 'CLIENT-READ', what: `${what}, but no server has delivered more than ${delivery}.` }
    // A read that nothing precedes cannot be stale.
    if (read.known > 0) this.checked.add('CLIENT-READ')
    const isMissed = (value: string): boolean => (this.values.positionOf(value) ?? Infinity) > count
    const isStale = read.required > count || read.undelivered.some(isMissed)
    const missed = isStale ? this.known.slice(0, read.known).find(({ value }) => isMissed(value)) : undefined
    if (missed !== undefined) {
      const verb = missed.source === 'read' ? 'returned' : 'acknowledged'
      const why = `which server ${missed.server} had ${verb} before that read began`
      return { clause: 'CLIENT-READ', what: `${what}, and so misses ${missed.value}, ${why}.` }
    }
    const value = this.values.at(count)
    if (value !== undefined && count > this.requiredCount()) this.learn({ server, value, source: 'read' })
    return undefined
  }

  private lead(server: ServerId, term: number): Finding | undefined {
    this.checked.add('UNIQUE-LEADER')
    const first = this.leaders.getOrInsert(term, server)
    if (first === server) return undefined
    return { clause: 'UNIQUE-LEADER', what: `Server ${server} leads term ${term}, which server ${first} has led.` }
  }
}

/** Such a report is probably a mistake of the adapter, so it ends the search without a verdict on the library. */
const invalid = (what: string): Finding => ({ clause: 'UNKNOWN', what })
