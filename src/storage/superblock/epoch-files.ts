/**
 * The two epochs on disk (RECV-1…5).
 *
 * ZooKeeper's files hold one decimal number each, so a flipped bit can leave another valid epoch. This implementation
 * therefore writes both numbers to the superblock first. A running server updates the files in the background, so a
 * crash can leave them behind the superblock, but never ahead of it.
 */
import { isRight } from 'fp-ts/lib/Either.js'
import { type Epoch, isAfter, type Zxid } from '../../core/zxid.js'
import { epochLimits } from '../../server/peers/claims.js'
import { decodeEpoch, encodeEpoch } from '../../wire/number-file.js'
import type { Directories } from '../history/cleaning.js'
import { type DataDirectory, replaceFile } from '../files/file-operations.js'
import { ACCEPTED_EPOCH, CURRENT_EPOCH, SUPERBLOCK } from '../files/names.js'
import { type FoundSuperblock, recoverFile, type Superblock } from './superblock.js'

/** Each key is also the name of ZooKeeper's file. */
export interface Epochs {
  readonly acceptedEpoch: Epoch
  readonly currentEpoch: Epoch
}

export const EPOCH_FILES = [ACCEPTED_EPOCH, CURRENT_EPOCH] as const

/** Durably replaces one of ZooKeeper's files. */
export const writeEpoch = (
  { fileSystem, dataDirectory }: DataDirectory,
  name: keyof Epochs,
  epoch: Epoch,
): Promise<void> => replaceFile(fileSystem, dataDirectory, name, encodeEpoch(epoch))

export interface FoundEpochs extends Epochs {
  readonly files: Files
  /** Describes a contradiction that no crash explains. The epochs are then only lower bounds. */
  readonly damage: string | undefined
}

/** The content of an epoch file. */
type Stored = Epoch | 'missing' | 'invalid'
type Files = Readonly<Record<keyof Epochs, Stored>>

/**
 * Reads the epochs, and checks them against each other, the superblock and the log (RECV-15). Changes no file.
 * @param last the end of the history
 * @param isContinued true if Apache ZooKeeper has continued the history, so that the files may outrank the superblock
 */
export const readEpochs = async (
  directory: Directories,
  superblock: FoundSuperblock,
  last: Zxid,
  isContinued: boolean,
): Promise<FoundEpochs> => {
  const files = {
    acceptedEpoch: await readEpoch(directory, ACCEPTED_EPOCH),
    currentEpoch: await readEpoch(directory, CURRENT_EPOCH),
  }
  const { acceptedEpoch } = superblock.content
  const alone = withoutSuperblock(files, last.epoch)
  const isAhead = isContinued && alone.problem === undefined && numberOr(files.currentEpoch, 0) > acceptedEpoch
  const usesSuperblock = superblock.state === 'valid' && !isAhead
  const { epochs, problem } = usesSuperblock ? withSuperblock(files, superblock.content, last) : alone
  const found = EPOCH_FILES.map((name) => `${name} is ${files[name]}`).join(' and ')
  const outdated = EPOCH_FILES.filter((name) => files[name] !== epochs[name]).join(' and ')
  // The first start creates the files after the superblock.
  if (usesSuperblock && problem === undefined && outdated !== '' && acceptedEpoch > 0)
    directory.log(
      'warn',
      `${directory.dataDirectory}: ${found}. Restoring ${outdated} from the ${SUPERBLOCK}`,
      'epoch.rewritten',
    )
  return { ...epochs, files, damage: problem && `${found}, ${problem}` }
}

/**
 * True if both files show the same plausible epoch, which the superblock has never promised. Apache ZooKeeper leaves
 * that. The promise then survives damage to either file, even without a record.
 */
export const hasAdoptedLaterEpoch = ({ acceptedEpoch, files }: FoundEpochs, superblock: Superblock): boolean =>
  acceptedEpoch > superblock.acceptedEpoch && EPOCH_FILES.every((name) => files[name] === acceptedEpoch)

interface Checked {
  readonly epochs: Epochs
  readonly problem: string | undefined
}

/** The superblock replaces a file that is lower or unreadable. A higher file is damage. */
const withSuperblock = (files: Files, superblock: Superblock, last: Zxid): Checked => {
  const recorded = { acceptedEpoch: superblock.acceptedEpoch, currentEpoch: superblock.currentEpoch }
  const logged = last.epoch
  const problem = `but the ${SUPERBLOCK} has ${recorded.acceptedEpoch} and ${recorded.currentEpoch}, and the history ends in epoch ${logged}`
  // A server promises an epoch before it logs in it (DISC-4).
  if (recorded.acceptedEpoch < logged || hasRunInEarlierEpoch(files, superblock, last))
    return {
      epochs: withPromise(withoutSuperblock(files, logged).epochs, recorded.acceptedEpoch, epochLimits.catchUp),
      problem,
    }
  if (EPOCH_FILES.every((name) => numberOr(files[name], 0) <= recorded[name]))
    return { epochs: recorded, problem: undefined }
  // A server promises an epoch before it adopts it, so either file shows a promise.
  const promises = EPOCH_FILES.map(
    (name) => withPromise(recorded, numberOr(files[name], 0), epochLimits.step).acceptedEpoch,
  )
  return { epochs: { ...recorded, acceptedEpoch: promises.reduce((one, other) => Math.max(one, other)) }, problem }
}

/**
 * True if the history has grown in an epoch before the adopted one, which it then must not claim. Apache ZooKeeper can
 * cause that if it starts from lagging files. A later leader's DIFF can too, but the files catch up before it arrives.
 */
const hasRunInEarlierEpoch = (files: Files, superblock: Superblock, last: Zxid): boolean =>
  EPOCH_FILES.every((name) => numberOr(files[name], Infinity) < superblock[name]) &&
  last.epoch < superblock.currentEpoch &&
  isAfter(last, superblock.adopted ?? last)

/** Raises `acceptedEpoch` to a promise, unless it exceeds `maxRise`, so that every leader would refuse it (EDGE-2). */
export const withPromise = ({ acceptedEpoch, currentEpoch }: Epochs, promised: Epoch, maxRise: number): Epochs => ({
  acceptedEpoch: promised > acceptedEpoch + maxRise ? acceptedEpoch : Math.max(acceptedEpoch, promised),
  currentEpoch,
})

/** Derives missing files from the last zxid, because a standalone ZooKeeper server writes none. */
const withoutSuperblock = (files: Files, logged: Epoch): Checked => {
  const found = {
    acceptedEpoch: numberOr(files.acceptedEpoch, logged),
    currentEpoch: numberOr(files.currentEpoch, logged),
  }
  if (Math.max(found.acceptedEpoch, found.currentEpoch) > logged + epochLimits.catchUp)
    return {
      epochs: { acceptedEpoch: logged, currentEpoch: logged },
      problem: `but the history ends in epoch ${logged}`,
    }
  const isLost = files.acceptedEpoch === 'missing' && numberOr(files.currentEpoch, 0) > 0
  const problem =
    isLost || EPOCH_FILES.some((name) => files[name] === 'invalid')
      ? 'and no valid copy exists'
      : // A crash within SYNC-2 also leaves currentEpoch behind the log, but only the superblock can confirm that.
        contradictionOf(found, logged)
  if (problem === undefined) return { epochs: found, problem }
  return {
    epochs: { acceptedEpoch: Math.max(found.acceptedEpoch, found.currentEpoch, logged), currentEpoch: logged },
    problem,
  }
}

const contradictionOf = ({ acceptedEpoch, currentEpoch }: Epochs, logged: Epoch): string | undefined => {
  if (acceptedEpoch < currentEpoch) return 'but a server promises an epoch before it adopts it'
  return currentEpoch < logged ? `but the history reaches epoch ${logged}` : undefined
}

const numberOr = (stored: Stored, otherwise: Epoch): Epoch => (typeof stored === 'number' ? stored : otherwise)

/** An epoch file is read up to this length. */
const EPOCH_BYTES = 64

const readEpoch = async (directory: DataDirectory, name: keyof Epochs): Promise<Stored> => {
  const content = await recoverFile(directory, name)
  if (content === undefined) return 'missing'
  const epoch = decodeEpoch(content.subarray(0, EPOCH_BYTES))
  return isRight(epoch) ? epoch.right : 'invalid'
}
