/** Small finite instances of both transition systems, each with a few servers, quorums, epochs and transactions. */
import type { RelationSymbol } from '../../spec/logic/formula.js'
import type { Structure } from '../../spec/logic/structure.js'
import { assign, holds, idOf, makeStructure, nameOf, setRelation, sizeOf } from '../../spec/logic/structure.js'
import type { CompiledSystem } from '../../spec/logic/perform.js'
import { epochOn, learnerOf } from '../../spec/protocol/symbols.js'
import { atMost, epochAtMost, epochOf, genesis, member, origin } from '../../spec/symbols.js'

export interface FiniteInstance {
  readonly nodes: readonly string[]
  /** Each quorum is named by its members, for example `12`. */
  readonly quorums: readonly string[]
  /** The epochs in ascending order, starting with `0`, which precedes the first leader. */
  readonly epochs: readonly string[]
  /** The zxids in ascending order, starting with `0:0`. `2:1` belongs to epoch `2`. */
  readonly transactions: readonly string[]
  /** For the protocol. `2@1` joins server 2 to the leader of epoch 1. A suffix may follow. */
  readonly connections?: readonly string[]
}

/** The last zxid of an empty log, which the formulas call `origin`. */
export const EMPTY = '0:0'

/** Three servers with majority quorums, and four epochs after epoch 0. */
export const threeServers: FiniteInstance = {
  nodes: ['1', '2', '3'],
  quorums: ['123', '12', '13', '23'],
  epochs: ['0', '1', '2', '3', '4'],
  transactions: [EMPTY, '1:1', '1:2', '2:1', '3:1', '4:1'],
}

/** Five servers. The quorums are the smallest majorities. */
export const fiveServers: FiniteInstance = {
  ...threeServers,
  nodes: ['1', '2', '3', '4', '5'],
  quorums: ['123', '124', '125', '134', '135', '145', '234', '235', '245', '345'],
}

/**
 * Returns an initial state of the system over the given instance. It first interprets the constant symbols: the orders,
 * quorum membership, the epoch of each zxid, epoch 0 (`genesis`) and zxid 0:0 (`origin`).
 */
export const structureOf = (compiled: CompiledSystem, world: FiniteInstance): Structure => {
  const structure = makeStructure(compiled.system, {
    node: world.nodes,
    quorum: world.quorums,
    epoch: world.epochs,
    transaction: world.transactions,
    connection: world.connections ?? [],
  })
  /** Sets a binary relation for all pairs of elements, given by their indices. */
  const relate = (symbol: RelationSymbol, isRelated: (a: number, b: number) => boolean): void => {
    const [rows = 0, columns = 0] = symbol.sorts.map((sort) => sizeOf(structure, sort))
    for (let a = 0; a < rows; a++)
      for (let b = 0; b < columns; b++) setRelation(structure, symbol, [a, b], isRelated(a, b))
  }
  // Epochs and zxids are ordered by their index.
  for (const { symbol } of [epochAtMost, atMost]) relate(symbol, (a, b) => a <= b)
  // A quorum's name lists its members, as in `12`.
  relate(member.symbol, (node, quorum) => nameOf(structure, 'quorum', quorum).includes(nameOf(structure, 'node', node)))
  world.transactions.forEach((zxid, id) => assign(structure, epochOf.symbol, [id], Number.parseInt(zxid)))
  world.connections?.forEach((name, id) => {
    assign(structure, learnerOf.symbol, [id], world.nodes.indexOf(name.charAt(0)))
    assign(structure, epochOn.symbol, [id], Number(name.charAt(2)))
  })
  // The first epoch and the first transaction of the instance (index 0) are `genesis` and `origin`.
  assign(structure, genesis.symbol, [], 0)
  assign(structure, origin.symbol, [], 0)
  compiled.initialize(structure)
  return structure
}

/** Returns the names of the elements of a sort, in order. */
export const elementsOf = (structure: Structure, sort: string): readonly string[] =>
  Array.from({ length: sizeOf(structure, sort) }, (_, id) => nameOf(structure, sort, id))

/** Checks whether a relation holds for the named elements. It holds for no unknown element. */
export const holdsFor = (
  structure: Structure,
  { symbol }: { readonly symbol: RelationSymbol },
  ...names: readonly string[]
): boolean => {
  const ids = symbol.sorts.flatMap((sort, position) => idOf(structure, sort, names[position] ?? '') ?? [])
  return ids.length === symbol.sorts.length && holds(structure, symbol, ids)
}
