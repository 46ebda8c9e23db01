/** Tests that daily backups rotate, and that nothing but a newer good backup pushes out a good one. */
import { isRight } from 'fp-ts/lib/Either.js'
import { afterEach, expect, it, vi } from 'vitest'
import { keepSome, loseUnsynced, type SimulatedDisk } from '../../../simulation/host/system/disk.js'
import { dailyBackupsIn, nameOf } from '../../../src/admin/daily-backups.js'
import { zxid } from '../../../src/core/zxid.js'
import type { LockOwner } from '../../../src/host/lock.js'
import { backUpDaily } from '../../../src/operator/backup/back-up-daily.js'
import { readBackup } from '../../../src/operator/backup/backup-file.js'
import { waitWhileUnready } from '../../../src/operator/backup/readiness.js'
import { StorageFailure } from '../../../src/storage/error.js'
import { BACKUPS, diskAt, hostOf, LOCATION, namesOn, setData, snapshotAt } from './support.js'

const DAY_MS = 86_400_000
const READY: LockOwner = { kind: 'Ready' }

const warn = vi.fn<(text: string) => void>()

afterEach(() => {
  vi.useRealTimers()
  warn.mockClear()
})

/** Runs the timer on this day, keeping three backups. After the given answers, the server is ready. */
const run = (disk: SimulatedDisk, day: number, host = hostOf(disk), ...answers: LockOwner[]) => {
  vi.setSystemTime(day * DAY_MS)
  const askOwner = () => Promise.resolve(answers.shift() ?? READY)
  return backUpDaily(host, { location: LOCATION, count: 3, askOwner, warn })
}

/** Returns a disk with backups of the days 1, 2 and 3. */
const filledDisk = async (): Promise<SimulatedDisk> => {
  const disk = await diskAt(zxid(2, 5))
  for (const day of [1, 2, 3]) await run(disk, day)
  disk.writeBack()
  return disk.nextProcess()
}

/** Verifies all backups, and returns their days. That of an earlier history is negative. */
const daysOn = async (disk: SimulatedDisk): Promise<readonly number[]> => {
  const backups = dailyBackupsIn(await namesOn(disk))
  for (const backup of backups)
    expect(await readBackup(hostOf(disk), `${BACKUPS}/${nameOf(backup)}`)).toMatchObject({
      right: { zxid: backup.zxid },
    })
  return backups.map(({ atMs, isEarlier }) => (isEarlier ? -1 : 1) * Math.floor(atMs / DAY_MS))
}

it.each([
  ['one run per day', [4, 5], [3, 4, 5]],
  ['many runs in a row', [4, 4, 4.1, 4.5, 4.9], [2, 3, 4]],
  ['a clock that jumps ahead and returns', [4000, 4], [3, 4000, 4]],
  ['a clock that was ahead once', [4000, 4, 5, 6], [4, 5, 6]],
  ['a clock that alternates between two days', [0, 3, 0, 3, 0, 3], [2, 0, 3]],
])('keeps the right days with %s', async (_, runs, kept) => {
  const disk = await filledDisk()
  for (const day of runs) expect(isRight(await run(disk, day))).toBe(true)
  expect(await daysOn(disk)).toEqual(kept)
})

it('does not replace the backup of this day with later data, and leaves other files alone', async () => {
  const disk = await filledDisk()
  disk.put(`${BACKUPS}/000001-mine.snapshot`, Buffer.of(1))
  const before = await namesOn(disk)
  await setData(disk, zxid(2, 9))
  expect([await run(disk, 3.5), await namesOn(disk)]).toMatchObject([{ right: { saved: undefined } }, before])
  await run(disk, 4)
  expect(await namesOn(disk)).toContain('000001-mine.snapshot')
})

it.each([
  ['another id', zxid(1002, 1), 'b'],
  ['a lower zxid', zxid(1, 1), 'a'],
])('never deletes a backup for those of a history with %s', async (_, point, id) => {
  const disk = await filledDisk()
  await setData(disk, point, id)
  for (const day of [4, 5, 6, 7]) await run(disk, day)
  expect(await daysOn(disk)).toEqual([-1, -2, -3, 5, 6, 7])
})

it.each<readonly LockOwner[]>([
  [{ kind: 'None' }],
  [{ kind: 'Unknown', reason: '' }],
  [{ kind: 'NotReady', reason: '' }],
  [READY, { kind: 'NotReady', reason: '' }],
])('changes nothing if the answers before and after the copy are %j %j', async (...answers) => {
  const disk = await filledDisk()
  await setData(disk, zxid(1, 1), 'b')
  const before = await namesOn(disk)
  expect(await run(disk, 4, hostOf(disk), ...answers)).toMatchObject({ left: { code: 'not-ready' } })
  expect(await namesOn(disk)).toEqual(before)
})

it('deletes nothing if the new backup fails its check', async () => {
  const disk = await filledDisk()
  const host = hostOf(disk)
  const openForReading = (path: string) => {
    if (path.startsWith(BACKUPS)) disk.put(path, disk.read(path).with(40, 9))
    return host.files.openForReading(path)
  }
  expect(await run(disk, 4, { ...host, files: { ...host.files, openForReading } })).toMatchObject({
    left: { code: 'invalid' },
  })
  expect(await daysOn(disk)).toEqual([1, 2, 3])
})

it('deletes nothing in exchange for a partial copy with the date of this day', async () => {
  const disk = await filledDisk()
  const name = nameOf({ number: 4, atMs: 4 * DAY_MS, zxid: zxid(2, 5), id: 'a', isEarlier: false })
  disk.put(`${BACKUPS}/${name}`, snapshotAt(zxid(2, 5)).subarray(0, 40))
  await run(disk, 4.5)
  expect(await daysOn(disk)).toEqual([2, 3, 4])
})

it.each([
  ['a truncated file', snapshotAt(zxid(2, 5)).subarray(0, 40)],
  ["another history's data", snapshotAt(zxid(2, 5), 'b')],
  ['an older state', snapshotAt(zxid(2, 4))],
])('does not take %s for the backup of this day, and does not overwrite it', async (_, content) => {
  const disk = await diskAt(zxid(2, 5))
  const file = `${BACKUPS}/${nameOf({ number: 1, atMs: 4 * DAY_MS, zxid: zxid(2, 5), id: 'a', isEarlier: false })}`
  disk.put(file, content)
  expect(await run(disk, 4.5)).toMatchObject({ right: { saved: { zxid: zxid(2, 5) } } })
  expect([Buffer.from(disk.read(file)), (await namesOn(disk)).length]).toEqual([content, 2])
  await run(disk, 4.6)
  expect(warn.mock.calls.filter(([text]) => text.includes(BACKUPS))).toEqual([[expect.stringContaining(file)]])
})

it('starts the series of a restored ensemble at once, and refuses to alternate between two ensembles', async () => {
  const disk = await filledDisk()
  const runAs = async (id: string, day: number) => {
    await setData(disk, zxid(2, 5), id)
    const result = await run(disk, day)
    return isRight(result) ? result.right.saved !== undefined : result.left.code
  }
  const results = [await runAs('b', 3.1), await runAs('a', 3.2), await runAs('b', 3.3), await runAs('a', 4)]
  expect([results, await daysOn(disk)]).toEqual([
    [true, 'shared', false, 'shared'],
    [-1, -2, -3, 3],
  ])
  expect(await runAs('c', 4)).toBe(true)
})

it.each([
  [2, true],
  [3, false],
])('waits for a server that is not ready in its first %i answers: %s', async (count, isSaved) => {
  const disk = await diskAt(zxid(2, 5))
  const answers = Array.from({ length: count }, (): LockOwner => ({ kind: 'NotReady', reason: '' }))
  const askOwner = () => Promise.resolve(answers.shift() ?? READY)
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }).setTimerTickMode('nextTimerAsync')
  const onWait = vi.fn()
  await waitWhileUnready(askOwner, 10_000, onWait)
  const result = await backUpDaily(hostOf(disk), { location: LOCATION, count: 3, askOwner, warn: () => undefined })
  expect([isRight(result), onWait.mock.calls.length]).toEqual([isSaved, 1])
})

it('changes nothing while another run holds the lock', async () => {
  const disk = await filledDisk()
  disk.put(`${BACKUPS}/unfinished.01234567.part`, Buffer.of(1))
  const before = await namesOn(disk)
  const lock = () => Promise.reject(new StorageFailure({ kind: 'Locked', path: BACKUPS }))
  expect([await run(disk, 4, { ...hostOf(disk), lock }), await namesOn(disk)]).toMatchObject([
    { left: { code: 'busy' } },
    before,
  ])
})

it.each([
  [0, [2, 3, 4]],
  [1, [1, 2, 3]],
])('always leaves a fifth of the disk and room for a snapshot, when %d bytes are lacking', async (lacking, kept) => {
  const disk = await filledDisk()
  const size = snapshotAt(zxid(2, 5)).length
  const usedBytes = (): number => disk.paths().reduce((sum, path) => sum + disk.read(path).length, 0)
  const available = usedBytes() + 2 * size + 20_000 - lacking
  const host = hostOf(disk, () => ({ totalBytes: 100_000, freeBytes: available - usedBytes() }))
  const result = await run(disk, 4, host)
  expect([isRight(result) ? 0 : result.left.code, await daysOn(disk)]).toEqual([lacking && 'no-room', kept])
  expect(await namesOn(disk)).toHaveLength(3)
})

it.each([
  ['the same history', 'a', [2, 3, 4]],
  ['another history', 'b', [-1, -2, -3, 4]],
])(
  'keeps three backups through a power cut at any point, and the next run completes the work, with %s',
  async (_, id, kept) => {
    const filled = await filledDisk()
    await setData(filled, zxid(2, 6), id)
    for (let operation = 0, isReported = false; !isReported; operation += 1) {
      const disk = filled.copy()
      disk.crashAfter(operation)
      isReported = isRight(await run(disk, 4))
      for (const survival of [loseUnsynced, keepSome(operation), keepSome(~operation)]) {
        const after = disk.restart(survival)
        const days = await daysOn(after)
        expect([days.length >= 3, days.includes(4) || !isReported]).toEqual([true, true])
        await run(after, 4)
        expect([await daysOn(after), (await namesOn(after)).length]).toEqual([kept, kept.length])
      }
    }
  },
)

it('reports the files that it has saved, deleted and set aside', async () => {
  const disk = await filledDisk()
  const paths = async () => (await namesOn(disk)).map((name) => `${BACKUPS}/${name}`)
  const [before, rotated, after] = [await paths(), await run(disk, 4), await paths()]
  expect(rotated).toMatchObject({ right: { file: after[2], saved: {}, deleted: [before[0]], earlier: [] } })
  await setData(disk, zxid(2, 5), 'b')
  expect(await run(disk, 5)).toMatchObject({ right: { deleted: [], earlier: (await paths()).slice(1) } })
})
