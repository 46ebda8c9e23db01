/**
 * Abstract states by number: the abstract state is part of the explored state. An abstract step is computed once for each abstract
 * state that it is taken in.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Structure } from '../../../spec/logic/structure.js'
import type { AbstractStep, AbstractSystem } from './abstract-steps.js'
import { makeAbstractSystem, takeAbstractSteps } from './abstract-steps.js'
import type { Bounds } from './bounds.js'
import { isReconfigured } from './bounds.js'
import type { Cells } from './cells.js'
import { makeCells, permutedCells, readCells, writeCells } from './cells.js'
import { renamedTransaction } from './configurations.js'
import type { Interner } from '../engine/intern.js'
import { makeInterner } from '../engine/intern.js'
import type { Violation } from '../../refinement/violation.js'

// --- model

/** What a dead-variable projection leaves out of abstract states. */
export interface Projection {
  /** Symbols that are left out altogether. `isChanging`: configurations change. */
  readonly without: (isChanging: boolean) => ReadonlySet<string>
  readonly of: (structure: Structure, isChanging: boolean) => Projecting
}

export interface Projecting {
  /** Takes away what nothing asks for any more. */
  readonly project: () => void
  /** The leader has gone, and will not come back to the epochs that it led. */
  readonly projectLeader: (leader: number) => void
}

export interface Abstraction {
  /** Number of the abstract state in which nothing has happened. */
  readonly initial: number
  /** Number of the abstract state after the steps, or the violation in one of them. */
  readonly after: (state: number, steps: readonly AbstractStep[]) => number | Violation
  /** Number of the state in which the servers have other names: `images[n - 1]` for n. */
  readonly renamed: (state: number, images: readonly ServerId[]) => number
  /** The text that identifies the state. */
  readonly textOf: (state: number) => string
  /** Two hashes of the state. */
  readonly highOf: (state: number) => number
  readonly lowOf: (state: number) => number
  /** So many abstract states have come up. */
  readonly size: () => number
}

/** `known`: what is kept of a state, and the contents. `whole`: of one state of which this is kept. */
interface Abstract {
  readonly known: string
  readonly whole: string
}

/** All that numbers of abstract states stand for. */
interface Tables {
  readonly system: AbstractSystem
  readonly projecting: Projecting | undefined
  /** Of a whole state, and of what is kept of it. */
  readonly whole: Cells
  readonly kept: Cells
  readonly states: Interner<Abstract>
  readonly isChanging: boolean
}

// --- operations

export const makeAbstraction = (bounds: Bounds, projection: Projection | undefined): Abstraction => {
  const system = makeAbstractSystem(bounds)
  const { structure } = system.universe
  const isChanging = isReconfigured(bounds)
  const whole = makeCells(structure, new Set())
  const states = makeInterner<Abstract>(({ known }) => known)
  const tables: Tables = {
    system,
    projecting: projection?.of(structure, isChanging),
    whole,
    kept: projection === undefined ? whole : makeCells(structure, projection.without(isChanging)),
    states,
    isChanging,
  }
  const genesis = readCells(whole)
  return {
    initial: states.numberOf({ known: knownText(tables), whole: genesis }),
    after: (state, steps) => after(tables, state, steps),
    renamed: (state, images) => renamed(tables, state, images),
    textOf: (state) => states.valueOf(state).known,
    highOf: states.highOf,
    lowOf: states.lowOf,
    size: states.size,
  }
}

/** Of the present state. */
const knownText = ({ projecting, kept, system }: Tables): string => {
  projecting?.project()
  return readCells(kept) + String.fromCharCode(...system.contents)
}

const after = (tables: Tables, state: number, steps: readonly AbstractStep[]): number | Violation => {
  const { system, projecting, kept, states } = tables
  const { known, whole } = states.valueOf(state)
  for (let id = 0; id < system.contents.length; id += 1) system.contents[id] = known.charCodeAt(kept.length + id)
  system.isWhole = false
  writeCells(kept, known)
  const violation = takeAbstractSteps(system, steps, (leader) => projecting?.projectLeader(leader))
  if (violation !== undefined) return violation
  const next = knownText(tables)
  const number = states.find({ known: next, whole })
  if (number !== undefined) return number
  // A new one: the statements are checked, on a whole state of which this is kept.
  system.isWhole = true
  writeCells(tables.whole, whole)
  const broken = takeAbstractSteps(system, steps, () => undefined)
  return broken ?? states.numberOf({ known: next, whole: readCells(tables.whole) })
}

const renamed = ({ kept, whole, states, isChanging }: Tables, state: number, images: readonly ServerId[]): number => {
  const abstract = states.valueOf(state)
  const contents = abstract.known.slice(kept.length)
  return states.numberOf({
    known: permutedCells(kept, abstract.known, images) + (isChanging ? renamedContents(contents, images) : contents),
    whole: permutedCells(whole, abstract.whole, images),
  })
}

/** Of contents, reconfigurations alone are about servers. */
const renamedContents = (text: string, images: readonly ServerId[]): string =>
  Array.from(text, (one) =>
    String.fromCharCode(renamedTransaction(one.charCodeAt(0), (server) => images[server - 1] ?? server)),
  ).join('')
