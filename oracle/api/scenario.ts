/** The format of spec/vectors/api/api.json, which the README next to that file describes. */
import { chain, isLeft } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { parseAcl, showAcl } from '../../src/client/acl-text.js'
import { toBigInt, ZERO } from '../../src/core/zxid.js'
import type { Zxid } from '../../src/core/zxid.js'
import type { Acl } from '../../src/service/acl.js'
import { watchedParentOf } from '../../src/service/path.js'
import { isAnyone, permission } from '../../src/service/acl.js'
import type { Request } from '../../src/service/request.js'
import { oneOf, showErrors } from '../../src/text/json.js'

/** The name of a scenario's root node. The runner replaces it with a unique name. */
export const ROOT_NAME = '$root'
export const ROOT = `/${ROOT_NAME}`

/** The credentials that the ACLs of generated programs name. One user has two passwords. */
export const LOGINS = ['alice:secret', 'bob:secret', 'bob:secret:2'].map(
  (credentials) => ({ op: 'auth', scheme: 'digest', auth: new TextEncoder().encode(credentials) }) as const,
)

export type Value = null | boolean | number | string | readonly Value[] | Fields

/** A decoded message or record, with ZooKeeper's field names. */
export interface Fields {
  readonly [name: string]: Value
}

/**
 * The session to request. A number stands for the session of that connection. `forged` is the session of connection 1
 * with a wrong password, `blank` has a password of zeros instead, and `ahead` has a future last zxid.
 */
export type Claim = 'new' | 'unknown' | 'forged' | 'blank' | 'ahead' | number

/** An action or an expectation on the connection with the number `on`. */
export type ScenarioStep = { readonly on: number } & StepKind

type StepKind =
  /** A brief session requests a short timeout. `isElsewhere` selects another server, if the run has one. */
  | { readonly kind: 'connect'; readonly claim: Claim; readonly isBrief?: boolean; readonly isElsewhere?: boolean }
  /**
   * `since` selects the relativeZxid of a setWatches, as an index into the sorted zxids of all stats so far. `cut` is
   * the last zxid on the session's previous connection. With `times`, the request is sent that often, and the reply
   * step belongs to the last one.
   */
  | { readonly kind: 'send'; readonly request: Request; readonly since?: number | 'cut'; readonly times?: number }
  | { readonly kind: 'session'; readonly session: 'new' | 'resumed' | 'refused' }
  /**
   * The reply to the oldest request that has no reply step yet. Absent fields are not compared. `otherErrors` also apply
   * to the failed operation. `hasAccessChanged` says for each operation whether a replaced ACL would decide differently.
   */
  | {
      readonly kind: 'reply'
      readonly reply: Fields
      readonly otherErrors?: readonly string[]
      readonly hasAccessChanged?: readonly boolean[]
    }
  /** `cause` is the index of the step that triggers the event. By default, it is the last write to its node. */
  | { readonly kind: 'event'; readonly type: string; readonly path: string; readonly cause?: number }
  /** The server closes the connection. */
  | { readonly kind: 'end' }
  /** The client closes the connection, and leaves the session open. */
  | { readonly kind: 'cut' }
  /** From now on, the client sends this request instead of pings. With null, it sends nothing. */
  | { readonly kind: 'heartbeat'; readonly request: Request | null }
  /** This multiple of the session's timeout passes. */
  | { readonly kind: 'wait'; readonly timeouts: number }
  /** The session expires, which deletes this ephemeral node. */
  | { readonly kind: 'expiry'; readonly path: string }
  /** The server deletes this container or TTL node. */
  | { readonly kind: 'reaping'; readonly path: string }

export interface Scenario {
  readonly name: string
  /** Connection 1 is open before the first step, and ROOT exists. */
  readonly steps: readonly ScenarioStep[]
}

/** True if the scenario waits for the server's timers. */
export const isTimed = ({ steps }: Scenario): boolean =>
  steps.some(({ kind }) => kind === 'wait' || kind === 'expiry' || kind === 'reaping')

/** True if the step connects with the id of a session. */
export const isResumption = (step: ScenarioStep | undefined): boolean =>
  step?.kind === 'connect' && step.claim !== 'new' && step.claim !== 'ahead'

export const isList = (value: Value | undefined): value is readonly Value[] => Array.isArray(value)

/** Returns the value if it is a record, and otherwise no fields. */
export const fieldsIn = (value: Value | undefined): Fields =>
  typeof value === 'object' && value !== null && !isList(value) ? value : {}

/** Returns the value if it is a string, and otherwise the fallback. */
export const textIn = (value: Value | undefined, fallback = ''): string =>
  typeof value === 'string' ? value : fallback

/** Returns the results of a multi or multiRead. */
export const resultsIn = ({ results }: Fields): readonly Fields[] => (isList(results) ? results.map(fieldsIn) : [])

/** Returns the index of the connect or send step that each session or reply step responds to. */
export const pairsOf = (steps: readonly ScenarioStep[]): ReadonlyMap<number, number> => {
  const pairs = new Map<number, number>()
  const outstanding = new Map<number, number[]>()
  for (const [index, { kind, on }] of steps.entries()) {
    if (kind === 'connect' || kind === 'send') outstanding.getOrInsert(on, []).push(index)
    const oldest = kind === 'session' || kind === 'reply' ? outstanding.get(on)?.shift() : undefined
    if (oldest !== undefined) pairs.set(index, oldest)
  }
  return pairs
}

/** Returns the operations of a multi or multiRead, and otherwise the request itself. */
export const operationsOf = (request: Request): readonly (Request | Operation)[] =>
  'operations' in request ? request.operations : [request]

export type Operation = Extract<Request, { readonly operations: unknown }>['operations'][number]

export const isWrite = (operation: Request | Operation): boolean => 'flags' in operation || 'version' in operation

/** Returns the node whose ACL governs a write, and the permission that the write needs there. */
export const accessOf = (operation: Request | Operation): { path: string; needed: number } | undefined => {
  if ('flags' in operation) return { path: watchedParentOf(operation.path), needed: permission.CREATE }
  if (!('version' in operation)) return undefined
  const { op, path } = operation
  if (op === 'delete') return { path: watchedParentOf(path), needed: permission.DELETE }
  return { path, needed: { setData: permission.WRITE, setACL: permission.ADMIN, check: permission.READ }[op] }
}

/** True for a create whose mode appends a counter to the name. */
export const isSequential = (operation: object): boolean =>
  'flags' in operation && [2, 3, 6].includes(Number(operation.flags))

/** True if the operation has an ACL other than the one entry that allows everything to anyone. */
export const hasRestrictedAcl = (operation: Request | Operation): boolean =>
  'acl' in operation &&
  (operation.acl?.length !== 1 ||
    operation.acl.some(({ id, permissions }) => !isAnyone(id) || permissions !== permission.ALL))

/** Changes every path in a request. */
export const mapPaths = <R extends Request | Operation>(
  request: R,
  change: (path: string, owner: Request | Operation) => string,
): R => {
  const changeAll = (paths: readonly string[]) => paths.map((path) => change(path, request))
  return {
    ...request,
    ...('path' in request && request.path !== null && { path: change(request.path, request) }),
    ...('prefix' in request && request.prefix !== null && { prefix: change(request.prefix, request) }),
    ...('operations' in request && { operations: request.operations.map((each) => mapPaths(each, change)) }),
    ...('relativeZxid' in request && {
      dataWatches: changeAll(request.dataWatches),
      existWatches: changeAll(request.existWatches),
      childWatches: changeAll(request.childWatches),
    }),
    ...(request.op === 'setWatches2' && {
      persistentWatches: changeAll(request.persistentWatches),
      recursiveWatches: changeAll(request.recursiveWatches),
    }),
  }
}

/** Changes the stats in a reply, including those in its results. */
export const mapStats = (reply: Fields, change: (stat: Fields) => Fields): Fields => ({
  ...reply,
  ...(reply['stat'] !== undefined && { stat: change(fieldsIn(reply['stat'])) }),
  ...(reply['results'] !== undefined && { results: resultsIn(reply).map((each) => mapStats(each, change)) }),
})

/** Replaces the zxids and times of a stat with symbols. A time gets the number of its transaction's zxid. */
export const withSymbols = (stat: Fields, numberOf: (zxid: string) => number): Fields => {
  const [c, m, p] = [stat['czxid'], stat['mzxid'], stat['pzxid']].map((each) => numberOf(textIn(each)))
  return { ...stat, czxid: `z${c}`, mzxid: `z${m}`, pzxid: `z${p}`, ctime: `t${c}`, mtime: `t${m}` }
}

// --- from values to JSON

const ZOOKEEPER_NAMES: Readonly<Record<string, string>> = {
  ctimeMs: 'ctime',
  mtimeMs: 'mtime',
  childCount: 'numChildren',
}

const isZxid = (value: object): value is Zxid => 'epoch' in value
const isAcl = (value: object): value is Acl => 'permissions' in value

/** Returns data that contains every byte value, is not UTF-8, and has no short period. Its text is `$bytes-LENGTH`. */
export const binaryData = (length: number): Uint8Array =>
  new Uint8Array(length).map((_, index) => ~(index + (index >> 8) + (index >> 16)))

const showData = (bytes: Uint8Array): string => {
  const isBinary = bytes.length > 0 && binaryData(bytes.length).every((byte, index) => byte === bytes[index])
  return isBinary ? `$bytes-${bytes.length}` : new TextDecoder().decode(bytes)
}

const parseData = (text: string): Uint8Array => {
  const length = /^\$bytes-(\d+)$/.exec(text)?.[1]
  return length === undefined ? new TextEncoder().encode(text) : binaryData(Number(length))
}

/** Converts a message to JSON. Data becomes text, and zxids and other 64-bit values become decimal strings. */
export const plain = (value: unknown): Value => {
  if (typeof value === 'boolean' || typeof value === 'number' || typeof value === 'string') return value
  if (typeof value === 'bigint') return String(value)
  if (typeof value !== 'object' || value === null) return null
  if (value instanceof Uint8Array) return showData(value)
  if (Array.isArray(value)) return value.map(plain)
  if (isZxid(value)) return String(BigInt.asIntN(64, toBigInt(value)))
  if (isAcl(value)) return showAcl(value)
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [ZOOKEEPER_NAMES[key] ?? key, plain(each)]))
}

/** Changes all strings in a value. `change` also receives the name of the innermost field. */
export const mapTexts = (value: Value, change: (text: string, field: string) => string, field = ''): Value => {
  if (typeof value === 'string') return change(value, field)
  if (typeof value !== 'object' || value === null) return value
  if (isList(value)) return value.map((each) => mapTexts(each, change, field))
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, mapTexts(each, change, key)]))
}

// --- from JSON to values

/** Returns a decoder for a value that `plain` writes as a string. `parse` returns undefined for invalid text. */
const fromText = <A>(name: string, parse: (text: string) => A | undefined): t.Type<A, unknown> =>
  new t.Type<A, unknown>(
    name,
    (value): value is A => value !== undefined,
    (input, context) =>
      chain((text: string): t.Validation<A> => {
        const value = parse(text)
        return value === undefined ? t.failure(input, context) : t.success(value)
      })(t.string.validate(input, context)),
    plain,
  )

const data = t.union([t.null, fromText('text', parseData)])
const long = fromText('a decimal string', (text) => (/^-?\d{1,19}$/.test(text) ? BigInt(text) : undefined))
const zero = fromText('"0"', (text) => (text === '0' ? ZERO : undefined))
const aclEntry = fromText('scheme:id:permissions', (text) => {
  const entry = parseAcl(text)
  return isLeft(entry) ? undefined : entry.right
})
const acl = t.union([t.null, t.readonlyArray(aclEntry)])
const path = t.string
const paths = t.readonlyArray(path)
const newNode = { path, data, acl, flags: t.number }
const watchLists = { relativeZxid: zero, dataWatches: paths, existWatches: paths, childWatches: paths }

const write = t.union([
  t.type({ op: t.literal('create'), ...newNode }),
  t.type({ op: t.literal('create2'), ...newNode }),
  t.type({ op: t.literal('createContainer'), ...newNode }),
  t.type({ op: t.literal('createTTL'), ...newNode, ttlMs: long }),
  t.type({ op: t.literal('delete'), path, version: t.number }),
  t.type({ op: t.literal('setData'), path, data, version: t.number }),
])
const check = t.type({ op: t.literal('check'), path, version: t.number })
const read = t.type({ op: oneOf('getData', 'getChildren'), path })

const request = t.union([
  write,
  t.type({ op: t.literal('multi'), operations: t.readonlyArray(t.union([write, check])) }),
  t.type({ op: t.literal('multiRead'), operations: t.readonlyArray(read) }),
  t.type({ op: t.literal('setACL'), path, acl, version: t.number }),
  t.type({ op: oneOf('exists', 'getData', 'getChildren', 'getChildren2'), path, watch: t.boolean }),
  t.type({ op: oneOf('getACL', 'getAllChildrenNumber'), path }),
  t.type({ op: t.literal('getEphemerals'), prefix: path }),
  t.type({ op: t.literal('sync'), path }),
  t.type({ op: t.literal('setWatches'), ...watchLists }),
  t.type({ op: t.literal('setWatches2'), ...watchLists, persistentWatches: paths, recursiveWatches: paths }),
  t.type({ op: t.literal('addWatch'), path, mode: t.number }),
  t.type({ op: oneOf('checkWatches', 'removeWatches'), path, watcherType: t.number }),
  t.type({ op: t.literal('auth'), scheme: t.string, auth: data }),
  t.type({ op: t.literal('ping') }),
  t.type({ op: t.literal('closeSession') }),
  t.type({ op: t.literal('malformed'), opcode: t.number }),
  t.type({ op: t.literal('unimplemented'), opcode: t.number }),
])

const value: t.Type<Value> = t.recursion('a JSON value', () =>
  t.union([t.null, t.boolean, t.number, t.string, t.readonlyArray(value), t.record(t.string, value)]),
)

const on = t.number
const step = t.union([
  t.intersection([
    t.type({
      on,
      kind: t.literal('connect'),
      claim: t.union([oneOf('new', 'unknown', 'forged', 'blank', 'ahead'), t.number]),
    }),
    t.partial({ isBrief: t.boolean, isElsewhere: t.boolean }),
  ]),
  t.intersection([t.type({ on, kind: t.literal('send'), request }), t.partial({ since: t.number, times: t.number })]),
  t.type({ on, kind: t.literal('session'), session: oneOf('new', 'resumed', 'refused') }),
  t.intersection([
    t.type({ on, kind: t.literal('reply'), reply: t.record(t.string, value) }),
    t.partial({ otherErrors: t.readonlyArray(t.string) }),
  ]),
  t.type({ on, kind: t.literal('event'), type: t.string, path }),
  t.type({ on, kind: t.literal('end') }),
  t.type({ on, kind: t.literal('cut') }),
  t.type({ on, kind: t.literal('heartbeat'), request: t.union([t.null, request]) }),
  t.type({ on, kind: t.literal('wait'), timeouts: t.number }),
  t.type({ on, kind: t.literal('expiry'), path }),
  t.type({ on, kind: t.literal('reaping'), path }),
])

const file = t.type({
  version: t.literal(3),
  scenarios: t.readonlyArray(t.type({ name: t.string, steps: t.readonlyArray(step) })),
})

/** Decodes the content of api.json. The scenarios are part of this program, so invalid data is a bug and throws. */
export const decodeScenarios = (json: unknown): readonly Scenario[] => {
  const decoded = file.decode(json)
  if (isLeft(decoded)) throw new Error(`invalid scenario data: ${showErrors(decoded.left)}`)
  return decoded.right.scenarios
}

/** Returns the content of api.json, with one step per line. */
export const encodeScenarios = (scenarios: readonly Scenario[]): string => {
  const entryOf = ({ name, steps }: Scenario): string =>
    `{"name":${JSON.stringify(name)},"steps":[\n${steps.map((each) => JSON.stringify(plain(each))).join(',\n')}]}`
  return `{"version":3,"scenarios":[\n${scenarios.map(entryOf).join(',\n')}]}\n`
}
