/** Recovery finds damage, records the loss until a repair is durable, and keeps the old files (RECV-15). */
import { describe, expect, test } from 'vitest'
import { crc32OfText } from '../../../src/service/digest.js'
import { RECOVERY_CASES, type RecoveryLabel, refusesMembers } from '../../../src/storage/recovery/recovery-cases.js'
import { withConfigurationText } from '../../../src/service/database.js'
import { renderConfigurationText } from '../../../src/membership/configuration-text.js'
import * as Zxids from '../../../src/core/zxid.js'
import { toStorageError } from '../../../src/storage/error.js'
import { ioFailure } from '../../../src/storage/files/file-operations.js'
import { fileName } from '../../../src/storage/files/names.js'
import { snapshotChunks } from '../../../src/storage/snapshots/snapshots.js'
import type { StorageOptions } from '../../../src/storage/storage.js'
import { BLANK, encodeSuperblock, type Superblock } from '../../../src/storage/superblock/superblock.js'
import { reconfigRecordOf } from '../../../src/service/reconfigure.js'
import { encodeTransaction } from '../../../src/wire/transaction.js'
import { logOf } from '../../support/log-files.js'
import { messageWith } from '../../support/messages.js'
import {
  at,
  changeSuperblock,
  configurationOf,
  databaseAt,
  entries,
  entry,
  errorOf,
  listing,
  open,
  type Opened,
  withDigest,
} from '../support/harness.js'
import { keepAll, keepSectors, keepSome, makeDisk, type SimulatedDisk } from '../../../simulation/host/system/disk.js'

const [OLDER, NEWER] = ['log.100000001', 'log.200000001']

const adopt = async (opened: Opened, epoch: number): Promise<void> => {
  await opened.persist({ kind: 'AcceptedEpoch', epoch })
  await opened.persist({ kind: 'CurrentEpoch', epoch })
}

/** Creates one log with 1:1 to 1:3 and one with 2:1 to 2:3. The committed zxid is 2:1. Each record has over 1,000 bytes. */
const writeLogs = async (): Promise<SimulatedDisk> => {
  const disk = makeDisk()
  for (const epoch of [1, 2]) {
    const each = await open(disk, { listed: listing() })
    await adopt(each, epoch)
    await each.append(entries(epoch, 1, 3, 1000))
    each.storage.noteCommitted(Zxids.zxid(epoch, 1))
    await each.storage.close()
  }
  return disk
}

let written: Promise<SimulatedDisk> | undefined
const makeDiskWithLogs = async (): Promise<SimulatedDisk> => (await (written ??= writeLogs())).copy()

type Damage = (disk: SimulatedDisk) => unknown
const remove =
  (...names: readonly string[]): Damage =>
  (disk) =>
    Promise.all(names.map((name) => disk.remove(at(name))))
const put =
  (name: string, text: string): Damage =>
  (disk) =>
    disk.put(at(name), new TextEncoder().encode(text))
const fill =
  (name: string, value: number, from: number, to?: number): Damage =>
  (disk) =>
    disk.put(at(name), Uint8Array.from(disk.read(at(name))).fill(value, from, to))

const record =
  (change: Partial<Superblock>): Damage =>
  (disk) =>
    disk.put(at('superblock'), changeSuperblock(disk.read(at('superblock')), change))

const storedSnapshot =
  (zxid: Zxids.Zxid, name = zxid, isMarked = false, database = databaseAt(zxid)): Damage =>
  (disk) =>
    disk.put(
      at(fileName('snapshot', name)),
      Buffer.concat(Array.from(snapshotChunks(zxid, database, isMarked), (chunk) => chunk.slice())),
    )

const asApache: Damage = (disk) => Promise.all([remove('superblock')(disk), storedSnapshot(Zxids.ZERO)(disk)])

const damagedBy = async (...damages: readonly Damage[]): Promise<SimulatedDisk> => {
  const disk = await makeDiskWithLogs()
  for (const damage of damages) await damage(disk)
  return disk
}

/** Apache ZooKeeper has adopted epoch 3, and has either logged nothing or lost that log. */
const idleApache = [put('acceptedEpoch', '3'), put('currentEpoch', '3')]

const declare: Damage = (disk) => disk.put('/data/initialize', new Uint8Array())
const wipe: Damage = (disk) => Promise.all(disk.paths().map((path) => disk.remove(path)))

/** Starts and stops storage. Returns the case, and the last readable zxid. */
const start = async (disk: SimulatedDisk, options: Partial<StorageOptions> = {}) => {
  let readable: string | undefined
  const log: StorageOptions['log'] = (_, text, event) => {
    if (event === 'storage.recovered') readable = /\d+:\d+$/.exec(text)?.[0]
  }
  const { names, recovered, storage } = await open(disk, { listed: listing(), log, ...options })
  await storage.close()
  return [recovered.label, names().at(-1) ?? readable]
}

test.each<[string, readonly Damage[], string]>([
  ['the owner of a copy', [record({ identity: { server: 7 } })], '7'],
  ['the epoch that no log shows', idleApache, '3'],
  ['the commit that a missing log held', [remove(NEWER)], '2:1'],
])('the description of a start names %s', async (_, damages, value) => {
  const { recovered, storage } = await open(await damagedBy(...damages), { listed: listing() })
  await storage.close()
  expect(recovered.situation).toContain(value)
})

describe('the table of cases', () => {
  const NEWER_FORMAT = JSON.stringify({ format: 2 })
  const voters = (...ids: readonly number[]) => ({ listed: listing(ids) })
  const named = { listed: listing(undefined, { ensembleId: 'a' }) }
  const standalone = { listed: listing([1], { standalone: true }) }
  const dynamic = (ensemble = listing().ensemble) => ({ listed: listing([], { ensemble, reconfigEnabled: true }) })
  const ranWith = (...ids: readonly number[]): Damage => record({ configuration: configurationOf(Zxids.ZERO, ids) })
  const five = configurationOf(Zxids.zxid(1, 0), [1, 2, 3, 4, 5])
  const moved = (...ids: readonly number[]) => {
    const { ensemble } = listing(ids)
    return dynamic({ ...ensemble, members: ensemble.members.map((member) => ({ ...member, host: 'elsewhere' })) })
  }
  const treeWithFive = withConfigurationText(databaseAt(Zxids.ZERO), renderConfigurationText(five), five.version)
  const fiveInTree = storedSnapshot(Zxids.ZERO, Zxids.ZERO, true, treeWithFive)
  const fiveFromApache = [remove('superblock'), storedSnapshot(Zxids.ZERO, Zxids.ZERO, false, treeWithFive)]
  const fiveInLog: Damage = async (disk) => {
    const { zxid, transaction } = entry(2, 4)
    const fields = { ...transaction, record: reconfigRecordOf({ ...five, version: zxid }) }
    const { append, storage } = await open(disk, { listed: listing() })
    await append([{ zxid, transaction: { ...fields, bytes: encodeTransaction(zxid, fields) } }])
    await storage.close()
  }
  const dynamicFile = (counter: number) => dynamic(configurationOf(Zxids.zxid(2, counter), [1, 2, 3]))
  const foreign = record({ identity: { ensemble: 'b', server: 1 } })
  const peer = record({ identity: { server: 2 } })
  const tried = record({ identity: {}, committed: Zxids.ZERO, adopted: Zxids.ZERO })
  const inEpochOne = record({ acceptedEpoch: 1, currentEpoch: 1, committed: Zxids.zxid(1, 1) })

  const earlierLoss: Damage = async (disk) => {
    await start(disk)
    record({ standing: 'Damaged' })(disk)
  }

  type Row = readonly [RecoveryLabel, string, readonly Damage[], Partial<StorageOptions>]
  const refusals: readonly Row[] = [
    [
      'newer-format',
      'format 2',
      [
        put('superblock', `#${crc32OfText(NEWER_FORMAT).toString(16)}\n${NEWER_FORMAT}\n`),
        put('saving-snapshot.1', ''),
      ],
      {},
    ],
    ['other-ensemble', 'another id, even if declared', [foreign, declare], named],
    ['other-ensemble', 'a zoo.cfg that has lost its id', [foreign], {}],
    [
      'other-ensemble',
      'a missed restore',
      [],
      { listed: listing(undefined, { ensembleId: 'restored-1002-00000000-00000000' }) },
    ],
    ['other-ensemble', 'a promise to another ensemble', [foreign, record({ standing: 'Empty' })], named],
    ['changed-voters', 'three of five voters', [ranWith(1, 2, 3, 4, 5)], {}],
    ['changed-voters', 'continued standalone data', [tried, storedSnapshot(Zxids.zxid(2, 2))], {}],
    ['changed-voters', 'a swapped voter', [ranWith(1, 2, 4)], {}],
    ['changed-voters', 'one of two voters', [ranWith(1, 2)], voters(1)],
    ['changed-voters', 'a member that runs standalone', [record({ configuration: five })], standalone],
    ['changed-voters', 'standalone data in an ensemble', [tried], voters(1, 2)],
    ['outdated-voters', 'old voters in the tree', [ranWith(1, 2, 3), fiveInTree], dynamic()],
    ['outdated-voters', 'an edited dynamic file of Apache ZooKeeper', fiveFromApache, dynamicFile(0)],
    ['outdated-voters', 'an edited static file of Apache ZooKeeper', fiveFromApache, dynamic()],
    [
      'changed-voters',
      'damage at a member that lists only itself',
      [fiveInTree, record({ configuration: five }), remove(NEWER)],
      dynamic(listing([1]).ensemble),
    ],
    ['unlisted-members', 'a smaller clone', [fiveInTree, record({ configuration: five })], moved(1, 2, 3)],
    ['unlisted-members', 'a smaller clone with a change in its log', [fiveInLog], moved(1, 2, 3)],
    ['no-peer', 'a missing log', [remove(NEWER)], standalone],
    ['no-peer', 'db.autocreate=false', [wipe], { ...standalone, autocreate: false }],
    ['no-peer', 'a restored id', [wipe], { listed: listing([1], { ensembleId: 'restored-1002-00000000-00000000' }) }],
  ]
  const starts: readonly (readonly [...Row, last: string, next: RecoveryLabel])[] = [
    ['intact', 'a new id', [], named, '2:3', 'intact'],
    ['intact', 'one more voter', [ranWith(1, 2, 3)], voters(1, 2, 3, 4), '2:3', 'intact'],
    [
      'intact',
      'members that have all moved',
      [fiveInTree, record({ configuration: five })],
      moved(1, 2, 3, 4, 5),
      '2:3',
      'intact',
    ],
    ['intact', 'a change that the superblock has missed', [fiveInLog, ranWith(1, 2, 3)], dynamic(), '2:4', 'intact'],
    [
      'intact',
      'other voters in the tree than in an earlier replicated change',
      [fiveInTree, record({ configuration: configurationOf(Zxids.zxid(0, 5), [1, 2, 3]) })],
      dynamic(),
      '2:3',
      'intact',
    ],
    ['damaged', 'an earlier loss of all files', [wipe, earlierLoss], {}, '0:0', 'damaged'],
    ['imported', 'a change that only the dynamic file has', fiveFromApache, dynamicFile(9), '2:3', 'intact'],
    [
      'damaged',
      'a missing log and an outdated zoo.cfg',
      [fiveInTree, record({ configuration: five }), remove(NEWER)],
      dynamic(),
      '1:3',
      'damaged',
    ],
    ['torn-write', 'a lost sector', [fill(NEWER, 0, 1536, 2048)], standalone, '2:1', 'intact'],
    ['imported', 'no id', [asApache], {}, '2:3', 'intact'],
    ['imported', 'a snapshot from a leader', [asApache, storedSnapshot(Zxids.zxid(2, 9))], {}, '2:9', 'intact'],
    ['imported', 'a later epoch of Apache ZooKeeper', [inEpochOne], {}, '2:3', 'intact'],
    ['imported', 'a later snapshot of Apache ZooKeeper', [storedSnapshot(Zxids.zxid(2, 2))], {}, '2:3', 'intact'],
    ['not-imported', 'a later epoch of Apache ZooKeeper', [inEpochOne], named, '2:3', 'not-imported'],
    ['imported', 'a later epoch with other voters', [inEpochOne, ranWith(1, 4, 5)], {}, '2:3', 'intact'],
    ['damaged', 'a later epoch with a lost sector', [inEpochOne, fill(NEWER, 0, 1536, 2048)], {}, '2:1', 'damaged'],
    ['damaged', 'a later epoch with a gap', [inEpochOne, fill(OLDER, 0, 1536)], {}, '1:1', 'damaged'],
    ['damaged', 'a missing log and a declaration', [remove(NEWER), declare], named, '1:3', 'damaged'],
    ['empty', 'a standalone trial', [remove(OLDER, NEWER), tried], named, '0:0', 'empty'],
    ['empty', 'a declaration', [wipe, declare], { ...standalone, autocreate: false }, '0:0', 'empty'],
    ['empty', 'no files', [wipe], named, '0:0', 'empty'],
    ['interrupted-join', 'a history', [record({ standing: 'Empty' })], {}, '2:3', 'interrupted-join'],
    ['not-imported', 'an id, even if declared', [asApache, declare], named, '2:3', 'not-imported'],
    ['unlogged-epoch', 'an idle Apache ZooKeeper', idleApache, named, '2:3', 'unlogged-epoch'],
    ['damaged', 'an idle Apache ZooKeeper and a missing log', [...idleApache, remove(NEWER)], {}, '1:3', 'damaged'],
    ['damaged', 'a higher acceptedEpoch alone', [put('acceptedEpoch', '3')], {}, '2:3', 'damaged'],
    ['damaged', 'a promise that only one file has', [...idleApache, put('acceptedEpoch', '4')], {}, '2:3', 'damaged'],
    ['damaged', 'a higher currentEpoch alone', [put('currentEpoch', '3')], {}, '2:3', 'damaged'],
    ['other-server', 'a copy with other voters', [peer, ranWith(2, 4, 5)], {}, '2:3', 'damaged'],
    ['damaged', 'no superblock', [remove('superblock')], {}, '2:3', 'damaged'],
  ]

  const blank = (change: Partial<Superblock> = {}): readonly Damage[] => [
    remove(OLDER, NEWER, 'acceptedEpoch', 'currentEpoch'),
    (disk) => disk.put(at('superblock'), encodeSuperblock({ ...BLANK, identity: { server: 1 }, ...change })),
  ]
  const ofOther = { identity: { ensemble: 'b', server: 1 } }
  const restoredIn = (epoch: number) => ({
    listed: listing(undefined, { ensembleId: `restored-${epoch}-00000000-00000000` }),
  })
  const threeAt = (version: Zxids.Zxid) => record({ configuration: configurationOf(version, [1, 2, 3]) })
  const earlierCommit = (first: number, second = first): Damage =>
    put('committedZxid', `000000020000000${first}\n000000020000000${second}\n`)
  const unknownRecord: Damage = (disk) =>
    disk.put(at('log.200000004'), logOf([entry(2, 4).transaction.bytes.subarray(0, 30)]))
  const alone = record({ identity: {}, configuration: undefined })
  const boundaries: readonly Row[] = [
    ['empty', 'another id and nothing from a peer', blank(ofOther), named],
    ['other-ensemble', 'another id and only its members', blank({ ...ofOther, configuration: five }), named],
    ['other-ensemble', 'another id and data of epoch 0', blank({ ...ofOther, standing: 'Complete' }), named],
    ['intact', 'data without an id from the epoch of the restore', [], restoredIn(2)],
    ['intact', 'the same id', [record({ identity: { ensemble: 'a', server: 1 } })], named],
    ['intact', 'an id and no zoo.cfg', [foreign], { listed: undefined }],
    ['not-imported', 'a later epoch, an id and no zoo.cfg', [foreign, inEpochOne], { listed: undefined }],
    ['intact', "another server's id at a standalone server", [peer], standalone],
    ['intact', 'standalone data at a sole voter', [alone], voters(1)],
    ['changed-voters', 'damaged standalone data in an ensemble', [alone, remove(NEWER)], dynamic()],
    ['changed-voters', 'damage and other voters', [ranWith(1, 2, 4), remove(NEWER)], {}],
    ['changed-voters', 'other voters before the first replicated ones', [ranWith(1, 2, 4)], dynamic()],
    ['changed-voters', 'a later epoch at a member that lists only itself', [inEpochOne, ranWith(1, 2, 3)], voters(1)],
    ['changed-voters', 'a later snapshot and other voters', [storedSnapshot(Zxids.zxid(2, 2)), ranWith(1, 4, 5)], {}],
    ['damaged', 'damage and an edit with reconfiguration', [ranWith(1, 2, 4), remove(NEWER)], dynamic()],
    ['empty', 'other voters before any epoch', blank({ configuration: five }), {}],
    ['intact', 'the same voters in the tree and in a file', [ranWith(1, 2, 3, 4, 5), fiveInTree], dynamic()],
    ['intact', 'other replicated voters in the superblock', [threeAt(Zxids.zxid(1, 1)), fiveInTree], dynamic()],
    ['intact', 'replicated voters and none in the superblock', [fiveInTree], dynamic()],
    [
      'imported',
      'the same voters in a file of Apache ZooKeeper',
      fiveFromApache,
      dynamic(listing([1, 2, 3, 4, 5]).ensemble),
    ],
    ['imported', 'a change that only the log of Apache ZooKeeper has', [fiveInLog, asApache], dynamic()],
    ['other-server', "a later epoch in another server's directory", [peer, inEpochOne], {}],
    ['other-server', "an idle Apache ZooKeeper in another server's directory", [peer, ...idleApache], {}],
    ['other-server', "another server's interrupted join", [peer, record({ standing: 'Empty' })], {}],
    ['damaged', 'an interrupted join with a missing log', [record({ standing: 'Empty' }), remove(NEWER)], {}],
    ['damaged', 'an invalid superblock and no data', [...blank(), put('superblock', '')], {}],
    ['damaged', 'only an adopted epoch', blank({ acceptedEpoch: 1, currentEpoch: 1 }), {}],
    ['damaged', 'a recorded loss and higher epoch files', [record({ standing: 'Damaged' }), ...idleApache], {}],
    ['changed-voters', 'a standalone trial with a damaged log', [remove(NEWER), fill(OLDER, 7, 16, 40), tried], named],
    ['empty', 'a wiped sole voter', [wipe], voters(1)],
    ['newer-format', 'a record with a valid checksum and an unknown layout', [unknownRecord], {}],
    ['damaged', 'a loss that an earlier release has recorded', [asApache, put('incomplete', '')], {}],
    ['damaged', 'a commit of an earlier release beyond the log', [asApache, earlierCommit(4)], {}],
    ['imported', 'a commit of an earlier release at the end of the log', [asApache, earlierCommit(3)], {}],
    ['imported', 'a torn commit of an earlier release', [asApache, earlierCommit(4, 3)], {}],
    ['intact', 'files of an earlier release beside a superblock', [put('incomplete', ''), earlierCommit(4)], {}],
  ]

  test.each(boundaries)('decides on %s after %s', async (label, _, damages, options) => {
    const disk = await damagedBy(...damages)
    const started = open(disk, { listed: listing(), ...options }).then(({ recovered }) => recovered)
    expect(await started.catch(toStorageError)).toMatchObject({ label })
  })

  test.each<[string, readonly Damage[], Partial<StorageOptions>, readonly string[]]>([
    ['both ids', [foreign], named, ['b', 'ensembleId=a']],
    ['the id of the missed restore', [], restoredIn(9), ['restored-9-00000000-00000000']],
    [
      'the id of a later restore to adopt',
      [record({ identity: { ensemble: 'restored-9-00000000-00000000' } })],
      named,
      ['ensembleId=restored-9-00000000-00000000'],
    ],
    ['the old and the new voters', [ranWith(1, 2, 4)], {}, ['1, 2, 4', '1, 2, 3', 'hand-written.md']],
    [
      'the command that changes generated voters',
      [ranWith(1, 2, 4)],
      { listed: listing(undefined, { isGenerated: true }) },
      ['zab member'],
    ],
    ['the members to list', [fiveInLog], moved(1, 2, 3), ['1, 2, 3, 4, 5']],
    ['the finding at a sole voter', [remove(NEWER)], standalone, ['2:1', 'lost-majority']],
    ['the setting that forbids a first start', [wipe], { ...standalone, autocreate: false }, ['db.autocreate']],
    [
      'the restore of a generated ensemble',
      [wipe],
      { listed: listing([1], { isGenerated: true }), autocreate: false },
      ['runbook.md#restore'],
    ],
    ['the migration with an id', [asApache], { listed: listing([1], { ensembleId: 'a' }) }, ['migrate.md']],
  ])('names %s in a refusal', async (_, damages, options, values) => {
    const error = await errorOf(start(await damagedBy(...damages), options))
    expect(error).toMatchObject({ kind: 'Refused', reason: messageWith(...values) })
  })

  test('never advises the id of a foreign ensemble', async () => {
    const error = await errorOf(start(await damagedBy(foreign), named))
    expect(error).toMatchObject({ kind: 'Refused', reason: expect.not.stringContaining('ensembleId=b') })
  })

  test('marks exactly the cases that end with the event membership.refused', () => {
    const labels = RECOVERY_CASES.map(({ label }) => label)
    expect(labels.filter(refusesMembers)).toEqual(['changed-voters', 'outdated-voters', 'unlisted-members'])
  })

  test('has an example of each case', () => {
    expect(new Set([...refusals, ...starts].map(([label]) => label))).toEqual(
      new Set(RECOVERY_CASES.map(({ label }) => label)),
    )
  })

  test.each(refusals)('refuses with %s after %s, and changes nothing', async (label, _, damages, options) => {
    const disk = await damagedBy(...damages)
    const files = () => disk.paths().map((path) => [path, disk.read(path).join()])
    const before = files()
    expect(await errorOf(start(disk, options))).toMatchObject({ kind: 'Refused', label })
    expect(files()).toEqual(before)
  })

  test.each(starts)(
    'starts with %s after %s, wherever recovery crashes',
    async (label, _, damages, options, last, next) => {
      const found = await damagedBy(...damages)
      expect(await start(found.restart(keepAll), options)).toEqual([label, last])
      for (let operations = 0, isDone = false; !isDone; operations += 1) {
        const disk = found.restart(keepAll)
        disk.crashAfter(operations)
        isDone = (await errorOf(start(disk, options))) === undefined
        const after = disk.restart(keepSome(operations))
        await start(after, options)
        expect(await start(after, options)).toEqual([next, last])
      }
    },
  )
})

describe('damage', () => {
  test.each<[string, readonly Damage[], string]>([
    ['an empty superblock', [put('superblock', '')], '2:3'],
    ['a deleted superblock and newest log', [remove('superblock', NEWER)], '1:3'],
    ['a log with a wrong name', [(disk) => disk.rename(at(NEWER), at('log.300000001'))], '1:3'],
    ['a deleted newest log', [remove(NEWER)], '1:3'],
    ['an empty newest log', [put(NEWER, '')], '1:3'],
    ['a deleted older log', [remove(OLDER)], '0:0'],
    ['the zeroed end of an older log', [fill(OLDER, 0, 1536)], '1:1'],
    ['a wrong byte in the middle', [fill(NEWER, 99, 1500, 1501)], '2:1'],
    ['a wrong byte in the last record', [fill(NEWER, 99, 2500, 2501)], '2:2'],
    ['a lost sector before the recorded commit', [fill(NEWER, 0, 512, 1024)], '1:3'],
    ['a lost sector without a recorded commit', [asApache, fill(NEWER, 0, 1536, 2048)], '2:1'],
    ['a lost sector in an older log', [fill(OLDER, 0, 1536, 2048)], '1:1'],
    ['a newest log of garbage', [fill(NEWER, 99, 0)], '1:3'],
    ['a log that cannot be opened', [(disk) => disk.refuse('open', NEWER, 'EIO')], '1:3'],
    ['no snapshot', [remove('snapshot.0')], '0:0'],
    ['only the small files', [remove('snapshot.0', OLDER, NEWER)], '0:0'],
    ['only the epochs', [remove('snapshot.0', OLDER, NEWER, 'superblock')], '0:0'],
    ['a snapshot with a wrong name', [(disk) => disk.rename(at('snapshot.0'), at('snapshot.200000009'))], '0:0'],
    [
      'a snapshot with a lower name',
      [storedSnapshot(Zxids.zxid(2, 3), Zxids.zxid(2, 2), true), remove('snapshot.0')],
      '0:0',
    ],
    ['a snapshot that no log leads to', [storedSnapshot(Zxids.zxid(2, 9))], '2:9'],
    ["another server's snapshot", [storedSnapshot(Zxids.zxid(2, 2), Zxids.zxid(2, 2), true)], '2:3'],
    ['another tree than the recorded one', [record({ digest: 'bad' })], '2:3'],
    ['an unreadable snapshot beyond the log', [put('snapshot.200000009', '')], '2:3'],
  ])('is the same at every start with %s', async (_, damages, readable) => {
    const disk = await damagedBy(...damages)
    for (let count = 0; count < 2; count += 1) expect(await start(disk)).toEqual(['damaged', readable])
  })

  test('needs an operator if a file lacks permissions', async () => {
    const disk = await damagedBy((each) => each.refuse('open', NEWER, 'EACCES'))
    expect(await errorOf(open(disk))).toMatchObject({ kind: 'Io', code: 'EACCES' })
  })

  test('ends when an unmounted volume returns', async () => {
    const disk = await makeDiskWithLogs()
    for (const name of [OLDER, NEWER]) await disk.rename(at(name), at(`away-${name}`))
    expect(await start(disk)).toEqual(['damaged', '0:0'])
    for (const name of [OLDER, NEWER]) await disk.rename(at(`away-${name}`), at(name))
    expect(await start(disk)).toEqual(['intact', '2:3'])
  })

  test('includes a lost sector in the history of an adopted epoch, before any commit is recorded', async () => {
    const disk = await makeDiskWithLogs()
    await adopt(await open(disk), 3)
    fill(NEWER, 0, 1536, 2048)(disk)
    expect(await start(disk)).toEqual(['damaged', '2:1'])
  })

  test('includes a wrong byte with forceSync=no', async () => {
    expect(await start(await damagedBy(fill(NEWER, 99, 1500, 1501)), { forceSync: false })).toEqual(['damaged', '2:1'])
  })

  test('remains after the operator has put back a log', async () => {
    const disk = await makeDiskWithLogs()
    await disk.rename(at(NEWER), at('away'))
    expect(await start(disk)).toEqual(['damaged', '1:3'])
    await disk.rename(at('away'), at(NEWER))
    expect(await start(disk)).toEqual(['damaged', '2:3'])
  })

  test.each([true, false])('never follows from a power cut, with forceSync=%s', { tags: 'gate' }, async (forceSync) => {
    const before = await makeDiskWithLogs()
    const run = async (disk: SimulatedDisk): Promise<void> => {
      const { append, storage } = await open(disk, { forceSync, listed: listing() })
      for (const first of [4, 14, 24]) {
        await append(entries(2, first, first + 9, 200 + first))
        const last = Zxids.zxid(2, first + 7)
        if (first === 4) storage.noteCommitted(last)
        else storage.saveSnapshot(last, databaseAt(last))
      }
      await append(entries(2, 34, 40, 700))
    }
    for (let operations = 0, isDone = false; !isDone; operations += 1) {
      const disk = before.restart(keepAll)
      disk.crashAfter(operations)
      isDone = (await errorOf(run(disk))) === undefined
      for (let seed = 0; seed < 4; seed += 1) {
        const [label] = await start(disk.restart(keepSectors(4 * operations + seed)), { forceSync })
        expect(['intact', 'torn-write']).toContain(label)
      }
    }
  })
})

test.each<[string, readonly Damage[], readonly string[]]>([
  ['intact files', [], []],
  ['an import', [asApache], []],
  ['a new directory', [wipe], []],
  ['an import without logs', [asApache, storedSnapshot(Zxids.zxid(2, 9))], ['log.incomplete']],
  ['a lower epoch file', [put('currentEpoch', '1')], ['epoch.rewritten']],
  ['an invalid epoch file', [put('currentEpoch', 'x')], ['epoch.rewritten', 'storage.set-aside']],
  ['an idle Apache ZooKeeper', idleApache, ['epoch.unlogged']],
  ['a missing log', [remove(NEWER)], ['storage.damaged']],
  ['a log without records', [put('log.200000004', '')], ['log.removed']],
])('logs only the findings that apply to %s', async (_, damages, expected) => {
  const events: string[] = []
  await start(await damagedBy(...damages), { log: (...line) => void events.push(line[2]) })
  expect(events.filter((event) => event !== 'storage.recovered')).toEqual(expected)
})

describe('a tree that does not match the last digest', () => {
  const withWrongDigest = async (isNoted: boolean): Promise<SimulatedDisk> => {
    const disk = await makeDiskWithLogs()
    const opened = await open(disk)
    await opened.append([withDigest(entry(2, 4), 7n)])
    if (isNoted) opened.storage.noteDifference(Zxids.zxid(2, 4))
    await opened.storage.close()
    return disk
  }

  test('is damage', async () => {
    expect(await start(await withWrongDigest(false))).toEqual(['damaged', '2:4'])
  })

  test("is kept if it already differed from the leader's while the server ran", async () => {
    expect(await start(await withWrongDigest(true))).toEqual(['intact', '2:4'])
  })
})

describe('the epochs', () => {
  const noCopy = asApache
  test.each<[string, readonly Damage[], number, number, boolean]>([
    ['a lower currentEpoch', [put('currentEpoch', '1')], 2, 2, false],
    ['an invalid acceptedEpoch', [put('acceptedEpoch', 'x')], 2, 2, false],
    ['deleted epoch files', [remove('acceptedEpoch', 'currentEpoch')], 2, 2, false],
    ['two higher epochs', [put('acceptedEpoch', '3'), put('currentEpoch', '3')], 3, 2, true],
    ['two higher epochs, of which one is deleted', [...idleApache, remove('acceptedEpoch')], 3, 2, true],
    ['a huge acceptedEpoch', [put('acceptedEpoch', '2000000000')], 2, 2, true],
    ['a huge acceptedEpoch and no copy', [noCopy, put('acceptedEpoch', '2000000000')], 2, 2, true],
    ['a copy from another ensemble', [record({ acceptedEpoch: 7, currentEpoch: 7 })], 7, 2, true],
    ['a huge copy', [record({ acceptedEpoch: 2_000_000_000, currentEpoch: 7 })], 2, 2, true],
    // A crash has interrupted the write of currentEpoch.
    ['a crash and a flip from 3 to 2', [record({ acceptedEpoch: 3, currentEpoch: 3 })], 3, 2, true],
    ['a lower currentEpoch and no copy', [noCopy, put('currentEpoch', '1')], 2, 2, true],
    ['a lower acceptedEpoch and no copy', [noCopy, put('acceptedEpoch', '1')], 2, 2, true],
    ['an empty currentEpoch and no copy', [noCopy, put('currentEpoch', '')], 2, 2, true],
    ['a deleted acceptedEpoch and no copy', [noCopy, remove('acceptedEpoch')], 2, 2, true],
    [
      'the loss of all but the name of a log',
      [noCopy, remove('acceptedEpoch', 'currentEpoch'), fill(NEWER, 99, 0)],
      2,
      1,
      true,
    ],
    ['higher epochs and no copy', [noCopy, put('acceptedEpoch', '4'), put('currentEpoch', '3')], 4, 3, false],
  ])('are recovered after %s', async (_, damages, acceptedEpoch, currentEpoch, isIncomplete) => {
    const disk = await damagedBy(...damages)
    for (let count = 0; count < 2; count += 1) {
      const { durable } = (await open(disk)).recovered
      expect(durable).toMatchObject({ acceptedEpoch, currentEpoch })
      expect(durable.loss !== undefined).toBe(isIncomplete)
    }
  })

  test('keep the promise of Apache ZooKeeper if it has continued the log beside the superblock', async () => {
    const disk = await makeDiskWithLogs()
    const copy = disk.read(at('superblock'))
    const opened = await open(disk)
    await adopt(opened, 3)
    await opened.append(entries(3, 1, 1))
    disk.put(at('superblock'), copy)
    expect((await open(disk)).recovered.durable).toMatchObject({ acceptedEpoch: 3, currentEpoch: 3 })
  })

  test.each([
    ['participant', 3],
    ['observer', 2],
  ] as const)('include a promise that only a file shows unless no leader would exceed it: %s', async (role, epoch) => {
    const { ensemble } = listing()
    const members = ensemble.members.map((member) => (member.id === 1 ? { ...member, role } : member))
    const listed = listing([], { ensemble: { ...ensemble, members } })
    const { recovered } = await open(await damagedBy(put('acceptedEpoch', '3')), { listed })
    expect(recovered.durable).toMatchObject({ acceptedEpoch: epoch, loss: { kind: 'Unknown' } })
  })

  test('keep a higher promise although all logs are missing', async () => {
    const disk = await damagedBy(remove(OLDER, NEWER), put('acceptedEpoch', '3'))
    await open(disk)
    disk.put(at('acceptedEpoch'), new TextEncoder().encode('2'))
    expect((await open(disk)).recovered.durable.acceptedEpoch).toBe(3)
  })
})

describe('an epoch of Apache ZooKeeper that no log shows', () => {
  test.each<[string, readonly Damage[], string]>([
    ['DIFF', [], '2:3'],
    ['TRUNC', [record({ adopted: Zxids.zxid(2, 4) })], '2:3'],
    ['SNAP', [storedSnapshot(Zxids.zxid(2, 9))], '2:9'],
  ])('changes no file after a %s', async (_, changes, last) => {
    const disk = await damagedBy(...idleApache, ...changes)
    const files = () => disk.paths().map((path) => [path, disk.read(path).join()])
    const before = files()
    expect(await start(disk)).toEqual(['unlogged-epoch', last])
    expect(files()).toEqual(before)
  })

  test('changes no file on its former leader either, which has written a snapshot', async () => {
    const identity = { ensemble: 'ours', server: 1 }
    const disk = await damagedBy(...idleApache, storedSnapshot(Zxids.zxid(2, 2)), record({ identity }))
    const files = () => disk.paths().map((path) => [path, disk.read(path).join()])
    const before = files()
    expect(await start(disk, { listed: listing(undefined, { ensembleId: 'ours' }) })).toEqual(['not-imported', '2:3'])
    expect(files()).toEqual(before)
  })

  test('is imported once its log appears', async () => {
    const other = await makeDiskWithLogs()
    const opened = await open(other)
    await adopt(opened, 3)
    await opened.append(entries(3, 1, 1))
    const disk = await damagedBy(...idleApache)
    await start(disk)
    disk.put(at('log.300000001'), other.read(at('log.300000001')))
    expect(await start(disk)).toEqual(['imported', '3:1'])
  })

  test.each([3, 4])('is incomplete until it adopts epoch %i, wherever it crashes', { tags: 'gate' }, async (epoch) => {
    const waiting = await damagedBy(...idleApache)
    const zxid = Zxids.zxid(3, 1)
    const repair = async (disk: SimulatedDisk): Promise<void> => {
      const { append, persist, storage } = await open(disk)
      if (epoch > 3) await persist({ kind: 'AcceptedEpoch', epoch })
      storage.prepareEpoch('currentEpoch')
      await persist({ kind: 'Snapshot', zxid, entries: entries(3, 2, 2) }, databaseAt(zxid))
      await append(entries(3, 3, 3))
      await persist({ kind: 'CurrentEpoch', epoch })
    }
    const labels = new Set<RecoveryLabel>()
    for (let operations = 0, isDone = false; !isDone; operations += 1) {
      const disk = waiting.restart(keepAll)
      disk.crashAfter(operations)
      isDone = (await errorOf(repair(disk))) === undefined
      const { names, recovered } = await open(disk.restart(keepSome(operations)))
      const { durable, label } = recovered
      labels.add(label)
      expect(durable.acceptedEpoch).toBeGreaterThanOrEqual(3)
      if (durable.loss === undefined) expect([durable.currentEpoch, names().at(-1)]).toEqual([epoch, '3:3'])
    }
    expect([...labels]).toEqual(['unlogged-epoch', 'damaged', 'intact'])
  })
})

describe('a repair', () => {
  const WHOLE = entries(2, 2, 3, 1000)
  test.each<[string, (opened: Opened) => Promise<void>]>([
    ['DIFF', (opened) => opened.append([entry(2, 1), ...WHOLE])],
    [
      'SNAP',
      (opened) =>
        opened.persist({ kind: 'Snapshot', zxid: Zxids.zxid(2, 1), entries: WHOLE }, databaseAt(Zxids.zxid(2, 1))),
    ],
  ])(
    'by %s keeps the damaged log, and ends the loss only with a whole history, wherever it crashes',
    { tags: 'gate' },
    async (_, synchronize) => {
      const damaged = await damagedBy(fill(NEWER, 99, 1500, 1501))
      const log = damaged.read(at(NEWER)).join()
      const repair = async (disk: SimulatedDisk): Promise<void> => {
        const opened = await open(disk)
        await opened.persist({ kind: 'AcceptedEpoch', epoch: 3 })
        await synchronize(opened)
        await opened.persist({ kind: 'CurrentEpoch', epoch: 3 })
      }
      for (let operations = 0, isDone = false; !isDone; operations += 1) {
        const disk = damaged.restart(keepAll)
        disk.crashAfter(operations)
        isDone = (await errorOf(repair(disk))) === undefined
        const after = disk.restart(keepSome(operations))
        const [label, last] = await start(after)
        if (isDone || label !== 'damaged') expect([label, last]).toEqual(['intact', '2:3'])
        const files = await after.list(at('').slice(0, -1))
        expect(
          files.some((name) => after.read(at(name)).join() === log),
          `operation ${operations}`,
        ).toBe(true)
      }
    },
  )
})

test('notices a gap between the epochs of imported logs', async () => {
  const disk = await damagedBy(asApache, fill(NEWER, 0, 8, 16))
  expect(await start(disk)).toEqual(['imported', '2:3'])
  await remove(OLDER)(disk)
  expect(await start(disk)).toEqual(['damaged', '0:0'])
})

test('syncs every directory above a new dataDir that it may read', async () => {
  const disk = makeDisk()
  const synced = new Set<string>()
  const syncDirectory = async (directory: string): Promise<void> => {
    if (directory === '/') throw ioFailure('open', directory, { code: 'EACCES', message: 'denied' })
    synced.add(directory)
    await disk.syncDirectory(directory)
  }
  await open({ ...disk, syncDirectory }, { dataDir: '/a/b/data', dataLogDir: '/c/log' })
  expect([...synced]).toEqual(expect.arrayContaining(['/a', '/a/b', '/c']))
})
