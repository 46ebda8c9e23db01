/** Tests the lock within one process: its loss, its release, unusual paths, and file systems that cannot hold one. */
import fs, { mkdirSync, readdirSync, renameSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { Server, Socket } from 'node:net'
import { join } from 'node:path'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { acquireLock, acquireLocks, askLockOwner } from '../../../src/storage/node/lock.js'
import { probeSameDirectory } from '../../../src/storage/node/lock-directory.js'
import type { LockDirectory } from '../../../src/storage/node/lock-generations.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { failFileCall } from '../../support/fail-file-call.js'
import { errorOf } from '../support/harness.js'

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

const failNextBind = (code: string): void =>
  void vi.spyOn(Server.prototype, 'listen').mockImplementationOnce(() => {
    throw Object.assign(new Error(code), { code })
  })

const UNSUPPORTED = ['EIO', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EPERM', 'EINVAL', 'EADDRNOTAVAIL']

it.each(UNSUPPORTED)('locks the other directory if a socket fails with %s', async (code) => {
  const [shared, local] = [temporaryDirectory(), temporaryDirectory()]
  failNextBind(code)
  const lock = await acquireLocks([shared, local])
  onTestFinished(lock.release)
  expect(lock).toMatchObject({ isOneDirectory: false, unsupported: [expect.stringContaining(code)] })
  failNextBind(code)
  await expect(acquireLock(local)).rejects.toMatchObject({ error: { kind: 'Locked' } })
})

it.each(['EMLINK', 'EXDEV'])('runs without a lock if a hard link fails with %s', async (code) => {
  const directory = temporaryDirectory()
  failFileCall('link', code)
  const lock = await acquireLock(directory)
  await lock.check().then(lock.release)
  expect([lock.unsupported, readdirSync(directory)]).toEqual([[expect.stringContaining(code)], []])
})

it.each(['ENOSPC', 'EDQUOT', 'EACCES', 'EROFS', 'EMFILE'])('fails if a socket fails with %s', async (code) => {
  failNextBind(code)
  await expect(acquireLock(temporaryDirectory())).rejects.toMatchObject({ error: { kind: 'Io', code } })
})

it.each<[string, Partial<LockDirectory>]>([
  ['socket', { link: () => Promise.resolve('gone') }],
  ['link', { list: () => Promise.resolve([]) }],
])('reports no other process if its own %s does not appear', async (_, fault) => {
  const lock = await acquireLock(temporaryDirectory(), 'lock', (steps) => ({ ...steps, ...fault }))
  expect(lock.unsupported).toHaveLength(1)
})

it('deletes what a crashed contender has left, and no other file', async () => {
  const directory = temporaryDirectory()
  for (const name of ['lock-1234', 'myid']) writeFileSync(join(directory, name), '')
  onTestFinished((await acquireLock(directory, 'lock')).release)
  expect(readdirSync(directory).filter((name) => ['lock-1234', 'myid'].includes(name))).toEqual(['myid'])
})

it('locks a directory that forbids chmod', async () => {
  const directory = temporaryDirectory()
  failFileCall('chmod', 'EPERM')
  onTestFinished((await acquireLock(directory)).release)
  await expect(acquireLock(directory)).rejects.toMatchObject({ error: { kind: 'Locked' } })
})

it('recognizes a directory under another path, and leaves no file in it', async () => {
  const root = temporaryDirectory()
  const [data, alias] = [join(root, 'data'), join(root, 'alias')]
  mkdirSync(data)
  symlinkSync(data, alias)
  expect([await probeSameDirectory(data, alias, 'lock'), await probeSameDirectory(data, root, 'lock')]).toEqual([
    true,
    false,
  ])
  expect(readdirSync(data)).toEqual([])
})

it.each<[string, (directory: string) => void]>([
  ['another host has created a newer lock', (directory) => writeFileSync(join(directory, 'zab.lock.2'), '')],
  ['its file is deleted', (directory) => rmSync(join(directory, 'zab.lock.1'))],
  [
    'its file is replaced',
    (directory) => {
      writeFileSync(join(directory, 'other'), '')
      renameSync(join(directory, 'other'), join(directory, 'zab.lock.1'))
    },
  ],
  ['its directory is deleted', (directory) => rmSync(directory, { recursive: true })],
])('is lost if %s', async (_, change) => {
  const [first, second] = [temporaryDirectory(), temporaryDirectory()]
  const lock = await acquireLocks([first, second])
  await lock.check()
  change(second)
  expect(await errorOf(lock.check())).toMatchObject({ kind: 'LockLost', path: expect.stringContaining(second) })
  await lock.release()
})

it.each([
  ['a short path', 'data'],
  ['a path that is too long for a socket', 'x'.repeat(120)],
])('holds %s with a private socket, and leaves one empty file', async (_, name) => {
  const directory = join(temporaryDirectory(), name)
  mkdirSync(directory)
  for (const file of ['zab.lock.1', 'zab.lock.2']) {
    const lock = await acquireLock(directory)
    const held = statSync(join(directory, file))
    expect(await errorOf(acquireLock(directory))).toMatchObject({ kind: 'Locked' })
    await lock.release()
    const released = statSync(join(directory, file))
    expect([readdirSync(directory), held.isSocket(), released.isFile(), released.size]).toEqual([[file], true, true, 0])
    expect([held.mode & 0o777, released.mode & 0o777]).toEqual([0o600, 0o600])
  }
})

it('reaches a long path through a temporary link if /proc is missing, and deletes that link', async () => {
  const directory = join(temporaryDirectory(), 'x'.repeat(120))
  mkdirSync(directory)
  vi.spyOn(fs, 'existsSync').mockReturnValue(false)
  const symlink = vi.spyOn(fs.promises, 'symlink')
  syncBuiltinESMExports()
  onTestFinished((await acquireLock(directory)).release)
  expect(await errorOf(acquireLock(directory))).toMatchObject({ kind: 'Locked' })
  const links = symlink.mock.calls.map(([, link]) => statSync(link, { throwIfNoEntry: false }))
  expect(links).toEqual([undefined, undefined])
})

it('locks no directory if one of them is taken', async () => {
  const [free, taken] = [temporaryDirectory(), temporaryDirectory()]
  onTestFinished((await acquireLock(taken)).release)
  expect(await errorOf(acquireLocks([free, taken]))).toMatchObject({ kind: 'Locked' })
  const lock = await acquireLocks([free, free])
  await lock.release()
  expect(lock).toMatchObject({ isOneDirectory: true, unsupported: [] })
})

it('fails if the lock file is a broken link', async () => {
  const directory = temporaryDirectory()
  symlinkSync('absent', join(directory, 'zab.lock.1'))
  expect(await errorOf(acquireLock(directory))).toMatchObject({ kind: 'Io', code: 'ELOOP' })
})

it('treats the file of a released lock as free on a file system without sockets', async () => {
  const directory = temporaryDirectory()
  writeFileSync(join(directory, 'zab.lock.1'), '')
  vi.spyOn(Socket.prototype, 'connect').mockImplementationOnce(function (this: Socket) {
    return this.destroy(Object.assign(new Error('ENOTSUP'), { code: 'ENOTSUP' }))
  })
  onTestFinished((await acquireLock(directory)).release)
  expect(readdirSync(directory)).toEqual(['zab.lock.2'])
})

it('tells another process whether its owner is ready', async () => {
  const directory = temporaryDirectory()
  const answers = [await askLockOwner(directory)]
  for (const reason of [undefined, 'no quorum', '']) {
    const lock = await acquireLocks([directory], () => reason)
    answers.push(await askLockOwner(directory))
    await lock.release()
  }
  answers.push(await askLockOwner(directory), await askLockOwner(join(directory, 'missing')))
  expect(answers.map(({ kind }) => kind)).toEqual(['None', 'Ready', 'NotReady', 'NotReady', 'None', 'Unknown'])
  expect(answers[2]).toMatchObject({ reason: 'no quorum' })
})
