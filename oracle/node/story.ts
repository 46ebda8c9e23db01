/** Selects the few steps of a run that explain its violation. The simulator cannot read messages, so this is a heuristic. */
import type { ServerId } from '../../src/core/configuration.js'
import type { Entry, StepEntry } from './ensemble.js'
import { valuesIn } from './properties.js'
import { deliveredBy, recordsIn } from './protocol.js'
import { isIdle, shapeOf } from './trace.js'

export const MAX_STORY_STEPS = 20
/** The limit for each kind of supporting step, so that one kind cannot displace the others. */
const MAX_PER_KIND = 3

type Entries = readonly Entry[]

/**
 * Returns the last step, the fate of the values that the violation names, the messages that led there, and the latest
 * faults. A violation without values, such as a stall, gets what its servers did last instead.
 * @param headline the first line of the violation
 */
export const storyOf = (entries: Entries, headline: string): ReadonlySet<Entry> => {
  const allSteps = entries.filter((entry) => entry.kind === 'step')
  const steps = allSteps.filter((step) => !isIdle(step))
  const values = [...new Set(valuesIn(headline))]
  const servers = serversIn(headline)
  const crashes = entries.filter((entry) => entry.kind === 'crash').toReversed()
  const faults = entries.filter((entry, index) => entry.kind === 'note' && !isStart(entries[index + 1])).toReversed()
  const withRestart = (crash: (typeof crashes)[number]): Entries => [
    crash,
    ...entries
      .slice(entries.indexOf(crash))
      .filter((entry) => isStart(entry) && entry.server === crash.server)
      .slice(0, 1),
  ]
  const last = entries.slice(-1)
  const ofServers = steps.filter(({ server }) => servers.includes(server))
  const claims = claimsIn(headline, allSteps)
  const ranking =
    values.length === 0
      ? [
          last,
          claims.flatMap((claim) => [claim, ...causesOf(claim, entries, MAX_PER_KIND + 1)]),
          crashes.slice(0, 2).flatMap(withRestart),
          faults.slice(0, MAX_PER_KIND),
          lastPerServer(ofServers.filter(delivers)),
          ofServers.filter(writes).slice(-MAX_PER_KIND),
          latestPerShape(steps),
        ]
      : [
          last,
          values.flatMap((value) => turningPointsOf(value, steps)),
          claims,
          crashes.filter(({ lost }) => values.some((value) => mentions(lost, value))).flatMap(withRestart),
          last.flatMap((entry) => causesOf(entry, entries)),
          values.flatMap((value) => copiesOf(value, steps)),
          crashes.slice(0, 2).flatMap(withRestart),
          // These writes usually show how the last value's leader was elected.
          lastPerServer(beforeLatestOrigin(values, steps).filter(writes)),
          values.flatMap((value) => firstDeliveryOf(value, steps).flatMap((step) => causesOf(step, entries))),
          faults.slice(0, MAX_PER_KIND),
          crashes.flatMap(withRestart),
          steps.filter(writes).toReversed(),
        ]
  return new Set([...new Set(ranking.flat())].slice(0, MAX_STORY_STEPS))
}

/** Returns the ids in texts such as `Server 2` or `servers 1, 2 and 3`. */
const serversIn = (text: string): readonly ServerId[] =>
  Array.from(text.matchAll(/(?:servers? |\d, |\d and )(?=(\d))/gi), ([, id]) => Number(id))

const isStart = (entry: Entry | undefined): entry is StepEntry => entry?.kind === 'step' && entry.event.type === 'start'
const writes = ({ actions }: StepEntry): boolean => recordsIn(actions).length > 0
const delivers = ({ actions }: StepEntry): boolean => actions.flatMap(deliveredBy).length > 0
const mentions = (json: unknown, value: string): boolean => valuesIn(JSON.stringify(json)).includes(value)

const lastPerServer = (steps: readonly StepEntry[]): Entries => [
  ...new Map(steps.map((step) => [step.server, step])).values(),
]

/** Returns one step of each shape, the latest first. In a stall, these are the steps that repeat. */
const latestPerShape = (steps: readonly StepEntry[]): Entries => {
  const latest = new Set(new Map(steps.map((step) => [shapeOf(JSON.stringify(step)), step])).values())
  return steps.filter((step) => latest.has(step)).toReversed()
}

/** Returns the position of the first step that acts on the value, or -1. */
const originOf = (value: string, steps: readonly StepEntry[]): number =>
  steps.findIndex(
    ({ event, actions }) =>
      mentions(actions, value) || (mentions(event, value) && actions.some(({ type }) => type === 'write')),
  )

const beforeLatestOrigin = (values: readonly string[], steps: readonly StepEntry[]): readonly StepEntry[] =>
  steps.slice(0, Math.max(0, ...values.map((value) => originOf(value, steps))))

const firstDeliveryOf = (value: string, steps: readonly StepEntry[]): Entries =>
  steps.filter(({ actions }) => actions.flatMap(deliveredBy).includes(value)).slice(0, 1)

/** Returns the step that begins the read in the headline, or those in which servers first lead the term in it. */
const claimsIn = (headline: string, steps: readonly StepEntry[]): Entries => {
  const [read, term] = [/read (\d+)/, /term (\d+)/].map((pattern) => Number(pattern.exec(headline)?.[1]))
  const isNamed = ({ event, actions }: StepEntry): boolean =>
    (event.type === 'read' && event.id === read) ||
    actions.some((action) => action.type === 'lead' && action.term === term)
  return lastPerServer(steps.filter(isNamed).toReversed())
}

/** Returns the value's origin, its broadcasts, its outcome for the client and its first delivery. */
const turningPointsOf = (value: string, steps: readonly StepEntry[]): Entries => [
  ...steps.slice(originOf(value, steps)).slice(0, 1),
  ...steps.filter(({ actions }) =>
    actions.some((action) => action.type !== 'deliver' && 'value' in action && action.value === value),
  ),
  ...firstDeliveryOf(value, steps),
]

/** Returns the step in which each server first writes the value. */
const copiesOf = (value: string, steps: readonly StepEntry[]): Entries =>
  lastPerServer(steps.filter(({ actions }) => mentions(recordsIn(actions), value)).toReversed())

/** Follows an entry back through the messages and writes that have caused it. */
const causesOf = (entry: Entry, entries: Entries, count = MAX_PER_KIND): Entries => {
  const cause =
    count > 0 && entry.kind === 'step' ? causeOf(entry, entries.slice(0, entries.indexOf(entry))) : undefined
  return cause === undefined ? [] : [cause, ...causesOf(cause, entries, count - 1)]
}

const causeOf = ({ server, event }: StepEntry, earlier: Entries): Entry | undefined => {
  if (event.type === 'start') return earlier.findLast((entry) => entry.kind === 'crash' && entry.server === server)
  const steps = earlier.filter((entry) => entry.kind === 'step')
  if (event.type === 'durable')
    return writerOf(
      event.count,
      steps.filter((step) => step.server === server),
    )
  if (event.type !== 'receive') return undefined
  // The network passes on the same object.
  const sendsIt = ({ actions }: StepEntry): boolean =>
    actions.some((action) => action.type === 'send' && action.to === server && action.message === event.message)
  return steps.findLast((step) => step.server === event.from && sendsIt(step))
}

/** Returns the step of one server that has last written the record with this number. */
const writerOf = (number: number, steps: readonly StepEntry[]): StepEntry | undefined => {
  let written = 0
  let writer: StepEntry | undefined
  for (const step of steps) {
    const before = step.event.type === 'start' ? step.event.records.length : written
    written = before + recordsIn(step.actions).length
    if (before < number && number <= written) writer = step
  }
  return writer
}
