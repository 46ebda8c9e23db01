/**
 * The client history format, with one JSON event per line. Clients in any language can write it.
 * **Line order represents real time.** Write `invoke` before sending the request, and write every other event after
 * receiving it. If several processes record events, merge their lines by time.
 * **Record every client that writes.** Start with an empty ensemble, or under a path that no other client uses.
 * Common fields:
 * - `session`: the session id in hexadecimal (`0x…`), or any name that the recorder chooses.
 * - `xid`: the request number, which increases within a session. The outcome of a request repeats it.
 * - zxids: `epoch:counter` in decimal, or all 64 bits as `0x…`.
 * - `at`: an optional timestamp in any unit. It must not decrease.
 * The JSON Schema is in docs/schemas/history.schema.json.
 */
import type { ProtocolViolation } from '../../src/client/protocol.js'
import type { ErrorName } from '../../src/service/error.js'
import type { WatchEventType } from '../../src/service/response.js'

export type HistoryEvent =
  | HeaderEvent
  /** A client sends a request. Earlier requests may still be outstanding. */
  | (SessionFields & { readonly event: 'invoke'; readonly xid: number; readonly operation: HistoryOperation })
  /** A result or an error (see errors.ts). `zxid` is from the reply header, if the client library exposes it. */
  | (SessionFields & {
      readonly event: 'return'
      readonly xid: number
      readonly zxid?: string | undefined
      readonly result: HistoryResult
    })
  /** The outcome is unknown, because the connection was lost or the client timed out. */
  | (SessionFields & { readonly event: 'unknown'; readonly xid: number })
  /** The request had no effect, because the client never sent it. */
  | (SessionFields & { readonly event: 'unsent'; readonly xid: number })
  /** The client received an event for a watch that an earlier read registered. */
  | (SessionFields & { readonly event: 'watch'; readonly type: WatchEventType; readonly path: string })
  /** The session moved to a new connection. Its watches are lost unless the client re-registers them. */
  | (SessionFields & { readonly event: 'connected' })
  /**
   * The client has finished re-registering its watches. Until then, the new connection may deliver only watch events
   * for changes that the client missed. `zxid` is from the header of the last reply.
   */
  | (SessionFields & { readonly event: 'restored'; readonly zxid: string })
  /** A server confirmed that the session has expired. */
  | (SessionFields & { readonly event: 'expired' })
  | ViolationEvent

/** A violation of the client protocol that the recorder observed. It makes the verdict a violation. */
export interface ViolationEvent {
  readonly event: 'violation'
  readonly at?: number | undefined
  /** Absent if the client had no session yet. */
  readonly session?: string | undefined
  readonly kind: ViolationKind
  /** What the recorder observed, such as "the server replied to request 8 before request 7". */
  readonly text: string
}

export type ViolationKind =
  | ProtocolViolation
  /** A request got no reply, although its connection stayed open. */
  | 'missing-reply'
  /** A valid request failed with an error that no state of the service explains. */
  | 'unexpected-error'
  /** A session expired well before its timeout. */
  | 'early-expiry'
  /** A standalone server stopped accepting sessions for some time. */
  | 'crash'
  /** No server granted a session before the recorder gave up. */
  | 'unavailable'

/** The first line of a history. */
export interface HeaderEvent {
  readonly event: 'history'
  readonly version: 1
  /**
   * The optional event kinds that are recorded completely. If the history has watch events but does not declare them
   * here, the verdict is inconclusive.
   */
  readonly records?: readonly RecordedKind[] | undefined
  /**
   * `exact` declares that each reply header has the last zxid that its server had applied, as in Apache ZooKeeper. By
   * default, these zxids are only a hint and never cause a violation.
   */
  readonly zxids?: 'hint' | 'exact' | undefined
  /** Free text, such as the name of the recording tool. */
  readonly note?: string | undefined
}

/** An optional event kind. `watches` requires `connections`. */
export type RecordedKind = 'connections' | 'watches'

interface SessionFields {
  readonly at?: number | undefined
  readonly session: string
}

/** Node data as text, base64-encoded bytes or null. */
export type Data = string | { readonly base64: string } | null

/**
 * An operation that a multi can contain. `mode` defaults to PERSISTENT, and an absent `version` matches any version.
 */
export type HistoryMultiOperation =
  | {
      readonly op: 'create' | 'create2'
      readonly path: string
      readonly data?: Data | undefined
      readonly mode?: CreateMode | undefined
    }
  | { readonly op: 'delete'; readonly path: string; readonly version?: number | undefined }
  | { readonly op: 'check'; readonly path: string; readonly version?: number | undefined }
  | {
      readonly op: 'setData'
      readonly path: string
      readonly data?: Data | undefined
      readonly version?: number | undefined
    }

export type CreateMode = 'PERSISTENT' | 'EPHEMERAL' | 'PERSISTENT_SEQUENTIAL' | 'EPHEMERAL_SEQUENTIAL'

export type HistoryOperation =
  /** `check` is valid only inside a multi. */
  | Exclude<HistoryMultiOperation, { readonly op: 'check' }>
  /** The operations succeed or fail atomically. */
  | { readonly op: 'multi'; readonly operations: readonly HistoryMultiOperation[] }
  | {
      readonly op: 'exists' | 'getData' | 'getChildren' | 'getChildren2'
      readonly path: string
      readonly watch?: boolean | undefined
    }
  | { readonly op: 'sync' }
  | { readonly op: 'closeSession' }

/** The result that the client observed. Absent fields are not checked. */
export interface HistoryResult extends HistorySingleResult {
  /** For a multi, one result per operation. */
  readonly results?: readonly HistorySingleResult[] | undefined
}

export interface HistorySingleResult {
  /** Absent on success. */
  readonly error?: ErrorName | undefined
  /** The path of the created node. */
  readonly path?: string | undefined
  readonly data?: Data | undefined
  readonly children?: readonly string[] | undefined
  readonly stat?: HistoryStat | undefined
}

/** A node's stat, without the timestamps and the ACL version. */
export interface HistoryStat {
  readonly czxid?: string | undefined
  readonly mzxid?: string | undefined
  readonly pzxid?: string | undefined
  readonly version?: number | undefined
  readonly cversion?: number | undefined
  /** The owner, named as in the `session` fields, or `0x0` for a persistent node. */
  readonly ephemeralOwner?: string | undefined
  readonly dataLength?: number | undefined
  readonly numChildren?: number | undefined
}
