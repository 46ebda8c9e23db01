/** Tests storage on the real file system: recovery, ZooKeeper's file layout and errors for invalid directories. */
import * as fs from 'node:fs'
import * as path from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { fromBase } from '../../src/core/history.js'
import { initial } from '../../src/core/peer.js'
import { toArray } from '../../src/core/sequence.js'
import * as Zxids from '../../src/core/zxid.js'
import * as Databases from '../../src/service/database.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { filesOf } from '../../src/storage/files/names.js'
import type { StorageOptions } from '../../src/storage/storage.js'
import { itemsOf } from '../../src/service/snapshot.js'
import type { Transaction } from '../../src/service/transaction.js'
import { adler32 } from '../../src/wire/log.js'
import { encodeSnapshotFile } from '../../src/wire/snapshot-file.js'
import { configOf } from '../server/ensemble.js'
import { recordsOf, writeLog } from '../support/log-files.js'
import { messageWith } from '../support/messages.js'
import type { LoggedLine, Opened } from './support/harness.js'
import { untilTrue } from '../support/wait.js'
import { configurationOf, databaseAt, entries, errorOf, flipped, openOn, withDigest } from './support/harness.js'
import { temporaryDirectory } from '../support/ensemble.js'

let root = ''
const opened: Opened[] = []
const lines: LoggedLine[] = []

beforeEach(() => {
  root = temporaryDirectory()
})

afterEach(async () => {
  for (const each of opened.splice(0)) await each.storage.close()
  lines.length = 0
})

const version2 = (): string => path.join(root, 'version-2')
const listing = (): readonly string[] => fs.readdirSync(version2()).sort()

const open = async (options: Partial<StorageOptions> = {}): Promise<Opened> => {
  const log = (...line: LoggedLine): void => void lines.push(line)
  const bound = await openOn(nodeHost, { dataDir: root, dataLogDir: root, log, ...options })
  opened.push(bound)
  return bound
}

const refusal = (options: Partial<StorageOptions> = {}) => errorOf(open(options))

/** Opens and closes storage, and returns the damage that recovery has found. */
const damageFound = async (options: Partial<StorageOptions> = {}): Promise<readonly string[]> => {
  const each = await open(options)
  await close(each)
  return each.recovered.damage
}

const close = async (each: Opened): Promise<void> => {
  opened.splice(opened.indexOf(each), 1)
  await each.storage.close()
}

describe('a fresh directory', () => {
  test('gets the same initial snapshot and epoch files as in ZooKeeper', async () => {
    const first = await open()
    expect(first.recovered.durable).toMatchObject({
      acceptedEpoch: 0,
      currentEpoch: 0,
      base: Zxids.ZERO,
      loss: { kind: 'Empty' },
    })
    expect(listing()).toEqual(['acceptedEpoch', 'currentEpoch', 'snapshot.0', 'superblock'])
    expect(fs.readFileSync(path.join(version2(), 'currentEpoch'), 'latin1')).toBe('0')
    await close(first)
    expect(fs.readdirSync(root)).toEqual(['version-2', 'zab.lock.1'])
  })
})

/** Leaves only the kinds of files that a standalone Apache ZooKeeper server writes. */
const removeEpochs = (): void => {
  for (const name of ['superblock', 'acceptedEpoch', 'currentEpoch']) fs.rmSync(path.join(version2(), name))
}

describe('the transaction log', () => {
  test('recovers appended records and starts a new file after a restart', async () => {
    const first = await open()
    await first.append(entries(1, 1, 3))
    await first.append(entries(1, 4, 5))
    await close(first)
    const second = await open()
    expect(second.names()).toEqual(['1:1', '1:2', '1:3', '1:4', '1:5'])
    expect(toArray(second.recovered.durable.entries)).toEqual(entries(1, 1, 5))
    await second.append(entries(2, 1, 1))
    await close(second)
    const third = await open()
    expect(third.names()).toEqual(['1:1', '1:2', '1:3', '1:4', '1:5', '2:1'])
    expect(listing().filter((name) => name.startsWith('log'))).toEqual(['log.100000001', 'log.200000001'])
  })

  test('skips duplicate records written by ZooKeeper (ZOOKEEPER-4394)', async () => {
    const first = await open()
    await first.append(entries(1, 1, 5))
    await close(first)
    const file = path.join(version2(), 'log.100000001')
    const records = recordsOf(file).map(({ payload }) => payload)
    const write = (...counters: readonly number[]): void =>
      writeLog(
        file,
        counters.flatMap((counter) => records.slice(counter - 1, counter)),
      )
    write(1, 2, 3, 2, 3, 4, 2, 3, 4, 5)
    const second = await open()
    expect(toArray(second.recovered.durable.entries)).toEqual(entries(1, 1, 5))
    await close(second)
    // A gap after duplicate records is still an error.
    write(1, 2, 3, 2, 5)
    expect(await damageFound()).toContainEqual(messageWith(file, '1:3', '1:5'))
  })

  test('drops the digests of records that a fuzzy snapshot already contains (SM-5)', async () => {
    const first = await open()
    const digest = Databases.digestOf(Databases.empty)
    await first.append(entries(1, 1, 5).map((each) => withDigest(each, digest)))
    await close(first)
    const snapshot = encodeSnapshotFile(itemsOf(Databases.empty), { zxid: Zxids.zxid(1, 4), digest: 7n }, undefined)
    fs.writeFileSync(path.join(version2(), 'snapshot.100000002'), Buffer.concat([...snapshot]))
    removeEpochs()
    const { entries: found } = (await open()).recovered.durable
    expect(toArray(found).map(({ zxid, transaction }) => [zxid.counter, transaction.digest])).toEqual([
      [3, undefined],
      [4, digest],
      [5, digest],
    ])
  })

  test('deletes a file without records and reuses its name', async () => {
    const first = await open()
    await first.append(entries(1, 1, 1))
    await close(first)
    fs.writeFileSync(path.join(version2(), 'log.100000002'), '')
    const second = await open()
    expect(listing()).not.toContain('log.100000002')
    await second.append(entries(1, 2, 2))
    expect(listing()).toContain('log.100000002')
  })

  test('batches concurrent appends into one durable write and one completion', async () => {
    const each = await open()
    const all = Array.from({ length: 50 }, (_, index) => each.append(entries(1, 1 + index, 1 + index)))
    await Promise.all(all)
    expect(each.persisted).toEqual([50])
    expect(each.storage.statistics).toMatchObject({ records: 50, groupSizes: { count: 1 }, fsyncTimes: { count: 1 } })
  })

  test('splits large appends into several batches and reports their completion in order', async () => {
    const each = await open({ preAllocSizeKiB: 65536 })
    const size = 900_000
    const all = Array.from({ length: 8 }, (_, index) => each.append(entries(1, 1 + 2 * index, 2 + 2 * index, size)))
    await Promise.all(all)
    expect(each.persisted).toEqual([...each.persisted].sort((one, other) => one - other))
    expect(each.persisted.at(-1)).toBe(8)
    expect(each.storage.statistics.groupSizes.count).toBeGreaterThan(2)
    await close(each)
    expect((await open()).names()).toHaveLength(16)
  })

  test('preserves the order of barriers and appends', async () => {
    const each = await open()
    await Promise.all([
      each.append(entries(1, 1, 2)),
      each.persist({ kind: 'AcceptedEpoch', epoch: 2 }),
      each.persist({ kind: 'CurrentEpoch', epoch: 2 }),
      each.append(entries(2, 1, 1)),
      each.append(entries(2, 2, 2)),
    ])
    expect(each.persisted).toEqual([1, 2, 3, 5])
    await close(each)
    expect((await open()).recovered.durable).toMatchObject({ acceptedEpoch: 2, currentEpoch: 2 })
  })

  test('preallocates the open file and trims it on close', async () => {
    const each = await open({ preAllocSizeKiB: 64 })
    await each.append(entries(1, 1, 1))
    const file = path.join(version2(), 'log.100000001')
    expect(fs.statSync(file).size).toBe(16 + 64 * 1024)
    for (let counter = 2; counter < 900; counter += 100) await each.append(entries(1, counter, counter + 99))
    expect(fs.statSync(file).size).toBeGreaterThan(16 + 64 * 1024)
    await close(each)
    expect(fs.statSync(file).size).toBe(16 + 901 * (13 + 32 + 37))
  })

  test('rejects a non-consecutive zxid before writing it', async () => {
    const each = await open()
    await each.append(entries(1, 1, 2))
    await expect(each.append(entries(1, 4, 4))).rejects.toMatchObject({
      message: messageWith('1:4', '1:2'),
    })
    expect(each.failure()?.kind).toBe('Misused')
  })
})

describe('truncation', () => {
  test('removes later records and files, and the next append begins a new file (RECV-7)', async () => {
    const first = await open()
    await first.append(entries(1, 1, 4))
    await close(first)
    const second = await open()
    await second.append(entries(1, 5, 8))
    await second.persist({ kind: 'Truncate', zxid: Zxids.zxid(1, 3) })
    await second.append(entries(2, 1, 1))
    expect(listing().filter((name) => name.startsWith('log'))).toEqual(['log.100000001', 'log.200000001'])
    await close(second)
    expect((await open()).names()).toEqual(['1:1', '1:2', '1:3', '2:1'])
  })

  test('deletes a later snapshot and falls back to an older one', async () => {
    const first = await open()
    await first.append(entries(1, 1, 4))
    first.storage.saveSnapshot(Zxids.zxid(1, 4), databaseAt(Zxids.zxid(1, 4)))
    await close(first)
    const second = await open()
    // Closing cancelled the snapshot, so save it again and wait.
    second.storage.saveSnapshot(Zxids.zxid(1, 4), databaseAt(Zxids.zxid(1, 4)))
    await untilTrue('the snapshot is written', () => listing().includes('snapshot.100000004'))
    await second.persist({ kind: 'Truncate', zxid: Zxids.zxid(1, 2) })
    expect(listing()).not.toContain('snapshot.100000004')
    await close(second)
    const third = await open()
    expect(third.recovered.durable.base).toEqual(Zxids.ZERO)
    expect(third.names()).toEqual(['1:1', '1:2'])
  })

  test.each([
    ['the same file', [[1, 2, 3, 4, 5, 3, 4, 5]]],
    [
      'the next file',
      [
        [1, 2, 3, 4, 5],
        [3, 4, 5],
      ],
    ],
  ])('removes all later records when duplicates appear in %s (ZOOKEEPER-4394)', async (_, files) => {
    const first = await open()
    await first.append(entries(1, 1, 5))
    await close(first)
    const records = recordsOf(path.join(version2(), 'log.100000001')).map(({ payload }) => payload)
    for (const counters of files)
      writeLog(
        path.join(version2(), `log.10000000${counters[0] ?? 0}`),
        counters.flatMap((counter) => records.slice(counter - 1, counter)),
      )
    const second = await open()
    await second.persist({ kind: 'Truncate', zxid: Zxids.zxid(1, 4) })
    await close(second)
    expect((await open()).names()).toEqual(['1:1', '1:2', '1:3', '1:4'])
  })

  test('fails if the only snapshot is fuzzy and may contain later transactions', async () => {
    const each = await open()
    await each.append(entries(1, 1, 4))
    const fuzzy = encodeSnapshotFile(itemsOf(Databases.empty), { zxid: Zxids.zxid(1, 3), digest: 7n }, undefined)
    fs.writeFileSync(path.join(version2(), 'snapshot.0'), Buffer.concat([...fuzzy]))
    await each.persist({ kind: 'Truncate', zxid: Zxids.zxid(1, 3) })
    const truncated = each.persist({ kind: 'Truncate', zxid: Zxids.zxid(1, 2) })
    expect(await errorOf(truncated)).toMatchObject({ kind: 'CannotTruncate' })
  })

  test('can remove every record after the snapshot', async () => {
    const first = await open()
    await first.append(entries(1, 1, 4))
    await first.persist({ kind: 'Truncate', zxid: Zxids.ZERO })
    await first.append(entries(2, 1, 2))
    await close(first)
    expect((await open()).names()).toEqual(['2:1', '2:2'])
  })

  test.each([Zxids.zxid(1, 9), Zxids.zxid(2, 0), Zxids.zxid(0, 5)])(
    'fails fatally for a zxid that is not in the history (SYNC-9)',
    async (zxid) => {
      const each = await open()
      await each.append(entries(1, 1, 4))
      expect(await errorOf(each.persist({ kind: 'Truncate', zxid }))).toMatchObject({ kind: 'CannotTruncate', zxid })
      expect(each.failure()?.kind).toBe('CannotTruncate')
    },
  )
})

describe('snapshots', () => {
  test('installing a snapshot replaces the history, and appends continue after it', async () => {
    const first = await open()
    await first.append(entries(1, 1, 4))
    await first.persist({ kind: 'Snapshot', zxid: Zxids.zxid(3, 7), entries: [] }, databaseAt(Zxids.zxid(3, 7)))
    await first.append(entries(3, 8, 9))
    expect(listing().filter((name) => /^(log|snapshot)/.test(name))).toEqual(['log.300000008', 'snapshot.300000007'])
    await close(first)
    const second = await open()
    expect(second.recovered.durable.base).toEqual(Zxids.zxid(3, 7))
    expect(second.recovered.database.lastProcessed).toEqual(Zxids.zxid(3, 7))
    expect(second.names()).toEqual(['3:8', '3:9'])
  })

  test('saving a snapshot rolls the log, and a concurrent save is skipped', async () => {
    const each = await open()
    await each.append(entries(1, 1, 4))
    each.storage.saveSnapshot(Zxids.zxid(1, 4), databaseAt(Zxids.zxid(1, 4)))
    each.storage.saveSnapshot(Zxids.zxid(1, 4), databaseAt(Zxids.zxid(1, 4)))
    await each.append(entries(1, 5, 5))
    await untilTrue('the snapshot is written', () => each.storage.statistics.snapshots === 1)
    expect(lines.filter(([, , event]) => event === 'snapshot.skipped')).toEqual([
      ['info', messageWith('1:4'), 'snapshot.skipped'],
    ])
    expect(listing()).toEqual(
      expect.arrayContaining(['log.100000001', 'log.100000005', 'snapshot.0', 'snapshot.100000004']),
    )
    await close(each)
    const again = await open()
    expect(again.recovered.durable.base).toEqual(Zxids.zxid(1, 4))
    expect(again.names()).toEqual(['1:5'])
  })

  test('recovery warns about a corrupt snapshot and replays the log from an older one', async () => {
    const first = await open()
    await first.append(entries(1, 1, 4))
    first.storage.saveSnapshot(Zxids.zxid(1, 4), databaseAt(Zxids.zxid(1, 4)))
    await untilTrue('the snapshot is written', () => first.storage.statistics.snapshots === 1)
    await close(first)
    const file = path.join(version2(), 'snapshot.100000004')
    const bytes = fs.readFileSync(file)
    for (const damaged of [bytes.subarray(0, bytes.length - 1), flipped(bytes, 8 * 60)]) {
      fs.writeFileSync(file, damaged)
      const second = await open()
      expect(second.recovered.durable.base).toEqual(Zxids.ZERO)
      expect(second.names()).toEqual(['1:1', '1:2', '1:3', '1:4'])
      expect(lines).toContainEqual(['warn', messageWith(file), 'snapshot.unusable'])
      await close(second)
    }
  })

  /** Returns a snapshot of the empty tree at 1:4, in Apache ZooKeeper's format. */
  const snapshotWith = (digest = Databases.digestOf(Databases.empty), items = itemsOf(Databases.empty)): Buffer =>
    Buffer.concat([...encodeSnapshotFile(items, { zxid: Zxids.zxid(1, 4), digest }, Zxids.zxid(1, 4))])

  /** Appends an unknown trailer, and a checksum that is wrong by `error`. */
  const withTrailer = (error: number): Buffer => {
    const content = Buffer.concat([snapshotWith(), Buffer.from('later')])
    const seal = Buffer.from('0000000000000000000000012f', 'hex')
    seal.writeUInt32BE(adler32(content) + error, 4)
    return Buffer.concat([content, seal])
  }

  test.each<[string, () => Buffer, unknown, readonly string[]]>([
    ['loads a snapshot with a matching digest', snapshotWith, '1:4', []],
    ['loads a snapshot with a wrong digest, and warns', () => snapshotWith(7n), '1:4', ['snapshot.differs']],
    ['refuses an intact snapshot with an unknown layout', () => withTrailer(0), 'newer-format', []],
    ['skips an unknown layout with a wrong checksum', () => withTrailer(1), '0:0', ['snapshot.unusable']],
    ['skips an intact snapshot without a root', () => snapshotWith(7n, []), '0:0', ['snapshot.unusable']],
  ])('recovery %s', async (_, content, result, events) => {
    const first = await open()
    await first.append(entries(1, 1, 4))
    first.storage.saveSnapshot(Zxids.zxid(1, 4), databaseAt(Zxids.zxid(1, 4)))
    await untilTrue('the snapshot is written', () => first.storage.statistics.snapshots === 1)
    await close(first)
    fs.writeFileSync(path.join(version2(), 'snapshot.100000004'), content())
    const error = await refusal()
    const base = opened[0] && Zxids.show(opened[0].recovered.durable.base)
    expect(error?.kind === 'Refused' ? error.label : base).toBe(result)
    expect(lines.map(([, , event]) => event).filter((event) => event.startsWith('snapshot.'))).toEqual(events)
  })

  test('recovery reports damage if no snapshot is valid', async () => {
    await close(await open())
    fs.writeFileSync(path.join(version2(), 'snapshot.0'), 'nonsense')
    expect(await damageFound()).toEqual([messageWith(version2())])
  })

  test('recovery reports a loss if an installed snapshot is corrupt, because no older one remains', async () => {
    const first = await open()
    await first.append(entries(1, 1, 4))
    await first.persist({ kind: 'Snapshot', zxid: Zxids.zxid(3, 7), entries: [] }, databaseAt(Zxids.zxid(3, 7)))
    await close(first)
    const file = path.join(version2(), 'snapshot.300000007')
    fs.writeFileSync(file, flipped(fs.readFileSync(file), 8 * 60))
    expect((await open()).recovered.durable).toMatchObject({ base: Zxids.ZERO, loss: { kind: 'Unknown' } })
  })
})

test('matches a core only if both epochs and the last zxid are the same', async () => {
  const { append, persist, storage } = await open()
  await persist({ kind: 'AcceptedEpoch', epoch: 1 })
  await persist({ kind: 'CurrentEpoch', epoch: 1 })
  await append(entries(1, 1, 3))
  await persist({ kind: 'AcceptedEpoch', epoch: 2 })
  const blank = initial<Transaction>(configOf({ participants: 1 }, 1).core)
  const matches = (acceptedEpoch: number, currentEpoch: number, counter: number): boolean =>
    storage.matches({ ...blank, acceptedEpoch, currentEpoch, history: fromBase(Zxids.zxid(1, counter)) })
  expect([matches(2, 1, 3), matches(1, 1, 3), matches(2, 2, 3), matches(2, 1, 2)]).toEqual([true, false, false, false])
})

describe('openStorage', () => {
  test('reports a log without a snapshot as damage (RECV-15)', async () => {
    const first = await open()
    await first.append(entries(1, 1, 2))
    await close(first)
    fs.rmSync(path.join(version2(), 'snapshot.0'))
    removeEpochs()
    expect(await damageFound()).toContainEqual(messageWith('snapshot.trust.empty'))
    // snapshot.trust.empty accepts a complete log, but not a log whose first records are missing.
    const whole = await open({ trustsEmpty: true })
    expect(whole.recovered.durable.entries.length).toBe(2)
    await close(whole)
    const snapshot = path.join(version2(), 'snapshot.0')
    expect(fs.existsSync(snapshot)).toBe(true)
    fs.rmSync(snapshot)
    const next = await open({ trustsEmpty: true })
    await next.append(entries(1, 3, 4))
    await close(next)
    fs.rmSync(snapshot)
    fs.rmSync(path.join(version2(), 'log.100000001'))
    expect(await damageFound({ trustsEmpty: true })).toEqual([messageWith('log.100000003')])
  })

  test('rejects a snapshot in a separate log directory', async () => {
    const logs = path.join(root, 'logs')
    await close(await open({ dataLogDir: logs }))
    fs.writeFileSync(path.join(logs, 'version-2', 'snapshot.7'), '')
    expect((await refusal({ dataLogDir: logs }))?.kind).toBe('MisplacedFile')
  })

  test('rejects a log among the snapshots if the logs have their own directory', async () => {
    const first = await open()
    await first.append(entries(1, 1, 1))
    await close(first)
    const error = await refusal({ dataLogDir: path.join(root, 'logs') })
    expect(error).toEqual({ kind: 'MisplacedFile', path: path.join(version2(), 'log.100000001') })
  })

  test('rejects a directory that cannot be created', async () => {
    fs.writeFileSync(path.join(root, 'file'), '')
    const error = await refusal({ dataDir: path.join(root, 'file'), dataLogDir: path.join(root, 'file') })
    expect(error?.kind).toBe('Io')
  })
})

describe('epoch recovery', () => {
  test('derives missing epochs from the last zxid, as in an upgrade', async () => {
    const first = await open()
    await first.append(entries(4, 1, 2))
    await close(first)
    for (const name of ['acceptedEpoch', 'currentEpoch']) fs.rmSync(path.join(version2(), name))
    expect((await open()).recovered.durable).toMatchObject({ acceptedEpoch: 4, currentEpoch: 4 })
  })

  test('keeps a currentEpoch that is behind the log after a crash (RECV-10)', async () => {
    const first = await open()
    await first.persist({ kind: 'AcceptedEpoch', epoch: 4 })
    await first.append(entries(4, 1, 2))
    await close(first)
    expect((await open()).recovered.durable).toMatchObject({ acceptedEpoch: 4, currentEpoch: 0 })
  })

  test('deletes temporary files left by a crash', async () => {
    await close(await open())
    const leftovers = ['currentEpoch.tmp', 'superblock.tmp', 'saving-snapshot.5', 'installing-snapshot.6']
    for (const name of leftovers) fs.writeFileSync(path.join(version2(), name), '9')
    await open()
    expect(listing()).toEqual(['acceptedEpoch', 'currentEpoch', 'snapshot.0', 'superblock'])
  })
})

test('recovers the last recorded members, but does not pass them to the core', async () => {
  const committed = configurationOf(Zxids.zxid(1, 2), [1, 2, 3])
  const first = await open()
  first.storage.recordMembers(configurationOf(Zxids.zxid(1, 1), [1, 2, 3, 4]))
  first.storage.recordMembers(committed)
  await first.persist({ kind: 'AcceptedEpoch', epoch: 1 })
  await close(first)
  const { durable, superblock } = (await open()).recovered
  expect([superblock.configuration, durable.configuration]).toEqual([committed, undefined])
})

describe('the lock', () => {
  test('prevents opening the directory a second time until it is closed', async () => {
    const first = await open()
    expect(await refusal()).toMatchObject({ kind: 'Locked' })
    await close(first)
    await open()
  })

  test('leaves the PID lock file of an earlier version in place', async () => {
    fs.writeFileSync(path.join(root, 'zab.lock'), `${process.ppid} -`)
    await close(await open())
    await close(await open())
    expect(fs.readdirSync(root).sort()).toEqual(['version-2', 'zab.lock', 'zab.lock.2'])
  })
})

describe.each(['3.9.6', '3.8.0'])('directories written by Apache ZooKeeper %s', (version) => {
  const vectors = path.join(import.meta.dirname, '..', 'vectors', `apache-${version}`)
  const take = (prefix: string): void => {
    fs.mkdirSync(version2(), { recursive: true })
    for (const name of fs.readdirSync(vectors)) {
      if (!name.startsWith(prefix)) continue
      fs.copyFileSync(path.join(vectors, name), path.join(version2(), name.slice(prefix.length)))
    }
  }

  // The file names change each time the vectors are recorded.
  const snapshots = (): readonly Zxids.Zxid[] => filesOf('snapshot', listing()).map((file) => file.zxid)

  test("loads a standalone server's newest snapshot without warnings", async () => {
    take('standalone.')
    const newest = snapshots().at(-1)
    const each = await open()
    const { durable, database } = each.recovered
    expect(durable.base).toEqual(newest)
    expect(Databases.nodeCount(database)).toBeGreaterThan(4)
    expect(lines.map(([, , event]) => event)).toEqual(['storage.recovered'])
  })

  test("replays a standalone server's whole log if only the first snapshot remains", async () => {
    take('standalone.')
    const newest = snapshots().at(-1) ?? Zxids.ZERO
    for (const { name } of filesOf('snapshot', listing()).slice(1)) fs.rmSync(path.join(version2(), name))
    const each = await open()
    expect(each.recovered.durable.base).toEqual(Zxids.ZERO)
    const zxids = toArray(each.recovered.durable.entries).map((entry) => Zxids.show(entry.zxid))
    expect(zxids.slice(0, 3)).toEqual(['0:1', '0:2', '0:3'])
    expect(zxids).toContain(Zxids.show(newest))
  })

  test("recovers a follower's epochs and log", async () => {
    take('follower.')
    const each = await open()
    const { durable } = each.recovered
    expect(durable).toMatchObject({ acceptedEpoch: 1, currentEpoch: 1, base: Zxids.ZERO })
    expect(durable.entries.length).toBeGreaterThan(0)
    const next = Zxids.next(Zxids.zxid(1, durable.entries.length))
    await each.append(entries(next.epoch, next.counter, next.counter))
    await close(each)
    expect((await open()).names()).toHaveLength(durable.entries.length + 1)
  })
})
