/** Recovery truncates torn records, reports corrupt logs and never returns wrong data (RECV-11). */
import { describe, expect, test } from 'vitest'
import * as Zxids from '../../../src/core/zxid.js'
import { messageWith } from '../../support/messages.js'
import type { LoggedLine } from '../support/harness.js'
import { entries, entry, flipped, nameOf, open } from '../support/harness.js'
import type { SimulatedDisk } from '../../../simulation/host/system/disk.js'
import { keepAll, makeDisk } from '../../../simulation/host/system/disk.js'

const LOG = '/data/version-2/log.100000001'
const RECORDS = 4
const DATA = 20
const { length: PAYLOAD } = entry(1, 1, DATA).transaction.bytes
const RECORD = 13 + PAYLOAD
const startOf = (index: number): number => 16 + index * RECORD
const names = entries(1, 1, RECORDS, DATA).map(nameOf)

const makeDiskWithLog = async (): Promise<SimulatedDisk> => {
  const disk = makeDisk()
  const each = await open(disk)
  await each.persist({ kind: 'AcceptedEpoch', epoch: 2 })
  await each.append(entries(1, 1, RECORDS, DATA))
  // Simulate a crash, so that the log keeps its preallocated space.
  return disk.restart(keepAll)
}

/** Returns a copy of the disk with this content in the log file. */
const withLog = (disk: SimulatedDisk, content: Uint8Array): SimulatedDisk => {
  const copy = disk.restart(keepAll)
  copy.put(LOG, content)
  return copy
}

/** Returns the recovered record names, or the damage that recovery has found. */
const outcome = async (disk: SimulatedDisk): Promise<{ names?: readonly string[]; error?: string }> => {
  const opened = await open(disk)
  const [error] = opened.recovered.damage
  return error === undefined ? { names: opened.names() } : { error }
}

test.each(['log.100000001', 'snapshot.0', 'installed-snapshot.100000009', 'installed-log.200000001', 'superblock'])(
  'RECV-15: an unreadable %s is damage, and does not stop recovery',
  async (name) => {
    const disk = await makeDiskWithLog()
    disk.put(`/data/version-2/${name}`, new Uint8Array(100))
    disk.spoil(`/data/version-2/${name}`)
    expect(await outcome(disk)).toEqual({ error: expect.any(String) })
  },
)

describe('RECV-11: a torn last record', () => {
  test.each(['end of file', 'zero padding'])('is truncated wherever the write stopped: %s', async (after) => {
    const disk = await makeDiskWithLog()
    const content = disk.read(LOG)
    for (let kept = startOf(RECORDS - 1); kept < startOf(RECORDS); kept += 1) {
      const torn = after === 'end of file' ? content.slice(0, kept) : Uint8Array.from(content).fill(0, kept)
      const lines: LoggedLine[] = []
      const damaged = withLog(disk, torn)
      const each = await open(damaged, { log: (...line) => void lines.push(line) })
      expect(each.names()).toEqual(names.slice(0, RECORDS - 1))
      // A record starts with four zero bytes, so a very short prefix looks like unwritten space.
      if (kept > startOf(RECORDS - 1) + 5) {
        expect(lines).toContainEqual(['warn', messageWith(LOG, startOf(RECORDS - 1)), 'log.torn'])
        expect(damaged.read(LOG)).toHaveLength(startOf(RECORDS - 1))
      }
      // The torn record's zxid can be reused, and the new record survives a restart.
      await each.append([entry(1, RECORDS, DATA, 9)])
      expect((await open(damaged.restart(keepAll))).names()).toEqual([...names.slice(0, RECORDS - 1), `1:${RECORDS}#9`])
    }
  })

  test('is discarded if it is the only record or if the file header is torn', async () => {
    const disk = await makeDiskWithLog()
    const content = disk.read(LOG)
    for (let kept = 0; kept < startOf(1); kept += 1) {
      const torn = withLog(disk, Uint8Array.from(content).fill(0, kept))
      const each = await open(torn)
      expect(each.names()).toEqual([])
      await each.append(entries(1, 1, 1))
    }
  })

  test('is truncated if a sector is missing, even with an intact end marker', async () => {
    const disk = makeDisk()
    const each = await open(disk)
    await each.persist({ kind: 'AcceptedEpoch', epoch: 1 })
    await each.append(entries(1, 1, 1))
    await each.append([entry(1, 2, 3000)])
    const content = Uint8Array.from(disk.read(LOG)).fill(0, 1024, 1536)
    expect((await outcome(withLog(disk, content))).names).toEqual(['1:1'])
  })

  test('is tolerated in an older log file only if the next file continues without a gap', async () => {
    const disk = await makeDiskWithLog()
    const content = disk.read(LOG).slice(0, startOf(RECORDS) - 5)
    const later = async (epoch: number, counter: number): Promise<SimulatedDisk> => {
      const other = makeDisk()
      const each = await open(other)
      // Install a snapshot, so that the log can start at an arbitrary zxid.
      await each.persist(
        { kind: 'Snapshot', zxid: Zxids.zxid(epoch, counter - 1), entries: [] },
        each.recovered.database,
      )
      await each.append(entries(epoch, counter, counter))
      const result = withLog(disk, content)
      const name = `/data/version-2/log.${Zxids.toHex(Zxids.zxid(epoch, counter)).slice(2)}`
      result.put(name, other.read(name))
      return result
    }
    expect((await outcome(await later(1, RECORDS))).names).toEqual(['1:1', '1:2', '1:3', '1:4'])
    expect((await outcome(await later(2, 1))).names).toEqual(['1:1', '1:2', '1:3', '2:1'])
    expect((await outcome(await later(1, RECORDS + 1))).error).toEqual(messageWith('1:3', '1:5'))
  })
})

describe('RECV-11: a flipped bit', () => {
  test('in the middle of the log is reported with the file and offset', { tags: 'gate' }, async () => {
    const disk = await makeDiskWithLog()
    const content = disk.read(LOG)
    // Every third bit of the second record.
    for (let bit = 8 * startOf(1); bit < 8 * startOf(2); bit += 3) {
      const { error } = await outcome(withLog(disk, flipped(content, bit)))
      expect(error, `bit ${bit}`).toEqual(messageWith(LOG, startOf(1)))
    }
  })

  test('anywhere in the last record counts as damage, because the record may be acknowledged', {
    tags: 'gate',
  }, async () => {
    const disk = await makeDiskWithLog()
    const content = disk.read(LOG)
    for (let bit = 8 * startOf(RECORDS - 1); bit < 8 * startOf(RECORDS); bit += 1) {
      const { error, names: recovered } = await outcome(withLog(disk, flipped(content, bit)))
      expect(recovered, `bit ${bit}`).toBeUndefined()
      expect(error).toEqual(messageWith(LOG))
    }
  })

  test('in the file header either counts as damage or has no effect', async () => {
    const disk = await makeDiskWithLog()
    const content = disk.read(LOG)
    for (let bit = 0; bit < 8 * 16; bit += 1) {
      const result = await outcome(withLog(disk, flipped(content, bit)))
      if (result.error === undefined) expect(result.names).toEqual(names)
    }
  })
})

describe('recovery from other damage', () => {
  test('changes nothing but the record of the loss', async () => {
    const disk = await makeDiskWithLog()
    const damaged = withLog(disk, flipped(disk.read(LOG), 8 * startOf(1) + 200))
    const otherFiles = () => damaged.listing().filter((line) => !line.includes('/superblock '))
    const before = otherFiles()
    expect((await outcome(damaged)).error).toBeDefined()
    expect(otherFiles()).toEqual(before)
  })

  test('reports a zeroed record that is followed by valid records', async () => {
    const disk = await makeDiskWithLog()
    const content = Uint8Array.from(disk.read(LOG)).fill(0, startOf(1), startOf(2))
    const { error } = await outcome(withLog(disk, content))
    expect(error).toEqual(messageWith(LOG, startOf(1), startOf(2)))
  })

  test('never reads trailing random bytes as a record', async () => {
    const disk = await makeDiskWithLog()
    for (let seed = 1; seed <= 20; seed += 1) {
      const noise = Uint8Array.from({ length: 200 }, (_, index) => Math.imul(index + 7, seed * 2654435761) >>> 24)
      const content = Uint8Array.from(disk.read(LOG))
      content.set(noise, startOf(RECORDS))
      const result = await outcome(withLog(disk, content))
      if (result.error === undefined) expect(result.names).toEqual(names)
    }
  })

  test('reports records that are out of order', async () => {
    const disk = await makeDiskWithLog()
    const content = Uint8Array.from(disk.read(LOG))
    const [second, third] = [content.slice(startOf(1), startOf(2)), content.slice(startOf(2), startOf(3))]
    content.set(third, startOf(1))
    content.set(second, startOf(2))
    const { error } = await outcome(withLog(disk, content))
    expect(error).toEqual(messageWith('1:1', '1:3'))
  })

  test('reads a record that exceeds the current size limit', async () => {
    const disk = makeDisk()
    const each = await open(disk)
    await each.append([entry(1, 1, 3 * 1024 * 1024), entry(1, 2)])
    await each.storage.close()
    expect((await open(disk)).names()).toEqual(['1:1', '1:2'])
  })
})
