/**
 * Lists the possible executions of a history, for definition.ts. Clients cannot tell whether a write without a response
 * took effect, or whether a session has expired. An execution is one answer to all such questions.
 */
import type { Zxid } from '../src/core/zxid.js'
import * as Zxids from '../src/core/zxid.js'
import type { SessionId } from '../src/service/session.js'
import type { Call, Commit, History } from './consistency/history/history.js'
import { isCompleted, isWrite } from './consistency/history/history.js'
import type { PartialResult } from './sequential/result.js'
import type { Operation, Service } from './sequential/service.js'
import { createService } from './sequential/service.js'

/** The evidence besides the calls and their results: the servers' commit log, the zxids in the responses, or nothing. */
export type Knowledge = 'commits' | 'zxids' | 'nothing'

/** An operation that the servers have executed. */
export interface ExecutedOperation {
  readonly session: SessionId
  /** The request number. Absent if no client requested the operation, as with the expiry of a session. */
  readonly xid?: number
  readonly operation: Operation
  readonly isWrite: boolean
  readonly invoked: number
  /** Infinity if no client has observed that the operation finished. */
  readonly returned: number
  readonly response?: PartialResult
  readonly zxid?: Zxid
}

/** The steps that took effect, in no particular order. */
type Execution = readonly ExecutedOperation[]

/** Returns every set of operations that the servers may have executed, with every possible assignment of zxids. */
export const possibleExecutions = (history: History, knowledge: Knowledge): readonly Execution[] => {
  const completed = history.calls.filter(isCompleted).map(stepOf)
  switch (knowledge) {
    case 'nothing':
      return possibleSilentWrites(history).map((writes) => [...completed.map(forgetZxids), ...writes])
    case 'zxids':
      return possibleSilentWrites(history)
        .flatMap((writes) => assignZxids(writes, freeZxids(completed, writes.length)))
        .map((writes) => [...completed, ...writes])
    case 'commits':
      return hasMatchingLog(history) ? [[...completed.filter((step) => !step.isWrite), ...loggedWrites(history)]] : []
  }
}

/** Returns the model before the first step. Without a commit log, a session that no call creates is already open. */
export const initialModel = ({ calls }: History, knowledge: Knowledge): Service => {
  const model = createService()
  if (knowledge === 'commits') return model
  const created = sessionsOf(calls.filter(({ operation }) => operation.op === 'createSession'))
  for (const session of sessionsOf(calls))
    if (!created.includes(session)) model.execute(session, { op: 'createSession', timeoutMs: 1 }, Zxids.ZERO)
  return model
}

const sessionsOf = (records: readonly { readonly session: SessionId }[]): readonly SessionId[] => [
  ...new Set(records.map(({ session }) => session)),
]

const stepOf = (call: Call): ExecutedOperation => {
  const { outcome, ...request } = call
  const step = { ...request, isWrite: isWrite(call), returned: Infinity }
  if (outcome.kind !== 'ok') return step
  return { ...step, returned: outcome.returned, response: outcome.result, zxid: outcome.zxid }
}

/** Returns a write that the servers began by themselves, at an unknown time. */
const internalStep = (session: SessionId, operation: Operation, returned = Infinity): ExecutedOperation => ({
  session,
  operation,
  isWrite: true,
  invoked: -Infinity,
  returned,
})

// --- Without a commit log, guess which writes happened

const EXPIRY: Operation = { op: 'closeSession' }

/** A silent write has no response. An expiry that a client has observed is certain, and all others are optional. */
const possibleSilentWrites = ({ calls, ends = [] }: History): readonly Execution[] => {
  const closed = sessionsOf(calls.filter(hasClosedSession))
  const observedExpiries = ends
    .filter(({ session }) => sessionsOf(calls).includes(session) && !closed.includes(session))
    .map(({ session, receivedAt }) => internalStep(session, EXPIRY, receivedAt))
  const otherExpiries = sessionsOf(calls.filter(canRevealExpiry))
    .filter((session) => !closed.includes(session) && !sessionsOf(ends).includes(session))
    .map((session) => internalStep(session, EXPIRY))
  const unanswered = calls.filter((call) => isWrite(call) && call.outcome.kind === 'unknown').map(stepOf)
  return subsets([...unanswered, ...otherExpiries]).map((chosen) => [...observedExpiries, ...chosen])
}

const hasClosedSession = ({ operation, outcome }: Call): boolean =>
  operation.op === 'closeSession' && outcome.kind === 'ok' && outcome.result.error === 'OK'

/** An expiry shows only as the error SESSIONEXPIRED, or through an ephemeral node, whose create mode is odd. */
export const canRevealExpiry = ({ operation, outcome }: Call): boolean => {
  const parts = operation.op === 'multi' ? operation.operations : [operation]
  const isEphemeral = parts.some((part) => 'flags' in part && part.flags % 2 === 1)
  return isEphemeral || (outcome.kind === 'ok' && outcome.result.error === 'SESSIONEXPIRED')
}

const subsets = <A>([first, ...rest]: readonly A[]): readonly (readonly A[])[] =>
  first === undefined ? [[]] : subsets(rest).flatMap((subset) => [subset, [first, ...subset]])

// --- Guess their zxids, or ignore all zxids

/** Returns every assignment of distinct zxids to the steps. */
const assignZxids = ([first, ...rest]: Execution, zxids: readonly Zxid[]): readonly Execution[] => {
  if (first === undefined) return [[]]
  return zxids.flatMap((zxid, index) =>
    assignZxids(rest, zxids.toSpliced(index, 1)).map((others) => [{ ...first, zxid }, ...others]),
  )
}

/**
 * Returns the zxids to try for `count` silent writes: those that appear in a stat, and the next `count` after each
 * response. The zxids of completed writes are taken.
 */
const freeZxids = (completed: Execution, count: number): readonly Zxid[] => {
  const positionsOf = (steps: Execution) => [Zxids.ZERO, ...steps.flatMap(({ zxid }) => zxid ?? [])]
  const following = positionsOf(completed).flatMap(({ epoch, counter }) =>
    Array.from({ length: count }, (_, index) => Zxids.zxid(epoch, counter + index + 1)),
  )
  const inStats = completed.flatMap(({ response }) => response ?? []).flatMap(zxidsIn)
  const free = new Map([...following, ...inStats].map((zxid) => [Zxids.show(zxid), zxid]))
  for (const taken of positionsOf(completed.filter((step) => step.isWrite))) free.delete(Zxids.show(taken))
  return [...free.values()]
}

const zxidsIn = ({ stat = {}, results = [] }: PartialResult): readonly Zxid[] =>
  [stat.czxid, stat.mzxid, stat.pzxid, ...results.flatMap(zxidsIn)].filter((zxid) => zxid !== undefined)

const forgetZxids = ({ zxid: _zxid, ...step }: ExecutedOperation): ExecutedOperation =>
  step.response === undefined ? step : { ...step, response: withoutZxids(step.response) }

/** Removes all zxids from the stats of a result. */
export const withoutZxids = ({ stat, results, ...fields }: PartialResult): PartialResult => {
  const { czxid: _czxid, mzxid: _mzxid, pzxid: _pzxid, ...rest } = stat ?? {}
  return { ...fields, ...(stat && { stat: rest }), ...(results && { results: results.map(withoutZxids) }) }
}

// --- With a commit log, nothing is left to guess

const loggedWrites = ({ calls, commits = [] }: History): Execution =>
  commits.flatMap((commit) => {
    const { session, zxid, internal, isRefused } = commit
    if (isRefused === true) return []
    if (internal !== undefined) return [{ ...internalStep(session, internal), zxid }]
    return calls.filter((call) => isCommitOf(commit, call)).map((call) => ({ ...stepOf(call), zxid }))
  })

const isCommitOf = ({ internal, session, xid }: Commit, call: Call): boolean =>
  internal === undefined && isWrite(call) && session === call.session && xid === call.xid

/** The log must be in zxid order, invent no request, and agree with the outcome of every write. */
const hasMatchingLog = ({ calls, commits = [] }: History): boolean =>
  commits.every(({ zxid }, index) => commits.slice(index + 1).every((later) => Zxids.isBefore(zxid, later.zxid))) &&
  commits.every((commit) => commit.internal !== undefined || calls.some((call) => isCommitOf(commit, call))) &&
  calls.filter(isWrite).every((call) => isLoggedCorrectly(call, commits))

const isLoggedCorrectly = (call: Call, commits: readonly Commit[]): boolean => {
  const { outcome } = call
  const own = commits.filter((commit) => isCommitOf(commit, call))
  switch (outcome.kind) {
    case 'ok':
      return own.length === 1 && own.every(({ zxid }) => !Zxids.isAfter(zxid, outcome.zxid))
    case 'fail':
      return own.length === 0
    case 'unknown':
      return own.length <= 1
  }
}
