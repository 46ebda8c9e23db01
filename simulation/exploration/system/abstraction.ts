/**
 * Interns abstract states, so that a state vector needs to store only an id.
 *
 * An *abstract state* is a state of the specification: spec/protocol, or spec/zab.ts with reconfiguration. Its
 * *projection* omits the *dead* facts, which no future step reads. A state's `key` has three parts: the cells of its
 * projection, one character per zxid for the transaction proposed under that zxid (`contents`), and its connections.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Structure } from '../../../spec/logic/structure.js'
import type { FiniteSystem, ObservedStep, Projector, Release } from './finite-system.js'
import { makeFiniteSystem } from './finite-system.js'
import type { Bounds } from './bounds.js'
import { hasReconfigurations } from './bounds.js'
import type { ConnectionEncoding } from './connection-encoding.js'
import { makeConnectionEncoding, NO_CONNECTIONS } from './connection-encoding.js'
import type { NodeState } from './node-state.js'
import type { StateEncoding } from './state-encoding.js'
import { makeStateEncoding, permuteEncodedState, encodeState, loadState } from './state-encoding.js'
import { permuteTransaction } from './configurations.js'
import type { Interner } from '../engine/intern.js'
import { makeInterner } from '../engine/intern.js'
import type { Universe } from '../../refinement/universe.js'
import type { Violation } from '../../refinement/violation.js'

/** Removes the parts of an abstract state that no future step reads (reductions/dead-variables.ts). */
export interface Projection {
  /** The symbols that are omitted entirely. */
  readonly omittedSymbols: ReadonlySet<string>
  /** Returns the connections that a server stops using in a step. */
  readonly releasesOf: (before: NodeState, after: NodeState) => readonly Release[]
  /** Adds the removed facts that a step needs, and that the real state implies. */
  readonly restore: (universe: Universe, step: ObservedStep) => void
  readonly of: (structure: Structure) => Projector
}

export interface Abstraction {
  /** The id of the initial abstract state. */
  readonly initial: number
  /** Returns the id of the state after the step, or the first violation. */
  readonly applyStep: (state: number, step: ObservedStep) => number | Violation
  /** Returns the id of the state in which each server n is replaced by `images[n - 1]`. */
  readonly permute: (state: number, images: readonly ServerId[]) => number
  /** Returns the serialized state. */
  readonly textOf: (state: number) => string
  /** Returns the high half of the state's 64-bit hash. */
  readonly highOf: (state: number) => number
  readonly lowOf: (state: number) => number
  /** Returns the number of distinct abstract states so far. */
  readonly size: () => number
}

interface AbstractState {
  /** Identifies the state. */
  readonly key: string
  /** The first unprojected state that the search found with this key. Only reconfiguration needs it. */
  readonly full: string
}

/** The interned abstract states and their encodings. */
interface Tables {
  readonly system: FiniteSystem
  readonly projection: Projection | undefined
  readonly projector: Projector
  readonly projected: StateEncoding
  readonly connections: ConnectionEncoding
  /**
   * The encoding of unprojected states, in which the monitor checks the invariant and the properties. It is undefined
   * for the protocol, because they are proved for all its runs.
   */
  readonly full: StateEncoding | undefined
  readonly states: Interner<AbstractState>
}

/** Creates the table of abstract states. States with the same projection share an id. */
export const makeAbstraction = (bounds: Bounds, projection: Projection | undefined): Abstraction => {
  const system = makeFiniteSystem(bounds)
  const { structure } = system.universe
  const isReconfigurable = hasReconfigurations(bounds)
  const omitted = projection?.omittedSymbols ?? new Set()
  const states = makeInterner<AbstractState>(({ key }) => key)
  const tables: Tables = {
    system,
    projection,
    projector: projection?.of(structure) ?? (() => undefined),
    projected: makeStateEncoding(structure, omitted),
    connections: isReconfigurable ? NO_CONNECTIONS : makeConnectionEncoding(system.universe, omitted),
    full: isReconfigurable ? makeStateEncoding(structure, new Set()) : undefined,
    states,
  }
  return {
    initial: states.intern({ key: keyOf(tables), full: tables.full === undefined ? '' : encodeState(tables.full) }),
    applyStep: (state, step) => applyStep(tables, state, step),
    permute: (state, images) => permute(tables, state, images),
    textOf: (state) => states.valueOf(state).key,
    highOf: states.highOf,
    lowOf: states.lowOf,
    size: states.size,
  }
}

/** Returns the key of the current state, which must already be projected. */
const keyOf = ({ projected, system, connections }: Tables): string =>
  encodeState(projected) + String.fromCharCode(...system.contents.map(Number)) + connections.encode()

/**
 * Applies a server's step to the abstract state with id `state`. Returns the id of the result, or the violation. The
 * step runs on the projection first, which is enough if the result is already known.
 */
const applyStep = (tables: Tables, state: number, step: ObservedStep): number | Violation => {
  const { system, projector, projected, connections, states } = tables
  const { key, full } = states.valueOf(state)
  loadState(projected, key)
  for (let id = 0; id < system.contents.length; id += 1) system.contents[id] = key.charCodeAt(projected.length + id)
  connections.load(key.slice(projected.length + system.contents.length))
  tables.projection?.restore(system.universe, step)
  const violation = system.applyStep(step, projector)
  if (violation !== undefined) return violation
  const next = keyOf(tables)
  if (tables.full === undefined) return states.intern({ key: next, full })
  // The lookup compares only `key`, so the outdated `full` does not matter.
  const knownId = states.find({ key: next, full })
  if (knownId !== undefined) return knownId
  // The key is new. Repeat the step on the complete state, because the invariant and the properties read dead facts.
  loadState(tables.full, full)
  const broken = system.applyStep(step)
  return broken ?? states.intern({ key: next, full: encodeState(tables.full) })
}

/** Returns the id of the abstract state in which each server n is replaced by `images[n - 1]`. */
const permute = (tables: Tables, state: number, images: readonly ServerId[]): number => {
  const { projected, connections, system, states } = tables
  const { key, full } = states.valueOf(state)
  const contentsEnd = projected.length + system.contents.length
  return states.intern({
    key:
      permuteEncodedState(projected, key, images) +
      permuteContents(key.slice(projected.length, contentsEnd), images) +
      connections.permute(key.slice(contentsEnd), images),
    full: tables.full === undefined ? full : permuteEncodedState(tables.full, full, images),
  })
}

/** Permutes the server ids in transaction contents. Only reconfigurations contain them. */
const permuteContents = (text: string, images: readonly ServerId[]): string =>
  Array.from(text, (character) =>
    String.fromCharCode(permuteTransaction(character.charCodeAt(0), (server) => images[server - 1] ?? server)),
  ).join('')
