/**
 * One request of a connection, and no more: Node's parser makes a request of each that has come, however many come together, and
 * a few thousand in one packet hold up everybody. So it is handed the first head alone.
 */
import type { Socket } from 'node:net'
import { limits } from '../runtime/limits.js'

const END = '\r\n\r\n'
const isLineEnd = (byte: number): boolean => byte === 0x0d || byte === 0x0a

/** Calls `ready` once the first head is complete or exceeds the limit. Bytes received after the head are discarded. */
export const untilHead = (socket: Socket, ready: () => void): void => {
  let bytes: Buffer = Buffer.alloc(0)
  const hear = (): void => {
    const chunk: unknown = socket.read()
    if (!(chunk instanceof Uint8Array)) return
    bytes = Buffer.concat([bytes, chunk])
    // Parsers pass over empty lines before a request; so they are no end of one.
    const start = bytes.findIndex((byte) => !isLineEnd(byte))
    bytes = bytes.subarray(start < 0 ? bytes.length : start)
    const end = bytes.indexOf(END)
    if (end < 0 && bytes.length <= limits.httpHeaderBytes) return
    socket.off('readable', hear)
    socket.unshift(end < 0 ? bytes : bytes.subarray(0, end + END.length))
    ready()
  }
  socket.on('readable', hear)
}

/** What comes behind the head is read, so that the end of the connection is seen, and looked at by nobody. */
export const ignoreMore = (socket: Socket): void =>
  void socket
    .removeAllListeners('data')
    .on('data', () => undefined)
    .resume()
