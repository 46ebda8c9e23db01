/** Reads or changes the requests of the production client, on their way to the network. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Dial } from '../../../src/host/socket.js'
import type { Request } from '../../../src/service/request.js'
import { decodeClientRequest, encodeClientRequest } from '../../../src/wire/client.js'
import { Writer } from '../../../src/wire/jute.js'
import { framesOf, LENGTH_BYTES } from './frames.js'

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
  for (const frame of framesOf(frames)) {
    const decoded = decodeClientRequest(frame.subarray(LENGTH_BYTES))
    if (isLeft(decoded)) throw new Error('a client has written a frame that is no request')
    encodeClientRequest(writer, { ...decoded.right, request: edit(decoded.right.request) })
  }
  return writer.written()
}
