/**
 * Decodes JSON text, such as replay tokens, with io-ts codecs. Decoding never throws. An error gives the path and the
 * expected value, as in `commands[1].ms: expected a whole number from 0 to 9, got "x"`.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, mapLeft } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { plainValue } from './plain-text.js'

// --- reading

/** Parses and validates JSON text. Returns the value, or a one-line error message. */
export const readJson = <A>(codec: t.Decoder<unknown, A>, text: string): Either<string, A> => {
  const excess = text.length > MAX_JSON_LEVELS ? excessIn(text) : undefined
  if (excess !== undefined) return left(excess)
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch (error) {
    return left(whyNotJson(text, error))
  }
  return mapLeft(showErrors)(codec.decode(value))
}

/** Like {@link readJson}, for one line of a file that has one object per line. */
export const readJsonLine = <A>(codec: t.Decoder<unknown, A>, line: string): Either<string, A> =>
  mapLeft((problem: string) => whyNotJsonLines(line.trim()) ?? problem)(readJson(codec, line))

/** Recognizes valid JSON in another layout. */
const whyNotJsonLines = (line: string): string | undefined => {
  if (/^\[\s*(?:$|[{\]])/.test(line) && excessIn(line) === undefined)
    return "this is a JSON array, but the file must have one object per line. Convert it with jq -c '.[]'"
  return /^\{(?:.*[,:{[])?$/s.test(line)
    ? 'the line is not one whole object, but the file must have one object per line. If it is indented JSON, convert it with jq -c .'
    : undefined
}

/** Names the cause, but quotes nothing. The parser's own message would quote the text, which may be a secret. */
const whyNotJson = (text: string, error: unknown): string => {
  if (text.trim() === '') return 'the input is empty, which is not JSON'
  let previous = ''
  for (const character of outsideStrings(text)) {
    if (character === '#' || (previous === '/' && '/*'.includes(character)))
      return 'the input has a comment, which JSON does not allow'
    if (character === '`') return 'the input has the backticks of Markdown, which JSON does not allow'
    if (previous === ',' && ']}'.includes(character))
      return `the input has a comma before ${character}, which JSON does not allow`
    if (character.trim() !== '') previous = character
  }
  const line = /\(line (\d+) column \d+\)$/.exec(String(error))?.[1] ?? '1'
  return `the input is not JSON${line === '1' ? '' : ` from line ${line} on`}`
}

/** Yields the characters outside strings. One quotation mark stands for each string. */
function* outsideStrings(text: string): Generator<string, void> {
  for (let index = 0; index < text.length; index++) {
    yield text.charAt(index)
    if (text[index] === '"')
      for (index++; index < text.length && text[index] !== '"'; index++) if (text[index] === '\\') index++
  }
}

/** Deeper values could overflow the stack when they are printed. */
export const MAX_JSON_LEVELS = 1000
/** A value can take a hundred times more memory than its text, so the length of the text is no useful bound. */
export const MAX_JSON_VALUES = 1_000_000

/** Says which limit a text exceeds, without building its value. */
const excessIn = (text: string): string | undefined => {
  let [levels, values] = [0, 0]
  for (const character of outsideStrings(text)) {
    if (character === '[' || character === '{') [levels, values] = [levels + 1, values + 1]
    else if (character === ']' || character === '}') levels -= 1
    else if (character === ',') values += 1
    if (levels > MAX_JSON_LEVELS) return `the JSON is nested more than ${MAX_JSON_LEVELS} levels deep`
    if (values > MAX_JSON_VALUES) return `the JSON has more than ${MAX_JSON_VALUES} values`
  }
  return undefined
}

/**
 * The maximum number of errors listed in one message. An error takes hundreds of bytes, and a text can have a million
 * invalid values, so the codecs below stop at one error more than this.
 */
const MAX_SHOWN = 3

/** Formats the first few validation errors on one line, each with its path. */
export const showErrors = (errors: t.Errors): string =>
  [...errors.slice(0, MAX_SHOWN).map(showError), ...(errors.length > MAX_SHOWN ? ['and more'] : [])].join('; ')

const showError = ({ value, context, message }: t.ValidationError): string => {
  const path = pathOf(context)
  const problem = message ?? `expected ${context.at(-1)?.type.name ?? 'another value'}, got ${showValue(value)}`
  return path === '' ? problem : `${path}: ${problem}`
}

/** Returns the path of a value, omitting the member indexes that io-ts adds for unions and intersections. */
const pathOf = (context: t.Context): string =>
  context
    .flatMap(({ key }, index) => {
      const parent = context[index - 1]?.type
      if (parent === undefined || parent instanceof t.UnionType || parent instanceof t.IntersectionType) return []
      return /^\d+$/.test(key) ? [`[${shorten(key)}]`] : [`.${shorten(plainValue(key.slice(0, MAX_VALUE_LENGTH + 1)))}`]
    })
    .join('')
    .replace(/^\./, '')

/** The maximum number of characters of a value that an error message quotes. */
const MAX_VALUE_LENGTH = 40

/** Truncates a value that a message quotes. */
export const shorten = (text: string): string =>
  text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}…` : text

const showValue = (value: unknown): string => {
  if (value === undefined) return 'nothing'
  return shorten(typeof value === 'bigint' ? `${value}n` : JSON.stringify(value))
}

// --- codecs that io-ts lacks (their names appear in error messages)

/** Returns a codec that validates a value without converting it. */
export const fromGuard = <A>(name: string, is: t.Is<A>): t.Type<A> =>
  new t.Type(name, is, (value, context) => (is(value) ? t.success(value) : t.failure(value, context)), t.identity)

/** Returns a codec for integers from `min` to `max`, inclusive. */
export const wholeNumber = (min: number, max: number): t.Type<number> =>
  fromGuard(
    `a whole number from ${min} to ${max}`,
    (value): value is number => Number.isInteger(value) && Number(value) >= min && Number(value) <= max,
  )

/** Returns a codec for strings of at most `length` characters. */
export const textUpTo = (length: number): t.Type<string> =>
  fromGuard(
    `a string of at most ${length} characters`,
    (value): value is string => typeof value === 'string' && value.length <= length,
  )

/** Returns a codec that accepts only the given values. */
export const oneOf = <const A extends readonly (string | boolean)[]>(...values: A): t.Type<A[number]> =>
  fromGuard(`one of ${values.join(', ')}`, (value): value is A[number] => values.some((known) => known === value))

/** Returns a codec that also accepts a missing field. */
export const optional = <A>(codec: t.Type<A>): t.Type<A | undefined> =>
  new t.Type<A | undefined>(
    codec.name,
    (value): value is A | undefined => value === undefined || codec.is(value),
    (value, context) => (value === undefined ? t.success(value) : codec.validate(value, context)),
    t.identity,
  )

/** Returns a codec for arrays. Unlike `t.readonlyArray`, it stops after the first few errors, and converts nothing. */
export const arrayOf = <A>(element: t.Type<A>, name = `a list of ${element.name}`): t.Type<readonly A[]> =>
  fromValidator(name, (value, context) => {
    if (!t.UnknownArray.is(value)) return [{ value, context }]
    const errors: t.Errors = []
    for (let index = 0; index < value.length && errors.length <= MAX_SHOWN; index++) {
      const result = element.validate(value[index], t.appendContext(context, String(index), element))
      if (isLeft(result)) for (const error of result.left) errors.push(error)
    }
    return errors
  })

/** A codec for each field. */
export type Fields<A> = { readonly [K in keyof A]-?: t.Type<A[K]> }

/**
 * Returns a codec for objects with exactly these fields. Unknown fields are rejected, because they may come from
 * another release and change the meaning.
 */
export const record = <A>(name: string, fields: Fields<A>): t.Type<A> => {
  const known = new Map(Object.entries<t.Mixed>(fields))
  return fromValidator(name, (value, context) =>
    t.UnknownRecord.is(value) ? errorsIn(known, value, context) : [{ value, context }],
  )
}

/** The field codecs of each union variant, excluding the tag. A missing variant is a compile error. */
export type Kinds<A, Tag extends string> = {
  readonly [K in A[Tag & keyof A] & string]: Fields<Omit<OfKind<A, Tag, K>, Tag>>
}

/** The member of union `A` with tag value `K`. One member may have several tag values. */
type OfKind<A, Tag extends string, K> = A extends Readonly<Record<Tag, infer Own>> ? (K extends Own ? A : never) : never

/** Returns a codec for a tagged union. The tag determines the required fields. */
export const taggedUnion = <A, Tag extends string>(name: string, tag: Tag, kinds: Kinds<A, Tag>): t.Type<A> => {
  const tags = t.keyof(kinds, `one of ${Object.keys(kinds).join(', ')}`)
  const members = new Map(
    Object.entries<Readonly<Record<string, t.Mixed>>>(kinds).map(([kind, fields]) => [
      kind,
      new Map([[tag, tags], ...Object.entries(fields)]),
    ]),
  )
  return fromValidator(name, (value, context) => {
    if (!t.UnknownRecord.is(value)) return [{ value, context }]
    const kind = value[tag]
    const fields = typeof kind === 'string' ? members.get(kind) : undefined
    return fields === undefined
      ? [{ value: kind, context: t.appendContext(context, tag, tags) }]
      : errorsIn(fields, value, context)
  })
}

/** Returns the errors of an object: those of its expected fields, then those of the first unknown fields. */
const errorsIn = (
  fields: ReadonlyMap<string, t.Mixed>,
  value: Readonly<Record<string, unknown>>,
  context: t.Context,
): t.Errors => [
  ...[...fields].flatMap(([key, codec]) => {
    const result = codec.validate(value[key], t.appendContext(context, key, codec))
    return isLeft(result) ? result.left : []
  }),
  ...Object.keys(value)
    .filter((key) => !fields.has(key))
    .slice(0, MAX_SHOWN + 1)
    .map((key) => ({ value: value[key], context: t.appendContext(context, key, t.never), message: 'unknown field' })),
]

/** Returns a codec that accepts a value if `errorsOf` finds no errors. */
const fromValidator = <A>(name: string, errorsOf: (value: unknown, context: t.Context) => t.Errors): t.Type<A> =>
  new t.Type<A>(
    name,
    (value): value is A => errorsOf(value, []).length === 0,
    (value, context) => {
      const errors = errorsOf(value, context)
      // The cast is safe because `errorsOf` has validated every field of A.
      return errors.length === 0 ? t.success(value as A) : t.failures(errors)
    },
    t.identity,
  )
