/**
 * The id of a restored ensemble, such as `restored-1003-5f0c9a1e-7b2d44c0`. It holds the first epoch, a random part and
 * a checksum of the backup and the voters. Servers that are restored with the same id therefore have the same state.
 */
import { sha256 } from '@noble/hashes/sha2.js'
import { utf8ToBytes } from '@noble/hashes/utils.js'
import type { Configuration } from '../../core/configuration.js'
import { votersOf } from '../../core/quorum.js'
import { type Epoch, show } from '../../core/zxid.js'
import { digestOf } from '../../service/database.js'
import type { Backup } from '../backup/backup-file.js'

/** The length of the random part. */
export const ID_RANDOM_BYTES = 4

/** Returns the id for an ensemble that starts from `backup` in `epoch`. */
export const makeId = (epoch: Epoch, random: Uint8Array, backup: Backup, ensemble: Configuration): string =>
  withChecksum(`restored-${epoch}-${random.toHex()}`, backup, ensemble)

/** True if `id` was made for this backup and these voters. */
export const isIdOf = (id: string, backup: Backup, ensemble: Configuration): boolean =>
  id === withChecksum(id.slice(0, id.lastIndexOf('-')), backup, ensemble)

const withChecksum = (prefix: string, { database, zxid }: Backup, { quorums }: Configuration): string => {
  const voters = votersOf(quorums).toSorted((one, other) => one - other)
  const hash = sha256(utf8ToBytes([prefix, show(zxid), digestOf(database), ...voters].join(' ')))
  return `${prefix}-${hash.toHex().slice(0, 8)}`
}
