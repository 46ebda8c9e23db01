/**
 * The search of the on-disk log for a learner that is behind the committed window (SYNC-4.4). The caller of the core
 * reads the log while the leader keeps working. The learner receives its sync batch once the result has arrived.
 */
import type { CoreConfig } from '../config.js'
import type { History } from '../history.js'
import type { LogRange } from '../log-range.js'
import type { Leading, Learner, LearnerStage } from '../state.js'
import type { Outcome } from '../step.js'
import { outcome } from '../step.js'
import type { Zxid } from '../zxid.js'
import * as Zxids from '../zxid.js'
import type { Leader } from './learners.js'
import { withStage } from './learners.js'
import { logLimitOf } from './sync-mode.js'

/**
 * Returns whether choosing the sync mode requires the on-disk log. A negative `snapshotSizeFactor` disables the search.
 * A last zxid of ⟨e, 0⟩ has no log record to search for.
 */
export const needsLogSearch = <T>(
  { limits, rules }: Pick<CoreConfig, 'limits' | 'rules'>,
  { base }: History<T>,
  learner: Zxid,
): boolean =>
  limits.snapshotSizeFactor >= 0 &&
  !rules.premises['SYNC-4.reaches'](learner, base) &&
  !rules.premises['SYNC-6.newLeaderZxid'](learner)

/** Requests the range between the learner's last zxid and the committed window. */
export const startLogSearch = <T>(
  config: CoreConfig,
  peer: Leader<T>,
  learner: Learner,
  stage: Extract<LearnerStage, { readonly kind: 'AcknowledgedEpoch' }>,
): Outcome<T, Leading> => {
  const range = { after: stage.lastZxid, upTo: peer.history.base }
  return outcome(
    withStage(peer, learner, { ...stage, logSearchEnd: range.upTo }),
    [{ kind: 'SeekLog', learner: learner.id, range, most: logLimitOf(config) }],
    ['SYNC-4'],
  )
}

/**
 * Returns whether the learner waits for the search of this range. A matching result from an earlier connection or epoch
 * is still valid. Delivered entries are never truncated, and installing a snapshot moves the committed window forward.
 */
export const isWaitingFor = ({ stage }: Learner, range: LogRange): boolean =>
  stage.kind === 'AcknowledgedEpoch' &&
  stage.logSearchEnd !== undefined &&
  Zxids.equals(stage.logSearchEnd, range.upTo) &&
  Zxids.equals(stage.lastZxid, range.after)
