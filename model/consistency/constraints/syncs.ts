/**
 * A read after a sync sees the writes that completed before the sync began. READ-2.
 *
 * A search builds an order of all calls, and asks a *constraint* whether a call may come next. The *prefix* is the
 * order so far: its `calls`, and its position among the known `zxids`. An unrecorded zxid is 0. A server closes its
 * client connections when its epoch ends, so calls that share a connection share an epoch.
 */
import * as Zxids from '../../../src/core/zxid.js'
import { connectionsOf } from '../checkers/fifo.js'
import type { CompletedCall, Call, History, Sync } from '../history/history.js'
import { isWrite } from '../history/history.js'
import { checkable } from '../history/indeterminate.js'
import { hasEffect } from '../history/positions.js'
import { firstIndex } from '../lists.js'
import type { Constraint, Prefix } from '../search/constraint.js'
import { canReach } from '../search/zxid-order.js'

/**
 * The writes that a sync must cover. READ-2 lets a deposed leader of another implementation respond to a sync. Missing
 * a write is therefore a definite violation only if the write and the sync are in the same epoch.
 */
export type SyncScope = 'every epoch' | 'same epoch'

/**
 * Allows the first read after a sync only once the writes that returned before the sync are ordered. Session order
 * extends the guarantee to later reads. `scope` says whether writes of later epochs count too.
 */
export const syncConstraint = (history: History, scope: SyncScope): Constraint => {
  const completed = checkable(history.calls).toSorted((one, other) => one.xid - other.xid)
  const writes = completed.filter(isWrite)
  const writesBySession = [...Map.groupBy(writes, ({ session }) => session).values()]
  const syncedReads = syncsByRead(history, completed)
  const evidence = { connectionAt: connectionsOf(history), firstChanges: firstChangesOf(history, writes) }
  return {
    allows: (call, prefix) => {
      const syncedRead = syncedReads.get(call)
      // Only the first read after a sync is constrained.
      if (syncedRead === undefined) return true
      const { sync } = syncedRead
      /** Returns true if the session has a write that the sync must cover but that is not yet ordered. */
      const hasMissedWrite = (own: readonly CompletedCall[]): boolean => {
        const firstUnordered = own[firstIndex(own, (write) => !prefix.calls.has(write))]
        if (firstUnordered === undefined || firstUnordered.outcome.returned >= sync.invoked) return false
        return scope === 'every epoch' || isInSameEpoch(evidence, firstUnordered, syncedRead, prefix)
      }
      // `canReach` is false while a call with a known zxid that the sync covers is still unordered.
      return canReach(prefix.zxids, sync.zxid) && !writesBySession.some(hasMissedWrite)
    },
  }
}

/** A server closes its client connections when its epoch ends, so a connection is evidence of one epoch. */
interface EpochEvidence {
  readonly connectionAt: ReturnType<typeof connectionsOf>
  readonly firstChanges: ReadonlyMap<Call, Call | undefined>
}

/** Returns true if the history proves that the write is not from a later epoch than the sync. */
const isInSameEpoch = (evidence: EpochEvidence, write: CompletedCall, synced: SyncedRead, prefix: Prefix): boolean => {
  if (hasEpoch(write.outcome.zxid) && write.outcome.zxid.epoch <= synced.sync.zxid.epoch) return true
  // The sync's zxid may predate its epoch, so use the read's epoch if both are known to be the same.
  if (!isReadInEpochOfSync(evidence, synced, prefix)) return false
  const readEpoch = Zxids.max(prefix.zxids.current, synced.read.outcome.zxid).epoch
  if (hasEpoch(write.outcome.zxid) && write.outcome.zxid.epoch <= readEpoch) return true
  // The write's epoch has also begun if the first change on its connection is ordered before the read.
  return prefix.calls.has(evidence.firstChanges.get(write) ?? write)
}

/** Returns false for a missing zxid, and for a plain counter such as an etcd revision or a Raft log index. */
const hasEpoch = ({ epoch }: Zxids.Zxid): boolean => epoch > 0

/** Returns true if the read provably ran in the epoch of its sync: both used the same connection. */
const isReadInEpochOfSync = (
  { connectionAt }: EpochEvidence,
  { sync, read }: SyncedRead,
  { zxids }: Prefix,
): boolean => {
  if (connectionAt !== undefined)
    return connectionAt(read.session, sync.invoked) === connectionAt(read.session, read.outcome.returned)
  // Connections were not recorded. The only other proof is that all known zxids, which are sorted, have one epoch.
  const hasOneEpoch = zxids.entries[0]?.zxid.epoch === zxids.entries.at(-1)?.zxid.epoch
  // If the sync has a zxid, the caller uses the epoch of that zxid instead.
  return hasOneEpoch && Zxids.equals(sync.zxid, Zxids.ZERO)
}

interface SyncedRead {
  readonly sync: Sync
  readonly read: CompletedCall
}

/** Maps the first read after each sync to that sync. `completed` must be in xid order. */
const syncsByRead = ({ syncs = [] }: History, completed: readonly CompletedCall[]): ReadonlyMap<Call, SyncedRead> => {
  const reads = Map.groupBy(
    completed.filter((call) => !isWrite(call)),
    ({ session }) => session,
  )
  const byRead = new Map<Call, SyncedRead>()
  for (const sync of syncs.toSorted((one, other) => one.xid - other.xid)) {
    const own = reads.get(sync.session) ?? []
    const read = own[firstIndex(own, ({ xid }) => xid > sync.xid)]
    if (read !== undefined) byRead.set(read, { sync, read })
  }
  return byRead
}

/** Maps each write to the first state-changing write on the same connection. Empty if connections were not recorded. */
const firstChangesOf = (history: History, writes: readonly CompletedCall[]): ReadonlyMap<Call, Call | undefined> => {
  const connection = connectionsOf(history)
  if (connection === undefined) return new Map()
  const groups = Map.groupBy(writes, ({ session, outcome }) => `${session} ${connection(session, outcome.returned)}`)
  return new Map(
    [...groups.values()].flatMap((own) => {
      const first = own.find(isChange)
      return own.map((write) => [write, first] as const)
    }),
  )
}

/** Returns whether the write may have changed the tree. A rejected write or a multi of checks does not. */
const isChange = (call: Call): boolean =>
  hasEffect(call) && (call.operation.op !== 'multi' || call.operation.operations.some(({ op }) => op !== 'check'))
