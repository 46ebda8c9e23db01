/**
 * Finds the causes of the violations in the history of one round.
 *
 * The history checker stops at its first violation. The diagnosis therefore checks *views* of the history, which hide
 * stat fields, watches or syncs. The part whose presence makes a view fail names the cause.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import { checkParsedHistory } from '../history/checker.js'
import type { HistoryEvent, ViolationEvent, ViolationKind } from '../history/event.js'
import { createParsedHistory, readText } from '../history/reader.js'
import type { Verdict, Violation } from '../verdict.js'
import { inconclusive } from '../verdict.js'
import type { Omissions } from './omissions.js'
import { STAT_FIELDS, withoutParts } from './omissions.js'
import type { Difference } from './result.js'
import type { Condition } from './round-plans.js'
import { showConditions } from './round-plans.js'
import type { SurplusEvent } from './surplus-events.js'
import { findSurplusEvents } from './surplus-events.js'

export interface Cause {
  readonly difference: Difference
  /** What was wrong, and in which kind of round. Absent if a single message shows the violation. */
  readonly scope?: { readonly part: Part | 'results'; readonly conditions: readonly Condition[] }
}

export interface Diagnosis {
  readonly causes: readonly Cause[]
  /** The reasons why the check is inconclusive. */
  readonly reasons: readonly string[]
  /** The parts of the history that the checker accepted without a check, one sentence each. */
  readonly gaps: readonly string[]
}

/** A part of a history that a view can hide. */
type Part = (typeof PARTS)[number]
const PARTS = ['watches', 'sync', ...STAT_FIELDS] as const

/** The limit of one search. A round needs about one move per request, and an interrupt waits for the search. */
const MAX_MOVES = 100_000

const PROTOCOL_RULES: Readonly<Record<ViolationKind, string>> = {
  'reordered-reply': 'A server replies to the requests of a connection in order.',
  'unexpected-reply': 'A server sends one reply per request.',
  'missing-reply': 'A server replies to a request or closes the connection.',
  'unexpected-error': 'A valid request fails only because of the state of the tree, the session or the connection.',
  'replaced-session': 'A session keeps its id, and no other session has that id.',
  'early-expiry': 'A session does not expire before its timeout.',
  'malformed-message': 'Every message follows the wire format.',
  crash: 'A server keeps running, whatever its clients send.',
  unavailable: 'The service becomes available again after a failure.',
}

const ruleOf = (part: Part | 'results'): string => {
  if (part === 'results') return 'One order of all writes explains every response, and no session goes back in it.'
  if (part === 'watches') return 'A watch fires once, for the next change, before its client can read that change.'
  if (part === 'sync') return 'A read after a sync sees every write that was acknowledged before the sync.'
  return `The ${part} of a node follows from the writes to the node and its children.`
}

/** Checks the history of a round as `zab check history` does, apart from the omitted checks. */
export const diagnose = (
  source: string,
  events: readonly HistoryEvent[],
  conditions: readonly Condition[],
  omissions: Omissions,
): Diagnosis => {
  const surplus = findSurplusEvents(events)
  const direct = [
    ...statedViolations(source, events),
    ...(omissions.has('surplus watch events') ? [] : surplus.slice(0, 1).map((one) => surplusViolation(source, one))),
  ].map((difference) => ({ difference }))
  const reported = new Set<HistoryEvent>([
    ...events.filter(({ event }) => event === 'violation'),
    ...surplus.map(({ event }) => event),
  ])
  const checkParts = (parts: readonly Part[]): Verdict => {
    const view = viewOf(events, parts)
    return check(source, events, (event) => (reported.has(event) ? undefined : view(event)))
  }
  const parts = PARTS.filter((part) => !omissions.has(part === 'watches' ? 'missing and late watch events' : part))
  const whole = checkParts(parts)
  if (whole.kind !== 'Violation') {
    const reasons = whole.kind === 'Inconclusive' ? whole.reasons : []
    return { causes: direct, reasons, gaps: whole.coverage.notChecked ?? [] }
  }
  const causesIn = (part: Part | 'results', verdict: Verdict): readonly Cause[] =>
    verdict.kind === 'Violation' ? [causeOf(part, conditions, verdict)] : []
  // Wrong results make stats and watch events wrong too, so they are the only cause to report.
  const results = causesIn('results', checkParts([]))
  const found = results.length > 0 ? results : parts.flatMap((part) => causesIn(part, checkParts([part])))
  return { causes: [...direct, ...(found.length > 0 ? found : causesIn('results', whole))], reasons: [], gaps: [] }
}

/**
 * Returns whether the first cause probably explains the second: it concerns the same part or the results, and its round
 * has only conditions that the other round has too. A bug recurs in every round that has its conditions.
 */
export const explains = ({ scope }: Cause, { scope: other }: Cause): boolean =>
  scope !== undefined &&
  other !== undefined &&
  (scope.part === 'results' || scope.part === other.part) &&
  scope.conditions.every((condition) => other.conditions.includes(condition))

const causeOf = (part: Part | 'results', conditions: readonly Condition[], violation: Violation): Cause => {
  const name = STAT_FIELDS.some((field) => field === part) ? `stat.${part}` : part
  // The kind of round that first shows a bug depends on the seed, so it is no part of the id.
  const what = `${violation.what} Kind of round: ${showConditions(conditions)}.`
  const difference = differenceOf(name, ruleOf(part), { ...violation, what })
  return { difference, scope: { part, conditions } }
}

/** Returns a difference for the first violation of each kind that the recorder stated. */
const statedViolations = (source: string, events: readonly HistoryEvent[]): readonly Difference[] => {
  const stated = events.filter((event) => event.event === 'violation')
  // The text of an unexpected error ends with the name of the error.
  const nameOf = ({ kind, text }: ViolationEvent): string =>
    kind === 'unexpected-error' ? `${kind}/${text.slice(text.lastIndexOf(' ') + 1)}` : kind
  return [...Map.groupBy(stated, nameOf)].flatMap(([name, [first]]) => {
    const verdict = check(source, events, (event) =>
      event.event !== 'violation' || event === first ? event : undefined,
    )
    return first && verdict.kind === 'Violation' ? [differenceOf(name, PROTOCOL_RULES[first.kind], verdict)] : []
  })
}

const surplusViolation = (source: string, { event, evidence }: SurplusEvent): Difference =>
  differenceOf(
    'surplus-watch-event',
    'A session gets one event per change, and only while it has a watch on the node.',
    {
      what: `The server sent ${event.type}, but the session had no watch left on the node.`,
      clauses: ['SESS-6'],
      evidence: evidence.map(([position, text]) => ({ place: { source, unit: 'line', position }, text })),
    },
  )

const differenceOf = (
  name: string,
  rule: string,
  { what, clauses, evidence }: Pick<Violation, 'what' | 'clauses' | 'evidence'>,
): Difference => ({ id: `clients/${name}`, kind: 'Violation', what, rule, clauses, evidence, scenarios: [] })

// --- views

/** Returns the event as the checker should see it, or undefined to hide it. */
type View = (event: HistoryEvent) => HistoryEvent | undefined

/** Returns the view that shows the requests, their results, and these parts. */
const viewOf = (events: readonly HistoryEvent[], parts: readonly Part[]): View => {
  const hiddenFields = STAT_FIELDS.filter((field) => !parts.includes(field))
  const syncs = events.flatMap((event) => (event.event === 'invoke' && event.operation.op === 'sync' ? [event] : []))
  const hiddenRequests = new Set(parts.includes('sync') ? [] : syncs.map(({ session, xid }) => `${session}/${xid}`))
  const hasWatches = parts.includes('watches')
  return (event) => {
    if (event.event === 'watch' && !hasWatches) return undefined
    if (event.event === 'history' && !hasWatches) return { ...event, records: ['connections'] }
    if ('xid' in event && hiddenRequests.has(`${event.session}/${event.xid}`)) return undefined
    return withoutParts(hiddenFields, event)
  }
}

/** Checks a view. The events pass through the file format and keep their line numbers, as in the saved history. */
const check = (source: string, events: readonly HistoryEvent[], view: View): Verdict => {
  const history = createParsedHistory()
  for (const [index, event] of events.map(view).entries()) {
    const read = event && readText(history, index + 1, JSON.stringify(event))
    if (read !== undefined && isLeft(read)) return inconclusive(`${source}:${index + 1}: ${read.left}`)
  }
  return checkParsedHistory(source, history, MAX_MOVES)
}
