/** The mechanism DIGEST-MD5 (RFC 2831) as ZooKeeper uses it: one realm, authentication only, one exchange a connection. */
import type { Octets } from './octets.js'
import { digest, hashed, hexadecimal } from './octets.js'
import { type Secret, secret } from '../secret.js'

/** ZooKeeper uses this fixed name as both realm and host. */
export const REALM = 'zk-sasl-md5'
export const DIGEST_URI = `zookeeper/${REALM}`

export const QOP = 'auth'
/** The first, and only, use of a nonce. */
export const NONCE_COUNT = '00000001'

/** What a server has to know of a password: it proves nothing in another realm, but is as good as the password in this one. */
export const secretOf = (user: string, password: string, realm = REALM): Secret =>
  secret(digest([hashed(user), hashed(realm), hashed(password)]))

/** What both sides have said before the proofs, as bytes. */
export interface Exchange {
  readonly nonce: Octets
  readonly clientNonce: Octets
  readonly digestUri: Octets
  /** Whom the client wants to be taken for. */
  readonly authorizationId?: Octets | undefined
}

/** What only one that knows the secret can say: the client first, the server after it. */
export const proofOf = (by: 'client' | 'server', known: Secret, exchange: Exchange): string => {
  const { nonce, clientNonce, digestUri, authorizationId } = exchange
  const session = digest([known.reveal(), nonce, clientNonce].concat(authorizationId ?? []))
  const end = digest([by === 'client' ? 'AUTHENTICATE' : '', digestUri])
  return hexadecimal(digest([hexadecimal(session), nonce, NONCE_COUNT, clientNonce, QOP, hexadecimal(end)]))
}
