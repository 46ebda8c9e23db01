/** Tests mutual authentication between the DIGEST-MD5 client and server, and the validation of challenges. */
import { isRight, left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { respondToChallenge, INITIAL_TOKEN, verify } from '../../../src/service/sasl/client.js'
import { secretOf } from '../../../src/service/sasl/digest-md5.js'
import { begin, respond } from '../../../src/service/sasl/server.js'
import { value } from '../../support/decoded.js'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

describe('the DIGEST-MD5 client', () => {
  it.each([
    ['bob', 'secret'],
    ['a "quoted" \\ name, really', ''],
    ['jürgen', 'π'],
    ['πάπια', 'ü'],
  ])("authenticates as %s and verifies the server's proof", (user, password) => {
    const users = new Map([[user, secretOf(user, password)]])
    const opened = value(respond(users, begin('nonce'), INITIAL_TOKEN))
    const response = value(respondToChallenge({ user, password }, 'client', opened.token))
    const closed = value(respond(users, opened.state, response.token))
    expect(closed.user).toBe(user)
    expect(verify(response, closed.token)).toEqual(right(undefined))
    expect(verify(response, bytes('rspauth=00000000000000000000000000000000'))).toEqual(left({ kind: 'Denied' }))
    expect(verify(response, bytes(''))).toEqual(left({ kind: 'Denied' }))
  })

  it.each([
    ['nonce', 'realm="r",charset=utf-8,algorithm=md5-sess'],
    ['qop', 'realm="r",nonce="n",qop="auth-int, auth-conf",charset=utf-8,algorithm=md5-sess'],
    ['charset', 'realm="r",nonce="n",algorithm=md5-sess'],
    ['algorithm', 'realm="r",nonce="n",charset=utf-8'],
  ])('rejects a challenge with a missing or invalid %s', (directive, challenge) => {
    expect(respondToChallenge({ user: 'bob', password: 'secret' }, 'client', bytes(challenge))).toEqual(
      left({ kind: 'Unfit', directive }),
    )
  })

  it('accepts a qop list that includes auth', () => {
    const challenge = 'realm="r",nonce="n",qop="auth-int, auth",charset=utf-8,algorithm=md5-sess'
    expect(isRight(respondToChallenge({ user: 'bob', password: 'secret' }, 'client', bytes(challenge)))).toBe(true)
  })
})

it('answers with the realm of the challenge, and rejects one that is not UTF-8', () => {
  const answer = (...realm: readonly number[]) =>
    respondToChallenge(
      { user: 'bob', password: '' },
      'c',
      Uint8Array.of(...bytes('nonce=n,charset=utf-8,algorithm=md5-sess,realm='), ...realm),
    )
  expect(new TextDecoder().decode(value(answer(...bytes('é'))).token)).toContain('realm="é"')
  expect(answer(0xe9)).toEqual(left({ kind: 'Unfit', directive: 'realm' }))
})
