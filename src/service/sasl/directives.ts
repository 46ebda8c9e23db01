/** Parses and formats DIGEST-MD5 tokens: `name=value,name="quoted value",…` (RFC 2831, 7.1). */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { textIn } from '../../text/utf8.js'

/** The reason for a failed SASL authentication. It never reveals a secret or whether a user exists. */
export type SaslError =
  | { readonly kind: 'TooLong'; readonly length: number }
  /** The token has invalid syntax or a duplicate directive. */
  | { readonly kind: 'Malformed' }
  /** A directive is missing or has an unexpected value. */
  | { readonly kind: 'Unfit'; readonly directive: string }
  /** The user is unknown or the password is wrong. */
  | { readonly kind: 'Denied' }
  /** A token arrived when none was expected. */
  | { readonly kind: 'OutOfTurn' }

/** A binary string, with one character from U+0000 to U+00FF per byte. Values in a token need not be valid text. */
export type Octets = string

/** Converts bytes to a binary string. */
export const fromBytes = (bytes: Uint8Array): Octets =>
  bytes.reduce((octets, byte) => octets + String.fromCharCode(byte), '')

/** Converts a binary string to bytes. */
export const toBytes = (octets: Octets): Uint8Array =>
  Uint8Array.from({ length: octets.length }, (_, index) => octets.charCodeAt(index))

/** Encodes text as UTF-8. */
export const utf8 = (text: string): Octets => fromBytes(new TextEncoder().encode(text))

/** Decodes UTF-8. Returns `undefined` for invalid input. */
export const fromUtf8 = (octets: Octets): string | undefined => textIn(toBytes(octets))

export type Directives = ReadonlyMap<string, Octets>

/** Maximum token size in bytes, from RFC 2831's limit for clients. Longer tokens are rejected before parsing. */
export const MAX_TOKEN_BYTES = 4096

/** Parses a token into values by lower-case name. Fails if the token is too long, is malformed or repeats a name. */
export const parseDirectives = (token: Uint8Array): Either<SaslError, Directives> => {
  if (token.length > MAX_TOKEN_BYTES) return left({ kind: 'TooLong', length: token.length })
  const directives = new Map<string, Octets>()
  for (const part of partsOf(fromBytes(token))) {
    const equals = part.indexOf('=')
    const name = part.slice(0, Math.max(equals, 0)).trim().toLowerCase()
    const value = unquote(part.slice(equals + 1).trim())
    if (name === '' || value === undefined || directives.has(name)) return left({ kind: 'Malformed' })
    directives.set(name, value)
  }
  return right(directives)
}

/** Splits at unquoted commas and drops empty parts. */
const partsOf = (octets: Octets): readonly string[] => {
  const parts: string[] = []
  let start = 0
  let isQuoted = false
  for (let index = 0; index < octets.length; index++) {
    const octet = octets[index]
    if (octet === '"') isQuoted = !isQuoted
    else if (octet === '\\' && isQuoted) index++
    else if (octet === ',' && !isQuoted) {
      parts.push(octets.slice(start, index))
      start = index + 1
    }
  }
  parts.push(octets.slice(start))
  return parts.filter((part) => part.trim() !== '')
}

/** Removes quotes and escapes. Returns `undefined` if a quote is missing or misplaced. */
const unquote = (value: Octets): Octets | undefined => {
  if (!value.startsWith('"')) return value.includes('"') ? undefined : value
  return /^"((?:[^"\\]|\\[^])*)"$/.exec(value)?.[1]?.replaceAll(/\\([^])/g, '$1')
}

/** Wraps a value in double quotes, escaping any quotes and backslashes in it. */
export const quote = (value: Octets): Octets => `"${value.replaceAll(/["\\]/g, '\\$&')}"`

/** Encodes directives as a token. The caller must quote the values that need it. */
export const renderDirectives = (directives: Readonly<Record<string, Octets>>): Uint8Array =>
  toBytes(
    Object.entries(directives)
      .map(([name, value]) => `${name}=${value}`)
      .join(','),
  )
