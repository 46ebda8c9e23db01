/** Opens connections that never identify themselves, as a port scanner does, and checks that the server closes them. */
import type { Network } from '../../../src/host/host.js'
import { pick } from '../../world/random.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { PORTS } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'
import { TcpSocket } from '../system/tcp-socket.js'

/** Exceeds the time to request a session, and the three ticks in which a peer must identify itself. */
const LIMIT_MS = 11_000

/** A scanner sends nothing, an unfinished prefix, or bytes that no port accepts. */
const GREETINGS = [Buffer.alloc(0), Buffer.alloc(0), Buffer.alloc(3), Buffer.alloc(64, 0xfe)] as const

const POLL_MS = 100

/** Connects to every port of a server, and returns at once. A server that loads holds the connection without a limit. */
export const connectIdly = ({ log, loop }: Ensemble, network: Network, { id, machine }: Server): void => {
  for (const [name, port] of Object.entries(PORTS)) {
    const socket = network.dial({ host: machine.node.ip, port }, () => {
      socket.write(pick(loop.random, GREETINGS))
      watch()
    })
    socket.on('error', () => undefined)
    const watch = (): void => {
      const peer = socket instanceof TcpSocket ? socket.peer : undefined
      if (peer?.isClosed === false && !peer.isInUse) return void loop.schedule(loop.main, POLL_MS, watch)
      const sinceMs = loop.nowMs
      loop.schedule(loop.main, LIMIT_MS, () => {
        const wasPaused = (machine.process?.pausedUntilMs ?? 0) > sinceMs
        if (peer?.isClosed === false && !wasPaused)
          log.report('IDLE', `server ${id} keeps a connection to its ${name} port that has not identified itself`)
        socket.destroy()
      })
    }
  }
}

/** Exceeds `maxClientCnxns`, and the limit on peers that have not identified themselves. */
const FLOOD_CONNECTIONS = 70
const FLOOD_MS = 200

/** Fills ports of a server with silent connections, and then closes them. */
export const flood = async (
  { loop }: Ensemble,
  network: Network,
  { machine }: Server,
  ports: readonly number[] = Object.values(PORTS),
): Promise<void> => {
  const sockets = ports.flatMap((port) =>
    Array.from({ length: FLOOD_CONNECTIONS }, () => network.dial({ host: machine.node.ip, port })),
  )
  for (const socket of sockets) socket.on('error', () => undefined)
  await loop.sleep(FLOOD_MS)
  for (const socket of sockets) socket.destroy()
}
