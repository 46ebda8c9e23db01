// Tests how minimal and joint quorums are computed and represented in the abstract state.
import { describe, expect, it } from 'vitest'
import { minimalQuorums } from '../../../simulation/refinement/quorums.js'
import { makeUniverse } from '../../../simulation/refinement/universe.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { QuorumSystem } from '../../../src/core/quorum.js'
import { holds } from '../../../spec/logic/structure.js'
import { member } from '../../../spec/symbols.js'

const majority = (...voters: readonly ServerId[]): QuorumSystem => ({ kind: 'Majority', voters })
const sorted = (sets: readonly (readonly ServerId[])[]): readonly string[] =>
  sets.map((members) => members.toSorted().join('')).toSorted()

describe('minimalQuorums', () => {
  it('returns the smallest majorities of a single configuration', () => {
    expect(sorted(minimalQuorums([majority(1, 2, 3)]))).toEqual(['12', '13', '23'])
  })

  it('returns sets with a majority of both configurations', () => {
    expect(sorted(minimalQuorums([majority(1, 2, 3), majority(2, 3, 4)]))).toEqual(['124', '134', '23'])
    expect(sorted(minimalQuorums([majority(1), majority(2, 3)]))).toEqual(['123'])
  })
})

describe('quorumsOf', () => {
  it('creates each quorum once, on first use', () => {
    const universe = makeUniverse([1, 2, 3, 4], majority(1, 2, 3))
    expect(universe.quorumsOf([majority(1, 2, 3)])).toEqual(universe.quorums)
    expect(universe.takeGrowth()).toEqual([])
    const joint = universe.quorumsOf([majority(1, 2, 3), majority(2, 3, 4)])
    expect(universe.takeGrowth()).toHaveLength(2)
    expect(universe.quorumsOf([majority(1, 2, 3), majority(2, 3, 4)])).toBe(joint)
    expect(universe.takeGrowth()).toEqual([])
    for (const { id, members } of joint)
      for (const server of [1, 2, 3, 4])
        expect(holds(universe.structure, member.symbol, [universe.nodeOf(server) ?? -1, id])).toBe(
          members.includes(server),
        )
  })

  it('adds the requested server to every quorum', () => {
    const universe = makeUniverse([1, 2, 3, 4], majority(1, 2, 3))
    const sets = universe.quorumsOf([majority(1, 2, 3)], 4).map(({ members }) => members)
    expect(sorted(sets)).toEqual(['124', '134', '234'])
  })

  it('creates an abstract node for an unknown voter', () => {
    const universe = makeUniverse([1, 2, 3], majority(1, 2, 3))
    expect(universe.nodeOf(7)).toBeUndefined()
    universe.quorumsOf([majority(7)])
    expect(universe.nodeOf(7)).toBe(3)
    expect(universe.takeGrowth()).toContainEqual({ kind: 'Element', sort: 'node', id: 3 })
  })
})
