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
export const toJson = (value: unknown): unknown => {
  if (value === undefined || typeof value === 'function' || typeof value === 'symbol') return { $: 'undefined' }
  if (typeof value === 'bigint') return { $: 'bigint', value: String(value) }
  // The node protocol refuses integers of more than 53 bits.
  if (typeof value === 'number' && !(Math.abs(value) <= Number.MAX_SAFE_INTEGER))
    return { $: 'number', value: String(value) }
  return typeof value === 'object' && value !== null ? objectToJson(value) : value
}

const objectToJson = (value: object): unknown => {
  if (Array.isArray(value)) return Array.from(value, toJson)
  if (types.isUint8Array(value))
    return { $: Buffer.isBuffer(value) ? 'Buffer' : 'Uint8Array', value: Buffer.from(value).toString('latin1') }
  if (types.isDate(value)) return { $: 'Date', value: toJson(value.getTime()) }
  if (types.isMap(value)) return { $: 'Map', value: toJson([...value]) }
  if (types.isSet(value)) return { $: 'Set', value: toJson([...value]) }
  // The stack is omitted, because it contains the paths of one machine.
  if (value instanceof Error)
    return { $: 'Error', value: toJson({ ...fieldsOf(value), name: value.name, message: value.message }) }
  if ('toJSON' in value && typeof value.toJSON === 'function') return toJson(Reflect.apply(value.toJSON, value, []))
  return '$' in value ? { $: 'Object', value: toJson(Object.entries(value)) } : mapFields(value, toJson)
}

/** Returns a new copy of the value that `toJson` has converted. */
export const fromJson = (json: unknown): unknown => {
  if (Array.isArray(json)) return json.map(fromJson)
  if (isTagged(json)) return REVIVERS[json.$]?.(fromJson(json.value))
  return typeof json === 'object' && json !== null ? mapFields(json, fromJson) : json
}

// The casts restate what `objectToJson` has put under each tag.
const REVIVERS: Readonly<Record<string, (value: unknown) => unknown>> = {
  undefined: () => undefined,
  bigint: (text) => BigInt(String(text)),
  number: Number,
  Buffer: (text) => Buffer.from(String(text), 'latin1'),
  Uint8Array: (text) => new Uint8Array(Buffer.from(String(text), 'latin1')),
  Date: (ms) => new Date(Number(ms)),
  Map: (entries) => new Map(entries as [unknown, unknown][]),
  Set: (members) => new Set(members as unknown[]),
  Error: (fields) => Object.assign(new Error(''), fields),
  Object: (entries) => Object.fromEntries(entries as [string, unknown][]),
}

const mapFields = (object: object, convert: (value: unknown) => unknown): Readonly<Record<string, unknown>> =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key, convert(value)]))

/** Returns the object's own enumerable fields. */
export const fieldsOf = (object: unknown): Readonly<Record<string, unknown>> =>
  mapFields(object ?? {}, (value) => value)
