/**
 * Encodes the output for one client. A large reply is encoded only as the socket drains, and so is a medium one for a
 * slow reader. Until then they reference the tree's data without copying it.
 *
 * Invariant: the memory that such a response keeps alive is charged once, as a `Hold` in `holds` and in `retention`.
 */
import type { FourLetterWord } from '../../admin/four-letter-words.js'
import { problemOf } from '../../host/runtime/problem.js'
import { sizeOf } from '../../server/replies.js'
import type { ClientMessage, Reply } from '../../service/response.js'
import { PREFIX_BYTES } from '../../wire/frame.js'
import { REPLY_CHUNK_BYTES } from '../../wire/large-reply.js'
import type { Chunk, Connection } from '../connection.js'
import { type Hold, type Retained, retainedBy } from './retention.js'
import type { Shared } from './shared.js'

export class ResponseWriter {
  private readonly holds = new Set<Hold>()

  constructor(
    private readonly connection: Connection,
    private readonly shared: Shared,
  ) {}

  /** Encodes a message at once, or streams it if it is a large reply. Closes the connection if that fails. */
  write(message: ClientMessage): void {
    const { connection } = this
    const { encoder, statistics } = this.shared
    try {
      const bytes = sizeOf(message)
      if (message.kind === 'Reply' && bytes > this.maxEagerBytes(message)) {
        const chunks = this.inBursts(this.measure(encoder.stream(message)))
        return connection.stream(this.hold(retainedBy(message), chunks), bytes)
      }
      connection.write((writer) => {
        writer.reserve(bytes)
        const start = writer.length + PREFIX_BYTES
        encoder.write(writer, message)
        statistics.recordSize(message.kind, writer.length - start)
      })
    } catch (error) {
      connection.close({ code: 'output_failed', detail: problemOf(error) })
    }
  }

  /** Yields the response to a four-letter word as bytes. */
  *respondTo(word: FourLetterWord, argument: bigint): Generator<Chunk, void> {
    const { buffers, respondToWord } = this.shared
    const response = respondToWord(word, argument)
    if (typeof response === 'string') {
      yield Buffer.from(response)
      return
    }
    // A listing references the whole state of the server, whose size is not known here.
    const retained = { ownBytes: 0, parts: new Map(), untrackedBytes: buffers.clientsOutputBytes }
    const chunks = Iterator.from(response).map((text) => Buffer.from(text))
    yield* this.hold(retained, chunks)
  }

  /** Ends the charge for unfinished responses, because the connection has closed. */
  release(): void {
    for (const hold of this.holds) this.shared.retention.delete(hold)
    this.holds.clear()
  }

  /** Charges the memory that a response keeps alive, from now until the socket has taken its last chunk. */
  private hold(retained: Retained, chunks: Iterable<Chunk>): Iterable<Chunk> {
    const hold = { retained, reader: this.connection }
    // The charge may close this connection, which then deletes its holds.
    this.holds.add(hold)
    this.shared.retention.add(hold)
    return this.untilSent(hold, chunks)
  }

  private *untilSent(hold: Hold, chunks: Iterable<Chunk>): Generator<Chunk, void> {
    yield* chunks
    this.holds.delete(hold)
    this.shared.retention.delete(hold)
  }

  /** Returns the size up to which a reply is encoded at once. */
  private maxEagerBytes({ body }: Reply): number {
    const { connection, shared } = this
    // A congested client gets a medium-sized reply lazily, so that its encoding takes no memory while it waits.
    if (connection.isCongested) return shared.limits.smallBytes / 4
    // A stream visits each result twice, because it must first count the bytes.
    const hasResults = body?.op === 'multi' || body?.op === 'multiRead'
    return hasResults && connection.hasSpareMemory ? 4 * REPLY_CHUNK_BYTES : REPLY_CHUNK_BYTES
  }

  /** Passes a reply's chunks through, and then records its size without the length prefix. */
  private *measure(chunks: Iterable<Uint8Array>): Generator<Uint8Array, void> {
    let bytes = -PREFIX_BYTES
    for (const chunk of chunks) {
      bytes += chunk.length
      yield chunk
    }
    this.shared.statistics.recordSize('Reply', bytes)
  }

  /**
   * Groups a reply's arrays into bursts, each for one socket write. An empty array asks for a pause and ends its burst.
   */
  private *inBursts(arrays: Iterable<Uint8Array>): Generator<Chunk, void> {
    let burst: Uint8Array[] = []
    let bytes = 0
    for (const array of arrays) {
      burst.push(array)
      bytes += array.length
      if (array.length > 0 && bytes < this.connection.burstBytes) continue
      yield burst
      burst = []
      bytes = 0
    }
    if (burst.length > 0) yield burst
  }
}
