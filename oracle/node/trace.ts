/** Selects the steps of a run that a full report shows. Any step may be the mistake, so it omits only repetitions. */
import type { Entry } from './ensemble.js'
import { valuesIn } from './properties.js'

/**
 * Returns the faults, the turning points, and what is new between them. A step is not new if it has occurred since the
 * last fault. Of the steps between two turning points that differ only in numbers, such as numbered heartbeats or
 * further proposals, the first and the last remain.
 * @param values the values that the violation names. Without any, only faults are turning points, because the endless
 * elections of a stalled run write all the time.
 */
export const traceOf = (entries: readonly Entry[], values: readonly string[]): ReadonlySet<Entry> => {
  const shown = new Set<Entry>()
  const seen = new Set<string>()
  const similar = new Map<string, Entry[]>()
  for (const entry of entries.filter((each) => !isIdle(each))) {
    const isFault = entry.kind === 'note' || entry.kind === 'crash'
    const text = JSON.stringify({ ...entry, atMs: 0 })
    if (isFault) seen.clear()
    if (isFault || (values.length > 0 && isTurningPoint(entry, values))) similar.clear()
    else if (seen.has(text)) continue
    const shape = shapeOf(text)
    const [first, last] = similar.get(shape) ?? []
    if (last !== undefined) shown.delete(last)
    similar.set(shape, first === undefined ? [entry] : [first, entry])
    seen.add(text)
    shown.add(entry)
  }
  return new Set([...shown, ...entries.slice(-1)])
}

/** True for a step that only sets timers, after an event from a client, a timer or the server itself. */
export const isIdle = (entry: Entry): boolean => {
  if (entry.kind !== 'step' || entry.actions.some(({ type }) => type !== 'timer')) return false
  const { event, server } = entry
  return event.type === 'receive' ? event.from === server : ['submit', 'read', 'timer'].includes(event.type)
}

/** A turning point changes a connection, a disk or the application, and does not only concern other values. */
const isTurningPoint = (entry: Entry, values: readonly string[]): boolean =>
  entry.kind === 'step' &&
  [entry.event, ...entry.actions]
    .filter(({ type }) =>
      ['reset', 'close', 'write', 'broadcast', 'deliver', 'restore', 'acknowledge', 'refuse', 'lead'].includes(type),
    )
    .map((change) => valuesIn(JSON.stringify(change)))
    .some((named) => named.length === 0 || named.some((value) => values.includes(value)))

/** The shape of an entry consists of its servers and its words. */
export const shapeOf = (json: string): string =>
  [...new Set(json.match(/"(?:server|from|to|peer)":\d+|[a-z]+/gi))].join(' ')
