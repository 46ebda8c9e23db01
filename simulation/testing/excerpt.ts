/**
 * Chooses the steps that the report of a long run shows. No rule can know which step caused a failure, so this one omits
 * repetition first: a step that differs from all others stays.
 */
import { withoutNumbers } from './phases.js'
import type { Committed } from './servers.js'
import type { TimelineEntry } from './timeline.js'
import { hasSucceeded, resultOf } from './timeline.js'

/** A timeline of at most this many steps is shown in full. */
const MAX_STEPS = 60
const MAX_PER_KIND = 8
/** A lost write is followed by a reconnection, perhaps a setWatches, and the program's reaction. */
const STEPS_AFTER_LOSS = 4

/** Returns the steps to show, in order. `failure` is the message of the program's error. */
export const excerptOf = (
  steps: readonly TimelineEntry[],
  committed: Committed,
  failure: string,
): readonly TimelineEntry[] => {
  if (steps.length <= MAX_STEPS) return steps
  const byClient = Map.groupBy(steps, ({ client }) => client)
  const lost = steps.filter(({ state }) => state.kind === 'lost' || state.kind === 'dropped')
  const applied = steps.filter((step) => hasSucceeded(resultOf(step, committed.results)))
  const withContext = (step: TimelineEntry): readonly TimelineEntry[] => {
    const own = byClient.get(step.client) ?? []
    const index = own.indexOf(step)
    return own.slice(Math.max(0, index - 1), index + 1 + STEPS_AFTER_LOSS)
  }
  const recentClients = [...new Set(steps.map(({ client }) => client).reverse())].slice(0, MAX_PER_KIND)
  const chosen = new Set([
    ...steps.filter(({ state }) => state.kind === 'fault').slice(-MAX_STEPS),
    ...lost.slice(-MAX_PER_KIND),
    // The first of these writes is often the cause, and the last ones are closest to the failure.
    ...[...applied.slice(0, MAX_PER_KIND / 2), ...applied.slice(-MAX_PER_KIND / 2)].flatMap(withContext),
    ...recentClients.flatMap((client) => byClient.get(client)?.slice(-MAX_PER_KIND) ?? []),
    ...namedIn(failure, steps),
    ...distinctIn(steps),
  ])
  return steps.filter((step) => chosen.has(step))
}

const pathsIn = (text: string): readonly string[] => text.match(/\/[^\s"'`,:;()[\]]*[^\s"'`,:;()[\].]/g) ?? []

/** Returns the latest writes, and the latest other steps, at the paths that the failure names. */
const namedIn = (failure: string, steps: readonly TimelineEntry[]): readonly TimelineEntry[] => {
  const named = new Set(pathsIn(failure))
  const related = steps.filter(({ text, state }) =>
    pathsIn(`${text} ${state.kind === 'answered' ? state.result : ''}`).some((path) => named.has(path)),
  )
  return [...Map.groupBy(related, isWrite).values()].flatMap((group) => group.slice(-MAX_PER_KIND))
}

const isWrite = ({ key }: TimelineEntry): boolean => key !== undefined

/** A step, and its properties from the most general to the most specific. */
interface Described {
  readonly step: TimelineEntry
  readonly traits: readonly string[]
}

/** Returns the first and the last step of each kind. If they are too many, it prefers refused writes, and then writes. */
const distinctIn = (steps: readonly TimelineEntry[]): readonly TimelineEntry[] => {
  const described = steps.map((step): Described => {
    const { client, text, state } = step
    // The data of a request is in quotes.
    const [operation = '', path = '', ...options] = withoutNumbers(text.split(' "', 1).join()).split(' ')
    const outcome = state.kind === 'answered' ? state.error : state.kind
    return { step, traits: [`${operation} ${outcome}`, options.join(), ...path.split('/'), `${client}`] }
  })
  const rankOf = (step: TimelineEntry): number =>
    isWrite(step) ? Number(step.state.kind === 'answered' && step.state.error === 'OK') : 2
  return [...Map.groupBy(described, ({ traits }) => traits[0]).values()]
    .flatMap((group) => endsOf(group, 1))
    .toSorted((one, other) => rankOf(one) - rankOf(other))
    .slice(0, MAX_STEPS)
}

/** Splits a group by one trait after the other, until that would tell apart the items of a list, such as users' names. */
const endsOf = (group: readonly Described[], level: number): readonly TimelineEntry[] => {
  const parts = [...Map.groupBy(group, ({ traits }) => traits[level]).values()]
  if (parts.length <= MAX_PER_KIND && group.some(({ traits }) => level < traits.length))
    return parts.flatMap((part) => endsOf(part, level + 1))
  return group.filter((_, index) => index === 0 || index === group.length - 1).map(({ step }) => step)
}
