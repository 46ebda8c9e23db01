/**
 * The format of `zab cli dump` and `zab cli load`, with one line of JSON per node:
 *
 *     {"path":"/app/color","data":"red"}
 *     {"path":"/app/key","base64":"AP8=","acl":["digest:bob:…=:cdrwa"]}
 *
 * The first and last lines of a dump also carry {@link Markers}.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right, traverseArray } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { findMaskedDigest, parseAcl, showAcl } from '../../src/client/acl-text.js'
import type { Acl } from '../../src/service/acl.js'
import { isAnyone, permission } from '../../src/service/acl.js'
import { isBase64 } from '../../src/text/base64.js'
import { MAX_TTL_MS, ttlMsOf } from '../../src/service/stat.js'
import type { Stat } from '../../src/service/stat.js'
import { arrayOf, oneOf, optional, readJsonLine, record, wholeNumber } from '../../src/text/json.js'
import { textIn } from '../../src/text/utf8.js'

/** Fields that delimit a dump, so that `zab cli load` detects missing lines. Handwritten files may omit both. */
export interface Markers {
  /** True on the first line. */
  readonly begin?: boolean | undefined
  /** On the last line: the number of nodes in the dump. */
  readonly count?: number | undefined
}

export interface StoredNode extends Markers {
  readonly path: string
  readonly data: Uint8Array | null
  /** Undefined means the open ACL, `world:anyone:cdrwa`. */
  readonly acl: readonly Acl[] | undefined
  readonly kind: 'container' | undefined
  readonly ttlMs: number | undefined
}

interface NodeLine extends Markers {
  readonly path: string
  /** The data as text, or null for a node without data. Exactly one of `data` and `base64` is present. */
  readonly data?: string | null | undefined
  readonly base64?: string | undefined
  /** ACL entries as `scheme:id:perm`. The default is the open ACL. */
  readonly acl?: readonly string[] | undefined
  readonly kind?: 'container' | undefined
  readonly ttlMs?: number | undefined
}

const nodeLine: t.Type<NodeLine> = record<NodeLine>('a node', {
  path: t.string,
  data: optional(t.union([t.string, t.null], 'a string or null')),
  base64: optional(t.string),
  acl: optional(arrayOf(t.string, 'an array of strings')),
  kind: optional(oneOf('container')),
  ttlMs: optional(wholeNumber(1, Number(MAX_TTL_MS))),
  begin: optional(t.boolean),
  count: optional(wholeNumber(1, Number.MAX_SAFE_INTEGER)),
})

/** The longest line of a dump. It has room for the largest value that `jute.maxbuffer` allows, in base64. */
export const MAX_NODE_LINE_BYTES = 192 * 1024 * 1024

/** A dump has larger values in base64, because JSON needs up to six bytes per byte of text. */
const MAX_TEXT_BYTES = 16 * 1024 * 1024

/** Node data in JSON output. */
export type DataJson = { readonly data: string | null } | { readonly base64: string }

/** Returns node data as text if it is valid UTF-8, and as base64 otherwise. */
export const dataJson = (data: Uint8Array | null): DataJson => {
  if (data === null) return { data }
  const text = textIn(data)
  return text === undefined ? { base64: data.toBase64() } : { data: text }
}

/**
 * Formats a node as one line of JSON. The client API does not reveal whether a node is a container. It reveals a TTL
 * only if the server exposes the TTL in `ephemeralOwner`.
 */
export const showNodeLine = (
  path: string,
  data: Uint8Array | null,
  acl: readonly Acl[],
  stat: Pick<Stat, 'ephemeralOwner'>,
  markers: Markers = {},
): string => {
  const line: NodeLine = {
    path,
    ...(data !== null && data.length > MAX_TEXT_BYTES ? { base64: data.toBase64() } : dataJson(data)),
    acl: isOpen(acl) ? undefined : acl.map(showAcl),
    ttlMs: ttlMsOf(stat.ephemeralOwner),
    ...markers,
  }
  return JSON.stringify(line).replaceAll(REPLACEMENT_CHARACTER, '\\ufffd')
}

/** A dump escapes this character, so that it does not look like a decoding error. */
const REPLACEMENT_CHARACTER = '\ufffd'
const LONE_SURROGATE = /\p{Surrogate}/u

/** An ACL without entries also permits everything. Old snapshots have such ACLs, but no request can create one. */
const isOpen = (acl: readonly Acl[]): boolean =>
  acl.length <= 1 && acl.every(({ id, permissions }) => permissions === permission.ALL && isAnyone(id))

/** Parses one line of a dump. Returns Left with an error message if the line is invalid. */
export const readNodeLine = (text: string): Either<string, StoredNode> => {
  const line = readJsonLine(nodeLine, text)
  if (isLeft(line)) return line
  const { path, data, base64, acl: texts, kind, ttlMs, begin, count } = line.right
  if ((data === undefined) === (base64 === undefined)) return left('a node must have exactly one of data and base64')
  if (LONE_SURROGATE.test(data ?? ''))
    return left('data: UTF-8 cannot encode a lone surrogate. Use base64 for binary data')
  if (base64 !== undefined && !isBase64(base64)) return left('base64: invalid encoding')
  if (kind !== undefined && ttlMs !== undefined) return left('a container node cannot have a TTL')
  const acls = texts === undefined ? right(undefined) : aclsOf(texts)
  if (isLeft(acls)) return left(`acl: ${acls.left}`)
  const bytes = base64 === undefined ? (data ?? null) : Uint8Array.fromBase64(base64)
  return right({
    path,
    data: typeof bytes === 'string' ? new TextEncoder().encode(bytes) : bytes,
    acl: acls.right?.length === 0 ? undefined : acls.right,
    kind,
    ttlMs,
    begin,
    count,
  })
}

/** Parses each ACL entry separately, because an id may contain a comma. */
const aclsOf = (texts: readonly string[]): Either<string, readonly Acl[]> => {
  const acls = traverseArray(parseAcl)(texts)
  if (isLeft(acls)) return acls
  const masked = findMaskedDigest(acls.right)
  return masked === undefined ? acls : left(masked)
}
