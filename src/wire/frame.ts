/** Reassembles records from a byte stream that arrives in arbitrary chunks. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { WireError } from './error.js'
import { wireError } from './error.js'
import { intAt, NO_BYTES, plainBytes, Reader } from './jute.js'

/**
 * A buffer larger than this is released once its record is consumed. Otherwise one large record would pin the memory
 * for the lifetime of the connection.
 */
const MAX_RETAINED_BYTES = 1 << 22

/** Buffers the unconsumed bytes of a chunk, so that a decoder can read them together with the next chunk. */
export class StreamBuffer {
  private bytes: Uint8Array = NO_BYTES
  private end = 0

  /** The number of buffered bytes. */
  get length(): number {
    return this.end
  }

  /**
   * Returns the buffered bytes followed by `chunk`, without copying if the buffer is empty. The result is valid until
   * the next call.
   */
  append(chunk: Uint8Array): Uint8Array {
    if (this.end === 0) return plainBytes(chunk)
    this.reserve(chunk.length)
    this.bytes.set(chunk, this.end)
    this.end += chunk.length
    return this.bytes.subarray(0, this.end)
  }

  /** Makes room for `extra` more bytes. Doubling the capacity keeps total copying linear, even for tiny chunks. */
  reserve(extra: number): void {
    const wanted = this.end + extra
    if (wanted <= this.bytes.length) return
    const grown = new Uint8Array(Math.max(wanted, 2 * this.bytes.length))
    grown.set(this.bytes.subarray(0, this.end))
    this.bytes = grown
  }

  /**
   * Discards the bytes before offset `consumed` and buffers the rest. `bytes` must be the result of the last `append`.
   */
  keep(bytes: Uint8Array, consumed: number): void {
    const rest = bytes.length - consumed
    if (consumed > 0 && this.bytes.length > MAX_RETAINED_BYTES && rest <= MAX_RETAINED_BYTES) {
      // Release an oversized buffer.
      this.bytes = bytes.slice(consumed)
    } else if (this.end > 0) {
      // `bytes` is a view of the buffer, so move the rest to the front.
      if (consumed > 0) this.bytes.copyWithin(0, consumed, bytes.length)
    } else if (rest > 0) {
      // `bytes` is the caller's chunk, so copy the rest into the buffer.
      if (this.bytes.length < rest) this.bytes = new Uint8Array(rest)
      this.bytes.set(bytes.subarray(consumed))
    }
    this.end = rest
  }
}

export const PREFIX_BYTES = 4

/** A shorter chunk is copied instead of held, because `pending` does not count the overhead of each held array. */
const MIN_HELD_BYTES = 8192

/** Splits a stream into frames with a 32-bit length prefix, as used on the client and election ports. */
export class FrameSplitter {
  private buffer = new StreamBuffer()
  /** The chunks of a long frame that follow `buffer`. They are copied together, so that the buffer grows only once. */
  private readonly held: Uint8Array[] = []
  private heldBytes = 0
  /** The size of the incomplete frame with its prefix, or 0 until that prefix is complete. */
  private expectedBytes = 0

  /**
   * @param maximumLength the frame size limit in bytes, excluding the prefix. A longer frame is rejected as soon as its
   * prefix arrives.
   * @param nextMaximum the size limit for the first frame
   */
  constructor(
    private readonly maximumLength: number,
    private nextMaximum = maximumLength,
  ) {}

  /** The number of buffered bytes of the incomplete frame, including its prefix. */
  get pending(): number {
    return this.buffer.length + this.heldBytes
  }

  /**
   * Returns the frames that `chunk` completes, in order and without prefixes. The frames and the splitter may share
   * memory with `chunk`, so the caller must not overwrite it. After an error, frame boundaries are lost and the caller
   * must close the connection.
   */
  split(chunk: Uint8Array): Either<WireError, readonly Uint8Array[]> {
    if (chunk.length >= MIN_HELD_BYTES && this.pending + chunk.length < this.expectedBytes) {
      this.held.push(chunk)
      this.heldBytes += chunk.length
      return right([])
    }
    return this.cut(this.join(chunk))
  }

  /** Returns the pending bytes followed by `chunk`. */
  private join(chunk: Uint8Array): Uint8Array {
    if (this.heldBytes > 0) {
      this.buffer.reserve(this.heldBytes + chunk.length)
      for (const earlier of this.held.splice(0)) this.buffer.append(earlier)
      this.heldBytes = 0
    }
    return this.buffer.append(chunk)
  }

  /** Returns the complete frames in a result of `join`, and buffers the rest. */
  private cut(bytes: Uint8Array): Either<WireError, readonly Uint8Array[]> {
    const frames: Uint8Array[] = []
    let offset = 0
    while (bytes.length - offset >= PREFIX_BYTES) {
      const length = intAt(bytes, offset)
      if (length < 0) return left(wireError('BadLength', 'frame length', offset))
      if (length > this.nextMaximum) return left({ ...wireError('TooLong', 'frame length', offset), length })
      if (bytes.length - offset < PREFIX_BYTES + length) break
      frames.push(new Uint8Array(bytes.buffer, bytes.byteOffset + offset + PREFIX_BYTES, length))
      this.nextMaximum = this.maximumLength
      offset += PREFIX_BYTES + length
    }
    this.expectedBytes = bytes.length - offset < PREFIX_BYTES ? 0 : PREFIX_BYTES + intAt(bytes, offset)
    // The returned frames now own the buffer's memory.
    if (offset > 0 && this.buffer.length > 0) this.buffer = new StreamBuffer()
    this.buffer.keep(bytes, offset)
    return right(frames)
  }
}

/** The consumer of a `RecordStream`. */
export interface RecordSink {
  /**
   * Reads one record. If the reader fails with Truncated, the record is read again when more bytes arrive. Any
   * other failure of the reader, or a returned error, ends the stream.
   */
  readonly readRecord: (reader: Reader) => WireError | undefined
  /** True if the remaining bytes are not records. They then stay in the buffer. */
  readonly isDone?: () => boolean
  /** Receives the input, whose complete records reach up to `end`. It is valid only during the call. */
  readonly onConsumed?: (bytes: Uint8Array, end: number) => void
}

/**
 * Reads small records that have no length prefix. It buffers only an incomplete record, and retries when the incomplete
 * field has arrived. Decoding therefore takes linear time for any chunk size.
 */
export class RecordStream {
  readonly buffer = new StreamBuffer()
  /** The size of all complete records, in bytes. */
  consumed = 0
  /** The number of attempts to read a record, including retries. It measures decoding work. */
  attempts = 0
  /** The number of buffered bytes that the next attempt requires. */
  private needed = 1

  constructor(private readonly sink: RecordSink) {}

  /**
   * Reads the records that `chunk` completes. Returns the error, if any, with its offset in the whole stream.
   *
   * @param maximumLength the size limit for one string or buffer, in bytes
   */
  feed(chunk: Uint8Array, maximumLength: number): WireError | undefined {
    const { sink } = this
    const bytes = this.buffer.append(chunk)
    const reader = new Reader(bytes, 0, bytes.length, maximumLength)
    let start = 0
    while (bytes.length - start >= this.needed && sink.isDone?.() !== true) {
      this.attempts++
      const rejection = sink.readRecord(reader)
      const isIncomplete = reader.error?.kind === 'Truncated'
      this.needed = isIncomplete ? reader.needed - start : 1
      if (isIncomplete) break
      const error = reader.error ?? rejection
      if (error !== undefined) return { ...error, offset: this.consumed + error.offset }
      start = reader.offset
    }
    sink.onConsumed?.(bytes, start)
    this.consumed += start
    this.buffer.keep(bytes, start)
    return undefined
  }
}
