/** Edits of spec: unsafe ones, ones that the core does not follow, and harmless ones that must break no theorem. */
import type { Edit } from './edits.js'

const inZab = (from: string, to: string): Edit => ({ file: 'zab.ts', from, to })

/** One unsafe edit per action that has guards. Each breaks the lemma of its action, so one build shows them all. */
export const WEAKENED_GUARDS: Readonly<Record<string, Edit>> = {
  promise: inZab('id === leader || earlier.has(leader)', 'true'),
  startEpoch: inZab('!isAhead(promises.get(id) ?? own, own)', '!isAhead(promises.get(id) ?? own, own) || true'),
  synchronize: inZab('contains(state, point, commonPrefix(', 'contains(state, log, commonPrefix('),
  adopt: inZab(
    'contains(state, durable, initial)',
    'contains(state, log, initial) || contains(state, durable, initial)',
  ),
  establish: inZab('canDecide(state, epoch, initial, adopted)', 'adopted.length > 0'),
  propose: inZab('committed !== undefined', 'committed !== undefined || true'),
  acknowledge: inZab('acceptedEpoch === zxid.epoch', 'acceptedEpoch >= zxid.epoch'),
  commit: inZab('canCommit(state, zxid, acked)', 'canCommit(state, zxid, among)'),
  deliver: inZab('contains(state, state.committed, point)', 'contains(state, serverOf(state, id).log, point)'),
  crash: inZab('contains(state, point, durable)', 'contains(state, durable, point)'),
  reportLoss: inZab(': !hasDisk(state, id)', ': true'),
  repair: inZab(' && isAfter(point, fence)', ''),
}

/** Safe guards that the core does not meet. Each breaks the lemma of its action, so one build shows them all. */
export const STRENGTHENED_GUARDS: Readonly<Record<string, Edit>> = {
  // A server skips the epochs that it has missed.
  promise: inZab("'not promised before':", "'the next epoch': epoch <= acceptedEpoch + 1, 'not promised before':"),
  // A crash may stop a truncation halfway.
  synchronize: inZab(' || isHalfway', ' || (isHalfway && false)'),
  // A leader proposes while earlier proposals are outstanding.
  propose: inZab(
    "'the epoch is established':",
    "'nothing is outstanding': contains(state, committed, history), 'the epoch is established':",
  ),
}

export const LATER_COMMIT_COUNTS: Edit = {
  file: 'voters.ts',
  from: 'each <= epoch &&',
  to: '(each <= epoch || true) &&',
}

const NO_LATER_PROMISE = "      'no later promise': epoch >= acceptedEpoch,\n"
const NOT_PROMISED_BEFORE = "      'not promised before': epoch !== acceptedEpoch,\n"

export const HARMLESS_EDITS: readonly Edit[] = [
  inZab('isSnapshot || contains(', 'true || isSnapshot || contains('),
  inZab(NOT_PROMISED_BEFORE + NO_LATER_PROMISE, NO_LATER_PROMISE + NOT_PROMISED_BEFORE),
]
