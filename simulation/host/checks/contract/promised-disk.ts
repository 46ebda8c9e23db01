/** What one server's storage has promised, and the disks that a crash may thus leave (HOST-1, HOST-3, HOST-8). */
import type { Durable, DurableState, Loss, Token } from '../../../../src/core/effect.js'
import * as Sequences from '../../../../src/core/sequence.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { Database } from '../../../../src/service/database.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import type { Log, Logs } from './logs.js'
import { describeStateDifferences, isPrefix, isStateOf, upTo } from './logs.js'

type Write = Durable<Transaction>

/** The content of a disk, as in the theorem. */
export interface Disk {
  readonly acceptedEpoch: number
  readonly currentEpoch: number
  readonly log: Log
  readonly loss: Loss | undefined
  /** True if the server is new or wiped, and has neither adopted an epoch nor found damage since. */
  readonly isWiped: boolean
}

/** The value is immutable, so a check can finish after the server has moved on. */
export interface PromisedDisk {
  /** The disk after the writes that storage has reported as durable. */
  readonly durable: Disk
  /** The other writes, oldest first, each with the disk after it. */
  readonly unsynced: readonly { readonly token: Token; readonly write: Write; readonly disk: Disk }[]
}

/** The state with which a server starts. */
export interface Recovered {
  readonly durable: DurableState<Transaction>
  readonly database: Database
}

/** Returns the zxid of the state machine with which a server starts. */
export const lastApplied = ({ base, delivered = 0, entries }: DurableState<Transaction>): Zxids.Zxid =>
  Sequences.at(entries, delivered - 1)?.zxid ?? base

/** Returns the disk of a new server. It cannot know that it has lost nothing. */
export const newDisk = ({ empty }: Logs): PromisedDisk => ({
  durable: { acceptedEpoch: 0, currentEpoch: 0, log: empty, loss: { kind: 'Empty' }, isWiped: true },
  unsynced: [],
})

/** Returns the disk as it will be once all writes are durable. */
export const latest = ({ durable, unsynced }: PromisedDisk): Disk => unsynced.at(-1)?.disk ?? durable

/** Returns the disk after a write, or undefined if the write contradicts another log. */
export const afterWrite = (logs: Logs, disk: Disk, write: Write): Disk | undefined => {
  const withLog = (log: Log | undefined): Disk | undefined => log && { ...disk, log }
  switch (write.kind) {
    case 'AcceptedEpoch':
      return { ...disk, acceptedEpoch: write.epoch }
    case 'CurrentEpoch':
      return { ...disk, currentEpoch: write.epoch, loss: undefined, isWiped: false }
    case 'Append':
      return withLog(logs.extendAll(disk.log, write.entries))
    case 'Truncate':
      return withLog(upTo(disk.log, write.zxid))
    case 'Snapshot':
      return withLog(logs.extendAll(logs.endingAt(write.zxid), write.entries))
  }
}

/** Returns the disk that recovery has found, or undefined if no server has written such a log. */
export const diskOf = (logs: Logs, { durable }: Recovered): Disk | undefined => {
  const { acceptedEpoch, currentEpoch, base, entries, loss } = durable
  const all = Sequences.toArray(entries)
  const log = logs.endingAt(all.at(-1)?.zxid ?? base) && logs.extendAll(logs.endingAt(base), all)
  // A damaged server starts without a history, so a loss with a history shows an interrupted join.
  const isWiped = loss !== undefined && currentEpoch === 0 && (loss.kind === 'Empty' || log !== logs.empty)
  return log && { acceptedEpoch, currentEpoch, log, loss, isWiped }
}

/** Returns whether a prefix of the unsynced writes leads to the disk. The last one may be partial. */
const canRemain = ({ durable, unsynced }: PromisedDisk, found: Disk): boolean =>
  isSameDisk(durable, found) ||
  unsynced.some(({ write, disk }, index) => {
    const before = unsynced[index - 1]?.disk ?? durable
    if (isSameDisk(disk, found)) return true
    return isSameDisk({ ...before, log: found.log }, found) && isPartOf(write, before.log, disk.log, found.log)
  })

/** Returns whether an interrupted append or truncation can leave the log `found`. It leaves no gap. */
const isPartOf = ({ kind }: Write, before: Log, after: Log, found: Log): boolean =>
  (kind === 'Append' && isPrefix(before, found) && isPrefix(found, after)) ||
  (kind === 'Truncate' && isPrefix(after, found) && isPrefix(found, before))

export const isEmpty = ({ log }: Disk): boolean => log.last === undefined

/** Compares two disks, but lets a damaged server start without a history until it has adopted an epoch (RECV-15). */
const isSameDisk = (promised: Disk, found: Disk): boolean =>
  promised.acceptedEpoch === found.acceptedEpoch &&
  promised.currentEpoch === found.currentEpoch &&
  (promised.log === found.log || (promised.loss?.kind === 'Unknown' && isEmpty(found))) &&
  coversLoss(promised, found)

/** Returns whether recovery reports the promised loss. `Empty` must become `Unknown` once there is a history. */
const coversLoss = ({ loss }: Disk, found: Disk): boolean =>
  found.loss?.kind === (loss?.kind === 'Empty' && !isEmpty(found) ? 'Unknown' : loss?.kind)

/**
 * What has happened to the files apart from a crash. After any harm, recovery may admit a loss. A `Flaw` spares the
 * superblock, and `Damage` may not. `Imported` files have no superblock.
 */
export type Harm = 'None' | 'Flaw' | 'Damage' | 'Imported'

/** Returns whether recovery admits a loss, and keeps the promise of its superblock. */
const admitsFlaw = (promised: PromisedDisk, found: Disk): boolean =>
  found.loss !== undefined && found.acceptedEpoch >= promised.durable.acceptedEpoch

/** Describes how the recovered state breaks HOST-8, or returns undefined. */
export const findMisreportedLoss = (
  logs: Logs,
  promised: PromisedDisk,
  recovered: Recovered,
  harm: Harm,
): string | undefined => {
  const found = diskOf(logs, recovered)
  if (found === undefined || harm === 'Imported') return undefined
  const { acceptedEpoch, currentEpoch, log, loss } = found
  if (loss === undefined) return latest(promised).loss && 'no loss, although it has adopted no epoch since it lost data'
  if (currentEpoch < 0 || Math.max(currentEpoch, log.zxid.epoch) > acceptedEpoch)
    return `a loss, but with acceptedEpoch ${acceptedEpoch}, currentEpoch ${currentEpoch} and zxid ${Zxids.show(log.zxid)}`
  if (![promised.durable, ...promised.unsynced.map(({ disk }) => disk)].some((old) => isPrefix(log, old.log)))
    return `a loss, but with a history up to ${Zxids.show(log.zxid)} that it has not stored`
  if (loss.kind === 'Empty' && loss.firstStart === 'Quorum' && !promised.durable.isWiped)
    return 'a declaration, although it has adopted an epoch since the operator made it'
  const mayBeWiped = promised.durable.isWiped || harm === 'Damage'
  return loss.kind === 'Empty' && !mayBeWiped ? 'the loss Empty, although its disk was not wiped' : undefined
}

/** Describes how the recovered state breaks HOST-1 or HOST-3, or returns undefined. */
export const findBrokenPromise = (
  logs: Logs,
  promised: PromisedDisk,
  recovered: Recovered,
  harm: Harm,
): string | undefined => {
  const found = diskOf(logs, recovered)
  if (found === undefined) return 'a log that no server has written'
  const applied = upTo(found.log, lastApplied(recovered.durable))
  const label = Zxids.show(applied.zxid)
  if (!logs.isDelivered(applied)) return `a state machine at ${label}, which no server has delivered`
  if (!isStateOf(recovered.database, applied)) {
    const differences = describeStateDifferences(recovered.database, applied)
    return `a state machine that is not the result of the log up to ${label}: ${differences}`
  }
  if (harm === 'Imported' && !isEmpty(found) && found.acceptedEpoch < promised.durable.acceptedEpoch)
    return `acceptedEpoch ${found.acceptedEpoch}, which is below its promise`
  if (harm === 'Imported') return found.loss && 'a loss, although it has imported intact files'
  if (found.loss !== undefined && harm === 'Damage') return undefined
  if (harm === 'Flaw' && admitsFlaw(promised, found)) return undefined
  if (canRemain(promised, found)) return undefined
  const [reported, actual] = [fieldsOf(promised.durable), fieldsOf(found)]
  const differences = reported.flatMap((field, index) => (field === actual[index] ? [] : [index]))
  const show = (disk: Disk): string => differences.map((index) => fieldsOf(disk)[index]).join(' and ')
  const pending = promised.unsynced.length === 0 ? '' : `. Its pending writes lead to ${show(latest(promised))}`
  return `${show(found)}, although storage has reported ${show(promised.durable)}${pending}`
}

const fieldsOf = ({ acceptedEpoch, currentEpoch, log, loss }: Disk): readonly string[] => [
  `acceptedEpoch ${acceptedEpoch}`,
  `currentEpoch ${currentEpoch}`,
  `the last zxid ${Zxids.show(log.zxid)}`,
  loss === undefined ? 'no loss' : `the loss ${loss.kind}`,
]
