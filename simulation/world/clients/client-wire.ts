/** Encodes and decodes the traffic at both ends of a simulated client connection. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { ConnectionId, ServerEvent } from '../../../src/server/event.js'
import type { Request } from '../../../src/service/request.js'
import type { ClientMessage } from '../../../src/service/response.js'
import {
  decodeClientRequest,
  decodeConnectRequest,
  encodeClientMessage,
  encodeClientRequest,
  encodeConnectRequest,
} from '../../../src/wire/client.js'
import type { WireError } from '../../../src/wire/error.js'
import { showWireError } from '../../../src/wire/error.js'
import { FrameSplitter } from '../../../src/wire/frame.js'
import { Writer } from '../../../src/wire/jute.js'
import { describeDifferences } from '../differences.js'
import type { Report } from '../world-hooks.js'

export type ClientInput = Extract<ServerEvent, { readonly kind: 'ClientConnect' | 'ClientRequested' }>

export interface ClientWire {
  readonly fromClient: (event: ClientInput) => Uint8Array
  /** Feeds bytes to the server's decoder and returns the completed requests. */
  readonly atServer: (bytes: Uint8Array) => readonly ClientInput[]
  readonly fromServer: (message: ClientMessage) => Uint8Array
  /** Feeds bytes to the client's decoder and returns the completed frames. */
  readonly atClient: (bytes: Uint8Array) => readonly Uint8Array[]
}

/** The assumed size of a request when codecs are disabled. */
const BYTES_PER_REQUEST = 64

/** Wraps a request in a server event, with a fixed nominal size. */
export const requestOf = (connection: ConnectionId, xid: number, request: Request): ClientInput => ({
  kind: 'ClientRequested',
  connection,
  request: { xid, request },
  bytes: BYTES_PER_REQUEST,
})

const MAXIMUM_FRAME_BYTES = 1 << 22

/** Creates the codecs for one connection. They report decoding errors as WIRE violations. */
export const makeClientWire = (connection: ConnectionId, report: Report): ClientWire => {
  const writer = new Writer(256)
  const replies = new FrameSplitter(MAXIMUM_FRAME_BYTES)
  return {
    fromClient: (event) => {
      writer.reset()
      if (event.kind === 'ClientConnect') encodeConnectRequest(writer, event.request)
      else encodeClientRequest(writer, event.request)
      return writer.written()
    },
    atServer: makeRequestDecoder(connection, report),
    fromServer: (message) => {
      writer.reset()
      encodeClientMessage(writer, message)
      return writer.written()
    },
    atClient: (bytes) => valueOrReport(replies.split(bytes), report) ?? [],
  }
}

/** Returns the server's decoder, which turns bytes into requests. The first frame is the session handshake. */
const makeRequestDecoder = (connection: ConnectionId, report: Report): ClientWire['atServer'] => {
  const splitter = new FrameSplitter(MAXIMUM_FRAME_BYTES)
  let hasHandshake = false
  const decodeFrame = (frame: Uint8Array): readonly ClientInput[] => {
    if (!hasHandshake) {
      hasHandshake = true
      const request = valueOrReport(decodeConnectRequest(frame), report)
      return request === undefined ? [] : [{ kind: 'ClientConnect', connection, request }]
    }
    // Copy the frame, because the request outlives the shared buffer.
    const request = valueOrReport(decodeClientRequest(frame.slice()), report)
    return request === undefined ? [] : [{ kind: 'ClientRequested', connection, request, bytes: frame.length }]
  }
  return (bytes) => (valueOrReport(splitter.split(bytes), report) ?? []).flatMap(decodeFrame)
}

/** Returns the decoded value, or reports the decoding error and returns undefined. */
const valueOrReport = <A>(result: Either<WireError, A>, report: Report): A | undefined => {
  if (!isLeft(result)) return result.right
  report('WIRE', `cannot decode the data on a client connection: ${showWireError(result.left)}`)
  return undefined
}

/**
 * Reports a request that changes after encoding and decoding. The buffer starts small, to detect an encoder that
 * reserves too little space.
 */
export const checkEncoding = (report: Report, request: Request): void => {
  const writer = new Writer(1)
  encodeClientRequest(writer, { xid: 1, request })
  // Skip the frame's 32-bit length prefix.
  const decoded = decodeClientRequest(writer.subarray(Int32Array.BYTES_PER_ELEMENT))
  const differences = describeDifferences(request, isLeft(decoded) ? undefined : decoded.right.request)
  if (differences !== undefined) report('WIRE', `a ${request.op} request does not survive encoding: ${differences}`)
}
