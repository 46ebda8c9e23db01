/** A connection that records all bytes in both directions. */
import type { Socket } from 'node:net'
import { bytesOf, RawConnection } from '../../support/raw.js'
import type { RawMessage } from '../../support/raw.js'

export class RecordedConnection extends RawConnection {
  readonly sent: Uint8Array[] = []
  readonly received: Uint8Array[] = []

  constructor(socket: Socket) {
    super(socket)
    socket.on('data', (chunk: Buffer) => this.received.push(chunk))
  }

  override write(messages: readonly RawMessage[]): void {
    this.sent.push(bytesOf(messages))
    super.write(messages)
  }
}
