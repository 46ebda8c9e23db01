/**
 * Bytes as texts of which each character is one byte: what DIGEST-MD5 joins with colons and hashes need not be text at all.
 */
import { md5 } from '@noble/hashes/legacy.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import { textIn } from '../utf8.js'

/** Characters U+0000 to U+00FF only. */
export type Octets = string

export const fromBytes = (bytes: Uint8Array): Octets =>
  bytes.reduce((octets, byte) => octets + String.fromCharCode(byte), '')

export const toBytes = (octets: Octets): Uint8Array =>
  Uint8Array.from({ length: octets.length }, (_, index) => octets.charCodeAt(index))

/** What stands in a token whose charset is UTF-8. */
export const utf8 = (text: string): Octets => fromBytes(new TextEncoder().encode(text))

/** Undefined when it is no UTF-8. */
export const fromUtf8 = (octets: Octets): string | undefined => textIn(toBytes(octets))

/** What is hashed of a name or a password: ISO 8859-1 where that can say it, whatever the charset of the token. */
export const hashed = (text: string): Octets =>
  Array.from(text).every((character) => character <= '\u00ff') ? text : utf8(text)

/** H of RFC 2831, of the parts with colons between them. */
export const digest = (parts: readonly Octets[]): Octets => fromBytes(md5(toBytes(parts.join(':'))))

/** HEX of RFC 2831: two lower-case digits a byte. */
export const hexadecimal = (octets: Octets): string => bytesToHex(toBytes(octets))

/** As long for any two texts of one length: how far they agree stays unknown. */
export const isEqual = (one: Octets, other: Octets): boolean => {
  let differences = one.length ^ other.length
  for (let index = 0; index < one.length; index++) differences |= one.charCodeAt(index) ^ other.charCodeAt(index)
  return differences === 0
}
