/**
 * The DIGEST-MD5 server. An exchange consists of an empty token, the challenge, the client's proof and the server's
 * proof. Start with `begin`, then call `respond` for each token from the client.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, left, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import { DIGEST_URI, NONCE_COUNT, proofOf, QOP, REALM } from './digest-md5.js'
import { isEqual, type Secret, secret } from '../secret.js'
import { fromUtf8, parseDirectives, quote, renderDirectives } from './directives.js'
import type { Directives, Octets, SaslError } from './directives.js'

/** Password hashes from `secretOf`, by user name. */
export type Users = ReadonlyMap<string, Secret>

export type Authentication =
  { readonly kind: 'Initial' | 'Challenged'; readonly nonce: string } | { readonly kind: 'Done' }

export interface SaslReply {
  readonly state: Authentication
  /** The token to send to the client. */
  readonly token: Uint8Array
  /** The authenticated user. Absent until authentication succeeds. */
  readonly user?: string
}

/**
 * Returns the initial state of an exchange.
 *
 * @param nonce a unique, printable string without quotes. It must be unpredictable to prevent replay attacks.
 */
export const begin = (nonce: string): Authentication => ({ kind: 'Initial', nonce })

/** Handles a token from the client. Returns the next state and the reply, or an error that ends the exchange. */
export const respond = (users: Users, state: Authentication, token: Uint8Array): Either<SaslError, SaslReply> => {
  switch (state.kind) {
    case 'Initial':
      // Ignore the content of the first token, as Apache ZooKeeper does.
      return right({ state: { ...state, kind: 'Challenged' }, token: challenge(state.nonce) })
    case 'Challenged':
      return pipe(
        parseDirectives(token),
        chain((directives) => verifyResponse(users, state.nonce, directives)),
      )
    case 'Done':
      return left({ kind: 'OutOfTurn' })
  }
}

/** Builds the same challenge as Apache ZooKeeper. It omits `qop`, which defaults to `auth`. */
const challenge = (nonce: string): Uint8Array =>
  renderDirectives({ realm: quote(REALM), nonce: quote(nonce), charset: 'utf-8', algorithm: 'md5-sess' })

/** Returns the directives that have only one valid value. */
const fixedDirectives = (nonce: string) =>
  [
    { name: 'realm', value: REALM, isOptional: false },
    { name: 'nonce', value: nonce, isOptional: false },
    { name: 'nc', value: NONCE_COUNT, isOptional: false },
    { name: 'digest-uri', value: DIGEST_URI, isOptional: false },
    { name: 'qop', value: QOP, isOptional: true },
    { name: 'charset', value: 'utf-8', isOptional: true },
  ] as const

const verifyResponse = (users: Users, nonce: string, directives: Directives): Either<SaslError, SaslReply> => {
  const wrong = fixedDirectives(nonce).find(({ name, value, isOptional }) => {
    const actual = directives.get(name)
    return actual === undefined ? !isOptional : actual !== value
  })
  if (wrong !== undefined) return left({ kind: 'Unfit', directive: wrong.name })
  const clientNonce = directives.get('cnonce') ?? ''
  if (clientNonce === '') return left({ kind: 'Unfit', directive: 'cnonce' })
  const user = userOf(directives)
  if (user === undefined) return left({ kind: 'Unfit', directive: 'username' })
  const exchange = { nonce, clientNonce, digestUri: DIGEST_URI, authorizationId: directives.get('authzid') }
  // Reject an unknown user with the same error and timing as a wrong password.
  const known = users.get(user) ?? UNKNOWN_USER_SECRET
  const isValid = isEqual(proofOf('client', known, exchange), directives.get('response') ?? '')
  if (!isValid || known.reveal() === UNKNOWN_USER_SECRET.reveal()) return left({ kind: 'Denied' })
  return right({
    state: { kind: 'Done' },
    token: renderDirectives({ rspauth: proofOf('server', known, exchange) }),
    // As in ZooKeeper, use the authenticated name and ignore the requested `authzid`.
    user,
  })
}

/** A placeholder for unknown users, with the length of a real secret. */
const UNKNOWN_USER_SECRET: Secret = secret('\0'.repeat(16))

const userOf = (directives: Directives): string | undefined => {
  const octets: Octets | undefined = directives.get('username')
  if (octets === undefined || octets === '') return undefined
  return directives.has('charset') ? fromUtf8(octets) : octets
}
