/** Our server says to Apache's Java client what Apache's server said, byte for byte, and lets nobody else in. */
import { readFileSync } from 'node:fs'
import { isRight, left, right } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { describe, expect, it } from 'vitest'
import { secretOf } from '../../../src/service/sasl/digest-md5.js'
import { begin, respond } from '../../../src/service/sasl/server.js'
import type { Authentication, Users } from '../../../src/service/sasl/server.js'
import { jsonOf } from '../../support/json.js'
import { secret } from '../../../src/service/secret.js'

const exchange = t.type({
  user: t.string,
  password: t.string,
  tokens: t.array(t.type({ from: t.string, text: t.string })),
})
const file = new URL('../../vectors/apache-3.8.0/sasl.json', import.meta.url)
const recorded = jsonOf(t.array(exchange), readFileSync(file, 'utf8'))

const users: Users = new Map(recorded.map(({ user, password }) => [user, secretOf(user, password)]))
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

/** What Apache's client said last. */
const [bob] = recorded
const proof = bob?.tokens[2]?.text ?? ''
const nonce = /nonce="([^"]+)"/.exec(proof)?.[1] ?? ''
const challenged: Authentication = {
  kind: 'Challenged',
  nonce,
}

describe('the server of DIGEST-MD5', () => {
  it.each(recorded)('answers $user as Apache has', ({ user, tokens }) => {
    const [first, challenge, answer, end] = tokens.map(({ text }) => text)
    const said = /nonce="([^"]+)"/.exec(challenge ?? '')?.[1] ?? ''
    const opened = respond(users, begin(said), bytes(first ?? ''))
    expect(opened).toEqual(right({ state: { kind: 'Challenged', nonce: said }, token: bytes(challenge ?? '') }))
    if (!isRight(opened)) return
    const closed = respond(users, opened.right.state, bytes(answer ?? ''))
    expect(closed).toEqual(right({ state: { kind: 'Done' }, token: bytes(end ?? ''), user }))
  })

  it('refuses a wrong password and an unknown user in the same words', () => {
    const denied = left({ kind: 'Denied' })
    expect(respond(new Map([['bob', secretOf('bob', 'other')]]), challenged, bytes(proof))).toEqual(denied)
    expect(respond(new Map(), challenged, bytes(proof))).toEqual(denied)
    // What stands for the secret of nobody is known to everybody.
    expect(respond(new Map([['bob', secret('\0'.repeat(16))]]), challenged, bytes(proof))).toEqual(denied)
  })

  it.each([
    ['nonce', /nonce="[^"]+"/, 'nonce="another"'],
    ['nc', 'nc=00000001', 'nc=00000002'],
    ['realm', 'realm="zk-sasl-md5"', 'realm="elsewhere"'],
    ['digest-uri', 'zookeeper/zk-sasl-md5', 'imap/elwood'],
    ['qop', 'qop=auth', 'qop=auth-conf'],
    ['charset', 'charset=utf-8', 'charset=utf-7'],
    ['username', 'username="bob",', ''],
    ['cnonce', /cnonce="[^"]+"/, 'cnonce=""'],
  ] as const)('refuses a %s that does not fit', (directive, from, to) => {
    const changed = proof.replace(from, to)
    expect(changed).not.toBe(proof)
    expect(respond(users, challenged, bytes(changed))).toEqual(left({ kind: 'Unfit', directive }))
  })

  it('refuses a proof of other length, and one for somebody else', () => {
    for (const [from, to] of [
      [/response=\w+/, 'response='],
      [/response=\w+/, 'response=00'],
      ['authzid="bob"', 'authzid="super"'],
      ['username="bob"', 'username="jürgen"'],
    ] as const)
      expect(respond(users, challenged, bytes(proof.replace(from, to)))).toEqual(left({ kind: 'Denied' }))
  })

  it('takes one exchange, from its beginning to its end', () => {
    expect(respond(users, begin(nonce), bytes(proof))).toMatchObject({ right: { state: challenged } })
    expect(respond(users, { kind: 'Done' }, bytes(proof))).toEqual(left({ kind: 'OutOfTurn' }))
    expect(respond(users, challenged, bytes(''))._tag).toBe('Left')
  })
})
