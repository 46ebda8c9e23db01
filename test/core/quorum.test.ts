/** Tests of majority and hierarchical quorums (QUO-1, QUO-2). */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { HierarchicalQuorums, QuorumSystem } from '../../src/core/quorum.js'
import { areSame, isQuorum, isVoter, overlap, votersOf, weightOf } from '../../src/core/quorum.js'
import { fails, holds } from './support/property.js'
import { cover } from '../support/cover.js'

const majority = (count: number): QuorumSystem => ({
  kind: 'Majority',
  voters: Array.from({ length: count }, (_, index) => index + 1),
})
const hierarchical = (
  ...groups: readonly (readonly (readonly [id: number, weight: number])[])[]
): HierarchicalQuorums => ({
  kind: 'Hierarchical',
  groups: groups.map((members, id) => ({ id, members: members.map(([server, weight]) => ({ id: server, weight })) })),
})
const of = (system: QuorumSystem, ...servers: readonly number[]): boolean =>
  isQuorum(system, (id) => servers.includes(id))

const weights = fc.array(fc.array(fc.integer({ min: 0, max: 3 }), { minLength: 1, maxLength: 4 }), {
  minLength: 1,
  maxLength: 4,
})
const systems: fc.Arbitrary<QuorumSystem> = fc.oneof(
  fc.integer({ min: 1, max: 9 }).map(majority),
  weights.map((groups) =>
    hierarchical(...groups.map((group, g) => group.map((weight, m) => [10 * g + m, weight] as const))),
  ),
)
const subset = fc.func(fc.boolean())

describe('majority', () => {
  it('a majority system requires more than half of the voters', () => {
    expect(of(majority(3), 1)).toBe(false)
    expect(of(majority(3), 1, 3)).toBe(true)
    expect(of(majority(4), 1, 2)).toBe(false)
    expect(of(majority(4), 1, 2, 3)).toBe(true)
    expect(of(majority(1), 1)).toBe(true)
  })

  it('does not count non-voters', () => {
    expect(of(majority(3), 1, 8, 9)).toBe(false)
    expect(isVoter(majority(3), 9)).toBe(false)
    expect(weightOf(majority(3), 9)).toBe(0)
    expect(weightOf(majority(3), 2)).toBe(1)
  })

  it('a majority system has no quorum without voters', () => {
    expect(of(majority(0))).toBe(false)
  })
})

describe('QUO-2: hierarchical', () => {
  const three = hierarchical(
    [
      [1, 1],
      [2, 1],
      [3, 1],
    ],
    [
      [4, 1],
      [5, 1],
      [6, 1],
    ],
    [
      [7, 1],
      [8, 1],
      [9, 1],
    ],
  )

  it('a hierarchical quorum requires a majority of the weight in a majority of the groups', () => {
    expect(of(three, 1, 2, 4, 5)).toBe(true)
    expect(of(three, 1, 2, 3, 4, 7)).toBe(false)
  })

  it('counts each voter by its weight', () => {
    const heavy = hierarchical([
      [1, 3],
      [2, 1],
      [3, 1],
    ])
    expect(of(heavy, 1)).toBe(true)
    expect(of(heavy, 2, 3)).toBe(false)
    expect(weightOf(heavy, 1)).toBe(3)
  })

  it('finds voters and their weights in every group, and none outside the groups', () => {
    const system = hierarchical([[1, 2]], [[3, 1]])
    expect([1, 3, 4].filter((id) => isVoter(system, id))).toEqual([1, 3])
    expect([1, 3, 4].map((id) => weightOf(system, id))).toEqual([2, 1, 0])
  })

  it('ignores groups of weight 0', () => {
    const withIdle = hierarchical(
      [[1, 1]],
      [
        [2, 0],
        [3, 0],
      ],
      [[4, 0]],
    )
    expect(of(withIdle, 1)).toBe(true)
    expect(of(withIdle, 2, 3, 4)).toBe(false)
    expect(of(hierarchical([[1, 0]]), 1)).toBe(false)
  })

  it('lists a server of weight 0 as a voter that cannot form a quorum', () => {
    const system = hierarchical([
      [1, 1],
      [2, 0],
    ])
    expect(isVoter(system, 2)).toBe(true)
    expect(weightOf(system, 2)).toBe(0)
    expect(of(system, 2)).toBe(false)
    expect(votersOf(system)).toEqual([1, 2])
  })
})

describe('QUO-1: every quorum system', () => {
  it('never accepts both a set and its complement as quorums', async () => {
    const classify = cover({ isQuorum: 20 })
    await holds(
      fc.property(systems, subset, (system, isIn) => {
        classify({ isQuorum: isQuorum(system, isIn) })
        expect(isQuorum(system, isIn) && isQuorum(system, (id) => !isIn(id))).toBe(false)
      }),
    )
  })

  it('accepts every superset of a quorum', async () => {
    const classify = cover({ hasLargerQuorum: 8 })
    await holds(
      fc.property(systems, subset, subset, (system, isIn, joins) => {
        classify({ hasLargerQuorum: isQuorum(system, isIn) && votersOf(system).some((id) => joins(id) && !isIn(id)) })
        if (isQuorum(system, isIn)) expect(isQuorum(system, (id) => isIn(id) || joins(id))).toBe(true)
      }),
    )
  })

  it('detects a rule that allows disjoint quorums', async () => {
    const half = (system: QuorumSystem, isIn: (id: number) => boolean): boolean =>
      2 * votersOf(system).filter(isIn).length >= votersOf(system).length
    expect(
      await fails(
        fc.property(systems, subset, (system, isIn) => !(half(system, isIn) && half(system, (id) => !isIn(id)))),
      ),
    ).toBe(true)
  })
})

describe('areSame', () => {
  const majority = (...voters: readonly number[]): QuorumSystem => ({ kind: 'Majority', voters })
  const group = (id: number, ...members: readonly (readonly [id: number, weight: number])[]) => ({
    id,
    members: members.map(([server, weight]) => ({ id: server, weight })),
  })
  const hierarchical = (...groups: HierarchicalQuorums['groups']): QuorumSystem => ({ kind: 'Hierarchical', groups })
  const first = group(1, [1, 1], [2, 2])
  const second = group(2, [3, 1])

  it('ignores declaration order', () => {
    expect(areSame(majority(1, 2, 10), majority(10, 2, 1))).toBe(true)
    expect(areSame(hierarchical(first, second), hierarchical(second, group(1, [2, 2], [1, 1])))).toBe(true)
  })

  it.each([
    ['different voters', majority(1, 2), majority(1, 3)],
    ['an additional voter', majority(1, 2), majority(1, 2, 3)],
    ['an additional group', hierarchical(first), hierarchical(first, second)],
    ['an additional group member', hierarchical(group(1, [1, 1])), hierarchical(first)],
    ['a different kind of system', majority(1, 2), hierarchical(group(1, [1, 1], [2, 1]))],
    ['a different weight', hierarchical(first, second), hierarchical(group(1, [1, 1], [2, 1]), second)],
    ['a different group member', hierarchical(first), hierarchical(group(1, [1, 1], [3, 2]))],
    ['different groups', hierarchical(first, second), hierarchical(group(1, [1, 1], [2, 2], [3, 1]))],
  ] as const)('detects %s', (_, one, other) => {
    expect([areSame(one, other), areSame(other, one)]).toEqual([false, false])
  })
})

describe('overlap', () => {
  it('holds only if no quorum of one system is disjoint from a quorum of the other', async () => {
    const small = fc
      .subarray([1, 2, 3, 4], { minLength: 1 })
      .map((voters): QuorumSystem => ({ kind: 'Majority', voters }))
    const any = fc.oneof(small, systems)
    const classify = cover({ hasOverlapDespiteChange: 10, hasDisjointQuorums: 10 })
    await holds(
      fc.property(fc.oneof(fc.tuple(small, small), fc.tuple(any, any)), subset, ([one, other], drawn) => {
        // The complement gets all non-voters of the first system, which gives it the best chance of a quorum.
        const isIn = (id: number): boolean => isVoter(one, id) && drawn(id)
        const hasDisjointQuorums = isQuorum(one, isIn) && isQuorum(other, (id) => !isIn(id))
        classify({ hasOverlapDespiteChange: overlap(one, other) && !areSame(one, other), hasDisjointQuorums })
        return !(overlap(one, other) && hasDisjointQuorums)
      }),
      1000,
    )
  })

  it('holds for equal systems', async () => {
    await holds(fc.property(systems, (system) => overlap(system, system)))
  })
})
