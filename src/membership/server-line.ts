/**
 * The value of a `server.N` line:
 * `host:quorumPort:electionPort[:participant|:observer][|host:…]…[;[[clientHost:]clientPort]]`, IPv6 hosts in brackets.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { Member, MemberAddress, MemberRole, ServerId } from '../core/configuration.js'
import { parseNatural } from '../text/whole-number.js'
import {
  ANY_HOST,
  canonicalHost,
  isWildcardHost,
  parseHostAndPort,
  parsePort,
  showAddress,
  splitHost,
  withBrackets,
} from '../addresses/host-port.js'
import type { Address } from '../addresses/host-port.js'

/** The reason for a parse error and a suggested fix. */
export interface ParseProblem {
  readonly reason: string
  readonly remedy: string
}

/** Maximum addresses per server. Each needs a listener on that server and a connection attempt from every peer. */
export const MAX_ADDRESSES = 16

const REMEDY =
  'write host:quorumPort:electionPort[:participant|:observer][;[clientHost:]clientPort], with an IPv6 host in brackets'

const fail = (reason: string): Either<ParseProblem, never> => left({ reason, remedy: REMEDY })

/** Parses a server id or another non-negative integer as Java does. Returns `undefined` for invalid input. */
export const parseId = (text: string): number | undefined => parseNatural(text)

/** Parses a complete `server.N=…` line, as sent in a reconfig request. Returns the member or an error. */
export const parseMemberLine = (line: string): Either<ParseProblem, Member> => {
  const equals = line.indexOf('=')
  const key = line.slice(0, Math.max(0, equals)).trim()
  const id = key.startsWith(KEY) ? parseId(key.slice(KEY.length)) : undefined
  return id === undefined
    ? fail(`"${line}" does not start with server.N=`)
    : parseServerLine(id, line.slice(equals + 1).trim())
}

/** Parses the value of a `server.N` line. Returns the member or the first error. */
export const parseServerLine = (id: ServerId, value: string): Either<ParseProblem, Member> => {
  const [server = '', client = '', ...rest] = partsOf(value, ';')
  if (/server\.\d+=/.test(value))
    return left({ reason: `"${value}" contains another server`, remedy: 'give each server a line of its own' })
  if (rest.length > 0)
    return left({
      reason: `"${value}" has a third field, for a secure client address, which ZooKeeper 3.9 and Zab do not support`,
      remedy: 'remove the second semicolon and the rest, and set secureClientPort in the zoo.cfg of that server',
    })
  const texts = partsOf(server, '|')
  if (texts.length > MAX_ADDRESSES) return fail(`the server has more than ${MAX_ADDRESSES} addresses`)
  const parsed = (texts.length === 0 ? [''] : texts).map((text) => parseMemberAddress(text))
  const wrong = parsed.find(isLeft)
  if (wrong !== undefined) return wrong
  const entries = parsed.flatMap((entry) => (isLeft(entry) ? [] : [entry.right]))
  const [first, ...others] = distinct(entries.map(({ address }) => address))
  if (first === undefined) return fail(`"${value}" is not a server line`)
  // If the line has several roles, the last one wins, as in ZooKeeper.
  const role = entries.findLast((entry) => entry.role !== undefined)?.role ?? 'participant'
  const member: Member = { id, role, ...first, ...(others.length === 0 ? {} : { otherAddresses: others }) }
  if (client === '') return right(member)
  const clientAddress = parseClient(client)
  return clientAddress === undefined
    ? fail(`"${client}" is not a valid client address`)
    : right({ ...member, clientAddress })
}

/** Formats a member as the value of a `server.N` line. Always includes the role. */
export const renderServerLine = (member: Member): string => {
  const { clientAddress, role } = member
  const client = clientAddress === undefined ? '' : `;${showAddress(clientAddress)}`
  return `${allAddressesOf(member).map(renderMemberAddress).join('|')}:${role}${client}`
}

/** Returns a member's quorum or election addresses in configuration order. The result is never empty. */
export const addressesOf = (member: Member, port: 'quorumPort' | 'electionPort'): readonly Address[] =>
  allAddressesOf(member).map((address) => ({ host: address.host, port: address[port] }))

/** Returns all addresses of a member, starting with the primary address. */
export const allAddressesOf = ({
  electionPort,
  host,
  otherAddresses = [],
  quorumPort,
}: Member): readonly MemberAddress[] => [{ host, quorumPort, electionPort }, ...otherAddresses]

/** Returns whether two members have the same quorum and election addresses after normalization. */
export const hasSameAddresses = (one: Member, other: Member): boolean => addressesKey(one) === addressesKey(other)

/** Returns whether the member's host is a wildcard. A server can listen on it, but its peers cannot dial it. */
export const hasWildcardHost = (member: Member): boolean =>
  allAddressesOf(member).some(({ host }) => isWildcardHost(host))

const KEY = 'server.'

/** Splits the text into a bounded number of parts. Trailing empty parts are dropped, as in Java's `String.split`. */
const partsOf = (text: string, separator: string): readonly string[] => {
  const parts = text.split(separator, MAX_ADDRESSES + 2).map((part) => part.trim())
  return parts.slice(0, parts.findLastIndex((part) => part !== '') + 1)
}

interface AddressWithRole {
  readonly address: MemberAddress
  readonly role: MemberRole | undefined
}

const parseMemberAddress = (text: string): Either<ParseProblem, AddressWithRole> => {
  const split = splitHost(text)
  const [quorum, election, roleText = '', ...rest] = split?.rest ?? []
  if (split === undefined || quorum === undefined || election === undefined || rest.length > 0)
    return fail(`"${text}" is not a server line`)
  const role = ROLES.get(roleText.toLowerCase())
  if (role === undefined && roleText !== '') return fail(`"${roleText}" is not a valid role`)
  const quorumPort = parsePort(quorum)
  const electionPort = parsePort(election)
  if (quorumPort === undefined || electionPort === undefined) return fail('a port must be between 1 and 65535')
  if (quorumPort === electionPort) return fail(`the quorum port and the election port are both ${quorumPort}`)
  return right({ address: { host: split.host, quorumPort, electionPort }, role })
}

const ROLES: ReadonlyMap<string, MemberRole> = new Map([
  ['participant', 'participant'],
  ['observer', 'observer'],
])

/** Parses `port` or `host:port`. */
const parseClient = (text: string): Address | undefined => {
  const alone = parsePort(text)
  return alone === undefined ? parseHostAndPort(text) : { host: ANY_HOST, port: alone }
}

const renderMemberAddress = ({ electionPort, host, quorumPort }: MemberAddress): string =>
  `${withBrackets(host)}:${quorumPort}:${electionPort}`

const addressKey = ({ electionPort, host, quorumPort }: MemberAddress): string =>
  `${canonicalHost(host)} ${quorumPort} ${electionPort}`

const addressesKey = (member: Member): string => allAddressesOf(member).map(addressKey).join('|')

/** Removes duplicate addresses. */
const distinct = (addresses: readonly MemberAddress[]): readonly MemberAddress[] => {
  const unseen = new Set(addresses.map(addressKey))
  return addresses.filter((address) => unseen.delete(addressKey(address)))
}
