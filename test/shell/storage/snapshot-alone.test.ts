/**
 * A directory that has a snapshot of the state and nothing else, as an operator makes it from a copy: its epochs are those of the
 * snapshot (RECV-10). With epoch 0 the next transaction would stand before all that the snapshot holds.
 */
import { describe, expect, test } from 'vitest'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { messageWith } from '../../support/messages.js'
import type { Opened } from './support/harness.js'
import type { LoggedLine } from './support/harness.js'
import { databaseAt, open } from './support/harness.js'
import type { SimulatedDisk } from './support/simulated-disk.js'
import { makeDisk } from './support/simulated-disk.js'

const DIRECTORY = '/data/version-2'

/** A fresh directory with that snapshot alone. */
const restored = async (zxid: Zxid): Promise<SimulatedDisk> => {
  const used = makeDisk()
  const first = await open(used)
  await first.persist({ kind: 'Snapshot', zxid, entries: [] }, databaseAt(zxid))
  await first.storage.close()
  const name = `${DIRECTORY}/snapshot.${Zxids.toHex(zxid).slice(2)}`
  const disk = makeDisk()
  await disk.makeDirectory(DIRECTORY)
  disk.put(name, used.read(name))
  return disk
}

const epochsOf = ({ storage }: Opened): readonly number[] => {
  const { acceptedEpoch, currentEpoch } = storage.recovered.durable
  return [acceptedEpoch, currentEpoch]
}

describe('a snapshot alone', () => {
  test.each([Zxids.zxid(7, 5), Zxids.zxid(2 ** 21 + 3, 2 ** 31 + 5), Zxids.zxid(7, 0)])(
    'gives its epoch and its end to the server: %o',
    async (zxid) => {
      const disk = await restored(zxid)
      const first = await open(disk)
      expect(epochsOf(first)).toEqual([zxid.epoch, zxid.epoch])
      expect(first.storage.recovered.durable).toMatchObject({ base: zxid, trusted: true })
      expect(first.names()).toEqual([])
      await first.storage.close()
      // They are on the disk from then on.
      const second = await open(disk.nextProcess())
      expect(epochsOf(second)).toEqual([zxid.epoch, zxid.epoch])
      await second.storage.close()
    },
  )

  test('is told when files beside it say that it has no epoch', async () => {
    const disk = await restored(Zxids.zxid(7, 5))
    for (const name of ['acceptedEpoch', 'currentEpoch'])
      disk.put(`${DIRECTORY}/${name}`, new TextEncoder().encode('0'))
    const lines: LoggedLine[] = []
    const each = await open(disk, { log: (...line) => void lines.push(line) })
    expect(lines).toEqual([['warn', messageWith('acceptedEpoch', 0, 7), 'epoch.behind']])
    await each.storage.close()
  })
})
