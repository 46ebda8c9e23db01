/** Decoded client requests. There is one variant per opcode, named as in ZooKeeper. */
import type { Acl } from './acl.js'
import type { SessionId } from './session.js'
import type { Zxid } from '../core/zxid.js'

/** First frame of a connection. */
export interface ConnectRequest {
  readonly protocolVersion: number
  readonly lastZxidSeen: Zxid
  readonly timeoutMs: number
  /** The session to resume, or 0 to request a new session. */
  readonly sessionId: SessionId
  readonly password: Uint8Array
  /** `undefined` if the client omits this trailing byte. The response then omits it too. */
  readonly readOnly: boolean | undefined
}

/**
 * The fields common to all create requests. `flags` is not validated yet, and null data is preserved.
 *
 * @inline
 */
interface NewNode {
  readonly path: string
  readonly data: Uint8Array | null
  readonly acl: readonly Acl[] | null
  readonly flags: number
}

/**
 * A create request (opcode 1, 15, 19 or 21). The response includes a Stat, except for `create`. `flags` is ZooKeeper's
 * CreateMode: 0 persistent, 1 ephemeral, 2 sequential, 3 both, 4 container, 5 TTL, 6 sequential with TTL.
 */
export type CreateOperation =
  | ({ readonly op: 'create' | 'create2' } & NewNode)
  | ({ readonly op: 'createContainer' } & NewNode)
  /** A znode without children expires `ttlMs` after its last modification. The value is not validated yet. */
  | ({ readonly op: 'createTTL'; readonly ttlMs: bigint } & NewNode)

/** An operation that is allowed in a multi. A `version` is the expected data version, or −1 for any version. */
export type MultiOperation =
  | CreateOperation
  | { readonly op: 'delete'; readonly path: string; readonly version: number }
  | { readonly op: 'setData'; readonly path: string; readonly data: Uint8Array | null; readonly version: number }
  | { readonly op: 'check'; readonly path: string; readonly version: number }

/**
 * Replaces a znode's ACL (opcode 7).
 *
 * @inline
 */
export interface SetAclRequest {
  readonly op: 'setACL'
  readonly path: string
  readonly acl: readonly Acl[] | null
  /** The expected ACL version (aversion). */
  readonly version: number
}

/** A request that the leader orders (FWD-1). `op` is the name of ZooKeeper's opcode. */
export type WriteRequest =
  | Exclude<MultiOperation, { readonly op: 'check' }>
  | { readonly op: 'multi'; readonly operations: readonly MultiOperation[] }
  | SetAclRequest
  /** The leader issues this request for empty containers and expired TTL znodes. Clients can send it too. */
  | { readonly op: 'deleteContainer'; readonly path: string }
  /** An internal request from the server that accepted the client. `timeoutMs` is already negotiated. */
  | { readonly op: 'createSession'; readonly timeoutMs: number }
  | { readonly op: 'closeSession' }
  | ReconfigRequest

/**
 * A request to reconfigure the ensemble (opcode 16). `newMembers` replaces the configuration, while `joining` and
 * `leaving` change it incrementally. `leaving` lists server ids, and the other two fields list configuration lines.
 * Lists are comma-separated, and unused fields are null.
 *
 * @inline
 */
export interface ReconfigRequest {
  readonly op: 'reconfig'
  readonly joining: string | null
  readonly leaving: string | null
  readonly newMembers: string | null
  /** The expected version of the current configuration, or −1 (UNTRUSTED) for any version. */
  readonly fromConfig: Zxid
}

/**
 * A read of one znode that can set a watch.
 *
 * @inline
 */
export interface NodeRead {
  readonly op: 'exists' | 'getData' | 'getChildren' | 'getChildren2'
  readonly path: string
  readonly watch: boolean
}

/**
 * A read that is allowed in a multiRead. It cannot set a watch.
 *
 * @inline
 */
export interface MultiReadOperation {
  readonly op: 'getData' | 'getChildren'
  readonly path: string
}

/**
 * A request that a server answers from its own tree, which may be stale (READ-1). `op` is the name of ZooKeeper's
 * opcode.
 */
export type ReadRequest =
  | NodeRead
  /** getAllChildrenNumber counts all descendants of the znode. */
  | { readonly op: 'getACL' | 'getAllChildrenNumber'; readonly path: string }
  /** Lists the session's ephemeral znodes whose paths start with `prefix`. A null prefix matches all paths. */
  | { readonly op: 'getEphemerals'; readonly prefix: string | null }
  | { readonly op: 'multiRead'; readonly operations: readonly MultiReadOperation[] }

interface WatchLists {
  readonly relativeZxid: Zxid
  readonly dataWatches: readonly string[]
  readonly existWatches: readonly string[]
  readonly childWatches: readonly string[]
}

/** Re-registers a client's watches after a reconnect. Sent with xid −8. */
export type SetWatches =
  | ({ readonly op: 'setWatches' } & WatchLists)
  | ({
      readonly op: 'setWatches2'
      readonly persistentWatches: readonly string[]
      readonly recursiveWatches: readonly string[]
    } & WatchLists)

export type Request =
  | WriteRequest
  | ReadRequest
  | SetWatches
  /** The response echoes the path, even if it is null. */
  | { readonly op: 'sync'; readonly path: string | null }
  | { readonly op: 'ping' }
  /** `mode` is 0 for a persistent watch and 1 for a persistent recursive watch. It is not validated yet. */
  | { readonly op: 'addWatch'; readonly path: string; readonly mode: number }
  /** `watcherType` selects the kinds of watches. It is not validated yet. */
  | { readonly op: 'checkWatches' | 'removeWatches'; readonly path: string; readonly watcherType: number }
  /** Adds credentials to the connection. Sent with xid −4. */
  | { readonly op: 'auth'; readonly scheme: string; readonly auth: Uint8Array | null }
  /** One step of a SASL exchange. */
  | { readonly op: 'sasl'; readonly token: Uint8Array | null }
  | { readonly op: 'whoAmI' }
  /** A request with an undecodable body, or a multi with a disallowed operation. Fails with MARSHALLINGERROR (−5). */
  | { readonly op: 'malformed'; readonly opcode: number }
  /** An unknown opcode. The server responds with UNIMPLEMENTED (−6) and closes the connection. */
  | { readonly op: 'unimplemented'; readonly opcode: number }

/** Any request that follows the connect request. */
export interface ClientRequest {
  readonly xid: number
  readonly request: Request
}
