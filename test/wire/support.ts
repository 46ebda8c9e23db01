/** Utilities for the wire tests. */
import { Writer } from '../../src/wire/jute.js'

export { value } from '../support/decoded.js'

export const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

/** Parses hexadecimal digits into a plain Uint8Array, ignoring whitespace. */
export const fromHex = (digits: string): Uint8Array => new Uint8Array(Buffer.from(digits.replaceAll(/\s/g, ''), 'hex'))

export const concat = (chunks: Iterable<Uint8Array>): Uint8Array => new Uint8Array(Buffer.concat([...chunks]))

export const encoded = (write: (writer: Writer) => void): Uint8Array => {
  // A one-byte capacity makes every test exercise buffer growth.
  const writer = new Writer(1)
  write(writer)
  return writer.written()
}

/** Verifies and removes the length prefix. */
export const unframed = (bytes: Uint8Array): Uint8Array => {
  const length = new DataView(bytes.buffer, bytes.byteOffset).getInt32(0)
  if (length !== bytes.length - 4)
    throw new Error(`the length prefix is ${length}, but the frame has ${bytes.length - 4} bytes`)
  return bytes.slice(4)
}

/** Feeds a copy of the chunk, and then overwrites that copy. This exposes decoded values that share memory with it. */
export const feedAndOverwrite = <A>(decoder: { readonly feed: (chunk: Uint8Array) => A }, chunk: Uint8Array): A => {
  const copy = chunk.slice()
  const result = decoder.feed(copy)
  copy.fill(0xee)
  return result
}

/** Splits `bytes` at the given offsets, which need not be sorted. Some chunks may be empty. */
export const chunksOf = (bytes: Uint8Array, cuts: readonly number[]): readonly Uint8Array[] => {
  const offsets = [0, ...cuts.map((cut) => cut % (bytes.length + 1)).sort((one, other) => one - other), bytes.length]
  return offsets.slice(1).map((end, index) => bytes.slice(offsets[index], end))
}
