/**
 * Decides whether a server may admit peers without a certificate (EDGE-1). Any host that reaches such a port can read all
 * data and destroy acknowledged writes. Only the operator knows whether a firewall prevents that, because NAT and
 * containers hide the source of a connection.
 */
import { isLoopbackHost, isWildcardHost } from '../addresses/host-port.js'
import { PLAINTEXT_KEY, PLAINTEXT_VARIABLE } from './keys.js'
import type { Settings } from './settings.js'

type PeerSettings = Pick<
  Settings,
  'plaintextBeyondLoopback' | 'quorumTls' | 'serversMaySpeakEither' | 'serversSpeakTls'
>

/** Returns the setting that lets a peer connect to the quorum and election ports without a certificate, if any. */
export const whyPeersAreUnverified = ({
  quorumTls,
  serversMaySpeakEither,
  serversSpeakTls,
}: PeerSettings): readonly [key: string, value: string] | undefined => {
  if (!serversSpeakTls || quorumTls === undefined) return ['sslQuorum', 'false']
  if (serversMaySpeakEither) return ['portUnification', 'true']
  return quorumTls.clientAuth === 'need' ? undefined : ['ssl.quorum.clientAuth', quorumTls.clientAuth]
}

/** Returns whether the quorum and election ports may listen on addresses that other hosts can reach. */
export const mayLeaveLoopback = (settings: PeerSettings): boolean =>
  settings.plaintextBeyondLoopback === 'yes' || whyPeersAreUnverified(settings) === undefined

/** The two ways to let the quorum and election ports leave loopback. */
export const OPEN_PORTS_REMEDY =
  `If a firewall lets only members reach the quorum and election ports, set ${PLAINTEXT_KEY}=yes, or ` +
  `${PLAINTEXT_VARIABLE}=yes in a container. Otherwise, switch all servers to TLS in stages, because one server alone ` +
  'would lose its peers. See docs/configuration.md#open-peer-ports'

/** Returns the reason and the remedy if the quorum and election ports may not listen on these addresses. */
export const openPortsRefusal = (settings: PeerSettings, hosts: readonly string[]): string | undefined => {
  const open = hosts.filter((host) => !isLoopbackHost(host))
  const cause = whyPeersAreUnverified(settings)
  if (open.length === 0 || cause === undefined || mayLeaveLoopback(settings)) return undefined
  return (
    `with ${cause.join('=')}, any host could connect as a peer on ${showHosts(open)}, ` +
    `read all data and destroy acknowledged writes. ${OPEN_PORTS_REMEDY}`
  )
}

const showHosts = (hosts: readonly string[]): string =>
  hosts.some(isWildcardHost) ? 'all addresses' : hosts.join(', ')
