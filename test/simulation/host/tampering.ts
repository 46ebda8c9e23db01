/** Host patches that change a server's files, or the bytes on its connections. */
import type { HostPatch } from '../../../simulation/host/server.js'
import type { Files } from '../../../src/shell/host.js'
import type { Socket } from '../../../src/shell/host/socket.js'

/** Returns the replacement of a chunk. It may modify `chunk`. `port` is the listening port of the connection. */
type Rewrite = (chunk: Buffer, port: number) => Buffer

/** Replaces some operations on files. */
export const withFiles =
  (change: (files: Files) => Partial<Files>): HostPatch =>
  (host) => ({ ...host, files: { ...host.files, ...change(host.files) } })

/** Passes every accepted or dialled socket to `tamper` before the server uses it. */
export const withSockets =
  (tamper: (socket: Socket, port: number) => void): HostPatch =>
  (host) => {
    const tampered = (socket: Socket, port: number): Socket => {
      tamper(socket, port)
      return socket
    }
    return {
      ...host,
      dial: (to, ready, lookup) => tampered(host.dial(to, ready, lookup), to.port),
      listen: (at, accepted, failed) => host.listen(at, (socket) => accepted(tampered(socket, at.port)), failed),
    }
  }

/** Changes the bytes that a server sends. */
export const rewriteOutput = (rewrite: Rewrite): HostPatch =>
  withSockets((socket, port) => {
    const send = socket._write.bind(socket)
    socket._write = (chunk: Buffer, ...rest) => send(rewrite(Buffer.from(chunk), port), ...rest)
  })

/** Changes the bytes that a server receives. */
export const rewriteInput = (rewrite: Rewrite): HostPatch =>
  withSockets((socket, port) => {
    const push = socket.push.bind(socket)
    socket.push = (chunk: Buffer | null) => push(chunk && rewrite(Buffer.from(chunk), port))
  })
