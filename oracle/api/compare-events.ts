/**
 * Compares watch events. The replies on a connection divide its events into intervals. An event must arrive after the
 * reply that sets its watch, and no later than in the expected interval. A missing or extra event therefore does not
 * affect the comparison of the others.
 */
import { isAnyone, permission } from '../../src/service/acl.js'
import { watchedParentOf } from '../../src/service/path.js'
import type { Request } from '../../src/service/request.js'
import { addWatchMode } from '../../src/service/watcher-type.js'
import type { Finding, Findings } from './finding.js'
import type { ScenarioStep } from './scenario.js'
import { operationsOf, pairsOf } from './scenario.js'
import type { Transcript } from './transcript.js'
import { replyTo } from './transcript.js'

interface Event {
  readonly on: number
  readonly type: string
  readonly path: string
  /** The number of earlier replies on the connection. */
  readonly interval: number
  /** The index of its step, or for a received event the last step that was sent. */
  readonly step: number
}

interface ExpectedEvent extends Event {
  /** The index of the step that triggers it. */
  readonly cause: number
  /** The interval after the reply that set its watch. A client drops an earlier event. */
  readonly firstInterval: number
  /** The interval before the first reply that can show the change. */
  readonly lastInterval: number
}

export const compareEvents = (transcript: Transcript): Findings => {
  const { steps } = transcript.scenario
  const [possible, received] = [expectedEvents(steps), receivedEvents(transcript)]
  // The deletion of a session's ephemeral nodes may or may not fire the watches of that session.
  const optional = possible.filter(({ on, cause }) => steps[cause]?.on === on && opAt(steps, cause) === 'closeSession')
  const expected = possible.filter((event) => !optional.includes(event))
  const partners = match(expected, received, LIKENESSES)
  const unexpected = withoutPartners(received, partners)
  const extra = withoutPartners(unexpected, match(optional, unexpected, [followsCause]))
  const isRedundant = (event: ExpectedEvent): boolean =>
    event.type === 'NodeDeleted' &&
    opAt(steps, event.cause).startsWith('setWatches') &&
    partners.keys().some((other) => isSame(other, event) && other.cause === event.cause)
  return [
    ...expected.flatMap((event) =>
      !partners.has(event) && isRedundant(event)
        ? [describeDeletions(event, 'one')]
        : compareEvent(transcript, event, partners.get(event)),
    ),
    ...extra.map((event) => describeExtra(steps, event, received)),
    ...compareOrder(steps, expected, (event) => {
      const partner = partners.get(event)
      // A late or wrong event has its own finding.
      return partner !== undefined && isOnTime(event, partner) ? received.indexOf(partner) : -1
    }),
  ]
}

const SHOWS_NO_STATE: readonly string[] = ['auth', 'whoAmI', 'ping']

const countBefore = (steps: readonly ScenarioStep[], end: number, kind: ScenarioStep['kind'], on: number): number =>
  steps.slice(0, end).filter((step) => step.kind === kind && step.on === on).length

const canFire = (kind: string, type: string): boolean =>
  (kind.includes('child') && /Children|Deleted/.test(type)) ||
  kind.includes('persistent') ||
  (/data|exists|recursive/.test(kind) && type !== 'NodeChildrenChanged')

const opAt = (steps: readonly ScenarioStep[], index: number): string => {
  const step = steps[index]
  return step?.kind === 'send' ? step.request.op : ''
}

const expectedEvents = (steps: readonly ScenarioStep[]): readonly ExpectedEvent[] =>
  steps.flatMap((each, step) => {
    if (each.kind !== 'event') return []
    const event = { ...each, interval: countBefore(steps, step, 'reply', each.on), step }
    const cause = each.cause ?? triggerOf(steps, event)
    const watch = watchesFor(steps, { ...event, step: cause - 1 }).findLast(({ kind }) => canFire(kind, each.type))
    const later = steps
      .flatMap((other) => (other.kind === 'send' && other.on === each.on ? [other.request.op] : []))
      .slice(event.interval)
    const lastInterval = event.interval + [...later, ''].findIndex((op) => !SHOWS_NO_STATE.includes(op))
    return [{ ...event, cause, firstInterval: watch?.interval ?? 0, lastInterval }]
  })

const receivedEvents = ({ entries }: Transcript): readonly Event[] => {
  const replies = new Map<number, number>()
  const events: Event[] = []
  let step = 0
  for (const entry of entries) {
    const interval = replies.get(entry.on) ?? 0
    if (entry.kind === 'Sent') step = entry.step
    else if (entry.kind === 'Reply') replies.set(entry.on, interval + 1)
    else if (entry.kind === 'Event') events.push({ ...entry, interval, step })
  }
  return events
}

const isSame = (a: Event, b: Event): boolean => a.on === b.on && a.type === b.type && a.path === b.path

type Likeness = (expected: ExpectedEvent, received: Event) => boolean

const followsCause: Likeness = (a, b) => isSame(a, b) && b.step >= a.cause
const isAhead: Likeness = (a, b) => followsCause(a, b) && b.interval < a.interval
const isOnTime: Likeness = (a, b) =>
  (isSame(a, b) && a.interval <= b.interval && b.interval <= a.lastInterval) ||
  (isAhead(a, b) && b.interval >= a.firstInterval)
const isSimilar: Likeness = (a, b) => a.on === b.on && (a.type === b.type || a.path === b.path)

/** The ways in which a received event can stand for an expected one, from the closest to the loosest. */
const LIKENESSES: readonly Likeness[] = [
  isOnTime,
  isAhead,
  (a, b) => isSame(a, b) && a.interval < b.interval,
  (a, b) => isSimilar(a, b) && a.interval === b.interval,
  (a, b) => isSimilar(a, b) && a.interval + 1 === b.interval,
]

/** The received event that stands for each expected one. */
type Partners = ReadonlyMap<ExpectedEvent, Event>

const withoutPartners = (received: readonly Event[], partners: Partners): readonly Event[] =>
  received.filter((event) => ![...partners.values()].includes(event))

const match = (expected: readonly ExpectedEvent[], received: readonly Event[], ways: readonly Likeness[]): Partners => {
  const partners = new Map<ExpectedEvent, Event>()
  const unmatched = new Set(received)
  for (const isAlike of ways) {
    for (const event of expected.filter((each) => !partners.has(each))) {
      const partner = [...unmatched].find((each) => isAlike(event, each))
      if (partner === undefined) continue
      partners.set(event, partner)
      unmatched.delete(partner)
    }
  }
  return partners
}

const show = ({ type, path }: Event): string => `${type} ${path}`

const compareEvent = (transcript: Transcript, expected: ExpectedEvent, received: Event | undefined): Findings => {
  if (received !== undefined && isOnTime(expected, received)) return []
  const { steps } = transcript.scenario
  const { step, type } = expected
  const watches = watchesFor(steps, { ...expected, step: expected.cause })
  const { family, kind } = watches.findLast((watch) => watch.family === 'addWatch') ?? watches.at(-1) ?? NO_WATCH
  const what = `watch event: expected ${show(expected)}, got ${received === undefined ? 'nothing' : show(received)}`
  const op = opAt(steps, expected.cause)
  const cause = op === 'multi' || op === 'closeSession' ? [op] : []
  if (received === undefined)
    return [{ topic: 'event.missing', tags: [kind, type, ...cause], step, what, symptom: family }]
  if (!isSame(received, expected)) {
    const topic = received.type === type ? 'event.wrong-path' : 'event.wrong-type'
    return [{ topic, tags: [type, ...cause, ...watches.flatMap((watch) => [watch.family, watch.kind])], step, what }]
  }
  if (!isAhead(expected, received)) return [describeLate(transcript, expected, received, op)]
  const rule = 'A watch event follows the reply that sets the watch, because clients register the watcher only then.'
  return [
    { topic: 'watches.early', step, what: `${show(expected)} arrived before the reply that sets its watch`, rule },
  ]
}

const describeDeletions = (event: Event, count: 'one' | 'two'): Finding => ({
  topic: 'event.deletions-per-watch',
  step: event.step,
  what: `a data and a child watch together got ${count} ${show(event)}`,
  rule: 'ZooKeeper sends one NodeDeleted for both watches, but two if the client has missed the deletion.',
})

/** `op` is the operation that triggered the event. */
const describeLate = (transcript: Transcript, expected: ExpectedEvent, received: Event, op: string): Finding => {
  const { step } = expected
  if (op.startsWith('setWatches') && received.interval === expected.interval + 1) {
    const rule = 'The missed events precede the reply to setWatches, so that a second disconnect cannot lose them.'
    const hasNoZxid = (replyTo(transcript, expected.cause)?.zxid ?? 0n) <= 0n
    const topic = hasNoZxid ? 'event.after-setWatches-without-zxid' : 'event.after-setWatches'
    return { topic, step, what: `${show(expected)} arrived after the reply to ${op}`, rule }
  }
  return {
    topic: 'watches.late',
    step,
    what: `${show(expected)} arrived after the reply that shows the change`,
    rule: 'A watch event arrives before any reply that shows the change.',
    clauses: ['SESS-6'],
  }
}

const describeExtra = (steps: readonly ScenarioStep[], event: Event, received: readonly Event[]): Finding => {
  const watches = watchesFor(steps, event)
  const { family, kind, since } = watches.at(-1) ?? NO_WATCH
  const earlier = received
    .slice(0, received.indexOf(event))
    .filter(({ on, path }) => on === event.on && path === event.path)
  const isRepeated = earlier.some((each) => isSame(each, event) && each.interval === event.interval)
  // The last of the earlier events is the first copy, which has used up the watches.
  const isLive = (pattern: RegExp): boolean =>
    watches.some(
      ({ kind, interval }) =>
        pattern.test(kind) &&
        !earlier.slice(0, -1).some((each) => each.interval >= interval && canFire(kind, each.type)),
    )
  if (isRepeated && event.type === 'NodeDeleted' && isLive(/child/) && isLive(/data|exists/))
    return describeDeletions(event, 'two')
  const hasFired = (family === 'watches' || family === 'setWatches') && earlier.some(({ step }) => step >= since)
  // The reply to a request in flight may show that the request wrongly succeeded, which would explain the event.
  const step = [...pairsOf(steps)].find(([, request]) => request === event.step)?.[0] ?? event.step
  if (isRepeated || hasFired) {
    const rule = 'A one-time watch fires once, and a connection receives one event per change and path.'
    return {
      topic: 'event.fires-twice',
      symptom: family,
      step,
      what: `a ${kind} watch fired again with ${show(event)}`,
      rule,
    }
  }
  const what = `watch event: expected nothing, got ${show(event)}`
  // A server that ignores ACLs also sends this event.
  if (isUnreadable(steps, event.path))
    return { topic: 'err.NOAUTH', tags: ['event'], symptom: 'OK', subject: 'a watch event', step, what, isFinal: true }
  // The event has used up the watch, so the watch's proper event will be missing.
  return { topic: 'event.extra', symptom: family, tags: [kind, event.type], step, what, isFinal: true }
}

const isUnreadable = (steps: readonly ScenarioStep[], path: string): boolean =>
  steps.some((each) => {
    if (each.kind !== 'send' || !('flags' in each.request) || each.request.path !== path) return false
    return (
      each.request.acl?.some(({ id, permissions }) => isAnyone(id) && (permissions & permission.READ) !== 0) !== true
    )
  })

/** ZooKeeper orders the events of different changes. Within a multi, only the events of one path have an order. */
const compareOrder = (
  steps: readonly ScenarioStep[],
  expected: readonly ExpectedEvent[],
  positionOf: (event: ExpectedEvent) => number,
): Findings =>
  expected.flatMap((event, index) => {
    const overtaken = expected
      .slice(0, index)
      .filter((each) => each.on === event.on && positionOf(event) >= 0 && positionOf(each) > positionOf(event))
      .find((each) => each.cause !== event.cause || (each.path === event.path && opAt(steps, each.cause) === 'multi'))
    if (overtaken === undefined) return []
    const what = `${show(event)} arrived before ${show(overtaken)}`
    return [
      { topic: 'watches.order', step: event.step, what, rule: 'Watch events arrive in the order of the changes.' },
    ]
  })

/** Returns the index of the last request before an event that can have caused it. */
const triggerOf = (steps: readonly ScenarioStep[], { step, path }: Event): number =>
  steps.slice(0, step).findLastIndex((each) => {
    if (each.kind !== 'send') return each.kind === 'expiry'
    if (each.request.op === 'closeSession' || 'relativeZxid' in each.request) return true
    return operationsOf(each.request).some(
      (write) => ('flags' in write || 'version' in write) && [write.path, watchedParentOf(write.path)].includes(path),
    )
  })

interface Watch {
  /** The feature that the watch belongs to. */
  readonly family: 'watches' | 'addWatch' | 'setWatches' | 'setWatches2' | 'removeWatches'
  readonly kind: string
}

const NO_WATCH = { family: 'watches', kind: 'unwatched', since: Infinity } as const

/** Returns the watches that the connection has set or removed for the path of an event, with the index of each step. */
const watchesFor = (
  steps: readonly ScenarioStep[],
  { on, step, path }: Event,
): readonly (Watch & { readonly since: number; readonly interval: number })[] =>
  steps.slice(0, step + 1).flatMap((each, since) => {
    const watch = each.kind === 'send' && each.on === on ? watchOf(each.request, path) : undefined
    return watch === undefined ? [] : [{ ...watch, since, interval: countBefore(steps, since + 1, 'send', on) }]
  })

const watchOf = (request: Request, path: string): Watch | undefined => {
  const isBelow = (parent: string): boolean => path === parent || path.startsWith(`${parent}/`)
  if (request.op === 'addWatch' && isBelow(request.path))
    return { family: 'addWatch', kind: request.mode === addWatchMode.recursive ? 'recursive' : 'persistent' }
  if (request.op === 'removeWatches' && isBelow(request.path)) return { family: 'removeWatches', kind: 'removed' }
  if (request.op === 'setWatches2') {
    if (request.recursiveWatches.some(isBelow)) return { family: 'setWatches2', kind: 'restored-recursive' }
    if (request.persistentWatches.includes(path)) return { family: 'setWatches2', kind: 'restored-persistent' }
  }
  if ('relativeZxid' in request) {
    const lists = { data: request.dataWatches, exists: request.existWatches, child: request.childWatches }
    const kinds = Object.entries(lists).flatMap(([kind, paths]) => (paths.includes(path) ? [kind] : []))
    return kinds.length === 0 ? undefined : { family: 'setWatches', kind: `restored-${kinds.join('-')}` }
  }
  if (!('watch' in request) || !request.watch || request.path !== path) return undefined
  return { family: 'watches', kind: request.op.startsWith('getChildren') ? 'child' : 'data' }
}
