/** Tests that a sequence behaves like an immutable array. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as Sequences from '../../src/core/sequence.js'
import { holds } from './support/property.js'
import { cover } from '../support/cover.js'

type Operation = { readonly kind: 'append' } | { readonly kind: 'appendAll' | 'drop' | 'take'; readonly count: number }

const counts = fc.oneof(
  fc.integer({ min: -1, max: 5 }),
  fc.integer({ min: 28, max: 36 }),
  fc.integer({ min: 0, max: 150 }),
)
const operations: fc.Arbitrary<Operation> = fc.oneof(
  fc.constant<Operation>({ kind: 'append' }),
  fc.record({ kind: fc.constantFrom('appendAll', 'appendAll', 'drop', 'take'), count: counts }),
)

interface Pair {
  readonly sequence: Sequences.Sequence<number>
  readonly array: readonly number[]
}

const after = ({ sequence, array }: Pair, operation: Operation, next: number): Pair => {
  switch (operation.kind) {
    case 'append':
      return { sequence: Sequences.append(next)(sequence), array: [...array, next] }
    case 'appendAll': {
      const more = Array.from({ length: Math.max(0, operation.count) }, (_, index) => next + index)
      return { sequence: Sequences.appendAll(more)(sequence), array: [...array, ...more] }
    }
    case 'drop':
      return { sequence: Sequences.drop(operation.count)(sequence), array: array.slice(Math.max(0, operation.count)) }
    case 'take':
      return {
        sequence: Sequences.take(operation.count)(sequence),
        array: array.slice(0, Math.max(0, operation.count)),
      }
  }
}

const pairsOf = (todo: readonly Operation[]): readonly Pair[] =>
  todo.reduce<readonly Pair[]>(
    (pairs, operation, index) => [...pairs, after(pairs[index] ?? start, operation, 1000 * (index + 1))],
    [start],
  )
const start: Pair = { sequence: Sequences.empty<number>(), array: [] }

describe('sequence', () => {
  it('matches an array after every operation', async () => {
    const classify = cover({ hasHeadChunksAndTail: 15 })
    await holds(
      fc.property(fc.array(operations, { minLength: 20, maxLength: 30 }), counts, counts, (todo, from, to) => {
        const pairs = pairsOf(todo)
        classify({
          hasHeadChunksAndTail: pairs.some(({ sequence: { head, chunks, tail } }) =>
            [head, chunks, tail].every(({ length }) => length > 0),
          ),
        })
        // Compare all versions at the end, to detect an operation that mutated an earlier version.
        for (const { sequence, array } of pairs) {
          expect(Sequences.toArray(sequence)).toEqual(array)
          expect(sequence.length).toBe(array.length)
          expect(Sequences.isEmpty(sequence)).toBe(array.length === 0)
          expect(Sequences.first(sequence)).toBe(array[0])
          expect(Sequences.last(sequence)).toBe(array[array.length - 1])
          expect(Sequences.slice(sequence, from, Math.max(0, to))).toEqual(
            array.slice(Math.max(0, from), Math.max(0, to)),
          )
          expect(Sequences.at(sequence, from)).toBe(from < 0 ? undefined : array[from])
        }
      }),
      50,
    )
  })

  it('slices ranges that start and end in the head, in a chunk or in the tail', () => {
    const numbers = Array.from({ length: 172 }, (_, index) => index)
    // The head has 10 elements. Four chunks and a tail of 12 follow.
    const [sequence, array] = [Sequences.drop(22)(Sequences.fromArray(numbers)), numbers.slice(22)]
    const bounds = [0, 3, 7, 10, 20, 42, 50, 74, 90, 138, 142, 150]
    for (const from of bounds)
      for (const to of bounds) expect(Sequences.slice(sequence, from, to)).toEqual(array.slice(from, to))
  })

  it('appends after dropping and taking whole chunks', () => {
    const numbers = Sequences.fromArray(Array.from({ length: 100 }, (_, index) => index))
    expect(Sequences.last(Sequences.append(-1)(Sequences.take(32)(Sequences.drop(32)(numbers))))).toBe(-1)
  })

  it('does not return dropped elements', () => {
    const sequence = Sequences.drop(1)(Sequences.fromArray(['a', 'b']))
    expect([-1, 0, 1].map((index) => Sequences.at(sequence, index))).toEqual([undefined, 'b', undefined])
  })

  it('releases references to dropped elements at any sequence length', () => {
    const texts = Array.from({ length: 100 }, (_, index) => `<${index}>`)
    for (const length of [2, 31, 32, 33, 64, 100])
      for (let dropped = 1, left = Sequences.fromArray(texts.slice(0, length)); dropped < length; dropped++) {
        left = Sequences.drop(1)(left)
        expect(JSON.stringify(left)).not.toContain(`<${dropped - 1}>`)
        expect(JSON.stringify(Sequences.drop(dropped)(Sequences.fromArray(texts)))).not.toContain(`<${dropped - 1}>`)
      }
  })

  it('reuses the empty sequence and does not copy an unchanged sequence', () => {
    const sequence = Sequences.drop(1)(Sequences.fromArray(['a', 'b', 'c']))
    expect(Sequences.take(0)(sequence)).toBe(Sequences.empty())
    expect(Sequences.drop(2)(sequence)).toBe(Sequences.empty())
    expect(Sequences.drop(0)(sequence)).toBe(sequence)
    expect(Sequences.take(2)(sequence)).toBe(sequence)
  })

  it('finds the index of the first element that is at or above a bound', async () => {
    const classify = cover({ isInside: 30 })
    await holds(
      fc.property(
        fc.array(operations, { maxLength: 20 }),
        fc.nat(),
        fc.constantFrom(-0.5, 0, 0.5),
        (todo, choice, offset) => {
          const { sequence, array } = pairsOf(todo).at(-1) ?? start
          const bound = (array[choice % array.length] ?? 0) + offset
          const found = array.findIndex((element) => element >= bound)
          classify({ isInside: found > 0 })
          expect(Sequences.lowerBound(sequence, (element) => element >= bound)).toBe(found < 0 ? array.length : found)
        },
      ),
    )
  })

  it('searches more than 2³² elements', () => {
    // Each element is its own index. The chunks exist only on demand, because they would not fit in memory.
    const length = 2 ** 35
    const chunkAt = (index: number): number[] => Array.from({ length: 32 }, (_, offset) => 32 * index + offset)
    const chunks = new Proxy<number[][]>([], {
      get: (_, key) => (key === 'length' ? length / 32 : chunkAt(Number(key))),
    })
    const bound = length - 5
    expect(Sequences.lowerBound({ head: [], chunks, tail: [], length }, (element) => element >= bound)).toBe(bound)
  })
})
