/**
 * Checks the traces of all servers in one ensemble.
 * A trace's level says what it records: L1 has applied transactions, L2 adds messages, and L3 adds disk writes.
 * The six delivery properties are checked at every level, to the end of the traces. The protocol checker handles L2 and
 * L3, and may stop earlier.
 */
import type { Level, TracedEntry, TraceEvent, TraceHeader } from '../../src/wire/trace/line.js'
import { levels } from '../../src/wire/trace/line.js'
import { hasTooManyVoters, TOO_MANY } from '../protocol/members.js'
import type { ProtocolChecker, ProtocolOptions } from '../protocol/checker.js'
import { createProtocolChecker } from '../protocol/checker.js'
import type { Place, Verdict, Violation } from '../verdict.js'
import { all, inconclusive, showPlace, unchecked, unconfirmed } from '../verdict.js'
import { eventDetailOf } from './convert.js'
import { TracedDeliveries } from './deliveries.js'
import { TraceGaps } from './gaps.js'
import { membersOf } from './members.js'
import type { TraceSource } from './merge.js'
import { mergeTraces } from './merge.js'
import type { Variant } from './variants.js'
import { VARIANTS, Variants } from './variants.js'

/**
 * Merges the traces and returns the verdict. A violation stays unconfirmed if missing events or another variant of ZAB
 * could explain it. Rejects if a trace is unreadable, unless the lines before that point show a violation.
 */
export const checkTraces = async (sources: readonly TraceSource[]): Promise<Verdict> => {
  const check = new TraceCheck()
  try {
    for await (const { source, line, event } of mergeTraces(sources, (header) => check.addHeader(header)))
      check.add({ source, unit: 'line', position: line }, event)
  } catch (error) {
    const verdict = check.end('interrupted')
    if (verdict.kind === 'Violation') return verdict
    throw error
  }
  return check.end('complete')
}

/** The state of a check of merged traces. */
class TraceCheck {
  /** Keyed by content, so that identical headers count once. */
  private readonly headers = new Map<string, TraceHeader>()
  private readonly counts = new Map<string, number>()
  private readonly gaps = new TraceGaps()
  private readonly deliveries = new TracedDeliveries()
  private readonly variants = new Variants()
  private eventsAboveLevel = 0
  private protocolChecker: ProtocolChecker | undefined
  /** The protocol checker stops at its first violation, or with the reason why it cannot continue. */
  private stop: Violation | string | undefined

  addHeader(header: TraceHeader): void {
    this.headers.set(JSON.stringify(header), header)
  }

  add(place: Place, event: TraceEvent): void {
    this.counts.set(event.event, (this.counts.get(event.event) ?? 0) + 1)
    this.gaps.add(place.source, event)
    this.deliveries.add(place, event)
    this.variants.add(event)
    this.stop ??= this.checkProtocol(place, event)
  }

  /** Passes an event of an L2 or L3 trace to the protocol checker. Returns a value if that checker must stop. */
  private checkProtocol(place: Place, event: TraceEvent): Violation | string | undefined {
    const [header, ...others] = this.headers.values()
    if (header === undefined) return `${showPlace(place)}: a trace must start with a header that lists the voters`
    if (others.length > 0) return 'the trace headers have different members or levels'
    const isAboveLevel = levels.indexOf(levelOf(event)) > levels.indexOf(header.level)
    if (isAboveLevel) this.eventsAboveLevel += 1
    if (isAboveLevel || header.level === 'L1') return undefined
    const unsupported = whyUnsupported(header, event)
    if (unsupported !== undefined) return `${showPlace(place)}: ${unsupported}`
    this.protocolChecker ??= createProtocolChecker(settingOf(header))
    const detail = eventDetailOf(this.variants.translate(event))
    const violation = detail && this.protocolChecker.add({ place, detail })
    if (violation === undefined) return undefined
    this.gaps.addViolation(event, violation)
    this.variants.addViolation(event, violation, header.voters.length)
    return violation
  }

  /** Combines the verdicts. A protocol violation comes first, because it is closer to the cause. */
  end(reading: 'complete' | 'interrupted'): Verdict {
    if (this.counts.size === 0) return inconclusive('the traces contain no events, so there is nothing to check')
    const absent = this.gaps.absentTraces([...this.headers.values()].flatMap((header) => header.voters))
    const protocol = this.protocolVerdict()
    const deliveries = this.deliveries.end(reading === 'complete' && absent.length === 0)
    const skipped = this.eventsAboveLevel === 0 ? [] : [`${this.eventsAboveLevel} events above the level in the header`]
    const missing = [...[...absent, ...this.gaps.splitTraces()].map(inconclusive), unchecked(skipped)]
    // A complete protocol check covers the parts that the delivery check lists as unchecked.
    if (protocol?.kind === 'Consistent' && deliveries.kind !== 'Violation')
      return all([
        protocol,
        { kind: 'Consistent', coverage: { grain: deliveries.coverage.grain, counts: new Map() } },
        ...missing,
      ])
    const observed: Verdict = { kind: 'Consistent', coverage: { grain: [], counts: this.counts } }
    return all([protocol ?? observed, deliveries, ...missing])
  }

  /** Returns the verdict on the messages and disk writes, or undefined at level L1. */
  private protocolVerdict(): Verdict | undefined {
    if (typeof this.stop === 'string') return inconclusive(this.stop)
    const verdict = this.protocolChecker?.end()
    if (verdict === undefined) return undefined
    if (verdict.kind !== 'Violation')
      return all([verdict, ...this.variants.translated().map(describeVariant).map(inconclusive)])
    const doubts = [...this.variants.end().map(describeVariant), ...this.gaps.reasons()]
    return doubts.length === 0 ? verdict : unconfirmed(verdict, doubts)
  }
}

const levelOf = ({ event }: TraceEvent): Level => {
  if (['send', 'receive', 'notify'].includes(event)) return 'L2'
  return ['acceptedEpoch', 'currentEpoch', 'append', 'truncate', 'snapshot'].includes(event) ? 'L3' : 'L1'
}

const describeVariant = (variant: Variant): string =>
  `not ZooKeeper's variant of ZAB: ${VARIANTS[variant]}. Trace at level L1 for a conclusive verdict`

/** Returns the reason why the protocol checker cannot handle the ensemble's members at this event, if there is one. */
const whyUnsupported = (header: TraceHeader, event: TraceEvent): string | undefined => {
  const reconfiguration = reconfigurationIn(event)
  const memberships = typeof reconfiguration === 'object' ? [header, reconfiguration] : [header]
  if (memberships.some(hasTooManyVoters)) return TOO_MANY
  if (header.level === 'L2' && memberships.some(({ voters }) => voters.length === 1))
    return 'a single voter commits without sending messages. Trace at level L3.'
  if (reconfiguration === true)
    return 'a reconfiguration does not list the new voters, so later events cannot be checked'
  return undefined
}

const settingOf = (header: TraceHeader): ProtocolOptions => ({
  ...membersOf(header),
  records: { storage: header.level === 'L3', deliveries: true, receipts: true },
})

/** Returns the new members of a reconfiguration, `true` if the trace omits them, or undefined for any other event. */
const reconfigurationIn = (event: TraceEvent): TracedEntry['reconfiguration'] => {
  if ('reconfiguration' in event) return event.reconfiguration
  return 'message' in event && 'reconfiguration' in event.message ? event.message.reconfiguration : undefined
}
