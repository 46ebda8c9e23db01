/** Tests the formatting of counts, sizes, durations and tables. */
import { expect, it } from 'vitest'
import { alignColumns, markdownTable } from '../../src/text/tables.js'
import { pluralize, showBytes, showCount, showDuration } from '../../src/text/quantities.js'

it('separates thousands and picks the singular only for 1', () => {
  expect([0, 999.6, 1_234_567].map(showCount)).toEqual(['0', '1,000', '1,234,567'])
  expect([pluralize(0, 'node'), pluralize(1, 'node'), pluralize(2, 'entry', 'entries')]).toEqual([
    '0 nodes',
    '1 node',
    '2 entries',
  ])
})

it('changes the unit of a size at each power of 1024, up to GiB', () => {
  const shown = ['0 bytes', '1,023 bytes', '1.5 KiB', '1 MiB', '2,048 GiB']
  expect([0, 1023, 1536, 2 ** 20, 2 ** 41].map(showBytes)).toEqual(shown)
})

it('changes the unit of a duration as it grows', () => {
  const shown = ['12 ms', '1.25 s', '1 min', '2 h 5 min', '2 days']
  expect([12.4, 1250, 60_000, 7_500_000, 172_800_000].map(showDuration)).toEqual(shown)
})

it('aligns each column to its widest cell', () => {
  const rows = [
    ['id', 'n'],
    ['a', '100'],
  ]
  expect(alignColumns('lr', rows)).toEqual(['id    n', 'a   100'])
  expect(markdownTable(['id', 'n'], [['a', '1']], 'lr')).toBe('| id | n |\n|---|---:|\n| a | 1 |')
})
