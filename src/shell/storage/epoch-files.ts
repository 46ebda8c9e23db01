/**
 * The two epochs on disk (RECV-1…5).
 *
 * ZooKeeper's files hold one decimal number each, so a flipped bit can leave another valid epoch. This implementation
 * therefore writes both numbers to a checked copy first, which ZooKeeper ignores.
 */
import { isRight } from 'fp-ts/lib/Either.js'
import type { Epoch } from '../../core/zxid.js'
import { epochLimits } from '../../server/claims.js'
import { decodeEpoch, encodeEpoch } from '../../wire/number-file.js'
import type { Directories } from './cleaning.js'
import { replaceFile } from './file-system.js'
import { ACCEPTED_EPOCH, CURRENT_EPOCH, EPOCHS_COPY } from './names.js'
import { type DataDirectory, readChecked, recoverFile, UNREADABLE, writeChecked } from './state-files.js'

/** Each key is also the name of ZooKeeper's file. */
export interface Epochs {
  readonly acceptedEpoch: Epoch
  readonly currentEpoch: Epoch
}

const NAMES = [ACCEPTED_EPOCH, CURRENT_EPOCH] as const

/** Durably stores one changed epoch. The copy changes only once nothing but a rename is left to do. */
export const writeEpoch = (directory: DataDirectory, epochs: Epochs, name: keyof Epochs): Promise<void> =>
  replaceFile(directory.fileSystem, directory.dataDirectory, name, encodeEpoch(epochs[name]), {
    beforeRename: () => writeChecked(directory, EPOCHS_COPY, `${epochs.acceptedEpoch} ${epochs.currentEpoch}`),
  })

/** Durably replaces both of ZooKeeper's files and the copy. */
export const writeEpochs = async (directory: DataDirectory, epochs: Epochs): Promise<void> => {
  for (const name of NAMES) await writeEpoch(directory, epochs, name)
}

/** The epochs that the other files prove. */
export interface EpochEvidence {
  /** The epoch of the last zxid. The server promised it before it logged that zxid (DISC-4). */
  readonly logged: Epoch
  /** The epoch of `committedZxid`. The server adopted it before it learned of that commit (SYNC-2). */
  readonly committed: Epoch
}

export interface RecoveredEpochs {
  readonly epochs: Epochs
  /** ZooKeeper's files that do not hold these epochs. */
  readonly outdated: readonly (keyof Epochs)[]
  /** The files that hold no epoch at all. */
  readonly invalid: readonly string[]
  /** True if the copy shows that this implementation was the last to use the directory. */
  readonly isOwn: boolean
  /** The content of the acceptedEpoch file, or 0 if it has none. */
  readonly foundAccepted: Epoch
  /** Describes a contradiction that no crash explains. The epochs are then only lower bounds. */
  readonly damage: string | undefined
}

/** The content of an epoch file. */
type Stored = Epoch | 'missing' | 'invalid'
type Files = Readonly<Record<keyof Epochs, Stored>>

/** Reads the epochs, and checks them against each other, their copy and the evidence (RECV-15). Changes no file. */
export const recoverEpochs = async (directory: Directories, evidence: EpochEvidence): Promise<RecoveredEpochs> => {
  const files = {
    acceptedEpoch: await readEpoch(directory, ACCEPTED_EPOCH),
    currentEpoch: await readEpoch(directory, CURRENT_EPOCH),
  }
  const stored = await readCopy(directory)
  // The copy is outdated if Apache ZooKeeper has used the directory since.
  const copy = typeof stored === 'object' && contradictionOf(stored, evidence) === undefined ? stored : undefined
  const { epochs, problem } = copy === undefined ? withoutCopy(files, evidence) : withCopy(files, copy, evidence)
  const isOwn = copy !== undefined && problem === undefined
  const found = NAMES.map((name) => `${name} is ${files[name]}`).join(' and ')
  const outdated = NAMES.filter((name) => files[name] !== epochs[name])
  const summary = `${directory.dataDirectory}: ${found}`
  if (isOwn && outdated.length > 0)
    directory.log(
      'warn',
      `${summary}. Restoring ${outdated.join(' and ')} from the file ${EPOCHS_COPY}`,
      'epoch.rewritten',
    )
  return {
    epochs,
    outdated,
    invalid: [...NAMES.filter((name) => files[name] === 'invalid'), ...(stored === 'invalid' ? [EPOCHS_COPY] : [])],
    isOwn,
    foundAccepted: numberOr(files.acceptedEpoch, 0),
    damage: problem && `${summary}, ${problem}`,
  }
}

interface Checked {
  readonly epochs: Epochs
  readonly problem: string | undefined
}

/** The copy replaces a file that is lower or unreadable. A higher file is damaged, or comes from Apache ZooKeeper. */
const withCopy = (files: Files, copy: Epochs, evidence: EpochEvidence): Checked => {
  const problem = `but the file ${EPOCHS_COPY} has ${copy.acceptedEpoch} and ${copy.currentEpoch}`
  // A crash leaves at most one file behind the copy. Two such files outvote it.
  if (NAMES.every((name) => numberOr(files[name], Infinity) < copy[name]))
    return { ...withoutCopy(files, evidence), problem }
  if (NAMES.every((name) => numberOr(files[name], 0) <= copy[name])) return { epochs: copy, problem: undefined }
  // A higher promise is safe to keep, unless it is so high that every leader would refuse this server (EDGE-2).
  const promised = Math.max(copy.acceptedEpoch, numberOr(files.acceptedEpoch, 0))
  return {
    epochs: promised > copy.acceptedEpoch + epochLimits.step ? copy : { ...copy, acceptedEpoch: promised },
    problem,
  }
}

/** Derives missing files from the last zxid, because a standalone ZooKeeper server and `zab restore` write none. */
const withoutCopy = (files: Files, evidence: EpochEvidence): Checked => {
  const { logged } = evidence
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
    isLost || NAMES.some((name) => files[name] === 'invalid')
      ? 'and no valid copy exists'
      : // A crash within SYNC-2 also leaves currentEpoch behind the log, but only the copy can confirm that.
        contradictionOf(found, { logged, committed: Math.max(logged, evidence.committed) })
  if (problem === undefined) return { epochs: found, problem }
  return { epochs: { acceptedEpoch: Math.max(found.acceptedEpoch, logged), currentEpoch: logged }, problem }
}

const contradictionOf = ({ acceptedEpoch, currentEpoch }: Epochs, evidence: EpochEvidence): string | undefined => {
  if (acceptedEpoch < currentEpoch) return 'but a server promises an epoch before it adopts it'
  return acceptedEpoch < evidence.logged || currentEpoch < evidence.committed
    ? `but the history reaches epoch ${Math.max(evidence.logged, evidence.committed)}`
    : undefined
}

const numberOr = (stored: Stored, otherwise: Epoch): Epoch => (typeof stored === 'number' ? stored : otherwise)

/** An epoch file is read up to this length. */
const EPOCH_BYTES = 64

const readEpoch = async (directory: DataDirectory, name: keyof Epochs): Promise<Stored> => {
  const content = await recoverFile(directory, name)
  if (content === undefined) return 'missing'
  const epoch = content === UNREADABLE ? undefined : decodeEpoch(content.subarray(0, EPOCH_BYTES))
  return epoch !== undefined && isRight(epoch) ? epoch.right : 'invalid'
}

const readCopy = async (directory: DataDirectory): Promise<Epochs | 'missing' | 'invalid'> => {
  const content = await recoverFile(directory, EPOCHS_COPY)
  if (content === undefined) return 'missing'
  const numbers = /^(\d{1,10}) (\d{1,10})$/.exec(readChecked(content) ?? '')
  return numbers === null ? 'invalid' : { acceptedEpoch: Number(numbers[1]), currentEpoch: Number(numbers[2]) }
}
