/**
 * One server's disk and write queue, and the observations that its writes produce (observation.ts).
 *
 * A server's abstract log consists of the entries on its disk, plus the appends at the front of its write queue. An
 * append that is queued behind another kind of write joins the log only after that write completes.
 *
 * An *observation* is a fact about a server that the refinement check compares with the specification. The *abstract
 * log* is the server's log in that specification.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Durable, DurableState } from '../../src/core/effect.js'
import * as Sequences from '../../src/core/sequence.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Observation } from './observation.js'
import type { Context } from './observe.js'

/** An unsynced write, with the epoch and the leader under which it was issued. */
export interface PendingWrite<T> extends Context {
  readonly durable: Durable<T>
}

export interface Storage<T> {
  readonly disk: DurableState<T>
  /** The unsynced writes, oldest first. */
  readonly writes: readonly PendingWrite<T>[]
}

export interface StorageStep<T> extends Storage<T> {
  readonly observations: readonly Observation[]
}

export const emptyDisk: DurableState<never> = {
  acceptedEpoch: 0,
  currentEpoch: 0,
  base: Zxids.ZERO,
  entries: Sequences.empty(),
}

/** Returns the disk contents after one write becomes durable. Equal contents get an equal memory layout. */
export const applyWrite = <T>(disk: DurableState<T>, durable: Durable<T>): DurableState<T> => {
  switch (durable.kind) {
    case 'AcceptedEpoch':
      return { ...disk, acceptedEpoch: durable.epoch }
    case 'CurrentEpoch':
      return { ...disk, currentEpoch: durable.epoch, loss: undefined }
    case 'Append':
      return { ...disk, entries: Sequences.fromArray([...Sequences.toArray(disk.entries), ...durable.entries]) }
    case 'Truncate': {
      const kept = Sequences.toArray(disk.entries).filter(({ zxid }) => !Zxids.isAfter(zxid, durable.zxid))
      // `base` is the zxid of the snapshot. A truncation below it moves it back.
      const base = Zxids.isAfter(disk.base, durable.zxid) ? durable.zxid : disk.base
      return { ...disk, base, entries: Sequences.fromArray(kept) }
    }
    case 'Snapshot':
      return { ...disk, base: durable.zxid, entries: Sequences.fromArray(durable.entries) }
  }
}

/** Returns the zxid of the snapshot, followed by the zxids of the entries. */
export const logOf = ({ base, entries }: Pick<DurableState<unknown>, 'base' | 'entries'>): readonly Zxid[] => [
  base,
  ...Sequences.toArray(entries).map(({ zxid }) => zxid),
]

/** Returns the last zxid on the disk. */
export const lastZxidOn = ({ base, entries }: DurableState<unknown>): Zxid => Sequences.last(entries)?.zxid ?? base

/** Returns the end of the log before the queued write at `index`. Only appends may precede that write. */
const lastZxidBefore = ({ disk, writes }: Storage<unknown>, index: number): Zxid => {
  const previous = writes[index - 1]?.durable
  if (previous?.kind !== 'Append') return lastZxidOn(disk)
  return previous.entries.at(-1)?.zxid ?? lastZxidBefore({ disk, writes }, index - 1)
}

/** Counts the writes before the first one that holds back later appends: [Append, Truncate, Append] gives 1. */
const visibleCount = (writes: readonly PendingWrite<unknown>[]): number => {
  const blocked = writes.findIndex(({ durable: { kind } }) => kind !== 'Append')
  return blocked < 0 ? writes.length : blocked
}

/** Adds a write to the queue. */
export const issueWrite = <T>({ disk, writes }: Storage<T>, write: PendingWrite<T>): StorageStep<T> => {
  const next = { disk, writes: [...writes, write] }
  return { ...next, observations: observeAppends(next, writes.length) }
}

/** Completes the oldest write. If a crash interrupts an append, `write` has only the entries that survive. */
export const completeWrite = <T>(server: ServerId, storage: Storage<T>, write: PendingWrite<T>): StorageStep<T> => {
  const next = { disk: applyWrite(storage.disk, write.durable), writes: storage.writes.slice(1) }
  // If this write held back the appends behind it, they join the log now.
  const released = visibleCount(storage.writes) === 0 ? observeAppends(next, 0) : []
  return { ...next, observations: [...observeDurable(server, write, next.disk), ...released] }
}

/**
 * Stops the oldest write, a truncation, when the log ends at `zxid`. A crash follows, so later writes are lost. Returns
 * undefined unless that write would have removed `zxid` too.
 */
export const truncateHalfway = <T>({ disk, writes }: Storage<T>, zxid: Zxid): StorageStep<T> | undefined => {
  const [write] = writes
  if (write?.durable.kind !== 'Truncate' || !Zxids.isAfter(zxid, write.durable.zxid)) return undefined
  const truncated = applyWrite(disk, { kind: 'Truncate', zxid })
  const seen: Observation = { kind: 'TruncatedHalfway', epoch: write.epoch, zxid, goal: write.durable.zxid }
  return { disk: truncated, writes: [], observations: [seen, { kind: 'HasLog', log: logOf(truncated) }] }
}

/** Returns the observations for the appends that have joined the log, starting at index `from` of the queue. */
const observeAppends = ({ disk, writes }: Storage<unknown>, from: number): readonly Observation[] =>
  writes.slice(from, visibleCount(writes)).flatMap(({ durable, epoch }, index): readonly Observation[] => {
    const last = durable.kind === 'Append' ? durable.entries.at(-1) : undefined
    if (durable.kind !== 'Append' || last === undefined) return []
    // Check the entries against the proposals, extend the abstract log, then compare it with the real log. Earlier
    // observations have compared the prefix, so the cost does not grow with the log.
    const suffix = [lastZxidBefore({ disk, writes }, from + index), ...durable.entries.map(({ zxid }) => zxid)]
    return [
      { kind: 'HasEntries', entries: durable.entries },
      { kind: 'Logged', epoch, zxid: last.zxid },
      { kind: 'HasLog', log: suffix },
    ]
  })

/** Returns the observations for a completed write. `disk` already contains the write. */
const observeDurable = (
  server: ServerId,
  { durable, epoch, leader }: PendingWrite<unknown>,
  disk: DurableState<unknown>,
): readonly Observation[] => {
  switch (durable.kind) {
    // A server can become leader, choose an epoch and step down in one step (DISC-2). The write then has no leader.
    case 'AcceptedEpoch':
      return [{ kind: 'Promised', epoch: durable.epoch, leader: leader === 0 ? server : leader }]
    case 'CurrentEpoch':
      return [{ kind: 'Adopted', epoch: durable.epoch }]
    case 'Append':
      return [{ kind: 'Flushed', zxid: lastZxidOn(disk) }]
    case 'Truncate':
      return [
        { kind: 'Truncated', epoch, zxid: durable.zxid },
        { kind: 'HasLog', log: logOf(disk) },
      ]
    case 'Snapshot':
      return [
        { kind: 'HasEntries', entries: durable.entries },
        { kind: 'Replaced', epoch, zxid: lastZxidOn(disk) },
        { kind: 'HasLog', log: logOf(disk) },
        { kind: 'Flushed', zxid: lastZxidOn(disk) },
      ]
  }
}

/** Returns the observations for a server that starts from the disk (RECV-10). */
export const observeRecovery = (disk: DurableState<unknown>): readonly Observation[] => [
  { kind: 'HasLog', log: logOf(disk) },
  { kind: 'HasEpochs', acceptedEpoch: disk.acceptedEpoch, currentEpoch: disk.currentEpoch },
  // The state machine restarts from the snapshot, so it has applied no log entries yet.
  { kind: 'Restored', zxid: disk.base },
]
