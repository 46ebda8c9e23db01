/** The addresses of members, from zoo.cfg, from the ensemble's configuration (RECFG-9) or from an election handshake. */
import type { Configuration, ServerId } from '../core/configuration.js'
import { type Address, isWildcardHost, parseHostAndPort } from '../addresses/host-port.js'
import { addressesOf } from '../membership/server-line.js'

export { showAddress, type Address } from '../addresses/host-port.js'

/** Returns whether the host is a wildcard such as `0.0.0.0` or `::`. */
export const isWildcard = (address: Address): boolean => isWildcardHost(address.host)

/** Parses the `host:port` that a peer advertises. Returns undefined if it is malformed. */
export const parseAddress = (text: string): Address | undefined =>
  text === text.trim() && !NO_HOST.some((prefix) => text.startsWith(prefix)) ? parseHostAndPort(text) : undefined

/** An empty host would refer to this machine instead of the peer. */
const NO_HOST = [':', '[]']

/** Returns a server's addresses for one port, or an empty list for a non-member. */
export type AddressesOf = (server: ServerId) => readonly Address[]

/**
 * Returns a function that looks up a server's addresses. If several configurations list the server, the first takes
 * precedence. The result is the same array until a configuration changes.
 * @param configurations returns the current configurations, highest priority first
 */
export const memberAddresses =
  (configurations: () => readonly Configuration[]) =>
  (port: 'quorumPort' | 'electionPort'): AddressesOf => {
    let indexed: readonly Configuration[] = []
    let index = new Map<ServerId, readonly Address[]>()
    return (server) => {
      const current = configurations()
      if (current.length !== indexed.length || current.some((each, at) => each !== indexed[at])) {
        const lowestFirst = current.toReversed().flatMap(({ members }) => members)
        index = new Map(lowestFirst.map((member) => [member.id, addressesOf(member, port)]))
        indexed = current
      }
      return index.get(server) ?? NO_ADDRESSES
    }
  }

const NO_ADDRESSES: readonly Address[] = []

/** Returns a lookup that cycles through a server's addresses, so that each retry uses the next address. */
export const roundRobin = (addressesOfServer: AddressesOf): ((server: ServerId) => Address | undefined) => {
  const attempts = new Map<ServerId, number>()
  return (server) => {
    const addresses = addressesOfServer(server)
    if (addresses.length < 2) return addresses[0]
    const attempt = attempts.get(server) ?? 0
    attempts.set(server, attempt + 1)
    return addresses[attempt % addresses.length]
  }
}
