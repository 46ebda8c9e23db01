/**
 * The protocol (spec/protocol) as a pure function. The refinement checker performs actions on mutable tables, so `next`
 * loads a state into them, runs the checker and saves the result as a plain value.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { compileSystem } from '../../spec/logic/perform.js'
import type { Structure } from '../../spec/logic/structure.js'
import { clearSort, grow, sizeOf, valueOf } from '../../spec/logic/structure.js'
import { learnerOf } from '../../spec/protocol/symbols.js'
import { protocol } from '../../spec/protocol/system.js'
import type { ServerId } from '../../src/core/configuration.js'
import * as Zxids from '../../src/core/zxid.js'
import type { AbstractSystem } from '../refinement/abstract-system.js'
import { makeAbstractSystem } from '../refinement/abstract-system.js'
import type { Observation } from '../refinement/mapping.js'
import { applyObservation } from '../refinement/mapping.js'
import { protocolMapping } from '../refinement/protocol-mapping.js'
import type { Universe } from '../refinement/universe.js'
import { makeUniverse } from '../refinement/universe.js'
import type { Violation } from '../refinement/violation.js'
import type { Bounds } from './bounds.js'
import { serversOf, votersOf } from './bounds.js'

export interface SpecificationState {
  /** The facts about servers, epochs and zxids. */
  readonly facts: Facts
  /** The facts about each connection. */
  readonly connections: readonly Facts[]
  /** The transaction that was proposed under each zxid. */
  readonly contents: readonly unknown[]
}

export interface Specification {
  readonly initial: SpecificationState
  /** Performs the actions that explain one step of a server. Returns a violation if the protocol forbids one. */
  readonly next: (
    state: SpecificationState,
    server: ServerId,
    observations: readonly Observation[],
  ) => Either<Violation, SpecificationState>
}

export const makeSpecification = (bounds: Bounds): Specification => {
  const universe = universeWithin(bounds)
  let violations: Violation[] = []
  const system: AbstractSystem = makeAbstractSystem({
    // The universe must not grow, so a zxid beyond the bounds is a violation.
    universe: { ...universe, propose: (zxid) => system.reader.transactionOf(zxid) },
    specification: compileSystem(protocol),
    isOver: () => violations.length > 0,
    onViolation: (violation) => violations.push(violation),
    onChange: () => undefined,
  })
  return {
    initial: save(system),
    next: (state, server, observations) => {
      if (observations.length === 0) return right(state)
      violations = []
      load(system, state)
      for (const observation of observations) applyObservation(system, server, observation, protocolMapping)
      const [violation] = violations
      return violation === undefined ? right(save(system)) : left(violation)
    },
  }
}

/** Returns all servers, quorums, epochs and zxids that the bounds allow. */
const universeWithin = (bounds: Bounds): Universe => {
  const { leaderships: epochs, transactions } = bounds
  const quorums = { kind: 'Majority', voters: votersOf(bounds) } as const
  const universe = makeUniverse(serversOf(bounds), quorums, epochs, Zxids.ZERO, protocol)
  // Looking up the highest epoch creates all of them.
  universe.epochOf(epochs)
  for (let epoch = 1; epoch <= epochs; epoch += 1)
    for (let counter = 1; counter <= transactions; counter += 1) universe.propose(Zxids.zxid(epoch, counter))
  return universe
}

// --- saving and loading. The rest of this file only copies the checker's tables.

const save = ({ universe: { structure }, contents }: AbstractSystem): SpecificationState => {
  const learner = (connection: number): number => valueOf(structure, learnerOf.symbol, [connection])
  // The protocol never compares the ids of connections, so only the order of each learner's connections matters.
  const connections = Array.from({ length: sizeOf(structure, 'connection') }, (_, connection) => connection)
    .sort((one, other) => learner(one) - learner(other))
    .map((connection) => read(rowsOf(structure, connection)))
  return { facts: read(tablesOf(structure)), connections, contents: [...contents] }
}

const load = ({ universe: { structure }, contents }: AbstractSystem, state: SpecificationState): void => {
  write(tablesOf(structure), state.facts)
  clearSort(structure, 'connection')
  for (const [index, facts] of state.connections.entries())
    write(rowsOf(structure, grow(structure, 'connection', `c${index + 1}`)), facts)
  contents.splice(0, contents.length, ...state.contents)
}

/** The cells that are not zero in a list of tables, each as `table:offset:value`. */
type Facts = string

type Table = Uint8Array | Int32Array

/** Returns the tables that can change, except those about connections. */
const tablesOf = ({ relations, functions, vocabulary }: Structure): readonly Table[] =>
  [...relations, ...functions]
    .filter(({ symbol }) => symbol.sorts[0] !== 'connection' && !vocabulary.rigid.has(symbol.name))
    .map(({ values }) => values)

/** Returns a connection's row in each table about connections. */
const rowsOf = ({ relations, functions }: Structure, connection: number): readonly Table[] =>
  [...relations, ...functions]
    .filter(({ symbol }) => symbol.sorts[0] === 'connection')
    .map(({ values, stride0 }) => values.subarray(connection * stride0, (connection + 1) * stride0))

const read = (tables: readonly Table[]): Facts => {
  const cells: string[] = []
  for (const [index, table] of tables.entries())
    for (let offset = 0; offset < table.length; offset += 1)
      if (table[offset] !== 0) cells.push(`${index}:${offset}:${table[offset]}`)
  return cells.join()
}

const write = (tables: readonly Table[], facts: Facts): void => {
  for (const table of tables) table.fill(0)
  for (const cell of facts === '' ? [] : facts.split(',')) {
    const [index, offset, value] = cell.split(':')
    const table = tables[Number(index)]
    if (table !== undefined) table[Number(offset)] = Number(value)
  }
}
