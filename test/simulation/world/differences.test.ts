/** A comparison names the fields that differ, and omits everything that is equal. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { describeDifferences, MAX_DIFFERENCES } from '../../../simulation/world/differences.js'
import { isSameValue } from '../../../simulation/world/equality.js'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const node = { data: bytes('a'), stat: { version: 1, mzxid: { epoch: 1, counter: 2 }, ephemeralOwner: 0n } }
const withStat = (fields: object): unknown => ({ ...node, stat: { ...node.stat, ...fields } })

it.each([
  ['a nested field', node, withStat({ version: 2 }), 'stat.version: expected 1, got 2'],
  ['a zxid', node, withStat({ mzxid: { epoch: 1, counter: 3 } }), 'stat.mzxid: expected 1:2, got 1:3'],
  ['a session id', node, withStat({ ephemeralOwner: 0xabn }), 'stat.ephemeralOwner: expected 0x0, got 0xab'],
  ['node data', node, { ...node, data: bytes('b') }, 'data: expected "a", got "b"'],
  ['a missing record', { tree: { '/a': { version: 1 } } }, { tree: {} }, 'tree["/a"]: expected (version 1), got none'],
  ['the first missing item', ['/a', '/b', '/c'], ['/b', '/c'], 'length: expected 3, got 2; [0]: expected /a, got /b'],
  ['two values without fields', 1, '1', 'expected 1, got "1"'],
])('names %s', (_name, expected, actual, text) => {
  expect(describeDifferences(expected, actual)).toBe(text)
})

it('counts the differences beyond its limit', () => {
  const omitted = 7
  const listOf = (item: boolean): readonly boolean[] => Array.from({ length: MAX_DIFFERENCES + omitted }, () => item)
  const parts = describeDifferences(listOf(true), listOf(false))?.split('; ')
  expect(parts?.slice(MAX_DIFFERENCES)).toEqual([`and ${omitted} more`])
})

it('reports a difference exactly if the values are not equal', async () => {
  // Few keys and values make equal and nearly equal pairs common.
  const value = fc.anything({ key: fc.constantFrom('a', 'b'), values: [fc.constantFrom(0, undefined)], maxKeys: 2 })
  await fc.assert(
    fc.property(value, value, (one, other) => {
      expect(describeDifferences(one, other) === undefined).toBe(isSameValue(one, other))
    }),
    { seed: 1, numRuns: 1000 },
  )
})
