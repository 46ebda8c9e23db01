/** Converts between a fixed buffer and strings with one byte per character. */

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

/** Returns the conversions. Node converts several times faster than a loop. */
export const latin1Of = (bytes: Uint8Array): Latin1 => {
  if (typeof Buffer === 'undefined')
    return {
      read: (start, end) => Array.from(bytes.subarray(start, end), (byte) => String.fromCharCode(byte)).join(''),
      write: (text) => bytes.set(Array.from(text, (character) => character.charCodeAt(0))),
    }
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  return {
    read: (start, end) => buffer.toString('latin1', start, end),
    write: (text) => void buffer.write(text, 'latin1'),
  }
}
