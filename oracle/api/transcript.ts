/** What a server did during one scenario, and the tolerant decoding of its frames. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { showAcl } from '../../src/client/acl-text.js'
import { errorCode } from '../../src/service/error.js'
import type { Request } from '../../src/service/request.js'
import type { MultiReadResult, MultiResult, ResponseBody } from '../../src/service/response.js'
import { decodeReply, writeReply } from '../../src/wire/client.js'
import type { WireError } from '../../src/wire/error.js'
import { wireError } from '../../src/wire/error.js'
import { Reader, Writer } from '../../src/wire/jute.js'
import type { Fields, Scenario } from './scenario.js'
import { fieldsIn, plain, resultsIn } from './scenario.js'

export interface DecodedReply {
  /** `err` and the fields of the body. */
  readonly fields: Fields
  /** The zxid in the header. */
  readonly zxid: bigint
  /** Why the body is missing from `fields` or is incomplete. */
  readonly flaw?: WireError
  readonly hasTrailingBytes?: boolean
}

/** How a wait for a deletion ended. With `session-survives`, the session of the deleted node could still write. */
export type Deletion = 'in-time' | 'early' | 'overdue' | 'session-survives'

/** Something that happened on the connection `on`. `step` is the index of a step of the scenario. */
export type Entry = { readonly on: number } & (
  | { readonly kind: 'Sent'; readonly step: number }
  /** The response to a connect step. `other` is a session that differs from the requested one. */
  | {
      readonly kind: 'Session'
      readonly step: number
      readonly session: 'new' | 'resumed' | 'refused' | 'other'
      readonly isShort: boolean
    }
  /** The response to a send step. */
  | ({ readonly kind: 'Reply'; readonly step: number } & DecodedReply)
  | { readonly kind: 'Event'; readonly type: string; readonly path: string }
  /** A frame that is neither an event nor the response to an outstanding request. */
  | { readonly kind: 'Stray'; readonly problem: 'unknown-xid' | 'undecodable' }
  /** The response to a connect or send step did not arrive. */
  | { readonly kind: 'NoResponse'; readonly step: number; readonly reason: 'closed' | 'timeout' }
  /** The server did not close the connection at an end step. */
  | { readonly kind: 'StillOpen'; readonly step: number }
  /** The result of an expiry or reaping step. */
  | { readonly kind: 'Waited'; readonly step: number; readonly deletion: Deletion }
)

export interface Transcript {
  readonly scenario: Scenario
  /** In the order of observation. Setup and teardown leave no entries. */
  readonly entries: readonly Entry[]
  /** Set if the server also stopped serving a connection that the scenario did not use. */
  readonly outage?: Outage
}

export interface Outage {
  readonly kind: 'crash' | 'hang'
  /** False if other scenarios were in flight, and running this one alone did not confirm it as the cause. */
  readonly isAttributed: boolean
  /** The names of the scenarios that may have caused an outage that is not attributed, the likeliest first. */
  readonly suspects?: readonly string[]
}

/** Returns the response to a send step. */
export const replyTo = ({ entries }: Transcript, step: number): DecodedReply | undefined =>
  entries.filter((entry) => entry.kind === 'Reply').find((entry) => entry.step === step)

/** Returns the stats in a reply, including those in its results. */
export const statsIn = (reply: Fields): readonly Fields[] =>
  [reply, ...resultsIn(reply)].flatMap(({ stat }) => (stat === undefined ? [] : [fieldsIn(stat)]))

const ERROR_NAMES: ReadonlyMap<number, string> = new Map(Object.entries(errorCode).map(([name, code]) => [code, name]))

const errorName = (code: number): string => ERROR_NAMES.get(code) ?? String(code)

const EVENT_TYPES = ['None', 'NodeCreated', 'NodeDeleted', 'NodeDataChanged', 'NodeChildrenChanged']
const NOTIFICATION_XID = -1
const HEADER_BYTES = 16
const CONNECTED = 3

export type Frame =
  | { readonly kind: 'Event'; readonly type: string; readonly path: string }
  /** The layout of the body depends on the request that has this xid. */
  | { readonly kind: 'Reply'; readonly xid: number; readonly decode: (op: Request['op']) => DecodedReply }
  | { readonly kind: 'Undecodable' }

/** Decodes a frame that follows the handshake. Unknown error codes and event types are kept as numbers. */
export const decodeFrame = (frame: Uint8Array): Frame => {
  const reader = new Reader(frame)
  const [xid, zxid, code] = [reader.int(), reader.long(), reader.int()]
  if (reader.hasFailed()) return { kind: 'Undecodable' }
  if (xid === NOTIFICATION_XID) {
    const [type, state, path] = [reader.int(), reader.int(), reader.nullableString()]
    if (reader.hasFailed()) return { kind: 'Undecodable' }
    // Clients pass the state to the application, which takes any other one for a lost connection or session.
    const suffix = state === CONNECTED ? '' : `-in-state-${state}`
    return { kind: 'Event', type: `${EVENT_TYPES[type] ?? type}${suffix}`, path: path ?? '' }
  }
  const decode = (op: Request['op']): DecodedReply =>
    code === errorCode.OK ? { zxid, ...decodeSuccess(frame, op) } : { zxid, fields: { err: errorName(code) } }
  return { kind: 'Reply', xid, decode }
}

const decodeSuccess = (frame: Uint8Array, op: Request['op']): Omit<DecodedReply, 'zxid'> => {
  const decoded = decodeReply(frame, op)
  if (isLeft(decoded)) return { fields: { err: 'OK' }, flaw: decoded.left }
  const reply = decoded.right
  if (reply.kind !== 'Reply') return { fields: { err: 'OK' } }
  // The decoder reads a null list as empty, but the Java client returns null to the application.
  const isNull = op.startsWith('getChildren') && new Reader(frame.subarray(HEADER_BYTES)).int() < 0
  const fields = { err: 'OK', ...(reply.body && bodyFields(reply.body)), ...(isNull && { children: null }) }
  // A lenient decoder accepts a frame that stricter clients reject, so compare the lengths.
  const writer = new Writer()
  writeReply(writer, reply)
  if (frame.length < writer.length) return { fields, flaw: wireError('Truncated', 'body', frame.length) }
  return { fields, hasTrailingBytes: frame.length > writer.length }
}

/** Converts a response. It sorts names, identities and the entries of an ACL, because their order is not specified. */
export const bodyFields = (body: ResponseBody | MultiResult | MultiReadResult): Fields => {
  if (body.op === 'error') return { err: errorName(body.error) }
  if ('results' in body) return { results: body.results.map((result) => ({ op: result.op, ...bodyFields(result) })) }
  const { op: _, ...fields } = fieldsIn(plain(body))
  if ('children' in body) return { ...fields, children: [...body.children].toSorted() }
  if ('paths' in body) return { paths: [...body.paths].toSorted() }
  if ('acl' in body) return { ...fields, acl: [...new Set(body.acl.map(showAcl))].toSorted() }
  // The other identities depend on the network.
  if ('clients' in body)
    return { users: body.clients.flatMap(({ scheme, user }) => (scheme === 'digest' ? [user] : [])).toSorted() }
  return fields
}
