/** The relations that the dead-variable reduction reads or clears, and the elements that they range over. */
import type { RelationSymbol } from '../../../spec/logic/formula.js'
import type { Structure } from '../../../spec/logic/structure.js'
import { relationTable, sizeOf } from '../../../spec/logic/structure.js'
import * as Symbols from '../../../spec/symbols.js'

/** A mutable view of one relation. `a`, `b` and `c` are its arguments, and unused ones are 0. */
export interface RelationView {
  readonly holds: (a: number, b?: number, c?: number) => boolean
  readonly add: (a: number, b?: number, c?: number) => void
  readonly drop: (a: number, b?: number, c?: number) => void
}

/** Returns direct access to a relation's table, a flat array of 0s and 1s. */
export const viewOf = (structure: Structure, { symbol }: { readonly symbol: RelationSymbol }): RelationView => {
  const table = relationTable(structure, symbol)
  const offsetOf = (a: number, b = 0, c = 0): number => a * table.stride0 + b * table.stride1 + c * table.stride2
  return {
    holds: (a, b, c) => table.values[offsetOf(a, b, c)] === 1,
    add: (a, b, c) => void (table.values[offsetOf(a, b, c)] = 1),
    drop: (a, b, c) => void (table.values[offsetOf(a, b, c)] = 0),
  }
}

/** Returns the elements and the relations that both systems have. spec/symbols.ts defines the relations. */
export const factsIn = (structure: Structure) => {
  const all = (sort: string): readonly number[] => Array.from({ length: sizeOf(structure, sort) }, (_, id) => id)
  return {
    structure,
    nodes: all('node'),
    epochs: all('epoch'),
    transactions: all('transaction'),
    promisedTo: viewOf(structure, Symbols.promisedTo),
    promised: viewOf(structure, Symbols.promised),
    left: viewOf(structure, Symbols.left),
    reported: viewOf(structure, Symbols.reported),
    reportedLineage: viewOf(structure, Symbols.reportedLineage),
    started: viewOf(structure, Symbols.started),
    history: viewOf(structure, Symbols.epochHistory),
    adopted: viewOf(structure, Symbols.adopted),
    established: viewOf(structure, Symbols.established),
    acknowledged: viewOf(structure, Symbols.acknowledged),
    committedIn: viewOf(structure, Symbols.committedIn),
    delivered: viewOf(structure, Symbols.delivered),
    everDelivered: viewOf(structure, Symbols.everDelivered),
  }
}

export type Facts = ReturnType<typeof factsIn>

/** Returns true if the epoch's leader has stepped down, so the epoch can make no further progress. */
export const hasEnded = ({ history, started }: Facts, epoch: number): boolean =>
  // Every epoch that ever started has transaction 0 in its history. The reduction clears `started` on step-down.
  history.holds(epoch, 0) && !started.holds(epoch)

/** Returns true if the server has offered the epoch and has not stepped down since. */
export const isLeading = ({ promisedTo }: Facts, node: number, epoch: number): boolean =>
  promisedTo.holds(node, epoch, node)

/** Returns true if discovery for the epoch may still read what the server reported in ACKEPOCH. */
export const isInDiscovery = ({ nodes, started, promisedTo }: Facts, node: number, epoch: number): boolean =>
  !started.holds(epoch) && nodes.some((leader) => promisedTo.holds(node, epoch, leader))
