/**
 * Run-time checks of arguments, for callers without a type checker. Messages omit values, which may be secrets.
 *
 * These rules do not use io-ts. With equally good messages, it saves no code, and makes `zab/client` a fifth larger.
 */
import { ZooKeeperError } from './error.js'

/** Returns the problem with the value called `name`, or undefined if the value is valid. */
export type Rule = (value: unknown, name: string) => string | undefined

/** Maps every field to a rule. Adding a field without a rule is a compile error. */
export type Rules<A> = Readonly<Record<keyof A, Rule>>

/** Rules by parameter name, in the order of the parameters. */
export type Signature = Readonly<Record<string, Rule>>

/** Builds a rule from a predicate. The error message is "<name> must be <expected>". */
export const rule =
  (expected: string, isValid: (value: unknown) => boolean): Rule =>
  (value, name) =>
    isValid(value) ? undefined : `${name} must be ${expected}`

/** Unlike `instanceof`, this works for values from another realm, as in some test runners. */
const hasTag = (value: unknown, tag: string): boolean => Object.prototype.toString.call(value) === `[object ${tag}]`

/** False for arrays, promises, signals and other built-in objects. */
export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> => hasTag(value, 'Object')

/** True for a Uint8Array, including a Buffer. */
export const isBytes = (value: unknown): boolean => hasTag(value, 'Uint8Array')

/** Returns the first error message that `check` produces, without checking the remaining items. */
const firstProblem = <A>(items: Iterable<A>, check: (item: A) => string | undefined): string | undefined => {
  for (const item of items) {
    const problem = check(item)
    if (problem !== undefined) return problem
  }
  return undefined
}

export const MAX_INT32 = 0x7fffffff

/** Accepts an integer within the inclusive bounds. */
export const integer = (minimum: number, maximum = Number.MAX_SAFE_INTEGER): Rule =>
  rule(
    `an integer from ${minimum} to ${maximum}`,
    (value) => typeof value === 'number' && Number.isInteger(value) && value >= minimum && value <= maximum,
  )

/** Accepts every value. */
export const anything: Rule = () => undefined
export const int32 = integer(-MAX_INT32 - 1, MAX_INT32)
export const int64 = rule(
  'a signed 64-bit bigint',
  (value) => typeof value === 'bigint' && value === BigInt.asIntN(64, value),
)
export const text = rule('a string', (value) => typeof value === 'string')
export const flag = rule('true or false', (value) => typeof value === 'boolean')
export const callback = rule('a function', (value) => typeof value === 'function')
export const limit = rule('a positive number or Infinity', (value) => typeof value === 'number' && value > 0)
export const textOrBytes = rule('a string or a Uint8Array', (value) => typeof value === 'string' || isBytes(value))
export const abortSignal = rule(
  'an AbortSignal',
  (value) =>
    typeof value === 'object' &&
    value !== null &&
    'aborted' in value &&
    ['addEventListener', 'removeEventListener'].every((method) => typeof Reflect.get(value, method) === 'function'),
)

/** Accepts only the listed values. */
export const oneOf = (values: readonly (string | number)[]): Rule =>
  rule(`one of ${values.join(', ')}`, (value) => values.some((each) => each === value))

/** Also accepts undefined, but not null. */
export const optional =
  (inner: Rule): Rule =>
  (value, name) =>
    value === undefined ? undefined : inner(value, name)

/** Checks every element, including the holes of a sparse array. */
export const arrayOf =
  (element: Rule): Rule =>
  (value, name) =>
    Array.isArray(value)
      ? firstProblem(value.keys(), (index) => element(value[index], `${name}[${index}]`))
      : `${name} must be an array`

/** Accepts an object with these fields and no others. */
export const record = (fields: Signature): Rule => {
  const entries = Object.entries(fields)
  const names = Object.keys(fields).join(', ')
  return (value, name) => {
    if (!isRecord(value)) return `${name} must be an object: { ${names} }`
    const unknown = Object.keys(value).find((key) => !Object.hasOwn(fields, key))
    if (unknown !== undefined) return `${name}.${unknown} is unknown; use ${names}`
    return firstProblem(entries, ([key, field]) => field(value[key], `${name}.${key}`))
  }
}

/** Accepts undefined, or an object with any subset of these fields. */
export const optionsOf = <A>(fields: Rules<A>): Rule =>
  optional(record(Object.fromEntries(Object.entries<Rule>(fields).map(([key, field]) => [key, optional(field)]))))

/**
 * Validates the arguments of a call.
 *
 * @throws ZooKeeperError BADARGUMENTS if an argument is invalid, or if there are too many.
 */
export const checkArguments = (call: string, signature: Signature, values: readonly unknown[]): void => {
  const parameters = Object.entries(signature)
  const problem =
    firstProblem(parameters.entries(), ([index, [name, check]]) => check(values[index], name)) ??
    (values.slice(parameters.length).some((value) => value !== undefined) ? 'too many arguments' : undefined)
  if (problem === undefined) return
  const path = 'path' in signature && typeof values[0] === 'string' ? values[0] : undefined
  const reason = `${call}(${Object.keys(signature).join(', ')}): ${problem}`
  throw new ZooKeeperError('BADARGUMENTS', 'unsent', { path, reason })
}
