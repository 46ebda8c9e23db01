/** The superblock is authoritative, reveals its own damage, and protects committed history (RECV-10, RECV-15, SYNC-9). */
import { describe, expect, test } from 'vitest'
import { keepAll, keepSome, loseUnsynced, makeDisk, type SimulatedDisk } from '../../../simulation/host/system/disk.js'
import type { Entry } from '../../../src/core/message.js'
import { type Zxid, ZERO, zxid as z } from '../../../src/core/zxid.js'
import { renderConfigurationText } from '../../../src/membership/configuration-text.js'
import { digestOf, empty } from '../../../src/service/database.js'
import { secret } from '../../../src/service/secret.js'
import type { Transaction } from '../../../src/service/transaction.js'
import { hostLimits } from '../../support/limits.js'
import { deliverCommitted } from '../../../src/storage/recovery/recovery.js'
import type { Storage } from '../../../src/storage/storage.js'
import {
  BLANK,
  encodeSuperblock,
  parseSuperblock,
  type Superblock,
} from '../../../src/storage/superblock/superblock.js'
import {
  at,
  configurationOf,
  committedAt,
  databaseAt,
  entries,
  entry,
  errorOf,
  listing,
  open,
  type Opened,
  withChecksum,
} from '../support/harness.js'

const DIRECTORY = '/data/version-2'
const configuration = configurationOf(z(1, 2), [1, 2, 3])

const filesIn = async (disk: SimulatedDisk, pattern: RegExp): Promise<readonly string[]> =>
  (await disk.list(DIRECTORY)).filter((name) => pattern.test(name)).toSorted()

const restart = async (disk: SimulatedDisk) => (await open(disk.restart(loseUnsynced))).recovered

/** Logs 1:1 to 1:5, of which 1:3 is committed. */
const openWithHistory = async (disk: SimulatedDisk): Promise<Opened> => {
  const opened = await open(disk)
  await opened.persist({ kind: 'AcceptedEpoch', epoch: 3 })
  await opened.persist({ kind: 'CurrentEpoch', epoch: 1 })
  await opened.append(entries(1, 1, 5))
  opened.storage.noteCommitted(z(1, 3))
  await opened.storage.close()
  return open(disk)
}

const install = (opened: Opened, zxid: Zxid, after: readonly Entry<Transaction>[] = []): Promise<void> =>
  opened.persist({ kind: 'Snapshot', zxid, entries: after }, databaseAt(zxid))

test('a superblock is invalid after any truncation or flipped bit', () => {
  const bytes = encodeSuperblock({ ...BLANK, configuration })
  const damaged = [...bytes.keys()].flatMap((at) => [
    bytes.subarray(0, at),
    bytes.map((byte, index) => byte ^ Number(index === at)),
  ])
  expect([bytes, ...damaged].filter((each) => parseSuperblock(each).state !== 'invalid')).toEqual([bytes])
})

const UNCHANGED = { acceptedEpoch: 3, currentEpoch: 2, committed: z(2, 5), digest: 'ab', snapshotLimit: z(1, 9) }
const UNNUMBERED = {
  ...UNCHANGED,
  identity: { kind: 'Named', id: 'drawn', isSettled: true },
  server: 2,
  configuration: renderConfigurationText(configuration).split('\n'),
  isAlone: false,
  isSuspect: false,
}

describe('the unnumbered format', () => {
  const MIGRATED: Superblock = { ...UNCHANGED, identity: { server: 2 }, standing: 'Complete', configuration }
  const unknown = { kind: 'Unknown' }

  test.each<[string, object, Partial<Superblock>]>([
    ['a member, without the id that its leader drew', {}, {}],
    ['an id from before ids were settled', { identity: { kind: 'Named', id: 'drawn' } }, {}],
    ['a member without an id', { identity: { kind: 'Unnamed' } }, {}],
    ['imported data', { identity: { kind: 'Imported' } }, {}],
    ['a server that ran alone', { isAlone: true }, { identity: {}, configuration: undefined }],
    ['a loss', { loss: unknown }, { standing: 'Damaged' }],
    ['a bounded loss', { loss: { kind: 'Bounded', upTo: z(2, 5) } }, { standing: 'Damaged' }],
    ['a suspicion', { loss: unknown, isSuspect: true }, { standing: 'Suspect' }],
    ['a tolerated difference', { differsAt: z(2, 4) }, { differsAt: z(2, 4) }],
    ['a server that has only promised', { currentEpoch: 0 }, { standing: 'Empty', currentEpoch: 0 }],
    ['a loss before the first epoch', { currentEpoch: 0, loss: unknown }, { standing: 'Damaged', currentEpoch: 0 }],
  ])('migrates %s', (_, old, expected) => {
    const found = parseSuperblock(withChecksum(JSON.stringify({ ...UNNUMBERED, ...old })))
    const content = { ...MIGRATED, ...expected }
    expect(found).toEqual({ state: 'valid', content, isMigrated: true })
    expect(parseSuperblock(encodeSuperblock(found.content))).toEqual({ state: 'valid', content, isMigrated: false })
  })

  test('is rewritten at the first start, with the id of the member that opens restored data', async () => {
    const disk = makeDisk()
    await open(disk)
    const restored = { ...UNNUMBERED, server: undefined, configuration: undefined, currentEpoch: 1, committed: ZERO }
    disk.put(at('superblock'), withChecksum(JSON.stringify({ ...restored, digest: undefined })))
    expect((await open(disk, { listed: listing() })).recovered.label).toBe('intact')
    const stored = parseSuperblock(disk.read(at('superblock')))
    expect(stored).toMatchObject({ isMigrated: false, content: { identity: { server: 1 } } })
  })
})

test.each<[string, object | string]>([
  ['a later format', { ...BLANK, format: 1000 }],
  ['no format', BLANK],
  ['an unknown field', { ...BLANK, format: 1, secret: 'a' }],
  ['an unknown field in the identity', { ...BLANK, format: 1, identity: { rack: 1 } }],
  ['an unknown field in a zxid', { ...BLANK, format: 1, adopted: { ...ZERO, term: 1 } }],
  ['an unknown standing', { ...BLANK, format: 1, standing: 'Retired' }],
  ['a field of another type', { ...BLANK, format: 1, digest: 7 }],
  ['unreadable members', { ...BLANK, format: 1, configuration: ['server.1=host:1:2:witness'] }],
  ['an unknown field in the unnumbered format', { ...UNNUMBERED, secret: 'a' }],
  ['an unknown loss in the unnumbered format', { ...UNNUMBERED, loss: { kind: 'Partial' } }],
  ['no JSON', 'format: 1'],
])('a superblock with a valid checksum and %s is unknown, not damaged', (_, content) => {
  const text = typeof content === 'string' ? content : JSON.stringify(content)
  expect(parseSuperblock(withChecksum(text))).toEqual({ state: 'unknown', content: BLANK })
})

test.each<[string, (storage: Storage) => void, Partial<Superblock>]>([
  ['that peers need an ensemble id', (storage) => storage.recordIdRequired(), { isIdRequired: true }],
  [
    'a committed state',
    (storage) => storage.recordCommitted(committedAt(z(1, 5))),
    { committed: z(1, 5), digest: digestOf(empty).toString(16) },
  ],
  [
    "no commit for an epoch's start",
    (storage) => storage.recordCommitted(committedAt(z(2, 0))),
    { committed: z(1, 3) },
  ],
  ['a suspect history', (storage) => storage.markSuspect(), { standing: 'Suspect', committed: ZERO }],
])('records %s', async (_, record, expected) => {
  const disk = makeDisk()
  const { storage } = await openWithHistory(disk)
  record(storage)
  await storage.close()
  expect((await restart(disk)).superblock).toMatchObject(expected)
})

test('records the session secret', async () => {
  const disk = makeDisk()
  const { storage } = await open(disk)
  storage.recordSecret({ value: secret('drawn'), isInUse: true })
  await storage.close()
  const { sessionSecret } = (await restart(disk)).superblock
  expect([sessionSecret?.value.reveal(), sessionSecret?.isInUse]).toEqual(['drawn', true])
})

describe('the committed zxid', () => {
  test('is delivered after a restart, and cannot be truncated', async () => {
    const { persist, recovered } = await openWithHistory(makeDisk())
    const appliedBytes = 3 * entry(1, 1).transaction.bytes.length
    const start = { applied: 3, appliedBytes, database: { lastProcessed: z(1, 3) }, durable: { delivered: 3 } }
    expect(await deliverCommitted(recovered, hostLimits)).toMatchObject(start)
    expect(await errorOf(persist({ kind: 'Truncate', zxid: z(1, 2) }))).toMatchObject({ kind: 'CannotTruncate' })
  })

  test('is not written again while it stays the same', async () => {
    const disk = makeDisk()
    const { storage } = await openWithHistory(disk)
    const operations = disk.operations()
    for (const counter of [3, 2]) storage.noteCommitted(z(1, counter))
    await storage.close()
    expect(disk.operations()).toBe(operations)
  })

  test('does not delay appends while it is written', async () => {
    const disk = makeDisk()
    let isHung = false
    const { append, storage } = await open({
      ...disk,
      rename: (from, to) => (isHung ? new Promise(() => {}) : disk.rename(from, to)),
    })
    await append(entries(1, 1, 1))
    isHung = true
    storage.noteCommitted(z(1, 1))
    await expect(append(entries(1, 2, 2))).resolves.toBeUndefined()
  })
})

test('lowers the end of the adopted history in a truncation, so that the shorter log is no damage', async () => {
  const disk = makeDisk()
  const { persist } = await openWithHistory(disk)
  await persist({ kind: 'CurrentEpoch', epoch: 2 })
  await persist({ kind: 'Truncate', zxid: z(1, 4) })
  expect(await restart(disk)).toMatchObject({ label: 'intact', superblock: { adopted: z(1, 4) } })
})

describe('a history that a snapshot replaces', () => {
  test.each<[string, Zxid, readonly Entry<Transaction>[], readonly string[]]>([
    ['deleted if the snapshot has its commits', z(1, 4), [], []],
    ['deleted if the entries have its commits', z(1, 2), entries(1, 3, 3), []],
    ['kept for now if the snapshot is from a later epoch', z(2, 1), [], ['replaced-200000001.log.100000001']],
    ['kept if the snapshot lacks a commit', z(1, 2), entries(2, 1, 1), ['damaged-1.log.100000001']],
  ])('is %s', async (_, zxid, after, kept) => {
    const disk = makeDisk()
    const opened = await openWithHistory(disk)
    await install(opened, zxid, after)
    await opened.persist({ kind: 'CurrentEpoch', epoch: 3 })
    expect(await filesIn(disk, /-.*log/)).toEqual(kept)
    expect((await restart(disk)).durable.loss).toBeUndefined()
  })

  test('is kept under a new number each time', async () => {
    const disk = makeDisk()
    const opened = await openWithHistory(disk)
    for (const name of ['damaged-12.log.1', 'not-damaged-20.log.1']) disk.put(at(name), new Uint8Array())
    await install(opened, z(1, 2))
    expect(await filesIn(disk, /-.*snapshot/)).toEqual(['damaged-13.snapshot.0'])
  })

  test('is deleted by the next such replacement, or by a purge', async () => {
    const disk = makeDisk()
    const opened = await openWithHistory(disk)
    for (const epoch of [2, 3]) await install(opened, z(epoch, 1))
    expect(await filesIn(disk, /-/)).toEqual(['replaced-300000001.snapshot.200000001'])
    await open(disk, { purgeIntervalMs: 1000, snapRetainCount: 1 }).then(({ storage }) => storage.close())
    expect(await filesIn(disk, /-/)).toEqual([])
  })

  test('keeps the commits that the snapshot lacks, wherever the installation crashes', { tags: 'gate' }, async () => {
    const before = makeDisk()
    await openWithHistory(before)
    for (let operations = 0, isDone = false; !isDone; operations += 1) {
      const disk = before.restart(keepAll)
      disk.crashAfter(operations)
      isDone = (await errorOf(open(disk).then((opened) => install(opened, z(1, 2))))) === undefined
      const after = disk.restart(keepSome(operations))
      const { superblock } = (await open(after)).recovered
      const isOld = (await filesIn(after, /^log/)).length > 0
      expect(await filesIn(after, /^(?:damaged-\d+\.)?log/)).toHaveLength(1)
      expect(superblock).toMatchObject(isOld ? { committed: z(1, 3) } : { standing: 'Damaged' })
    }
  })
})

test.each<[string, (opened: Opened) => Promise<void>]>([
  ['SNAP', (opened) => install(opened, z(2, 1))],
  ['DIFF', (opened) => opened.append(entries(2, 1, 1))],
])('a suspect history stays empty until %s replaces it, and is kept aside', async (_, synchronize) => {
  const disk = makeDisk()
  const { storage } = await openWithHistory(disk)
  const loss = { kind: 'Unknown' }
  storage.markSuspect()
  await storage.close()
  const state = (await restart(disk)).durable
  const opened = await open(disk)
  expect(state).toMatchObject({ acceptedEpoch: 3, currentEpoch: 1, base: ZERO, entries: { length: 0 }, loss })
  expect((await restart(disk)).durable).toEqual(state)
  await synchronize(opened)
  await opened.persist({ kind: 'CurrentEpoch', epoch: 3 })
  expect(await filesIn(disk, /-/)).toEqual(['damaged-1.log.100000001', 'damaged-1.snapshot.0'])
  expect(await restart(disk)).toMatchObject({ damage: [], durable: { loss: undefined } })
})
