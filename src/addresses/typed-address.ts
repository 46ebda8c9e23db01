/**
 * Parses an address as a user types it, in a connect string, an argument or an option. Unlike the addresses in stored
 * and received text (host-port.ts), it may omit its ports, and an error explains the mistake.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { parseHost, parsePort, splitHost } from './host-port.js'

/** A host, and the ports that the user has put after it. */
export interface TypedAddress {
  readonly host: string
  readonly ports: readonly number[]
}

/**
 * Parses `host[:port]…`, with brackets around an IPv6 host.
 *
 * @param syntax the caller's valid forms, which an error shows if it knows no better advice
 */
export const parseTypedAddress = (text: string, maxPorts: number, syntax: string): Either<string, TypedAddress> => {
  const entry = text.trim()
  const split = splitHost(entry)
  const ports = split?.rest.flatMap((field) => parsePort(field) ?? []) ?? []
  const mistake = mistakeIn(entry, syntax)
  if (mistake !== undefined) return left(`"${entry}" ${mistake}`)
  if (entry === '' || split === undefined) return left(`"${entry}" is not a valid address. Use ${syntax}`)
  if (ports.length < split.rest.length)
    return left(`"${entry}" has a port that is not a number from 1 to 65535. Use ${syntax}`)
  if (ports.length > maxPorts) return left(`"${entry}" has too many ports. Use ${syntax}`)
  return right({ host: split.host, ports })
}

/** Returns whether the text starts like a URL, such as `zk://` or `http://`. */
export const isUrl = (text: string): boolean => /^[a-z][a-z\d+.-]*:\/\//i.test(text.trim())

const mistakeIn = (entry: string, syntax: string): string | undefined => {
  if (isUrl(entry)) return `is a URL. Remove ${entry.slice(0, entry.indexOf('//') + 2)}, and keep host:port`
  if (entry.startsWith('server.') && entry.includes('=')) return 'is a line of zoo.cfg. Name the host without server.N='
  if (/:\d+:\d+(?::[a-z]+)?;/.test(entry)) return `has the form of a server line. Use ${syntax}`
  if (/:\d+[\s;]+[^\s;]/.test(entry)) return 'has several addresses. Put commas between them'
  if (/:\d+\//.test(entry)) return `has a path. Remove ${entry.slice(entry.indexOf('/'))}, and keep host:port`
  // The last group of `fd00::1:2181` could be a port or a part of the address.
  const withoutPort = entry.slice(0, Math.max(0, entry.lastIndexOf(':')))
  return !entry.startsWith('[') && [entry, withoutPort].some((host) => parseHost(host)?.includes(':'))
    ? 'is an IPv6 address without brackets. Put them around the host, as in [::1]:2181'
    : undefined
}
