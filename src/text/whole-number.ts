/**
 * Parses integers as Java does, for compatibility with ZooKeeper's files and clients. Java accepts a sign, leading
 * zeros and any Unicode decimal digits. A few settings also accept hexadecimal and octal.
 *
 * The input is untrusted and may be very long, so parsing takes linear time.
 */

const PLUS = 0x2b
const MINUS = 0x2d
const ZERO = 0x30
const NINE = 0x39

/** Parses an integer like Java's `Long.parseLong`. Returns `undefined` if it is invalid or beyond ±(2^53 − 1). */
export const parseWholeNumber = (text: string): number | undefined => {
  const isNegative = text.charCodeAt(0) === MINUS
  const magnitude = isNegative ? parseDigits(text, 1, text.length, Number.MAX_SAFE_INTEGER) : parseNatural(text)
  return magnitude === undefined || magnitude === 0 ? magnitude : isNegative ? -magnitude : magnitude
}

/** Parses a non-negative integer, such as a port or server id. Returns `undefined` for invalid input. */
export const parseNatural = (text: string): number | undefined =>
  parseDecimal(text, 0, text.length, Number.MAX_SAFE_INTEGER)

/**
 * Parses an integer like Java's `Integer.decode`, without the 32-bit limit. The prefixes `0x`, `0X` and `#` mean
 * hexadecimal, and a leading 0 means octal. Returns `undefined` for invalid input.
 */
export const decodeWholeNumber = (text: string): number | undefined => {
  const sign = text.charCodeAt(0)
  const digits = sign === MINUS || sign === PLUS ? text.slice(1) : text
  const magnitude = decodeMagnitude(digits)
  return magnitude === undefined || magnitude === 0 ? magnitude : sign === MINUS ? -magnitude : magnitude
}

/** Parses a substring like Java's `Integer.parseInt`. Returns `undefined` unless it is between 0 and `maximum`. */
export const parseDecimal = (text: string, start: number, end: number, maximum: number): number | undefined => {
  const sign = start < end ? text.charCodeAt(start) : 0
  const isNegative = sign === MINUS
  const value = parseDigits(text, isNegative || sign === PLUS ? start + 1 : start, end, maximum)
  return isNegative && value !== 0 ? undefined : value
}

const parseDigits = (text: string, start: number, end: number, maximum: number): number | undefined => {
  if (start >= end) return undefined
  let value = 0
  for (let index = start; index < end; index++) {
    const digit = digitOf(text.charCodeAt(index))
    if (digit === undefined) return undefined
    value = value * 10 + digit
    if (value > maximum) return undefined
  }
  return value
}

/** Parses the digits after the sign. Hexadecimal and octal numbers may have at most 16 digits. */
const decodeMagnitude = (digits: string): number | undefined => {
  const prefix = /^(?:0[xX]|#)/.exec(digits)?.[0]
  if (prefix !== undefined) return inRadix(digits.slice(prefix.length), 16, /^[0-9a-fA-F]{1,16}$/)
  return digits.length > 1 && digits.startsWith('0')
    ? inRadix(digits.slice(1), 8, /^[0-7]{1,16}$/)
    : parseDigits(digits, 0, digits.length, Number.MAX_SAFE_INTEGER)
}

const inRadix = (digits: string, radix: 8 | 16, shape: RegExp): number | undefined => {
  const value = shape.test(digits) ? Number.parseInt(digits, radix) : undefined
  return value !== undefined && Number.isSafeInteger(value) ? value : undefined
}

const digitOf = (unit: number): number | undefined => {
  if (unit < 0x80) return unit >= ZERO && unit <= NINE ? unit - ZERO : undefined
  if (!isDigit(unit)) return undefined
  // In every Unicode script, the code point of the digit zero ends in 0x0 or 0x6.
  const block = unit & ~15
  return unit - (isDigit(block) ? block : block + 6)
}

const isDigit = (unit: number): boolean => /^\p{Nd}$/u.test(String.fromCharCode(unit))
