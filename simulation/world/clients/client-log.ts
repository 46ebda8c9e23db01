/**
 * Records one client's requests, responses and watch events for the history checkers (FWD-4, SESS-5, SESS-6).
 *
 * `stamp` returns the next logical time. Requests with an xid of 0 or less, such as pings, are internal and are not
 * recorded as calls.
 *
 * After a reconnect, a client restores its watches: it registers them again with a setWatches request.
 */
import type { Notice } from '../../../src/client/protocol.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Request } from '../../../src/service/request.js'
import type { Reply } from '../../../src/service/response.js'
import type { SessionId } from '../../../src/service/session.js'
import { addWatchMode, kindsOfType } from '../../../src/service/watcher-type.js'
import type {
  Call,
  CallOutcome,
  Commit,
  History,
  PersistentWatch,
  Reconnection,
  Sync,
  WatchEvent,
} from '../../../model/consistency/history/history.js'
import { requestKey } from '../../../model/consistency/history/history.js'
import { operationOf, resultOf } from './result.js'

export interface ClientLog {
  /** Records a request just before it is sent. */
  readonly sending: (xid: number, request: Request) => void
  /**
   * Records a notification from the client. If this completes a call that belongs in the client history, returns that
   * call.
   */
  readonly onNotice: (notice: Notice<unknown>) => Call | undefined
  readonly recorded: () => Recorded
  /** Returns the requests sent so far, oldest first, in constant time. */
  readonly sent: () => readonly Readonly<SentRequest>[]
  /** Returns the number of requests that can still get a response. They are the most recent ones. */
  readonly pendingCount: () => number
  /** Returns the keys of all reconfiguration requests, which the client history excludes. */
  readonly reconfigurations: () => readonly string[]
}

type Recorded = Required<Omit<History, 'ends' | 'commits'>>

/** A sent request. Its outcome is unknown until the response arrives. */
export type SentRequest = Omit<Call, 'operation' | 'outcome'> & { readonly request: Request; outcome: CallOutcome }

/**
 * A connection that is re-registering its watches. The `since` field is the zxid up to which events were already
 * delivered.
 */
type Restoring = Omit<Reconnection, 'restored'> & { since: Zxid }

/** A timestamp later than any event. */
const NOT_YET = Number.MAX_SAFE_INTEGER

interface Reconnections {
  readonly connected: (session: SessionId, isRestoring: boolean) => void
  /** Records the last seen zxid that the client sends in setWatches. */
  readonly onSetWatches: (seen: Zxid) => void
  /**
   * Ends watch restoration. An undefined `zxid` means that restoration was interrupted and resumes on the next
   * connection.
   */
  readonly restored: (zxid: Zxid | undefined) => void
  readonly all: () => readonly Reconnection[]
}

/**
 * Records each connection of a client. If the client restores its watches, the record also says when and at which zxid
 * the restoration ended. The calls arrive in the order `connected`, `onSetWatches`, `restored`.
 */
const makeReconnections = (stamp: () => number): Reconnections => {
  const finished: Reconnection[] = []
  // The restoration in progress. `since` is the last zxid that the client had seen when it sent setWatches.
  let restoring: Restoring | undefined
  return {
    connected: (session, isRestoring) => {
      if (isRestoring) restoring = { session, at: stamp(), since: Zxids.ZERO }
      else finished.push({ session, at: stamp() })
    },
    onSetWatches: (seen) => {
      if (restoring !== undefined) restoring.since = seen
    },
    restored: (zxid) => {
      if (restoring === undefined) return
      const { session, at, since } = restoring
      // An interrupted restoration has no zxid, and has delivered no events beyond `since`.
      finished.push({ session, at, restored: { at: stamp(), zxid: zxid ?? since } })
      restoring = undefined
    },
    all: () => {
      if (restoring === undefined) return finished
      const { session, at, since } = restoring
      // Include the restoration in progress, with an end time later than any event.
      return [...finished, { session, at, restored: { at: NOT_YET, zxid: since } }]
    },
  }
}

/** The contents of one client's log. */
interface LogState {
  readonly stamp: () => number
  readonly requests: SentRequest[]
  readonly events: WatchEvent[]
  readonly persistentWatches: PersistentWatch[]
  readonly reconnections: Reconnections
  /** Pending requests, oldest first. src/client checks that responses arrive in this order. */
  inFlight: SentRequest[]
  session: SessionId
}

/** Creates an empty log. `stamp` is the logical clock that all clients share, and must increase on every call. */
export const makeClientLog = (stamp: () => number): ClientLog => {
  const reconnections = makeReconnections(stamp)
  const log: LogState = {
    stamp,
    reconnections,
    requests: [],
    events: [],
    persistentWatches: [],
    inFlight: [],
    session: 0n,
  }
  return {
    sending: (xid, request) => recordRequest(log, xid, request),
    onNotice: (notice) => recordNotice(log, notice),
    sent: () => log.requests,
    pendingCount: () => log.inFlight.length,
    recorded: () => ({
      calls: log.requests.flatMap(callsOf),
      syncs: log.requests.flatMap(syncsOf),
      events: log.events,
      persistentWatches: log.persistentWatches,
      reconnections: reconnections.all(),
    }),
    reconfigurations: () =>
      log.requests
        .filter(({ request }) => request.op === 'reconfig')
        .map(({ session, xid }) => requestKey(session, xid)),
  }
}

/** Records a request that is about to be sent. Its outcome is unknown until the response arrives. */
const recordRequest = (log: LogState, xid: number, request: Request): void => {
  // Only setWatches requests have this field. It is the last zxid that the client has seen.
  if ('relativeZxid' in request) log.reconnections.onSetWatches(request.relativeZxid)
  if (xid <= 0) return
  const sent: SentRequest = { session: log.session, xid, request, invoked: log.stamp(), outcome: { kind: 'unknown' } }
  log.requests.push(sent)
  log.inFlight.push(sent)
}

/** Records a notification from the client. Returns the call that it completes, if any. */
const recordNotice = (log: LogState, notice: Notice<unknown>): Call | undefined => {
  switch (notice.kind) {
    case 'SessionConnected':
      log.session = notice.sessionId
      log.reconnections.connected(log.session, notice.isRestoring)
      return undefined
    case 'WatchesRestored':
      log.reconnections.restored(notice.zxid)
      return undefined
    case 'ConnectionLost':
    case 'SessionEnded':
      // The pending requests get no response, so their outcomes stay unknown. Any watch restoration is interrupted.
      log.inFlight = []
      log.reconnections.restored(undefined)
      return undefined
    case 'WatchFired': {
      const { type, path } = notice.notification
      log.events.push({ session: log.session, type, path, receivedAt: log.stamp() })
      return undefined
    }
    case 'Completed':
      return notice.outcome.kind === 'Answered' ? recordResponse(log, notice.outcome.reply) : undefined
    case 'ProtocolViolated':
      return undefined
  }
}

/** Completes the oldest pending request and records its watch changes. Returns its call, if the model covers it. */
const recordResponse = ({ inFlight, persistentWatches, session, stamp }: LogState, reply: Reply): Call | undefined => {
  const sent = reply.xid > 0 ? inFlight.shift() : undefined
  if (sent === undefined) return undefined
  const { zxid } = reply
  sent.outcome = { kind: 'ok', returned: stamp(), zxid, result: resultOf(reply) }
  const watches = sent.outcome.result.error === 'OK' ? watchChangesOf(sent.request) : []
  for (const watch of watches) persistentWatches.push({ session, at: stamp(), zxid, ...watch })
  return callsOf(sent)[0]
}

/** Builds the input of the history checkers: the records of all clients, concatenated, and the servers' commit log. */
export const historyOf = (clients: readonly { readonly log: ClientLog }[], commits: readonly Commit[]): History => {
  const records = clients.map((client) => client.log.recorded())
  return {
    calls: records.flatMap((record) => record.calls),
    syncs: records.flatMap((record) => record.syncs),
    events: records.flatMap((record) => record.events),
    persistentWatches: records.flatMap((record) => record.persistentWatches),
    reconnections: records.flatMap((record) => record.reconnections),
    commits,
  }
}

/** Returns the request as a call, or an empty list if the sequential model does not cover it. */
const callsOf = ({ session, xid, request, invoked, outcome }: SentRequest): readonly Call[] => {
  const operation = request.op === 'reconfig' ? undefined : operationOf(request)
  return operation === undefined ? [] : [{ session, xid, operation, invoked, outcome }]
}

/** Returns a record for a successful sync request, and an empty list otherwise. */
const syncsOf = ({ session, xid, request, invoked, outcome }: SentRequest): readonly Sync[] =>
  request.op === 'sync' && outcome.kind === 'ok' && outcome.result.error === 'OK'
    ? [{ session, xid, invoked, zxid: outcome.zxid }]
    : []

/**
 * Returns the watches that an addWatch or removeWatches request changes. Despite its name, `PersistentWatch` also
 * records the removal of a one-shot watch. Reads set such watches, so only their removal appears here.
 */
const watchChangesOf = (request: Request): readonly Omit<PersistentWatch, 'session' | 'at' | 'zxid'>[] => {
  if (request.op === 'addWatch') return [{ path: request.path, isRecursive: request.mode === addWatchMode.recursive }]
  if (request.op !== 'removeWatches') return []
  return (kindsOfType(request.watcherType) ?? []).map((kind) => ({
    path: request.path,
    isRecursive: kind === 'recursive',
    isRemoved: true,
    // Data and child watches are the one-shot kinds.
    ...((kind === 'data' || kind === 'child') && { oneShot: kind }),
  }))
}
