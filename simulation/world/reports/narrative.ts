/** Summarizes a run as a numbered narrative of at most twenty lines. */
import type { JournalItem, Weight } from './journal.js'
import { pluralize } from '../../../src/text/quantities.js'
import { serversOf } from '../../reports/sequence.js'

const MAX_LINES = 20
/** The number of initial lines to keep when the middle of a long narrative is omitted. */
const OPENING_LINES = 4
/** The limit for each kind of supporting line, so that one kind cannot displace the others. */
const MAX_PER_KIND = 6
/** The period before a violation in which a server's messages and details may have led to it. */
const RECENT_MS = 100

type Items = readonly JournalItem[]

/**
 * Returns the narrative. It includes the violation and as many faults as fit. The other lines are chosen by their
 * relevance to the violation, and an uneventful startup is reduced to the line that names the first leader.
 */
export const renderNarrative = (journal: Items): string => {
  const violation = journal.find(isViolation)
  const items = withoutStartup(journal, violation?.atMs ?? Infinity)
  const chosen = new Set(items.filter((item) => isFault(item) || isViolation(item)))
  // Within each kind, later lines take precedence.
  for (const item of rank(items, violation).flatMap((kind) => kind.toReversed()))
    if (chosen.size < MAX_LINES) chosen.add(item)
  return numberLines(items.filter((item) => chosen.has(item)).map(showItem)).join('\n')
}

const isViolation = (item: JournalItem): boolean => item.kind === 'note' && item.isViolation === true

const hasWeight = (item: JournalItem, weight: Weight): boolean => item.kind === 'note' && item.weight === weight

const isFault = (item: JournalItem): boolean =>
  hasWeight(item, 'essential') && serversOf(item).length === 0 && !isViolation(item)

/**
 * Omits the initial election and synchronization of each server that starts to serve before the first fault and before
 * the violation. The first essential note of such a server says that it serves.
 */
const withoutStartup = (items: Items, violationMs: number): Items => {
  const firstFault = items.findIndex(isFault)
  const calm = items.slice(0, firstFault === -1 ? undefined : firstFault).filter(({ atMs }) => atMs < violationMs)
  const serving = calm.filter((item) => hasWeight(item, 'essential'))
  const servingSinceMs = new Map(serving.toReversed().map((item) => [serversOf(item)[0], item.atMs]))
  const isStartup = (item: JournalItem): boolean =>
    serversOf(item).some((server) => item.atMs <= (servingSinceMs.get(server) ?? -1))
  return items.filter((item) => item === serving[0] || !isStartup(item))
}

/** Matches the values through which a line relates to a violation: zxids, session ids, connections and paths. */
const VALUES = /\b\d{1,10}:\d{1,10}|0x[\da-f]+|connection \d+|(?<= )\/[^\s,;:]+/g

const valuesIn = (text: string): readonly string[] =>
  // The zxid of an empty log relates nothing.
  (text.match(VALUES) ?? []).filter((value) => value !== '0:0')

/** Returns the first and the last note that mention each value of the violation: its origin and its latest use. */
const relatedTo = (items: Items, violation: string): Items => {
  const notes = items.filter((item) => item.kind === 'note' && !isViolation(item))
  return [...new Set(valuesIn(violation))].flatMap((value) => {
    const mentions = notes.filter(({ text }) => valuesIn(text).includes(value))
    return [...mentions.slice(-1), ...mentions.slice(0, 1)]
  })
}

/** Returns the kinds of line that may explain the violation, the most useful kind first. */
const rank = (items: Items, violation: JournalItem | undefined): readonly Items[] => {
  const text = firstLine(violation?.text ?? '')
  const named = Array.from(text.matchAll(/server (\d+)/g), ([, id]) => Number(id))
  const ofServers = items.filter((item) => serversOf(item).length > 0)
  const ofNamed = ofServers.filter((item) => serversOf(item).some((server) => named.includes(server)))
  // A violation that names no server, such as a lack of progress, concerns all servers.
  const involved = named.length === 0 ? ofServers : ofNamed
  const recent = ofNamed.filter(({ atMs }) => atMs >= (violation?.atMs ?? 0) - RECENT_MS)
  const lastSteps = recent.filter((item) => !hasWeight(item, 'phase')).slice(-MAX_PER_KIND)
  const ofClients = items.filter((item) => hasWeight(item, 'helpful') && serversOf(item).length === 0)
  // Watch events, and disk writes other than appends.
  const helpful = involved.filter((item) => hasWeight(item, 'helpful'))
  const phases = involved.filter((item) => hasWeight(item, 'phase'))
  const lastPhases = new Map(phases.map((item) => [serversOf(item)[0], item]))
  return [
    lastSteps.slice(-MAX_PER_KIND / 2),
    relatedTo(helpful, text).slice(0, MAX_PER_KIND),
    relatedTo(items, text).slice(0, MAX_PER_KIND),
    ofServers.filter((item) => hasWeight(item, 'essential')),
    ofClients.slice(-MAX_PER_KIND),
    lastSteps,
    [...lastPhases.values()],
    helpful.slice(-MAX_PER_KIND),
    ofClients,
  ]
}

/** Formats an item as one line, with its time. */
export const showItem = (item: JournalItem): string => {
  const time = `${item.atMs} ms`.padStart(9)
  if (item.kind === 'message') return `${time}  server ${item.to}: receives ${item.text} from ${item.from}`
  const subject = item.server === undefined ? '' : `server ${item.server}: `
  return `${time}  ${subject}${firstLine(item.text)}`
}

/** Returns the text before the first line break. */
export const firstLine = (text: string): string => text.split('\n', 1)[0] ?? ''

/** Numbers the lines. If there are more than `MAX_LINES`, replaces the middle ones with a count. */
const numberLines = (lines: readonly string[]): readonly string[] => {
  const withNumbers = lines.map((text, index) => `${String(index + 1).padStart(4)}. ${text}`)
  if (withNumbers.length <= MAX_LINES) return withNumbers
  // The line with the count takes one of the `MAX_LINES`.
  const omitted = withNumbers.length - (MAX_LINES - 1)
  return [
    ...withNumbers.slice(0, OPENING_LINES),
    `      … ${pluralize(omitted, 'step')} omitted …`,
    ...withNumbers.slice(OPENING_LINES + omitted),
  ]
}
