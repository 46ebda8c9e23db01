/** The client's side of an authentication: it sends an empty token, answers the challenge, and checks the server's proof. */
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, left, map, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import { DIGEST_URI, NONCE_COUNT, proofOf, QOP, secretOf } from './digest-md5.js'
import { parseDirectives, quote, renderDirectives } from './directives.js'
import type { Directives } from './directives.js'
import type { SaslError } from './error.js'
import { fromUtf8, isEqual, utf8 } from './octets.js'

export interface Credentials {
  readonly user: string
  readonly password: string
}

export interface ChallengeAnswer {
  /** For the server. */
  readonly token: Uint8Array
  /** What the server has to say then, if it knows the password too. */
  readonly expected: string
}

/** The first token of every exchange. */
export const INITIAL_TOKEN = new Uint8Array(0)

/** @param clientNonce printable, without quotes, and never the same twice */
export const answer = (
  { user, password }: Credentials,
  clientNonce: string,
  challenge: Uint8Array,
): Either<SaslError, ChallengeAnswer> =>
  pipe(
    parseDirectives(challenge),
    chain(offerOf),
    map(({ nonce, realm }) => {
      const exchange = { nonce, clientNonce, digestUri: DIGEST_URI }
      const secret = secretOf(user, password, realm)
      const token = renderDirectives({
        charset: 'utf-8',
        username: quote(utf8(user)),
        realm: quote(utf8(realm)),
        nonce: quote(nonce),
        nc: NONCE_COUNT,
        cnonce: quote(clientNonce),
        'digest-uri': quote(DIGEST_URI),
        qop: QOP,
        response: proofOf('client', secret, exchange),
      })
      return { token, expected: proofOf('server', secret, exchange) }
    }),
  )

/** Right: the server knows the password, too. */
export const verify = ({ expected }: ChallengeAnswer, token: Uint8Array): Either<SaslError, void> =>
  pipe(
    parseDirectives(token),
    chain((directives) =>
      isEqual(expected, directives.get('rspauth') ?? '') ? right(undefined) : left({ kind: 'Denied' }),
    ),
  )

interface Offer {
  readonly nonce: string
  readonly realm: string
}

/** Apache's servers do not say `qop`: then it is authentication only. */
const offerOf = (directives: Directives): Either<SaslError, Offer> => {
  const unfit = (directive: string): Either<SaslError, Offer> => left({ kind: 'Unfit', directive })
  const nonce = directives.get('nonce') ?? ''
  const realm = fromUtf8(directives.get('realm') ?? '')
  if (nonce === '') return unfit('nonce')
  if (realm === undefined) return unfit('realm')
  if (!(directives.get('qop') ?? QOP).split(',').some((qop) => qop.trim() === QOP)) return unfit('qop')
  if (directives.get('charset') !== 'utf-8') return unfit('charset')
  if (directives.get('algorithm') !== 'md5-sess') return unfit('algorithm')
  return right({ nonce, realm })
}
