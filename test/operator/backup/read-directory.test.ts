/** Tests which members a backup records, and which directories it refuses. */
import { expect, it } from 'vitest'
import { zxid } from '../../../src/core/zxid.js'
import { readDirectory, UNFINISHED_RESTORE } from '../../../src/operator/backup/read-directory.js'
import { configurationIn } from '../../../src/service/configuration-node.js'
import { renderConfigurationText } from '../../../src/membership/configuration-text.js'
import { empty, withConfigurationText } from '../../../src/service/database.js'
import { fileName } from '../../../src/storage/files/names.js'
import { snapshotChunks } from '../../../src/storage/snapshots/snapshots.js'
import { BLANK, encodeSuperblock, type Superblock } from '../../../src/storage/superblock/superblock.js'
import { mentioning } from '../../support/messages.js'
import { ensembleOf } from '../restore/support.js'
import { diskAt, hostOf, LOCATION } from './support.js'

const POINT = zxid(1, 5)
const membersAt = (host: string, counter: number) => ({ ...ensembleOf(`1=${host}:1:2`), version: zxid(1, counter) })

const read = async (recorded: Partial<Superblock>, database = empty) => {
  const disk = await diskAt(POINT)
  const complete = { ...BLANK, acceptedEpoch: 1, currentEpoch: 1, standing: 'Complete', committed: POINT } as const
  const snapshot = Array.from(snapshotChunks(POINT, database), (chunk) => Buffer.from(chunk))
  disk.put(`${LOCATION.directory}/superblock`, encodeSuperblock({ ...complete, ...recorded }))
  disk.put(`${LOCATION.directory}/${fileName('snapshot', POINT)}`, Buffer.concat(snapshot))
  const location = { ...LOCATION, configuration: membersAt('listed', 9) }
  return readDirectory(hostOf(disk), { location, allowsIncomplete: false, warn: () => undefined })
}

it.each([
  [0, 0, 'listed'],
  [1, 0, 'tree'],
  [2, 1, 'tree'],
  [1, 1, 'superblock'],
  [0, 1, 'superblock'],
])('chooses between the version %d in the tree and %d in the superblock', async (inTree, recorded, host) => {
  const members = membersAt('tree', inTree)
  const database = withConfigurationText(empty, inTree > 0 ? renderConfigurationText(members) : '', members.version)
  const saved = await read({ configuration: recorded > 0 ? membersAt('superblock', recorded) : undefined }, database)
  expect(configurationIn(saved)?.members).toMatchObject([{ host }])
})

it.each<[Partial<Superblock>, string]>([
  [{ identity: { ensemble: UNFINISHED_RESTORE } }, 'restore'],
  [{ standing: 'Damaged' }, '--allow-incomplete'],
])('refuses a directory whose superblock has %j', async (recorded, remedy) => {
  await expect(read(recorded)).rejects.toThrow(mentioning(LOCATION.directory, remedy))
})
