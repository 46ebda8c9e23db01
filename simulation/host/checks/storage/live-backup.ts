/** Reads a directory as `zab backup` does, while storage changes its files. */
import * as Zxids from '../../../../src/core/zxid.js'
import type { ReadableFile } from '../../../../src/host/file-system.js'
import { readDirectory } from '../../../../src/operator/backup/read-directory.js'
import { VERSION_DIRECTORY } from '../../../../src/storage/files/names.js'
import { pick } from '../../../world/random.js'
import { COMPRESSORS } from '../../system/machine.js'
import { isPrefix, isStateOf } from '../contract/logs.js'
import type { Settings } from './setup.js'
import type { Bench, StorageProcess } from './storage-process.js'

/** Returns a problem unless the backup has a state that the server has logged, with every write that was durable before. */
export const findWrongBackup = async (
  { logs, loop, random }: Bench,
  { disk, promised }: StorageProcess,
  { dataDir, dataLogDir, limits }: Settings,
): Promise<string | undefined> => {
  const slowly = <A>(act: () => Promise<A>): Promise<A> => loop.sleep(pick(random, [0, 0.1, 1])).then(act)
  const openForReading = async (path: string): Promise<ReadableFile> => {
    const file = await slowly(() => disk.open(path, 'update'))
    return { ...file, size: () => slowly(file.size), read: (...request) => slowly(() => file.read(...request)) }
  }
  const files = { list: (path: string) => slowly(() => disk.list(path)), status: disk.status, openForReading }
  const location = { dataDirectory: `${dataDir}/${VERSION_DIRECTORY}`, directory: `${dataLogDir}/${VERSION_DIRECTORY}` }
  const warnings: string[] = []
  const source = { location, allowsIncomplete: true, warn: (text: string) => void warnings.push(text) }
  const database = await readDirectory({ files, limits, compressors: COMPRESSORS }, source)
  const log = logs.endingAt(database.lastProcessed)
  if (log === undefined || !isPrefix(promised.durable.log, log) || !isStateOf(database, log))
    return `has the wrong state at ${Zxids.show(database.lastProcessed)}`
  return warnings[0] && `warns: ${warnings[0]}`
}
