/** Session ids, passwords and timeouts. */
import { errorCode } from './error.js'
import type { ErrorCode } from './error.js'

/** A signed 64-bit integer. The value 0 means no session. */
export type SessionId = bigint

/** Formats a session id as unsigned hexadecimal, as ZooKeeper does. */
export const showSessionId = (id: SessionId): string => `0x${BigInt.asUintN(64, id).toString(16)}`

const SALT = 0xb3415c00n
const MULTIPLIER = 0x5deece66dn
const INCREMENT = 0xbn
const MASK = (1n << 48n) - 1n

/**
 * Returns ZooKeeper's password for a session: the first 16 bytes from `java.util.Random`, seeded with the salted
 * session id. Any client can compute it. A protected session gets its password from session-key.ts instead.
 */
export const passwordOf = (sessionId: SessionId): Uint8Array => {
  const password = new Uint8Array(16)
  let state = (BigInt.asUintN(64, sessionId ^ SALT) ^ MULTIPLIER) & MASK
  for (let word = 0; word < 4; word++) {
    state = (state * MULTIPLIER + INCREMENT) & MASK
    const bits = Number(state >> 16n)
    for (let byte = 0; byte < 4; byte++) password[4 * word + byte] = bits >>> (8 * byte)
  }
  return password
}

/** Returns whether this is ZooKeeper's password for the session. Always false for session 0. */
export const isPasswordOf = (sessionId: SessionId, password: Uint8Array): boolean => {
  const expected = passwordOf(sessionId)
  return sessionId !== 0n && password.length === 16 && expected.every((byte, index) => byte === password[index])
}

/** Returns a server's first session id: 8 bits of server id, 40 bits of clock and a 16-bit counter set to 0. */
export const initialSessionId = (serverId: number, clockMs: bigint): SessionId => {
  const id = (BigInt(serverId & 0xff) << 56n) | (BigInt.asUintN(40, clockMs) << 16n)
  // Skip −2^63, which is the ephemeral owner reserved for containers.
  return BigInt.asIntN(64, id === 0x8000000000000000n ? id + 1n : id)
}

/** Clamps the requested session timeout to the server's limits, in milliseconds. */
export const negotiateTimeout = (requestedMs: number, minimumMs: number, maximumMs: number): number =>
  Math.min(Math.max(requestedMs, minimumMs), maximumMs)

/** The status of a request's session at the leader. */
export type SessionValidity = 'valid' | 'local' | 'expired' | 'moved'

/** Returns the error for an expired or moved session, or `undefined` for a usable session (SESS-4). */
export const sessionError = (validity: SessionValidity): ErrorCode | undefined => {
  switch (validity) {
    case 'valid':
    case 'local':
      return undefined
    case 'expired':
      return errorCode.SESSIONEXPIRED
    case 'moved':
      return errorCode.SESSIONMOVED
  }
}
