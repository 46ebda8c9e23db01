/**
 * Binds a server's ports before it opens its files, and keeps one port bound until those files are closed. A second
 * process with the same zoo.cfg therefore never reads or writes them, even beside Apache ZooKeeper, which takes no lock.
 * Our lock is still needed, because containers share volumes but not ports.
 */
import { type Either, isLeft, left, right } from 'fp-ts/lib/Either.js'
import { exitCode } from '../configuration/limits.js'
import { openPortsRefusal } from '../configuration/open-peer-ports.js'
import { peerListenAddresses, type StartConfiguration } from '../configuration/start-configuration.js'
import type { Host } from '../host/host.js'
import type { Log } from '../host/runtime/log.js'
import type { Lookup } from '../host/socket.js'
import type { Address } from '../transport/address.js'
import { EarlyConnections, type Treatment } from '../transport/early-connections.js'
import { type Listener, listen, listenWithRetry } from '../transport/listener.js'
import { lookUpListenIps } from './listen-addresses.js'
import type { ServerPorts } from './ports.js'

export type PortName = 'quorum' | 'election' | 'client' | 'secureClient'

type BoundPort = Listener & { readonly early: EarlyConnections }

/** The ports that the server uses. */
export type Listeners = ReadonlyMap<PortName, BoundPort>

const CHECK_HOST = 'Check that the configured host is this machine'
const PEER_REMEDY =
  `${CHECK_HOST}. If another machine has replaced it, keep this server stopped, and do not set quorumListenOnAllIPs, ` +
  'because two servers with one id lose acknowledged writes. Otherwise, if the host leads to this machine through NAT ' +
  'or a virtual IP address, set quorumListenOnAllIPs=true. See docs/operate.md#listen-addresses'

/**
 * Binds all configured ports or none. On failure, logs the reason and returns the exit code as a Left. It also fails if
 * the bound addresses would let other hosts connect as peers, and zoo.cfg does not allow that (EDGE-1).
 */
export const bindPorts = async (
  host: Host,
  configuration: StartConfiguration,
  log: Log,
  stopping: AbortSignal,
): Promise<Either<number, Listeners>> => {
  const listeners = new Map<PortName, BoundPort>()
  // The election port takes the addresses of the quorum port, because a second lookup could have another result.
  const lookup: Lookup = async () => listeners.get('quorum')?.hosts ?? lookUpListenIps(host, configuration, log)
  const forPeers = { network: { ...host, lookup }, remedy: PEER_REMEDY }
  const forClients = { network: host, remedy: CHECK_HOST }
  for (const { name, address, treatmentOf } of endpointsOf(configuration)) {
    if (address === undefined) continue
    const early = new EarlyConnections(host.limits, treatmentOf)
    const isForPeers = name === 'quorum' || name === 'election'
    const { network, remedy } = isForPeers ? forPeers : forClients
    const open = () => listen(network, address, early.accept, log)
    const opened = await listenWithRetry(open, remedy, stopping, log, host.limits)
    if (opened === undefined || isLeft(opened)) {
      if (opened !== undefined) log.error(opened.left, 'port.refused')
      closePorts(listeners)
      return left(opened === undefined ? exitCode.stopped : exitCode.cannotListen)
    }
    listeners.set(name, { ...opened.right, early })
    // The port has admitted no peer yet, because `early` passes no connection on before `startAccepting`.
    const refusal = isForPeers ? openPortsRefusal(configuration, opened.right.hosts) : undefined
    if (refusal !== undefined) {
      log.error(`refusing to start: ${refusal}`, 'port.refused')
      closePorts(listeners)
      return left(exitCode.misconfigured)
    }
  }
  return right(listeners)
}

interface Endpoint {
  readonly name: PortName
  /** Undefined if the server does not use this port. */
  readonly address: Address | undefined
  readonly treatmentOf: (firstByte: number) => Treatment
}

/**
 * Returns the ports, and how each treats connections while the server loads. It holds them open, with two exceptions.
 * In an ensemble, it closes session requests, so that the client tries another server. It also closes a learner's
 * connection, because that learner has elected this server before its restart, and must elect again.
 */
const endpointsOf = (configuration: StartConfiguration): readonly Endpoint[] => {
  const { clientAddress, secureClientAddress, standalone } = configuration
  const [quorumAddress, electionAddress] = peerListenAddresses(configuration)
  const ofSessions = standalone ? 'HoldWhileOpen' : 'Close'
  // Only a four-letter word starts with a letter. A TLS handshake counts as a session request.
  const ofClients = (firstByte: number): Treatment =>
    /[a-z]/.test(String.fromCharCode(firstByte)) ? 'Hold' : ofSessions
  return [
    { name: 'quorum', address: quorumAddress, treatmentOf: () => 'Close' },
    // A peer may have adopted an epoch since it voted (ELEC-10). This server's first vote asks for its current one.
    { name: 'election', address: electionAddress, treatmentOf: () => 'CloseAfterLoading' },
    { name: 'client', address: clientAddress, treatmentOf: ofClients },
    { name: 'secureClient', address: secureClientAddress, treatmentOf: ofClients },
  ]
}

/** Passes the waiting and all later connections to a server that has started. */
export const startAccepting = (host: Host, listeners: Listeners, ports: ServerPorts): void => {
  const { clients, transports } = ports
  for (const [name, { early }] of listeners)
    early.passTo((socket) => {
      if (name === 'client') clients.accept(socket, transports.clients)
      else if (name === 'secureClient') clients.accept(socket, transports.secureClients)
      else transports.servers.accept(socket, (ready) => ports[name].accept(ready))
      host.onAccepted?.(socket)
    })
}

/**
 * Refuses further connections to these ports. One port stays bound until `closePorts`. It is a client port if possible,
 * because Apache ZooKeeper binds only those before it loads.
 */
export const stopAccepting = (listeners: Listeners, names: readonly PortName[]): void => {
  const kept = listeners.get('client') ?? listeners.get('secureClient') ?? listeners.get('quorum')
  for (const listener of names.flatMap((name) => listeners.get(name) ?? [])) {
    listener.early.passTo((socket) => socket.destroy())
    if (listener !== kept) listener.close()
  }
}

/** Releases all ports. The server's files must be closed. */
export const closePorts = (listeners: Listeners): void => {
  stopAccepting(listeners, [...listeners.keys()])
  for (const listener of listeners.values()) listener.close()
}
