/**
 * Converts between JSON text and values, such as tokens, with io-ts codecs. An error gives the path and what was
 * expected there, as `commands[1].ms: expected a whole number from 0 to 9, got "x"`. Total.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, mapLeft } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'

// --- reading

/** The value that the text stands for, or what is wrong with it, on one line. */
export const readJson = <A>(codec: t.Decoder<unknown, A>, text: string): Either<string, A> => {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    return left('it is not JSON')
  }
  return mapLeft(showErrors)(codec.decode(value))
}

/** Errors that one line tells; the others are counted. */
const MAX_SHOWN = 3

/** The first of them, each with its path. */
export const showErrors = (errors: t.Errors): string => {
  const more = errors.length - MAX_SHOWN
  return [...errors.slice(0, MAX_SHOWN).map(showError), ...(more > 0 ? [`and ${more} more`] : [])].join('; ')
}

const showError = ({ value, context, message }: t.ValidationError): string => {
  const path = pathOf(context)
  const wrong = message ?? `expected ${context.at(-1)?.type.name ?? 'another value'}, got ${showValue(value)}`
  return path === '' ? wrong : `${path}: ${wrong}`
}

/** Which member of a union or an intersection was tried is no part of it. */
const pathOf = (context: t.Context): string =>
  context
    .flatMap(({ key }, index) => {
      const above = context[index - 1]?.type
      if (above === undefined || above instanceof t.UnionType || above instanceof t.IntersectionType) return []
      return /^\d+$/.test(key) ? [`[${key}]`] : [`.${key}`]
    })
    .join('')
    .replace(/^\./, '')

/** Characters of a value that an error quotes; the rest is cut. */
const MAX_VALUE_LENGTH = 40

const showValue = (value: unknown): string => {
  if (value === undefined) return 'nothing'
  const text = JSON.stringify(value)
  return text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}…` : text
}

// --- codecs that io-ts lacks; their names are what errors say

/** Of values that are what their JSON is. */
const plain = <A>(name: string, is: t.Is<A>): t.Type<A> =>
  new t.Type(name, is, (value, context) => (is(value) ? t.success(value) : t.failure(value, context)), t.identity)

export const wholeNumber = (least: number, most: number): t.Type<number> =>
  plain(
    `a whole number from ${least} to ${most}`,
    (value): value is number => Number.isInteger(value) && Number(value) >= least && Number(value) <= most,
  )

export const textUpTo = (length: number): t.Type<string> =>
  plain(
    `a text of at most ${length} characters`,
    (value): value is string => typeof value === 'string' && value.length <= length,
  )

export const oneOf = <const A extends readonly (string | boolean)[]>(...values: A): t.Type<A[number]> =>
  plain(`one of ${values.join(', ')}`, (value): value is A[number] => values.some((known) => known === value))

/** For a field that may be absent. */
export const optional = <A>(codec: t.Type<A>): t.Type<A | undefined> =>
  new t.Type<A | undefined>(
    codec.name,
    (value): value is A | undefined => value === undefined || codec.is(value),
    (value, context) => (value === undefined ? t.success(value) : codec.validate(value, context)),
    t.identity,
  )

/** A codec for each field. */
export type Fields<A> = { readonly [K in keyof A]-?: t.Type<A[K]> }

/** Exactly these fields. A further one is an error: it may mean something elsewhere. */
export const record = <A>(name: string, fields: Fields<A>): t.Type<A> => {
  const known = new Map(Object.entries<t.Mixed>(fields))
  return checked(name, (value, context) =>
    t.UnknownRecord.is(value) ? errorsIn(known, value, context) : [{ value, context }],
  )
}

/** By kind the fields besides it: a new kind does not compile without them. */
export type Kinds<A, Tag extends string> = {
  readonly [K in A[Tag & keyof A] & string]: Fields<Omit<OfKind<A, Tag, K>, Tag>>
}

/** Several kinds may share a member of the union. */
type OfKind<A, Tag extends string, K> = A extends Readonly<Record<Tag, infer Own>> ? (K extends Own ? A : never) : never

/** A tagged union; its tag says which fields there must be. */
export const taggedUnion = <A, Tag extends string>(name: string, tag: Tag, kinds: Kinds<A, Tag>): t.Type<A> => {
  const tags = t.keyof(kinds, `one of ${Object.keys(kinds).join(', ')}`)
  const members = new Map(
    Object.entries<Readonly<Record<string, t.Mixed>>>(kinds).map(([kind, fields]) => [
      kind,
      new Map([[tag, tags], ...Object.entries(fields)]),
    ]),
  )
  return checked(name, (value, context) => {
    if (!t.UnknownRecord.is(value)) return [{ value, context }]
    const kind = value[tag]
    const fields = typeof kind === 'string' ? members.get(kind) : undefined
    return fields === undefined
      ? [{ value: kind, context: t.appendContext(context, tag, tags) }]
      : errorsIn(fields, value, context)
  })
}

const errorsIn = (
  fields: ReadonlyMap<string, t.Mixed>,
  value: Readonly<Record<string, unknown>>,
  context: t.Context,
): t.Errors => [
  ...[...fields].flatMap(([key, codec]) => {
    const result = codec.validate(value[key], t.appendContext(context, key, codec))
    return isLeft(result) ? result.left : []
  }),
  ...Object.keys(value).flatMap((key) =>
    fields.has(key)
      ? []
      : [{ value: value[key], context: t.appendContext(context, key, t.never), message: 'not known to this release' }],
  ),
]

/** Of values in which nothing is wrong. */
const checked = <A>(name: string, errorsOf: (value: unknown, context: t.Context) => t.Errors): t.Type<A> =>
  new t.Type<A>(
    name,
    (value): value is A => errorsOf(value, []).length === 0,
    (value, context) => {
      const errors = errorsOf(value, context)
      // Whatever makes an A of it has been looked at.
      return errors.length === 0 ? t.success(value as A) : t.failures(errors)
    },
    t.identity,
  )
