/** Tests the names of daily backups, which later releases must still read, and the age of the newest. */
import { expect, it } from 'vitest'
import { backupAgeMs, dailyBackupsIn, FAILURE_MARK, nameOf, seriesIdOf } from '../../src/admin/daily-backups.js'
import { ZERO, zxid } from '../../src/core/zxid.js'
import { empty } from '../../src/service/database.js'
import { secret } from '../../src/service/secret.js'

const NAMES = [
  'earlier-000009-2027-03-02T000712Z-zxid-0.0.snapshot',
  '000012-2027-03-01T000712Z-zxid-4.17-id-5f-3_c.snapshot',
] as const
const AT_MS = Date.UTC(2027, 2, 1, 0, 7, 12)

it('reads its names in the order of their numbers, and writes them again', () => {
  const backups = dailyBackupsIn(NAMES.toReversed())
  expect(backups).toEqual([
    { number: 9, atMs: AT_MS + 86_400_000, zxid: ZERO, id: undefined, isEarlier: true },
    { number: 12, atMs: AT_MS, zxid: zxid(4, 17), id: '5f-3_c', isEarlier: false },
  ])
  expect(backups.map(nameOf)).toEqual(NAMES)
})

it('ignores the names that it would not have written', () => {
  const [, name] = NAMES
  const others = [`${name}.gz`, `copy-${name}`, name.slice(1), name.replace('-03-', '-13-'), 'zab.lock.1']
  expect(dailyBackupsIn(others)).toEqual([])
})

it('gives the distance to the newest backup of the present history as the age', () => {
  expect([AT_MS + 5, AT_MS - 7].map((nowMs) => backupAgeMs(NAMES, '5f-3_c', nowMs))).toEqual([5, 7])
  expect(backupAgeMs(NAMES, undefined, AT_MS + 5)).toBe(5)
})

it.each([
  ['only an earlier backup', NAMES.slice(0, 1), undefined],
  ["only another history's backup", NAMES, 'other'],
  ['a failed last attempt', [...NAMES, FAILURE_MARK], '5f-3_c'],
])('gives an infinite age with %s', (_, names, id) => {
  expect(backupAgeMs(names, id, AT_MS)).toBe(Infinity)
})

it('tells standalone servers apart by their secrets, without showing those', () => {
  const ids = ['aaaa', 'aaaa', 'bbbb'].map((text) => seriesIdOf(empty, { value: secret(text), isInUse: true }))
  expect(ids.map((id) => ids.indexOf(id))).toEqual([0, 0, 2])
  expect([ids.join().includes('aaaa'), seriesIdOf(empty, undefined)]).toEqual([false, undefined])
})
