/** Decodes a connection to an election port (ELEC-2, ELEC-3). */
import type { Either } from 'fp-ts/lib/Either.js'
import { flatMap, isLeft, left, mapLeft, right, traverseArray } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Notification } from '../../src/core/message.js'
import { decodeHandshake, decodeNotification, MAXIMUM_NOTIFICATION_LENGTH, testerOf } from '../../src/wire/election.js'
import { showWireError } from '../../src/wire/error.js'
import { FrameSplitter, StreamBuffer } from '../../src/wire/frame.js'
import type { Side } from './connection.js'

export class ElectionStream {
  /** The server that opened the connection. Undefined until the handshake is decoded. */
  dialler: ServerId | undefined
  private readonly handshakeBuffer = new StreamBuffer()
  private readonly splitters: Readonly<Record<Side, FrameSplitter>> = {
    dialler: new FrameSplitter(MAXIMUM_NOTIFICATION_LENGTH),
    listener: new FrameSplitter(MAXIMUM_NOTIFICATION_LENGTH),
  }

  /** Returns the decoded notifications, or the reason why the bytes are malformed. */
  feed(from: Side, bytes: Uint8Array): Either<string, readonly Notification[]> {
    // Only the side that opened the connection sends a handshake, before its first notification.
    const rest = from === 'dialler' && this.dialler === undefined ? this.readHandshake(bytes) : right(bytes)
    if (isLeft(rest)) return rest
    // A test of the path carries no notifications (LIVE-1).
    if (this.dialler !== undefined && testerOf(this.dialler) !== undefined) return right([])
    const frames = this.splitters[from].split(rest.right)
    return pipe(frames, flatMap(traverseArray(decodeNotification)), mapLeft(showWireError))
  }

  /** Consumes the handshake and returns the remaining bytes. */
  private readHandshake(chunk: Uint8Array): Either<string, Uint8Array> {
    const bytes = this.handshakeBuffer.append(chunk)
    const step = decodeHandshake(bytes)
    if (isLeft(step)) return left(showWireError(step.left))
    if (step.right.kind === 'NeedMore') {
      // Keep all bytes, and decode from the start when the next chunk arrives.
      this.handshakeBuffer.keep(bytes, 0)
      return right(new Uint8Array(0))
    }
    this.dialler = step.right.handshake.id
    return right(bytes.subarray(step.right.length))
  }
}
