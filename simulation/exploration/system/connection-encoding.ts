/**
 * Encodes the connections of the protocol (spec/protocol) as a list of records of equal length. A record has one
 * character for the learner, one for the epoch, and one per eight facts about the connection.
 *
 * The protocol never compares connections by id. The list is therefore sorted by learner and epoch, and then by age. It
 * has no fixed size, so no run can exhaust it. Ghost functions, such as `candidateEpoch`, are not encoded.
 */
import type { SymbolOf } from '../../../spec/logic/formula.js'
import type { RelationTable, Structure } from '../../../spec/logic/structure.js'
import { clearSort, forEachTuple, holds, offsetOf, sizeOf, valueOf } from '../../../spec/logic/structure.js'
import { epochOn, learnerOf, wasOpened } from '../../../spec/protocol/symbols.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Universe } from '../../refinement/universe.js'

export interface ConnectionEncoding {
  /** Encodes the connections that were opened. The others are unused, so a new connection can replace them. */
  readonly encode: () => string
  /** Replaces the connections of the structure with those from `encode`. */
  readonly load: (text: string) => void
  /** Returns the encoded connections in which each server n is replaced by `images[n - 1]`. */
  readonly permute: (text: string, images: readonly ServerId[]) => string
}

/** The encoding for the abstract system, which has no connections. */
export const NO_CONNECTIONS: ConnectionEncoding = { encode: () => '', load: () => undefined, permute: () => '' }

/** Returns true if the symbol describes a connection, which is then its first argument. */
export const isAboutConnection = ({ sorts }: SymbolOf): boolean => sorts[0] === 'connection'

/** A relation such as `isOpen(c)` or `sentAck(c, 1:2)`, for any connection c. */
interface Fact {
  readonly table: RelationTable
  /** The offset of the fact about connection 0. */
  readonly offset: number
  /** The node that the fact mentions, which is then its second argument. */
  readonly node: number | undefined
}

/** The number of characters before the facts of a record. */
const HEADER = 2

/** Creates an encoding for the facts about connections, except for the symbols in `omitted`. */
export const makeConnectionEncoding = (universe: Universe, omitted: ReadonlySet<string>): ConnectionEncoding => {
  const { structure } = universe
  const facts = structure.relations
    .filter(({ symbol }) => isAboutConnection(symbol) && !omitted.has(symbol.name))
    .flatMap((table) => factsOf(structure, table))
  const permuteRecord = makeRecordPermutation(facts)
  const recordLength = HEADER + Math.ceil(facts.length / 8)
  const recordsIn = (text: string): readonly string[] =>
    Array.from({ length: text.length / recordLength }, (_, index) =>
      text.slice(index * recordLength, (index + 1) * recordLength),
    )
  return {
    encode: () => {
      const records: string[] = []
      for (let connection = 0; connection < sizeOf(structure, 'connection'); connection += 1) {
        if (!holds(structure, wasOpened.symbol, [connection])) continue
        const ends = [learnerOf, epochOn].map(({ symbol }) => valueOf(structure, symbol, [connection]))
        records.push(String.fromCharCode(...ends) + pack(facts, (fact) => valueAt(fact, connection)))
      }
      return sorted(records)
    },
    load: (text) => {
      clearSort(structure, 'connection')
      for (const record of recordsIn(text))
        loadFacts(facts, universe.connect(record.charCodeAt(0), record.charCodeAt(1)), record)
    },
    permute: (text, images) => sorted(recordsIn(text).map(permuteRecord(images))),
  }
}

const factsOf = (structure: Structure, table: RelationTable): readonly Fact[] => {
  const hasNode = table.symbol.sorts[1] === 'node'
  const facts: Fact[] = []
  forEachTuple(structure, table.sorts.slice(1), (ids) =>
    facts.push({ table, offset: offsetOf(table, [0, ...ids]), node: hasNode ? ids[0] : undefined }),
  )
  return facts
}

/** Returns a function that replaces each server n with `images[n - 1]` in a record. It is cached per permutation. */
const makeRecordPermutation = (facts: readonly Fact[]) => {
  const cache = new Map<string, readonly number[]>()
  /** Returns the index of the fact whose image is the given one. */
  const sourceOf = ({ table, offset, node }: Fact, index: number, images: readonly ServerId[]): number => {
    if (node === undefined) return index
    // Server ids start at 1, but the indices of nodes start at 0.
    const source = offset + (images.indexOf(node + 1) - node) * table.stride1
    return facts.findIndex((other) => other.table === table && other.offset === source)
  }
  return (images: readonly ServerId[]) => {
    const sources = cache.get(images.join()) ?? facts.map((fact, index) => sourceOf(fact, index, images))
    cache.set(images.join(), sources)
    return (record: string): string =>
      String.fromCharCode((images[record.charCodeAt(0)] ?? 0) - 1, record.charCodeAt(1)) +
      pack(sources, (source) => bitOf(record, source))
  }
}

/** Joins the records in the order of learner and epoch. The sort is stable, so it keeps the order of age. */
const sorted = (records: readonly string[]): string =>
  records
    .toSorted((one, other) => one.charCodeAt(0) - other.charCodeAt(0) || one.charCodeAt(1) - other.charCodeAt(1))
    .join('')

const valueAt = ({ table, offset }: Fact, connection: number): number =>
  table.values[connection * table.stride0 + offset] ?? 0

/** Returns one bit per item. Item n is bit n mod 8 of character n / 8. */
const pack = <Item>(items: readonly Item[], bitFor: (item: Item) => number): string => {
  let text = ''
  let byte = 0
  items.forEach((item, index) => {
    byte |= bitFor(item) << (index & 7)
    if ((index & 7) < 7 && index < items.length - 1) return
    text += String.fromCharCode(byte)
    byte = 0
  })
  return text
}

const bitOf = (record: string, index: number): number => (record.charCodeAt(HEADER + (index >> 3)) >> (index & 7)) & 1

const loadFacts = (facts: readonly Fact[], connection: number, record: string): void =>
  facts.forEach(({ table, offset }, index) => {
    table.values[connection * table.stride0 + offset] = bitOf(record, index)
  })
