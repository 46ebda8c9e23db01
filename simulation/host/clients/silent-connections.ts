/** Opens connections that never identify themselves, as a port scanner does, and checks that the server closes them. */
import { limits } from '../../../src/configuration/limits.js'
import type { ServerId } from '../../../src/core/configuration.js'
import { ZERO } from '../../../src/core/zxid.js'
import type { Packet } from '../../../src/server/packet.js'
import { encodeHandshake } from '../../../src/wire/election.js'
import { encodePacket } from '../../../src/wire/quorum.js'
import type { Network } from '../../../src/host/host.js'
import { pick } from '../../world/random.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { PORTS } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'
import { TcpSocket } from '../system/tcp-socket.js'
import { bytesOf } from './frames.js'

/** Exceeds the time to request a session, and the three ticks in which a peer must identify itself. */
const LIMIT_MS = 11_000

/** A server closes a connection as soon as it has read a complete greeting. This time allows for a slow network. */
const COMPLETE_LIMIT_MS = 1500

/** Greetings after which a server may wait. The last is a truncated session request, which a full backlog holds back. */
const UNFINISHED = [Buffer.alloc(0), Buffer.alloc(3), Buffer.from('0000000100', 'hex')] as const
const GARBAGE = Buffer.alloc(64, 0xfe)

const packetBytes = (packet: Packet, self: ServerId): Uint8Array =>
  bytesOf((writer) => encodePacket(writer, packet, { self, configurationText: '' }), packet)

/** For each port, greetings that the server with this id must refuse, or answer and close. */
const COMPLETE: Readonly<Record<string, (id: ServerId) => readonly Uint8Array[]>> = {
  // The length of a session request that is too large, a four-letter word, and telnet's interrupt.
  client: () => ['000f0000', '73727672', 'fff4fffd'].map((hex) => Buffer.from(hex, 'hex')),
  quorum: (id) => [
    packetBytes({ type: 'ACK', zxid: ZERO }, id),
    packetBytes({ type: 'FOLLOWERINFO', role: 'participant', acceptedEpoch: 0, configurationVersion: ZERO }, id),
  ],
  election: (id) => [encodeHandshake({ id, addresses: [`localhost:${PORTS.election}`] })],
}

const POLL_MS = 100

/** Connects to every port of a server, and returns at once. A server that loads holds the connection without a limit. */
export const connectIdly = ({ log, loop }: Ensemble, network: Network, { id, machine }: Server): void => {
  for (const [name, port] of Object.entries(PORTS)) {
    const isComplete = loop.random.below(2) === 0
    const greeting = pick<Uint8Array>(loop.random, isComplete ? [GARBAGE, ...(COMPLETE[name]?.(id) ?? [])] : UNFINISHED)
    const socket = network.dial({ host: machine.node.ip, port }, () => {
      socket.write(greeting)
      watch()
    })
    socket.on('error', () => undefined).resume()
    const watch = (): void => {
      const peer = socket instanceof TcpSocket ? socket.peer : undefined
      if (peer?.isClosed === false && !peer.isInUse) return void loop.schedule(loop.main, POLL_MS, watch)
      const sinceMs = loop.nowMs
      loop.schedule(loop.main, isComplete ? COMPLETE_LIMIT_MS : LIMIT_MS, () => {
        const wasPaused = (machine.process?.pausedUntilMs ?? 0) > sinceMs
        if (peer?.isClosed === false && !wasPaused)
          log.report(
            'IDLE',
            `server ${id} keeps a connection to its ${name} port after the greeting "${greeting.toHex()}"`,
          )
        socket.destroy()
      })
    }
  }
}

/** Exceeds `maxClientCnxns`, and the limit on peers that have not identified themselves. */
const FLOOD_CONNECTIONS = 70
const FLOOD_MS = 200

/** Fills ports of a server with silent connections, and then closes them. The ports for peers must limit them. */
export const flood = async (
  { log, loop }: Ensemble,
  network: Network,
  { id, machine }: Server,
  ports: readonly number[] = Object.values(PORTS),
): Promise<void> => {
  const sockets = ports.flatMap((port) =>
    Array.from({ length: FLOOD_CONNECTIONS }, () => network.dial({ host: machine.node.ip, port })),
  )
  for (const socket of sockets) socket.on('error', () => undefined)
  await loop.sleep(FLOOD_MS)
  const kept = sockets.flatMap((socket) => (socket instanceof TcpSocket ? (socket.peer ?? []) : []))
  for (const port of [PORTS.quorum, PORTS.election]) {
    const { length } = kept.filter((peer) => peer.port === port && peer.isInUse && !peer.isClosed)
    if (length > limits.pendingPerAddress)
      log.report('IDLE', `server ${id} keeps ${length} silent connections from one address on port ${port}`)
  }
  for (const socket of sockets) socket.destroy()
}
