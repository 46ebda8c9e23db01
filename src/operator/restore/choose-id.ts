/** Chooses the ensemble id of a restore, and checks that the local servers may take it. Pure. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { Epoch } from '../../core/zxid.js'
import { epochLimits, RESERVED_EPOCH } from '../../server/peers/claims.js'
import { epochInId } from '../../server/peers/identity.js'
import type { Backup } from '../backup/backup-file.js'
import { UNFINISHED_RESTORE } from '../backup/read-directory.js'
import { isIdOf, makeId } from './ensemble-id.js'
import { type RestoreFailure, RUNBOOK, TO_REJOIN } from './failure.js'
import type { OldData } from './old-data.js'
import { newMembersOf } from './old-servers.js'

export interface IdOptions {
  /** The id that the first restore drew, or `new` to draw one. By default, only the lowest server id may draw one. */
  readonly ensembleId?: string
  /** The highest epoch that the old ensemble is known to have reached. */
  readonly reached: Epoch
}

/** Returns the given id, or one that it makes from `random`, provided that every local server may take it. */
export const chooseId = (
  backup: Backup,
  local: readonly OldData[],
  options: IdOptions,
  random: Uint8Array,
): Either<RestoreFailure, string> => {
  const { ensembleId, reached } = options
  const isGiven = ensembleId !== undefined && ensembleId !== 'new'
  if (isGiven && reached > 0) return left(LATE_EPOCH)
  const id = isGiven ? right(ensembleId) : drawId(backup, local, options, random)
  if (isLeft(id)) return id
  const failure = local.map((old) => checkId(id.right, backup, old)).find((each) => each !== undefined)
  return failure === undefined ? id : left(failure)
}

const LATE_EPOCH: RestoreFailure = {
  code: 'late-epoch',
  text: '--reached applies only to the first restore. Omit it, or restore all servers again with a new id',
}

/**
 * Returns a new id. Its epoch is `epochLimits.step` (EDGE-2) above the backup, `reached` and the local servers. Only
 * one server draws by default, so the same command on every host cannot create several ensembles.
 */
const drawId = (
  backup: Backup,
  local: readonly OldData[],
  { ensembleId, reached }: IdOptions,
  random: Uint8Array,
): Either<RestoreFailure, string> => {
  const lowest = newMembersOf(local).reduce((least, { id }) => Math.min(least, id), Infinity)
  const first = local.find(({ server }) => ensembleId === 'new' || server.self === lowest)
  if (first === undefined)
    return left({
      code: 'missing-id',
      text:
        `--ensemble-id is missing. Restore server ${lowest} first, and run the command that it prints. ` +
        'If that server is unavailable, see docs/hand-written.md#if-a-host-is-unavailable',
    })
  const known = local.reduce((highest, old) => Math.max(highest, epochReachedBy(old)), reached)
  const epoch = Math.max(backup.zxid.epoch, known) + epochLimits.step
  if (epoch < RESERVED_EPOCH) return right(makeId(epoch, random, backup, first.server.ensemble))
  return left({
    code: 'exhausted-epochs',
    text: `epoch ${epoch} is too close to the maximum. Check --reached, and see docs/troubleshooting.md#exhausted-epochs`,
  })
}

const epochReachedBy = ({ epoch, server }: OldData): Epoch => Math.max(epoch, epochInId(server.ensembleId))

/** Refuses an id that is for another backup or other voters, that the server has used, or whose epoch is too low. */
const checkId = (id: string, backup: Backup, old: OldData): RestoreFailure | undefined => {
  const { epoch, identity, isUnused, server } = old
  if (!isIdOf(id, backup, server.ensemble))
    return {
      code: 'other-id',
      text:
        `the id ${id} does not match this backup and the voters that server ${server.self} lists. ` +
        'Use the same backup and server lines for every server, and the id that the first restore printed',
    }
  const isRepeated = identity.ensemble === UNFINISHED_RESTORE || (identity.ensemble === id && isUnused)
  if (isRepeated && epochReachedBy(old) <= epochInId(id)) return undefined
  if (identity.ensemble === id || server.ensembleId === id)
    return {
      code: 'used-id',
      text:
        `server ${server.self} already has the id ${id}, so it may have acknowledged writes that the backup lacks. ` +
        `${TO_REJOIN}. To restore all servers again, see ${RUNBOOK}`,
    }
  if (epoch < epochInId(id) && epochInId(server.ensembleId) + epochLimits.step <= epochInId(id)) return undefined
  return {
    code: 'low-epoch',
    text:
      `server ${server.self} has reached epoch ${epochReachedBy(old)}, so zxids could fall. If this is the id of a restore in ` +
      `progress, repeat its first command with --reached ${epochReachedBy(old)}, and use the new id on all other servers`,
  }
}
