// Tests that the JSON writer matches ZooKeeper's Jackson output and truncates long collections.
import { expect, it } from 'vitest'
import type { JsonObject } from '../../src/admin/json.js'
import { Decimal, jsonChunks, longArray, longObject } from '../../src/admin/json.js'
import { limits } from '../../src/configuration/limits.js'

const chunksOf = (fields: JsonObject) => [...jsonChunks(fields, (omitted) => ({ left_out: omitted }))]

it('uses the same whitespace as Apache ZooKeeper', () => {
  const fields = {
    text: 'a"\n',
    none: null,
    long: 2n ** 62n,
    double: new Decimal('0.0'),
    empty: {},
    list: [1, true],
    objects: [{ a: [] }, { b: 1 }],
  }
  expect(chunksOf(fields).join('')).toBe(`{
  "text" : "a\\"\\n",
  "none" : null,
  "long" : 4611686018427387904,
  "double" : 0.0,
  "empty" : { },
  "list" : [ 1, true ],
  "objects" : [ {
    "a" : [ ]
  }, {
    "b" : 1
  } ],
  "left_out" : 0
}`)
})

it('truncates a long list to valid JSON and counts the omitted entries', () => {
  const path = 'x'.repeat(100_000)
  const paths = longArray(Array(101).keys(), (index) => (index < 100 ? path : undefined))
  const pieces = chunksOf({
    watches: longObject([
      ['1', paths],
      ['2', longArray([7], Number)],
    ]),
  })
  const text = pieces.join('')
  expect(text.length).toBeLessThan(limits.listingCharacters + 2 * path.length)
  const read = JSON.parse(text) as { readonly watches: { readonly 1: readonly string[] }; readonly left_out: number }
  expect(read.watches[1].length + read.left_out).toBe(100 + 1)
  for (const piece of pieces) expect(piece.length).toBeLessThan(limits.sliceBytes + 2 * path.length)
})

it('pauses regularly for other work, even when entries produce no output', () => {
  const pauses = Array.from({ length: 3 * limits.listingLinesPerSlice }, () => undefined)
  const pieces = [...jsonChunks({ none: longArray(pauses, (pause) => pause) }, () => ({}))]
  expect(pieces.length).toBeGreaterThanOrEqual(3)
  expect(pieces.join('')).toBe('{\n  "none" : [ ]\n}')
})
