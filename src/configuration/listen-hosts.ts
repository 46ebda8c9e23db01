/**
 * Decides where a server listens for its peers. By default, it binds only the hosts in its own server line. A replaced
 * machine cannot bind them, so it exits instead of voting with the id of its successor.
 *
 * The exception is for Debian and Ubuntu, which resolve a machine's own name to 127.0.1.1. No peer could connect there.
 */
import type { Member, ServerId } from '../core/configuration.js'
import { ANY_HOST, canonicalHost, isLoopbackHost, isSameHost, isWildcardHost } from '../addresses/host-port.js'
import { allAddressesOf } from '../membership/server-line.js'
import type { Settings } from './settings.js'

type ListenSettings = Pick<Settings, 'ensemble' | 'quorumListenOnAllIPs'> & { readonly self: ServerId }

const hostsOf = (member: Member): readonly string[] => allAddressesOf(member).map(({ host }) => host)

/** Returns the configured hosts of the quorum and election ports. */
export const listenHostsOf = ({ ensemble, quorumListenOnAllIPs, self }: ListenSettings): readonly string[] => {
  const own = ensemble.members.filter(({ id }) => id === self).flatMap(hostsOf)
  return quorumListenOnAllIPs === true || own.some(isWildcardHost) ? [ANY_HOST] : own
}

/**
 * Returns the hosts of the members that may be unable to reach `own`, because that name resolves only to loopback.
 * The result is empty if the operator has asked for loopback, or has set `quorumListenOnAllIPs`.
 */
export const peersToLocate = (
  { ensemble, quorumListenOnAllIPs, self }: ListenSettings,
  own: string,
  ownIps: readonly string[],
): readonly string[] => {
  if (quorumListenOnAllIPs !== undefined || !isMachineName(own) || !ownIps.every(isLoopbackHost)) return []
  const peers = ensemble.members.filter(({ id }) => id !== self).flatMap(hostsOf)
  return peers.filter((peer) => !isSameHost(peer, own))
}

/**
 * Returns whether to listen on all addresses, given the addresses that were found for `peersToLocate`. If none was
 * found, those names depend on a name server, so they count as remote. The ensemble then forms as soon as they resolve.
 */
export const hasRemotePeer = (peerIps: readonly string[]): boolean => peerIps.length === 0 || peerIps.some(isRemoteIp)

/** Returns whether an IP address can belong to another machine. */
export const isRemoteIp = (ip: string): boolean => !isLoopbackHost(ip) && !isWildcardHost(ip)

/** False for a literal address in any notation, such as `127.1`, and for `localhost` and its usual aliases. */
const isMachineName = (host: string): boolean => {
  const labels = canonicalHost(host).split('.')
  const isLiteral = host.includes(':') || labels.every((label) => /^(?:\d+|0x[\da-f]+)$/.test(label))
  return !isLiteral && !labels.some((label) => /^(?:localhost[46]?|ip6-localhost|ip6-loopback)$/.test(label))
}
