/** Compares TextMap with a Map, on texts around the length from which V8 stops hashing the characters. */
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { TextMap, TextSet } from '../../src/collections/text-map.js'
import { SEED } from '../support/campaign.js'
import { MAP_INSERTIONS } from '../support/map-insertions.js'

const MAX_HASHED_LENGTH = 16_383
const PIECES = ['a', 'b'].map((letter) => letter.repeat(MAX_HASHED_LENGTH))
/** Some long texts are prefixes of others. */
const TEXTS = ['', ...PIECES, ...PIECES.flatMap((first) => PIECES.map((second) => first + second))].flatMap((start) => [
  start,
  `${start}x`,
])

it('behaves like a Map, including its order', () =>
  fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.constantFrom('set', 'set', 'delete', 'get', 'has'), fc.nat(TEXTS.length - 1)), {
        maxLength: 60,
      }),
      (steps) => {
        const [map, model] = [new TextMap<number>(), new Map<string, number>()]
        for (const [value, [method, index]] of steps.entries()) {
          const text = TEXTS[index] ?? ''
          if (method === 'set') for (const each of [map, model]) each.set(text, value)
          else expect(map[method](text)).toBe(model[method](text))
        }
        const numbered = ([text, value]: readonly [string, number]): number[] => [TEXTS.indexOf(text), value]
        expect([map.size, map.entries().map(numbered)]).toEqual([model.size, [...model].map(numbered)])
        map.clear()
        expect([map.keys(), TEXTS.some((text) => map.has(text))]).toEqual([[], false])
      },
    ),
    { numRuns: 100, seed: SEED },
  ))

it('gives V8 no long key, and keeps nothing of a deleted one', () => {
  const set = new TextSet()
  const spies = MAP_INSERTIONS.map((name) => vi.spyOn(Map.prototype, name))
  for (const text of TEXTS) set.add(text)
  const keys = spies.flatMap(({ mock }) => mock.calls.map(([key]): unknown => key))
  const tables = spies.flatMap(({ mock }) => mock.contexts)
  vi.restoreAllMocks()
  for (const text of TEXTS) set.delete(text)
  expect(keys.length).toBeGreaterThan(TEXTS.length)
  expect(keys.filter((key) => typeof key === 'string' && key.length > MAX_HASHED_LENGTH)).toHaveLength(0)
  expect(tables.filter((table) => table instanceof Map && table.size > 0)).toHaveLength(0)
})
