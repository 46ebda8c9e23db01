/** Base64 encoding and decoding. */
import { base64 } from '@scure/base'

/** True for padded base64. A pattern that repeats groups of four would overflow the stack on a long text. */
export const isBase64 = (text: string): boolean => text.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(text)

/** Decodes text that satisfies `isBase64`. Never throws: any other character counts as zero. */
export const fromBase64 = (text: string): Uint8Array => {
  // The library throws if unused bits before the padding are set, as in `QR==`. Decode the padding as zeros instead.
  const [digits = ''] = text.split('=', 1)
  const groups = digits.replace(/[^A-Za-z\d+/]/g, 'A').padEnd(4 * Math.ceil(digits.length / 4), 'A')
  return base64.decode(groups).slice(0, Math.floor((digits.length * 6) / 8))
}

/** Encodes with padding. */
export const toBase64 = (bytes: Uint8Array): string => base64.encode(bytes)
