/** Converts history events to the input of the consistency checkers. Line numbers serve as timestamps. */
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, fromNullable, left, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import type {
  Call,
  CallOutcome,
  History,
  Reconnection,
  SessionEnd,
  Sync,
  WatchEvent,
} from '../../model/consistency/history/history.js'
import { failureOf } from '../../model/sequential/result.js'
import type { PartialResult } from '../../model/sequential/result.js'
import { append } from '../../model/consistency/lists.js'
import type { Zxid } from '../../src/core/zxid.js'
import { isAfter, max, ZERO } from '../../src/core/zxid.js'
import type { SessionId } from '../../src/service/session.js'
import { readEvent } from './codec.js'
import { isRead, meaningOf } from './errors.js'
import type { HistoryOperation, HistoryEvent, RecordedKind, ViolationKind } from './event.js'
import { canonicalCall, normalize, variantOf } from './response.js'
import type { SessionNames } from './sessions.js'
import { makeSessionNames } from './sessions.js'
import { operationOf, modelResultOf, zxidOf } from './values.js'

/**
 * The source of the responses. `wire` means unaltered replies from servers that use no ACLs, quotas or throttling. The
 * model must then reproduce every reply, including errors.
 */
export type Origin = 'any client' | 'wire'

/** The mutable state of a history parser. */
export interface ParsedHistory {
  readonly origin: Origin
  readonly sessions: SessionNames
  /** Outstanding requests, keyed by session and xid. */
  readonly open: Map<string, Invocation>
  readonly lastXids: Map<SessionId, number>
  /** The latest request of each session that a server has answered, and the line of the reply. */
  readonly lastReplies: Map<SessionId, Invocation & { readonly returned: number }>
  /** The first violation of the client protocol. The checker reports it without consulting the model. */
  observed: ObservedViolation | undefined
  readonly calls: Call[]
  readonly syncs: Sync[]
  readonly events: WatchEvent[]
  readonly reconnections: Reconnection[]
  readonly ends: SessionEnd[]
  /** The optional event kinds that the header declares. Undefined before the first event. */
  records: readonly RecordedKind[] | undefined
  /** False if any response lacks a zxid. The checker must then search for the order. */
  hasZxids: boolean
  /** True if the header declares that the zxids in reply headers have ZooKeeper's meaning. */
  hasExactZxids: boolean
  /** Lines that the checkers cannot use, by reason. */
  readonly unchecked: Map<string, number[]>
  /** Lines of rejected requests, by error. */
  readonly rejected: Map<string, number[]>
  /** The paths for which a session's read failed with NOAUTH. Servers may drop its watch events for these paths. */
  readonly unreadable: Set<string>
  /** Sessions that have received SESSIONEXPIRED. */
  readonly expired: Set<SessionId>
  /** Sessions whose close has succeeded. */
  readonly closed: Set<SessionId>
  /** The most recent timestamp. */
  lastAt: number
  /** The first line whose timestamp is lower than the previous timestamp. */
  unsortedLine: number | undefined
}

/** A violation of the client protocol that the recorder stated, or that the order of the replies shows. */
export interface ObservedViolation {
  readonly kind: ViolationKind
  readonly text: string
  readonly evidence: readonly CitedLine[]
}

export type CitedLine = readonly [line: number, text: string]

interface Invocation {
  readonly session: SessionId
  readonly xid: number
  readonly invoked: number
  readonly operation: HistoryOperation
}

/** Returns the parser state for an empty history. */
export const createParsedHistory = (origin: Origin = 'any client'): ParsedHistory => ({
  origin,
  sessions: makeSessionNames(),
  open: new Map(),
  lastXids: new Map(),
  lastReplies: new Map(),
  observed: undefined,
  calls: [],
  syncs: [],
  events: [],
  reconnections: [],
  ends: [],
  records: undefined,
  hasZxids: true,
  hasExactZxids: false,
  unchecked: new Map(),
  rejected: new Map(),
  unreadable: new Set(),
  expired: new Set(),
  closed: new Set(),
  lastAt: -Infinity,
  unsortedLine: undefined,
})

type EventOf<K extends HistoryEvent['event']> = Extract<HistoryEvent, { readonly event: K }>
type Read = Either<string, undefined>

const DONE: Read = right(undefined)
/** The outcome of a request for which the client stopped waiting. It may still take effect. */
const ABANDONED: CallOutcome = { kind: 'unknown', isAbandoned: true }
const UNDECLARED_WATCHES = 'watch events need "records": ["connections", "watches"] in the header.'
const ZXID_TOO_LARGE = 'a zxid has more than 64 bits'

/** Adds an event to the history. Returns an error if the event is invalid at this position. */
export const read = (reading: ParsedHistory, line: number, event: HistoryEvent): Read => {
  const isFirst = reading.records === undefined
  reading.records ??= []
  const { sessions } = reading
  if (event.event !== 'history' && event.at !== undefined) {
    // Line order must be real-time order. The checker reports the first line that goes back in time.
    if (event.at < reading.lastAt) reading.unsortedLine ??= line
    reading.lastAt = event.at
  }
  switch (event.event) {
    case 'history':
      if (!isFirst) return left('the header must be the first line')
      reading.records = event.records ?? []
      reading.hasExactZxids = event.zxids === 'exact'
      return DONE
    case 'invoke':
      return addInvocation(reading, line, event)
    case 'return':
      return pipe(
        takeInvocation(reading, event),
        chain((invocation) => addResponse(reading, line, event, invocation)),
      )
    case 'unknown':
      // A client library may stop waiting for a request while the connection is still open.
      return addOutcome(reading, event, reading.origin === 'wire' ? { kind: 'unknown' } : ABANDONED)
    case 'unsent':
      // A request that was never sent certainly had no effect.
      return addOutcome(reading, event, { kind: 'fail', returned: line })
    case 'watch':
      if (!hasWatches(reading)) append(reading.unchecked, UNDECLARED_WATCHES, line)
      reading.events.push({
        session: sessions.idOf(event.session),
        type: event.type,
        path: event.path,
        receivedAt: line,
      })
      return DONE
    case 'connected':
      reading.reconnections.push({ session: sessions.idOf(event.session), at: line })
      return DONE
    case 'restored':
      return addRestoration(reading, line, event)
    case 'expired':
      reading.ends.push({ session: sessions.idOf(event.session), receivedAt: line })
      return DONE
    case 'violation':
      reading.observed ??= statedViolation(reading, line, event)
      return DONE
  }
}

/** Parses one line of JSON and adds its event to the history. Returns an error if the line is invalid. */
export const readText = (reading: ParsedHistory, line: number, text: string): Read =>
  pipe(
    // `trim` also removes a byte order mark, which some Windows tools write.
    readEvent(text.trim()),
    chain((event) => read(reading, line, event)),
  )

// --- violations of the client protocol

const showRequest = ({ sessions }: ParsedHistory, { session, xid, operation }: Invocation): string =>
  `session ${sessions.nameOf(session)} #${xid} ${operation.op}${'path' in operation ? ` ${operation.path}` : ''}`

/** The maximum number of outstanding requests that the evidence of a stated violation lists. */
const MAX_OUTSTANDING_SHOWN = 4

/** Returns the violation that a recorder stated, with the oldest outstanding requests of the session as evidence. */
const statedViolation = (reading: ParsedHistory, line: number, event: EventOf<'violation'>): ObservedViolation => {
  const { session, kind, text } = event
  const outstanding = [...reading.open.values()]
    .filter((invocation) => reading.sessions.nameOf(invocation.session) === session)
    .slice(0, MAX_OUTSTANDING_SHOWN)
    .map((invocation) => [invocation.invoked, `${showRequest(reading, invocation)}: invoked`] as const)
  return {
    kind,
    text,
    evidence: [...outstanding, [line, session === undefined ? text : `session ${session}: ${text}`]],
  }
}

/** Checks that a server's reply follows the replies to all earlier requests of the session, including syncs (FWD-2). */
const checkReplyOrder = (reading: ParsedHistory, line: number, invocation: Invocation): void => {
  const later = reading.lastReplies.get(invocation.session)
  if (later === undefined || later.xid < invocation.xid) {
    reading.lastReplies.set(invocation.session, { ...invocation, returned: line })
    return
  }
  reading.observed ??= {
    kind: 'reordered-reply',
    text: `the server replied to request ${later.xid} before request ${invocation.xid}`,
    evidence: [
      [invocation.invoked, `${showRequest(reading, invocation)}: invoked`],
      [later.invoked, `${showRequest(reading, later)}: invoked`],
      [later.returned, `${showRequest(reading, later)}: returned`],
      [line, `${showRequest(reading, invocation)}: returned`],
    ],
  }
}

// --- requests and their outcomes

const keyOf = ({ session, xid }: { readonly session: string; readonly xid: number }): string => `${session}/${xid}`

/** Records a request as outstanding. Fails unless its xid exceeds the session's previous xid. */
const addInvocation = (reading: ParsedHistory, line: number, event: EventOf<'invoke'>): Read => {
  const { xid, operation } = event
  const session = reading.sessions.idOf(event.session)
  const last = reading.lastXids.get(session)
  if (last !== undefined && xid <= last)
    return left(`xid ${xid} must be greater than xid ${last}, the previous xid of this session`)
  reading.lastXids.set(session, xid)
  reading.open.set(keyOf(event), { session, xid, invoked: line, operation })
  return DONE
}

/** Removes and returns the outstanding request that the event completes. */
const takeInvocation = (
  { open }: ParsedHistory,
  event: EventOf<'return' | 'unknown' | 'unsent'>,
): Either<string, Invocation> => {
  const invocation = open.get(keyOf(event))
  open.delete(keyOf(event))
  return fromNullable(`request ${event.xid} of session ${event.session} is not outstanding`)(invocation)
}

/** Completes an outstanding request that got no response. */
const addOutcome = (reading: ParsedHistory, event: EventOf<'unknown' | 'unsent'>, outcome: CallOutcome): Read =>
  pipe(
    takeInvocation(reading, event),
    chain((invocation) => addCall(reading, invocation, outcome)),
  )

/** Converts a request to a call. A sync gives none, because the checkers handle syncs separately. */
const callsOf = ({ operation, ...invocation }: Invocation, outcome: CallOutcome): readonly Call[] =>
  operation.op === 'sync' ? [] : [{ ...invocation, operation: operationOf(operation), outcome }]

/** Adds a request and its outcome to the history. */
const addCall = ({ calls }: ParsedHistory, invocation: Invocation, outcome: CallOutcome): Read => {
  calls.push(...callsOf(invocation, outcome))
  return DONE
}

interface Response {
  readonly line: number
  readonly zxid: Zxid | undefined
  readonly result: PartialResult
}

/**
 * Completes a request with its response. A reply from the wire is taken literally. A result from a client library is
 * first interpreted, because the library may have produced it.
 */
const addResponse = (reading: ParsedHistory, line: number, event: EventOf<'return'>, invocation: Invocation): Read => {
  const zxid = event.zxid === undefined ? undefined : zxidOf(event.zxid)
  const result = modelResultOf(event.result, reading.sessions)
  if ((event.zxid !== undefined && zxid === undefined) || result === undefined) return left(ZXID_TOO_LARGE)
  // Servers and client libraries report a missing zxid as 0 or −1. On the wire, 0 also stands for an empty tree.
  const isKnown = zxid !== undefined && (reading.origin === 'wire' ? zxid.epoch >= 0 : isAfter(zxid, ZERO))
  const response = { line, zxid: isKnown ? zxid : undefined, result }
  return (reading.origin === 'wire' ? keepResponse : interpret)(reading, invocation, response)
}

/** Records a response that the model must reproduce. Also tracks syncs, closed sessions and missing zxids. */
const keepResponse = (reading: ParsedHistory, invocation: Invocation, { line, zxid, result }: Response): Read => {
  const { operation, ...request } = invocation
  if (operation.op === 'closeSession' && result.error === 'OK') {
    // A client library handles a second close itself, without contacting a server.
    if (zxid === undefined && reading.closed.has(invocation.session)) return DONE
    reading.closed.add(invocation.session)
  }
  checkReplyOrder(reading, line, invocation)
  // ZERO below is a placeholder. Clearing `hasZxids` makes the checker search for the order instead.
  if (zxid === undefined) reading.hasZxids = false
  if (operation.op === 'sync' && result.error === 'OK') reading.syncs.push({ ...request, zxid: zxid ?? ZERO })
  return addCall(reading, invocation, { kind: 'ok', returned: line, zxid: zxid ?? ZERO, result })
}

/** Records a call's outcome according to the `Meaning` of its error code. */
const interpret = (
  reading: ParsedHistory,
  invocation: Invocation,
  { line, zxid, result: reported }: Response,
): Read => {
  const { session } = invocation
  // A stat in the response shows that the request was really `create2` or `getChildren2`.
  const operation = variantOf(invocation.operation, reported)
  const { result, unchecked } = normalize(operation, reported)
  const error = failureOf(result)
  for (const reason of new Set(unchecked)) append(reading.unchecked, reason, line)
  if (error === 'SESSIONEXPIRED') reading.expired.add(session)
  switch (meaningOf(operation.op, error)) {
    case 'modelled':
      if (reading.expired.has(session) && operation.op !== 'closeSession')
        append(reading.unchecked, 'a session continues after SESSIONEXPIRED. Give each new session a new name.', line)
      return keepResponse(reading, { ...invocation, operation }, { line, zxid, result })
    case 'rejected':
      append(reading.rejected, error, line)
      // A client library may reject a request itself, ahead of earlier replies. Such an error has no zxid.
      if (zxid !== undefined) checkReplyOrder(reading, line, invocation)
      // A server may drop watch events for a path that the session cannot read.
      if (error === 'NOAUTH' && isRead(operation.op) && 'path' in operation)
        reading.unreadable.add(pathKey(session, operation.path))
      return addCall(reading, invocation, { kind: 'fail', returned: line })
    case 'expired':
      // An error that the client library raised itself has no zxid.
      if (zxid === undefined) return addCall(reading, invocation, ABANDONED)
      reading.ends.push({ session, receivedAt: line })
      return addCall(reading, invocation, { kind: 'fail', returned: line })
    case 'indeterminate':
      return addCall(reading, invocation, ABANDONED)
    case 'unmodelled': {
      const reason = `${error} from ${operation.op} is not modelled. If you expect this error, record it as an "unknown" event.`
      append(reading.unchecked, reason, line)
      return addCall(reading, invocation, ABANDONED)
    }
  }
}

// --- connections

/** Marks the session's latest connection as having re-registered its watches. */
const addRestoration = ({ sessions, reconnections }: ParsedHistory, line: number, event: EventOf<'restored'>): Read => {
  const session = sessions.idOf(event.session)
  const zxid = zxidOf(event.zxid)
  if (zxid === undefined) return left(ZXID_TOO_LARGE)
  const at = reconnections.findLastIndex((each) => each.session === session)
  const latest = reconnections[at]
  if (latest === undefined)
    return left(`session ${event.session} has a "restored" event without an earlier "connected" event`)
  reconnections[at] = { ...latest, restored: { at: line, zxid: max(zxid, ZERO) } }
  return DONE
}

const hasWatches = ({ records = [] }: ParsedHistory): boolean =>
  records.includes('connections') && records.includes('watches')

const pathKey = (session: SessionId, path: string): string => `${session} ${path}`

/** Returns the key of a read's watch, or undefined if the call sets no watch. */
const watchKeyOf = ({ session, operation }: Call): string | undefined =>
  'watch' in operation && operation.watch ? pathKey(session, operation.path) : undefined

/** Clears the watch flag of a read if the session may not receive the event. */
const withoutHiddenWatch = (hidden: ReadonlySet<string | undefined>, call: Call): Call =>
  'watch' in call.operation && hidden.has(watchKeyOf(call))
    ? { ...call, operation: { ...call.operation, watch: false } }
    : call

/** Returns the history so far. Outstanding requests get an unknown outcome. */
export const historyOf = (reading: ParsedHistory): History => {
  const { calls, syncs, ends, reconnections, open, records = [] } = reading
  const unanswered = [...open.values()].flatMap((invocation) => callsOf(invocation, { kind: 'unknown' }))
  const hasConnections = records.includes('connections')
  const allCalls = [...calls, ...unanswered]
  // Unaltered server replies, which involve no ACLs, need none of the allowances for client libraries below.
  const isUnaltered = reading.origin === 'wire'
  // A server may drop the events for a path that the session cannot read, so ignore such watches and their events.
  // Events for paths that the session never watched are kept, because no ACL can explain them.
  const watched = isUnaltered ? [] : allCalls.map(watchKeyOf)
  const hidden = new Set(watched.filter((key) => key !== undefined && reading.unreadable.has(key)))
  const events = reading.events.filter(({ session, path }) => !hidden.has(pathKey(session, path)))
  return {
    calls: isUnaltered ? allCalls : allCalls.map((call) => canonicalCall(withoutHiddenWatch(hidden, call))),
    syncs,
    ends,
    ...(hasConnections ? { reconnections } : {}),
    ...(hasWatches(reading) ? { events } : {}),
  }
}
