/** Messages from the server to clients, before encoding. */
import type { Zxid } from '../core/zxid.js'
import type { Acl } from './acl.js'
import type { ErrorCode } from './error.js'
import type { SessionId } from './session.js'
import type { Stat } from './stat.js'

/** The child names in a getChildren response. */
export type ChildNames = readonly string[] | SharedNames

/** A long list that is read lazily from the immutable tree. All readers of one version get the same object. */
export interface SharedNames extends Iterable<string> {
  /** The number of names. */
  readonly length: number
  /** An estimate of the total length of the names. */
  readonly characters: number
  /** An estimate of the memory that the list keeps alive, if it references the children and their descendants. */
  readonly subtreeBytes?: number
  /** Returns the suffix of the list that starts with this name. */
  readonly from: (name: string) => Iterable<string>
}

export interface ConnectResponse {
  readonly kind: 'ConnectResponse'
  /** The negotiated session timeout, or 0 if the session was rejected or has expired. */
  readonly timeoutMs: number
  /** The session id, or 0 if the session was rejected. */
  readonly sessionId: SessionId
  /** The 16-byte session password. It is all zeros if the session was rejected. */
  readonly password: Uint8Array
  /** `undefined` if the request omitted this byte. The response then omits it too. */
  readonly readOnly: boolean | undefined
}

/** The result of one operation in a multi. All create variants except `create` return a `create2` result. */
export type MultiResult =
  | { readonly op: 'create'; readonly path: string }
  | { readonly op: 'create2'; readonly path: string; readonly stat: Stat }
  | { readonly op: 'delete' | 'check' }
  | { readonly op: 'setData'; readonly stat: Stat }
  | { readonly op: 'error'; readonly error: ErrorCode }

/** The result of one read in a multiRead. Each read succeeds or fails independently. */
export type MultiReadResult =
  | { readonly op: 'getData'; readonly data: Uint8Array | null; readonly stat: Stat }
  | { readonly op: 'getChildren'; readonly children: ChildNames }
  | { readonly op: 'error'; readonly error: ErrorCode }

/** An identity in a whoAmI response. It never contains a password or a password digest. */
export interface ClientInfo {
  /** The authentication scheme, such as `ip` or `digest`. */
  readonly scheme: string
  /** The user name, or the client's address for the scheme `ip`. */
  readonly user: string
}

/**
 * The record that follows the reply header. Errors and empty responses have no body. Responses with the same layout
 * share a variant, so createContainer and createTTL use `create2`, and setACL uses `setData`.
 */
export type ResponseBody =
  | { readonly op: 'create'; readonly path: string }
  | { readonly op: 'create2'; readonly path: string; readonly stat: Stat }
  | { readonly op: 'setData' | 'exists'; readonly stat: Stat }
  | { readonly op: 'getData'; readonly data: Uint8Array | null; readonly stat: Stat }
  | { readonly op: 'reconfig'; readonly data: Uint8Array | null; readonly stat: Stat }
  | { readonly op: 'getACL'; readonly acl: readonly Acl[]; readonly stat: Stat }
  | { readonly op: 'getChildren'; readonly children: ChildNames }
  | { readonly op: 'getChildren2'; readonly children: ChildNames; readonly stat: Stat }
  | { readonly op: 'getAllChildrenNumber'; readonly count: number }
  | { readonly op: 'getEphemerals'; readonly paths: ChildNames }
  | { readonly op: 'sync'; readonly path: string | null }
  | { readonly op: 'multi'; readonly results: readonly MultiResult[] }
  | { readonly op: 'multiRead'; readonly results: readonly MultiReadResult[] }
  | { readonly op: 'addWatch' }
  | { readonly op: 'whoAmI'; readonly clients: readonly ClientInfo[] }
  | { readonly op: 'sasl'; readonly token: Uint8Array | null }

export interface Reply {
  readonly kind: 'Reply'
  readonly xid: number
  readonly zxid: Zxid
  readonly error: ErrorCode
  readonly body: ResponseBody | undefined
}

/** The change that triggered a watch (SESS-6). `NodeChildrenChanged` means that a child was created or deleted. */
export type WatchEventType = 'NodeCreated' | 'NodeDeleted' | 'NodeDataChanged' | 'NodeChildrenChanged'

/** A watch event. It is sent with xid −1 and the state SyncConnected. */
export interface WatchNotification {
  readonly kind: 'WatchNotification'
  readonly type: WatchEventType
  readonly path: string
  /**
   * The zxid of the transaction that caused the event. It is −1 (UNTRUSTED) for an event that the client missed while
   * disconnected, and for every event from ZooKeeper 3.8.
   */
  readonly zxid: Zxid
}

export type ClientMessage = ConnectResponse | Reply | WatchNotification
