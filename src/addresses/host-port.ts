/**
 * Parses and formats addresses of the form `host:port` or `[host]:port`. An IPv6 literal requires the brackets.
 *
 * The syntax was tested against Apache ZooKeeper 3.8.0. The input may be untrusted, so parsing takes linear time.
 */
import { network6, parseIpAddress } from './ip.js'
import { parseNatural } from '../text/whole-number.js'

export interface Address {
  readonly host: string
  readonly port: number
}

/** A host and the colon-separated fields after it. */
export interface HostAndRest {
  readonly host: string
  readonly rest: readonly string[]
}

/** The wildcard address. It is the default when a server line has a client port but no client host. */
export const ANY_HOST = '0.0.0.0'

/** Maximum host length in characters. A DNS name has at most 253, and an IP literal with a zone is shorter. */
const MAX_HOST_LENGTH = 255
/** Java treats an empty host as the local machine. */
const LOCALHOST = 'localhost'

/** Returns whether the port is an integer from 1 to 65535. */
export const isPort = (port: number): boolean => Number.isInteger(port) && port >= 1 && port <= 65_535

/** Parses a port, or returns `undefined` if it is invalid. Accepts `+1` and `01`, as Java does. */
export const parsePort = (text: string): number | undefined => {
  const port = parseNatural(text.trim())
  return port !== undefined && isPort(port) ? port : undefined
}

/**
 * Splits the text into a host and the fields after it. Returns `undefined` if the host is invalid. Trailing empty
 * fields are dropped, as in Java's `String.split`.
 */
export const splitHost = (text: string): HostAndRest | undefined => {
  const trimmed = text.trim()
  const [named, suffix] = trimmed.startsWith('[') ? splitBracketed(trimmed) : splitUnbracketed(trimmed)
  const host = named === undefined ? undefined : parseHost(named)
  if (host === undefined || suffix === undefined) return undefined
  const parts = suffix === '' ? [] : suffix.slice(1).split(':', MAX_FIELDS)
  const last = parts.findLastIndex((part) => part !== '')
  return { host, rest: parts.slice(0, last + 1).map((part) => part.trim()) }
}

/** Parses `host:port`. Returns `undefined` for invalid input. */
export const parseHostAndPort = (text: string): Address | undefined => {
  const split = splitHost(text)
  const port = parsePort(split?.rest[0] ?? '')
  return split === undefined || port === undefined || split.rest.length !== 1 ? undefined : { host: split.host, port }
}

/** Parses a host without a port, so IPv6 brackets are optional. Returns `undefined` for invalid input. */
export const parseHost = (text: string): string | undefined => {
  const trimmed = text.trim()
  const host = trimmed.startsWith('[') && trimmed.endsWith(']') ? trimmed.slice(1, -1) : trimmed
  if (host.length > MAX_HOST_LENGTH) return undefined
  if (host.includes(':')) return isLiteral6(host) ? host : undefined
  return host === '' ? LOCALHOST : INVALID_HOST_CHARACTER.test(host) ? undefined : host
}

/** Formats an address as `host:port`, with brackets around an IPv6 host. */
export const showAddress = ({ host, port }: Address): string => `${withBrackets(host)}:${port}`

/** Puts brackets around an IPv6 literal. Returns other hosts unchanged. */
export const withBrackets = (host: string): string => (host.includes(':') ? `[${host}]` : host)

/**
 * Normalizes a host without a DNS lookup. The result is in lower case and has no trailing dot. IPv6 literals are
 * expanded, and IPv4-mapped addresses become IPv4 addresses.
 */
export const canonicalHost = (host: string): string => {
  const lower = host.toLowerCase()
  if (!lower.includes(':')) return lower.endsWith('.') ? lower.slice(0, -1) : lower
  const address = parseIpAddress(lower)
  if (address?.family !== 6) return lower
  const groups = network6(address.groups, 128)
  const [high = 0, low = 0] = groups.slice(6)
  // An IPv4-mapped address is `::ffff:a.b.c.d`. `network6` keeps its 96-bit prefix, and the last two groups hold the
  // four bytes.
  if (network6(groups, 96).join(':') === MAPPED) return [high >> 8, high & 255, low >> 8, low & 255].join('.')
  // Keep a zone suffix, as in `fe80::1%eth0`.
  const zone = lower.indexOf('%')
  return `${groups.map((group) => group.toString(16)).join(':')}${zone < 0 ? '' : lower.slice(zone)}`
}

/** Returns whether two hosts are equal after normalization. DNS aliases count as different hosts. */
export const isSameHost = (one: string, other: string): boolean => canonicalHost(one) === canonicalHost(other)

/** Returns whether the host is a wildcard address (`0.0.0.0` or `::`) in any notation. */
export const isWildcardHost = (host: string): boolean => WILDCARD.test(canonicalHost(host))

/** Returns whether the host is `localhost` or a loopback address. Other names are not resolved. */
export const isLoopbackHost = (host: string): boolean => {
  const canonical = canonicalHost(host)
  return canonical === LOCALHOST || canonical === LOOPBACK_6 || (isLiteral4(canonical) && canonical.startsWith('127.'))
}

const LOOPBACK_6 = '0:0:0:0:0:0:0:1'
const isLiteral4 = (host: string): boolean => parseIpAddress(host)?.family === 4

const MAPPED = '0:0:0:0:0:65535:0:0'
/** Resolvers accept one to four IPv4 parts in any base, as in `0` and `0x0.00`. An IPv6 address may have a zone. */
const WILDCARD = /^(?:(?:0x)?0+(?:\.(?:0x)?0+){0,3}|0(?::0){7}(?:%.*)?)$/
/** Limit on colon-separated fields. Every valid address or server line has fewer. */
const MAX_FIELDS = 8

/** Characters that are invalid in a host name: whitespace, control characters and separators. */
const INVALID_HOST_CHARACTER = /[\p{C}\p{Z}/\\[\]|;,]/u

const isLiteral6 = (host: string): boolean => parseIpAddress(host)?.family === 6 && !INVALID_HOST_CHARACTER.test(host)

type Split = readonly [host: string | undefined, behind: string | undefined]

/** Splits after the closing bracket, which must be followed by a colon or the end of the text. */
const splitBracketed = (text: string): Split => {
  const end = text.indexOf(']')
  const suffix = text.slice(end + 1)
  return end < 0 || (suffix !== '' && !suffix.startsWith(':'))
    ? [undefined, undefined]
    : [text.slice(0, end + 1), suffix]
}

const splitUnbracketed = (text: string): Split => {
  const end = text.indexOf(':')
  return end < 0 ? [text, ''] : [text.slice(0, end), text.slice(end)]
}
