/**
 * Read access to the abstract state.
 *
 * The *abstract state* is the state of the specification, spec/protocol or spec/zab.ts. It identifies servers
 * (*nodes*), epochs and transactions by index, and stores each relation as a flat table of 0s and 1s. A node's
 * *lineage* is the epoch whose history its log follows.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { DurableState } from '../../src/core/effect.js'
import * as Sequences from '../../src/core/sequence.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { RelationSymbol } from '../../spec/logic/formula.js'
import type { Structure } from '../../spec/logic/structure.js'
import { holds, relationTable } from '../../spec/logic/structure.js'
import * as Symbols from '../../spec/symbols.js'
import type { Universe } from './universe.js'
import type { Violation } from './violation.js'

export interface Relation {
  readonly symbol: RelationSymbol
}

export interface Reader {
  // These return the value's index in the model. For an unknown value, they report a violation and return 0.
  readonly nodeOf: (server: ServerId) => number
  readonly epochOf: (epoch: Epoch) => number
  readonly transactionOf: (zxid: Zxid) => number
  /** Returns every x for which `relation(first, x)` or `relation(first, second, x)` holds, in ascending order. */
  readonly rowOf: (relation: Relation, first: number, second?: number) => readonly number[]
  readonly holds: (relation: Relation, ...ids: readonly number[]) => boolean
  /** Returns the highest zxid t for which `relation(first, t)` holds. */
  readonly lastZxidOf: (relation: Relation, first: number) => Zxid
  /** Returns the highest epoch e for which `relation(node, e)` holds, or 0 if that epoch precedes the run. */
  readonly lastEpochOf: (relation: Relation, node: number) => Epoch
  readonly lineageOf: (node: number) => number
  /** Returns whether the node belongs to a quorum. */
  readonly isVoter: (node: number) => boolean
  /** Returns the transaction with the highest zxid, or 0 if the list is empty. */
  readonly lastOf: (transactions: readonly number[]) => number
  /** Returns all transactions of a log that is given as `[snapshot zxid, ...entry zxids]`. */
  readonly transactionsOf: (log: readonly Zxid[]) => readonly number[]
  /** Returns the zxid of the last transaction on a disk, which may be inside the snapshot. */
  readonly endOf: (disk: DurableState<unknown>) => Zxid
  /** Returns the state that the node reported when it promised the epoch, as parameters of `startEpoch`. */
  readonly reportOf: (
    node: number,
    epoch: number,
  ) => Readonly<Record<'adoptedEpoch' | 'sourceLineage' | 'zxid', number>>
}

/** Returns every x for which `relation(first, x)` or `relation(first, second, x)` holds, in ascending order. */
const readRow = (structure: Structure, relation: Relation, first: number, second: number): readonly number[] => {
  const { sorts, values, stride0, stride1, stride2 } = relationTable(structure, relation.symbol)
  const isTernary = sorts.length === 3
  const start = first * stride0 + (isTernary ? second * stride1 : 0)
  const stride = isTernary ? stride2 : stride1
  const size = structure.sizes[sorts[isTernary ? 2 : 1] ?? 0] ?? 0
  const row: number[] = []
  for (let id = 0; id < size; id += 1) if (values[start + id * stride] === 1) row.push(id)
  return row
}

/** Creates a reader that reports unknown servers, epochs and zxids to `violated`. */
export const makeReader = (universe: Universe, violated: (violation: Violation) => void): Reader => {
  const { structure } = universe
  const nodeOf = (server: ServerId): number => universe.nodeOf(server) ?? unknown(`server ${server}`)
  const epochOf = (epoch: Epoch): number => universe.epochOf(epoch) ?? unknown(`epoch ${epoch}`)
  const transactionOf = (zxid: Zxid): number =>
    universe.transactionOf(zxid) ?? unknown(`transaction ${Zxids.show(zxid)}`)
  const unknown = (what: string): number => {
    violated({ id: 'universe', what: `${what} does not exist in this run`, clauses: ['BCAST-1'] })
    return 0
  }

  // A row lists every x for which `relation(first, x)` holds. For example, `rowOf(log, node)` is that node's log.
  const rowOf: Reader['rowOf'] = (relation, first, second = 0) => readRow(structure, relation, first, second)
  const lineageOf = (node: number): number => rowOf(Symbols.lineage, node)[0] ?? 0
  const lastOf = (transactions: readonly number[]): number =>
    transactions.reduce((last, id) => (Zxids.isAfter(universe.zxidOf(id), universe.zxidOf(last)) ? id : last), 0)
  /** Returns the transactions that a snapshot at `zxid` contains: the history of that zxid's epoch, up to `zxid`. */
  const snapshotOf = (zxid: Zxid): readonly number[] =>
    // Index 0 represents all transactions from before the run. It is always included, even if the disk has lost them.
    rowOf(Symbols.epochHistory, epochOf(zxid.epoch)).filter(
      (id) => id === 0 || !Zxids.isAfter(universe.zxidOf(id), zxid),
    )
  return {
    nodeOf,
    epochOf,
    transactionOf,
    rowOf,
    lineageOf,
    lastOf,
    isVoter: (node) => rowOf(Symbols.member, node).length > 0,
    holds: ({ symbol }, ...ids) => holds(structure, symbol, ids),
    lastZxidOf: (relation, first) => universe.zxidOf(lastOf(rowOf(relation, first))),
    lastEpochOf: (relation, node) => universe.numberOf(rowOf(relation, node).at(-1) ?? 0),
    // A log is given as the zxid of its snapshot, followed by the zxids of its entries.
    transactionsOf: ([snapshot = Zxids.ZERO, ...entries]) => [...snapshotOf(snapshot), ...entries.map(transactionOf)],
    endOf: ({ base, entries }) => Sequences.last(entries)?.zxid ?? universe.zxidOf(lastOf(snapshotOf(base))),
    // The state that the node reported in ACKEPOCH when it promised the epoch.
    reportOf: (node, epoch) => ({
      adoptedEpoch: rowOf(Symbols.adopted, node).findLast((id) => id < epoch) ?? 0,
      sourceLineage: rowOf(Symbols.reportedLineage, node, epoch)[0] ?? 0,
      zxid: lastOf(rowOf(Symbols.reported, node, epoch)),
    }),
  }
}
