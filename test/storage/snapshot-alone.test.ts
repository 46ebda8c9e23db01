/**
 * A server that is restored from only a snapshot takes its epochs from that snapshot (RECV-10). If it started at epoch
 * 0, new transactions would be ordered before the restored ones.
 */
import { describe, expect, test } from 'vitest'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { snapshotChunks } from '../../src/storage/snapshots/snapshots.js'
import { messageWith } from '../support/messages.js'
import type { Opened } from './support/harness.js'
import type { LoggedLine } from './support/harness.js'
import { databaseAt, open } from './support/harness.js'
import type { SimulatedDisk } from '../../simulation/host/system/disk.js'
import { makeDisk } from '../../simulation/host/system/disk.js'

const DIRECTORY = '/data/version-2'

/** Creates a directory that contains only a snapshot at `zxid`. */
const restored = async (zxid: Zxid): Promise<SimulatedDisk> => {
  const name = `${DIRECTORY}/snapshot.${Zxids.toHex(zxid).slice(2)}`
  const disk = makeDisk()
  await disk.makeDirectory(DIRECTORY)
  disk.put(name, Buffer.concat([...snapshotChunks(zxid, databaseAt(zxid))]))
  return disk
}

const epochsOf = ({ recovered }: Opened): readonly number[] => {
  const { acceptedEpoch, currentEpoch } = recovered.durable
  return [acceptedEpoch, currentEpoch]
}

describe('recovery from a snapshot without a log', () => {
  test.each([Zxids.zxid(7, 5), Zxids.zxid(2 ** 21 + 3, 2 ** 31 + 5), Zxids.zxid(7, 0)])(
    'takes the epochs and the last zxid from the snapshot: %o',
    async (zxid) => {
      const disk = await restored(zxid)
      const first = await open(disk)
      expect(epochsOf(first)).toEqual([zxid.epoch, zxid.epoch])
      expect(first.recovered.durable).toMatchObject({ base: zxid, loss: undefined })
      expect(first.names()).toEqual([])
      await first.storage.close()
      // The epochs survive a restart.
      const second = await open(disk.nextProcess())
      expect(epochsOf(second)).toEqual([zxid.epoch, zxid.epoch])
      await second.storage.close()
    },
  )

  test('reports damage if the epoch files are behind the snapshot', async () => {
    const disk = await restored(Zxids.zxid(7, 5))
    for (const name of ['acceptedEpoch', 'currentEpoch'])
      disk.put(`${DIRECTORY}/${name}`, new TextEncoder().encode('0'))
    const lines: LoggedLine[] = []
    const each = await open(disk, { log: (...line) => void lines.push(line) })
    expect(lines.filter(([level]) => level !== 'info')).toEqual([
      ['warn', messageWith('acceptedEpoch', 0, 7), 'storage.damaged'],
    ])
    await each.storage.close()
  })
})
