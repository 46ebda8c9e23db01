/** Resolves the addresses on which a server listens for its peers, and reports if they cannot reach those. */
import { hasRemotePeer, isRemoteIp, listenHostsOf, peersToLocate } from '../configuration/listen-hosts.js'
import type { StartConfiguration } from '../configuration/start-configuration.js'
import type { Host } from '../host/host.js'
import type { Log } from '../host/runtime/log.js'
import { waitAtMost } from '../host/runtime/wait.js'
import { ANY_HOST, isLoopbackHost } from '../service/configuration/host.js'
import type { Listener } from '../transport/listener.js'
import type { NameCache } from '../transport/name-cache.js'

type Resolver = Pick<Host, 'limits' | 'lookup'>

/** Returns the IP addresses for the quorum and election ports, or a wildcard. Rejects if no own host resolves. */
export const lookUpListenIps = async (
  resolver: Resolver,
  configuration: StartConfiguration,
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

/** Returns the addresses that are found in time, so that the name of a dead member cannot prevent the start. */
const lookUpAll = async ({ limits, lookup }: Resolver, names: readonly string[]): Promise<readonly string[]> => {
  const found: (readonly string[])[] = []
  const lookups = Promise.allSettled(names.map(async (name) => found.push(await lookup(name))))
  await waitAtMost(limits.timeoutMs, (done) => void lookups.then(done))
  return found.flat()
}

/** Returns the cause and the remedy if the election port is bound only to loopback, and a member is known to be remote. */
export const describeLoopback = (
  { ensemble, self }: StartConfiguration,
  election: Listener | undefined,
  names: Pick<NameCache, 'ipsOf'>,
): string | undefined => {
  const own = ensemble.members.find(({ id }) => id === self)
  if (own === undefined || election?.hosts.every(isLoopbackHost) !== true) return undefined
  const remote = ensemble.members.find(({ host, id }) => id !== self && names.ipsOf(host).some(isRemoteIp))
  return remote === undefined
    ? undefined
    : `server ${remote.id} cannot connect to this server, because ${own.host} resolves to the loopback address ` +
        `${election.hosts.join(', ')} here. Remedy: set quorumListenOnAllIPs=true, or give ${own.host} this machine's ` +
        'network address in /etc/hosts or in the server line. Then restart this server'
}
