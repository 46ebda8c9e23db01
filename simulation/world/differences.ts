/** Names the fields in which two values differ, so that no report prints two whole values for the reader to compare. */
import type { ServerId } from '../../src/core/configuration.js'
import { showSessionId } from '../../src/service/session.js'
import type { FieldDifference } from '../../model/sequential/result.js'
import { showData, showDifference } from '../../model/sequential/result.js'
import { isObject, isSameValue } from './equality.js'

/** One wrong field often makes many others wrong. The first few are enough to find the cause. */
export const MAX_DIFFERENCES = 4
const MAX_VALUE_CHARACTERS = 120

/** Says where each of two values is, such as `on server 1`. A report that uses it calls neither value expected. */
export type Sides = readonly [first: string, second: string]

/** Returns the sides for two servers. A server may also contradict its own past, for example after a restart. */
export const sidesOf = (earlier: ServerId, later: ServerId): Sides =>
  earlier === later
    ? [`on server ${earlier} earlier`, `on server ${later} now`]
    : [`on server ${earlier}`, `on server ${later}`]

/**
 * Compares plain data as `isSameValue` does. Returns undefined if the values are equal, and otherwise one line such as
 * `stat.version: expected 2, got 1; data: expected "b", got "a"`.
 */
export const describeDifferences = (expected: unknown, actual: unknown, sides?: Sides): string | undefined =>
  summarize(compare('', expected, actual), sides)

/** The parts of a large value, each under its name in a report, such as `znode /a`. */
export type Parts = ReadonlyMap<string, unknown>

/** Like `describeDifferences`, but returns a line such as `stat.version of znode /a: 2 on server 1, 1 on server 3`. */
export const describePartDifferences = (first: Parts, second: Parts, sides: Sides): string | undefined => {
  const differences = [...new Set([...first.keys(), ...second.keys()])].flatMap((name) =>
    compare('', first.get(name), second.get(name)).map(({ field, ...values }) => ({
      field: field === '' ? shorten(name) : `${field} of ${shorten(name)}`,
      ...values,
    })),
  )
  return summarize(differences, sides)
}

const summarize = (differences: readonly FieldDifference[], sides: Sides | undefined): string | undefined => {
  if (differences.length === 0) return undefined
  const omitted = differences.length - MAX_DIFFERENCES
  const shown = differences
    .slice(0, MAX_DIFFERENCES)
    .map((each) => (sides === undefined ? showDifference(each) : showSides(each, sides)))
  return [...shown, ...(omitted > 0 ? [`and ${omitted} more`] : [])].join('; ')
}

const showSides = ({ field, expected, got }: FieldDifference, [first, second]: Sides): string =>
  `${field === '' ? '' : `${field}: `}${expected} ${first}, ${got} ${second}`

/** Returns the innermost fields that differ. `field` is the path to both values, in JavaScript's notation. */
const compare = (field: string, expected: unknown, actual: unknown): readonly FieldDifference[] => {
  if (isSameValue(expected, actual)) return []
  if (Array.isArray(expected) && Array.isArray(actual)) return compareLists(field, expected, actual)
  if (!hasFields(expected) || !hasFields(actual))
    return [{ field, expected: showValue(expected), got: showValue(actual) }]
  const keys = new Set([...Object.keys(expected), ...Object.keys(actual)])
  return [...keys].flatMap((key) => compare(pathTo(field, key), expected[key], actual[key]))
}

const compareLists = (
  field: string,
  expected: readonly unknown[],
  actual: readonly unknown[],
): readonly FieldDifference[] => {
  const compareAt = (index: number) => compare(`${field}[${index}]`, expected[index], actual[index])
  if (expected.length === actual.length) return expected.flatMap((_, index) => compareAt(index))
  // A missing or extra item shifts all later ones, so only the first mismatch is informative.
  const longer = expected.length > actual.length ? expected : actual
  const firstMismatch = longer.findIndex((_, index) => !isSameValue(expected[index], actual[index]))
  return [...compare(pathTo(field, 'length'), expected.length, actual.length), ...compareAt(firstMismatch)]
}

const pathTo = (field: string, key: string): string => {
  if (field === '') return key
  return /^[a-z]\w*$/i.test(key) ? `${field}.${key}` : `${field}[${JSON.stringify(key)}]`
}

/** Returns whether the value is compared field by field. Node data and zxids are easier to read whole. */
const hasFields = (value: unknown): value is Readonly<Record<string, unknown>> =>
  isObject(value) && !Array.isArray(value) && !(value instanceof Uint8Array) && !isZxid(value)

const isZxid = (value: Readonly<Record<string, unknown>>): boolean =>
  Object.keys(value).length === 2 && typeof value['epoch'] === 'number' && typeof value['counter'] === 'number'

/** Formats plain data for a report, and shortens a long result. */
export const showValue = (value: unknown): string => shorten(showInFull(value))

const shorten = (text: string): string =>
  text.length > MAX_VALUE_CHARACTERS ? `${text.slice(0, MAX_VALUE_CHARACTERS)}…` : text

/** Writes zxids, session ids and paths as the trace does, because the trace selects the steps that mention them. */
const showInFull = (value: unknown): string => {
  if (value === undefined) return 'none'
  if (typeof value === 'bigint') return showSessionId(value)
  if (typeof value === 'string' && /^\/[\w/.-]*$/.test(value)) return value
  if (value instanceof Uint8Array) return showData(value)
  if (Array.isArray(value)) return `[${value.map(showInFull).join(', ')}]`
  if (!isObject(value)) return JSON.stringify(value)
  if (isZxid(value)) return `${showInFull(value['epoch'])}:${showInFull(value['counter'])}`
  const fields = Object.entries(value).map(([key, part]) => `${key} ${showInFull(part)}`)
  return `(${fields.join(', ')})`
}
