/** Tests a single backup with crashes, a concurrent backup, failing disks and a server that is not ready. */
import { isRight, left } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { keepAll, keepSome, type SimulatedDisk } from '../../../simulation/host/system/disk.js'
import { zxid } from '../../../src/core/zxid.js'
import type { LockOwner } from '../../../src/host/lock.js'
import { backUp, directorySource } from '../../../src/operator/backup/back-up.js'
import { readBackup } from '../../../src/operator/backup/backup-file.js'
import { messageWith } from '../../support/messages.js'
import { BACKUPS, diskAt, hostOf, LOCATION, namesOn, snapshotAt } from './support.js'

const FILE = `${BACKUPS}/nightly`
const POINT = zxid(1, 5)

const save = (
  disk: SimulatedDisk,
  owner: LockOwner = { kind: 'None' },
  allowsIncomplete = false,
  warnings: string[] = [],
) => {
  const host = hostOf(disk)
  const source = { location: LOCATION, allowsIncomplete, warn: (text: string) => void warnings.push(text) }
  return backUp(
    host,
    directorySource(host, source, () => Promise.resolve(owner)),
    FILE,
  )
}

it.each([
  ['a kill', () => keepAll],
  ['a power cut', keepSome],
])(
  'leaves a whole backup or none after %s at any point, and the next one removes the leftovers',
  async (_, survivalOf) => {
    const counts = { leftovers: 0, successes: 0 }
    for (let operation = 0; counts.successes < 3; operation += 1) {
      const disk = (await diskAt(POINT)).nextProcess()
      disk.crashAfter(operation)
      const isReported = isRight(await save(disk))
      const after = disk.restart(survivalOf(operation))
      if (isReported || after.paths().includes(FILE))
        expect(await readBackup(hostOf(after), FILE)).toMatchObject({ right: { zxid: POINT } })
      await after.remove(FILE)
      counts.leftovers += (await namesOn(after)).length
      counts.successes += Number(isReported)
      expect([isRight(await save(after)), await namesOn(after)]).toEqual([true, ['nightly']])
    }
    expect(counts.leftovers).toBeGreaterThan(0)
  },
)

it('lets exactly one of two concurrent backups have the name, however far the first is ahead', async () => {
  for (let lead = 0; lead < 200; lead += 1) {
    const disk = await diskAt(POINT)
    const start = (counter: number) => backUp(hostOf(disk), () => Promise.resolve([snapshotAt(zxid(1, counter))]), FILE)
    const first = start(1)
    for (let turn = 0; turn < lead; turn += 1) await Promise.resolve()
    const results = await Promise.all([first, start(2)])
    const winner = results.find(isRight)?.right.zxid ?? expect.fail('both have failed')
    expect(results).toContainEqual(left(expect.objectContaining({ code: 'taken' })))
    expect(await readBackup(hostOf(disk), FILE)).toMatchObject({ right: { zxid: winner } })
    expect(await namesOn(disk)).toEqual(['nightly'])
  }
})

it.each([
  ['source', 'list', '/data/', 'EIO', 'disk'],
  ['source', 'open', '/data/', 'EACCES', 'user'],
  ['target', 'open', BACKUPS, 'EROFS', 'Check'],
  ['target', 'open', BACKUPS, 'EPERM', 'access'],
  ['target', 'open', BACKUPS, 'ENOENT', 'Check'],
  ['target', 'write', BACKUPS, 'ENOSPC', 'room'],
  ['target', 'sync', BACKUPS, 'EIO', 'Check'],
])('blames the %s if %s fails in %s with %s', async (side, operation, part, code, remedy) => {
  const disk = await diskAt(POINT)
  disk.refuse(operation, part, code)
  const text = messageWith(part, remedy)
  expect([await save(disk), await namesOn(disk)]).toEqual([left({ side, code, text }), []])
})

it('blames the source for a snapshot that fails its check', async () => {
  const disk = await diskAt(POINT)
  const saved = await backUp(hostOf(disk), () => Promise.resolve([snapshotAt(POINT).fill(9, 40, 44)]), FILE)
  expect([saved, await namesOn(disk)]).toMatchObject([{ left: { side: 'source', code: 'invalid' } }, []])
})

it.each<[LockOwner, boolean, string, boolean]>([
  [{ kind: 'Ready' }, false, 'saved', false],
  [{ kind: 'None' }, false, 'saved', false],
  [{ kind: 'NotReady', reason: 'REASON' }, false, 'not-ready', false],
  [{ kind: 'NotReady', reason: 'REASON' }, true, 'saved', true],
  [{ kind: 'Unknown', reason: 'REASON' }, false, 'saved', true],
])('with the owner %j, and --allow-incomplete %s, ends as %s', async (owner, allowsIncomplete, outcome, warns) => {
  const warnings: string[] = []
  const saved = await save(await diskAt(POINT), owner, allowsIncomplete, warnings)
  expect([isRight(saved) ? 'saved' : saved.left.code, warnings.join().includes('REASON')]).toEqual([outcome, warns])
})

it('replaces an empty file, and removes only the temporary files of its own name', async () => {
  const disk = await diskAt(POINT)
  const others = ['monthly.01234567.part', 'nightly.01234567.part.kept', 'nightly.2.01234567.part']
  for (const name of ['nightly', 'nightly.01234567.part', ...others]) disk.put(`${BACKUPS}/${name}`, Buffer.of())
  expect([isRight(await save(disk)), await namesOn(disk)]).toEqual([true, ['nightly', ...others].toSorted()])
})
