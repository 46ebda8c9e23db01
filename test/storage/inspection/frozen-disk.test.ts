/** Tests which changes of a running server a reader never sees, and which ones make it start again. */
import { describe, expect, it, vi } from 'vitest'
import { makeDisk, type SimulatedDisk } from '../../../simulation/host/system/disk.js'
import { zxid } from '../../../src/core/zxid.js'
import { withFile } from '../../../src/storage/files/file-operations.js'
import { type Disk, diskOf } from '../../../src/storage/inspection/disk.js'
import { withFrozenFiles } from '../../../src/storage/inspection/frozen-disk.js'
import { FrozenFile } from '../../../src/storage/inspection/frozen-file.js'
import { BLANK, encodeSuperblock } from '../../../src/storage/superblock/superblock.js'
import { LOG_HEADER_SIZE } from '../../../src/wire/log.js'
import { hostLimits } from '../../support/limits.js'
import { logOf } from '../../support/log-files.js'
import { at, entries, errorOf, flipped } from '../support/harness.js'

const DATA = '/data/version-2'
const NEWEST = 'log.5'
const PAYLOADS = entries(0, 5, 7).map(({ transaction }) => transaction.bytes)
const logWith = (count: number): Buffer => logOf(PAYLOADS.slice(0, count))
const [ONE, TWO, THREE] = [logWith(1), logWith(2), logWith(3)]
const padded = (bytes: Uint8Array, length = 500): Buffer => Buffer.concat([bytes], length)

const contentOf = async (disk: Disk, path: string): Promise<Buffer> => {
  const file = await disk.open(path)
  const bytes = Buffer.alloc(await file.size(), 0xee)
  // The second read asks for more than the file has.
  const count = (await file.read(bytes, 1, 0)) + (await file.read(bytes.subarray(1), bytes.length, 1))
  return bytes.subarray(0, count)
}

/** Creates the files of a server. `onOpen` runs when a reader opens the newest log, which it does last. */
const start = async (log: Uint8Array = padded(ONE), directory = DATA) => {
  const disk = makeDisk()
  for (const each of [DATA, directory, '/other']) await disk.makeDirectory(each)
  disk.put(at('superblock'), encodeSuperblock(BLANK))
  for (const name of ['currentEpoch', 'snapshot.2', 'snapshot.4']) disk.put(at(name), Buffer.from('0'))
  const newest = `${directory}/${NEWEST}`
  disk.put(`${directory}/log.1`, ONE)
  disk.put(newest, log)
  const [onOpen, wait] = [vi.fn<() => unknown>(), vi.fn<Disk['wait']>()]
  const opened = new Set<object>()
  const openForReading = async (path: string) => {
    const file = await disk.open(path, 'update')
    if (path === newest) await onOpen()
    opened.add(file)
    return { ...file, close: async () => void opened.delete(file) }
  }
  const reader = { ...diskOf({ files: { ...disk, openForReading }, limits: hostLimits }), wait }
  const freeze = <A>(read: (frozen: Disk) => Promise<A>): Promise<A> =>
    withFrozenFiles(reader, [{ dataDirectory: DATA, directory }], read)
  const write = (bytes: Uint8Array) => withFile(disk, newest, (file) => file.write(bytes, bytes.length, 0))
  return { disk, freeze, newest, onOpen, opened, wait, write }
}

describe.each([DATA, '/logs'])('with the logs in %s', (directory) => {
  it('hides later appends, deletions and new files, but only in the directories of the server', async () => {
    const { disk, freeze, newest, opened, write } = await start(undefined, directory)
    const before = new Map(disk.paths().map((path) => [path, Buffer.from(disk.read(path))]))
    const added = [at('snapshot.9'), `${directory}/log.9`, '/other/file']
    await freeze(async (frozen) => {
      await write(TWO)
      for (const path of before.keys()) await disk.remove(path)
      for (const path of added) disk.put(path, ONE)
      const shown = new Map<string, Buffer>()
      for (const parent of [DATA, directory, '/other'])
        for (const name of await frozen.list(parent))
          shown.set(`${parent}/${name}`, await contentOf(frozen, `${parent}/${name}`))
      expect(shown).toEqual(new Map([...before, ['/other/file', ONE]]))
      expect(await Promise.all([newest, ...added].map((path) => frozen.has(path)))).toEqual([true, false, false, true])
    })
    // The reader has not closed the file in the other directory.
    expect(opened.size).toBe(1)
  })

  const put = (path: string, bytes: Uint8Array) => (disk: SimulatedDisk) => disk.put(path, bytes)
  it.each<[string, number, (disk: SimulatedDisk) => unknown]>([
    ['a later log', 0, put(`${directory}/log.9`, ONE)],
    ['a later snapshot', 0, put(at('snapshot.9'), ONE)],
    ['a temporary file', 0, put(at('saving-snapshot.9'), ONE)],
    ['a recorded commit', 0, put(at('superblock'), encodeSuperblock({ ...BLANK, committed: zxid(0, 5) }))],
    ['a promise', 1, put(at('superblock'), encodeSuperblock({ ...BLANK, acceptedEpoch: 1 }))],
    ['an epoch of Apache ZooKeeper', 1, put(at('currentEpoch'), Buffer.from('1'))],
    ['an earlier snapshot', 1, put(at('snapshot.3'), ONE)],
    ['the start of an installation', 1, put(at('installing-snapshot.9'), ONE)],
    ['an installed snapshot', 1, put(at('installed-snapshot.9'), ONE)],
    ['an installed log', 1, put(`${directory}/installed-log.9`, ONE)],
    ['a purged log', 1, (disk) => disk.remove(`${directory}/log.1`)],
    ['a purged snapshot', 1, (disk) => disk.remove(at('snapshot.2'))],
  ])('after %s while it opens the files, repeats that %i times', async (_, repetitions, change) => {
    const { disk, freeze, onOpen, opened, wait } = await start(undefined, directory)
    onOpen.mockImplementationOnce(() => change(disk))
    await freeze(async () => undefined)
    expect([wait.mock.calls.length, opened.size]).toEqual([repetitions, 0])
  })
})

it('gives up if the files change during every attempt', async () => {
  const { disk, freeze, onOpen, wait } = await start()
  onOpen.mockImplementation(() => disk.put(at('currentEpoch'), Buffer.from(String(onOpen.mock.calls.length))))
  expect(await errorOf(freeze(async () => undefined))).toMatchObject({ label: 'changing-files', path: DATA })
  expect(wait).toHaveBeenCalledTimes(200)
})

it('reads again after a truncation, but passes on any other failure', async () => {
  const { disk, freeze, newest } = await start(TWO)
  const read = async (frozen: Disk): Promise<Buffer> => {
    await withFile(disk, newest, (file) => file.truncate(ONE.length))
    return contentOf(frozen, newest)
  }
  expect(await freeze(read)).toEqual(ONE)
  await expect(freeze(() => Promise.reject(new RangeError()))).rejects.toThrow(RangeError)
})

it.each<[string, (disk: SimulatedDisk) => unknown, string]>([
  ['cannot be opened', (disk) => disk.refuse('open', NEWEST, 'EACCES'), 'EACCES'],
  ['has a bad sector', (disk) => disk.spoil(at(NEWEST)), 'EIO'],
])('leaves a log that %s to its reader', async (_, damage, code) => {
  const { disk, freeze, newest } = await start()
  damage(disk)
  expect(await freeze((frozen) => errorOf(contentOf(frozen, newest)))).toMatchObject({ code })
})

it.each<[string, (disk: SimulatedDisk) => unknown, object]>([
  ['a bad sector', (disk) => disk.spoil(at(NEWEST)), { error: { code: 'EIO' } }],
  ['a truncation', (disk) => withFile(disk, at(NEWEST), (file) => file.truncate(ONE.length)), { name: 'Error' }],
])('does not take %s for a record that is being written', async (_, change, error) => {
  const { disk, newest } = await start(TWO)
  const log = new FrozenFile(await disk.open(newest, 'update'), TWO.length)
  await change(disk)
  const reader = diskOf({ files: { ...disk, openForReading: vi.fn() }, limits: hostLimits })
  await expect(log.completeLastRecord(reader)).rejects.toMatchObject(error)
})

/** The data of its second record contains a valid record, so that a prefix looks like damage. */
const NESTED = logOf([...PAYLOADS.slice(0, 1), Buffer.concat([ONE.subarray(LOG_HEADER_SIZE), Buffer.alloc(20, 1)])])

it.each<[string, Uint8Array, Uint8Array, Uint8Array, number]>([
  ['a whole record', padded(ONE), THREE, padded(ONE), 0],
  ['a part of a record', padded(TWO.subarray(0, -9)), THREE, padded(TWO), 20],
  ['a part of a record without preallocation', TWO.subarray(0, -9), THREE, TWO, 20],
  ['a part of a record that contains another', padded(NESTED.subarray(0, -9)), NESTED, padded(NESTED), 20],
  ['only its header', logWith(0), THREE, ONE, 20],
  ['no content', new Uint8Array(0), THREE, ONE, 20],
  ['a torn record', TWO.subarray(0, -9), ONE, TWO.subarray(0, -9), 2000],
  ['an invalid header', flipped(ONE, 0), THREE, flipped(ONE, 0), 0],
])('waits only for the record that is being written, if the log has %s', async (_, log, later, shown, waitedMs) => {
  const { freeze, newest, wait, write } = await start(log)
  wait.mockImplementation(() => write(later))
  expect(await freeze((frozen) => contentOf(frozen, newest))).toEqual(Buffer.from(shown))
  expect(wait.mock.calls.reduce((sum, [durationMs]) => sum + durationMs, 0)).toBe(waitedMs)
})
