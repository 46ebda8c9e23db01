/**
 * Parses IP addresses, and the ranges that ACLs allow: `address` or `address/bits`.
 *
 * The input is untrusted and may be very long, so parsing takes linear time.
 */

import ipaddr from 'ipaddr.js'
import { parseDecimal } from '../text/whole-number.js'

export type IpAddress =
  | { readonly family: 4; readonly value: number }
  /** Eight groups of 16 bits. */
  | { readonly family: 6; readonly groups: readonly number[] }

export interface Range {
  readonly address: IpAddress
  /** Prefix length in bits. */
  readonly bits: number
}

/** Maximum length of an IPv6 literal: six groups followed by a dotted IPv4 address. */
const MAX_IPV6_LENGTH = 45
const DOT = 0x2e

/**
 * Returns whether the range is valid in a new ACL. As in ZooKeeper 3.9.6, decimal numbers are parsed as in Java, and an
 * IPv6 address has neither a zone nor a dotted suffix.
 */
export const isRange = (range: string): boolean => {
  const family = parseRange(range)?.address.family
  return family === 4 || (family === 6 && hasPlainGroups(range.split('/', 1).join('')))
}

/** Each group has at most four hexadecimal digits, and `::` replaces at least one group. */
const hasPlainGroups = (address: string): boolean => {
  const groups = address.split(':').filter((group) => group !== '')
  return groups.every((group) => /^[0-9a-f]{1,4}$/i.test(group)) && (groups.length < 8 || !address.includes('::'))
}

/** Returns whether the range contains the address. IPv4 and IPv6 never match each other. */
export const contains = (range: string, address: string): boolean => {
  const parsed = parseRange(range)
  const literal = parsed === undefined ? undefined : parseIpAddress(address)
  return parsed !== undefined && literal !== undefined && isWithin(parsed, literal)
}

/** Parses `address` or `address/bits`. Returns `undefined` for invalid input. */
export const parseRange = (range: string): Range | undefined => {
  const slash = range.indexOf('/')
  const address = parseIpAddress(slash < 0 ? range : range.slice(0, slash))
  if (address === undefined) return undefined
  const maxBits = widthOf(address)
  const bits = slash < 0 ? maxBits : parseDecimal(range, slash + 1, range.length, maxBits)
  return bits === undefined ? undefined : { address, bits }
}

/** Parses an IP literal, ignoring any IPv6 zone. Returns `undefined` for invalid input. */
export const parseIpAddress = (text: string): IpAddress | undefined => {
  if (!text.includes(':')) {
    const value = parseV4(text)
    return value === undefined ? undefined : { family: 4, value }
  }
  const zone = text.indexOf('%')
  const groups = parseV6(zone < 0 ? text : text.slice(0, zone))
  return groups === undefined ? undefined : { family: 6, groups }
}

/** Returns a key that two addresses of one family share if their first `bits` bits are equal. */
export const networkKey = (address: IpAddress, bits: number): number | string =>
  address.family === 4
    ? Math.floor(address.value / 2 ** (32 - bits))
    : network6(address.groups, bits).reduce((key, group) => key + String.fromCharCode(group), '')

/** Masks an IPv6 address to its first `bits` bits. */
export const network6 = (groups: readonly number[], bits: number): readonly number[] =>
  groups.map((group, index) => {
    const significant = Math.min(16, Math.max(0, bits - 16 * index))
    return group & (0xffff0000 >> significant) & 0xffff
  })

const widthOf = ({ family }: IpAddress): number => (family === 4 ? 32 : 128)

const isWithin = ({ address: base, bits }: Range, address: IpAddress): boolean =>
  base.family === address.family && networkKey(base, bits) === networkKey(address, bits)

/** Every part is decimal, as in Java. ipaddr.js would read `010.0.0.1` as 8.0.0.1, which changes an ACL. */
const parseV4 = (text: string): number | undefined => {
  let value = 0
  let parts = 0
  let start = 0
  for (let index = 0; index <= text.length; index++) {
    if (index < text.length && text.charCodeAt(index) !== DOT) continue
    const part = parts === 4 ? undefined : parseDecimal(text, start, index, 255)
    if (part === undefined) return undefined
    value = value * 256 + part
    parts += 1
    start = index + 1
  }
  return parts === 4 ? value : undefined
}

const parseV6 = (text: string): readonly number[] | undefined => {
  if (text.length > MAX_IPV6_LENGTH) return undefined
  if (!text.includes('.')) return ipaddr.IPv6.isValid(text) ? ipaddr.IPv6.parse(text).parts : undefined
  // Convert a dotted suffix first: ipaddr.js would read `::1.2.3.4` as `::ffff:1.2.3.4`.
  const prefix = text.slice(0, text.lastIndexOf(':') + 1)
  const suffix = parseV4(text.slice(prefix.length))
  if (suffix === undefined) return undefined
  return parseV6(`${prefix}${(suffix >>> 16).toString(16)}:${(suffix & 0xffff).toString(16)}`)
}
