/** The explorer must reach the same states as a naive search. Otherwise it could report "held" by skipping states. */
import { describe, expect, it } from 'vitest'
import { makeInterner, serialize } from '../../../simulation/exploration/engine/intern.js'
import { search } from '../../../simulation/exploration/engine/search.js'
import type { Model } from '../../../simulation/exploration/model.js'
import { makeModel } from '../../../simulation/exploration/model.js'
import type { Reductions } from '../../../simulation/exploration/reductions.js'
import { allReductions, noReductions } from '../../../simulation/exploration/reductions.js'
import type { Bounds } from '../../../simulation/exploration/system/bounds.js'
import { boundsOf, fastBoundsOf, serversOf } from '../../../simulation/exploration/system/bounds.js'
import type { NodeState } from '../../../simulation/exploration/system/node-state.js'
import { serializeNode } from '../../../simulation/exploration/system/node-state.js'
import { applyWrite } from '../../../simulation/refinement/disk.js'
import * as Histories from '../../../src/core/history.js'
import { rules } from '../../../src/core/rules.js'
import { exploreNaively } from './naive.js'

type States = readonly (readonly NodeState[])[]

/** Returns the server states in each global state that the explorer expands. */
const exploredStates = (bounds: Bounds, reductions: Reductions, fault = (model: Model): Model => model): States => {
  const model = fault(makeModel({ bounds, rules, reductions }))
  const states: (readonly NodeState[])[] = []
  const successors: Model['successors'] = (state, visit) => {
    states.push(serversOf(bounds).map((server) => model.nodeStateOf(state, server)))
    model.successors(state, visit)
  }
  const { verdict } = search({ ...model, successors }, { maxStates: 100_000, subsumes: reductions.subsumption })
  expect(verdict).toBe('Held')
  return states
}

/**
 * Serializes the parts of a server that no reduction changes: its role, leader phase, commit point and eventual disk
 * contents.
 */
const observable = ({ peer: { role, history }, disk, writes }: NodeState): string =>
  serialize([
    role.kind,
    role.kind === 'Leading' ? role.phase.kind : undefined,
    Histories.committedZxid(history),
    writes.reduce(applyWrite, disk),
  ])

/**
 * Counts the states that one search reaches and the other misses. Two servers are equal if `view` returns the same
 * text.
 */
const difference = (expected: States, actual: States, view: (node: NodeState) => string) => {
  const { intern } = makeInterner(view)
  const numbers = new Map([...new Set([...expected, ...actual].flat())].map((node) => [node, intern(node)]))
  const keysOf = (states: States) =>
    new Set(
      states.map((nodes) =>
        nodes
          .map((node) => numbers.get(node))
          .sort()
          .join(),
      ),
    )
  const [wanted, found] = [keysOf(expected), keysOf(actual)]
  return {
    missing: [...wanted].filter((key) => !found.has(key)).length,
    extra: [...found].filter((key) => !wanted.has(key)).length,
  }
}

const NONE = { missing: 0, extra: 0 }
const pair = { servers: 2, transactions: 1, timeouts: 0, restarts: 0 }

describe('the explorer, compared with a naive search', () => {
  it.each<[string, Bounds, number]>([
    ['a timeout', boundsOf({ ...pair, timeouts: 1 }), 525],
    ['a restart', boundsOf({ ...pair, restarts: 1 }), 503],
    ['three servers', boundsOf({ ...pair, servers: 3 }), 290],
    [
      'an observer',
      { ...boundsOf({ servers: 1, transactions: 2, timeouts: 0, restarts: 1 }), observers: 1, leaderships: 1 },
      894,
    ],
    ['real elections and a timeout', fastBoundsOf({ ...pair, timeouts: 1 }), 868],
    ['real elections and a restart', fastBoundsOf({ ...pair, restarts: 1 }), 1022],
  ])('reaches the same states with %s', (_, bounds, reducedCount) => {
    const naive = exploreNaively(bounds)
    const reduced = exploredStates(bounds, allReductions)
    expect(difference(naive, exploredStates(bounds, noReductions), serializeNode)).toEqual(NONE)
    expect(difference(naive, reduced, observable)).toEqual(NONE)
    expect(reduced.length).toBe(reducedCount)
  })

  it.each<[string, (model: Model) => Model]>([
    [
      'an action that is never enabled',
      (model) => ({
        ...model,
        successors: (state, visit) => {
          const kinds = model.transitionsFrom(state).map(([first]) => first?.kind)
          model.successors(state, (next, violation) => {
            if (kinds.shift() !== 'Crash') visit(next, violation)
          })
        },
      }),
    ],
    [
      'a reduction that merges different states',
      (model) => ({
        ...model,
        canonicalize: (state, into, fingerprint) => {
          const permutation = model.canonicalize(state, into, fingerprint)
          fingerprint.set(fingerprint.map((half) => half & 7))
          return permutation
        },
      }),
    ],
  ])('the comparison detects the states that a faulty explorer skips: %s', (_, fault) => {
    const bounds = boundsOf({ ...pair, transactions: 0, restarts: 1 })
    const { missing } = difference(exploreNaively(bounds), exploredStates(bounds, allReductions, fault), observable)
    expect(missing).toBeGreaterThan(0)
  })
})
