/** Resolves the addresses on which a server listens for its peers, and warns if its peers cannot reach them. */
import { hasRemotePeer, isRemoteIp, listenHostsOf, peersToLocate } from '../configuration/listen-hosts.js'
import { mayLeaveLoopback, OPEN_PORTS_REMEDY, openPortsRefusal } from '../configuration/open-peer-ports.js'
import { memberOf } from '../configuration/server-lines.js'
import { peerListenAddresses, type ResolvedSettings } from '../configuration/start-configuration.js'
import type { Configuration } from '../core/configuration.js'
import type { Host } from '../host/host.js'
import { type Log, silentLog } from '../host/runtime/log.js'
import { waitAtMost } from '../host/runtime/wait.js'
import { ANY_HOST, isLoopbackHost } from '../addresses/host-port.js'
import type { Listener } from '../transport/listener.js'
import type { NameCache } from '../transport/name-cache.js'

type Resolver = Pick<Host, 'limits' | 'lookup'>

/** Returns the IP addresses for the quorum and election ports, or a wildcard. Rejects if no own host resolves. */
export const lookUpListenIps = async (
  resolver: Resolver,
  configuration: ResolvedSettings,
  log: Pick<Log, 'info'>,
): Promise<readonly string[]> => {
  const lookups = listenHostsOf(configuration).map(async (own) => {
    const ownIps = await resolver.lookup(own)
    const peers = peersToLocate(configuration, own, ownIps)
    if (peers.length === 0 || !hasRemotePeer(await lookUpAll(resolver, peers))) return ownIps
    log.info(`listening for peers on all addresses, because ${own} resolves to ${ownIps.join(', ')}`, 'port.widened')
    return [ANY_HOST]
  })
  const ips = (await Promise.allSettled(lookups)).flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
  // Without any address, this passes on the first error.
  return ips.length === 0 ? Promise.race(lookups) : [...new Set(ips)]
}

/**
 * Returns why a start on this machine would be refused, because unauthenticated hosts could reach its peer ports. It
 * binds nothing. An own host that does not resolve counts as remote. Never rejects.
 */
export const predictOpenPorts = async (resolver: Resolver, settings: ResolvedSettings): Promise<string | undefined> => {
  if (peerListenAddresses(settings).length === 0 || mayLeaveLoopback(settings)) return undefined
  const hosts = await lookUpListenIps(resolver, settings, silentLog).catch(() => listenHostsOf(settings))
  return openPortsRefusal(settings, hosts)
}

/**
 * Warns if the next start would be refused with these members. A running server never moves its ports, but one whose
 * name resolves to loopback listens on all addresses once its lines include a remote member.
 */
export const warnAboutNextStart = async (
  resolver: Resolver,
  settings: ResolvedSettings,
  committed: Configuration,
  log: Pick<Log, 'warn'>,
): Promise<void> => {
  // Existing lines keep their addresses (RECFG-9).
  const members = committed.members.map((member) => memberOf(settings.ensemble, member.id) ?? member)
  const refusal = await predictOpenPorts(resolver, { ...settings, ensemble: { ...committed, members } })
  if (refusal !== undefined)
    log.warn(`this server listens only on loopback, and would refuse its next start: ${refusal}`, 'port.loopback')
}

/** Returns the addresses that are found in time, so that the name of a dead member cannot prevent the start. */
const lookUpAll = async ({ limits, lookup }: Resolver, names: readonly string[]): Promise<readonly string[]> => {
  const found: (readonly string[])[] = []
  const lookups = Promise.allSettled(names.map(async (name) => found.push(await lookup(name))))
  await waitAtMost(limits.timeoutMs, (done) => void lookups.then(done))
  return found.flat()
}

/** Returns the cause and the remedy if the election port is bound only to loopback, and a member is known to be remote. */
export const describeLoopback = (
  settings: ResolvedSettings,
  election: Listener | undefined,
  names: Pick<NameCache, 'ipsOf'>,
): string | undefined => {
  const { ensemble, self } = settings
  const own = ensemble.members.find(({ id }) => id === self)
  if (own === undefined || election?.hosts.every(isLoopbackHost) !== true) return undefined
  const remote = ensemble.members.find(({ host, id }) => id !== self && names.ipsOf(host).some(isRemoteIp))
  const decision = mayLeaveLoopback(settings) ? '' : `, which needs one more change. ${OPEN_PORTS_REMEDY}`
  return remote === undefined
    ? undefined
    : `server ${remote.id} cannot connect to this server, because ${own.host} resolves to the loopback address ` +
        `${election.hosts.join(', ')} here. Remedy: set quorumListenOnAllIPs=true, or give ${own.host} this machine's ` +
        `network address in /etc/hosts or in the server line. Then restart this server${decision}`
}
