/**
 * Chooses how to synchronize a learner: DIFF, TRUNC or SNAP (SYNC-4, SYNC-5, SYNC-6).
 *
 * The choice depends on the leader's history, its commit point and the learner's last zxid.
 */
import { type CoreConfig, defaultLimits } from '../config.js'
import type { History } from '../history.js'
import { between, committedZxid } from '../history.js'
import type { FoundLog, LogExtent, LogRange } from '../log-range.js'
import type { Entry } from '../message.js'
import type { Rules } from '../rules.js'
import type { Epoch, Zxid } from '../zxid.js'
import { max } from '../zxid.js'
import type { Leader } from './learners.js'

/** The first message of a sync batch. */
export type SyncMode = { readonly type: 'DIFF' | 'TRUNC' | 'SNAP'; readonly zxid: Zxid }

/** The committed part of a sync batch. */
export interface SyncChoice<T> {
  readonly mode: SyncMode
  /** The committed entries to send first, from the on-disk log. */
  readonly fromDisk?: LogRange
  /** The committed entries to send from memory, each followed by its COMMIT (SYNC-5). */
  readonly entries: readonly Entry<T>[]
}

/** The leader state that determines the sync mode. */
export interface SyncSource<T> {
  readonly history: History<T>
  /** The last committed zxid. For a prospective leader, this is the end of the initial history. */
  readonly end: Zxid
  /** The last delivered zxid, at which a snapshot would be taken. `end` is never before it. */
  readonly applied: Zxid
  /** The highest zxid that is durable on the leader's disk. */
  readonly durable: Zxid
  /** The leader's previous currentEpoch and its new epoch. The leader is known to have the initial history of both. */
  readonly lineage: readonly Epoch[]
  /** The part of the on-disk log between the learner's last zxid and the committed window. */
  readonly log: FoundLog
  /** The maximum amount of on-disk log to send. */
  readonly logLimit: LogExtent
}

/** Collects the state from which the leader synchronizes a learner. `log` is the result of a log search, if any. */
export const syncSourceOf = <T>(
  config: CoreConfig,
  { history, role }: Leader<T>,
  epoch: Epoch,
  log: FoundLog,
): SyncSource<T> => ({
  history,
  end: max(role.committedFloor, committedZxid(history)),
  applied: committedZxid(history),
  durable: role.ownAck,
  lineage: [role.summary.currentEpoch, epoch],
  log,
  logLimit: logLimitOf(config),
})

/**
 * Returns the maximum amount of on-disk log to send. It leaves a quarter of the learner's buffer for new proposals. That
 * buffer may have the default size even if this server's is larger.
 */
export const logLimitOf = ({ limits: { learnerInbox, snapshotSizeFactor } }: CoreConfig): LogExtent => ({
  transactions: Math.floor((Math.min(learnerInbox, defaultLimits.learnerInbox) * 3) / 4),
  share: snapshotSizeFactor,
})

/**
 * Chooses for a learner whose last zxid is `learner`. The first matching case of SYNC-4 applies.
 *
 * `end` is the leader's commit point. The committed window is the part of its history in memory, after `history.base`.
 * Each premise is a named comparison. For example, `reaches` holds if the learner is not behind that window.
 */
export const chooseSync = <T>({ premises }: Rules, source: SyncSource<T>, learner: Zxid): SyncChoice<T> => {
  const { history, end } = source
  const diff: SyncChoice<T> = { mode: { type: 'DIFF', zxid: end }, entries: between(history, learner, end) }
  const snapshot: SyncChoice<T> = {
    mode: { type: 'SNAP', zxid: source.applied },
    entries: between(history, source.applied, end),
  }
  // SYNC-4.1: the learner is up to date.
  if (premises['SYNC-4.equal'](learner, end)) return { mode: { type: 'DIFF', zxid: end }, entries: [] }
  // SYNC-4.2, SYNC-6: ⟨e, 0⟩ has no log record to look up. DIFF is safe only if the leader has the initial history of
  // epoch e.
  if (premises['SYNC-6.newLeaderZxid'](learner))
    return premises['SYNC-4.reaches'](learner, history.base) &&
      !premises['SYNC-4.ahead'](learner, end) &&
      (premises['SYNC-4.member'](history, learner) ||
        premises['SYNC-6.lineage'](history, source.lineage, learner.epoch))
      ? diff
      : snapshot
  // SYNC-4.3: the learner has an uncommitted suffix. Truncating to `end` is possible because the learner has that zxid:
  // its suffix came from an established leader, whose history included all earlier commits.
  if (premises['SYNC-4.ahead'](learner, end)) return { mode: { type: 'TRUNC', zxid: end }, entries: [] }
  // SYNC-4.4: the learner is behind the committed window, so a DIFF needs the on-disk log.
  if (!premises['SYNC-4.reaches'](learner, history.base))
    return premises['SYNC-4.joined'](source.log, history.base, source.durable) &&
      premises['SYNC-4.small'](source.log, source.logLimit)
      ? { ...diff, fromDisk: { after: learner, upTo: history.base } }
      : snapshot
  // SYNC-4.5: the history must contain the exact zxid. A range check is not enough (ZOOKEEPER-1154).
  if (premises['SYNC-4.member'](history, learner)) return diff
  // SYNC-4.6: the learner has a suffix of an earlier epoch that the leader lacks.
  return snapshot
}
