/** Encodes and decodes client history lines. A test checks that this matches docs/schemas/history.schema.json. */
import type { Either } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { isBase64 } from '../../src/text/base64.js'
import { errorCode } from '../../src/service/error.js'
import type { ErrorName } from '../../src/service/error.js'
import {
  arrayOf,
  fromGuard,
  oneOf,
  optional,
  readJsonLine,
  record,
  taggedUnion,
  textUpTo,
  wholeNumber,
} from '../../src/text/json.js'
import type {
  HistoryMultiOperation,
  HistoryOperation,
  Data,
  HistoryEvent,
  RecordedKind,
  HistorySingleResult,
  HistoryResult,
  HistoryStat,
} from './event.js'

/** Parses one line. Returns an error with the path of the invalid field instead of throwing. */
export const readEvent = (line: string): Either<string, HistoryEvent> => readJsonLine(historyEvent, line)

/** Serializes an event as one line of JSON, without a newline. */
export const showEvent = (event: HistoryEvent): string => JSON.stringify(event)

// --- fields

const MAX_SIGNED = 0x7fff_ffff

/** Returns a codec for strings that match the pattern. `name` appears in error messages. */
const matching = (name: string, pattern: RegExp): t.Type<string> =>
  fromGuard(name, (value): value is string => typeof value === 'string' && pattern.test(value))

const MAX_NAME = 100
const MAX_PATH = 10_000

const timestamp = fromGuard('a number', (value): value is number => Number.isFinite(value))
const session = matching(
  `a session: 0x and up to 16 hexadecimal digits, or a name of at most ${MAX_NAME} characters`,
  /^(?:0x[\da-f]{1,16}|(?!0x)[^]{1,100})$/,
)
/** Ten digits can exceed 32 bits, so the reader checks the range later. */
const zxid = matching('a zxid, as "epoch:counter" in decimal or as 0x…', /^(?:-?\d{1,10}:\d{1,10}|0x[\da-f]{1,16})$/)
const xid = wholeNumber(0, MAX_SIGNED)
const path = textUpTo(MAX_PATH)
/** Any value that the wire format allows. The model decides whether it is right. */
const integer = optional(wholeNumber(-MAX_SIGNED - 1, MAX_SIGNED))
const flag = optional(oneOf(true, false))

const base64 = record<{ readonly base64: string }>('bytes', {
  base64: fromGuard('bytes in base64', (value): value is string => typeof value === 'string' && isBase64(value)),
})
const data = optional<Data>(t.union([t.string, base64, t.null], 'a string, {"base64": …} or null'))

// --- operations and results

const created = {
  path,
  data,
  mode: optional(oneOf('PERSISTENT', 'EPHEMERAL', 'PERSISTENT_SEQUENTIAL', 'EPHEMERAL_SEQUENTIAL')),
}
const writes = {
  create: created,
  create2: created,
  delete: { path, version: integer },
  setData: { path, data, version: integer },
}
const read = { path, watch: flag }

const element = taggedUnion<HistoryMultiOperation, 'op'>('an operation of a multi', 'op', {
  ...writes,
  check: { path, version: integer },
})

const operation = taggedUnion<HistoryOperation, 'op'>('an operation', 'op', {
  ...writes,
  multi: { operations: arrayOf(element, 'a list of operations') },
  exists: read,
  getData: read,
  getChildren: read,
  getChildren2: read,
  sync: {},
  closeSession: {},
})

const stat = record<HistoryStat>('the stat of a node', {
  czxid: optional(zxid),
  mzxid: optional(zxid),
  pzxid: optional(zxid),
  version: integer,
  cversion: integer,
  ephemeralOwner: optional(session),
  dataLength: integer,
  numChildren: integer,
})

/** The cast is safe because every key of `errorCode` is an error name. */
const errorNames = Object.keys(errorCode) as readonly ErrorName[]

const simpleResult = {
  error: optional(oneOf(...errorNames)),
  path: optional(path),
  data,
  children: optional(arrayOf(t.string, 'a list of names')),
  stat: optional(stat),
}
/** Multis cannot be nested. */
const innerResult = record<HistorySingleResult>('a result in a multi', simpleResult)
const result = record<HistoryResult>('a result', {
  ...simpleResult,
  results: optional(arrayOf(innerResult, 'a list of results')),
})

// --- events

const sessionFields = { at: optional(timestamp), session }

const historyEvent = taggedUnion<HistoryEvent, 'event'>('a history event', 'event', {
  history: {
    version: t.literal(1, '1, the only supported format version'),
    records: optional(
      arrayOf(oneOf<readonly RecordedKind[]>('connections', 'watches'), 'a list of recorded event kinds'),
    ),
    zxids: optional(oneOf('hint', 'exact')),
    note: optional(t.string),
  },
  invoke: { ...sessionFields, xid, operation },
  return: { ...sessionFields, xid, zxid: optional(zxid), result },
  unknown: { ...sessionFields, xid },
  unsent: { ...sessionFields, xid },
  watch: {
    ...sessionFields,
    type: oneOf('NodeCreated', 'NodeDeleted', 'NodeDataChanged', 'NodeChildrenChanged'),
    path,
  },
  connected: sessionFields,
  restored: { ...sessionFields, zxid },
  expired: sessionFields,
  violation: {
    ...sessionFields,
    session: optional(session),
    kind: oneOf(
      'reordered-reply',
      'unexpected-reply',
      'replaced-session',
      'malformed-message',
      'missing-reply',
      'unexpected-error',
      'early-expiry',
      'crash',
      'unavailable',
    ),
    text: t.string,
  },
})
