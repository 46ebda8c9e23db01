/**
 * The state of the search for indeterminate writes. It holds the responses matched so far and the writes inserted
 * between them. Moves and backtracking mutate it in place.
 *
 * A write is *indeterminate* if its client received no response. A *candidate* is such a write or a session expiry. Its
 * *window* is the zxid range in which it may have taken effect. A zxid is *required* if it appears in a node's stat but
 * in no write's response, so a candidate must have produced it. A *mark* is a checkpoint in the model's undo log.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { SessionId } from '../../../src/service/session.js'
import type { Result } from '../../sequential/result.js'
import type { Service } from '../../sequential/service.js'
import { matchesResult } from '../../sequential/result.js'
import { createService } from '../../sequential/service.js'
import type { Candidate } from './candidates.js'
import type { CompletedCall } from '../history/history.js'
import { append } from '../lists.js'
import type { CandidateIndex } from './candidate-index.js'
import { makeCandidateIndex } from './candidate-index.js'
import type { StatZxid } from '../history/stats.js'
import { contradicts, canProduceZxid } from '../history/stats.js'
import { dependencyKeys } from '../history/touches.js'

export interface Problem {
  /** The completed calls in zxid order. A write precedes the reads at its zxid. */
  readonly responses: readonly CompletedCall[]
  readonly candidates: readonly Candidate[]
  /** The zxids that appear only in stats, in ascending order. Each must be assigned to a candidate. */
  readonly statZxids: readonly StatZxid[]
  /** Maps the index of a response to the session expiries that must precede it. */
  readonly deadlines: ReadonlyMap<number, readonly number[]>
  /** The sessions that exist before the history starts. */
  readonly initialSessions: readonly SessionId[]
  /** Returns the next zxid that belongs to no completed write. */
  readonly freeAfter: (zxid: Zxids.Zxid) => Zxids.Zxid
}

/**
 * One step of the search, which inserts a candidate at a zxid. The value `undefined` instead executes the next
 * completed call.
 */
export type Move = { readonly index: number; readonly zxid: Zxids.Zxid | undefined } | undefined

export interface Stuck {
  readonly call: CompletedCall
  /**
   * The reason for the failure:
   * - A result: the model returned this result instead.
   * - A zxid: the response contains this zxid, and no write can have produced it.
   * - Undefined: a session expiry must precede the call and could not be inserted.
   */
  readonly expected: Result | Zxids.Zxid | undefined
}

export interface Placement {
  readonly problem: Problem
  readonly service: Service
  /** The candidates that have not been placed yet. */
  readonly open: CandidateIndex
  readonly placed: Set<number>
  /** The xids of each session's placed candidates, in order. */
  readonly lastPlaced: Map<SessionId, number[]>
  readonly undoStack: UndoEntry[]
  /** The number of responses explained so far. */
  explained: number
  position: Zxids.Zxid
  nextStatZxid: number
  farthest: number
  /** The furthest response that the search reached but could not explain. */
  stuck: Stuck | undefined
  /** The keys involved in the most recent failure. */
  failedKeys: readonly string[]
}

interface UndoEntry {
  readonly move: Move
  readonly mark: number
  readonly position: Zxids.Zxid
  readonly nextStatZxid: number
}

/** Returns the initial search state. */
export const startOf = (problem: Problem): Placement => {
  const service = createService()
  // The model ignores the timeout.
  for (const session of problem.initialSessions)
    service.execute(session, { op: 'createSession', timeoutMs: 0 }, Zxids.ZERO)
  return {
    problem,
    service,
    // The candidates that are still to be placed.
    open: makeCandidateIndex(problem.candidates),
    placed: new Set(),
    lastPlaced: new Map(),
    undoStack: [],
    // The number of responses that the model has reproduced, and the zxid that the search has reached.
    explained: 0,
    position: Zxids.ZERO,
    nextStatZxid: 0,
    // For the report: the highest `explained` at which the search has failed, and the call that failed there.
    farthest: -1,
    stuck: undefined,
    failedKeys: [],
  }
}

/** Returns the first completed call that is not yet explained, if any. */
export const nextResponse = ({ problem, explained }: Placement): CompletedCall | undefined =>
  problem.responses[explained]

/** Returns the zxid that must be assigned to a candidate before the next response, if any. */
export const requiredZxid = (placement: Placement): StatZxid | undefined => {
  const required = placement.problem.statZxids[placement.nextStatZxid]
  const response = nextResponse(placement)
  return required === undefined || response === undefined || Zxids.isAfter(required.zxid, response.outcome.zxid)
    ? undefined
    : required
}

/** Returns the lowest free zxid at which the candidate could be inserted now, if any. */
export const freeZxidFor = (placement: Placement, index: number): Zxids.Zxid | undefined => {
  const { candidates, freeAfter } = placement.problem
  const limit = requiredZxid(placement)?.zxid
  const response = nextResponse(placement)?.outcome.zxid ?? Zxids.ZERO
  const zxid = freeAfter(Zxids.max(placement.position, candidates[index]?.after ?? Zxids.ZERO))
  // The zxid must stay below the next required zxid or, if there is none, must not pass the next response.
  return (limit === undefined ? !Zxids.isAfter(zxid, response) : Zxids.isBefore(zxid, limit)) ? zxid : undefined
}

/** Returns a memoization key that is equal for equivalent search states. */
export const keyOf = ({ explained, position, placed, service }: Placement): string =>
  [explained, Zxids.show(position), [...placed].sort().join(), service.key()].join('|')

/** Applies a move. Returns false, without advancing the search, if the move is invalid. */
export const applyMove = (placement: Placement, move: Move): boolean =>
  move === undefined ? executeNextCall(placement) : placeCandidate(placement, move.index, move.zxid)

/**
 * Runs the next completed call on the model. Fails if a candidate must be placed first, or if the model's result
 * differs from the response.
 */
const executeNextCall = (placement: Placement): boolean => {
  const { problem, service, placed } = placement
  const call = nextResponse(placement)
  if (call === undefined) return false
  const required = requiredZxid(placement)
  // A stat shows a zxid at or before this call, and no candidate has taken that zxid yet.
  if (required !== undefined) return fail(placement, required.shownBy, required.zxid, dependencyKeys(required.shownBy))
  // A session expiry that must precede this call, but has not been placed.
  const overdue = problem.deadlines.get(placement.explained)?.find((index) => !placed.has(index))
  if (overdue !== undefined) return fail(placement, call, undefined, problem.candidates[overdue]?.touched ?? [])
  const mark = service.mark()
  const expected = service.execute(call.session, call.operation, call.outcome.zxid)
  if (!matchesResult(expected, call.outcome.result)) {
    service.undo(mark)
    return fail(placement, call, expected, dependencyKeys(call))
  }
  pushUndoEntry(placement, undefined, mark)
  placement.explained += 1
  placement.position = call.outcome.zxid
  return true
}

/** Records why a call could not be explained, and returns false. The search next tries candidates that touch `keys`. */
const fail = (
  placement: Placement,
  call: CompletedCall,
  expected: Stuck['expected'],
  keys: readonly string[],
): false => {
  placement.failedKeys = keys
  if (placement.explained > placement.farthest) placement.stuck = { call, expected }
  placement.farthest = Math.max(placement.farthest, placement.explained)
  return false
}

const pushUndoEntry = ({ undoStack, position, nextStatZxid }: Placement, move: Move, mark: number): void => {
  undoStack.push({ move, mark, position, nextStatZxid })
}

/** Runs the candidate at `index` on the model with this zxid. Returns false if it cannot go here or has no effect. */
const placeCandidate = (placement: Placement, index: number, zxid: Zxids.Zxid | undefined): boolean => {
  const { problem, service, placed } = placement
  const candidate = problem.candidates[index]
  if (candidate === undefined || zxid === undefined || placed.has(index) || !canPlace(placement, candidate, zxid))
    return false
  const { session, xid, operation, isNeeded } = candidate
  const mark = service.mark()
  service.execute(session, operation, zxid)
  // Each change to the model adds one entry to its undo log.
  const changeCount = service.mark() - mark
  const isExpiry = xid === undefined
  // An expiry with one change removes the session but no ephemeral node. That matters only if a client saw the session
  // end (`isNeeded`).
  const isUnobservableExpiry = isExpiry && !isNeeded && changeCount === 1
  if (changeCount === 0 || isUnobservableExpiry) {
    service.undo(mark)
    return false
  }
  pushUndoEntry(placement, { index, zxid }, mark)
  markPlaced(placement, index, candidate, zxid)
  return true
}

/** Records that the candidate at `index` has taken `zxid`, and advances the search to that zxid. */
const markPlaced = (placement: Placement, index: number, { session, xid }: Candidate, zxid: Zxids.Zxid): void => {
  const { problem, placed, open, lastPlaced } = placement
  placed.add(index)
  open.remove(index)
  if (xid !== undefined) append(lastPlaced, session, xid)
  placement.position = zxid
  const required = problem.statZxids[placement.nextStatZxid]
  if (required !== undefined && Zxids.equals(required.zxid, zxid)) placement.nextStatZxid += 1
}

/** Returns whether the zxid is consistent with the candidate's window, its session order and the next response. */
const canPlace = (placement: Placement, candidate: Candidate, zxid: Zxids.Zxid): boolean => {
  const { session, xid, operation, after, before } = candidate
  const required = requiredZxid(placement)
  const response = nextResponse(placement)
  return (
    response !== undefined &&
    Zxids.isAfter(zxid, after) &&
    (before === undefined || Zxids.isBefore(zxid, before)) &&
    // A session's writes keep their request order. An expiry has no xid.
    (xid === undefined || (placement.lastPlaced.get(session)?.at(-1) ?? -Infinity) < xid) &&
    // A candidate may take the required zxid only if it explains the stat that shows it.
    (required === undefined || !Zxids.equals(required.zxid, zxid) || canProduceZxid(required, operation)) &&
    !contradicts(response, operation, zxid)
  )
}

/** Undoes the most recent move. */
export const undoMove = (placement: Placement): void => {
  const entry = placement.undoStack.pop()
  if (entry === undefined) return
  const { move } = entry
  placement.service.undo(entry.mark)
  placement.position = entry.position
  placement.nextStatZxid = entry.nextStatZxid
  // The move executed a completed call and placed no candidate.
  if (move === undefined) {
    placement.explained -= 1
    return
  }
  placement.placed.delete(move.index)
  placement.open.restore(move.index)
  const { session, xid } = placement.problem.candidates[move.index] ?? {}
  if (session !== undefined && xid !== undefined) placement.lastPlaced.get(session)?.pop()
}
