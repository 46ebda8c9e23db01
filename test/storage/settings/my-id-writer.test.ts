/** Tests when a server writes the file `myid`. */
import { expect, test } from 'vitest'
import { loseUnsynced, makeDisk } from '../../../simulation/host/system/disk.js'
import { writeMissingMyId } from '../../../src/storage/settings/my-id-writer.js'
import { lines, settingsOf } from '../../configuration/server-lines-fixtures.js'

test.each([
  [true, '7\n'],
  [false, ''],
])('durably writes myid only if it is missing: %s', async (isMyIdMissing, content) => {
  const disk = makeDisk()
  await disk.makeDirectory('/data')
  await writeMissingMyId(disk, { ...settingsOf(lines(7)), dataDir: '/data', self: 7, isMyIdMissing })
  expect(Buffer.from(disk.restart(loseUnsynced).read('/data/myid')).toString()).toBe(content)
})
