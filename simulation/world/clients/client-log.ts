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

type Recorded = Required<Omit<History, 'ends' | 'commits' | 'settings'>>

/** A sent request. Its outcome is unknown until the response arrives. */
export type SentRequest = Omit<Call, 'operation' | 'outcome'> & { readonly request: Request; outcome: CallOutcome }

/**
 * A connection that is re-registering its watches. The `since` field is the zxid up to which events were already
 * delivered.
 */
type Restoring = Omit<Reconnection, 'restored'> & { since: Zxid }

/** A timestamp later than any event. */
const NOT_YET = Number.MAX_SAFE_INTEGER

/** An interrupted or unfinished restoration has no zxid, and has delivered no events beyond `since`. */
const restoredAt = ({ session, at, since }: Restoring, endAt: number, zxid = since): Reconnection => ({
  session,
  at,
  restored: { at: endAt, zxid },
})

export class ClientLog {
  private readonly requests: SentRequest[] = []
  private readonly events: WatchEvent[] = []
  private readonly persistentWatches: PersistentWatch[] = []
  /** The client's connections. Each says when and at which zxid its restoration ended, if it had one. */
  private readonly reconnections: Reconnection[] = []
  private restoring: Restoring | undefined
  /** Pending requests, oldest first. src/client checks that responses arrive in this order. */
  private inFlight: SentRequest[] = []
  private session: SessionId = 0n

  /** `stamp` is the logical clock that all clients share, and must increase on every call. */
  constructor(private readonly stamp: () => number) {}

  /** Returns the requests sent so far, oldest first, in constant time. */
  sent(): readonly Readonly<SentRequest>[] {
    return this.requests
  }

  /** Returns the number of requests that can still get a response. They are the most recent ones. */
  pendingCount(): number {
    return this.inFlight.length
  }

  recorded(): Recorded {
    const { requests, events, persistentWatches, reconnections, restoring } = this
    return {
      calls: requests.flatMap(callsOf),
      syncs: requests.flatMap(syncsOf),
      events,
      persistentWatches,
      // Include the restoration in progress, with an end time later than any event.
      reconnections: restoring === undefined ? reconnections : [...reconnections, restoredAt(restoring, NOT_YET)],
    }
  }

  /** Returns the keys of all reconfiguration requests, which the client history excludes. */
  reconfigurations(): readonly string[] {
    return this.requests
      .filter(({ request }) => request.op === 'reconfig')
      .map(({ session, xid }) => requestKey(session, xid))
  }

  /** Records a request that is about to be sent. Its outcome is unknown until the response arrives. */
  sending(xid: number, request: Request): void {
    // Only setWatches requests have this field. It is the last zxid that the client has seen.
    if ('relativeZxid' in request && this.restoring !== undefined) this.restoring.since = request.relativeZxid
    if (xid <= 0) return
    const sent: SentRequest = {
      session: this.session,
      xid,
      request,
      invoked: this.stamp(),
      outcome: { kind: 'unknown' },
    }
    this.requests.push(sent)
    this.inFlight.push(sent)
  }

  /** Records a notification from the client. Returns the call that it completes, if any. */
  onNotice(notice: Notice<unknown>): Call | undefined {
    switch (notice.kind) {
      case 'SessionConnected':
        this.session = notice.sessionId
        if (notice.isRestoring) this.restoring = { session: this.session, at: this.stamp(), since: Zxids.ZERO }
        else this.reconnections.push({ session: this.session, at: this.stamp() })
        return undefined
      case 'WatchesRestored':
        this.endRestoration(notice.zxid)
        return undefined
      case 'ConnectionLost':
      case 'SessionEnded':
        // The pending requests get no response, so their outcomes stay unknown. Any watch restoration is interrupted.
        this.inFlight = []
        this.endRestoration(undefined)
        return undefined
      case 'WatchFired': {
        const { type, path } = notice.notification
        this.events.push({ session: this.session, type, path, receivedAt: this.stamp() })
        return undefined
      }
      case 'Completed':
        return notice.outcome.kind === 'Answered' ? this.recordResponse(notice.outcome.reply) : undefined
      case 'ProtocolViolated':
        return undefined
    }
  }

  /** Completes the oldest pending request and records its watch changes. Returns its call, if the model covers it. */
  private recordResponse(reply: Reply): Call | undefined {
    const { inFlight, persistentWatches, session, stamp } = this
    const sent = reply.xid > 0 ? inFlight.shift() : undefined
    if (sent === undefined) return undefined
    const { zxid } = reply
    sent.outcome = { kind: 'ok', returned: stamp(), zxid, result: resultOf(reply) }
    const watches = sent.outcome.result.error === 'OK' ? watchChangesOf(sent.request) : []
    for (const watch of watches) persistentWatches.push({ session, at: stamp(), zxid, ...watch })
    return callsOf(sent)[0]
  }

  /** An undefined `zxid` means that the restoration was interrupted, and resumes on the next connection. */
  private endRestoration(zxid: Zxid | undefined): void {
    if (this.restoring !== undefined) this.reconnections.push(restoredAt(this.restoring, this.stamp(), zxid))
    this.restoring = undefined
  }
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
