/** Reads or changes the requests of the production client, on their way to the network. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Dial } from '../../../src/host/socket.js'
import type { Request } from '../../../src/service/request.js'
import { decodeClientRequest, encodeClientRequest } from '../../../src/wire/client.js'
import { Writer } from '../../../src/wire/jute.js'

const LENGTH_BYTES = 4

/** Returns a `dial` whose sockets send the result of `edit` in place of each request of a session. */
export const editingRequests =
  (dial: Dial, edit: (request: Request) => Request): Dial =>
  (...target) => {
    const socket = dial(...target)
    const write = socket.write.bind(socket)
    // The first write is a handshake or a four-letter word. Each later one consists of whole frames.
    let writes = 0
    socket.write = (bytes: Uint8Array) => write((writes += 1) === 1 ? bytes : editFrames(Buffer.from(bytes), edit))
    return socket
  }

const editFrames = (frames: Buffer, edit: (request: Request) => Request): Uint8Array => {
  const writer = new Writer()
  for (let start = 0, end = 0; start < frames.length; start = end) {
    end = start + LENGTH_BYTES + frames.readInt32BE(start)
    const decoded = decodeClientRequest(frames.subarray(start + LENGTH_BYTES, end))
    if (isLeft(decoded)) throw new Error('a client has written a frame that is no request')
    encodeClientRequest(writer, { ...decoded.right, request: edit(decoded.right.request) })
  }
  return writer.written()
}
