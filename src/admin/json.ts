/**
 * An incremental JSON writer that matches the format of ZooKeeper's admin server. It yields chunks, so that listing a
 * million watches does not block the event loop. Long collections are truncated at the size limit. The output remains
 * valid JSON, and the omitted entries are counted.
 *
 * A generator that runs once per entry must be a top-level function. V8 gives each closure of a generator function its
 * own prototype, which costs several times more than writing the entry.
 */
import { limits } from '../configuration/limits.js'
import { inChunks } from './text.js'

export type Json = null | boolean | number | bigint | string | Decimal | LongCollection | readonly Json[] | JsonObject

export interface JsonObject {
  readonly [key: string]: Json
}

/** A number that is written exactly as `text`, such as `0.0` for a Java double. */
export class Decimal {
  constructor(readonly text: string) {}
}

/** A field of an object, or an element of an array. `undefined` writes nothing, but lets the writer pause. */
type Entry = readonly [key: string | undefined, value: Json] | undefined

/** An object or array whose entries are generated once, while they are written. It may be truncated. */
class LongCollection {
  constructor(
    readonly kind: 'object' | 'array',
    readonly entries: Iterable<Entry>,
  ) {}
}

export type Field = readonly [key: string, value: Json]

/** Returns a JSON object that may be truncated. An `undefined` field is skipped. */
export const longObject = (fields: Iterable<Field | undefined>): Json => new LongCollection('object', fields)

/** Returns a JSON array that may be truncated. An element is skipped if `toJson` returns undefined for it. */
export const longArray = <A>(elements: Iterable<A>, toJson: (element: A) => Json | undefined): Json =>
  new LongCollection('array', withoutKeys(elements, toJson))

/** Yields each element as an entry without a key. */
function* withoutKeys<A>(elements: Iterable<A>, toJson: (element: A) => Json | undefined): Generator<Entry> {
  for (const element of elements) {
    const json = toJson(element)
    yield json === undefined ? undefined : [undefined, json]
  }
}

/** The number of characters still available in a response, and the number of entries omitted so far. */
interface Budget {
  characters: number
  omitted: number
}

/** Serializes an object in chunks. `end` receives the number of omitted entries and returns the fields to append. */
export const jsonChunks = (fields: JsonObject, end: (omitted: number) => JsonObject): Iterable<string> => {
  const budget: Budget = { characters: limits.listingCharacters, omitted: 0 }
  function* entries(): Generator<Entry> {
    yield* Object.entries(fields)
    yield* Object.entries(end(budget.omitted))
  }
  /** Yields the serialized parts, and charges their length to the budget. */
  function* counted(): Generator<string> {
    for (const part of collectionParts('object', entries(), '', budget)) {
      budget.characters -= part.length
      yield part
    }
  }
  return inChunks(counted())
}

const isArray = (value: Json): value is readonly Json[] => Array.isArray(value)

/** Serializes a value as a sequence of text fragments. Only a `LongCollection` is truncated at the size limit. */
const partsOf = (value: Json, indent: string, budget: Budget): Iterable<string> => {
  if (typeof value === 'bigint') return [String(value)]
  if (value === null || typeof value !== 'object') return [JSON.stringify(value)]
  if (value instanceof Decimal) return [value.text]
  if (value instanceof LongCollection) return collectionParts(value.kind, within(budget, value.entries), indent, budget)
  if (!isArray(value)) return collectionParts('object', Object.entries(value), indent, budget)
  const elements = value.map((element): Entry => [undefined, element])
  return collectionParts('array', elements, indent, budget)
}

/** Skips and counts the entries that follow once the budget is spent. */
function* within(budget: Budget, entries: Iterable<Entry>): Generator<Entry> {
  for (const entry of entries) {
    if (entry !== undefined && budget.characters <= 0) budget.omitted += 1
    yield budget.characters > 0 ? entry : undefined
  }
}

/** Serializes an object with one field per line, or an array on the current line. A skipped entry yields ''. */
function* collectionParts(
  kind: LongCollection['kind'],
  entries: Iterable<Entry>,
  indent: string,
  budget: Budget,
): Generator<string> {
  const [open, close, inner] = kind === 'object' ? ['{', '}', `${indent}  `] : ['[', ']', indent]
  let isEmpty = true
  for (const entry of entries) {
    if (entry === undefined) {
      yield ''
      continue
    }
    const [key, value] = entry
    yield (isEmpty ? open : ',') + (key === undefined ? ' ' : `\n${inner}${JSON.stringify(key)} : `)
    yield* partsOf(value, inner, budget)
    isEmpty = false
  }
  if (isEmpty) yield `${open} ${close}`
  else yield kind === 'array' ? ` ${close}` : `\n${indent}${close}`
}
