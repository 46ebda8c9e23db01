/** Tests how a sequence of log files is replayed, repaired and truncated (RECV-11, RECV-12, RECV-15). */
import { describe, expect, test } from 'vitest'
import { loseUnsynced, makeDisk } from '../../../simulation/host/system/disk.js'
import { show, type Zxid, ZERO, zxid } from '../../../src/core/zxid.js'
import { withFile } from '../../../src/storage/files/file-operations.js'
import {
  logsAfter,
  planTruncation,
  repairTails,
  replayLogs,
  type Tear,
  truncateLogs,
} from '../../../src/storage/log/logs.js'
import { MAXIMUM_LOG_PAYLOAD, previousZxidIn, setPreviousZxid } from '../../../src/wire/log.js'
import { hostLimits } from '../../support/limits.js'
import { logOf } from '../../support/log-files.js'
import { at, entries, errorOf } from '../support/harness.js'

/** Returns a log whose records have a little over 1,000 bytes each. Its header names `previous`. */
const log = (epoch: number, from: number, to: number, previous = ZERO): Buffer => {
  const bytes = logOf(entries(epoch, from, to, 1000).map(({ transaction }) => transaction.bytes))
  setPreviousZxid(bytes, previous)
  return bytes
}

const [FIRST, SECOND] = ['log.100000001', 'log.200000001']

const directoryWith = async (files: Readonly<Record<string, Uint8Array>>, syncBytes = hostLimits.syncBytes) => {
  const disk = makeDisk()
  const directory = '/data/version-2'
  await disk.makeDirectory(directory)
  for (const [name, content] of Object.entries(files)) disk.put(at(name), content)
  const logs = { host: { limits: { ...hostLimits, syncBytes } }, fileSystem: disk, directory, log: () => undefined }
  const replay = (base = ZERO, tear: Tear = 'Record') => replayLogs(logs, base, tear, () => undefined)
  const repair = async (base = ZERO): Promise<void> => repairTails(logs, (await replay(base)).ends)
  const durable = (name: string): Buffer => Buffer.from(disk.restart(loseUnsynced).read(at(name)))
  return { disk, durable, logs, repair, replay }
}

test('selects the logs from the one that would hold the next record, and ignores other names', () => {
  const others = ['log', 'log.', 'log.x5', 'log.5x', 'log.5.bak', 'log.10000000000000005', 'snapshot.5']
  const after = (counter: number) =>
    logsAfter(zxid(0, counter), ['log.a', 'log.5', ...others, 'log.2']).map(({ name }) => name)
  expect([0, 3, 4].map(after)).toEqual([
    ['log.2', 'log.5', 'log.a'],
    ['log.2', 'log.5', 'log.a'],
    ['log.5', 'log.a'],
  ])
})

describe('a replay', () => {
  /** The second record has lost a sector, and the third is valid. */
  const withHole = (): Buffer => log(1, 1, 3).fill(0, 1536, 2048)
  const withFirstHole = log(1, 3, 4).fill(0, 512, 1024)

  test.each<[string, Record<string, Uint8Array>, Zxid, Tear, string, string | undefined]>([
    ['accepts a lost sector in the last batch', { [FIRST]: withHole() }, ZERO, 'Batch', '1:1', undefined],
    ['accepts a lost sector without forceSync', { [FIRST]: withHole() }, ZERO, 'Tail', '1:1', undefined],
    ['accepts a lost sector right after the snapshot', { [FIRST]: withHole() }, zxid(1, 1), 'Batch', '1:1', undefined],
    [
      'accepts a lost sector in the first record',
      { 'log.100000003': withFirstHole },
      zxid(1, 2),
      'Batch',
      '1:2',
      undefined,
    ],
    ['rejects a lost sector without a recorded commit', { [FIRST]: withHole() }, ZERO, 'Record', '1:1', 'CorruptLog'],
    ['rejects a lost sector that a snapshot covers', { [FIRST]: withHole() }, zxid(1, 2), 'Batch', '1:2', 'CorruptLog'],
    [
      'rejects a lost sector in an older log',
      { [FIRST]: withHole(), [SECOND]: log(2, 1, 1) },
      ZERO,
      'Tail',
      '1:1',
      'CorruptLog',
    ],
    ['rejects a file with a wrong name', { [FIRST]: log(1, 2, 3) }, ZERO, 'Tail', '0:0', 'CorruptFile'],
    [
      'rejects a header that names a lost record',
      { [FIRST]: log(1, 1, 1), [SECOND]: log(2, 1, 1, zxid(1, 2)) },
      ZERO,
      'Tail',
      '1:1',
      'BrokenHistory',
    ],
    [
      'ignores the header of a log that starts before the snapshot',
      { [SECOND]: log(2, 1, 2, zxid(9, 9)) },
      zxid(2, 1),
      'Tail',
      '2:2',
      undefined,
    ],
  ])('%s', async (_, files, base, tear, last, failure) => {
    const replayed = await (await directoryWith(files)).replay(base, tear)
    expect([show(replayed.last), replayed.failure?.kind]).toEqual([last, failure])
  })

  test('reports an unreadable log as damage, and passes on any other error', async () => {
    const { disk, logs, replay } = await directoryWith({ [FIRST]: log(1, 1, 2) })
    const defect = new RangeError()
    const fail = (): never => {
      throw defect
    }
    await expect(replayLogs(logs, ZERO, 'Tail', fail)).rejects.toBe(defect)
    disk.spoil(at(FIRST))
    expect(await replay(ZERO, 'Tail')).toMatchObject({ failure: { code: 'EIO' }, ends: [] })
    disk.refuse('open', FIRST, 'EMFILE')
    expect(await errorOf(replay(ZERO, 'Tail'))).toMatchObject({ code: 'EMFILE' })
  })

  test('accepts a lost sector only within one batch and one record of the end', async () => {
    const syncBytes = 100
    const content = Buffer.alloc(log(1, 1, 1).length + syncBytes + MAXIMUM_LOG_PAYLOAD).fill(1, log(1, 1, 3).length)
    withHole().copy(content)
    const failureWith = async (limit: number) => {
      const { replay } = await directoryWith({ [FIRST]: content }, limit)
      return (await replay(ZERO, 'Batch')).failure?.kind
    }
    expect([await failureWith(syncBytes), await failureWith(syncBytes - 1)]).toEqual([undefined, 'CorruptLog'])
  })

  test.each<[string, Record<string, Uint8Array>, boolean]>([
    ['no log', {}, false],
    ['a log without records', { [FIRST]: logOf([]) }, false],
    ['a log that ends before it', { [FIRST]: log(1, 1, 1) }, false],
    ['a log that ends with it, and an empty one', { [FIRST]: log(1, 1, 2), [SECOND]: logOf([]) }, true],
  ])('tells whether the snapshot is reached by %s', async (_, files, reachesBase) => {
    expect(await (await directoryWith(files)).replay(zxid(1, 2))).toMatchObject({ reachesBase, failure: undefined })
  })
})

describe('a repair', () => {
  test('durably truncates torn records, and deletes a log without records', async () => {
    const torn = log(1, 1, 2).subarray(0, -5)
    const files = { [FIRST]: torn, 'log.100000002': log(1, 2, 3).subarray(0, -5), 'log.100000003': logOf([]) }
    const { disk, durable, repair } = await directoryWith(files)
    await repair()
    expect([durable(FIRST), durable('log.100000002')]).toEqual([log(1, 1, 1), log(1, 2, 2)])
    expect(disk.restart(loseUnsynced).paths()).toHaveLength(2)
  })

  test('stores the last batch again after a failed fsync, even if an empty log follows', async () => {
    const [before, after] = [log(1, 1, 3), log(1, 1, 6)]
    const batchBytes = after.length - before.length
    // The limit of a batch does not include its last record.
    const { disk, durable, repair } = await directoryWith(
      { [FIRST]: before, [SECOND]: logOf([]) },
      (2 * batchBytes) / 3,
    )
    await withFile(disk, at(FIRST), (file) => file.write(after.subarray(before.length), batchBytes, before.length))
    disk.failSync(at(FIRST))
    await repair()
    expect(durable(FIRST)).toEqual(after)
  })

  test('writes to no older log, and leaves its preallocated space', async () => {
    const files = { [FIRST]: Buffer.concat([log(1, 1, 1), new Uint8Array(100)]), [SECOND]: log(2, 1, 1, zxid(1, 1)) }
    const { disk, durable, repair } = await directoryWith(files)
    for (const operation of ['write', 'truncate']) disk.refuse(operation, FIRST, 'EIO')
    await repair()
    expect(Object.keys(files).map(durable)).toEqual(Object.values(files))
  })

  test.each<[string, Record<string, Uint8Array>, Zxid, Zxid]>([
    ['a log of an older epoch', { [FIRST]: log(1, 1, 2), [SECOND]: log(2, 1, 1) }, ZERO, zxid(1, 2)],
    ['a log of the same epoch', { [SECOND]: log(2, 1, 1), 'log.200000002': log(2, 2, 2) }, ZERO, ZERO],
    ["a snapshot of an epoch's start", { [SECOND]: log(2, 1, 1) }, zxid(1, 0), ZERO],
  ])('links a log to the preceding record only across epochs: after %s', async (_, files, base, previous) => {
    const { durable, repair } = await directoryWith(files)
    await repair(base)
    expect(previousZxidIn(durable(Object.keys(files).at(-1) ?? ''))).toEqual(previous)
  })
})

describe('a truncation', () => {
  const files = { [FIRST]: log(1, 1, 2), [SECOND]: log(2, 1, 1), 'log.300000001': log(3, 1, 1) }

  test.each([
    [zxid(1, 1), [log(1, 1, 1)]],
    [zxid(1, 2), [log(1, 1, 2)]],
    [zxid(3, 1), Object.values(files)],
    [ZERO, []],
  ])('at %o is durable', async (point, kept) => {
    const { disk, durable, logs } = await directoryWith(files)
    await truncateLogs(logs, await planTruncation(logs, ZERO, point))
    expect(disk.restart(loseUnsynced).paths()).toHaveLength(kept.length)
    expect(Object.keys(files).slice(0, kept.length).map(durable)).toEqual(kept)
  })

  test('leaves no gap if it is interrupted', async () => {
    const { disk, logs, replay } = await directoryWith(files)
    disk.refuse('remove', SECOND, 'EIO')
    await errorOf(truncateLogs(logs, await planTruncation(logs, ZERO, zxid(1, 1))))
    expect(await replay()).toMatchObject({ last: zxid(2, 1), failure: undefined })
  })
})
