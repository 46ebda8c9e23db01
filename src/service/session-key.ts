/**
 * Issues and checks session passwords. SESS-4, SESS-10.
 *
 * A password that is derived from a secret has the 16 bytes that clients expect:
 *
 *     key id (2) │ HMAC-SHA-256 of the session id (12) │ checksum of the preceding bytes (2)
 *
 * Only the HMAC protects the session. The public key id and checksum let a server distinguish a password that another
 * server issued with a different secret from arbitrary bytes.
 */
import { hmac } from '@noble/hashes/hmac.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { concatBytes, utf8ToBytes } from '@noble/hashes/utils.js'
import CRC32 from 'crc-32'
import type { Secret } from './secret.js'
import { passwordOf, type SessionId, showSessionId } from './session.js'

/** One way to derive passwords from session ids. */
export interface SessionKey {
  /** Four hexadecimal digits, `public` or `automatic`. The id may be logged. */
  readonly id: string
  readonly passwordOf: (sessionId: SessionId) => Uint8Array
  /** Returns four hexadecimal digits that depend on the text. They reveal nothing about it without the secret. */
  readonly fingerprintOf?: (text: string) => string
}

/** The first key issues passwords. A server accepts the passwords of every key. */
export type SessionKeys = readonly [SessionKey, ...SessionKey[]]

/** ZooKeeper's derivation, which any client can compute. Its id is also its entry in `sessionSecrets`. */
export const PUBLIC_KEY: SessionKey = { id: 'public', passwordOf }

/**
 * The entry `automatic` in `sessionSecrets`, which is the default. It stands for the secret that the ensemble draws, and
 * `withAutomaticSecret` fills that in.
 */
export const AUTOMATIC_KEY: SessionKey = { id: 'automatic', passwordOf }

/** The secret that an ensemble has drawn. */
export interface AutomaticSecret {
  readonly value: Secret
  /** True if every member can check its passwords, so that new sessions get them. */
  readonly isInUse: boolean
}

const ID_BYTES = 2
const MAC_BYTES = 12

/** Returns the keys for a value of `sessionSecrets`. Without a value, the only key is the automatic one. */
export const sessionKeysOf = (secrets: Secret | undefined): SessionKeys => {
  const [first = AUTOMATIC_KEY, ...others] = secrets?.reveal().split(',').map(keyOf) ?? []
  return [first, ...others]
}

const keyOf = (entry: string): SessionKey => {
  const text = entry.trim()
  if (text === PUBLIC_KEY.id) return PUBLIC_KEY
  if (text === AUTOMATIC_KEY.id) return AUTOMATIC_KEY
  const sign = (message: string): Uint8Array => hmac(sha256, utf8ToBytes(text), utf8ToBytes(message))
  const id = sign('key id').subarray(0, ID_BYTES)
  return {
    id: id.toHex(),
    fingerprintOf: (other) => sign(`fingerprint ${other}`).subarray(0, ID_BYTES).toHex(),
    passwordOf: (sessionId) => withChecksum(concatBytes(id, sign(showSessionId(sessionId)).subarray(0, MAC_BYTES))),
  }
}

/**
 * Returns the keys with the ensemble's secret in the place of `automatic`. That key keeps ZooKeeper's password for a
 * session without the mark. A list with `public` also accepts it, because it is a step from or to the default. SESS-10.5.
 */
export const withAutomaticSecret = (keys: SessionKeys, value: Secret): SessionKeys => {
  const drawn = keyOf(value.reveal())
  const automatic: SessionKey = { id: drawn.id, passwordOf: (id) => (hasMark(id) ? drawn : PUBLIC_KEY).passwordOf(id) }
  const fill = (key: SessionKey): SessionKey => (key === AUTOMATIC_KEY ? automatic : key)
  const [first, ...others] = keys
  return [fill(first), ...others.map(fill), ...(keys.includes(PUBLIC_KEY) ? [automatic] : [])]
}

/**
 * The mark is one value of the top four of a session id's 40 clock bits. Apache ZooKeeper's clock is the uptime, which has
 * that value after 15 years. Release 0.1.0 uses the calendar, which next has it in 2054.
 */
const MARK_BITS = 0xfn << 52n
const MARK = 0x7n << 52n

/** Returns whether the id says that the session's password comes from a secret. SESS-10.4. */
export const hasMark = (id: SessionId): boolean => (id & MARK_BITS) === MARK

/** Sets or removes the mark. */
export const withMark = (id: SessionId, isMarked: boolean): SessionId => {
  if (isMarked) return (id & ~MARK_BITS) | MARK
  return hasMark(id) ? id ^ MARK_BITS : id
}

/** Returns the id that a report gives a key. As in 0.2.0, the automatic key counts as `public`, whose passwords it accepts. */
export const reportedIdOf = (key: SessionKey): string => (key === AUTOMATIC_KEY ? PUBLIC_KEY : key).id

/** Appends the low 16 bits of the CRC-32. */
const withChecksum = (bytes: Uint8Array): Uint8Array => {
  const checksum = CRC32.buf(bytes)
  return concatBytes(bytes, Uint8Array.of(checksum >>> 8, checksum))
}

/** Formats the ids of the keys in order, such as `3fa9,public`. */
export const showKeyIds = (keys: SessionKeys): string => keys.map(({ id }) => id).join(',')

/** Returns whether one of the keys yields this password for the session. Compares in constant time. SESS-4. */
export const isAcceptedPassword = (keys: SessionKeys, sessionId: SessionId, password: Uint8Array): boolean =>
  keys.some((key) => isSame(key.passwordOf(sessionId), password))

/**
 * Returns the id of the key that a password claims, if `keys` lacks that key. Returns undefined for a malformed
 * password. Any client can forge the claim, so it must grant nothing.
 */
export const missingKeyIdOf = (keys: SessionKeys, sessionId: SessionId, password: Uint8Array): string | undefined => {
  const isWellFormed = isSame(withChecksum(password.subarray(0, ID_BYTES + MAC_BYTES)), password)
  const claimed = isWellFormed ? password.subarray(0, ID_BYTES).toHex() : undefined
  const id = isSame(passwordOf(sessionId), password) ? PUBLIC_KEY.id : claimed
  return keys.some((key) => key.id === id) ? undefined : id
}

/** Compares in constant time, so that timing does not reveal where the bytes differ. */
const isSame = (expected: Uint8Array, actual: Uint8Array): boolean =>
  expected.length === actual.length && expected.reduce((bits, byte, at) => bits | (byte ^ (actual[at] ?? 0)), 0) === 0
