/** Aligns the logs of all servers in a table with one column per zxid. */
import type { ServerId } from '../../../src/core/configuration.js'
import * as Histories from '../../../src/core/history.js'
import type { Entry } from '../../../src/core/message.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { Frame, ServerFrame } from './frame.js'

/**
 * The progress of a transaction on one server:
 *
 * - `received`: part of a sync batch that is not yet logged.
 * - `written`: in the log, but not yet durable.
 * - `durable`: on disk.
 * - `delivered`: applied to the data tree.
 * - `snapshot`: applied and evicted from the in-memory log.
 */
type EntryStage = 'received' | 'written' | 'durable' | 'delivered' | 'snapshot'

export interface Cell {
  readonly at: Zxid
  /** The text of `at`. */
  readonly zxid: string
  readonly stage: EntryStage
  /** Whether a leader has committed the transaction. Only an injected bug can remove it afterwards. */
  readonly isCommitted: boolean
  readonly what: string
}

export interface Logs {
  /** The visible zxids, in ascending order. */
  readonly columns: readonly string[]
  /** The number of earlier zxids that are not shown. */
  readonly hidden: number
  readonly rows: ReadonlyMap<ServerId, ReadonlyMap<string, Cell>>
}

/** Builds the table from the most recent zxids of all logs, with at most `maxColumns` columns. */
export const logsOf = (
  servers: readonly ServerFrame[],
  isCommitted: Frame['isCommitted'],
  maxColumns: number,
): Logs => {
  const rows = new Map(servers.map((server) => [server.id, cellsOf(server, isCommitted)]))
  const all = new Map([...rows.values()].flatMap((row) => row.map(({ zxid, at }) => [zxid, at] as const)))
  const columns = [...all].sort(([, one], [, other]) => Zxids.Ord.compare(one, other)).map(([zxid]) => zxid)
  const hidden = Math.max(0, columns.length - maxColumns)
  return {
    columns: columns.slice(hidden),
    hidden,
    rows: new Map([...rows].map(([id, row]) => [id, new Map(row.map((cell) => [cell.zxid, cell]))])),
  }
}

/**
 * Returns one server's row: its snapshot, its log entries, and the entries that it has received during synchronization
 * but not yet logged.
 */
const cellsOf = ({ state, isUp, disk }: ServerFrame, isCommitted: Frame['isCommitted']): readonly Cell[] => {
  if (state === undefined) return []
  const { history, role } = state.peer
  const isOnDisk = (at: Zxid): boolean => !Zxids.isAfter(at, disk.durableZxid)
  const cellOf = ({ zxid: at, transaction }: Entry<Transaction>, stage: EntryStage): Cell => ({
    at,
    zxid: Zxids.show(at),
    stage,
    isCommitted: isCommitted({ zxid: at, transaction }),
    what: transaction.record.type,
  })
  const entries = Sequences.toArray(history.entries)
    .map((entry, index) =>
      cellOf(entry, index < history.delivered ? 'delivered' : isOnDisk(entry.zxid) ? 'durable' : 'written'),
    )
    // A crashed server keeps only the entries on its disk.
    .filter(({ at }) => isUp || isOnDisk(at))
  // A synchronizing learner buffers the leader's entries in a batch before it logs them.
  const batch = 'phase' in role && 'batch' in role.phase ? Sequences.toArray(role.phase.batch.entries) : []
  const last = Histories.lastZxid(history)
  return [
    ...(Zxids.equals(history.base, Zxids.ZERO) ? [] : [snapshotAt(history.base)]),
    ...entries,
    ...batch.filter(({ zxid }) => Zxids.isAfter(zxid, last)).map((entry) => cellOf(entry, 'received')),
  ]
}

/** Returns the cell that stands for all transactions up to the snapshot's zxid. */
const snapshotAt = (at: Zxid): Cell => ({
  at,
  zxid: Zxids.show(at),
  stage: 'snapshot',
  isCommitted: true,
  what: 'and all earlier transactions',
})
