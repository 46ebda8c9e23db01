/**
 * Encodes the connections of the protocol (spec/protocol) as a list of records of equal length. A record has one
 * character for the learner, one for the epoch, and one per eight facts about the connection.
 *
 * The protocol never compares connections by id. The list is therefore sorted by learner and epoch, and then by age. It
 * has no fixed size, so no run can exhaust it.
 */
import type { SymbolOf } from '../../../spec/logic/formula.js'
import type { RelationTable } from '../../../spec/logic/structure.js'
import { clearSort, holds, sizeOf, valueOf } from '../../../spec/logic/structure.js'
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

/** A relation such as `isOpen(c)` or `sentAck(c, 1:2)`, for any connection c. `transaction` is 0 if it has none. */
interface Fact {
  readonly table: RelationTable
  readonly transaction: number
}

/** The number of characters before the facts of a record. */
const HEADER = 2

/** Creates an encoding for the facts about connections, except for the symbols in `omitted`. */
export const makeConnectionEncoding = (universe: Universe, omitted: ReadonlySet<string>): ConnectionEncoding => {
  const { structure } = universe
  const facts = structure.relations
    .filter(({ symbol }) => isAboutConnection(symbol) && !omitted.has(symbol.name))
    .flatMap((table) => {
      const length = table.sorts.length === 1 ? 1 : sizeOf(structure, 'transaction')
      return Array.from({ length }, (_, transaction): Fact => ({ table, transaction }))
    })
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
        records.push(String.fromCharCode(...ends) + packFacts(facts, connection))
      }
      return sorted(records)
    },
    load: (text) => {
      clearSort(structure, 'connection')
      for (const record of recordsIn(text))
        loadFacts(facts, universe.connect(record.charCodeAt(0), record.charCodeAt(1)), record)
    },
    // Server ids start at 1, but the indices of nodes start at 0.
    permute: (text, images) =>
      sorted(
        recordsIn(text).map((record) => String.fromCharCode((images[record.charCodeAt(0)] ?? 0) - 1) + record.slice(1)),
      ),
  }
}

/** Joins the records in the order of learner and epoch. The sort is stable, so it keeps the order of age. */
const sorted = (records: readonly string[]): string =>
  records
    .toSorted((one, other) => one.charCodeAt(0) - other.charCodeAt(0) || one.charCodeAt(1) - other.charCodeAt(1))
    .join('')

const offsetOf = ({ table, transaction }: Fact, connection: number): number =>
  connection * table.stride0 + transaction * table.stride1

/** Returns the facts about a connection. Fact n is bit n mod 8 of character n / 8. */
const packFacts = (facts: readonly Fact[], connection: number): string => {
  let text = ''
  let byte = 0
  facts.forEach((fact, index) => {
    byte |= (fact.table.values[offsetOf(fact, connection)] ?? 0) << (index & 7)
    if ((index & 7) < 7 && index < facts.length - 1) return
    text += String.fromCharCode(byte)
    byte = 0
  })
  return text
}

const loadFacts = (facts: readonly Fact[], connection: number, record: string): void =>
  facts.forEach((fact, index) => {
    fact.table.values[offsetOf(fact, connection)] = (record.charCodeAt(HEADER + (index >> 3)) >> (index & 7)) & 1
  })
