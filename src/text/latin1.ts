/** Converts between a fixed buffer and strings with one byte per character. */
import { isomorphicDecode, isomorphicEncode } from '@exodus/bytes/encoding-lite.js'

/** Pure code otherwise avoids Node's `Buffer`. This part only converts bytes. Browsers lack it, and its types. */
declare const Buffer: { readonly from: (memory: ArrayBufferLike, offset: number, length: number) => Bytes } | undefined

interface Bytes {
  readonly toString: (encoding: 'latin1', start: number, end: number) => string
  readonly write: (text: string, encoding: 'latin1') => number
}

export interface Latin1 {
  /** Returns a range of the buffer as a string. */
  readonly read: (start: number, end: number) => string
  /** Copies a result of `read` to the start of the buffer. */
  readonly write: (text: string) => void
}

/**
 * Returns the conversions. The server uses `Buffer`, because the library allocates an array for each call. Neither uses
 * `TextDecoder('latin1')`, which means Windows-1252 and so changes bytes such as 0x80.
 */
export const latin1Of = (bytes: Uint8Array): Latin1 => {
  if (typeof Buffer === 'undefined')
    return {
      read: (start, end) => isomorphicDecode(bytes.subarray(start, end)),
      write: (text) => bytes.set(isomorphicEncode(text)),
    }
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  return {
    read: (start, end) => buffer.toString('latin1', start, end),
    write: (text) => void buffer.write(text, 'latin1'),
  }
}
