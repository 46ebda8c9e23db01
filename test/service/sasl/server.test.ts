/** Tests the DIGEST-MD5 server against exchanges recorded between Apache ZooKeeper and its Java client. */
import { readFileSync } from 'node:fs'
import { isRight, left, right } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { describe, expect, it } from 'vitest'
import { DIGEST_URI, proofOf, REALM, secretOf } from '../../../src/service/sasl/digest-md5.js'
import { begin, respond } from '../../../src/service/sasl/server.js'
import type { Authentication, Users } from '../../../src/service/sasl/server.js'
import { jsonOf } from '../../support/json.js'
import { secret } from '../../../src/service/secret.js'
import { renderDirectives } from '../../../src/service/sasl/directives.js'

const exchange = t.type({
  user: t.string,
  password: t.string,
  tokens: t.array(t.type({ from: t.string, text: t.string })),
})
const file = new URL('../../vectors/apache-3.9.6/sasl.json', import.meta.url)
const recorded = jsonOf(t.array(exchange), readFileSync(file, 'utf8'))

const users: Users = new Map(recorded.map(({ user, password }) => [user, secretOf(user, password)]))
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

/** The first recorded exchange. Its third token is the client's proof. */
const [bob] = recorded
const proof = bob?.tokens[2]?.text ?? ''
const nonce = /nonce="([^"]+)"/.exec(proof)?.[1] ?? ''
const challenged: Authentication = {
  kind: 'Challenged',
  nonce,
}

describe('the DIGEST-MD5 server', () => {
  it.each(recorded)('sends the same tokens to $user as Apache ZooKeeper', ({ user, tokens }) => {
    const [first, challenge, response, end] = tokens.map(({ text }) => text)
    const recordedNonce = /nonce="([^"]+)"/.exec(challenge ?? '')?.[1] ?? ''
    const opened = respond(users, begin(recordedNonce), bytes(first ?? ''))
    expect(opened).toEqual(
      right({ state: { kind: 'Challenged', nonce: recordedNonce }, token: bytes(challenge ?? '') }),
    )
    if (!isRight(opened)) return
    const closed = respond(users, opened.right.state, bytes(response ?? ''))
    expect(closed).toEqual(right({ state: { kind: 'Done' }, token: bytes(end ?? ''), user }))
  })

  it('returns the same error for a wrong password and an unknown user', () => {
    const denied = left({ kind: 'Denied' })
    expect(respond(new Map([['bob', secretOf('bob', 'other')]]), challenged, bytes(proof))).toEqual(denied)
    expect(respond(new Map(), challenged, bytes(proof))).toEqual(denied)
    // The placeholder secret for unknown users is public, so it must never authenticate a client.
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
  ] as const)('rejects a missing or invalid %s', (directive, from, to) => {
    const changed = proof.replace(from, to)
    expect(changed).not.toBe(proof)
    expect(respond(users, challenged, bytes(changed))).toEqual(left({ kind: 'Unfit', directive }))
  })

  it('rejects a proof of the wrong length or for a different user', () => {
    for (const [from, to] of [
      [/response=\w+/, 'response='],
      [/response=\w+/, 'response=00'],
      ['authzid="bob"', 'authzid="super"'],
      ['username="bob"', 'username="jürgen"'],
    ] as const)
      expect(respond(users, challenged, bytes(proof.replace(from, to)))).toEqual(left({ kind: 'Denied' }))
  })

  it('accepts a proof only directly after the challenge', () => {
    expect(respond(users, begin(nonce), bytes(proof))).toMatchObject({ right: { state: challenged } })
    expect(respond(users, { kind: 'Done' }, bytes(proof))).toEqual(left({ kind: 'OutOfTurn' }))
    expect(respond(users, challenged, bytes(''))._tag).toBe('Left')
  })
})

describe('a response without the optional directives', () => {
  const resultOf = (known = secretOf('jürgen', 'secret'), changes = {}, listed = new Map([['jürgen', known]])) => {
    const response = proofOf('client', known, { nonce, clientNonce: 'c', digestUri: DIGEST_URI })
    const fixed = { realm: REALM, nonce, nc: '00000001', 'digest-uri': DIGEST_URI, cnonce: 'c', username: 'jürgen' }
    const given = Object.entries({ ...fixed, response, ...changes }).filter(([, value]) => value !== '')
    return respond(listed, challenged, renderDirectives(Object.fromEntries(given)))
  }

  it('has its user name in ISO 8859-1', () => {
    expect(resultOf()).toMatchObject({ right: { user: 'jürgen' } })
    expect(resultOf(undefined, { charset: 'utf-8' })).toEqual(left({ kind: 'Unfit', directive: 'username' }))
  })

  it.each(['realm', 'nonce', 'nc', 'digest-uri', 'cnonce'])('still needs %s', (directive) => {
    expect(resultOf(undefined, { [directive]: '' })).toEqual(left({ kind: 'Unfit', directive }))
  })

  it('is denied for an unknown user, even with a proof of the placeholder secret', () => {
    expect(resultOf(secret('\0'.repeat(16)), {}, new Map())).toEqual(left({ kind: 'Denied' }))
  })
})
