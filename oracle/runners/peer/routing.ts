/** Routes an ensemble through relays. Each member keeps its own address and uses relay addresses for its peers. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Configuration, Member, ServerId } from '../../../src/core/configuration.js'
import { decodeHandshake, encodeHandshake } from '../../../src/wire/election.js'
import type { Destination, Feed } from '../../traffic/connection.js'
import type { HandshakeRewriter, Relay } from './relay.js'
import { openRelay } from './relay.js'

/** Returns the member with the ports of its relays. They are consecutive, and start at `firstPort` for server 1. */
const behindRelays = (member: Member, firstPort: number): Member => {
  const quorumPort = firstPort + 2 * (member.id - 1)
  return { ...member, quorumPort, electionPort: quorumPort + 1 }
}

/** Returns the configuration for the zoo.cfg of server `self`, with relay addresses for its peers. */
export const relayedConfiguration = (ensemble: Configuration, self: ServerId, firstPort: number): Configuration => ({
  ...ensemble,
  members: ensemble.members.map((member) => (member.id === self ? member : behindRelays(member, firstPort))),
})

/**
 * Opens the relays and returns them by target member. If a port is unavailable, closes all relays and rejects.
 * @param record starts recording a connection
 */
export const openRelays = async (
  { members }: Configuration,
  firstPort: number,
  record: (destination: Destination) => Feed,
): Promise<ReadonlyMap<ServerId, readonly Relay[]>> => {
  const rewriteHandshake = makeHandshakeRewriter(members.map((member) => behindRelays(member, firstPort)))
  const relays = new Map<ServerId, readonly Relay[]>()
  try {
    for (const member of members) {
      const routeTo = (port: Destination['port']) => ({
        host: member.host,
        port: behindRelays(member, firstPort)[port],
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
  (relayed: readonly Member[]): HandshakeRewriter =>
  (bytes) => {
    const step = decodeHandshake(bytes)
    if (isLeft(step)) return bytes
    if (step.right.kind === 'NeedMore') return undefined
    const { handshake, length } = step.right
    const sender = relayed.find(({ id }) => id === handshake.id)
    if (sender === undefined || handshake.addresses.length === 0) return bytes
    const rewritten = encodeHandshake({ id: handshake.id, addresses: [`${sender.host}:${sender.electionPort}`] })
    return Uint8Array.of(...rewritten, ...bytes.subarray(length))
  }
