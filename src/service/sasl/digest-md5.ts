/** DIGEST-MD5 (RFC 2831) as used by ZooKeeper: one realm, authentication only and one exchange per connection. */
import { md5 } from '@noble/hashes/legacy.js'
import { toBytes, fromBytes, utf8 } from './directives.js'
import type { Octets } from './directives.js'
import { type Secret, secret } from '../secret.js'

/** ZooKeeper uses this fixed name as both realm and host. */
export const REALM = 'zk-sasl-md5'
export const DIGEST_URI = `zookeeper/${REALM}`

export const QOP = 'auth'
/** The nonce count is always 1, because nonces are never reused. */
export const NONCE_COUNT = '00000001'

/** Returns the password hash that a server stores. The hash alone is enough to log in, but only within this realm. */
export const secretOf = (user: string, password: string, realm = REALM): Secret =>
  secret(digest([encodeForHash(user), encodeForHash(realm), encodeForHash(password)]))

/** The exchanged values from which both proofs are computed. */
export interface Exchange {
  readonly nonce: Octets
  readonly clientNonce: Octets
  readonly digestUri: Octets
  /** The identity that the client requests to act as (`authzid`). */
  readonly authorizationId?: Octets | undefined
}

/** Computes the client's `response` or the server's `rspauth` in hexadecimal. Both prove possession of the secret. */
export const proofOf = (by: 'client' | 'server', known: Secret, exchange: Exchange): string => {
  const { nonce, clientNonce, digestUri, authorizationId } = exchange
  const session = digest([known.reveal(), nonce, clientNonce].concat(authorizationId ?? []))
  const end = digest([by === 'client' ? 'AUTHENTICATE' : '', digestUri])
  return hexadecimal(digest([hexadecimal(session), nonce, NONCE_COUNT, clientNonce, QOP, hexadecimal(end)]))
}

/**
 * Encodes a name or password for hashing. Uses ISO 8859-1 if possible and UTF-8 otherwise, regardless of the token's
 * charset.
 */
const encodeForHash = (text: string): Octets =>
  Array.from(text).every((character) => character <= '\u00ff') ? text : utf8(text)

/** Returns the MD5 hash of the parts joined by colons (H in RFC 2831). */
const digest = (parts: readonly Octets[]): Octets => fromBytes(md5(toBytes(parts.join(':'))))

/** Returns two lower-case hexadecimal digits per byte (HEX in RFC 2831). */
const hexadecimal = (octets: Octets): string => toBytes(octets).toHex()
