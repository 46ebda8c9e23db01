/**
 * The requests of raw clients, as plain JSON. They may be invalid, because a raw client sends them without validation.
 *
 * An omitted field has its simplest value: empty data, the open ACL, a persistent node, any version, no watch. The
 * shrinker therefore simplifies a request by removing fields.
 */
import type { Zxid } from '../../src/core/zxid.js'
import type { Acl } from '../../src/service/acl.js'
import { OPEN } from '../../src/service/acl.js'
import type { MultiOperation, MultiReadOperation, NodeRead, Request } from '../../src/service/request.js'
import type { SaslAttempt } from './sasl-logins.js'
import { saslTokens } from './sasl-logins.js'

/** Node data, with one character per byte. Null differs from empty data. */
export type RawData = string | null

interface NewNode {
  readonly path: string
  readonly data?: RawData
  readonly acl?: readonly Acl[]
  /** ZooKeeper's create mode: 1 ephemeral, 2 sequential, 3 both, 4 container, 5 TTL, 6 sequential TTL. */
  readonly flags?: number
}

/** A write that is valid both alone and in a multi. */
export type RawWrite =
  | ({ readonly op: 'create' | 'create2' | 'createContainer' } & NewNode)
  | ({ readonly op: 'createTTL'; readonly ttlMs: number } & NewNode)
  | { readonly op: 'setData'; readonly path: string; readonly data?: RawData; readonly version?: number }
  | { readonly op: 'delete'; readonly path: string; readonly version?: number }

export type RawOperation = RawWrite | { readonly op: 'check'; readonly path: string; readonly version?: number }

interface OneShotWatches {
  readonly dataWatches: readonly string[]
  readonly existWatches: readonly string[]
  readonly childWatches: readonly string[]
}

export type RawRequest =
  | RawWrite
  | { readonly op: 'multi'; readonly operations: readonly RawOperation[] }
  /** Abbreviates a multi that creates or deletes the children named 0 to `count` − 1. */
  | { readonly op: 'createChildren' | 'deleteChildren'; readonly path: string; readonly count: number }
  | { readonly op: 'setACL'; readonly path: string; readonly acl?: readonly Acl[]; readonly version?: number }
  | { readonly op: NodeRead['op']; readonly path: string; readonly watch?: boolean }
  | { readonly op: 'getACL' | 'getAllChildrenNumber' | 'deleteContainer' | 'sync'; readonly path: string }
  | { readonly op: 'getEphemerals'; readonly prefix: string }
  | { readonly op: 'multiRead'; readonly operations: readonly MultiReadOperation[] }
  | ({ readonly op: 'setWatches' } & OneShotWatches)
  | ({
      readonly op: 'setWatches2'
      readonly persistentWatches: readonly string[]
      readonly recursiveWatches: readonly string[]
    } & OneShotWatches)
  | { readonly op: 'addWatch'; readonly path: string; readonly mode: number }
  | { readonly op: 'checkWatches' | 'removeWatches'; readonly path: string; readonly watcherType: number }
  | { readonly op: 'auth'; readonly scheme: string; readonly credential: string }
  | { readonly op: 'sasl'; readonly attempt: SaslAttempt }
  | { readonly op: 'whoAmI' | 'ping' | 'closeSession' }
  | { readonly op: 'malformed' | 'unimplemented'; readonly opcode: number }

export const ANY_VERSION = -1

/** Returns the request that a raw client sends. `seen` is the last zxid that the client has seen. */
export const requestOfRaw = (raw: RawRequest, seen: Zxid): Request => {
  switch (raw.op) {
    case 'create':
    case 'create2':
    case 'createContainer':
    case 'createTTL':
    case 'setData':
    case 'delete':
      return writeOf(raw)
    case 'multi':
      return { op: 'multi', operations: raw.operations.map(operationOf) }
    case 'createChildren':
    case 'deleteChildren':
      return { op: 'multi', operations: Array.from({ length: raw.count }, (_, index) => writeOf(onChild(raw, index))) }
    case 'setACL':
      return { acl: OPEN, version: ANY_VERSION, ...raw }
    case 'exists':
    case 'getData':
    case 'getChildren':
    case 'getChildren2':
      return { watch: false, ...raw }
    case 'setWatches':
    case 'setWatches2':
      return { ...raw, relativeZxid: seen }
    case 'auth':
      return { op: 'auth', scheme: raw.scheme, auth: new TextEncoder().encode(raw.credential) }
    case 'sasl':
      return { op: 'sasl', token: saslTokens[raw.attempt].bytes }
    default:
      return raw
  }
}

const onChild = ({ op, path }: Extract<RawRequest, { readonly count: number }>, index: number): RawWrite =>
  op === 'createChildren'
    ? { op: 'create', path: `${path}/${index}`, data: String.fromCharCode(index % 256) }
    : { op: 'delete', path: `${path}/${index}` }

const operationOf = (raw: RawOperation): MultiOperation =>
  raw.op === 'check' ? { version: ANY_VERSION, ...raw } : writeOf(raw)

const writeOf = (raw: RawWrite): Exclude<MultiOperation, { readonly op: 'check' }> => {
  if (raw.op === 'delete') return { version: ANY_VERSION, ...raw }
  const data = bytesOf(raw.data)
  if (raw.op === 'setData') return { version: ANY_VERSION, ...raw, data }
  const node = { path: raw.path, data, acl: raw.acl ?? OPEN, flags: raw.flags ?? 0 }
  return raw.op === 'createTTL' ? { op: raw.op, ...node, ttlMs: BigInt(raw.ttlMs) } : { op: raw.op, ...node }
}

const bytesOf = (data: RawData = ''): Uint8Array | null =>
  data === null ? null : Uint8Array.from(data, (character) => character.charCodeAt(0))
