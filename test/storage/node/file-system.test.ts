/** Tests the real file system: its modes and errors, and the owners and permissions of new files. */
import fs from 'node:fs'
import { open } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import timers from 'node:timers/promises'
import { afterEach, describe, expect, it, type MockInstance, vi } from 'vitest'
import { limits } from '../../../src/configuration/limits.js'
import { codeOf } from '../../../src/host/runtime/problem.js'
import { withFile, writeSynced } from '../../../src/storage/files/file-operations.js'
import {
  attempt,
  copyAccess,
  link,
  nodeFileSystem,
  openForReading,
  privateFileSystem,
  removeDirectory,
  renameToNew,
  spaceOf,
  transfer,
  typeOf,
} from '../../../src/storage/node/file-system.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { failFileCall } from '../../support/fail-file-call.js'
import { errorOf } from '../support/harness.js'

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

const BYTES = Buffer.from('abc')

const systemError = (code: string): Error => Object.assign(new Error(code), { code })

const modeOf = (path: string): number => fs.statSync(path).mode & 0o777

const makeFile = (mode = 0o600): string => {
  const path = join(temporaryDirectory(), 'file')
  fs.writeFileSync(path, BYTES)
  fs.chmodSync(path, mode)
  return path
}

/** Fails a method of every FileHandle. Node does not export that class. */
const failHandleCall = async (name: 'chown' | 'sync', error: Error): Promise<MockInstance> => {
  const handle = await open(import.meta.dirname)
  await handle.close()
  return vi.spyOn(Object.getPrototypeOf(handle), name).mockRejectedValue(error)
}

it("syncs a directory without FileHandle.sync, which Yarn's Plug'n'Play does not implement", async () => {
  await failHandleCall('sync', new Error('Method not implemented.'))
  await expect(nodeFileSystem.syncDirectory(temporaryDirectory())).resolves.toBeUndefined()
})

it('creates directories and files that only their owner can read', async () => {
  const parent = join(temporaryDirectory(), 'a')
  const [directory, file] = [join(parent, 'b'), join(parent, 'b', 'file')]
  await Promise.all([1, 2].map(() => nodeFileSystem.makeDirectory(directory)))
  await writeSynced(nodeFileSystem, file, BYTES)
  expect([parent, directory, file].map(modeOf)).toEqual([0o700, 0o700, 0o600])
})

it.each<[string, string, (file: string) => Promise<unknown>]>([
  ['open', 'EEXIST', (file) => nodeFileSystem.open(file, 'create')],
  ['open', 'EEXIST', (file) => nodeFileSystem.open(file, 'createDurable')],
  ['open', 'ENOENT', (file) => nodeFileSystem.open(`${file}.absent`, 'update')],
  ['open', 'ENOENT', (file) => nodeFileSystem.syncDirectory(`${file}.absent`)],
  ['create directory', 'EEXIST', (file) => nodeFileSystem.makeDirectory(file)],
  ['list', 'ENOTDIR', (file) => nodeFileSystem.list(file)],
  ['rename', 'ENOTDIR', (file) => nodeFileSystem.rename(file, join(file, 'below'))],
  ['remove', 'ERR_FS_EISDIR', (file) => nodeFileSystem.remove(join(file, '..'))],
  ['stat', 'ENAMETOOLONG', (file) => nodeFileSystem.status(file.padEnd(5000, 'x'))],
  ['stat', 'ENAMETOOLONG', (file) => typeOf(file.padEnd(5000, 'x'))],
  ['open', 'EINVAL', (file) => openForReading(join(file, '..'))],
  ['copy', 'EEXIST', (file) => link(makeFile(), file)],
  ['rename', 'EEXIST', (file) => renameToNew(makeFile(), file)],
])('reports that %s fails with %s (%#)', async (operation, code, call) => {
  expect(await errorOf(call(makeFile()))).toMatchObject({ kind: 'Io', operation, code })
})

it('identifies a file across a rename, and reports a missing one as undefined', async () => {
  const [file, other] = [makeFile(), makeFile()]
  const status = await nodeFileSystem.status(file)
  expect([status?.size, status?.id === (await nodeFileSystem.status(other))?.id]).toEqual([BYTES.length, false])
  await nodeFileSystem.rename(file, other)
  const found = await Promise.all([other, file, join(other, 'below')].map(nodeFileSystem.status))
  expect(found).toEqual([status, undefined, undefined])
})

it.each([true, false])('gives a file further and new names, if hard links exist: %s', async (hasLinks) => {
  const file = makeFile()
  if (!hasLinks) failFileCall('link', 'EPERM')
  await link(file, `${file}.2`)
  await renameToNew(`${file}.2`, `${file}.3`)
  expect(fs.readdirSync(join(file, '..'))).toEqual(['file', 'file.3'])
  expect([fs.readFileSync(`${file}.3`), fs.statSync(file).nlink]).toEqual([BYTES, hasLinks ? 2 : 1])
})

it('tells the type of an entry and deletes a directory, both without following a link', async () => {
  const [file, directory] = [makeFile(), temporaryDirectory()]
  fs.symlinkSync(join(file, '..'), join(directory, 'link'))
  const types = () => Promise.all([file, directory, join(directory, 'link')].map(typeOf))
  expect(await types()).toEqual(['file', 'directory', 'other'])
  for (let count = 0; count < 2; count += 1) await removeDirectory(directory)
  expect(await types()).toEqual(['file', undefined, undefined])
})

it("reports the space in bytes, without root's reserve", async () => {
  const blocks = { bsize: 1 << 20, frsize: 512, blocks: 10, bfree: 4, bavail: 3 }
  vi.spyOn(fs.promises, 'statfs').mockResolvedValue(Object.assign(fs.statfsSync(import.meta.dirname), blocks))
  syncBuiltinESMExports()
  expect(await spaceOf(import.meta.dirname)).toEqual({ totalBytes: 5120, freeBytes: 1536 })
})

it.each([
  [[2, 3, 9], 5],
  [[2, 0, 9], 2],
])('repeats the partial reads %j until it has %i of 5 bytes', async (counts, total) => {
  const read = vi.fn((_offset: number) => Promise.resolve(counts[read.mock.calls.length - 1] ?? 0))
  expect([await transfer('read', 'file', 5, read), read.mock.calls]).toEqual([total, [[0], [2]]])
})

it.each<[readonly (number | Error)[], string | undefined]>([
  [[1, 2], undefined],
  [[1, 0], 'EIO'],
  [[1, systemError('ENOSPC')], 'ENOSPC'],
])('continues a partial write, whose steps end with %o', async (results, code) => {
  const path = makeFile()
  const write = vi.spyOn(fs, 'write').mockImplementation((...parameters: unknown[]) => {
    const [callback, result] = [parameters.at(-1), results[write.mock.calls.length - 1]]
    if (typeof callback === 'function')
      Reflect.apply(callback, undefined, result instanceof Error ? [result] : [null, result])
  })
  syncBuiltinESMExports()
  const error = await errorOf(withFile(nodeFileSystem, path, (file) => file.write(BYTES, 3, 10)))
  expect(error).toEqual(code && expect.objectContaining({ kind: 'Io', operation: 'write', path, code }))
  // The offset in the source, the length and the position in the file.
  expect(write.mock.calls.at(-1)?.slice(2, 5)).toEqual([1, 2, 11])
})

it.each(['EMFILE', 'ENFILE'])('waits for a descriptor after %s, but fails before the disk times out', async (code) => {
  const sleep = vi.spyOn(timers, 'setTimeout').mockResolvedValue(undefined)
  syncBuiltinESMExports()
  const call = vi.fn(() => Promise.resolve('opened')).mockRejectedValueOnce(systemError(code))
  expect(await attempt('open', 'file', call)).toBe('opened')
  expect(await errorOf(attempt('open', 'file', () => Promise.reject(systemError(code))))).toMatchObject({ code })
  const waitedMs = sleep.mock.calls.reduce((sum, [delayMs = 0]) => sum + delayMs, 0)
  expect(waitedMs).toBeGreaterThan(limits.diskStallMs)
  expect(waitedMs).toBeLessThan(limits.diskTimeoutMs)
})

// Only root can give a file to another user, so these tests imitate the owners.
describe('the owner', () => {
  // These ids must differ from those of the user who runs the tests.
  const [ROOT, USER, GROUP] = [0, 2_000_000_001, 2_000_000_003]

  const imitateStat = (path: string, changes: Partial<fs.Stats>): void => {
    vi.spyOn(fs.promises, 'stat').mockResolvedValue(Object.assign(fs.statSync(path), changes))
    syncBuiltinESMExports()
  }

  it.each([
    ["in a user's directory is that user", nodeFileSystem, ROOT, { uid: USER }, true],
    ["in root's directory is root", nodeFileSystem, ROOT, { uid: ROOT }, false],
    ['in a shared directory is root', nodeFileSystem, ROOT, { uid: USER, mode: 0o1777 }, false],
    ['among backups is root', privateFileSystem, ROOT, { uid: USER }, false],
    ['is the creator, unless that is root', nodeFileSystem, USER + 1, { uid: USER }, false],
  ])('of a new file %s', async (_, fileSystem, creator, parent, isInherited) => {
    const directory = temporaryDirectory()
    const path = join(directory, 'file')
    vi.spyOn(process, 'geteuid').mockReturnValue(creator)
    const lchown = vi.spyOn(fs.promises, 'lchown').mockRejectedValue(systemError('EPERM'))
    imitateStat(directory, { ...parent, gid: GROUP })
    await writeSynced(fileSystem, path, BYTES)
    await withFile(fileSystem, path, (file) => file.size())
    expect(lchown.mock.calls).toEqual(isInherited ? [[path, USER, GROUP]] : [])
  })

  it.each([
    ['no difference', {}, 0o640, 0, undefined],
    ['another group without rights of its own', { gid: GROUP }, 0o644, 1, undefined],
    ['another group with rights of its own', { gid: GROUP }, 0o640, 1, 'EPERM'],
    ['another owner', { uid: USER }, 0o644, 1, 'EPERM'],
  ])('is copied despite a forbidden chown only if no rights change: %s', async (_, owner, mode, calls, code) => {
    const [from, to] = [makeFile(mode), makeFile()]
    const chown = await failHandleCall('chown', systemError('EPERM'))
    imitateStat(from, owner)
    expect(await copyAccess(from, to).catch(codeOf)).toBe(code)
    expect([chown.mock.calls.length, modeOf(to)]).toEqual([calls, code === undefined ? mode : 0o600])
  })
})
