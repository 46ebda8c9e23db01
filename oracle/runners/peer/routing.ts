/** Routes an ensemble through relays. Each member keeps its own address and uses relay addresses for its peers. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Configuration, Member, ServerId } from '../../../src/core/configuration.js'
import { decodeHandshake, encodeHandshake } from '../../../src/wire/election.js'
import type { Destination, Feed } from '../../traffic/connection.js'
import type { HandshakeRewriter, Relay } from './relay.js'
import { openRelay } from './relay.js'

/** The listening ports of one member's relays. */
export interface RelayPorts {
  readonly quorumPort: number
  readonly electionPort: number
}

/** Assigns two consecutive relay ports to each member, starting at `firstPort`. */
export const assignRelayPorts = ({ members }: Configuration, firstPort: number): ReadonlyMap<ServerId, RelayPorts> =>
  new Map(
    members.map(({ id }, index) => [
      id,
      { quorumPort: firstPort + 2 * index, electionPort: firstPort + 2 * index + 1 },
    ]),
  )

/** Returns the configuration for the zoo.cfg of server `self`, with relay addresses for its peers. */
export const relayedConfiguration = (
  configuration: Configuration,
  self: ServerId,
  host: string,
  relayPorts: ReadonlyMap<ServerId, RelayPorts>,
): Configuration => {
  const members = configuration.members.map((member): Member => {
    const ports = relayPorts.get(member.id)
    return member.id === self || ports === undefined ? member : { ...member, host, ...ports }
  })
  return { ...configuration, members }
}

/**
 * Opens the relays and returns them by target member. If a port is unavailable, closes all relays and rejects.
 * @param host the address on which the relays listen
 * @param record starts recording a connection
 */
export const openRelays = async (
  { members }: Configuration,
  host: string,
  relayPorts: ReadonlyMap<ServerId, RelayPorts>,
  record: (destination: Destination) => Feed,
): Promise<ReadonlyMap<ServerId, readonly Relay[]>> => {
  const rewriteHandshake = makeHandshakeRewriter(host, relayPorts)
  const relays = new Map<ServerId, readonly Relay[]>()
  try {
    for (const member of members) {
      const ports = relayPorts.get(member.id)
      if (ports === undefined) continue
      const routeTo = (port: Destination['port']) => ({
        host,
        port: ports[port],
        target: { host: member.host, port: member[port] },
        open: () => record({ server: member.id, port }),
      })
      const opened: Relay[] = []
      relays.set(member.id, opened)
      opened.push(await openRelay(routeTo('quorumPort')))
      opened.push(await openRelay({ ...routeTo('electionPort'), rewriteHandshake }))
    }
    return relays
  } catch (error) {
    for (const relay of [...relays.values()].flat()) relay.close()
    throw error
  }
}

/**
 * Returns a function that puts the sender's relay address into an election handshake. A peer with a higher id connects
 * back to that address (ELEC-2) and must not bypass the relay. Other data passes unchanged.
 */
const makeHandshakeRewriter =
  (host: string, relayPorts: ReadonlyMap<ServerId, RelayPorts>): HandshakeRewriter =>
  (bytes) => {
    const step = decodeHandshake(bytes)
    if (isLeft(step)) return bytes
    if (step.right.kind === 'NeedMore') return undefined
    const { handshake, length } = step.right
    const ports = relayPorts.get(handshake.id)
    if (ports === undefined || handshake.addresses.length === 0) return bytes
    const rewritten = encodeHandshake({ id: handshake.id, addresses: [`${host}:${ports.electionPort}`] })
    return Uint8Array.of(...rewritten, ...bytes.subarray(length))
  }
