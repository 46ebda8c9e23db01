/** Checks that a read after a sync observes every write acknowledged before the sync was invoked (READ-2). */
import type { Epoch } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { showSessionId } from '../../../src/service/session.js'
import type { CompletedCall, History, Sync } from '../history/history.js'
import { isCompleted } from '../history/history.js'
import { firstIndex } from '../lists.js'
import type { PlacedWrite } from '../history/positions.js'
import { writesInOrder } from '../history/positions.js'
import type { Verdict } from '../verdict.js'
import { all, consistent, violated } from '../verdict.js'

/** Checks each sync and the request that follows it. Takes O(n log n) time. */
export const checkSyncs = (history: History): Verdict => {
  const { syncs = [] } = history
  return syncs.length === 0 ? consistent : all([checkSyncZxids(history, syncs), checkReadsAfterSync(history, syncs)])
}

type CompletedWrite = PlacedWrite & { readonly call: CompletedCall }

const isConfirmed = (write: PlacedWrite): write is CompletedWrite => isCompleted(write.call)

/**
 * Checks that a sync covers every write that returned before the sync was invoked. This applies only to writes in the
 * sync's own epoch. A sync may miss writes of later epochs, because other servers' deposed leaders respond.
 */
const checkSyncZxids = (history: History, syncs: readonly Sync[]): Verdict => {
  const writes = writesInOrder(history)
    .filter(isConfirmed)
    .sort((first, second) => first.call.outcome.returned - second.call.outcome.returned)
  /** For each epoch, the highest-zxid write among those that returned before the current sync was invoked. */
  const latest = new Map<Epoch, CompletedWrite>()
  let next = 0
  for (const sync of syncs.toSorted((first, second) => first.invoked - second.invoked)) {
    for (let write = writes[next]; write !== undefined; write = writes[next]) {
      if (write.call.outcome.returned >= sync.invoked) break
      const { epoch } = write.zxid
      const before = latest.get(epoch)
      if (before === undefined || Zxids.isAfter(write.zxid, before.zxid)) latest.set(epoch, write)
      next += 1
    }
    const last = latest.get(sync.zxid.epoch)
    if (last !== undefined && Zxids.isAfter(last.zxid, sync.zxid))
      return violated(
        'READ-2',
        `${showSync(sync)} misses the previously acknowledged write ${Zxids.show(last.zxid)}`,
        last.call,
      )
  }
  return consistent
}

/** Checks that the first response after a sync, in the same session, has a zxid at least as high as the sync's. */
const checkReadsAfterSync = ({ calls }: History, syncs: readonly Sync[]): Verdict => {
  const answered = Map.groupBy(
    calls.filter(isCompleted).sort((first, second) => first.xid - second.xid),
    ({ session }) => session,
  )
  for (const sync of syncs) {
    const own = answered.get(sync.session) ?? []
    const following = own[firstIndex(own, ({ xid }) => xid > sync.xid)]
    if (following !== undefined && Zxids.isBefore(following.outcome.zxid, sync.zxid))
      return violated(
        'READ-2',
        `a request after ${showSync(sync)} observed an older state than the sync did`,
        following,
      )
  }
  return consistent
}

/** Formats the session, request and zxid of a sync. */
export const showSync = ({ session, xid, zxid }: Sync): string =>
  `sync #${xid} of session ${showSessionId(session)} at ${Zxids.show(zxid)}`
