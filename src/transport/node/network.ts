/** TCP and DNS on Node. All sockets have Nagle's algorithm disabled. */
import { ADDRCONFIG, type LookupOptions, lookup as systemLookup } from 'node:dns'
import { once } from 'node:events'
import { connect, createServer, isIP, type LookupFunction, Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { limits } from '../../configuration/limits.js'
import type { Address } from '../../addresses/host-port.js'
import type { Network } from '../../host/host.js'
import type { Dial, Lookup } from '../../host/socket.js'
import { plaintextOver, type Transport } from '../../host/transport.js'

const lookupWith =
  (options: LookupOptions): Lookup =>
  (name) =>
    new Promise((resolve, reject) =>
      systemLookup(name, { ...options, all: true }, (error, found) =>
        error === null ? resolve([...new Set(found.map(({ address }) => address))]) : reject(error),
      ),
    )

/** The network of this machine. */
export const nodeNetwork: Network = {
  listen: async ({ ip, port }, accepted, failed) => {
    const server = createServer({ noDelay: true }, accepted)
    // Without a host, Node opens one dual-stack socket, or uses IPv4 if IPv6 is unavailable.
    await once(server.listen({ host: ip, port, backlog: limits.queueItems }), 'listening')
    server.on('error', failed)
    const bound = server.address()
    if (bound === null || typeof bound === 'string') throw new Error('the listening socket has no IP address')
    return { ip: bound.address, port: bound.port, close: () => void server.close() }
  },
  dial: (address, ready = () => undefined, lookup) =>
    connect({ ...dialOptions(address, lookup), noDelay: true }, ready),
  reset: (socket) => {
    const isTcp = socket instanceof Socket && !(socket instanceof TLSSocket)
    if (isTcp && socket.readyState === 'open' && !socket.pending) socket.resetAndDestroy()
    else socket.destroy()
  },
  lookup: lookupWith({ order: 'verbatim' }),
}

/** The transport for plain TCP. */
export const plaintext: Transport = plaintextOver(nodeNetwork.dial)

/** Returns the network of a client. Like `net.connect`, its lookup omits address families that this machine lacks. */
export const clientNetwork = (dial: Dial = nodeNetwork.dial): Pick<Network, 'dial' | 'lookup' | 'reset'> => ({
  dial,
  lookup: lookupWith({ hints: ADDRCONFIG }),
  reset: nodeNetwork.reset,
})

/**
 * Returns options for `net.connect` or `tls.connect` that try all addresses of a host, alternating between IPv6 and
 * IPv4. Node's default of 250 ms per address is too short for distant hosts.
 */
export const dialOptions = ({ host, port }: Address, lookup?: Lookup) => ({
  host,
  port,
  lookup: lookup === undefined ? systemLookup : withCallback(lookup),
  autoSelectFamily: true,
  autoSelectFamilyAttemptTimeout: limits.intervalMs,
})

const withCallback =
  (lookup: Lookup): LookupFunction =>
  (name, _, respond) =>
    void lookup(name)
      .then((ips) => ips.map((address) => ({ address, family: isIP(address) })))
      .then(
        (found) => respond(null, found),
        (error: unknown) => respond(error instanceof Error ? error : new Error(String(error)), []),
      )
