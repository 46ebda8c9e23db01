/** Decides when `zab member` performs a step, and when it updates the folders. */
import { type Either, left, right } from 'fp-ts/lib/Either.js'
import type { Member, ServerId } from '../../core/configuration.js'
import * as Zxids from '../../core/zxid.js'
import { lastIdIn, type LiveEnsemble, healthOf } from './live-ensemble.js'
import { type Change, type Evidence, newcomerOf, nextStep, type ChangeStep } from './next-step.js'
import { isTransient, type Refusal } from './refusal.js'

/** A member must be down this long before a step relies on that, because an election also disconnects it. */
const SETTLE_MS = 6000
/** Once the members have changed, a command waits this long for an obstacle to end, such as an election that it has caused. */
const OBSTACLE_TIMEOUT_MS = 60_000
/** A request can fail because the leader or a voter has just failed. The next step then differs. */
const MAX_FAILURES = 10

/** What one run of a command remembers. None of it decides about the members. */
export interface Run {
  /** The server whose folder this run has written, while the ensemble has not used its id. */
  readonly issued?: Member | undefined
  /** Whether the new server has been a member. */
  readonly hasJoined?: true
  /** What this run has last written to the folders. */
  readonly refreshed?: { readonly version: Zxids.Zxid; readonly unreadyObservers: readonly ServerId[] }
  /** The step that has been the next one since `sinceMs`, and the number of its failed requests. */
  readonly current?: { readonly key: string; readonly sinceMs: number; readonly failures: number }
}

/** One survey, with an ensemble that can change its members. */
export interface Observation extends Evidence {
  readonly live: LiveEnsemble
}

export interface Decision {
  readonly step: ChangeStep
  /** False until the step has been the next one for as long as `delayOf` demands. */
  readonly isDue: boolean
  /** Whether to update the folders before the step. */
  readonly mustRefresh: boolean
  readonly run: Run
}

/** Returns what to do after a survey. `seen` is undefined if it has found no live ensemble. */
export const decide = (change: Change, before: Run, seen: Observation | undefined, nowMs: number): Decision => {
  const step = stepFor(change, seen, before)
  // The text of a problem may contain a time that keeps changing.
  const key = JSON.stringify(step, (name, value: unknown) => (name === 'problem' ? undefined : value))
  const current = before.current?.key === key ? before.current : { key, sinceMs: nowMs, failures: 0 }
  const isDue =
    nowMs - current.sinceMs >= delayOf(step, before.refreshed === undefined ? SETTLE_MS : OBSTACLE_TIMEOUT_MS)
  const hasJoined = seen !== undefined && newcomerOf(change, seen.live) !== undefined
  // Another copy of the directory may have given the same id to another host.
  const isTaken = seen !== undefined && (before.issued?.id ?? 0) <= lastIdIn(seen.live)
  const run: Run = { ...before, current, issued: isTaken ? undefined : before.issued, ...(hasJoined && { hasJoined }) }
  return { step, isDue, mustRefresh: seen !== undefined && mustRefresh(step, isDue, seen.live, run), run }
}

/** Like `nextStep`, but also notices an outdated leader, and that another command has removed the new server. */
const stepFor = (change: Change, seen: Observation | undefined, run: Run): ChangeStep => {
  if (seen === undefined || isOutdated(seen.live, run)) return { kind: 'Refuse', refusal: { code: 'no-leader' } }
  return run.hasJoined && newcomerOf(change, seen.live) === undefined
    ? { kind: 'Refuse', refusal: { code: 'withdrawn' } }
    : nextStep(change, seen.live, seen)
}

/** Returns whether the leader reports older members than this run has already written to the folders. */
const isOutdated = ({ configuration }: LiveEnsemble, { refreshed }: Run): boolean =>
  Zxids.isAfter(refreshed?.version ?? Zxids.ZERO, configuration.version)

/** Returns how long a step must stay the next one before it is performed. */
const delayOf = (step: ChangeStep, obstacleTimeoutMs: number): number => {
  switch (step.kind) {
    case 'Refuse':
      return isTransient(step.refusal) ? obstacleTimeoutMs : 0
    case 'Enlist':
      return step.leaving === undefined ? 0 : SETTLE_MS
    case 'Remove':
      return step.isDown && step.member.role === 'participant' ? SETTLE_MS : 0
    case 'Done':
      return step.missed.length > 0 ? SETTLE_MS : 0
    case 'Await':
    case 'Promote':
      return 0
  }
}

/**
 * Returns whether to rewrite the folders now. A run does so before its first step, because an interrupted run may have
 * left them outdated. `Enlist` is exempt, because it writes them itself. Later, a run rewrites them when the members
 * change, or when an observer becomes ready.
 */
const mustRefresh = (step: ChangeStep, isDue: boolean, live: LiveEnsemble, run: Run): boolean => {
  const { refreshed } = run
  if (refreshed === undefined) return isDue && step.kind !== 'Refuse' && step.kind !== 'Enlist'
  if (isOutdated(live, run)) return false
  const unreadyObservers = unreadyObserversIn(live)
  return (
    Zxids.isAfter(live.configuration.version, refreshed.version) ||
    refreshed.unreadyObservers.some((id) => !unreadyObservers.includes(id))
  )
}

/** Returns the only members that may never have served, because a voter was in sync at its promotion. */
export const unreadyObserversIn = (live: LiveEnsemble): readonly ServerId[] =>
  live.configuration.members
    .filter((member) => member.role === 'observer' && healthOf(live, member) !== 'Ready')
    .map(({ id }) => id)

/** Notes that the folders list these members. */
export const afterRefresh = (run: Run, live: LiveEnsemble): Run => ({
  ...run,
  refreshed: { version: live.configuration.version, unreadyObservers: unreadyObserversIn(live) },
})

/** Notes a failed request. The next survey shows whether it has had its effect nevertheless. */
export const afterFailure = (run: Run, problem: string): Either<Refusal, Run> => {
  const current = run.current && { ...run.current, failures: run.current.failures + 1 }
  return current !== undefined && current.failures < MAX_FAILURES
    ? right({ ...run, current })
    : left({ code: 'request-failed', problem })
}
