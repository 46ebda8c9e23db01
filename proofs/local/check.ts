/**
 * The tie between core and proof, whatever the depth: all pairs of the real server and an abstract state to which its own steps
 * and anything that the others may do can lead, until there are no more. In each pair everything that may happen to the server
 * happens: the step must be actions of the abstract system, say what is so, and keep the relation (relation.ts).
 */
import { makeInterner } from '../exploration/engine/intern.js'
import { makePairs } from '../exploration/engine/pairs.js'
import { readCells } from '../exploration/system/cells.js'
import type { NodeState } from '../exploration/system/node-state.js'
import type { LocalCounterexample, Work } from './pair.js'
import { add, expand } from './pair.js'
import { makeServerSteps } from './server-steps.js'
import type { LocalBounds, LocalSetting, Subject } from './setting.js'
import { makeSetting, theCore } from './setting.js'

// --- model

export interface Progress {
  readonly pairs: number
  /** Of them, those in which everything has happened. */
  readonly done: number
}

export interface LocalCheck extends Progress {
  readonly verdict: 'Held' | 'Violated' | 'Unfinished'
  /** All different ones, with their disks. */
  readonly servers: readonly NodeState[]
  /** So many different abstract states. */
  readonly abstract: number
  /** Events that have happened to the server. */
  readonly events: number
  /** Pairs by what the server is and its phase. */
  readonly roles: Readonly<Record<string, number>>
  readonly counterexample?: LocalCounterexample
}

// --- operations

export interface Options {
  readonly subject?: Subject
  /** Asked before each pair. */
  readonly mayGoOn?: (progress: Progress) => boolean
}

export const checkLocally = (
  bounds: LocalBounds,
  { subject = theCore, mayGoOn = () => true }: Options = {},
): LocalCheck => {
  const work = begin(makeSetting(bounds, subject), subject)
  const { pairs } = work
  let done = 0
  let counterexample: LocalCounterexample | undefined
  for (; done < pairs.length && counterexample === undefined; done += 1) {
    if (!mayGoOn({ pairs: pairs.length, done })) return reportOf(work, done, 'Unfinished')
    counterexample = expand(work, done)
  }
  return counterexample === undefined
    ? reportOf(work, done, 'Held')
    : { ...reportOf(work, done, 'Violated'), counterexample }
}

const begin = (setting: LocalSetting, subject: Subject): Work => {
  const states = makeInterner<string>((text) => text)
  const work: Work = {
    setting,
    steps: makeServerSteps(setting, subject),
    states,
    moves: [],
    pairs: [],
    seen: makePairs(),
    known: [],
    places: makePairs(),
    events: 0,
  }
  setting.project()
  const state = states.numberOf(readCells(setting.cells))
  add(work, { node: work.steps.first, state, from: -1, cause: { kind: 'Start' } })
  return work
}

const serversOf = ({ pairs, steps }: Work): readonly NodeState[] =>
  [...new Set(pairs.map(({ node }) => node))].map(steps.nodes.valueOf)

const reportOf = (work: Work, done: number, verdict: LocalCheck['verdict']): LocalCheck => {
  const { pairs, steps, states, events } = work
  const roles: Record<string, number> = {}
  for (const { node } of pairs) {
    const { role } = steps.nodes.valueOf(node).peer
    const name = 'phase' in role ? `${role.kind} ${role.phase.kind}` : role.kind
    roles[name] = (roles[name] ?? 0) + 1
  }
  return { verdict, pairs: pairs.length, done, servers: serversOf(work), abstract: states.size(), events, roles }
}
