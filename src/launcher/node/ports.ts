/** Finds and reserves free local ports. */
import type { Server } from 'node:net'
import { connect, createServer } from 'node:net'
import { HOST } from '../plan.js'

const LAST_PORT = 65_535

/**
 * Returns the requested number of free ports, searching upwards from the given port and skipping ports already taken.
 * Returns undefined if too few are free.
 */
export const choosePorts = async (
  first: number,
  count: number,
  taken: ReadonlySet<number>,
  isFree: (port: number) => Promise<boolean>,
): Promise<readonly number[] | undefined> => {
  const ports: number[] = []
  for (let port = first; ports.length < count && port <= LAST_PORT; port += 1)
    if (!taken.has(port) && (await isFree(port))) ports.push(port)
  return ports.length === count ? ports : undefined
}

/**
 * Returns true if this process can listen on the port at 127.0.0.1, and no other process accepts connections there.
 * macOS allows the first even while another process listens on the same port of all addresses.
 */
export const isPortFree = async (port: number): Promise<boolean> => (await canListen(port)) && !(await canConnect(port))

const canConnect = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect({ host: HOST, port }, () => {
      socket.destroy()
      resolve(true)
    })
    socket.on('error', () => resolve(false))
  })

const canListen = async (port: number): Promise<boolean> => {
  const server = await listenOn(port)
  server?.close()
  return server !== undefined
}

export interface PortRange {
  readonly ports: readonly number[]
  readonly release: () => void
}

/**
 * Reserves a port range, searching upwards from the given port. `width` is the size of the range, and `count` is the
 * number of ports at its start that must be free. Returns those ports and a release function, or undefined if no range
 * is available.
 * Servers bind their ports later, so concurrent callers could pick the same range. To prevent this, a listener on the
 * port just after the range acts as a lock.
 */
export const reserveRange = async (first: number, count: number, width: number): Promise<PortRange | undefined> => {
  for (let start = first; start + width <= LAST_PORT; start += width + 1) {
    const guard = await listenOn(start + width)
    if (guard === undefined) continue
    const ports = Array.from({ length: count }, (_, index) => start + index)
    if ((await Promise.all(ports.map(isPortFree))).every(Boolean)) return { ports, release: () => void guard.close() }
    guard.close()
  }
  return undefined
}

/** Listens on a port without keeping the process alive. Returns undefined if the port is unavailable. */
const listenOn = (port: number): Promise<Server | undefined> =>
  new Promise((resolve) => {
    // A client of the port's previous server may still try to connect.
    const server = createServer((socket) => socket.destroy()).unref()
    server.once('error', () => resolve(undefined)).listen({ host: HOST, port }, () => resolve(server))
  })

/** `reservePorts` starts well below the ephemeral ports that operating systems assign to outgoing connections. */
const FIRST_RANGE_PORT = 10_000
const RANGE_COUNT = 220
const RANGE_SIZE = 50

/**
 * Reserves 49 consecutive ports until this process exits, or returns undefined if no range is free. No other caller in
 * any process gets these ports, even while a server that uses them is down. All ranges start at multiples of their
 * size, so overlapping ranges have the same lock.
 */
export const reservePorts = async (): Promise<readonly number[] | undefined> =>
  (await reserveRange(FIRST_RANGE_PORT + (process.pid % RANGE_COUNT) * RANGE_SIZE, RANGE_SIZE - 1, RANGE_SIZE - 1))
    ?.ports
