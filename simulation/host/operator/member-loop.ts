/** Performs the steps of `zab member`. The simulated operator supplies a `Workstation`, which does all I/O. */
import { type Either, isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { Member, ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Report } from '../../../src/admin/report.js'
import { type LiveEnsemble, liveEnsembleOf } from '../../../src/operator/members/live-ensemble.js'
import { type Change, newcomerOf, nextStep, removedBy, type Step } from '../../../src/operator/members/next-step.js'
import { isTransient, type Refusal } from '../../../src/operator/members/refusal.js'

/** The operator's machine, which has the folders of `zab init`. */
export interface Workstation {
  /** Returns the reports of all servers that respond. */
  readonly survey: () => Promise<readonly Report[]>
  /** Writes the folder of a new observer, with an id that no folder has had. If it returns Left, it has written nothing. */
  readonly issue: (live: LiveEnsemble, leaving: Member | undefined) => Promise<Either<string, Member>>
  /** Gives the members' folders the live lines and ensemble id, and deletes those of removed servers. */
  readonly refresh: (live: LiveEnsemble) => Promise<void>
  /** Sends a request that is conditional on the version of `live.configuration`. Left means failed or unknown. */
  readonly request: (live: LiveEnsemble, request: MemberRequest) => Promise<Either<string, void>>
  /** Shows the step before it is performed, or while it is delayed. */
  readonly show: (step: Step, isDue: boolean) => void
  readonly sleep: (ms: number) => Promise<void>
  /** Reads a monotonic clock. */
  readonly nowMs: () => number
}

/** The member to add or update, and the one to remove. */
export interface MemberRequest {
  readonly joining?: Member | undefined
  readonly leaving?: ServerId | undefined
}

export interface Changed {
  readonly live: LiveEnsemble
  /** The members that may lack the last change. */
  readonly missed: readonly Member[]
}

const POLL_MS = 500
/** A member must be down this long before a step relies on that, because an election also disconnects it. */
const SETTLE_MS = 6000
/** Once the members have changed, a command waits this long for an obstacle to end, such as an election that it has caused. */
const PATIENCE_MS = 60_000

/** A request can fail because the leader or a voter has just failed. The next step then differs. */
const MAX_FAILURES = 10

/** What one run of a command remembers. None of it decides about the members. */
interface Run {
  /** The server whose folder this run has written. */
  readonly issued?: Member
  /** Whether the new server has been a member. */
  readonly hasJoined?: true
  /** The version that this run has last written to the folders. */
  readonly refreshed?: Zxids.Zxid
  /** The step that has been the next one since `sinceMs`, and the errors of its requests. */
  readonly current?: { readonly key: string; readonly sinceMs: number; readonly failures: readonly string[] }
}

/** Makes the change. It waits without a limit only for the new server. A refusal that comes first changes nothing. */
export const changeMembers = async (change: Change, workstation: Workstation): Promise<Either<Refusal, Changed>> => {
  let run: Run = {}
  for (let pauseMs = 0; ; pauseMs = POLL_MS) {
    await workstation.sleep(pauseMs)
    const live = liveEnsembleOf(await workstation.survey())
    const step = stepFor(change, live, run)
    run = observe(run, step, live && newcomerOf(change, live), workstation.nowMs())
    const isDue = isDueAt(workstation.nowMs(), step, run)
    if (live !== undefined && mayRefresh(step, isDue, run)) run = await refresh(run, live, workstation)
    workstation.show(step, isDue)
    if (!isDue || step.kind === 'Await') continue
    if (step.kind === 'Refuse') return left(step.refusal)
    if (live === undefined) continue
    if (step.kind === 'Done') return right({ live, missed: step.missed })
    const next = await perform(step, live, run, workstation)
    if (isLeft(next)) return next
    run = next.right
  }
}

const isDueAt = (nowMs: number, step: Step, { current, refreshed }: Run): boolean =>
  nowMs - (current?.sinceMs ?? nowMs) >= delayOf(step, refreshed === undefined ? SETTLE_MS : PATIENCE_MS)

/**
 * The last change may come from an interrupted run, so the folders follow as soon as the command proceeds. An addition can
 * still be refused until it has issued its folder.
 */
const mayRefresh = (step: Step, isDue: boolean, { refreshed }: Run): boolean =>
  refreshed !== undefined || (isDue && step.kind !== 'Refuse' && step.kind !== 'Enlist')

const stepFor = (change: Change, live: LiveEnsemble | undefined, { hasJoined, refreshed }: Run): Step => {
  if (live === undefined || Zxids.isAfter(refreshed ?? Zxids.ZERO, live.configuration.version))
    return { kind: 'Refuse', refusal: { code: 'no-leader' } }
  const replacements = live.configuration.members.map(({ id }) => ({ old: removedBy(change) ?? 0, successor: id }))
  const step = nextStep(change, live, { replacements, site: undefined })
  return step.kind === 'Enlist' && hasJoined ? { kind: 'Refuse', refusal: { code: 'withdrawn' } } : step
}

const observe = (run: Run, step: Step, newcomer: Member | undefined, nowMs: number): Run => {
  // The text of a problem may contain a time that keeps changing.
  const key = JSON.stringify(step, (name, value: unknown) => (name === 'problem' ? undefined : value))
  const current = run.current?.key === key ? run.current : { key, sinceMs: nowMs, failures: [] }
  return { ...run, current, ...(newcomer !== undefined && { hasJoined: true }) }
}

/** Returns how long a step must stay the next one before it is performed. */
const delayOf = (step: Step, patienceMs: number): number => {
  switch (step.kind) {
    case 'Refuse':
      return isTransient(step.refusal) ? patienceMs : 0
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

const refresh = async (run: Run, live: LiveEnsemble, workstation: Workstation): Promise<Run> => {
  const { version } = live.configuration
  if (run.refreshed !== undefined && !Zxids.isAfter(version, run.refreshed)) return run
  await workstation.refresh(live)
  return { ...run, refreshed: version }
}

/** Sends the step's request. The next survey shows whether it has succeeded. */
const perform = async (
  step: Extract<Step, { readonly kind: 'Enlist' | 'Promote' | 'Remove' }>,
  live: LiveEnsemble,
  run: Run,
  workstation: Workstation,
): Promise<Either<Refusal, Run>> => {
  const send = async (request: MemberRequest, before: Run): Promise<Either<Refusal, Run>> => {
    const sent = await workstation.request(live, request)
    if (!isLeft(sent) || before.current === undefined) return right(before)
    const failures = [...before.current.failures, sent.left]
    return failures.length < MAX_FAILURES
      ? right({ ...before, current: { ...before.current, failures } })
      : left({ code: 'request-failed', problem: sent.left })
  }
  if (step.kind === 'Remove') return send({ leaving: step.member.id }, run)
  if (step.kind === 'Promote') return send({ joining: { ...step.newcomer, role: 'participant' } }, run)
  // The folder comes first, and only ever gets an unused id. So no id can have two folders.
  const issued = run.issued === undefined ? await workstation.issue(live, step.leaving) : right(run.issued)
  if (isLeft(issued)) return left({ code: 'no-folder', problem: issued.left })
  const enlisting = await refresh({ ...run, issued: issued.right }, live, workstation)
  return send({ joining: issued.right, leaving: step.leaving?.id }, enlisting)
}
