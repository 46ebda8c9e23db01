/** Reads the files in which a server recorded its losses and commits before the superblock existed. */
import type { Zxid } from '../../core/zxid.js'
import * as Zxids from '../../core/zxid.js'
import type { DataDirectory } from '../files/file-operations.js'
import { recoverFile } from '../superblock/superblock.js'

/** Exists while the server is incomplete. */
const INCOMPLETE = 'incomplete'

/** Holds a committed zxid in hexadecimal, on two equal lines. It was overwritten in place, so a torn one is no damage. */
const COMMITTED = 'committedZxid'

/** Returns the evidence that a history which ends at `last` is incomplete, if these files have any. */
export const findEarlierLoss = async (
  directory: DataDirectory,
  names: readonly string[],
  last: Zxid,
): Promise<string | undefined> => {
  if (names.includes(INCOMPLETE)) return `an earlier release has recorded a loss in the file ${INCOMPLETE}`
  if (!names.includes(COMMITTED)) return undefined
  const [, hex = '0'] = /^([0-9a-f]{16})\n\1\n$/.exec(String(await recoverFile(directory, COMMITTED))) ?? []
  const committed = Zxids.fromBigInt(BigInt(`0x${hex}`))
  return Zxids.isAfter(committed, last)
    ? `${COMMITTED} shows that the server reached ${Zxids.show(committed)}, but the history ends at ${Zxids.show(last)}`
    : undefined
}
