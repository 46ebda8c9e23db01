// Random mutations of a client history. A mutated history may still be valid.
import type { CompletedCall, Call, Commit, History, WatchEvent } from '../../../model/consistency/history/history.js'
import { isCompleted, isWrite } from '../../../model/consistency/history/history.js'
import type { Random } from '../../../simulation/world/random.js'
import * as Zxids from '../../../src/core/zxid.js'

/** Mutates one completed call or one commit. Returns the history unchanged if no call completed. */
export const damage = (random: Random, history: History): History => {
  const completed = history.calls.filter(isCompleted)
  const victim = completed[random.below(completed.length)]
  const other = completed[random.below(completed.length)]
  if (victim === undefined || other === undefined) return history
  const { outcome } = victim
  switch (random.below(12)) {
    case 0:
      return replaceCall(history, victim, { ...victim, outcome: { ...outcome, result: other.outcome.result } })
    case 1:
      return replaceCall(history, victim, { ...victim, outcome: { ...outcome, result: { error: 'NONODE' } } })
    case 2:
      return { ...history, calls: history.calls.filter((call) => call !== victim) }
    case 3: {
      const moved = { ...outcome, returned: outcome.returned + 1000 }
      return replaceCall(history, victim, { ...victim, invoked: victim.invoked + 1000, outcome: moved })
    }
    case 4:
      return replaceCall(history, victim, { ...victim, outcome: { kind: 'unknown' } })
    case 5:
      return replaceCall(history, victim, withStaleResult(victim, completed))
    case 6:
      return replaceCall(history, victim, { ...victim, outcome: { kind: 'fail', returned: outcome.returned } })
    case 7:
      return replaceCall(history, victim, { ...victim, outcome: { ...outcome, zxid: other.outcome.zxid } })
    case 8: {
      const { epoch, counter } = outcome.zxid
      const zxid = Zxids.zxid(epoch, Math.max(1, counter + random.between(-2, 2)))
      return replaceCall(history, victim, { ...victim, outcome: { ...outcome, zxid } })
    }
    case 9: {
      const returned = Math.max(victim.invoked, outcome.returned + random.between(-8, 8))
      return replaceCall(history, victim, { ...victim, outcome: { ...outcome, returned } })
    }
    case 10: {
      const invoked = Math.min(outcome.returned, victim.invoked + random.between(-12, 12))
      return replaceCall(history, victim, { ...victim, invoked })
    }
    default:
      return { ...history, commits: damagedCommits(random, history.commits ?? []) }
  }
}

/** Drops one commit, or attributes it to a different request. */
const damagedCommits = (random: Random, commits: readonly Commit[]): readonly Commit[] => {
  const victim = commits[random.below(commits.length)]
  const other = commits[random.below(commits.length)]
  if (victim === undefined || other === undefined) return commits
  const by = (commit: Commit | undefined): readonly Commit[] =>
    commits.flatMap((each) => (each === victim ? (commit === undefined ? [] : [commit]) : [each]))
  switch (random.below(3)) {
    case 0:
      return by(undefined)
    case 1:
      return by({ ...other, zxid: victim.zxid })
    default:
      return by({ ...victim, xid: victim.xid + 1 })
  }
}

/** Drops, duplicates or replaces one watch event, or changes its time, type or session. */
export const damageEvents = (random: Random, history: History): History => {
  const { events = [] } = history
  const victim = events[random.below(events.length)]
  const other = events[random.below(events.length)]
  if (victim === undefined || other === undefined) return history
  const by = (...replacement: readonly WatchEvent[]): History => ({
    ...history,
    events: events.flatMap((event) => (event === victim ? replacement : [event])),
  })
  switch (random.below(6)) {
    case 0:
      return by()
    case 1:
      return by(victim, { ...victim, receivedAt: victim.receivedAt + random.between(0, 9) + 0.37 })
    case 2:
      return by({ ...other, receivedAt: victim.receivedAt })
    case 3:
      return by({ ...victim, receivedAt: victim.receivedAt + random.between(-20, 20) + 0.37 })
    case 4:
      return by({ ...victim, type: EVENTS[random.below(EVENTS.length)] ?? victim.type })
    default:
      return by({ ...victim, session: other.session })
  }
}

const EVENTS = ['NodeCreated', 'NodeDeleted', 'NodeDataChanged', 'NodeChildrenChanged'] as const

/** Gives a read the result of an earlier read with the same operation and path. */
const withStaleResult = (victim: CompletedCall, completed: readonly CompletedCall[]): Call => {
  const isSame = (call: CompletedCall): boolean =>
    !isWrite(call) &&
    call.operation.op === victim.operation.op &&
    'path' in call.operation &&
    'path' in victim.operation &&
    call.operation.path === victim.operation.path &&
    Zxids.isBefore(call.outcome.zxid, victim.outcome.zxid)
  const older = completed.find(isSame)
  return older === undefined ? victim : { ...victim, outcome: { ...victim.outcome, result: older.outcome.result } }
}

export const replaceCall = (history: History, call: Call, by: Call): History => ({
  ...history,
  calls: history.calls.map((each) => (each === call ? by : each)),
})
