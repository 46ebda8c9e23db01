/**
 * The syntax of zoo.cfg values, as io-ts codecs between text and values.
 *
 * Apache ZooKeeper starts despite some invalid values. In those cases, this implementation uses the nearest valid value
 * and logs a warning. The accepted syntax and ranges were tested against Apache ZooKeeper 3.8.0. It parses some keys
 * itself and rejects invalid values. Other keys become system properties, which fall back to their default if the value
 * is not a number.
 */
import * as t from 'io-ts'
import { parseHost } from '../addresses/host-port.js'
import type { Secret } from '../service/secret.js'
import { secret } from '../service/secret.js'
import { decodeWholeNumber, parseWholeNumber } from '../text/whole-number.js'
import { shorten } from '../text/json.js'

/** A key and its default, as they would appear in zoo.cfg. */
interface Line {
  readonly key: string
  readonly byDefault: string
}

export interface Syntax<A> {
  readonly codec: t.Type<A, string, string>
  /** Handles an invalid value that Apache ZooKeeper tolerates. If the result has no `value`, the default applies. */
  readonly fallback?: (text: string, line: Line) => { readonly value?: A; readonly warning: string } | undefined
  /** Suggests a fix for an invalid value. If absent, the error suggests the default. */
  readonly remedy?: (line: Line) => string
  readonly range?: Range
}

/** Creates a codec. `read` returns undefined for invalid text, and `reason` provides the error message. */
const codecOf = <A>(
  is: t.Is<A>,
  read: (text: string) => A | undefined,
  reason: (text: string) => string = () => '',
  write: (value: A) => string = String,
): t.Type<A, string, string> =>
  new t.Type(
    'a zoo.cfg value',
    is,
    (text, context) => {
      const value = read(text)
      return value === undefined ? t.failure(text, context, reason(text)) : t.success(value)
    },
    write,
  )

/** Quotes a value for a message, and truncates a long one. */
export const quote = (text: string): string => `"${shorten(text)}"`

/** Java's maximum int, 2^31 − 1. It also bounds session timeouts and timer delays. */
export const MAX_INT = 0x7fffffff

export interface Range {
  readonly min: number
  readonly max: number
  /** The explanation logged when an out-of-range value is clamped. If absent, such a value is an error. */
  readonly why?: string
  /** The replacement for values below the range. Defaults to the minimum. */
  readonly below?: number
  /** The value that error messages suggest. Defaults to the key's default. */
  readonly example?: number
}

/**
 * Defines the syntax of an integer key, given a parser and a range. `fallback` handles text that the codec rejects. It
 * returns a warning and perhaps a replacement value, or undefined to make the text an error.
 *
 * An out-of-range value is replaced by `below` or `max` if the range has an explanation, `why`. With `isProperty`, text
 * that is not a 32-bit integer selects the default, as for a Java system property.
 */
const integer =
  (parse: (text: string) => number | undefined, isProperty: boolean) =>
  (bounds: Omit<Range, 'max'> & Partial<Range>): Syntax<number> => {
    const range = { max: MAX_INT, ...bounds }
    const { min, max, below = min, why, example } = range
    const inRange = (number = NaN) => (number >= min && number <= max ? number : undefined)
    return {
      range,
      codec: codecOf(
        t.number.is,
        (text) => inRange(parse(text)),
        (text) => `${quote(text)} is not an integer from ${min} to ${max}`,
      ),
      fallback: (text, { byDefault }) => {
        const number = parse(text)
        if (number === undefined || Math.abs(number) > MAX_INT) {
          const warning = `${quote(text)} is not a 32-bit integer; using the default, ${byDefault}`
          return isProperty ? { warning } : undefined
        }
        const value = number < min ? below : max
        return why === undefined ? undefined : { value, warning: `using ${value} instead of ${quote(text)}: ${why}` }
      },
      remedy: ({ key, byDefault }) => `use a value such as ${key}=${example ?? byDefault}`,
    }
  }

/** A decimal integer, parsed like Java's `Integer.parseInt`. */
export const decimal = integer(parseWholeNumber, false)
/** An integer system property, parsed like Java's `Integer.getInteger`, which also accepts 0x10, #10 and 010. */
export const integerProperty = integer(decodeWholeNumber, true)

/** Any number up to 1, including negative numbers. As in Apache ZooKeeper, other values fall back to the default. */
export const fraction: Syntax<number> = {
  codec: codecOf(t.number.is, (text) =>
    /^[+-]?\d{1,9}(?:\.\d{1,9})?$/.test(text) && Number(text) <= 1 ? Number(text) : undefined,
  ),
  fallback: (text, { byDefault }) => ({
    warning: `${quote(text)} must be a number no greater than 1; using the default, ${byDefault}`,
  }),
}

const MS_PER_HOUR = 3_600_000
const MS_PER_UNIT = new Map([
  ['', MS_PER_HOUR],
  ['d', 24 * MS_PER_HOUR],
  ['h', MS_PER_HOUR],
  ['m', 60_000],
  ['s', 1000],
  ['ms', 1],
])

/** Returns the milliseconds in a 32-bit integer with an optional unit, or undefined if the text is invalid. */
const parseInterval = (text: string): number | undefined => {
  const unit = /(?:ms|[dhms])$/i.exec(text)?.[0] ?? ''
  const count = parseWholeNumber(text.slice(0, text.length - unit.length))
  const unitMs = MS_PER_UNIT.get(unit.toLowerCase())
  if (count === undefined || unitMs === undefined || Math.abs(count) > MAX_INT) return undefined
  return count * unitMs <= MAX_INT * MS_PER_HOUR ? count * unitMs : undefined
}

/** Omits the unit from whole hours, because ZooKeeper 3.9 accepts no other form. */
const showInterval = (ms: number): string => {
  const [unit, unitMs] = [...MS_PER_UNIT].find(([, each]) => ms % each === 0) ?? ['ms', 1]
  return `${ms / unitMs}${unit}`
}

/**
 * A period in milliseconds, where 0 disables the feature. The text is a number of hours, or a number with a unit as in
 * the development version of ZooKeeper 3.10.
 */
export const interval: Syntax<number> = {
  codec: codecOf(
    t.number.is,
    (text) => ((parseInterval(text) ?? -1) >= 0 ? parseInterval(text) : undefined),
    (text) => `${quote(text)} is not a number of hours, or an integer followed by d, h, m, s or ms`,
    showInterval,
  ),
  fallback: (text) =>
    parseInterval(text) === undefined
      ? undefined
      : { value: 0, warning: `using 0 instead of ${quote(text)}: a negative interval disables the feature` },
  remedy: ({ key }) => `use a value such as ${key}=1 or ${key}=30m`,
}

/** One of a fixed set of words, each with the value that it stands for. By default, case is ignored. */
export const choice = <const A>(
  words: Readonly<Record<string, A>>,
  normalize = (text: string): string => text.toLowerCase(),
): Syntax<A> => ({
  codec: codecOf(
    (value): value is A => Object.values<unknown>(words).includes(value),
    (text) => new Map(Object.entries(words)).get(normalize(text)),
    (text) => `${quote(normalize(text))} is not one of ${Object.keys(words).join(', ')}`,
    (value) => Object.keys(words).find((word) => words[word] === value) ?? '',
  ),
})

export const trueOrFalse = choice<boolean>({ true: true, false: false })

/** A boolean system property. A value other than `true` or `false` is treated as false, with a warning. */
export const booleanProperty: Syntax<boolean> = {
  ...trueOrFalse,
  fallback: (text) => ({
    value: false,
    warning: `${quote(text.toLowerCase())} is treated as false, as in Apache ZooKeeper; use true or false`,
  }),
}

/**
 * A yes/no system property that only the exact text `word` changes from its default. For example, `forceSync=no`
 * disables fsync, while `forceSync=false` keeps the default and causes a warning.
 */
export const changedOnlyBy = (word: 'yes' | 'no'): Syntax<boolean> => {
  const byDefault = word === 'no'
  return {
    // Also accept the default spelled as `true` or `false`, because it has the intended effect. Case matters.
    ...choice<boolean>({ yes: true, no: false, [String(byDefault)]: byDefault }, (text) => text),
    fallback: (text, { key }) => {
      const hint = text === String(!byDefault) ? `did you mean ${key}=${word}?` : `only "${word}" changes the default`
      return { warning: `${quote(text)} has no effect, as in Apache ZooKeeper; ${hint}` }
    },
  }
}

/** `gz` or `snappy`. As in Apache ZooKeeper, other values disable compression. */
export const compression: Syntax<'none' | 'gz' | 'snappy'> = {
  ...choice({ '': 'none', gz: 'gz', snappy: 'snappy' }),
  fallback: (text) => ({
    warning: `${quote(text)} disables compression, as in Apache ZooKeeper; use gz or snappy to enable it`,
  }),
}

export const anyText: Syntax<string> = { codec: codecOf(t.string.is, (text) => text) }

/** A listen address. Errors suggest 127.0.0.1 and `example`. */
export const host = (example: string): Syntax<string> => ({
  codec: codecOf(t.string.is, parseHost, () => 'invalid host'),
  remedy: () => `use a host name or IP address, such as 127.0.0.1 or ${example}`,
})

/** An absolute URL path. A trailing slash is dropped. */
export const urlPath: Syntax<string> = {
  codec: codecOf(
    t.string.is,
    (text) => /^((?:\/[\w.~-]+)+)\/?$/.exec(text)?.[1],
    () => 'invalid URL path',
  ),
  remedy: ({ byDefault }) => `use a path such as ${byDefault}`,
}

/** Creates a codec for a secret. Messages never quote the value. */
const secretCodec = (isValid: (text: string) => boolean): t.Type<Secret, string, string> =>
  codecOf(
    (value): value is Secret => t.type({ reveal: t.Function }).is(value),
    (text) => (isValid(text) ? secret(text) : undefined),
    () => 'invalid format',
    (value) => value.reveal(),
  )

export const password: Syntax<Secret> = { codec: secretCodec(() => true) }

/** Any client can test guesses of a secret offline against its own session password, so a secret must be long. */
const SESSION_SECRET = /^(?:automatic|public|\S{32,})$/

/** A comma-separated list of secrets. `automatic` stands for the ensemble's own, and `public` for ZooKeeper's derivation. */
export const secretList: Syntax<Secret> = {
  codec: secretCodec((text) => text.split(',').every((entry) => SESSION_SECRET.test(entry.trim()))),
  remedy: () =>
    'use `automatic`, `public` or at least 32 random characters for each entry, such as from `openssl rand -hex 32`',
}

/** A user name and a password digest. A malformed value matches no login, so it only causes a warning. */
export const digestCredential: Syntax<Secret> = {
  codec: secretCodec((text) => /^[^:]+:[A-Za-z0-9+/]+=*$/.test(text)),
  fallback: (text) => ({
    value: secret(text),
    warning:
      'invalid format; use name:digest, and compute the digest with ' +
      '`printf %s name:password | openssl dgst -sha1 -binary | base64`',
  }),
}

/** Parses a comma-separated list. Returns `all` if any item is `*`. */
const parseList = (text: string): 'all' | readonly string[] => {
  const words = text.split(',').map((word) => word.trim())
  return words.includes('*') ? 'all' : words.filter((word) => word !== '')
}

/** A comma-separated list, or `*` for all items. */
export const list: Syntax<'all' | readonly string[]> = {
  codec: codecOf(t.union([t.literal('all'), t.readonlyArray(t.string)]).is, parseList, undefined, (words) =>
    words === 'all' ? '*' : words.join(','),
  ),
}

/**
 * A list of TLS versions or cipher suites. `*` yields the empty list, which selects the default. Insecure entries are
 * dropped with a warning, even if Apache ZooKeeper accepts them.
 */
export const subsetOf = <A extends string>(supported: readonly A[]): Syntax<readonly A[]> => {
  const isSupported = (word: unknown): word is A => supported.some((each) => each === word)
  const isSubset = (words: unknown): words is readonly A[] => Array.isArray(words) && words.every(isSupported)
  const wordsOf = (text: string): readonly string[] => {
    const words = parseList(text)
    return words === 'all' ? [] : words
  }
  return {
    codec: codecOf(
      isSubset,
      (text) => (isSubset(wordsOf(text)) ? wordsOf(text).filter(isSupported) : undefined),
      () => 'all listed values are insecure or unknown',
    ),
    fallback: (text) => {
      const value = wordsOf(text).filter(isSupported)
      const others = wordsOf(text).filter((word) => !isSupported(word))
      const warning = `ignoring insecure or unknown values: ${others.join(', ')}`
      return value.length === 0 ? undefined : { value, warning }
    },
    remedy: ({ key }) => `set ${key}=${supported.join(',')}`,
  }
}

/** The id of an ensemble (RECV-16). It appears in notifications and in shell commands, so it needs no quoting. */
export const ensembleId: Syntax<string> = {
  codec: codecOf(
    t.string.is,
    (text) => (/^\w[\w.-]{0,127}$/.test(text) ? text : undefined),
    (text) => `${quote(text)} is not a name of up to 128 letters, digits, dots, hyphens and underscores`,
  ),
  remedy: ({ key }) => `use the same name as on the other servers, as in ${key}=production-7f3a`,
}
