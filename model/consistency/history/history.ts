/**
 * A client history records the invocation and the outcome of each call. A write whose outcome is unknown is called
 * indeterminate, like an `:info` operation in Jepsen.
 *
 * All timestamps come from one clock, and only their order matters. Each response carries the last zxid that its server
 * had applied. This zxid fixes the position of the call, so most checks need only a sort and one pass.
 *
 * The response to a write normally carries the write's own zxid. It may carry a later zxid if the write was pipelined
 * behind a sync. A history with such writes must include `commits`.
 *
 * Zxid 0 is the initial tree: a read with this zxid precedes every write. Only the checkers for histories with missing
 * zxids take it to mean "not recorded".
 *
 * A read follows the successful write with the same zxid. It may precede a rejected write with that zxid, even one that
 * was invoked later, because such a write changes nothing.
 */
import type { ReadRequest } from '../../../src/service/request.js'
import type { Zxid } from '../../../src/core/zxid.js'
import { compare, equals, show, ZERO } from '../../../src/core/zxid.js'
import type { WatchEventType } from '../../../src/service/response.js'
import type { SessionId } from '../../../src/service/session.js'
import { showSessionId } from '../../../src/service/session.js'
import type { PartialResult } from '../../sequential/result.js'
import type { Settings } from '../../sequential/context.js'
import type { Operation } from '../../sequential/service.js'
import { showResult } from '../../sequential/result.js'

/** How a call ended. `returned` is on the same clock as `Call.invoked`. */
export type CallOutcome =
  /** A response arrived, which may be an error. `zxid` is from its header. */
  | { readonly kind: 'ok'; readonly returned: number; readonly zxid: Zxid; readonly result: PartialResult }
  /** The call definitely had no effect. It was never sent, or was rejected for a reason outside the model. */
  | { readonly kind: 'fail'; readonly returned: number }
  /** No response arrived. The call takes effect at most once, at any time after its invocation (FWD-4). */
  | {
      readonly kind: 'unknown'
      /** The client stopped waiting, so the connection may still be open. */
      readonly isAbandoned?: true
    }

/** One request of a client, from its invocation to its outcome. */
export interface Call {
  /** The session that sent the request. */
  readonly session: SessionId
  /** The request number, which strictly increases within a session. */
  readonly xid: number
  /** The request, with full paths that include any chroot. */
  readonly operation: Operation
  /** A time before the client sent the request. */
  readonly invoked: number
  /** The response, or the reason why there is none. */
  readonly outcome: CallOutcome
}

/** An entry of the servers' commit log, which maps a zxid to its request. */
export interface Commit {
  /** The transaction's position in the log. */
  readonly zxid: Zxid
  /** The session of the request. */
  readonly session: SessionId
  /** The `xid` of the call that caused the transaction. */
  readonly xid: number
  /** The operation of a transaction without a client request, such as session creation or expiry. */
  readonly internal?: Operation
  /** The write was rejected because its session had moved. The sequential model skips it. */
  readonly isRefused?: boolean
}

/** A completed sync (READ-2). */
export interface Sync {
  /** The session whose later reads must be up to date. */
  readonly session: SessionId
  /** The request number, from the same sequence as `Call.xid`. */
  readonly xid: number
  /** A time before the client sent the request. */
  readonly invoked: number
  /** The last zxid that the responding server had applied. */
  readonly zxid: Zxid
}

/** A watch event that a session received (SESS-6). */
export interface WatchEvent {
  /** The session that had set the watch. */
  readonly session: SessionId
  /** The change that the event reports. */
  readonly type: WatchEventType
  /** The node that changed. For `NodeChildrenChanged`, it is the parent. */
  readonly path: string
  /** The arrival time at the client, on the same clock as the calls. */
  readonly receivedAt: number
}

/** A successful addWatch or removeWatches request (SESS-6). */
export interface PersistentWatch {
  /** The session that sent the request. */
  readonly session: SessionId
  /** The arrival time of the response. */
  readonly at: number
  /** The zxid of the response. */
  readonly zxid: Zxid
  /** The watched node. */
  readonly path: string
  /** Whether the watch covers the whole subtree. */
  readonly isRecursive: boolean
  /** Present for removeWatches, and absent for addWatch. */
  readonly isRemoved?: true
  /** The kind of the removed watch. Present only if the request removed a one-shot watch. */
  readonly oneShot?: 'data' | 'child'
}

/** A session's switch to a new connection. Its watches are lost unless the client restores them. */
export interface Reconnection {
  /** The session, which keeps its id. */
  readonly session: SessionId
  /** The time at which the client got the new connection. */
  readonly at: number
  /**
   * The time and zxid of the last setWatches response. The server may have been further than that zxid, but not further
   * than the session's next response. If the field is absent here and in all later reconnections, the checker
   * assumes that the client dropped its watches.
   */
  readonly restored?: { readonly at: number; readonly zxid: Zxid }
}

/** A client's observation that a session has ended, such as a rejected reconnect (SESS-1, SESS-2). */
export interface SessionEnd {
  /** The session that has ended, which need not be that of the observing client. */
  readonly session: SessionId
  /** A time by which the session had ended. */
  readonly receivedAt: number
}

/**
 * All that the clients observed in one run, which starts from the initial tree. All times come from one clock in any unit,
 * because only their order matters.
 */
export interface History {
  /** The reads and writes of every session that writes, and of any other sessions. Syncs belong in `syncs`. */
  readonly calls: readonly Call[]
  /** The completed syncs. */
  readonly syncs?: readonly Sync[]
  /** The watch events. If omitted, watches are not checked. */
  readonly events?: readonly WatchEvent[]
  /** The persistent watches that sessions added or removed. */
  readonly persistentWatches?: readonly PersistentWatch[]
  /** Required if watch events were recorded and any client lost a connection. */
  readonly reconnections?: readonly Reconnection[]
  /** The sessions known to have ended without an acknowledged closeSession. */
  readonly ends?: readonly SessionEnd[]
  /** The full commit log in zxid order, if available. It shows whether each indeterminate write took effect. */
  readonly commits?: readonly Commit[]
  /** The servers' settings and limits, under which `commits` are replayed. Defaults to those of `createService`. */
  readonly settings?: Settings
}

export type CompletedCall = Call & { readonly outcome: Extract<CallOutcome, { readonly kind: 'ok' }> }

/** Returns whether the call received a response, which may be an error. */
export const isCompleted = (call: Call): call is CompletedCall => call.outcome.kind === 'ok'

/** Returns whether the call has a response with a known zxid. Zxid 0 stands for a missing zxid. */
export const hasZxid = (call: Call): boolean => isCompleted(call) && !equals(call.outcome.zxid, ZERO)

/** Returns whether the client stopped waiting for the response. */
export const isAbandoned = ({ outcome }: Call): boolean => outcome.kind === 'unknown' && outcome.isAbandoned === true

/** Returns whether the call is a write. Syncs are recorded separately and never appear as calls. */
export const isWrite = (call: Call): boolean => !(call.operation.op in READS)

/** The record type makes the compiler check that every read operation is listed. */
const READS: Readonly<Record<ReadRequest['op'], true>> = {
  exists: true,
  getData: true,
  getACL: true,
  getChildren: true,
  getChildren2: true,
  getAllChildrenNumber: true,
  getEphemerals: true,
  multiRead: true,
}

export const isSessionOperation = ({ op }: Operation): boolean => op === 'createSession' || op === 'closeSession'

/** Compares two completed calls by the zxids of their responses. */
export const byZxid = (first: CompletedCall, second: CompletedCall): number =>
  compare(first.outcome.zxid, second.outcome.zxid)

/** Returns a key that uniquely identifies a request. */
export const requestKey = (session: SessionId, xid: number): string => `${session}/${xid}`

/** Formats the session, request and outcome of a call as one line. */
export const showCall = (call: Call): string => {
  const path = 'path' in call.operation ? ` ${call.operation.path}` : ''
  const response =
    call.outcome.kind === 'ok'
      ? `${showResult(call.outcome.result)}${hasZxid(call) ? ` at zxid ${show(call.outcome.zxid)}` : ''}`
      : call.outcome.kind
  return `${showSession(call.session)} #${call.xid} ${call.operation.op}${path} → ${response}`
}

/** Formats the session, type and path of a watch event. */
export const showEvent = ({ session, type, path }: WatchEvent): string => `${showSession(session)}: ${type} ${path}`

const showSession = (session: SessionId): string => `session ${showSessionId(session)}`
