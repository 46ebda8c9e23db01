/**
 * Converts a library's values to JSON and back. A value that JSON would change becomes `{ $: type, value }`. Bytes become
 * Latin-1 text, so that a report can find the submitted values in them.
 */
import { types } from 'node:util'

/** The form of a value that JSON lacks. No other result of `toJson` has the key `$`. */
export interface Tagged {
  readonly $: string
  readonly value?: unknown
}

export const isTagged = (json: unknown): json is Tagged => typeof json === 'object' && json !== null && '$' in json

/** Returns a copy of the value that consists of JSON only. */
export type ToJson = (value: unknown) => unknown

const UNDEFINED: Tagged = { $: 'undefined' }

const ARRAYS = [
  ...[Int8Array, Uint8Array, Uint8ClampedArray, Int16Array, Uint16Array, Int32Array, Uint32Array],
  ...[Float16Array, Float32Array, Float64Array, BigInt64Array, BigUint64Array],
]
const ERRORS = [AggregateError, EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError]

/** @param refuse gets a description of each part that cannot be copied. That part becomes `undefined`. */
export const makeToJson = (refuse: (what: string) => void): ToJson => {
  const ancestors = new Set<object>()
  const refused = (what: string): Tagged => {
    refuse(what)
    return UNDEFINED
  }
  const toJson: ToJson = (value) => {
    if (typeof value === 'function') return refused('a Function')
    if (typeof value === 'symbol') return refused('a Symbol')
    if (typeof value !== 'object' || value === null) return primitiveToJson(value)
    if (ancestors.has(value)) return refused('an object that contains itself')
    ancestors.add(value)
    try {
      return objectToJson(value, toJson) ?? refused(`an object of type ${typeOf(value)}`)
    } finally {
      ancestors.delete(value)
    }
  }
  return toJson
}

const primitiveToJson = (value: unknown): unknown => {
  if (value === undefined) return UNDEFINED
  if (typeof value === 'bigint') return { $: 'bigint', value: String(value) }
  if (Object.is(value, -0)) return { $: 'number', value: '-0' }
  // The node protocol refuses integers of more than 53 bits.
  if (typeof value === 'number' && !(Math.abs(value) <= Number.MAX_SAFE_INTEGER))
    return { $: 'number', value: String(value) }
  return value
}

/** Returns the name of a built-in type. An instance of another class has its `Symbol.toStringTag`, or else `Object`. */
const typeOf = (value: object): string => Object.prototype.toString.call(value).slice('[object '.length, -1)

const textOf = (buffer: ArrayBufferLike, offset?: number, length?: number): string =>
  Buffer.from(buffer, offset, length).toString('latin1')

/** Returns undefined for a built-in type that has no tag. */
const objectToJson = (value: object, toJson: ToJson): unknown => {
  const type = typeOf(value)
  if (Array.isArray(value)) return Array.from(value, toJson)
  if (ArrayBuffer.isView(value))
    return {
      $: Buffer.isBuffer(value) ? 'Buffer' : type,
      value: textOf(value.buffer, value.byteOffset, value.byteLength),
    }
  if (types.isArrayBuffer(value)) return { $: 'ArrayBuffer', value: textOf(value) }
  if (types.isDate(value)) return { $: 'Date', value: toJson(value.getTime()) }
  if (types.isMap(value)) return { $: 'Map', value: toJson([...value]) }
  if (types.isSet(value)) return { $: 'Set', value: toJson([...value]) }
  if (types.isRegExp(value)) return { $: 'RegExp', value: [value.source, value.flags] }
  if (types.isBoxedPrimitive(value)) return { $: 'boxed', value: toJson(value.valueOf()) }
  if (value instanceof URL) return { $: 'URL', value: value.href }
  if (value instanceof Error) return errorToJson(value, toJson)
  if (type.startsWith('Temporal.')) return undefined
  if ('toJSON' in value && typeof value.toJSON === 'function') return toJson(Reflect.apply(value.toJSON, value, []))
  // A library's class can have a name too, but a built-in type is global or has no fields.
  if (type !== 'Object' && (type in globalThis || Object.keys(value).length === 0)) return undefined
  // A method is no data, and no real transport or storage would copy it.
  const fields = mapFields(value, (field) => (typeof field === 'function' ? undefined : field))
  return '$' in value ? { $: 'Object', value: toJson(Object.entries(fields)) } : mapFields(fields, toJson)
}

/** The stack is omitted, because it contains the paths of one machine. */
const errorToJson = (error: Error, toJson: ToJson): Tagged => {
  const fields = {
    ...fieldsOf(error),
    name: error.name,
    message: error.message,
    ...('cause' in error && { cause: error.cause }),
    ...(error instanceof AggregateError && { errors: error.errors }),
  }
  return { $: 'Error', value: toJson(fields) }
}

/** Returns a new copy of the value that `toJson` has converted. */
export const fromJson = (json: unknown): unknown => {
  if (Array.isArray(json)) return json.map(fromJson)
  if (isTagged(json)) return REVIVERS[json.$]?.(fromJson(json.value))
  return typeof json === 'object' && json !== null ? mapFields(json, fromJson) : json
}

const bufferOf = (text: unknown): ArrayBuffer => new Uint8Array(Buffer.from(String(text), 'latin1')).buffer

/** As in an original, the fields that a constructor sets are not enumerable. */
const errorOf = (fields: unknown): Error => {
  const { name, message, ...others } = fieldsOf(fields)
  const Class = ERRORS.find((each) => each.name === name) ?? Error
  const options = 'cause' in others ? { cause: others['cause'] } : {}
  const args = [...(Class === AggregateError ? [[]] : []), message, options]
  return Object.assign(Reflect.construct(Class, args) as Error, others, name === Class.name ? {} : { name })
}

// The casts restate what `objectToJson` has put under each tag.
const REVIVERS: Readonly<Record<string, (value: unknown) => unknown>> = {
  ...Object.fromEntries(
    [...ARRAYS, DataView].map((View) => [
      View.name,
      (text: unknown): unknown => Reflect.construct(View, [bufferOf(text)]),
    ]),
  ),
  undefined: () => undefined,
  bigint: (text) => BigInt(String(text)),
  number: Number,
  Buffer: (text) => Buffer.from(String(text), 'latin1'),
  ArrayBuffer: bufferOf,
  Date: (ms) => new Date(Number(ms)),
  Map: (entries) => new Map(entries as [unknown, unknown][]),
  Set: (members) => new Set(members as unknown[]),
  RegExp: (parts) => new RegExp(...(parts as [string, string])),
  boxed: Object,
  URL: (text) => new URL(String(text)),
  Error: errorOf,
  Object: (entries) => Object.fromEntries(entries as [string, unknown][]),
}

const mapFields = (object: object, convert: (value: unknown) => unknown): Readonly<Record<string, unknown>> =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key, convert(value)]))

/** Returns the object's own enumerable fields. */
export const fieldsOf = (object: unknown): Readonly<Record<string, unknown>> =>
  mapFields(object ?? {}, (value) => value)
