/** The SASL users of simulated servers, and the tokens with which raw clients try to log in. */
import { isRight } from 'fp-ts/lib/Either.js'
import { respondToChallenge } from '../../src/service/sasl/client.js'
import { REALM, secretOf } from '../../src/service/sasl/digest-md5.js'
import type { SaslSettings } from '../../src/service/settings.js'

export const SASL_USER = 'zoë'

/** The nonce is fixed, so that a scripted client need not wait for the challenge. */
export const saslSettings: SaslSettings = {
  users: new Map([[SASL_USER, secretOf(SASL_USER, 'pw', REALM)]]),
  superUser: undefined,
  nonceOf: () => 'fresh',
}

/** Returns a client's DIGEST-MD5 response to a challenge with this nonce, or no bytes if the client rejects it. */
const tokenOf = (user: string, password: string, nonce: string): Uint8Array => {
  const challenge = `realm="${REALM}",nonce="${nonce}",charset=utf-8,algorithm=md5-sess`
  const response = respondToChallenge({ user, password }, 'client', new TextEncoder().encode(challenge))
  return isRight(response) ? response.right.token : new Uint8Array(0)
}

export const saslAttempts = ['valid', 'wrongPassword', 'unknownUser', 'replay'] as const

export type SaslAttempt = (typeof saslAttempts)[number]

export const saslTokens: Readonly<Record<SaslAttempt, Uint8Array>> = {
  valid: tokenOf(SASL_USER, 'pw', 'fresh'),
  wrongPassword: tokenOf(SASL_USER, 'guess', 'fresh'),
  unknownUser: tokenOf('eve', 'pw', 'fresh'),
  replay: tokenOf(SASL_USER, 'pw', 'stale'),
}
