/**
 * The id of a restored ensemble, such as `restored-1003-5f0c9a1e-7b2d44c0`. It holds the first epoch, a random part and
 * a checksum of the backup and the voters. Servers that are restored with the same id therefore have the same state.
 */
import { createHash, randomBytes } from 'node:crypto'
import * as fs from 'node:fs/promises'
import * as path from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { valueIn, withValue } from '../../configuration/server-lines.js'
import { readEditableSync } from '../../host/node/small-file.js'
import { orThrow } from '../../host/small-file.js'
import type { Configuration } from '../../core/configuration.js'
import { votersOf } from '../../core/quorum.js'
import { type Epoch, show } from '../../core/zxid.js'
import { digestOf } from '../../service/database.js'
import { readStartConfiguration } from '../../shell/read-configuration.js'
import { nodeHost } from '../../shell/node/host.js'
import { copyAccess, privateFileSystem } from '../../storage/node/file-system.js'
import { replaceFile } from '../../storage/file-operations.js'
import type { Backup } from '../backup/backup-file.js'

/** Returns a new id for an ensemble that starts from `backup` in `epoch`. */
export const drawId = (epoch: Epoch, backup: Backup, ensemble: Configuration): string =>
  withChecksum(`restored-${epoch}-${randomBytes(4).toString('hex')}`, backup, ensemble)

/** True if `id` was drawn for this backup and these voters. */
export const isIdOf = (id: string, backup: Backup, ensemble: Configuration): boolean =>
  id === withChecksum(id.slice(0, id.lastIndexOf('-')), backup, ensemble)

const withChecksum = (prefix: string, { database, zxid }: Backup, { quorums }: Configuration): string => {
  const voters = votersOf(quorums).toSorted((one, other) => one - other)
  const hash = createHash('sha256').update([prefix, show(zxid), digestOf(database), ...voters].join(' '))
  return `${prefix}-${hash.digest('hex').slice(0, 8)}`
}

/**
 * Atomically sets `ensembleId` in a zoo.cfg. Keeps its other lines, its owner and its mode, and follows a symbolic
 * link. Rejects without a change if that is impossible.
 */
export const writeId = async (zooCfg: string, id: string): Promise<void> => {
  const file = await fs.realpath(zooCfg)
  await fs.access(file, fs.constants.W_OK)
  const { encode, text } = orThrow(readEditableSync(file))
  const bytes = encode(withIdLine(text, id))
  const edited = `${file}.${id}`
  const beforeRename = async (): Promise<void> => {
    const read = await readStartConfiguration(nodeHost, edited, process.env)
    if (isLeft(read) || read.right.configuration.ensembleId !== id)
      throw new Error('the edited file would not have the id')
    await copyAccess(file, edited)
  }
  const temporary = path.basename(edited)
  try {
    await replaceFile(privateFileSystem, path.dirname(file), path.basename(file), bytes, { temporary, beforeRename })
  } finally {
    await privateFileSystem.remove(edited)
  }
}

/** Sets the id under each spelling of the key that the file has, because the last one counts. */
const withIdLine = (text: string, id: string): string => {
  const keys = ['ensembleId', 'zookeeper.ensembleId'].filter((key) => valueIn(text, key) !== undefined)
  return (keys.length > 0 ? keys : ['ensembleId']).reduce((edited, key) => withValue(edited, key, id), text)
}
