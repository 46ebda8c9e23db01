/** Bounds the data that servers send, keep and write in order to catch up. SYNC-4, SYNC-5, SM-2. */
import type { ServerId } from '../../../src/core/configuration.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ServerConfig } from '../../../src/server/config.js'
import { serverLimits } from '../../../src/server/limits.js'
import type { Server } from '../../../src/server/state.js'
import { firstIndex } from '../../../model/consistency/lists.js'
import type { ObservedStep } from './activity.js'
import type { Context } from './context.js'
import { pluralize } from '../../../src/text/quantities.js'

/** Checks one step against the limits on synchronization traffic, committed window size and snapshot frequency. */
export const checkTransfers = (context: Context, step: ObservedStep, config: ServerConfig): void => {
  for (const effect of step.effects)
    if (effect.kind === 'Send' && effect.packet.type === 'NEWLEADER')
      checkSynchronization(context, step, config, effect.to)
  checkLogSearch(context, step, config)
  if (step.before.peer.history !== step.after.peer.history) checkObservers(context, step)
  // The remaining limits apply only to steps that change the database, apart from loading it at startup.
  if (step.before.database === step.after.database || step.event.kind === 'Started') return
  checkWindow(context, step, config)
  checkSnapshots(context, step, config)
}

/**
 * Checks that a leader sends learner `id` no more than it needs: no avoidable SNAP, no excessive TRUNC, and no proposal
 * that the learner has.
 */
const checkSynchronization = (context: Context, step: ObservedStep, config: ServerConfig, id: ServerId): void => {
  const last = step.own.learners.get(id)?.lastZxid
  if (last === undefined) return
  const reportNeedless = (what: string): void =>
    context.report(
      'SYNC-4',
      `server ${step.own.id} needlessly sends ${what} to server ${id}, whose log ends at ${Zxids.show(last)}`,
    )
  const window = committedWindowOf(step.before)
  // The last zxid of the window that the learner can keep. Without one, only the log on disk can avoid a SNAP.
  const lastShared = window.findLast((zxid) => !Zxids.isAfter(zxid, last))
  const isBehindWindow = lastShared === undefined
  // Even within the window, SNAP is needed if the leader cannot tell where the learner's log diverges from its own.
  const canAvoidSnapshot = isBehindWindow ? canSendLog(context, step, config, last) : canSyncFromWindow(window, last)
  // The end of the learner's log once it has processed the packets so far.
  let learnerEnd = last
  for (const effect of step.effects) {
    if (effect.kind !== 'Send' || effect.to !== id) continue
    const { packet } = effect
    if (packet.type === 'SNAP') {
      if (canAvoidSnapshot) reportNeedless('SNAP')
      learnerEnd = packet.zxid
    } else if (packet.type === 'TRUNC') {
      const removesSharedEntries = Zxids.isBefore(packet.zxid, lastShared ?? Zxids.ZERO)
      if (Zxids.equals(packet.zxid, last) || removesSharedEntries) reportNeedless(`TRUNC ${Zxids.show(packet.zxid)}`)
      learnerEnd = packet.zxid
    } else if (packet.type === 'PROPOSAL') {
      if (!Zxids.isAfter(packet.entry.zxid, learnerEnd)) reportNeedless(`PROPOSAL ${Zxids.show(packet.entry.zxid)}`)
      learnerEnd = packet.entry.zxid
    }
  }
}

/** Checks that a leader reads its log only if it may send it, and only for a learner that is behind its window. */
const checkLogSearch = ({ report }: Context, { own, effects }: ObservedStep, { core }: ServerConfig): void => {
  for (const effect of effects) {
    if (effect.kind !== 'SeekLog') continue
    if (core.limits.snapshotSizeFactor < 0 || !Zxids.isBefore(effect.range.after, effect.range.upTo))
      report('SYNC-4', `server ${own.id} needlessly searches its log for server ${effect.learner}`)
  }
}

/** Returns the zxids of a leader's committed window, starting with the zxid just before its first entry. */
const committedWindowOf = ({ peer, service, database }: Server): readonly Zxid[] => {
  const { base, entries } = peer.history
  const inMemory = [base, ...Sequences.toArray(entries).map(({ zxid }) => zxid)]
  // Before it is established, a leader treats its whole history as committed.
  if (service.kind !== 'Leader') return inMemory
  return inMemory.filter((zxid) => !Zxids.isAfter(zxid, database.lastProcessed))
}

/** Returns whether DIFF or TRUNC can synchronize a learner whose log ends at `last`, within or after the window. */
const canSyncFromWindow = (window: readonly Zxid[], last: Zxid): boolean => {
  if (window.some((zxid) => Zxids.equals(zxid, last))) return true
  // The logs diverge. TRUNC requires a real last transaction (counter ≠ 0) that is after the whole window.
  return last.counter !== 0 && window.every((zxid) => Zxids.isBefore(zxid, last))
}

/** Checks that an established leader sends only committed proposals to observers (OBS-2). */
const checkObservers = ({ report }: Context, { own, after, effects }: ObservedStep): void => {
  for (const effect of effects) {
    if (effect.kind !== 'Send' || effect.packet.type !== 'PROPOSAL' || after.service.kind !== 'Leader') continue
    if (
      own.learners.get(effect.to)?.info?.role === 'observer' &&
      Zxids.isAfter(effect.packet.entry.zxid, after.lastProcessed)
    )
      report('OBS-2', `server ${own.id} sends an uncommitted proposal to observer ${effect.to}`)
  }
}

/**
 * Returns whether the leader could send its on-disk log instead of a snapshot (SYNC-4.4). The learner's log ends at
 * `last`, and the leader's committed window starts after `history.base`. The log on disk must cover that gap.
 */
const canSendLog = (
  { nodeOf }: Context,
  { own, before, event }: ObservedStep,
  { core }: ServerConfig,
  last: Zxid,
): boolean => {
  const { role, history } = before.peer
  // Counter 0 names no log record. Entries after `ownAck` are not on the leader's disk yet.
  if (last.counter === 0 || role.kind !== 'Leading' || Zxids.isAfter(history.base, role.ownAck)) return false
  // Use the server's own search result if this step delivers one. Otherwise search its disk directly.
  const found =
    event.kind === 'LogSought' ? event.found : nodeOf(own.id)?.disk.seek({ after: last, upTo: history.base })
  return (
    found?.isWhole === true &&
    // `share` is the size of the gap as a fraction of a snapshot's size.
    found.share <= core.limits.snapshotSizeFactor &&
    // Each transaction takes two packets in the learner's inbox: PROPOSAL and COMMIT.
    2 * found.transactions <= core.limits.learnerInbox
  )
}

/**
 * Checks the size of the committed window. A window that is too short causes needless snapshot transfers, and one that
 * is too long wastes memory. No simulation reaches the default byte limit.
 */
const checkWindow = (
  { report }: Context,
  { own, before, after }: ObservedStep,
  { core, limits }: ServerConfig,
): void => {
  // `delivered` is the number of committed entries in memory, and `base` is the zxid just before them.
  const { base, delivered } = after.peer.history
  const { committedWindow } = core.limits
  const isTrimmed = after.service.kind !== 'NotServing' && !Zxids.equals(base, before.peer.history.base)
  // A byte limit below the default may legitimately shorten the window.
  const hasDefaultByteLimit = limits.windowBytes >= serverLimits.windowBytes
  const isTooLong = delivered > committedWindow
  if (isTooLong || (delivered < committedWindow && isTrimmed && hasDefaultByteLimit))
    report(
      'SYNC-4',
      `server ${own.id} keeps ${pluralize(delivered, 'committed entry', 'committed entries')} in memory instead of ${committedWindow}`,
    )
}

/** Checks that a snapshot follows `snapCount / 2` to `snapCount` applied transactions (SM-2), and records it. */
const checkSnapshots = (
  { report, checks }: Context,
  { own, after, effects }: ObservedStep,
  { snapCount }: ServerConfig,
): void => {
  // The number of committed transactions up to and including `zxid`.
  const positionOf = (zxid: Zxid): number => firstIndex(checks.committed(), (entry) => Zxids.isAfter(entry.zxid, zxid))
  const countUpTo = (zxid: Zxid): number => positionOf(zxid) - positionOf(own.snapshot)
  const reportCount = (count: number): void =>
    report(
      'SM-2',
      `server ${own.id} applied ${pluralize(count, 'transaction')} between snapshots; snapCount is ${snapCount}`,
    )
  for (const effect of effects) {
    // A snapshot received from the leader restarts the count, and may come at any time.
    if (effect.kind === 'Persist' && effect.durable.kind === 'Snapshot') own.snapshot = effect.durable.zxid
    if (effect.kind !== 'SaveSnapshot') continue
    const count = countUpTo(effect.zxid)
    if (count < Math.floor(snapCount / 2)) reportCount(count)
    own.snapshot = effect.zxid
  }
  // A snapshot follows the step in which it becomes due, so none may be overdue now.
  const unsaved = countUpTo(after.database.lastProcessed)
  if (unsaved > Math.max(1, snapCount)) reportCount(unsaved)
}
