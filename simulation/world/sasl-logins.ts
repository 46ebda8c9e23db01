/**
 * The SASL users of simulated servers, and the tokens with which raw clients try to log in. The proofs follow RFC 2831
 * without the code in src/service/sasl, because a mistake that client and server share would lock out every other client.
 */
import { md5 } from '@noble/hashes/legacy.js'
import { concatBytes } from '@noble/hashes/utils.js'
import { secretOf } from '../../src/service/sasl/digest-md5.js'
import type { SaslSettings } from '../../src/service/settings.js'

export const SASL_USER = 'zoë'
export const SASL_SUPER_USER = '管理者'

const PASSWORD = 'pw'
const REALM = 'zk-sasl-md5'
const URI = `zookeeper/${REALM}`
/** The nonce is fixed, so that a scripted client need not wait for the challenge. */
const NONCE = 'fresh'

export const saslSettings: SaslSettings = {
  users: new Map([SASL_USER, SASL_SUPER_USER].map((user) => [user, secretOf(user, PASSWORD)])),
  superUser: SASL_SUPER_USER,
  nonceOf: () => NONCE,
}

/** The server's response to the first token. */
export const SASL_CHALLENGE = `realm="${REALM}",nonce="${NONCE}",charset=utf-8,algorithm=md5-sess`

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)
const latin1 = (text: string): Uint8Array => Uint8Array.from(text, (character) => character.charCodeAt(0))
const hash = (text: string): string => md5(latin1(text)).toHex()

interface Login {
  readonly user: string
  readonly password: string
  readonly nonce: string
  readonly clientNonce: string
  readonly authorizationId?: string
}

/** Returns the client's proof for the method AUTHENTICATE, and the server's for the empty one. */
const proofOf = ({ authorizationId, clientNonce, nonce, password, user }: Login, method: string): string => {
  const encode = /[\u0100-\uffff]/.test(user) ? utf8 : latin1
  const nonces = ['', nonce, clientNonce, ...(authorizationId === undefined ? [] : [authorizationId])].join(':')
  const key = md5(concatBytes(md5(encode(`${user}:${REALM}:${password}`)), latin1(nonces))).toHex()
  return hash([key, nonce, '00000001', clientNonce, 'auth', hash(`${method}:${URI}`)].join(':'))
}

/** A client's second token. If the server must accept it, `accepted` has the user and the server's response. */
export interface SaslToken {
  readonly bytes: Uint8Array
  readonly accepted?: { readonly user: string; readonly response: string }
}

const VALID: Login = { user: SASL_USER, password: PASSWORD, nonce: NONCE, clientNonce: 'client' }

const textOf = (login: Login): string =>
  `charset=utf-8,username="${login.user}",realm="${REALM}",nonce="${login.nonce}",nc=00000001,` +
  `cnonce="${login.clientNonce.replaceAll('"', '\\"')}",digest-uri="${URI}",qop=auth,` +
  `response=${proofOf(login, 'AUTHENTICATE')}${login.authorizationId === undefined ? '' : `,authzid="${login.authorizationId}"`}`

const accepted = (login: Login, bytes = utf8(textOf(login))): SaslToken => ({
  bytes,
  accepted: { user: login.user, response: `rspauth=${proofOf(login, '')}` },
})

const refused = (text: string): SaslToken => ({ bytes: utf8(text) })

const validText = textOf(VALID)

/** The limit of RFC 2831. */
const MAX_TOKEN_BYTES = 4096

const paddedTo = (bytes: number): string => validText + ' '.repeat(bytes - utf8(validText).length)

export const saslTokens = {
  valid: accepted(VALID),
  superUser: accepted({ ...VALID, user: SASL_SUPER_USER }),
  otherIdentity: accepted({ ...VALID, clientNonce: 'a,"b', authorizationId: 'eve' }),
  withoutDefaults: accepted(VALID, latin1(validText.replace('charset=utf-8,', '').replace('qop=auth,', ''))),
  loose: accepted(VALID, utf8(validText.replace(',nc=', ', , NC = '))),
  longest: accepted(VALID, utf8(paddedTo(MAX_TOKEN_BYTES))),
  wrongPassword: refused(textOf({ ...VALID, password: 'guess' })),
  unknownUser: refused(textOf({ ...VALID, user: 'eve' })),
  replay: refused(textOf({ ...VALID, nonce: 'stale' })),
  noClientNonce: refused(textOf({ ...VALID, clientNonce: '' })),
  noRealm: refused(validText.replace(`realm="${REALM}",`, '')),
  otherProtection: refused(validText.replace('qop=auth', 'qop=auth-conf')),
  repeatedDirective: refused(`${validText},qop=auth`),
  namelessDirective: refused(`${validText},other`),
  strayQuote: refused(`${validText},other=a"b"`),
  tooLong: refused(paddedTo(MAX_TOKEN_BYTES + 1)),
} as const satisfies Readonly<Record<string, SaslToken>>

export type SaslAttempt = keyof typeof saslTokens

const isAttempt = (name: string): name is SaslAttempt => name in saslTokens

export const saslAttempts: readonly SaslAttempt[] = Object.keys(saslTokens).filter(isAttempt)
