/** Decides which log entries the stage and the details show, and how each of them looks. */
import type { Cell, Logs } from '../run/logs.js'
import type { ServerView } from '../run/view.js'
import { PROGRESS } from '../run/vocabulary.js'
import type { Moment } from './narration.js'
import { isKnownCommitted } from './quorums.js'

/** The number of newest entries that fit in a row. */
const MAX_ENTRIES = 8

export interface ShownEntry {
  readonly zxid: string
  /** The CSS class that gives the entry its colours. */
  readonly look: keyof typeof LOOKS
  readonly label: string
}

/** The meaning of each look. */
export const LOOKS = { ...PROGRESS, struck: 'about to be discarded', gap: 'missing from this log' } as const

/** Returns the newest zxids of all logs, in ascending order. */
export const shownZxids = ({ columns }: Logs): readonly string[] => columns.slice(-MAX_ENTRIES)

/** Explains the label of a snapshot, if a log shows one. */
export const snapshotNoteOf = ({ view: { logs } }: Moment): string | undefined => {
  const rows = [...logs.rows.values()]
  const zxid = shownZxids(logs).find((each) => rows.some((row) => row.get(each)?.stage === 'snapshot'))
  return zxid && `≤${zxid} is a snapshot`
}

/** Returns how a server's log shows a zxid, or undefined if the place stays empty. */
export const entryOf = (
  { view: { logs }, struck }: Moment,
  server: ServerView,
  zxid: string,
): ShownEntry | undefined => {
  const log = logs.rows.get(server.id) ?? new Map<string, Cell>()
  const cell = log.get(zxid)
  if (cell === undefined) return isGap(logs, log, zxid) ? { zxid, look: 'gap', label: 'gap' } : undefined
  if (struck.get(server.id)?.includes(zxid)) return { zxid, look: 'struck', label: zxid }
  return { zxid, look: progressOf(cell, server), label: cell.stage === 'snapshot' ? `≤${zxid}` : zxid }
}

/** Returns how far an entry has progressed on its server. A crashed server no longer knows what is committed. */
export const progressOf = (cell: Cell, { status }: ServerView): keyof typeof PROGRESS => {
  if (status !== 'down' && isKnownCommitted(cell)) return 'known'
  if (cell.stage === 'received' || cell.stage === 'written') return 'unsynced'
  return cell.isCommitted ? 'committed' : 'stored'
}

/** Returns whether a log skips a committed entry: it has a later committed entry, and no snapshot covers this one. */
const isGap = ({ columns, rows }: Logs, log: ReadonlyMap<string, Cell>, zxid: string): boolean => {
  const later = columns.slice(columns.indexOf(zxid)).flatMap((column) => log.get(column) ?? [])
  return (
    rows.values().some((row) => row.get(zxid)?.isCommitted) &&
    later.some(({ isCommitted }) => isCommitted) &&
    later.every(({ stage }) => stage !== 'snapshot')
  )
}
