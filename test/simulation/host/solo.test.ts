/** A solo run accepts the production storage, and reports bugs that are injected below it. */
import { basename } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { runSolo } from '../../../simulation/host/checks/storage/solo.js'
import type { StoragePatch } from '../../../simulation/host/checks/storage/storage-process.js'
import type { File, FileSystem } from '../../../src/host/file-system.js'
import { FrozenFile } from '../../../src/storage/inspection/frozen-file.js'

afterEach(() => void vi.restoreAllMocks())

const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8]

/** Returns the clause of the first violation. */
const search = async (patch?: StoragePatch, starts = 8): Promise<string | undefined> => {
  for (const seed of SEEDS) {
    const violation = await runSolo(seed, starts, patch)
    if (violation !== undefined) return violation.clause
  }
  return undefined
}

const onFiles =
  (change: (files: FileSystem) => Partial<FileSystem>): StoragePatch =>
  (host) => ({ ...host, files: { ...host.files, ...change(host.files) } })

const onFile = (prefix: string, change: (file: File) => Partial<File>): StoragePatch =>
  onFiles(({ open }) => ({
    open: async (path, mode) => {
      const file = await open(path, mode)
      return basename(path).startsWith(prefix) ? { ...file, ...change(file) } : file
    },
  }))

const done = (): Promise<void> => Promise.resolve()

test('holds with needless fsyncs', async () => {
  const syncsEachWrite = onFile('', ({ sync, write }) => ({ write: (...request) => write(...request).then(sync) }))
  expect(await search(syncsEachWrite)).toBeUndefined()
})

test.each<[string, string, StoragePatch]>([
  ['RECOVERABLE', 'a snapshot is not synced', onFile('saving-snapshot', () => ({ sync: done }))],
  ['RECOVERABLE', 'a failed draft is used', onFile('draft', ({ sync }) => ({ sync: () => sync().catch(done) }))],
  [
    'RECV-14',
    'a deleted log goes unnoticed',
    onFiles(({ status }) => ({
      status: (path) => (path.includes('/log.') ? Promise.resolve({ id: path, size: 0 }) : status(path)),
    })),
  ],
  [
    'RECV-14',
    'a lost lock goes unnoticed',
    (host) => ({ ...host, lock: async (roots) => ({ ...(await host.lock(roots)), check: done }) }),
  ],
  [
    'RECV-15',
    'a repair deletes the damaged files',
    onFiles(({ remove, rename }) => ({
      rename: (from, to) => (basename(to).startsWith('damaged-') ? remove(from) : rename(from, to)),
    })),
  ],
  [
    'DISK-USE',
    'a log gets too much space',
    onFile('log.', ({ size, truncate }) => ({
      truncate: async (length) => truncate(length > (await size()) ? 4 * length : length),
    })),
  ],
  ['SYNC-4', 'every search of the log is refused', (host) => ({ ...host, limits: { ...host.limits, connections: 0 } })],
])('reports %s if %s', async (clause, _, patch) => {
  expect(await search(patch)).toBe(clause)
})

test('reports RECOVERABLE if a backup does not wait for a record that is being written', async () => {
  vi.spyOn(FrozenFile.prototype, 'completeLastRecord').mockResolvedValue()
  expect(await search(undefined, 0)).toBe('RECOVERABLE')
})

test("reports RECOVERABLE if storage overlooks Apache ZooKeeper's last snapshot", async () => {
  const hidesSnapshot = onFiles(({ list }) => ({
    list: async (path) => {
      const names = await list(path)
      return names.includes('superblock') ? names : names.filter((name) => !/^snapshot\.\w+005$/.test(name))
    },
  }))
  expect(await search(hidesSnapshot, 0)).toBe('RECOVERABLE')
})
