/** Tests the names of daily backups, which later releases must still read, and the age of the newest. */
import { expect, it } from 'vitest'
import { backupAgeMs, dailyBackupsIn, idInName, nameOf } from '../../src/admin/daily-backups.js'
import { ZERO, zxid } from '../../src/core/zxid.js'

const NAMES = [
  'earlier-000009-2027-03-02T000712Z-zxid-0.0.snapshot',
  '000012-2027-03-01T000712Z-zxid-4.17-id-5f-3_c.snapshot',
] as const
const AT_MS = Date.UTC(2027, 2, 1, 0, 7, 12)

it('reads its names in the order of their numbers, and writes them again', () => {
  const backups = dailyBackupsIn(NAMES.toReversed())
  expect(backups).toEqual([
    { number: 9, atMs: AT_MS + 86_400_000, zxid: ZERO, id: undefined, isEarlier: true },
    { number: 12, atMs: AT_MS, zxid: zxid(4, 17), id: idInName('5f-3:c'), isEarlier: false },
  ])
  expect(backups.map(nameOf)).toEqual(NAMES)
})

it('ignores the names that it would not have written', () => {
  const [, name] = NAMES
  const others = [`${name}.gz`, `copy-${name}`, name.slice(1), name.replace('-03-', '-13-'), 'zab.lock.1']
  expect(dailyBackupsIn(others)).toEqual([])
})

it('gives the distance to the newest backup of the present history as the age', () => {
  expect([AT_MS + 5, AT_MS - 7].map((nowMs) => backupAgeMs(dailyBackupsIn(NAMES), nowMs))).toEqual([5, 7])
  expect(backupAgeMs(dailyBackupsIn(NAMES.slice(0, 1)), AT_MS)).toBe(Infinity)
})
