// Tests the progress check: exact state counts for the correct core, injected livelocks, and the limits.
import { describe, expect, it } from 'vitest'
import type { State } from '../../../simulation/exploration/engine/transition-system.js'
import { serialize } from '../../../simulation/exploration/engine/intern.js'
import { transitionsOf } from '../../../simulation/exploration/model.js'
import type { Lasso } from '../../../simulation/exploration/progress.js'
import { exploreProgress, makeTimedEnsemble } from '../../../simulation/exploration/progress.js'
import {
  faultySuccessors,
  hasCommittedProbe,
  stableSuccessors,
} from '../../../simulation/exploration/progress/actions.js'
import { allReductions, noReductions } from '../../../simulation/exploration/reductions.js'
import type { Bounds } from '../../../simulation/exploration/system/bounds.js'
import { initialState } from '../../../simulation/exploration/system/ensemble.js'
import { faults } from '../../../simulation/bugs/catalogue.js'
import type { Fault } from '../../../simulation/bugs/fault.js'
import { noFault, patchCore, withPremises } from '../../../simulation/bugs/fault.js'
import { step } from '../../../src/core/peer.js'
import { inFullRun } from '../../support/campaign.js'

const boundsWith = (bounds: Partial<Bounds>): Bounds => ({
  servers: 2,
  transactions: 0,
  timeouts: 0,
  restarts: 0,
  stops: 0,
  leaderships: 0,
  ...bounds,
})

const run = (fault: Fault, bounds: Partial<Bounds>, maxStates = 5_000_000, reductions = allReductions) =>
  exploreProgress({ ...fault, bounds: boundsWith(bounds), reductions, maxStates })

const lassoOf = (fault: Fault, bounds: Partial<Bounds>): Lasso =>
  run(fault, bounds).counterexample ?? expect.fail('the search found no violation')

/** Follows the steps by their labels in a new model, and then repeats the cycle. Returns the epochs after each turn. */
const replay = (fault: Fault, bounds: Partial<Bounds>, { path, stableFrom, cycleFrom }: Lasso, turns: number) => {
  const ensemble = makeTimedEnsemble({ ...fault, bounds: boundsWith(bounds) })
  let state = initialState(ensemble)
  const take = (successors: typeof stableSuccessors, index: number): void => {
    const found: State[] = []
    successors(ensemble, state, (next) => found.push(next.slice()))
    state = found[index] ?? expect.fail('the step is not enabled')
    expect(hasCommittedProbe(ensemble, state)).toBe(false)
  }
  const indices = path.map((transition, position) => {
    const successors = position < stableFrom ? faultySuccessors : stableSuccessors
    const labels = transitionsOf(ensemble, (visit) => successors(ensemble, state, visit)).map(serialize)
    const index = labels.indexOf(serialize([transition]))
    take(successors, index)
    return index
  })
  return Array.from({ length: turns }, () => {
    for (const index of indices.slice(cycleFrom)) take(stableSuccessors, index)
    return ensemble.servers.map((server) => ensemble.nodes.valueOf(state[server - 1] ?? 0).peer.acceptedEpoch)
  })
}

describe('the correct core', () => {
  it.each([
    [{ servers: 2, transactions: 1, restarts: 1 }, 133_285],
    ...inFullRun(
      [{ servers: 2, transactions: 1, timeouts: 1 }, 443_057],
      [{ servers: 2, restarts: 1, reconfigurations: 1 }, 577_858],
      [{ servers: 1, joiners: 1, restarts: 1, reconfigurations: 1 }, 492_214],
      [{ servers: 3, transactions: 1, stops: 1 }, 1_424_506],
    ),
  ] as const)('makes progress within %o', (bounds, states) => {
    expect(run(noFault, bounds)).toMatchObject({ verdict: 'Held', states, queue: 0 })
  })

  it('makes progress without subsumption', () => {
    expect(run(noFault, { restarts: 1 }, 5_000_000, noReductions).verdict).toBe('Held')
  })

  it('makes progress if unanimous elections also wait for a better vote', () => {
    expect(run({ rules: withPremises({ 'ELEC-5.unanimous': () => false }) }, { restarts: 1 }).verdict).toBe('Held')
  })

  it('makes no progress without a quorum', () => {
    expect(lassoOf(noFault, { servers: 2, stops: 1 }).violation.id).toBe('livelock')
  })
})

describe('an injected bug', () => {
  it('causes a cycle of elections, which replays with growing epochs', () => {
    const [fault, bounds] = [faults['leader waits for every voter'], { servers: 3, stops: 1 }]
    const lasso = lassoOf(fault, bounds)
    expect(lasso).toMatchObject({ violation: { id: 'livelock' }, stableFrom: 1, cycleFrom: 34, path: { length: 65 } })
    expect(lasso.path[0]).toEqual({ kind: 'Stop', server: 1 })
    expect(replay(fault, bounds, lasso, 3)).toEqual([3, 4, 5].map((epoch) => [0, epoch, epoch]))
    expect(run(fault, { servers: 3 }).verdict).toBe('Held')
  })

  it('causes a deadlock after a lost notification', () => {
    const [fault, bounds] = [faults['server never resends its vote'], { timeouts: 1 }]
    const lasso = lassoOf(fault, bounds)
    expect(lasso).toMatchObject({ violation: { id: 'deadlock' }, stableFrom: 1, cycleFrom: 2 })
    expect(lasso.path.map(({ kind }) => kind)).toEqual(['MissNotification', 'Arrive'])
    replay(fault, bounds, lasso, 0)
  })

  it('causes a cycle in which an established leader commits nothing', () => {
    const { violation, path, stableFrom } = lassoOf({ rules: withPremises({ 'BCAST-5.quorum': () => false }) }, {})
    expect([violation.id, stableFrom]).toEqual(['livelock', 0])
    expect(path.map(({ kind }) => kind)).toContain('Submit')
  })

  it.each([
    ['server ids decide between equal zxids of different epochs', { servers: 3, stops: 1 }],
    ['sync batch omits outstanding proposals', { restarts: 1 }],
  ] as const)('causes a cycle that replays: %s', (name, bounds) => {
    const lasso = lassoOf(faults[name], bounds)
    expect(lasso.violation.id).toBe('livelock')
    replay(faults[name], bounds, lasso, 2)
  })

  it('blocks progress if followers do not detect a hung leader', () => {
    const fault = patchCore((config, peer, event) =>
      event.kind === 'TimerFired' && event.timer === 'liveness'
        ? { state: peer, effects: [], clauses: [] }
        : step(config, peer, event),
    )
    const { path, stableFrom } = lassoOf(fault, { servers: 3, stops: 1 })
    expect(path[stableFrom - 1]).toEqual({ kind: 'Hang', server: 3 })
  })
})

describe('a search that a limit ends', () => {
  it('does not hold at the state limit', () => {
    expect(run(noFault, {}, 100).verdict).toBe('Ended')
  })

  it('does not hold if a run neither commits nor repeats', () => {
    const neverRepeats = patchCore((config, peer, event) =>
      step({ ...config, timing: { ...config.timing, finalizeWaitMs: 2 ** 30 } }, peer, event),
    )
    expect(run(neverRepeats, { servers: 3, stops: 1 })).toMatchObject({ verdict: 'Ended', endedBy: 'length' })
  })
})
