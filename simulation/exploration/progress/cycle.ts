/**
 * Finds a fair cycle in a long run of the stable phase.
 *
 * A livelock rarely returns to the same state, because rounds and epochs grow. The core only compares and increments
 * them, so this module compares the *shapes* of states, in which each round and epoch is replaced by its rank.
 */
import { lastZxid, committedZxid } from '../../../src/core/history.js'
import { lastZxidOn } from '../../refinement/disk.js'
import type { Violation } from '../../refinement/violation.js'
import { serialize } from '../engine/intern.js'
import type { State } from '../engine/transition-system.js'
import { transitionsOf } from '../model.js'
import type { EnsembleModel } from '../system/ensemble.js'
import type { Transition } from '../system/transition.js'
import { hasCommittedProbe, stableSuccessors } from './actions.js'

/** One step of a run: a state, and the index of the successor that follows it. */
export interface Step {
  readonly state: State
  readonly index: number
}

/** Returns the result of each step that the stable phase allows in the state. */
const successorsOf = (ensemble: EnsembleModel, state: State): readonly (State | Violation)[] => {
  const found: (State | Violation)[] = []
  stableSuccessors(ensemble, state, (next, violation) => found.push(violation ?? next.slice()))
  return found
}

/** Returns the labels of `successorsOf`, in the same order. */
export const labelsOf = (ensemble: EnsembleModel, state: State): readonly Transition[] =>
  transitionsOf(ensemble, (visit) => stableSuccessors(ensemble, state, visit)).flat()

/** Returns the first part of the run, from `start` to before `end`, that is fair and can repeat. */
export const findCycle = (
  ensemble: EnsembleModel,
  run: readonly Step[],
): { readonly start: number; readonly end: number } | undefined => {
  const lastSeen = new Map<string, number>()
  for (const [end, { state }] of run.entries()) {
    const shape = shapeOf(ensemble, state)
    const start = lastSeen.get(shape)
    const cycle = run.slice(start ?? end, end)
    if (start !== undefined && isFair(ensemble, cycle) && canRepeat(ensemble, cycle, state)) return { start, end }
    lastSeen.set(shape, end)
  }
  return undefined
}

/** Matches the rounds and the epochs in a serialized state. Negative values are markers, and stay as they are. */
const COUNTERS = [/(?<=round:)\d+/g, /(?<=(?:[eE]poch|reported):)\d+/g]

const shapeOf = (ensemble: EnsembleModel, state: State): string =>
  COUNTERS.reduce(
    (text, counter) => {
      const values = [...new Set(text.match(counter))].map(Number).sort((a, b) => a - b)
      return text.replace(counter, (value) => `#${values.indexOf(Number(value))}`)
    },
    textOf(ensemble, state),
  )

/** Serializes a state. A log appears only as its last and its committed zxid, because each leader appends a probe. */
const textOf = ({ servers, nodes, channels, layout }: EnsembleModel, state: State): string =>
  serialize([
    servers.map((server) => {
      const { peer, disk, writes } = nodes.valueOf(state[server - 1] ?? 0)
      const history = [lastZxid(peer.history), committedZxid(peer.history)]
      return [
        { ...peer, history, failedLeaders: [...peer.failedLeaders] },
        { ...disk, entries: lastZxidOn(disk) },
        writes,
      ]
    }),
    [...state.subarray(layout.channels, layout.abstract)].map(channels.contents.valueOf),
    [...state.subarray(layout.hung)],
  ])

/**
 * Repeats the steps of the cycle from `state`, its end, and checks that each turn restores the shape. Equal ranks could
 * hide a counter that is catching up with a higher one. The number of turns exceeds any such gap.
 */
const canRepeat = (ensemble: EnsembleModel, cycle: readonly Step[], state: State): boolean => {
  const [text, shape] = [textOf(ensemble, state), shapeOf(ensemble, state)]
  const highest = Math.max(...COUNTERS.flatMap((counter) => text.match(counter) ?? []).map(Number))
  let current = state
  for (let turn = 0; turn <= highest; turn += 1) {
    for (const { index } of cycle) {
      const next = successorsOf(ensemble, current)[index]
      if (next === undefined || 'id' in next || hasCommittedProbe(ensemble, next)) return false
      current = next
    }
    if (shapeOf(ensemble, current) !== shape) return false
  }
  return true
}

/** Checks weak fairness: the cycle serves each channel, disk and timer that is ready in all its states. */
const isFair = (ensemble: EnsembleModel, cycle: readonly Step[]): boolean => {
  const ready = cycle.map(({ state }) => labelsOf(ensemble, state).map(sourceOf))
  const served = new Set(cycle.map(({ index }, step) => ready[step]?.[index]))
  return (ready[0] ?? []).every((source) => served.has(source) || ready.some((sources) => !sources.includes(source)))
}

/** Names the channel, disk or timer that causes a transition. */
const sourceOf = (transition: Transition): string => {
  const { kind, server } = transition
  if (kind === 'Expire') return `${server} ${transition.timer}`
  if (kind === 'Arrive' && transition.item.kind === 'Notification') return `${server} notification ${transition.from}`
  return `${server} ${'from' in transition ? transition.from : kind}`
}
