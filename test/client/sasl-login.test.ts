/** A client proves who it is on a connection before it hears of its session, against the functions of our server. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { continueLogin } from '../../src/client/sasl-login.js'
import type { SaslLogin, SaslLoginStep } from '../../src/client/sasl-login.js'
import { ZERO } from '../../src/core/zxid.js'
import { errorCode } from '../../src/service/error.js'
import type { ClientMessage } from '../../src/service/response.js'
import { secretOf } from '../../src/service/sasl/digest-md5.js'
import { begin, respond } from '../../src/service/sasl/server.js'
import { encodeClientMessage } from '../../src/wire/client.js'
import { Writer } from '../../src/wire/writer.js'

const users = new Map([['bob', secretOf('bob', 'secret')]])

const frameOf = (message: ClientMessage): Uint8Array => {
  const writer = new Writer()
  encodeClientMessage(writer, message)
  return writer.written().subarray(4)
}

const session = (timeoutMs: number): Uint8Array =>
  frameOf({ kind: 'ConnectResponse', timeoutMs, sessionId: 7n, password: new Uint8Array(16), readOnly: false })

const said = (token: Uint8Array | null, error: 0 | -115 = errorCode.OK): Uint8Array =>
  frameOf({ kind: 'Reply', xid: 0, zxid: ZERO, error, body: { op: 'sasl', token } })

const login = (password: string): SaslLogin => ({ credentials: { user: 'bob', password }, nonce: 'client' })

/** What the exchange comes to; `forged`: the last word of a server that knows no password. */
const outcome = (password: string, forged?: Uint8Array): SaslLoginStep => {
  let state = begin('server')
  let next = continueLogin(login(password), session(4000))
  for (let tokens = 0; next.kind === 'Asks'; tokens += 1) {
    const answered = respond(users, state, next.token)
    if (isLeft(answered)) return continueLogin(next.login, said(null, errorCode.AUTHFAILED))
    state = answered.right.state
    next = continueLogin(next.login, said(tokens === 1 ? (forged ?? answered.right.token) : answered.right.token))
  }
  return next
}

describe('a login by SASL', () => {
  it('ends with the session that was given first', () => {
    expect(outcome('secret')).toEqual({ kind: 'Done', session: session(4000) })
  })

  it('is refused with a wrong password, and by a server that does not know it', () => {
    expect(outcome('Secret')).toMatchObject({ kind: 'Refused' })
    expect(outcome('secret', new TextEncoder().encode('rspauth=00'))).toMatchObject({ kind: 'Refused' })
    const asked = continueLogin(login('secret'), session(4000))
    if (asked.kind !== 'Asks') throw new Error(asked.kind)
    const withoutToken = continueLogin(asked.login, said(null))
    expect(withoutToken).toMatchObject({ kind: 'Refused' })
    // A server without users is reported differently from a wrong password and from an unusable challenge.
    expect([outcome('Secret'), continueLogin(asked.login, said(new Uint8Array(1)))]).not.toContainEqual(withoutToken)
    expect(continueLogin(asked.login, new Uint8Array(3))).toMatchObject({ kind: 'Refused' })
  })

  it('is none where there is no session', () => {
    expect(continueLogin(login('secret'), session(0))).toEqual({ kind: 'Done', session: session(0) })
  })
})
