/** Uses a stopped server's data files as other software would: Apache ZooKeeper, or a later release. */
import { basename } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { crc32OfText } from '../../../src/service/digest.js'
import { compressionOf } from '../../../src/storage/snapshots/compression.js'
import { EPOCH_FILES } from '../../../src/storage/superblock/epoch-files.js'
import { removeDurably } from '../../../src/storage/files/file-operations.js'
import { SUPERBLOCK, VERSION_DIRECTORY } from '../../../src/storage/files/names.js'
import type { SnapshotDirectory } from '../../../src/storage/snapshots/snapshots.js'
import { listSnapshots, readSnapshot, writeSnapshot } from '../../../src/storage/snapshots/snapshots.js'
import { recoverSuperblock } from '../../../src/storage/superblock/superblock.js'
import { encodeEpoch } from '../../../src/wire/number-file.js'
import type { SimulatedDisk } from '../system/disk.js'
import type { EventLoop } from '../system/event-loop.js'
import { HOME } from '../ensemble/installation.js'
import type { Machine } from '../system/machine.js'

const DATA = `${HOME}/${VERSION_DIRECTORY}`

/** Creates the directory of the snapshots if necessary, and returns it for a tool that meets no delays or faults. */
const directoryOf = async (machine: Machine, loop: EventLoop): Promise<SnapshotDirectory> => {
  await machine.disk.makeDirectory(DATA)
  machine.disk.writeBack()
  return { host: machine.hostOf(loop.main), fileSystem: machine.disk, dataDirectory: DATA }
}

/** Returns a text that changes with the name or the content of any file. */
export const contentOf = (disk: SimulatedDisk): string =>
  JSON.stringify(disk.paths().map((path) => [path, disk.read(path).toBase64()]))

/** Empties the superblock, which is always damage. Without an ensemble id, a deleted one could pass for an import. */
export const emptySuperblock = (disk: SimulatedDisk): void => disk.put(`${DATA}/${SUPERBLOCK}`, new Uint8Array(0))

/** Replaces the superblock with a valid one of a later format. */
export const raiseFormat = (disk: SimulatedDisk): void => {
  const text = JSON.stringify({ format: 1000 })
  disk.put(`${DATA}/${SUPERBLOCK}`, Buffer.from(`#${crc32OfText(text).toString(16)}\n${text}\n`))
}

/** Adopts the next epoch as Apache ZooKeeper does, and logs nothing in it. */
export const idleUnderApache = async (disk: SimulatedDisk): Promise<void> => {
  const { content } = await recoverSuperblock({ fileSystem: disk, dataDirectory: DATA })
  for (const name of EPOCH_FILES) disk.put(`${DATA}/${name}`, encodeEpoch(content.acceptedEpoch + 1))
}

/** Removes the superblock, the marks of the snapshots, and the links between logs in bytes 8 to 15 of their headers. */
export const convertToApache = async (machine: Machine, loop: EventLoop): Promise<void> => {
  const { disk } = machine
  const directory = await directoryOf(machine, loop)
  await removeDurably(disk, DATA, SUPERBLOCK)
  for (const path of disk.paths())
    if (basename(path).startsWith('log.')) disk.put(path, Uint8Array.from(disk.read(path)).fill(0, 8, 16))
  for (const { name, zxid } of listSnapshots(await disk.list(DATA))) {
    const snapshot = await readSnapshot(directory, name, zxid)
    if (isLeft(snapshot)) throw new Error(`cannot read ${name} of an undamaged server`)
    const unmarked = { ...directory, compression: compressionOf(name), isBackup: true }
    await writeSnapshot(unmarked, `${DATA}/${name}`, zxid, snapshot.right.database)
  }
  disk.writeBack()
}
