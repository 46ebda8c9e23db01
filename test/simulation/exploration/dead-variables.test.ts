/** Tests the soundness argument of the dead-variable reduction: removing facts enables no action of the protocol. */
import { describe, expect, it } from 'vitest'
import { noReductions } from '../../../simulation/exploration/reductions.js'
import { deadVariables } from '../../../simulation/exploration/reductions/dead-variables.js'
import type { Projection } from '../../../simulation/exploration/system/abstraction.js'
import { successors } from '../../../simulation/exploration/system/actions.js'
import type { Bounds } from '../../../simulation/exploration/system/bounds.js'
import { boundsOf } from '../../../simulation/exploration/system/bounds.js'
import { initialState, makeEnsembleModel } from '../../../simulation/exploration/system/ensemble.js'
import { compileSystem } from '../../../spec/logic/perform.js'
import type { Structure } from '../../../spec/logic/structure.js'
import { copy, forEachTuple, lookUpIndex, relationTable, setRelation } from '../../../spec/logic/structure.js'
import { sentUpToDate } from '../../../spec/protocol/symbols.js'
import { protocol } from '../../../spec/protocol/system.js'
import { durable } from '../../../spec/symbols.js'
import { rules } from '../../../src/core/rules.js'
import { inFullRun } from '../../support/campaign.js'

const { failing } = compileSystem(protocol)

/** `connect` may reuse a removed connection, which stands for a new one. */
const actions = protocol.actions.filter(({ name }) => name !== 'connect')

/** Adds each action to `found` that some arguments enable in `after` but not in `before`. */
const findEnabled = (before: Structure, after: Structure, found: Set<string>): void => {
  for (const { name, parameters } of actions) {
    const sorts = parameters.map(({ sort }) => lookUpIndex(after.vocabulary.sorts, sort))
    forEachTuple(after, sorts, (ids) => {
      if (failing(after, name, ids).length === 0 && failing(before, name, ids).length > 0) found.add(name)
    })
  }
}

/** Explores the bounds, and returns the actions that a projection enables. `dropMore` removes further facts. */
const enabledByProjection = (bounds: Bounds, dropMore?: (structure: Structure) => void): readonly string[] => {
  const original = deadVariables.protocol
  if (original === undefined) throw new Error('expected a projection for the protocol')
  const found = new Set<string>()
  const projection: Projection = {
    ...original,
    of: (structure) => {
      const project = original.of(structure)
      return (step) => {
        const before = copy(structure)
        project(step)
        dropMore?.(structure)
        findEnabled(before, structure, found)
      }
    },
  }
  const hooks = { projection, classify: undefined, checkSideConditions: undefined, reduce: () => undefined }
  const ensemble = makeEnsembleModel({ bounds, rules, reductions: noReductions }, hooks)
  const states = new Map([['initial', initialState(ensemble)]])
  // A Map iterator also yields the entries that are added during the loop.
  for (const state of states.values())
    successors(ensemble, state, (next, violation) => {
      // Only the additional removals may cause a spurious violation.
      if (dropMore === undefined) expect(violation).toBeUndefined()
      if (violation === undefined && found.size === 0) states.set(next.join(), next.slice())
    })
  expect(states.size).toBeGreaterThan(1)
  return [...found]
}

const pair = { servers: 2, transactions: 1, timeouts: 0, restarts: 0 }
const withSnapshots = { ...boundsOf({ ...pair, servers: 1, transactions: 2, restarts: 1 }), observers: 1, window: 0 }

describe('the projection of the protocol', () => {
  it.each<readonly [string, Bounds]>([
    ['a timeout', boundsOf({ ...pair, timeouts: 1 })],
    ...inFullRun(['three servers', boundsOf({ ...pair, servers: 3 })]),
    ['a restart and snapshots', { ...withSnapshots, leaderships: 1 }],
  ])('enables no action with %s', (_, bounds) => {
    expect(enabledByProjection(bounds)).toEqual([])
  })

  it('enables an action if it also removes facts that a guard forbids', () => {
    const [firstServer, firstWrite] = [0, 1]
    const dropDurable = (structure: Structure) =>
      setRelation(structure, durable.symbol, [firstServer, firstWrite], false)
    expect(enabledByProjection(boundsOf(pair), dropDurable)).toEqual(['crash'])
  })

  it('enables no action if it also removes facts that guards only require', () => {
    const dropUpToDate = (structure: Structure) => relationTable(structure, sentUpToDate.symbol).values.fill(0)
    expect(enabledByProjection(boundsOf(pair), dropUpToDate)).toEqual([])
  })
})
