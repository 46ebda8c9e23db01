/** The newest files are missing: no start passes over that in silence. And small files that are bad stop nobody who is alone. */
import { describe, expect, test } from 'vitest'
import * as Zxids from '../../../src/core/zxid.js'
import { toStorageError } from '../../../src/shell/storage/error.js'
import { COMMITTED_ZXID } from '../../../src/shell/storage/names.js'
import type { StorageOptions } from '../../../src/shell/storage/storage.js'
import { showStorageError } from '../../../src/shell/storage/storage.js'
import { messageWith } from '../../support/messages.js'
import type { LoggedLine } from './support/harness.js'
import { entries, open } from './support/harness.js'
import type { SimulatedDisk } from './support/simulated-disk.js'
import { makeDisk } from './support/simulated-disk.js'

/** Two logs, `log.100000001` and `log.100000004`, and a note that speaks of both. */
const used = async (): Promise<SimulatedDisk> => {
  const disk = makeDisk()
  for (const [from, to] of [
    [1, 3],
    [4, 6],
  ] as const) {
    const each = await open(disk)
    await each.persist({ kind: 'AcceptedEpoch', epoch: 1 })
    await each.persist({ kind: 'CurrentEpoch', epoch: 1 })
    await each.append(entries(1, from, to))
    each.storage.noteCommitted(Zxids.zxid(1, to))
    await each.storage.close()
  }
  return disk
}

/** What is logged at the next start, or the refusal. */
const told = async (disk: SimulatedDisk, options: Partial<StorageOptions> = {}) => {
  const lines: (readonly [level: string, text: string, id: string])[] = []
  const log = (...line: LoggedLine): void => void lines.push(line)
  try {
    await (await open(disk.nextProcess(), { ...options, log })).storage.close()
  } catch (thrown) {
    const error = toStorageError(thrown)
    lines.push(['refused', showStorageError(error), error.kind])
  }
  return lines
}

const LOST = messageWith(`/data/version-2/${COMMITTED_ZXID}`, '0x100000003', '0x100000006')

describe('a log that ends before what was committed', () => {
  test('is reported with the file and both zxids; a complete log is not reported', async () => {
    const disk = await used()
    expect(await told(disk)).toEqual([])
    await disk.remove('/data/version-2/log.100000004')
    expect(await told(disk)).toEqual([['warn', LOST, 'log.lost']])
  })

  test('is told when its newest file is there, and empty, and stays as it is when that is refused', async () => {
    const disk = await used()
    disk.put('/data/version-2/log.100000004', new Uint8Array())
    expect(await told(disk, { autocreate: false })).toEqual([['refused', LOST, 'LostEnd']])
    expect(await disk.list('/data/version-2')).toContain('log.100000004')
    expect((await told(disk))[0]).toEqual(['warn', LOST, 'log.lost'])
  })

  test('is told when nothing but the note is left', async () => {
    const disk = await used()
    for (const name of ['log.100000001', 'log.100000004', 'snapshot.0']) await disk.remove(`/data/version-2/${name}`)
    expect(await told(disk)).toEqual([['warn', messageWith('0x0'), 'log.lost']])
  })

  test('is none where the operator says that the directory is new', async () => {
    const disk = await used()
    for (const name of ['log.100000001', 'log.100000004', 'snapshot.0']) await disk.remove(`/data/version-2/${name}`)
    disk.put('/data/initialize', new Uint8Array())
    expect(await told(disk, { autocreate: false })).toEqual([])
    expect(await told(disk, { autocreate: false })).toEqual([])
  })
})

describe('an epoch file that is none', () => {
  const broken = async (name: string, text: string): Promise<SimulatedDisk> => {
    const disk = await used()
    disk.put(`/data/version-2/${name}`, new TextEncoder().encode(text))
    return disk
  }

  test.each([
    ['currentEpoch', '', 'BadEpochFile'],
    ['acceptedEpoch', 'x', 'BadEpochFile'],
    ['acceptedEpoch', '0', 'EpochsContradict'],
  ])('stops an ensemble member but not a lone server: %s %j', async (name, text, kind) => {
    const member = await broken(name, text)
    expect(await told(member, { decidesAlone: true })).toEqual([['refused', messageWith(name), kind]])
    const alone = await broken(name, text)
    alone.put('/data/version-2/lastEnsemble', new TextEncoder().encode('alone\n'))
    expect(await told(alone, { decidesAlone: true })).toEqual([['warn', messageWith(name), 'epoch.rewritten']])
    expect(await told(alone, { decidesAlone: true })).toEqual([])
  })
})
