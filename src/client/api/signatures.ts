/** The arguments that each method of a client accepts. */
import { isValid } from '../../service/path.js'
import type { MultiOperation } from '../../service/request.js'
import { watcherType } from '../../service/watcher-type.js'
import { createRules, isSequential, MAX_TTL_MS } from '../requests.js'
import type { Rule, Rules, Signature } from '../validation.js'
import {
  abortSignal,
  arrayOf,
  callback,
  checkArguments,
  flag,
  int32,
  int64,
  integer,
  isBytes,
  isRecord,
  limit,
  oneOf,
  optional,
  optionsOf,
  record,
  rule,
  text,
  textOrBytes,
} from '../validation.js'
import type { Client, LockOptions, ReadOptions, Reconfiguration, UpdateOptions, WriteOptions } from './client.js'
import type { RequestOptions } from './options.js'

/** The methods that take arguments. */
export type Method = Exclude<keyof Client, 'state' | 'sessionId' | 'server' | 'close' | 'toJSON' | symbol>

/** Validates a complete path by the rules of Apache ZooKeeper's client. */
export const path = rule(
  'an absolute path such as /a/b, without a trailing slash, empty names, "." or "..", or characters that ZooKeeper forbids',
  (value) => typeof value === 'string' && isValid(value),
)

/** A path prefix. Its last component is incomplete, so the prefix may end with a slash or a dot. */
const prefix: Rule = (value, name) => path(typeof value === 'string' ? `${value}0` : value, name)

const { acl } = createRules
const bytes = rule('a Uint8Array or null', (value) => value === null || isBytes(value))
export const data = rule(
  'a string, a Uint8Array or null',
  (value) => value === null || typeof value === 'string' || isBytes(value),
)
const ttlMs = rule(
  'a positive bigint of at most 40 bits',
  (value) => typeof value === 'bigint' && value > 0 && value <= MAX_TTL_MS,
)

const newNode = { data: bytes, acl, flags: integer(0, 6) }
const operationFields: Readonly<Record<string, Signature>> = {
  create: newNode,
  create2: newNode,
  createContainer: newNode,
  createTTL: { ...newNode, ttlMs },
  setData: { data: bytes, version: int32 },
  delete: { version: int32 },
  check: { version: int32 },
} satisfies Record<MultiOperation['op'], Signature>

/** Validates one operation of a multi against the fields of its `op`. A sequential create takes a path prefix. */
const multiOperation: Rule = (value, name) => {
  if (!isRecord(value) || typeof value['op'] !== 'string' || !Object.hasOwn(operationFields, value['op']))
    return `${name} must be the result of operation.create, operation.set, operation.delete or operation.check`
  return record({ op: text, path: isSequential(value['flags']) ? prefix : path, ...operationFields[value['op']] })(
    value,
    name,
  )
}

const change = record({
  joining: optional(arrayOf(text)),
  leaving: optional(arrayOf(integer(0))),
  members: optional(arrayOf(text)),
  version: optional(int64),
} satisfies Rules<Reconfiguration>)

const limitOrZero = rule('0, a positive number or Infinity', (value) => typeof value === 'number' && value >= 0)
const requestRules: Rules<RequestOptions> = { signal: abortSignal, timeoutMs: limit }
const options = optionsOf(requestRules)
const write = optionsOf<WriteOptions>({ version: int32, ...requestRules })
const readOptions = optionsOf<ReadOptions>({ watch: callback, ...requestRules })
const read: Rule = (value, name) => (typeof value === 'function' ? undefined : readOptions(value, name))

const signatures: Readonly<Record<Method, Signature>> = {
  create: { path, data: optional(data), options: optionsOf({ ...createRules, recursive: flag, ...requestRules }) },
  mkdirp: { path, options: optionsOf({ acl, ...requestRules }) },
  get: { path, options: read },
  set: { path, data, options: write },
  delete: { path, options: write },
  exists: { path, options: read },
  children: { path, options: read },
  follow: { path, options },
  cache: { path, options },
  getAcl: { path, options },
  setAcl: { path, acl, options: write },
  addAuth: { scheme: text, auth: textOrBytes, options },
  multi: { operations: arrayOf(multiOperation), options },
  sync: { path: optional(path), options },
  ephemerals: { prefix: optional(prefix), options },
  descendantCount: { path, options },
  whoami: { options },
  config: { options: read },
  reconfig: { change, options },
  addWatch: { path, watcher: callback, options: optionsOf({ recursive: flag, ...requestRules }) },
  lock: { path, options: optionsOf<LockOptions>({ acl, ...requestRules, timeoutMs: limitOrZero }) },
  update: { path, change: callback, options: optionsOf<UpdateOptions>({ acl, ...requestRules }) },
  onStateChange: { listener: callback, options: optionsOf({ signal: abortSignal }) },
  removeWatches: { path, kind: optional(oneOf(Object.keys(watcherType))), options },
}

/** Returns the arguments of a call if they are valid, and throws BADARGUMENTS otherwise. */
export const validate = <A extends readonly unknown[]>(method: Method, values: A): A => {
  // The third argument of `create` holds its options. A sequential create takes a path prefix.
  const isPrefix = method === 'create' && isRecord(values[2]) && values[2]['sequential'] === true
  checkArguments(method, isPrefix ? { ...signatures.create, path: prefix } : signatures[method], values)
  return values
}

/** Returns the result of the function of `update` if it is data, and throws BADARGUMENTS otherwise. */
export const validateChanged = <D>(nodePath: string, result: D): D => {
  checkArguments('update', { path, change: (value) => data(value, 'the result of change') }, [nodePath, result])
  return result
}
