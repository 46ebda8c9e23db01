// A brute-force checker for ordered sequential consistency, OSC(writes). It tries every subset of the indeterminate
// writes and every order of the operations, so it can handle only a few calls.
import type { Call, History } from '../../../model/consistency/history/history.js'
import { isCompleted, isWrite } from '../../../model/consistency/history/history.js'
import type { Result, PartialResult } from '../../../model/sequential/result.js'
import type { Operation } from '../../../model/sequential/service.js'
import { matchesResult } from '../../../model/sequential/result.js'
import { createService } from '../../../model/sequential/service.js'
import * as Zxids from '../../../src/core/zxid.js'
import { withoutZxids } from './without-zxids.js'

/** An operation that may have been executed. */
interface Item {
  readonly session: bigint
  /** Undefined if no client requested the operation, as with a session expiry. */
  readonly xid: number | undefined
  readonly operation: Operation
  readonly isWrite: boolean
  readonly invoked: number
  readonly returned: number
  /** Undefined if no response arrived. */
  readonly response: PartialResult | undefined
  /** Undefined if the check ignores zxids. */
  readonly zxid: Zxids.Zxid | undefined
}

/** The information that the checker receives in addition to the client calls. */
export type Knowledge = 'commits' | 'zxids' | 'nothing'

export const hasOrder = (history: History, knowledge: Knowledge): boolean =>
  isPipelined(history) &&
  (knowledge !== 'commits' || isCommitted(history)) &&
  (knowledge === 'nothing' || isMonotonic(history)) &&
  choices(history, knowledge).some((items) => hasLegalOrder(items, preexistingSessions(history, knowledge)))

/** Counts the operations with an uncertain outcome. The search time is superexponential in this count. */
export const countIndeterminate = ({ calls, ends = [] }: History): number =>
  calls.filter((call) => call.outcome.kind === 'unknown' && isWrite(call)).length +
  new Set([...calls.filter(involvesSessionEnd), ...ends].map(({ session }) => session)).size

type Response = Extract<Call['outcome'], { readonly kind: 'ok' }>

/** Returns whether the responses to every two requests of a session, taken in request order, satisfy `isOrdered`. */
const areResponsesOrdered = ({ calls }: History, isOrdered: (first: Response, second: Response) => boolean): boolean =>
  calls.every((first) =>
    calls.every(
      (second) =>
        first.session !== second.session ||
        first.xid >= second.xid ||
        !isCompleted(first) ||
        !isCompleted(second) ||
        isOrdered(first.outcome, second.outcome),
    ),
  )

/** FWD-2: a session receives responses in request order. */
const isPipelined = (history: History): boolean =>
  areResponsesOrdered(history, (first, second) => first.returned <= second.returned)

/** SESS-3: the zxids that a session observes never decrease. */
const isMonotonic = (history: History): boolean =>
  areResponsesOrdered(history, (first, second) => !Zxids.isAfter(first.zxid, second.zxid))

/**
 * Checks that no two commits belong to the same request. Also checks that each completed write commits no later than
 * the zxid in its response.
 */
const isCommitted = ({ calls, commits = [] }: History): boolean => {
  const commitsOf = (call: Call) =>
    commits.filter(
      ({ internal, session, xid }) => internal === undefined && session === call.session && xid === call.xid,
    )
  const writes = calls.filter(isWrite)
  return (
    commits.every(
      (commit, index) => index === 0 || Zxids.isBefore(commits[index - 1]?.zxid ?? Zxids.ZERO, commit.zxid),
    ) &&
    commits.every(
      (commit) => commit.internal !== undefined || writes.some((call) => commitsOf(call).includes(commit)),
    ) &&
    writes.every((call) => commitsOf(call).length <= (call.outcome.kind === 'fail' ? 0 : 1)) &&
    writes.filter(isCompleted).every((call) => {
      const [commit] = commitsOf(call)
      return commit !== undefined && !Zxids.isAfter(commit.zxid, call.outcome.zxid)
    })
  )
}

/** Returns the sessions without a createSession call. They are assumed to exist from the start. */
const preexistingSessions = ({ calls }: History, knowledge: Knowledge): readonly bigint[] =>
  knowledge === 'commits'
    ? []
    : calls
        .map(({ session }) => session)
        .filter((session) => !calls.some((call) => call.session === session && call.operation.op === 'createSession'))

const itemOf = (call: Call, zxid: Zxids.Zxid | undefined): Item => ({
  session: call.session,
  xid: call.xid,
  operation: call.operation,
  isWrite: isWrite(call),
  invoked: call.invoked,
  returned: isCompleted(call) ? call.outcome.returned : Infinity,
  response: isCompleted(call) ? call.outcome.result : undefined,
  zxid,
})

/** Builds a session expiry that a client observed at time `observedAt`. */
const endOf = (session: bigint, observedAt: number, zxid?: Zxids.Zxid): Item => ({
  session,
  xid: undefined,
  operation: { op: 'closeSession' },
  isWrite: true,
  invoked: -Infinity,
  returned: observedAt,
  response: undefined,
  zxid,
})

/** Returns every possible set of executed operations, with every possible assignment of zxids. */
const choices = (history: History, knowledge: Knowledge): readonly (readonly Item[])[] => {
  if (knowledge === 'commits') return [committed(history)]
  const calls = history.calls.filter(isCompleted)
  const completed = calls.map((call) => itemOf(call, knowledge === 'zxids' ? call.outcome.zxid : undefined))
  const ends = (history.ends ?? []).filter(({ session }) => history.calls.some((call) => call.session === session))
  const isConfirmed = (session: bigint): boolean =>
    calls.some(
      (call) => call.session === session && call.operation.op === 'closeSession' && call.outcome.result.error === 'OK',
    )
  const certain = ends
    .filter(({ session }) => !isConfirmed(session))
    .map(({ session, receivedAt: observedAt }) => endOf(session, observedAt))
  const lost = history.calls.filter((call) => call.outcome.kind === 'unknown' && isWrite(call))
  const expired = [...new Set(history.calls.filter(involvesSessionEnd).map(({ session }) => session))].filter(
    (session) => !isConfirmed(session) && !certain.some((end) => end.session === session),
  )
  const optional = [
    ...lost.map((call) => itemOf(call, undefined)),
    ...expired.map((session) => endOf(session, Infinity)),
  ]
  const chosen = subsets(optional).map((set) => [...certain, ...set])
  if (knowledge === 'nothing') return chosen.map((set) => [...completed, ...set])
  return chosen
    .flatMap((set) => zxidAssignments(set, freeZxids(completed, set.length)))
    .map((set) => [...completed, ...set])
}

/** A session expiry is observable only through SESSIONEXPIRED or an ephemeral node. */
const involvesSessionEnd = ({ operation, outcome }: Call): boolean =>
  (outcome.kind === 'ok' && outcome.result.error === 'SESSIONEXPIRED') ||
  (operation.op === 'multi' ? operation.operations : [operation]).some(
    (part) => 'flags' in part && part.flags % 2 === 1,
  )

const subsets = <A>(elements: readonly A[]): readonly (readonly A[])[] =>
  elements.reduce<readonly (readonly A[])[]>((sets, element) => sets.flatMap((set) => [set, [...set, element]]), [[]])

/** Returns every assignment of distinct zxids to the items. */
const zxidAssignments = (items: readonly Item[], zxids: readonly Zxids.Zxid[]): readonly (readonly Item[])[] => {
  const [first, ...rest] = items
  if (first === undefined) return [[]]
  return zxids.flatMap((zxid) =>
    zxidAssignments(
      rest,
      zxids.filter((other) => other !== zxid),
    ).map((placed) => [{ ...first, zxid }, ...placed]),
  )
}

/**
 * Returns the zxids that a write of unknown outcome might have. The candidates are the zxids that appear in stats, and
 * the next `count` zxids after each response. Zxids of completed writes are excluded.
 */
const freeZxids = (completed: readonly Item[], count: number): readonly Zxids.Zxid[] => {
  if (count === 0) return []
  const shown = ({ stat, results = [] }: PartialResult): readonly Zxids.Zxid[] => [
    ...[stat?.czxid, stat?.mzxid, stat?.pzxid].flatMap((zxid) => zxid ?? []),
    ...results.flatMap(shown),
  ]
  const positions = [Zxids.ZERO, ...completed.flatMap(({ zxid }) => (zxid === undefined ? [] : [zxid]))]
  const following = positions.flatMap(({ epoch, counter }) =>
    Array.from({ length: count }, (_, index) => Zxids.zxid(epoch, counter + index + 1)),
  )
  const all = [...following, ...completed.flatMap(({ response }) => (response === undefined ? [] : shown(response)))]
  const isTaken = (zxid: Zxids.Zxid): boolean =>
    Zxids.equals(zxid, Zxids.ZERO) ||
    completed.some((item) => item.isWrite && item.zxid !== undefined && Zxids.equals(zxid, item.zxid))
  return [...new Map(all.filter((zxid) => !isTaken(zxid)).map((zxid) => [Zxids.show(zxid), zxid])).values()]
}

/**
 * Returns the operations with their zxids. A read takes the zxid of its response, and a write takes the zxid of its
 * commit.
 */
const committed = ({ calls, commits = [] }: History): readonly Item[] => [
  ...calls
    .filter(isCompleted)
    .filter((call) => !isWrite(call))
    .map((call) => itemOf(call, call.outcome.zxid)),
  ...commits.flatMap(({ session, xid, zxid, internal, isRefused }): readonly Item[] => {
    if (isRefused === true) return []
    if (internal !== undefined) return [{ ...endOf(session, Infinity, zxid), operation: internal }]
    return calls
      .filter((call) => isWrite(call) && call.session === session && call.xid === xid)
      .map((call) => itemOf(call, zxid))
  }),
]

/** Returns true if `first` must precede `second` in every valid order. */
const precedes = (first: Item, second: Item): boolean =>
  isRequestedBefore(first, second) ||
  (second.isWrite && first.returned < second.invoked) ||
  (first.zxid !== undefined && second.zxid !== undefined && isZxidBefore(first, second, first.zxid, second.zxid))

/** If the connection breaks during a write, the write may execute after a read that is sent on the next connection. */
const isRequestedBefore = (first: Item, second: Item): boolean =>
  first.xid !== undefined &&
  second.xid !== undefined &&
  first.session === second.session &&
  first.xid < second.xid &&
  (first.response !== undefined || second.isWrite)

/** A successful write precedes the reads with the same zxid. Two writes with the same zxid have no valid order. */
const isZxidBefore = (first: Item, second: Item, one: Zxids.Zxid, other: Zxids.Zxid): boolean =>
  Zxids.isBefore(one, other) || (Zxids.equals(one, other) && first.isWrite && (second.isWrite || !isRefused(first)))

/** Returns true if the operation failed and therefore changed nothing. */
const isRefused = ({ response }: Item): boolean =>
  response !== undefined && [response, ...(response.results ?? [])].some(({ error }) => error !== 'OK')

const hasLegalOrder = (items: readonly Item[], preexisting: readonly bigint[]): boolean => {
  const service = createService()
  for (const session of preexisting) service.execute(session, { op: 'createSession', timeoutMs: 1 }, Zxids.ZERO)
  const extend = (rest: readonly Item[]): boolean =>
    rest.length === 0 ||
    rest.some((item) => {
      if (rest.some((other) => other !== item && precedes(other, item))) return false
      const mark = service.mark()
      const result = service.execute(item.session, item.operation, item.zxid ?? Zxids.ZERO)
      const isRight = item.response === undefined || isSame(result, item.response, item.zxid !== undefined)
      if (isRight && extend(rest.filter((other) => other !== item))) return true
      service.undo(mark)
      return false
    })
  return extend(items)
}

const isSame = (result: Result, recorded: PartialResult, hasZxids: boolean): boolean =>
  matchesResult(result, hasZxids ? recorded : withoutZxids(recorded))
