/** Encodes messages and cuts frames, for the code that reads or writes a connection's bytes itself. */
import { Writer } from '../../../src/wire/jute.js'

/** The size of a frame's length prefix. */
export const LENGTH_BYTES = 4

export const bytesOf = <A>(encode: (writer: Writer, message: A) => void, message: A): Uint8Array => {
  const writer = new Writer()
  encode(writer, message)
  return writer.written()
}

/** Returns the complete frames at the start of the bytes, each with its prefix. */
export const framesOf = (bytes: Buffer): readonly Buffer[] => {
  const frames: Buffer[] = []
  for (let start = 0; start + LENGTH_BYTES <= bytes.length;) {
    const end = start + LENGTH_BYTES + bytes.readUint32BE(start)
    if (end <= bytes.length) frames.push(bytes.subarray(start, end))
    start = end
  }
  return frames
}
