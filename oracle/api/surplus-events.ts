/**
 * Finds watch events for which a session has no watch, such as the second event of a watch that fires twice. This needs
 * only the messages of one connection, so wrong results or late events cannot hide it.
 */
import { fires } from '../../model/consistency/checkers/watches.js'
import type { HistoryEvent } from '../history/event.js'

/** A watch event without a watch. */
export interface SurplusEvent {
  readonly event: Extract<HistoryEvent, { readonly event: 'watch' }>
  /** The session's latest watches and events on the same path, with their lines. The list ends with the event. */
  readonly evidence: readonly (readonly [line: number, text: string])[]
}

/** One session's watches on one path. */
interface Watched {
  kinds: readonly ('data' | 'child')[]
  /** The reads in flight that ask for a watch, by xid. */
  readonly reads: Map<number, string>
  readonly evidence: (readonly [line: number, text: string])[]
  /** The type of the latest event, unless one of those reads has returned since. */
  lastType?: string | undefined
}

const MAX_EVIDENCE = 4

/** Returns the surplus events on the first connection of each session. Later connections may repeat events. */
export const findSurplusEvents = (events: readonly HistoryEvent[]): readonly SurplusEvent[] => {
  const sessions = new Map<string, Map<string, Watched> | 'reconnected'>()
  return events.flatMap((event, index) => {
    if (event.event === 'history' || event.event === 'violation') return []
    const paths = sessions.get(event.session)
    if (event.event === 'connected') sessions.set(event.session, paths === undefined ? new Map() : 'reconnected')
    return paths === undefined || paths === 'reconnected' ? [] : observe(paths, index + 1, event)
  })
}

/** Updates the watches of a session with one of its events. */
const observe = (paths: Map<string, Watched>, line: number, event: HistoryEvent): readonly SurplusEvent[] => {
  const watchedAt = (path: string): Watched => paths.getOrInsert(path, { kinds: [], reads: new Map(), evidence: [] })
  if (event.event === 'invoke' && 'watch' in event.operation && event.operation.watch === true)
    watchedAt(event.operation.path).reads.set(event.xid, event.operation.op)
  if (event.event === 'return') for (const [path, watched] of paths) onReturn(watched, path, line, event)
  if (event.event !== 'watch') return []
  const watched = watchedAt(event.path)
  const remaining = watched.kinds.filter((kind) => !fires(event.type, kind))
  // An event that overtakes the reply to its read is early, and not surplus, unless it repeats the last event.
  const isEarly = watched.reads.size > 0 && watched.lastType !== event.type
  const isSurplus = remaining.length === watched.kinds.length && !isEarly
  watched.lastType = event.type
  watched.kinds = remaining
  watched.evidence.push([line, `session ${event.session}: ${event.type} ${event.path}`])
  return isSurplus ? [{ event, evidence: watched.evidence.slice(-MAX_EVIDENCE) }] : []
}

/** Adds the watch that a response sets on this path, if any. */
const onReturn = (
  watched: Watched,
  path: string,
  line: number,
  { session, xid, result: { error = 'OK' } }: Extract<HistoryEvent, { readonly event: 'return' }>,
): void => {
  const op = watched.reads.get(xid)
  if (op === undefined) return
  watched.reads.delete(xid)
  watched.lastType = undefined
  watched.evidence.push([line, `session ${session} #${xid} ${op} ${path} with a watch: ${error}`])
  if (error === 'OK' || (op === 'exists' && error === 'NONODE'))
    watched.kinds = [...watched.kinds, op === 'exists' || op === 'getData' ? 'data' : 'child']
}
