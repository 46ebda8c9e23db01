/**
 * The server's side of an authentication: an empty token, the challenge, the client's proof, the server's proof.
 *
 *     respond(users, begin(nonce), token) → state, token, and at the end the user
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, left, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import { DIGEST_URI, NONCE_COUNT, proofOf, QOP, REALM } from './digest-md5.js'
import { type Secret, secret } from '../secret.js'
import { parseDirectives, quote, renderDirectives } from './directives.js'
import type { Directives } from './directives.js'
import type { SaslError } from './error.js'
import type { Octets } from './octets.js'
import { fromUtf8, isEqual } from './octets.js'

/** By name, as `secretOf` makes them. */
export type Users = ReadonlyMap<string, Secret>

export type Authentication =
  | { readonly kind: 'Begun' | 'Challenged'; readonly nonce: string }
  | { readonly kind: 'Done' }

export interface SaslReply {
  readonly state: Authentication
  /** For the client. */
  readonly token: Uint8Array
  /** Who has proved to be whom; absent until then. */
  readonly user?: string
}

/** @param nonce printable, without quotes, and never the same twice: whoever can guess it can replay an exchange */
export const begin = (nonce: string): Authentication => ({ kind: 'Begun', nonce })

/** What a token of the client leads to. After an error the exchange is over. */
export const respond = (users: Users, state: Authentication, token: Uint8Array): Either<SaslError, SaslReply> => {
  switch (state.kind) {
    case 'Begun':
      // Whatever the first token says: Apache's servers do not read it either.
      return right({ state: { ...state, kind: 'Challenged' }, token: challenge(state.nonce) })
    case 'Challenged':
      return pipe(
        parseDirectives(token),
        chain((directives) => judge(users, state.nonce, directives)),
      )
    case 'Done':
      return left({ kind: 'OutOfTurn' })
  }
}

/** In Apache's words. Without `qop` it is `auth`. */
const challenge = (nonce: string): Uint8Array =>
  renderDirectives({ realm: quote(REALM), nonce: quote(nonce), charset: 'utf-8', algorithm: 'md5-sess' })

/** Directives that can have one value only, and whether the value may be left unsaid. */
const fixedDirectives = (nonce: string) =>
  [
    { name: 'realm', value: REALM, isOptional: false },
    { name: 'nonce', value: nonce, isOptional: false },
    { name: 'nc', value: NONCE_COUNT, isOptional: false },
    { name: 'digest-uri', value: DIGEST_URI, isOptional: false },
    { name: 'qop', value: QOP, isOptional: true },
    { name: 'charset', value: 'utf-8', isOptional: true },
  ] as const

const judge = (users: Users, nonce: string, directives: Directives): Either<SaslError, SaslReply> => {
  const wrong = fixedDirectives(nonce).find(({ name, value, isOptional }) => {
    const said = directives.get(name)
    return said === undefined ? !isOptional : said !== value
  })
  if (wrong !== undefined) return left({ kind: 'Unfit', directive: wrong.name })
  const clientNonce = directives.get('cnonce') ?? ''
  if (clientNonce === '') return left({ kind: 'Unfit', directive: 'cnonce' })
  const user = userOf(directives)
  if (user === undefined) return left({ kind: 'Unfit', directive: 'username' })
  const exchange = { nonce, clientNonce, digestUri: DIGEST_URI, authorizationId: directives.get('authzid') }
  // Somebody unknown costs the same work, and is refused in the same words.
  const known = users.get(user) ?? NOBODY
  const isProved = isEqual(proofOf('client', known, exchange), directives.get('response') ?? '')
  if (!isProved || known.reveal() === NOBODY.reveal()) return left({ kind: 'Denied' })
  return right({
    state: { kind: 'Done' },
    token: renderDirectives({ rspauth: proofOf('server', known, exchange) }),
    // As with ZooKeeper it is the proved name that counts, whomever the client wants to be taken for.
    user,
  })
}

/** As long as a secret, and none. */
const NOBODY: Secret = secret('\0'.repeat(16))

const userOf = (directives: Directives): string | undefined => {
  const octets: Octets | undefined = directives.get('username')
  if (octets === undefined || octets === '') return undefined
  return directives.has('charset') ? fromUtf8(octets) : octets
}
