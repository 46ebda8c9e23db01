/** Tests the client's SASL login against this implementation's server side. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { continueLogin } from '../../src/client/sasl-login.js'
import type { SaslLogin, SaslLoginStep } from '../../src/client/sasl-login.js'
import { ZERO } from '../../src/core/zxid.js'
import { errorCode } from '../../src/service/error.js'
import type { ClientMessage } from '../../src/service/response.js'
import { secretOf } from '../../src/service/sasl/digest-md5.js'
import { begin, respond } from '../../src/service/sasl/server.js'
import { config, Driver, sentBy } from './driver.js'
import { bytesOf } from '../support/raw.js'

const users = new Map([['bob', secretOf('bob', 'secret')]])

const frameOf = (message: ClientMessage): Uint8Array => bytesOf([message]).subarray(4)

const session = (timeoutMs: number): Uint8Array =>
  frameOf({ kind: 'ConnectResponse', timeoutMs, sessionId: 7n, password: new Uint8Array(16), readOnly: false })

const saslReply = (token: Uint8Array | null, error: 0 | -115 = errorCode.OK): Uint8Array =>
  frameOf({ kind: 'Reply', xid: 0, zxid: ZERO, error, body: { op: 'sasl', token } })

const login = (password: string): SaslLogin => ({ credentials: { user: 'bob', password }, nonce: 'client' })

/** Runs a login and returns its last step. `forged` replaces the server's final token, to simulate an impostor. */
const outcome = (password: string, forged?: Uint8Array): SaslLoginStep => {
  let state = begin('server')
  let next = continueLogin(login(password), session(4000))
  for (let tokens = 0; next.kind === 'SendToken'; tokens += 1) {
    const response = respond(users, state, next.token)
    if (isLeft(response)) return continueLogin(next.login, saslReply(null, errorCode.AUTHFAILED))
    state = response.right.state
    next = continueLogin(next.login, saslReply(tokens === 1 ? (forged ?? response.right.token) : response.right.token))
  }
  return next
}

describe('SASL login', () => {
  it('a SASL login returns the original ConnectResponse on success', () => {
    expect(outcome('secret')).toEqual({ kind: 'Done', session: session(4000) })
  })

  it('a SASL login fails on a wrong password, a forged server proof or an unusable reply', () => {
    expect(outcome('Secret')).toMatchObject({ kind: 'Refused' })
    expect(outcome('secret', new TextEncoder().encode('rspauth=00'))).toMatchObject({ kind: 'Refused' })
    const firstStep = continueLogin(login('secret'), session(4000))
    if (firstStep.kind !== 'SendToken') throw new Error(firstStep.kind)
    const withoutToken = continueLogin(firstStep.login, saslReply(null))
    expect(withoutToken).toMatchObject({ kind: 'Refused' })
    // Three failures must be distinguishable: the server has no users, the password is wrong, or the challenge is
    // unusable.
    expect([outcome('Secret'), continueLogin(firstStep.login, saslReply(new Uint8Array(1)))]).not.toContainEqual(
      withoutToken,
    )
    for (const frame of [new Uint8Array(3), saslReply(new Uint8Array(1))])
      expect(continueLogin(firstStep.login, frame)).toMatchObject({ kind: 'Refused' })
  })

  it('a SASL login is skipped if the server grants no session', () => {
    for (const frame of [session(0), new Uint8Array(3)])
      expect(continueLogin(login('secret'), frame)).toEqual({ kind: 'Done', session: frame })
  })
})

describe('a client with SASL credentials', () => {
  /** Submits an operation, connects, and responds to every token. */
  const logIn = (password: string): Driver => {
    const driver = new Driver({ ...config, startLogin: () => login(password) })
    const receive = (frame: Uint8Array): Uint8Array | null | undefined => {
      const [effect] = driver.dispatch({ kind: 'FramesReceived', connection: 0, frames: [frame] })
      return effect?.kind === 'Send' && effect.request.op === 'sasl' ? effect.request.token : undefined
    }
    driver.submit({ op: 'whoAmI' }, 'first')
    driver.wait()
    let state = begin('server')
    for (let token = receive(session(4000)); token;) {
      const response = respond(users, state, token)
      if (!isLeft(response)) state = response.right.state
      token = receive(isLeft(response) ? saslReply(null, errorCode.AUTHFAILED) : saslReply(response.right.token))
    }
    return driver
  }

  it('sends queued operations only after the login', () => {
    expect(sentBy(logIn('secret').effects).map(([, op]) => op)).toEqual(['sasl', 'sasl', 'whoAmI'])
  })

  it('ends the session without sending them if the login fails', () => {
    const { effects, outcomes } = logIn('Secret')
    expect(outcomes).toEqual([['first', 'Unsent']])
    expect(effects).toContainEqual(expect.objectContaining({ kind: 'ConnectionLost', hadSession: false }))
    expect(effects.at(-1)).toMatchObject({ kind: 'SessionEnded', reason: 'AuthenticationFailed' })
  })
})
