/**
 * A *structure* is one state of a system. It lists the values (*elements*) of each sort, such as the nodes A, B and C,
 * and has a table for each relation and function. Structures are mutable because the simulator updates them at every
 * step. A compiled formula works on any structure of the same system.
 */
import type { FunctionSymbol, RelationSymbol, SymbolOf } from './formula.js'
import type { System } from './system.js'

/** The value for ids a, b, c is at offset `a * stride0 + b * stride1 + c * stride2`. Unused strides are 0. */
interface Layout {
  /** The indices of the argument sorts. */
  readonly sorts: readonly number[]
  stride0: number
  stride1: number
  stride2: number
}

export interface RelationTable extends Layout {
  readonly symbol: RelationSymbol
  values: Uint8Array
}

/** The values of a function. Unassigned entries are element 0. */
export interface FunctionTable extends Layout {
  readonly symbol: FunctionSymbol
  readonly result: number
  values: Int32Array
}

/** A finite structure. The elements of each sort are numbered from 0. Sorts and symbols are in declaration order. */
export interface Structure {
  readonly vocabulary: Vocabulary
  readonly sizes: number[]
  readonly relations: readonly RelationTable[]
  readonly functions: readonly FunctionTable[]
  readonly names: readonly string[][]
  readonly ids: readonly Map<string, number>[]
  /** The number of elements per sort that the tables can hold without reallocation. */
  readonly capacities: number[]
}

/** Maps the name of each sort, relation and function to its index. */
export interface Vocabulary {
  readonly sorts: ReadonlyMap<string, number>
  readonly relations: ReadonlyMap<string, number>
  readonly functions: ReadonlyMap<string, number>
  readonly symbols: readonly SymbolOf[]
  readonly rigid: ReadonlySet<string>
}

/** One change to a structure: a new value at a tuple, or a new element. */
export type Change =
  | {
      readonly kind: 'Relation'
      readonly symbol: RelationSymbol
      readonly ids: readonly number[]
      readonly value: 0 | 1
    }
  | {
      readonly kind: 'Function'
      readonly symbol: FunctionSymbol
      readonly ids: readonly number[]
      readonly value: number
    }
  | { readonly kind: 'Element'; readonly sort: string; readonly id: number }

const MAX_ARITY = 3
const MIN_CAPACITY = 8

/**
 * Creates a structure over the named elements. All relations are empty, and all functions return element 0.
 * @throws RangeError if a symbol has more than three arguments or an unknown sort.
 */
export const makeStructure = (system: System, universe: Readonly<Record<string, readonly string[]>>): Structure => {
  const vocabulary = vocabularyOf(system)
  const names = system.sorts.map((sort) => [...(universe[sort] ?? [])])
  const capacities = names.map(({ length }) => Math.max(MIN_CAPACITY, length))
  return {
    vocabulary,
    names,
    capacities,
    sizes: names.map(({ length }) => length),
    ids: names.map((list) => new Map(list.map((name, id) => [name, id]))),
    relations: symbolsOfKind(vocabulary, 'Relation').map((symbol): RelationTable => {
      const layout = layoutOf(sortIndices(vocabulary, symbol.sorts), capacities)
      return { ...layout, symbol, values: new Uint8Array(tableLength(layout, capacities)) }
    }),
    functions: symbolsOfKind(vocabulary, 'Function').map((symbol): FunctionTable => {
      const layout = layoutOf(sortIndices(vocabulary, symbol.sorts), capacities)
      return {
        ...layout,
        symbol,
        result: lookUpIndex(vocabulary.sorts, symbol.result),
        values: new Int32Array(tableLength(layout, capacities)),
      }
    }),
  }
}

/** Indexes the sorts and symbols of a system in declaration order. */
export const vocabularyOf = (system: System): Vocabulary => {
  const symbols = [...system.rigid, ...system.state]
  const indices = (kind: SymbolOf['kind']): ReadonlyMap<string, number> =>
    new Map(symbols.filter((symbol) => symbol.kind === kind).map(({ name }, index) => [name, index]))
  return {
    symbols,
    sorts: new Map(system.sorts.map((sort, index) => [sort, index])),
    relations: indices('Relation'),
    functions: indices('Function'),
    rigid: new Set(system.rigid.map(({ name }) => name)),
  }
}

/** Returns a copy that shares no mutable state with the original. */
export const copy = (structure: Structure): Structure => ({
  ...structure,
  sizes: [...structure.sizes],
  capacities: [...structure.capacities],
  names: structure.names.map((list) => [...list]),
  ids: structure.ids.map((map) => new Map(map)),
  relations: structure.relations.map((table) => ({ ...table, values: table.values.slice() })),
  functions: structure.functions.map((table) => ({ ...table, values: table.values.slice() })),
})

// --- elements

/**
 * Returns the index of a sort, symbol or variable.
 * @throws RangeError if the name is unknown.
 */
export const lookUpIndex = (indices: ReadonlyMap<string, number>, name: string): number => {
  const index = indices.get(name)
  if (index === undefined) throw new RangeError(`${name} is not declared in this system`)
  return index
}

/** Returns the number of elements in a sort. */
export const sizeOf = (structure: Structure, sort: string): number =>
  structure.sizes[lookUpIndex(structure.vocabulary.sorts, sort)] ?? 0

/** Adds an element to a sort and returns its id. The element is in no relation, and functions map it to element 0. */
export const grow = (structure: Structure, sort: string, name: string): number => {
  const index = lookUpIndex(structure.vocabulary.sorts, sort)
  const id = structure.sizes[index] ?? 0
  const capacity = structure.capacities[index] ?? 0
  // The tables are full, so double the sort's capacity.
  if (id === capacity) {
    structure.capacities[index] = 2 * capacity
    for (const table of structure.relations) relocate(structure, table, (length) => new Uint8Array(length))
    for (const table of structure.functions) relocate(structure, table, (length) => new Int32Array(length))
  }
  structure.sizes[index] = id + 1
  structure.names[index]?.push(name)
  structure.ids[index]?.set(name, id)
  return id
}

/** Removes all elements of a sort, and resets every table that has an argument of that sort. */
export const clearSort = (structure: Structure, sort: string): void => {
  const index = lookUpIndex(structure.vocabulary.sorts, sort)
  structure.sizes[index] = 0
  structure.names[index]?.splice(0)
  structure.ids[index]?.clear()
  for (const tables of [structure.relations, structure.functions])
    for (const { sorts, values } of tables) if (sorts.includes(index)) values.fill(0)
}

/** Returns the name of an element, or its sort and id if the element does not exist. */
export const nameOf = (structure: Structure, sort: string, id: number): string =>
  structure.names[lookUpIndex(structure.vocabulary.sorts, sort)]?.[id] ?? `${sort} ${id}`

/** Returns the id of the named element, or undefined if it does not exist. */
export const idOf = (structure: Structure, sort: string, name: string): number | undefined =>
  structure.ids[lookUpIndex(structure.vocabulary.sorts, sort)]?.get(name)

// --- tables

/** Returns true if the relation contains the tuple of element ids. */
export const holds = (structure: Structure, symbol: RelationSymbol, ids: readonly number[]): boolean => {
  const table = relationTable(structure, symbol)
  return table.values[offsetOf(table, ids)] === 1
}

/** Sets whether the relation holds for a tuple. */
export const setRelation = (
  structure: Structure,
  symbol: RelationSymbol,
  ids: readonly number[],
  value: boolean,
): void => {
  const table = relationTable(structure, symbol)
  table.values[offsetOf(table, ids)] = value ? 1 : 0
}

/** Returns the element id to which the function maps the tuple. */
export const valueOf = (structure: Structure, symbol: FunctionSymbol, ids: readonly number[]): number => {
  const table = functionTable(structure, symbol)
  return table.values[offsetOf(table, ids)] ?? 0
}

/** Sets the value of the function at a tuple. */
export const assign = (structure: Structure, symbol: FunctionSymbol, ids: readonly number[], value: number): void => {
  const table = functionTable(structure, symbol)
  table.values[offsetOf(table, ids)] = value
}

/** Applies a relation or function change in place. Ignores `Element` changes. */
export const applyChange = (structure: Structure, change: Change): void => {
  if (change.kind === 'Relation') setRelation(structure, change.symbol, change.ids, change.value === 1)
  if (change.kind === 'Function') assign(structure, change.symbol, change.ids, change.value)
}

/** Formats a change to a structure, for example `log(2, 1:3): no longer true`. */
export const showChange = (structure: Structure, change: Change): string => {
  if (change.kind === 'Element') return `new ${change.sort} ${nameOf(structure, change.sort, change.id)}`
  const { symbol, ids } = change
  const names = ids.map((id, index) => nameOf(structure, symbol.sorts[index] ?? '', id)).join(', ')
  return change.kind === 'Relation'
    ? `${symbol.name}(${names}): ${change.value === 1 ? 'now true' : 'no longer true'}`
    : `${symbol.name}(${names}): now ${nameOf(structure, change.symbol.result, change.value)}`
}

/** Returns the table of a relation. Throws a RangeError if the symbol is unknown. */
export const relationTable = (structure: Structure, symbol: RelationSymbol): RelationTable => {
  const table = structure.relations[lookUpIndex(structure.vocabulary.relations, symbol.name)]
  if (table === undefined) throw new RangeError(symbol.name)
  return table
}

/** Returns the table of a function. Throws a RangeError if the symbol is unknown. */
const functionTable = (structure: Structure, symbol: FunctionSymbol): FunctionTable => {
  const table = structure.functions[lookUpIndex(structure.vocabulary.functions, symbol.name)]
  if (table === undefined) throw new RangeError(symbol.name)
  return table
}

/** Returns the offset of a tuple in the `values` array of a table. */
export const offsetOf = (table: Layout, ids: readonly number[]): number =>
  (ids[0] ?? 0) * table.stride0 + (ids[1] ?? 0) * table.stride1 + (ids[2] ?? 0) * table.stride2

/** Visits every tuple over the sorts in lexicographic order. The array passed to `visit` is reused between calls. */
export const forEachTuple = (
  structure: Structure,
  sorts: readonly number[],
  visit: (ids: readonly number[]) => void,
): void => {
  const ids = sorts.map(() => 0)
  /** Enumerates all values of the arguments from `position` onward, with the earlier ones fixed. */
  const from = (position: number): void => {
    const sort = sorts[position]
    if (sort === undefined) return visit(ids)
    const size = structure.sizes[sort] ?? 0
    for (let id = 0; id < size; id++) {
      ids[position] = id
      from(position + 1)
    }
  }
  from(0)
}

const symbolsOfKind = <Kind extends SymbolOf['kind']>(
  { symbols }: Vocabulary,
  kind: Kind,
): readonly Extract<SymbolOf, { readonly kind: Kind }>[] =>
  symbols.filter((symbol): symbol is Extract<SymbolOf, { readonly kind: Kind }> => symbol.kind === kind)

const sortIndices = ({ sorts }: Vocabulary, names: readonly string[]): readonly number[] =>
  names.map((name) => lookUpIndex(sorts, name))

/** Computes the strides of a row-major table over the argument sorts, each sized to its capacity. */
const layoutOf = (sorts: readonly number[], capacities: readonly number[]): Layout => {
  if (sorts.length > MAX_ARITY) throw new RangeError(`a symbol may have at most ${MAX_ARITY} arguments`)
  const stride = (position: number): number =>
    position < sorts.length
      ? sorts.slice(position + 1).reduce((length, sort) => length * (capacities[sort] ?? 1), 1)
      : 0
  return { sorts, stride0: stride(0), stride1: stride(1), stride2: stride(2) }
}

const tableLength = ({ sorts }: Layout, capacities: readonly number[]): number =>
  sorts.reduce((length, sort) => length * (capacities[sort] ?? 1), 1)

/** Reallocates a table for the current capacities and copies its values. */
const relocate = <Values extends Uint8Array | Int32Array>(
  structure: Structure,
  table: Layout & { values: Values },
  allocate: (length: number) => Values,
): void => {
  const layout = layoutOf(table.sorts, structure.capacities)
  const length = tableLength(layout, structure.capacities)
  // The table has no argument of the sort that grew.
  if (length === table.values.length) return
  const values = allocate(length)
  forEachTuple(structure, table.sorts, (ids) => {
    values[offsetOf(layout, ids)] = table.values[offsetOf(table, ids)] ?? 0
  })
  table.values = values
  table.stride0 = layout.stride0
  table.stride1 = layout.stride1
  table.stride2 = layout.stride2
}
