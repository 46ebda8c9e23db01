/**
 * Explores small ensembles with the correct core. A different number of states means that the core or the explorer has
 * changed its behaviour, so find the cause before you update it. test/simulation/bugs and test/simulation/museum inject
 * the bugs that the explorer must find.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, isRight, left } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import type { Fault } from '../../../simulation/bugs/fault.js'
import { noFault, patchCore, withPremises } from '../../../simulation/bugs/fault.js'
import type { Bounds, GivenBounds } from '../../../simulation/exploration/bounds.js'
import { boundsOf } from '../../../simulation/exploration/bounds.js'
import { explore, modelOf } from '../../../simulation/exploration/explore.js'
import { search } from '../../../simulation/exploration/search.js'
import type { Action, State } from '../../../simulation/exploration/state.js'
import { nodeOf } from '../../../simulation/exploration/state.js'
import { catalogue } from '../../../simulation/museum/catalogue.js'
import { step } from '../../../src/core/peer.js'
import * as Sequences from '../../../src/core/sequence.js'
import { inFullRun } from '../../support/campaign.js'
import { value } from '../../support/decoded.js'

/** Returns the distinct contents of the servers' disks in all reachable states. */
const reachableDisks = (bounds: Bounds): ReadonlySet<string> => {
  const model = modelOf(bounds, noFault)
  const found = new Set<string>()
  const actionsOf = (state: State): readonly Action[] => {
    found.add(JSON.stringify(state.nodes.map(({ disk }) => disk)))
    return model.actionsOf(state)
  }
  expect(search({ ...model, actionsOf }, () => true).verdict).toBe('Held')
  return found
}

describe('the correct core', () => {
  it('has four states with one server: looking, elected, with acceptedEpoch and with currentEpoch', () => {
    expect(explore(boundsOf({ servers: 1 }), noFault)).toEqual({ verdict: 'Held', states: 4, transitions: 3, depth: 3 })
  })

  it.each<readonly [GivenBounds, number]>([
    [{ servers: 1, transactions: 2, timeouts: 1, restarts: 1 }, 551],
    [{ servers: 2, transactions: 1, timeouts: 1 }, 8149],
    [{ servers: 3, transactions: 1 }, 4477],
    [{ servers: 1, observers: 1, transactions: 1, restarts: 1, window: 0 }, 3226],
    [{ servers: 2, transactions: 1, timeouts: 1, elections: 4 }, 2149],
    [{ servers: 2, transactions: 1, restarts: 1, elections: 4 }, 2710],
    ...inFullRun(
      [{ servers: 2, transactions: 1, restarts: 1 }, 8296],
      [{ servers: 3, transactions: 1, window: 0 }, 4453],
      [{ servers: 1, observers: 1, transactions: 2, restarts: 1, window: 0 }, 12_160],
      [{ servers: 2, transactions: 2, timeouts: 1 }, 47_177],
      [{ servers: 2, transactions: 2, restarts: 1 }, 44_598],
      [{ servers: 2, transactions: 2, timeouts: 1, elections: 4 }, 8868],
      [{ servers: 2, transactions: 2, restarts: 1, elections: 4 }, 12_006],
    ),
  ])('follows the specification within %o, in %i states', (given, states) => {
    expect(explore(boundsOf(given), noFault)).toMatchObject({ verdict: 'Held', states })
  })

  it('still follows the specification if unanimous elections wait for a better vote, which is harmless', () => {
    const waiting: Fault = { rules: withPremises({ 'ELEC-5.unanimous': () => false }) }
    expect(explore(boundsOf({ servers: 2, transactions: 1, elections: 2 }), waiting).verdict).toBe('Held')
  })
})

describe('the model', () => {
  it('lets a crash tear an append of several entries', () => {
    const model = modelOf(boundsOf({ servers: 1, observers: 1, transactions: 2, restarts: 1 }), noFault)
    // The first torn append counts as a violation, so that the search returns the disk that it leaves.
    const next = (state: State, action: Action): Either<unknown, State> => {
      const result = model.next(state, action)
      const isTorn = action.kind === 'Crash' && action.entries > 0
      return isTorn && isRight(result) ? left(nodeOf(result.right, action.server).disk) : result
    }
    const { counterexample } = search({ ...model, next }, () => true)
    expect(counterexample?.path.at(-1)).toMatchObject({ kind: 'Crash', server: 2, entries: 1 })
    expect(counterexample?.violation).toMatchObject({ entries: { length: 1 } })
  })

  it('lets a crash stop a truncation before it reaches the history of the epoch', () => {
    const model = modelOf(boundsOf({ servers: 3, transactions: 2, timeouts: 1, restarts: 1 }), noFault)
    let state = value(model.initial)
    const find = (wanted: Partial<Action>): Action | undefined =>
      model.actionsOf(state).find((each) => isDeepStrictEqual({ ...each, ...wanted }, each))
    const take = (...all: readonly Partial<Action>[]): void => {
      for (const wanted of all)
        state = value(model.next(state, find(wanted) ?? expect.fail(`${JSON.stringify(wanted)} is not enabled`)))
    }
    /** Takes these actions until none is enabled. */
    const drain = (...all: readonly Partial<Action>[]): void => {
      const next = all.find((wanted) => find(wanted) !== undefined)
      if (next === undefined) return
      take(next)
      drain(...all)
    }
    const work = (server: number): readonly Partial<Action>[] => [
      { kind: 'Arrive', server },
      { kind: 'Fsync', server },
    ]
    // Server 1 leads server 2, and logs two proposals alone. Servers 2 and 3 then start epoch 2 without them.
    take({ kind: 'Lead', server: 1 }, { kind: 'Follow', server: 2, leader: 1 })
    drain(...work(1), ...work(2))
    take({ kind: 'Submit' }, { kind: 'Submit' }, { kind: 'Drop', server: 1 }, { kind: 'Lose', server: 2 })
    drain(...work(1))
    take({ kind: 'GiveUp', server: 1 }, { kind: 'Lead', server: 2 }, { kind: 'Follow', server: 3, leader: 2 })
    drain(...work(2), ...work(3))
    take({ kind: 'Follow', server: 1, leader: 2 })
    drain(...work(2), { kind: 'Arrive', server: 1 })
    take({ kind: 'Fsync', server: 1 })
    drain(...work(2), { kind: 'Arrive', server: 1 })
    take({ kind: 'Crash', server: 1, kept: 0, entries: 1 })
    expect(nodeOf(state, 1).disk).toMatchObject({ acceptedEpoch: 2, currentEpoch: 1, entries: { length: 1 } })
  })

  it('reaches with the election oracle every set of disks that the real election reaches, and more (ELEC-12)', {
    tags: 'full',
  }, () => {
    const given = { servers: 2, transactions: 1, timeouts: 1 }
    const elected = reachableDisks(boundsOf({ ...given, elections: 4 }))
    const chosen = reachableDisks(boundsOf(given))
    expect([...elected].filter((text) => !chosen.has(text))).toEqual([])
    expect(elected.size).toBeLessThan(chosen.size)
  })

  it('reports a violation at startup with an empty path', () => {
    const failing = patchCore((config, peer, event) => ({
      ...step(config, peer, event),
      effects: [{ kind: 'Fatal', reason: 'injected' }],
    }))
    const { counterexample } = explore(boundsOf({ servers: 1 }), failing)
    expect(counterexample).toMatchObject({ violation: { id: 'fatal' }, path: [] })
  })

  it('reports a core that throws, with the path to that step', () => {
    const throwing = patchCore((config, peer, event) => {
      if (event.kind === 'Submitted') throw new Error('injected')
      return step(config, peer, event)
    })
    const { counterexample } = explore(boundsOf({ servers: 1, transactions: 1 }), throwing)
    expect(counterexample).toMatchObject({ violation: { id: 'TOTAL' }, path: { length: 4, 3: { kind: 'Submit' } } })
  })

  it('reports a leader that proposes its previous transaction again', () => {
    const repeating = patchCore((config, peer, event) => {
      const previous = Sequences.last(peer.history.entries)
      const isRepeated = event.kind === 'Submitted' && previous !== undefined
      return step(config, peer, isRepeated ? { ...event, transaction: previous.transaction } : event)
    })
    const { counterexample } = explore(boundsOf({ servers: 1, transactions: 2 }), repeating)
    expect(counterexample?.violation.id).toBe('proposals')
  })
})

describe('the real election among three servers', () => {
  /** Searches four steps deep, from the state in which server 3 has won the first election and timed out. */
  const afterFirstElection = (fault: Fault) => {
    const model = modelOf(boundsOf({ servers: 3, timeouts: 1, elections: 4 }), fault)
    const receive = (server: number, from: number) => ({ kind: 'Arrive', server, channel: `voter ${from} ${server}` })
    const prefix = [
      ...[1, 2].flatMap((server) => [receive(server, 3), { kind: 'Finalize', server }]),
      ...[1, 1, 2, 2].map((from) => receive(3, from)),
      { kind: 'TimeOut', server: 3 },
    ]
    const initial = prefix.reduce((state, wanted) => {
      if (isLeft(state)) return state
      const action = model.actionsOf(state.right).find((each) => isDeepStrictEqual({ ...each, ...wanted }, each))
      return model.next(state.right, action ?? expect.fail(`${JSON.stringify(wanted)} is not enabled`))
    }, model.initial)
    return search({ ...model, initial }, ({ depth }) => depth < 4)
  }

  it('exposes a leader that counts the votes of an earlier round (ZK-1514)', () => {
    const { counterexample } = afterFirstElection({ ...noFault, ...catalogue['ZK-1514'].variation })
    expect(counterexample).toMatchObject({ violation: { id: 'ELEC-7' }, path: { length: 4 } })
    expect(afterFirstElection(noFault)).toMatchObject({ verdict: 'Ended', depth: 4 })
  })
})
