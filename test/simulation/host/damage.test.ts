/**
 * Damages the files of whole servers, and checks that no acknowledged write is lost and no wrong data is served
 * (RECV-15, ELEC-10). Every test starts from the same files: servers 1 and 3 have writes that server 2 lacks.
 *
 * @module-tag gate
 */
import { beforeAll, describe, expect, it } from 'vitest'
import { serverLinesOf, ZOO_CFG } from '../../../simulation/host/ensemble/installation.js'
import { exitCode } from '../../../src/configuration/limits.js'
import { filesOf } from '../../../src/storage/files/names.js'
import { decodeSuperblock } from '../../../src/storage/superblock/superblock.js'
import { LOG_HEADER_SIZE } from '../../../src/wire/log.js'
import { changeSuperblock } from '../../storage/support/harness.js'
import { logOf, recordsIn } from '../../support/log-files.js'
import { DATA, type DataFiles, namesOf, nodesOf, type Scenario, type Script, simulate } from './scenario.js'

const VALUE = 'v'.repeat(300)
const PAGE = 4096
const [FIRST, SECOND, THIRD, LAST] = [namesOf('a', 90), namesOf('b', 20), namesOf('c', 40), namesOf('d', 40)]

const recorded = new Map<number | 'stale', DataFiles>()
const saved = (key: number | 'stale'): DataFiles => recorded.get(key) ?? expect.fail(`no files of ${key}`)

/** Runs five epochs. The first has several snapshots and logs. The third only opens and closes a session. */
beforeAll(() =>
  simulate({}, async (zab) => {
    for (const names of [FIRST, SECOND, [], THIRD]) {
      for (const id of [1, 2, 3]) zab.configure(id, [1, 2, 3], `snapCount=${names === FIRST ? 40 : 100_000}`)
      await zab.serve(1, 2, 3)
      await zab.write(1, names, VALUE)
      await zab.loop.sleep(100)
      await zab.stop(1, 2, 3)
    }
    recorded.set('stale', zab.dataOf(1))
    await zab.serve(1, 2, 3)
    await zab.stop(2)
    await zab.write(1, LAST, VALUE)
    await zab.loop.sleep(100)
    await zab.stop(1, 3)
    for (const id of [1, 2, 3]) recorded.set(id, zab.dataOf(id))
  }),
)

type Damage = (files: DataFiles) => unknown

const withRecordedFiles = (script: Script) =>
  simulate({}, async (zab) => {
    for (const id of [1, 2, 3]) await zab.setData(id, saved(id))
    await script(zab)
  })

const withDamage = (ids: readonly number[], damage: Damage, script: Script) =>
  withRecordedFiles(async (zab) => {
    for (const id of ids) await zab.setData(id, saved(id), damage)
    for (const id of ids) expect(zab.dataOf(id)).not.toEqual(saved(id))
    await script(zab)
  })

const expectEveryWrite = async (zab: Scenario, ...ids: readonly number[]): Promise<void> => {
  expect(await zab.read(...ids)).toEqual(nodesOf([...FIRST, ...SECOND, ...THIRD, ...LAST], VALUE))
  expect(ids.flatMap((id) => zab.find(id, 'data.differs'))).toEqual([])
}

// --- Kinds of damage

const bytesOf = (files: DataFiles, name: string): Buffer => files.get(name) ?? expect.fail(`no file ${name}`)
const newest = (files: DataFiles, family: 'log' | 'snapshot', age = 0): string =>
  filesOf(family, [...files.keys()]).at(-1 - age)?.name ?? expect.fail(`too few ${family} files`)
const logAt = (files: DataFiles, age = 0): Buffer => bytesOf(files, newest(files, 'log', age))

/** In these two functions, a negative position counts from the end. */
const flip = (bytes: Buffer, position: number): void => {
  const at = (bytes.length + position) % bytes.length
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at)
}
const zeroPages = (bytes: Buffer, position: number, count = 1): void => {
  const start = PAGE * Math.floor(((bytes.length + position) % bytes.length) / PAGE)
  bytes.subarray(start, start + count * PAGE).fill(0)
}

const rename = (files: DataFiles, from: string, to: string) => files.set(to, bytesOf(files, from)).delete(from)
const replace = (name: string, text: string) => (files: DataFiles) => files.set(name, Buffer.from(text))
const remove = (pattern: RegExp) => (files: DataFiles) =>
  files.forEach((_, name) => pattern.test(name) && files.delete(name))
const both = (one: Damage, other: Damage) => (files: DataFiles) => [one(files), other(files)]
const deleteLog = (age: number) => (files: DataFiles) => files.delete(newest(files, 'log', age))

const superblockOf = (files: DataFiles) =>
  decodeSuperblock(bytesOf(files, 'superblock')) ?? expect.fail('no superblock')
const commitAsIn = (earlier: DataFiles, files: DataFiles) =>
  files.set(
    'superblock',
    changeSuperblock(bytesOf(files, 'superblock'), { committed: superblockOf(earlier).committed, digest: undefined }),
  )
const staleCommit: Damage = (files) => commitAsIn(saved('stale'), files)
const midLogBit: Damage = (files) => flip(logAt(files), Math.floor(logAt(files).length / 2))
const midLogPage: Damage = (files) => zeroPages(logAt(files), PAGE)
const lowerEpoch: Damage = (files) => replace('currentEpoch', `${Number(files.get('currentEpoch')) - 1}`)(files)
const wipe: Damage = (files) => files.clear()

/** Removes the superblock and the links between logs (header bytes 8 to 15), which Apache ZooKeeper does not write. */
const asApache = both(remove(/^superblock$/), (files) =>
  files.forEach((bytes, name) => name.startsWith('log.') && bytes.fill(0, 8, 16)),
)

/** Changes one value, and gives its record a matching checksum. */
const alterValue: Damage = (files) => {
  const payloads = recordsIn(logAt(files)).map(({ payload }) => Buffer.from(payload))
  const victim = payloads.find((payload) => payload.includes(VALUE))
  victim?.write('w', victim.indexOf(VALUE))
  files.set(newest(files, 'log'), logOf(payloads))
}

/** The damage that the server repairs from its own files. It then needs no third server. */
const REPAIRED_ALONE: Readonly<Record<string, Damage>> = {
  'a bit in the newest snapshot': (files) => flip(bytesOf(files, newest(files, 'snapshot')), 1000),
  'a lower currentEpoch': lowerEpoch,
  'an empty currentEpoch': replace('currentEpoch', ''),
  'a lower acceptedEpoch': replace('acceptedEpoch', '1'),
}

const DAMAGES: Readonly<Record<string, Damage>> = {
  ...REPAIRED_ALONE,
  'a bit in the last record': (files) => flip(logAt(files), -10),
  'a zeroed last block': (files) => zeroPages(logAt(files), -500, 2),
  'a shortened log': (files) => files.set(newest(files, 'log'), logAt(files).subarray(0, -5000)),
  'a bit in the middle of the log': midLogBit,
  'a zeroed block in the middle of the log': midLogPage,
  'a bit in the middle of the log, before the superblock knew of it': both(midLogBit, staleCommit),
  'a bit in the log header': (files) => flip(logAt(files), 1),
  'a deleted newest log': deleteLog(0),
  'a zeroed end of an older log': (files) => zeroPages(logAt(files, 1), -500, 2),
  'a deleted older log': deleteLog(1),
  "a deleted older log in Apache ZooKeeper's format": both(asApache, deleteLog(1)),
  'a deleted log that holds only a session': deleteLog(2),
  'a wrong value with a valid checksum': alterValue,
  'a bit in the name of the newest snapshot': (files) =>
    rename(files, newest(files, 'snapshot'), newest(files, 'snapshot').replace('snapshot.1', 'snapshot.9')),
  'no logs and no superblock': remove(/^(?:log\.|superblock)/),
  'no newest log and no superblock': both(deleteLog(0), remove(/^superblock$/)),
  "a peer's directory": both(wipe, (files) => saved(2).forEach((bytes, name) => files.set(name, bytes))),
  'no snapshot': remove(/^snapshot\./),
  "a lower currentEpoch in Apache ZooKeeper's format": both(asApache, lowerEpoch),
  'two huge epochs': both(replace('acceptedEpoch', '2000000000'), replace('currentEpoch', '2000000000')),
  'a bit in the superblock': (files) => flip(bytesOf(files, 'superblock'), 30),
  'a wiped directory': wipe,
}

describe('one damaged server', () => {
  it.each(Object.entries(DAMAGES))('loses no write and returns without an operator after %s', (name, damage) =>
    withDamage([1], damage, async (zab) => {
      // It holds the only live copy, until server 3 returns.
      zab.start(1, 2)
      if (name in REPAIRED_ALONE) await expectEveryWrite(zab, 1, 2)
      else {
        await zab.logs(1, 'quorum.awaited', 3)
        expect(await zab.modesOf(1, 2)).toEqual([undefined, undefined])
      }
      await expectEveryWrite(zab, 1, 2, 3)

      // Its peers are healthy.
      zab.kill(1)
      await zab.setData(1, saved(1), damage)
      await expectEveryWrite(zab, 1)
      expect(superblockOf(zab.dataOf(1)).standing).toBe('Complete')
    }),
  )

  it('keeps the damaged file aside, and restarts without a finding after the repair', () =>
    withDamage([1], midLogBit, async (zab) => {
      const [name, bytes] = [newest(saved(1), 'log'), logAt(zab.dataOf(1))]
      await zab.serve(1, 2, 3)
      await zab.logs(1, 'storage.damaged', `${DATA}/${name}`)
      expect(zab.dataOf(1).get(`damaged-1.${name}`)).toEqual(bytes)
      zab.kill(1)
      await zab.serve(1)
      expect(zab.find(1, 'storage.damaged')).toEqual([])
    }))

  it('catches up after a rollback if its peers are healthy, although it cannot detect one', () =>
    withRecordedFiles(async (zab) => {
      await zab.serve(1, 2, 3)
      zab.kill(2)
      await zab.setData(2, saved(2))
      await expectEveryWrite(zab, 1, 2, 3)
    }))

  it('truncates a torn last record, logs the truncation, and catches up', () => {
    const name = newest(saved(1), 'log')
    const { offset, end } = recordsIn(logAt(saved(1))).at(-1) ?? expect.fail('no record')
    // A crash can tear only a record that the superblock does not cover yet.
    const tear: Damage = (files) => staleCommit(files.set(name, logAt(files).subarray(0, (offset + end) / 2)))
    return withDamage([1], tear, async (zab) => {
      await zab.serve(2, 3)
      await expectEveryWrite(zab, 1, 2, 3)
      await zab.logs(1, 'log.torn', `${DATA}/${name}`, offset)
    })
  })
})

describe('two damaged servers beside one that lags', () => {
  it.each([
    ['a zeroed block before the committed zxid', midLogPage],
    ['a bit after the committed zxid', both(midLogBit, staleCommit)],
    ['wiped directories', wipe],
  ])('wait after %s, until the operator restores the longest history', (_, damage) =>
    withDamage([1, 3], damage, async (zab) => {
      zab.start(1, 2, 3)
      for (const id of [1, 3]) await zab.logs(id, 'quorum.awaited', 1, 3)
      expect(await zab.modesOf(1, 2, 3)).toEqual([undefined, undefined, undefined])
      await zab.restore([1, 2, 3])
      expect(await zab.read(1, 2, 3)).toMatchObject(nodesOf([...FIRST, ...SECOND, ...THIRD], VALUE))
    }),
  )

  it('serve every write once the operator puts the missing files back, and restores them', () =>
    withDamage([1, 3], deleteLog(0), async (zab) => {
      zab.start(1, 2, 3)
      await zab.until('the loss is recorded', () => superblockOf(zab.dataOf(3)).standing === 'Damaged')
      zab.kill(3)
      await zab.setData(3, zab.dataOf(3).set(newest(saved(3), 'log'), logAt(saved(3))))
      await zab.restore([1, 2, 3])
      await expectEveryWrite(zab, 1, 2, 3)
    }))

  it('elect the longest history after a power failure that tore their last batch', () =>
    withRecordedFiles(async (zab) => {
      // The batch follows every acknowledged write. Its first page is lost, and its later pages are on the disk.
      await zab.serve(1, 3)
      await zab.write(1, namesOf('unacknowledged', 30), VALUE)
      zab.kill(1, 3)
      for (const id of [1, 3]) {
        const files = commitAsIn(saved(id), zab.dataOf(id))
        logAt(files).fill(0, LOG_HEADER_SIZE, PAGE)
        await zab.setData(id, files)
      }
      await expectEveryWrite(zab, 1, 2, 3)
      for (const id of [1, 3]) await zab.logs(id, 'storage.recovered', 'torn-write')
    }))
})

it('a server repairs a dynamic file that has lost lines', () =>
  simulate({ voters: 5, settings: 'reconfigEnabled=true 4lw.commands.whitelist=*' }, async (zab) => {
    await zab.serve(1, 2, 3, 4, 5)
    await zab.stop(1)
    const path = `${ZOO_CFG}.dynamic.100000001`
    const lines = serverLinesOf({ voters: [1, 2, 3], observers: [] }, 'example')
    zab.configure(1, [], `dynamicConfigFile=${path}`)
    const { disk } = zab.server(1).machine
    disk.put(path, Buffer.from(lines.join('\n')))
    await zab.serve(1)
    expect(await zab.send(1, 'mntr')).toContain('zk_quorum_size\t5')
    await zab.logs(1, 'configuration.outdated', '-remove 4')
    await zab.stop(1)
    expect(String(Buffer.from(zab.server(1).machine.disk.read(path))).match(/^server/gm)).toHaveLength(5)
  }))

it('a damaged standalone server refuses to start, until the operator restores what is readable', () =>
  simulate({ voters: 1 }, async (zab) => {
    zab.configure(1, [])
    await zab.serve(1)
    await zab.write(1, LAST, VALUE)
    await zab.stop(1)
    await zab.setData(1, zab.dataOf(1), midLogBit)
    zab.start(1)
    expect(await zab.exitCodeOf(1)).toBe(exitCode.storage)
    await zab.logs(1, 'storage.refused', `${DATA}/${newest(zab.dataOf(1), 'log')}`)
    await zab.restore([1])
    // The damage is near the middle of the log.
    const beforeDamage = LAST.slice(0, LAST.length / 2 - 5)
    for (let start = 0; start < 2; start += 1) {
      expect(await zab.read(1)).toMatchObject(nodesOf(beforeDamage, VALUE))
      zab.kill(1)
    }
  }))

describe.each(['acceptedEpoch', 'currentEpoch'])('a much higher %s', (name) => {
  it.each([
    ['a voter', 1, 2],
    ['an observer', 0, 4],
  ])('on %s is repaired with %i further elections', (_, elections, id) =>
    simulate({ observers: 1 }, async (zab) => {
      await zab.serve(1, 2, 3, 4)
      await zab.stop(id)
      await zab.setData(id, zab.dataOf(id), (files) => files.set(name, Buffer.from('1001')))
      await zab.serve(1, 2, 3, 4)
      expect(zab.find(3, 'election.leads')).toHaveLength(1 + elections)
    }),
  )
})
