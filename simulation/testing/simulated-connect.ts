/**
 * Connects the `net.Socket` of any client library to a simulated server. The socket keeps its class and its listeners,
 * but its bytes pass through a simulated connection instead of the operating system.
 */
import type { Socket } from 'node:net'
import { isRecord } from '../../src/client/validation.js'
import type { ServerId } from '../../src/core/configuration.js'
import { serve } from './bridge.js'
import type { Process } from './process.js'
import { checkOwner, currentProcess, outsideProcesses, stepOf } from './process.js'
import type { Scheduler } from './scheduler.js'
import type { Simulation } from './simulation.js'
import type { Kernel } from '../host/system/tcp-socket.js'
import { systemError, TcpSocket } from '../host/system/tcp-socket.js'

const PORT = 2181
const HANDSHAKE_MS = 1
const CLIENT_ADDRESS = { address: '127.0.0.1', family: 'IPv4', port: 32_768 }

/** An IP address needs no DNS. RFC 5737 reserves this range, so that no real server answers outside a run. */
const ipOf = (server: ServerId): string => `192.0.2.${server}`

/** Returns the servers' addresses, such as `192.0.2.1:2181,192.0.2.2:2181`. */
export const connectStringOf = (servers: readonly ServerId[]): string =>
  servers.map((server) => `${ipOf(server)}:${PORT}`).join(',')

/** Returns the replacement of `socket.connect(...args)`. Any address other than a simulated server's fails the run. */
export const simulatedConnect =
  (simulation: Simulation) =>
  (socket: Socket, args: readonly unknown[]): Socket => {
    // `net.connect` passes its own arguments as one array.
    const [first, ...others] = args.flat()
    const options = isRecord(first) ? first : { port: first, host: others.find((each) => typeof each === 'string') }
    const { host = 'localhost', port, path } = options
    const scheme = 'encrypted' in socket ? 'tls://' : ''
    const address = typeof path === 'string' ? path : `${scheme}${String(host)}:${String(port)}`
    const server = simulation.world.servers.find((id) =>
      [`${ipOf(id)}:${PORT}`, `server-${id}:${PORT}`].includes(address),
    )
    const onConnect = others.at(-1)
    if (typeof onConnect === 'function') socket.once('connect', () => void Reflect.apply(onConnect, socket, []))
    if (server !== undefined) dial(simulation, socket, server)
    else simulation.scheduler.reportError(new Error(`the program connects to ${address}, ${REAL_ADDRESS}`))
    return Object.assign(socket, { connecting: true })
  }

const REAL_ADDRESS =
  'which is not simulated. Give the client ensemble.connectString, without TLS. For other services, use ensemble.listen.'

/** Performs the handshake. A crashed server refuses it, and a paused server leaves it unanswered. */
const dial = (simulation: Simulation, socket: Socket, server: ServerId): void => {
  const { world, scheduler, injector } = simulation
  const owner = currentProcess()
  const kernelOf = (process: Process | undefined): Kernel => ({
    schedule: scheduler.setTimer,
    wake: (task) => scheduler.setTimer(0, stepOf(process, task)),
  })
  const kernel = kernelOf(owner)
  const machine = { isOn: true, sockets: new Set<TcpSocket>() }
  const near = new TcpSocket(kernel, machine, PORT)
  owner?.cleanups.add(() => near.close('FIN'))
  reroute(socket, near, scheduler, owner)
  // As in Node, no write completes before the connection is established.
  near.cork()
  const answer = (): void => {
    if (near.destroyed) return
    if (!world.isUp(server)) return void socket.destroy(systemError('ECONNREFUSED', `${ipOf(server)}:${PORT}`))
    const accept = (): TcpSocket => {
      // Responses arrive in arbitrary pieces, which the library must reassemble.
      const far = new TcpSocket({ ...kernelOf(undefined), random: world.driver.random }, machine, PORT)
      serve(simulation, server, far, { owner })
      far.attach(near, CLIENT_ADDRESS.address, CLIENT_ADDRESS.port)
      return far
    }
    near.attach(outsideProcesses(accept), ipOf(server), PORT)
    near.uncork()
    kernel.wake(() => {
      if (!near.destroyed) Object.assign(socket, { connecting: false }).emit('connect')
      if (!near.destroyed) socket.emit('ready')
    })
  }
  const canAnswer = (): boolean => near.destroyed || !world.isPaused(server)
  injector.when(canAnswer, () => scheduler.setTimer(HANDSHAKE_MS, stepOf(owner, answer)))
}

/** Overrides the members of a `net.Socket` that need the operating system. */
const reroute = (socket: Socket, near: TcpSocket, scheduler: Scheduler, owner: Process | undefined): void => {
  const setTimer: Scheduler['setTimer'] = (afterMs, task) => scheduler.setTimer(afterMs, stepOf(owner, task))
  // Node lets a closed socket connect again.
  const revive: unknown = Reflect.get(socket, '_undestroy')
  if (socket.destroyed && typeof revive === 'function') revive.call(socket)
  // After the peer's FIN, Node shadows `write` with a method that fails.
  Reflect.deleteProperty(socket, 'write')
  const noteActivity = simulateIdleTimeout(socket, near, setTimer)
  near.allowHalfOpen = true
  near.on('error', (error) => socket.destroy(error))
  // The empty read emits `end` even without a consumer.
  near.on('end', () => {
    socket.push(null)
    socket.read(0)
  })
  near.on('data', (chunk) => {
    noteActivity()
    if (!socket.push(chunk)) near.pause()
  })
  const stream: Pick<Socket, '_read' | '_write' | '_final' | '_destroy' | 'resetAndDestroy'> = {
    _read: () => near.resume(),
    _write: (chunk, encoding, done) => {
      checkOwner(owner, scheduler)
      noteActivity()
      near.write(chunk, encoding, done)
    },
    _final: (done) => near.end(done),
    _destroy: (error, done) => {
      Object.assign(socket, { connecting: false })
      near.destroy()
      done(error)
      setTimer(0, () => socket.emit('close', error !== null))
    },
    resetAndDestroy: () => {
      near.close('RST')
      return socket.destroy()
    },
  }
  // Node derives `address()`, `localPort`, `remoteAddress` and the like from these two methods.
  const _getpeername = () =>
    near.peer === undefined ? {} : { address: near.remoteAddress, family: 'IPv4', port: PORT }
  Object.assign(socket, stream, { _writev: undefined, _getpeername, _getsockname: () => CLIENT_ADDRESS })
  Object.defineProperties(socket, {
    pending: { configurable: true, get: () => socket.connecting || socket.destroyed },
    bytesRead: { configurable: true, get: () => near.bytesRead },
    bytesWritten: { configurable: true, get: () => near.bytesWritten },
  })
}

/** Moves `socket.setTimeout` to simulated time. Returns the function that restarts the timeout. */
const simulateIdleTimeout = (socket: Socket, near: TcpSocket, setTimer: Scheduler['setTimer']): (() => void) => {
  let cancel = (): void => undefined
  const restart = (): void => {
    cancel()
    if (socket.timeout) cancel = setTimer(socket.timeout, () => near.destroyed || socket.emit('timeout'))
  }
  // A timeout from before `connect` has started a real timer.
  const { timeout = 0 } = socket
  socket.setTimeout(0)
  socket.setTimeout = (ms, onTimeout) => {
    if (onTimeout !== undefined) socket[ms === 0 ? 'off' : 'once']('timeout', onTimeout)
    Object.assign(socket, { timeout: ms })
    restart()
    return socket
  }
  socket.setTimeout(timeout)
  return restart
}
