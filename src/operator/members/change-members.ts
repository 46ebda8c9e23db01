/** All of `zab member`, except for its output. It repeats a survey, a decision and one step until the change is complete. */
import { type Either, isLeft, left, mapLeft, right } from 'fp-ts/lib/Either.js'
import type { ClientCredential } from '../../client/api/options.js'
import { mergeRevocations, parseRevocations, REVOKED_KEY } from '../../configuration/revocations.js'
import type { Member, ServerId } from '../../core/configuration.js'
import { globalClock } from '../../host/runtime/clock.js'
import { sleep } from '../../host/runtime/wait.js'
import type { Address } from '../../addresses/host-port.js'
import { issueServer, readEnsemble, refreshFolders } from '../folders/commands.js'
import type { FolderHost } from '../folders/host.js'
import { type FolderRefusal, refuseFailure } from '../folders/refusal.js'
import { addressesIn, type ExistingEnsemble, type LiveMembers, serverIn } from '../folders/roster.js'
import type { Written } from '../folders/write.js'
import { askForReports, type SurveyHost } from '../survey/access.js'
import { lastIdIn, type LiveEnsemble, liveEnsembleOf } from './live-ensemble.js'
import {
  type Addition,
  type Change,
  isReplacementOver,
  newcomerOf,
  removedBy,
  type HostInspection,
  type ChangeStep,
} from './next-step.js'
import { afterFailure, afterRefresh, decide, type Observation, type Run, unreadyObserversIn } from './pacing.js'
import type { Refusal } from './refusal.js'
import { forgetReplacement, readReplacements, recordReplacement } from './replacements.js'
import { type MemberRequest, sendRequest } from './request.js'
import { inspectHost } from './inspect-host.js'

/** The operator's machine. For an ensemble with TLS, `dial` performs the handshake. */
export type MemberHost = SurveyHost & FolderHost

export interface MemberCommand {
  readonly change: Change
  /** The directory that `zab init` wrote. */
  readonly out: string
  /** Client addresses to ask besides those in the directory. */
  readonly addresses?: readonly Address[]
  /** The admin's credentials. */
  readonly credentials: readonly ClientCredential[]
}

/** What the command is about to do, or has written. */
export type Progress =
  /** `isDue` is false while the command waits to confirm the step's reason, such as that a voter stays down. */
  | { readonly kind: 'Step'; readonly step: ChangeStep; readonly isDue: boolean; readonly directory: ExistingEnsemble }
  | { readonly kind: 'Inspected'; readonly address: Address; readonly inspection: HostInspection }
  | { readonly kind: 'Refreshed'; readonly notes: readonly string[] }
  | { readonly kind: 'Issued'; readonly member: Member; readonly notes: readonly string[] }
  | { readonly kind: 'Request'; readonly live: LiveEnsemble; readonly request: MemberRequest }

export interface Changed {
  readonly live: LiveEnsemble
  /** The members that may lack the last change. */
  readonly missed: readonly Member[]
  readonly directory: ExistingEnsemble
}

interface Task extends MemberCommand {
  readonly host: MemberHost
  readonly observe: (progress: Progress) => void
}

interface State {
  readonly run: Run
  /** The directory as this command has last read or written it. */
  readonly directory: ExistingEnsemble
}

const POLL_MS = 500

/** Makes the change. It waits without a limit only for the new server. A refusal of the first step changes nothing. */
export const changeMembers = async (
  host: MemberHost,
  command: MemberCommand,
  observe: (progress: Progress) => void,
): Promise<Either<Refusal, Changed>> => {
  const read = await readEnsemble(host, command.out)
  if (isLeft(read)) return left({ code: 'no-directory', problem: read.left.message })
  const id = removedBy(command.change) ?? 0
  if (id > read.right.lastId) return left({ code: 'unknown-server', id })
  const change = withoutRemoved(command.change, read.right)
  return repeatSteps({ ...command, change, host, observe }, { run: {}, directory: read.right }).catch(
    (error: unknown) => mapLeft(noFolder)(refuseFailure(error)),
  )
}

/** Turns the replacement of a server that an earlier command has removed into a plain addition. */
const withoutRemoved = (change: Change, directory: ExistingEnsemble): Change =>
  change.kind === 'Add' && serverIn(directory, change.replaces)?.standing === 'removed'
    ? { ...change, replaces: undefined }
    : change

const repeatSteps = async (task: Task, first: State): Promise<Either<Refusal, Changed>> => {
  let state = first
  for (let pauseMs = 0; ; pauseMs = POLL_MS) {
    await sleep(pauseMs)
    const seen = await surveyEnsemble(task, state)
    const { isDue, mustRefresh, run, step } = decide(task.change, state.run, seen, globalClock.nowMs())
    state = { ...state, run }
    if (seen !== undefined && mustRefresh) {
      const refreshed = await refresh(task, state, seen.live)
      if (isLeft(refreshed)) return refreshed
      state = refreshed.right
    }
    task.observe({ kind: 'Step', step, isDue, directory: state.directory })
    if (isDue && step.kind === 'Refuse') return left(step.refusal)
    if (!isDue || seen === undefined || step.kind === 'Await' || step.kind === 'Refuse') continue
    if (step.kind === 'Done') {
      await forgetFinished(task, seen)
      return right({ live: seen.live, missed: step.missed, directory: state.directory })
    }
    const next = await perform(task, state, seen.live, step)
    if (isLeft(next)) return next
    state = next.right
  }
}

/**
 * Collects the facts for the next decision, or undefined without a leader. It reads the recorded replacements after the
 * survey, because a command records one before it sends the request that a survey could show.
 */
const surveyEnsemble = async (task: Task, state: State): Promise<Observation | undefined> => {
  const { addresses = [], change, host, out } = task
  const live = liveEnsembleOf(await askForReports(host, [...addresses, ...addressesIn(state.directory)]))
  if (live === undefined) return undefined
  const isNew = change.kind === 'Add' && newcomerOf(change, live) === undefined
  const inspection = isNew ? await inspectHost(host, change.address, live.configuration.members) : undefined
  if (isNew && inspection !== undefined) task.observe({ kind: 'Inspected', address: change.address, inspection })
  return { live, inspection, replacements: await readReplacements(host.files, out) }
}

// --- The folders

/** Returns what the folders take over from the running servers. */
export const membersOf = (live: LiveEnsemble): LiveMembers => ({
  configuration: live.configuration,
  ensembleId: live.leader.ensembleId,
  // The servers know later ids if the directory is an old copy.
  lastId: lastIdIn(live),
  sessionKeyIds: live.leader.keys.map(({ id }) => id),
  revocations: mergeRevocations(live.reports.map(({ settings }) => parseRevocations(settings?.[REVOKED_KEY] ?? ''))),
  unreadyObservers: unreadyObserversIn(live),
})

const noFolder = ({ message }: FolderRefusal): Refusal => ({ code: 'no-folder', problem: message })

const afterWriting = (run: Run, live: LiveEnsemble, { ensemble }: Written): State => ({
  run: afterRefresh(run, live),
  directory: ensemble,
})

const refresh = async (task: Task, { run }: State, live: LiveEnsemble): Promise<Either<Refusal, State>> => {
  const written = await refreshFolders(task.host, task.out, membersOf(live))
  if (isLeft(written)) return left(noFolder(written.left))
  task.observe({ kind: 'Refreshed', notes: written.right.notes })
  return right(afterWriting(run, live, written.right))
}

/**
 * Gives the new server an unused id, and writes its configuration and certificate. After a failed request, the same run
 * reuses that folder instead of taking another id.
 */
const writeNewFolder = async (
  task: Task,
  state: State,
  live: LiveEnsemble,
  { address, electionPort, quorumPort }: Addition,
  leaving: ServerId | undefined,
): Promise<Either<Refusal, readonly [State, Member]>> => {
  if (state.run.issued !== undefined) return right([state, state.run.issued])
  const entry = { host: address.host, client: address.port, quorum: quorumPort, election: electionPort }
  const written = await issueServer(task.host, task.out, entry, membersOf(live), leaving)
  if (isLeft(written)) return left(noFolder(written.left))
  const { member, notes } = written.right
  task.observe({ kind: 'Issued', member, notes })
  return right([afterWriting({ ...state.run, issued: member }, live, written.right), member])
}

/** Deletes the records of the replacements that are over. */
const forgetFinished = async ({ change, host, out }: Task, { live, replacements }: Observation): Promise<void> => {
  for (const each of replacements)
    if (isReplacementOver(each, change, live)) await forgetReplacement(host.files, out, each)
}

// --- The requests

const perform = async (
  task: Task,
  state: State,
  live: LiveEnsemble,
  step: Extract<ChangeStep, { readonly kind: 'Enlist' | 'Promote' | 'Remove' }>,
): Promise<Either<Refusal, State>> => {
  if (step.kind === 'Remove') return send(task, state, live, { leaving: step.member.id })
  if (step.kind === 'Promote') return send(task, state, live, { joining: { ...step.newcomer, role: 'participant' } })
  const leaving = step.leaving?.id
  const issued = await writeNewFolder(task, state, live, step.addition, leaving)
  return isLeft(issued) ? issued : send(task, issued.right[0], live, { joining: issued.right[1], leaving })
}

/** Records any replacement, and sends the request. Only the next survey shows whether it has succeeded. */
const send = async (
  { change, credentials, host, observe, out }: Task,
  state: State,
  live: LiveEnsemble,
  request: MemberRequest,
): Promise<Either<Refusal, State>> => {
  const [old, successor] = [removedBy(change), request.joining?.id]
  if (old !== undefined && successor !== undefined) await recordReplacement(host.files, out, { old, successor })
  observe({ kind: 'Request', live, request })
  const sent = await sendRequest(host, credentials, live, request)
  const next = isLeft(sent) ? afterFailure(state.run, sent.left) : right(state.run)
  return isLeft(next) ? next : right({ ...state, run: next.right })
}
