/** Tests that `cover` can fail a test, and that generators reach their stated maximum. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { cover } from './cover.js'

describe('cover', () => {
  /** Classifies `count` cases, of which only the first has the situation. */
  const classifyCases = (count: number): void => {
    const classify = cover({ isFirst: 25 })
    for (let index = 0; index < count; index += 1) classify({ isFirst: index === 0 })
  }

  it('passes a test whose situation reaches its share', () => classifyCases(4))
  it.fails('fails a test whose situation is too rare', () => classifyCases(5))
  it.fails('fails a test without cases', () => classifyCases(0))
})

const command = fc.constant({ check: () => true, run: () => undefined })

it.each<readonly [string, fc.Arbitrary<Iterable<unknown>>]>([
  ['arrays', fc.array(fc.nat(), { maxLength: 40 })],
  ['strings', fc.string({ maxLength: 40 })],
  ['dictionaries', fc.dictionary(fc.nat().map(String), fc.nat(), { maxKeys: 40 }).map(Object.keys)],
  ['commands', fc.commands([command], { maxCommands: 40 })],
])('fast-check generates %s near their stated maximum size', async (_, values) => {
  expect(Math.max(...(await fc.sample(values, { numRuns: 50 })).map((value) => [...value].length))).toBeGreaterThan(25)
})
