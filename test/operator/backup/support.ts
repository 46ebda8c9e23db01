/** A machine in memory with a server's files, for tests of backups. */
import { createHash } from 'node:crypto'
import { makeDisk, type SimulatedDisk } from '../../../simulation/host/system/disk.js'
import type { Zxid } from '../../../src/core/zxid.js'
import type { Host, Space } from '../../../src/host/host.js'
import { OPEN } from '../../../src/service/acl.js'
import { applyRecord } from '../../../src/service/apply.js'
import { empty } from '../../../src/service/database.js'
import { ID_PATH } from '../../../src/service/path.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { fileName } from '../../../src/storage/files/names.js'
import { snapshotChunks } from '../../../src/storage/snapshots/snapshots.js'
import { BLANK, encodeSuperblock } from '../../../src/storage/superblock/superblock.js'

const DATA = '/data/version-2'
export const BACKUPS = '/data-backups'
export const LOCATION = { dataDirectory: DATA, directory: DATA }

/** Returns the snapshot of a history with this id. */
export const snapshotAt = (zxid: Zxid, id = 'a'): Buffer => {
  const record = {
    type: 'create',
    path: ID_PATH,
    data: Buffer.from(id),
    acl: OPEN,
    ephemeral: false,
    parentCversion: 1,
  } as const
  const { database } = applyRecord(empty, { sessionId: 0n, timeMs: 1, zxid }, record)
  return Buffer.concat(Array.from(snapshotChunks(zxid, database), (chunk) => Buffer.from(chunk)))
}

/** Durably replaces the server's files. */
export const setData = async (disk: SimulatedDisk, zxid: Zxid, id?: string): Promise<void> => {
  for (const name of await disk.list(DATA)) await disk.remove(`${DATA}/${name}`)
  const epochs = { acceptedEpoch: zxid.epoch, currentEpoch: zxid.epoch }
  disk.put(`${DATA}/superblock`, encodeSuperblock({ ...BLANK, ...epochs, standing: 'Complete', committed: zxid }))
  disk.put(`${DATA}/${fileName('snapshot', zxid)}`, snapshotAt(zxid, id))
  disk.writeBack()
}

/** Returns a disk with the files of a server at this zxid, and an empty directory for backups. */
export const diskAt = async (zxid: Zxid): Promise<SimulatedDisk> => {
  const disk = makeDisk()
  for (const directory of [DATA, BACKUPS]) await disk.makeDirectory(directory)
  await setData(disk, zxid)
  return disk
}

let draws = 0

/** Returns the host of one process. Its lock always succeeds. */
export const hostOf = (
  disk: SimulatedDisk,
  space = (): Space => ({ totalBytes: 2 ** 40, freeBytes: 2 ** 40 }),
): Host => ({
  ...nodeHost,
  randomBytes: (count) => createHash('sha256').update(String(++draws)).digest().subarray(0, count),
  lock: () => Promise.resolve({ check: () => Promise.resolve(), release: () => Promise.resolve() }),
  files: {
    ...nodeHost.files,
    ...disk,
    copyAccess: () => Promise.resolve(),
    openForReading: (path) => disk.open(path, 'update'),
    renameToNew: (from, to) => disk.link(from, to).then(() => disk.remove(from)),
    typeOf: (path) => Promise.resolve(disk.paths().includes(path) ? 'file' : undefined),
    spaceOf: () => Promise.resolve(space()),
  },
})

/** Returns the sorted names in the directory for backups. */
export const namesOn = async (disk: SimulatedDisk): Promise<readonly string[]> => (await disk.list(BACKUPS)).toSorted()
