/**
 * Encodes an abstract state as a vector of *cells*. A cell holds one value of a relation or function, such as `log(2,
 * 1:1)` or `leaderOf(3)`. Renumbering the servers moves values between cells.
 *
 * An *abstract state* is a state of the specification. A `Structure` holds it as one table per relation
 * or function *symbol*. A *sort* is the type of an argument, such as `node` (a server) or `quorum`.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { FunctionTable, RelationTable, Structure } from '../../../spec/logic/structure.js'
import { forEachTuple, offsetOf, lookUpIndex } from '../../../spec/logic/structure.js'
import { isAboutConnection } from './connection-encoding.js'

interface Cell {
  readonly table: RelationTable | FunctionTable
  readonly offset: number
  readonly ids: readonly number[]
}

/**
 * The relation that says where each partial function is defined. For example, `leaderOf(e)` is defined only if
 * `started(e)`, and is 0 otherwise. `commitQuorum(t)` is defined only if `committedIn(epochOf(t), t)`.
 */
const domainRelations: Readonly<Record<string, string>> = {
  leaderOf: 'started',
  discoveryQuorum: 'started',
  adoptionQuorum: 'established',
  commitQuorum: 'committedIn',
}

interface Permutation {
  /** The destination index of each cell. */
  readonly targets: Int32Array
  /** For each cell, the permutation to apply to its value. Defined only if the value is a server or a quorum. */
  readonly values: readonly (readonly number[] | undefined)[]
}

export interface StateEncoding {
  /** Length of an encoded state. A character holds eight relation cells or one function cell. */
  readonly length: number
  readonly structure: Structure
  /** The relation cells, followed by the function cells. */
  readonly cells: readonly Cell[]
  /** Number of relation cells. */
  readonly relationCells: number
  /** The index of each cell, by symbol name and table offset. */
  readonly indices: ReadonlyMap<string, number>
  /** For a cell such as `leaderOf(3)`, the index of the cell that says whether it is defined: `started(3)`. */
  readonly domainCells: readonly (number | undefined)[]
  readonly permutations: Map<string, Permutation>
  /** A buffer for the unpacked cell values. */
  readonly values: Uint8Array
  readonly permuted: Uint8Array
}

/** Creates an encoding for the mutable symbols that are not in `omitted`. It leaves out connections. */
export const makeStateEncoding = (structure: Structure, omitted: ReadonlySet<string>): StateEncoding => {
  // Rigid symbols never change, so they need no cells.
  const { rigid } = structure.vocabulary
  const cells = [...structure.relations, ...structure.functions]
    .filter(({ symbol }) => !rigid.has(symbol.name) && !omitted.has(symbol.name) && !isAboutConnection(symbol))
    .flatMap((table) => {
      const found: Cell[] = []
      forEachTuple(structure, table.sorts, (ids) => found.push({ table, offset: offsetOf(table, ids), ids: [...ids] }))
      return found
    })
  // Only a function table has a `result` sort.
  const relationCells = cells.filter(({ table }) => !('result' in table)).length
  const indices = new Map(cells.map(({ table, offset }, cell) => [`${table.symbol.name} ${offset}`, cell]))
  return {
    length: Math.ceil(relationCells / 8) + cells.length - relationCells,
    structure,
    cells,
    relationCells,
    indices,
    domainCells: cells.map((cell) => domainCellOf(structure, indices, cell)),
    permutations: new Map(),
    values: new Uint8Array(cells.length),
    permuted: new Uint8Array(cells.length),
  }
}

/**
 * Some functions are partial: `leaderOf(3)` is defined only if `started(3)` holds. For a cell of such a function,
 * returns the index of the relation cell that says whether it is defined. Returns undefined for any other cell, and for
 * epoch 0 and zxid 0:0, which have no leader or quorum.
 */
const domainCellOf = (
  structure: Structure,
  indices: ReadonlyMap<string, number>,
  { table, ids }: Cell,
): number | undefined => {
  const domain = domainRelations[table.symbol.name]
  const [id = 0] = ids
  if (domain === undefined || id === 0) return undefined
  const relation = structure.relations.find(({ symbol }) => symbol.name === domain)
  const epochs = structure.functions.find(({ symbol }) => symbol.name === 'epochOf')
  if (relation === undefined || epochs === undefined) throw new RangeError(domain)
  // `started` and `established` take the epoch. `committedIn` takes the transaction's epoch and the transaction.
  const tuple = relation.sorts.length === 1 ? [id] : [epochs.values[offsetOf(epochs, [id])] ?? 0, id]
  return indices.get(`${domain} ${offsetOf(relation, tuple)}`)
}

/** Encodes the current state of the structure as a compact string. */
export const encodeState = (encoding: StateEncoding): string => {
  const { cells, values } = encoding
  for (let cell = 0; cell < cells.length; cell += 1) {
    const found = cells[cell]
    if (found !== undefined) values[cell] = found.table.values[found.offset] ?? 0
  }
  return pack(encoding, values)
}

/** Loads a state from `encodeState` into the structure. Omitted symbols keep their values. */
export const loadState = (encoding: StateEncoding, text: string): void => {
  const { cells, values } = encoding
  unpack(encoding, text)
  for (let cell = 0; cell < cells.length; cell += 1) {
    const found = cells[cell]
    if (found !== undefined) found.table.values[found.offset] = values[cell] ?? 0
  }
}

/** Returns the encoded state in which each server n is replaced by `images[n - 1]`. */
export const permuteEncodedState = (encoding: StateEncoding, text: string, images: readonly ServerId[]): string => {
  const { targets, values: valueImages } = permutationOf(encoding, images)
  const { values, permuted, domainCells } = encoding
  unpack(encoding, text)
  for (let cell = 0; cell < targets.length; cell += 1) {
    const value = values[cell] ?? 0
    const domainCell = domainCells[cell]
    const isDefined = domainCell !== undefined && values[domainCell] === 1
    // An undefined cell holds the placeholder 0, which must not be renumbered like a server or a quorum.
    permuted[targets[cell] ?? 0] = (isDefined ? valueImages[cell]?.[value] : undefined) ?? value
  }
  return pack(encoding, permuted)
}

/** Packs cell values into a string: eight relation cells per character, then one character per function cell. */
const pack = ({ relationCells }: StateEncoding, row: Uint8Array): string => {
  let text = ''
  for (let cell = 0; cell < relationCells; cell += 8) {
    let byte = 0
    for (let bit = 0; bit < 8 && cell + bit < relationCells; bit += 1) byte |= (row[cell + bit] ?? 0) << bit
    text += CHARACTERS[byte] ?? ''
  }
  for (let cell = relationCells; cell < row.length; cell += 1) text += CHARACTERS[row[cell] ?? 0] ?? ''
  return text
}

/** Decodes a string from `pack` into the `values` buffer. */
const unpack = ({ relationCells, length, values }: StateEncoding, text: string): void => {
  // The total length minus one character per function cell.
  const relationBytes = length - values.length + relationCells
  // Relation cell n is bit n mod 8 of character n / 8.
  for (let cell = 0; cell < relationCells; cell += 1) values[cell] = (text.charCodeAt(cell >> 3) >> (cell & 7)) & 1
  for (let cell = relationCells; cell < values.length; cell += 1)
    values[cell] = text.charCodeAt(relationBytes + cell - relationCells)
}

/** Returns how the cells and their values change if each server n becomes `images[n - 1]`. The result is cached. */
const permutationOf = (
  { structure, cells, indices, permutations }: StateEncoding,
  images: readonly ServerId[],
): Permutation => {
  const key = images.join()
  const cached = permutations.get(key)
  if (cached !== undefined) return cached
  const { sorts } = structure.vocabulary
  const nodeSort = lookUpIndex(sorts, 'node')
  const quorumSort = lookUpIndex(sorts, 'quorum')
  // Server ids start at 1, but the indices of nodes start at 0.
  const nodes = images.map((image) => image - 1)
  const quorums = quorumImages(structure, nodes)
  const imageOf = (sort: number | undefined, id: number): number =>
    (sort === nodeSort ? nodes[id] : sort === quorumSort ? quorums[id] : id) ?? id
  const fresh: Permutation = {
    targets: Int32Array.from(cells, ({ table, ids }) => {
      const moved = ids.map((id, position) => imageOf(table.sorts[position], id))
      return indices.get(`${table.symbol.name} ${offsetOf(table, moved)}`) ?? 0
    }),
    values: cells.map(({ table }) => {
      const result = 'result' in table ? table.result : undefined
      return result === nodeSort ? nodes : result === quorumSort ? quorums : undefined
    }),
  }
  permutations.set(key, fresh)
  return fresh
}

const CHARACTERS = Array.from({ length: 256 }, (_, code) => String.fromCharCode(code))

/** Returns, for each quorum id, the id of the quorum that results from replacing each member n with `nodes[n]`. */
const quorumImages = (structure: Structure, nodes: readonly number[]): readonly number[] => {
  const table = structure.relations.find(({ symbol }) => symbol.name === 'member')
  if (table === undefined) throw new RangeError('member')
  // The relation is `member(node, quorum)`, so its second sort gives the number of quorums.
  const quorums = Array.from({ length: structure.sizes[table.sorts[1] ?? 0] ?? 0 }, (_, id) => id)
  const membersOf = (quorum: number): readonly number[] =>
    nodes.map((_, node) => node).filter((node) => table.values[offsetOf(table, [node, quorum])] === 1)
  const keyOf = (members: readonly number[]): string => [...members].sort().join()
  const byMembers = new Map(quorums.map((quorum) => [keyOf(membersOf(quorum)), quorum]))
  return quorums.map((quorum) => byMembers.get(keyOf(membersOf(quorum).map((node) => nodes[node] ?? node))) ?? quorum)
}
