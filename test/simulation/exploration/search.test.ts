// Tests the search on the water jug puzzle: measure four litres with jugs of three and five litres.
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import type { Model } from '../../../simulation/exploration/search.js'
import { search } from '../../../simulation/exploration/search.js'

type Jugs = readonly [small: number, big: number]

const MOVES = {
  fillSmall: ([, big]: Jugs): Jugs => [3, big],
  fillBig: ([small]: Jugs): Jugs => [small, 5],
  emptySmall: ([, big]: Jugs): Jugs => [0, big],
  emptyBig: ([small]: Jugs): Jugs => [small, 0],
  smallToBig: ([small, big]: Jugs): Jugs => [Math.max(0, small + big - 5), Math.min(5, small + big)],
  bigToSmall: ([small, big]: Jugs): Jugs => [Math.min(3, small + big), Math.max(0, small + big - 3)],
}

/** It is a violation if the big jug holds `forbidden` litres. */
const jugs = (forbidden: number): Model<Jugs, (jugs: Jugs) => Jugs, Jugs> => ({
  initial: right([0, 0]),
  actionsOf: () => Object.values(MOVES),
  next: (state, move) => (move(state)[1] === forbidden ? left(move(state)) : right(move(state))),
  isWithinBounds: () => true,
  keyOf: (state) => state.join(),
})

const always = (): boolean => true

describe('search', () => {
  it('visits each reachable state once', () => {
    expect(search(jugs(6), always)).toEqual({ verdict: 'Held', states: 16, transitions: 96, depth: 7 })
  })

  it('returns a shortest path to a violation', () => {
    const { fillBig, bigToSmall, emptySmall } = MOVES
    expect(search(jugs(4), always).counterexample).toEqual({
      violation: [3, 4],
      path: [fillBig, bigToSmall, emptySmall, bigToSmall, fillBig, bigToSmall],
    })
  })

  it('checks the step that leaves the bounds, but no later one', () => {
    const bounded = (forbidden: number) => ({ ...jugs(forbidden), isWithinBounds: ([, big]: Jugs) => big === 0 })
    expect(search(bounded(5), always).verdict).toBe('Violated')
    expect(search(bounded(2), always)).toMatchObject({ verdict: 'Held', states: 2 })
  })

  it('does not hold if the caller stops it before the last state', () => {
    expect(search(jugs(6), ({ transitions }) => transitions < 90)).toMatchObject({ verdict: 'Ended', states: 16 })
  })
})
