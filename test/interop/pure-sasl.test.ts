/** pure-sasl, with which Python's clients prove who they are, and our server let each other in. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { getOrElseW } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { secretOf } from '../../src/service/sasl/digest-md5.js'
import type { SaslError } from '../../src/service/sasl/error.js'
import { begin, respond } from '../../src/service/sasl/server.js'
import { PYTHON } from '../support/kazoo.js'

const TURN = fileURLToPath(new URL('../support/pure_sasl.py', import.meta.url))

/** What it says; the reason when it fails. */
const turn = (...words: readonly string[]): string => {
  const { status, stdout, stderr } = spawnSync(PYTHON, [TURN, ...words], { encoding: 'utf8' })
  return status === 0 ? stdout.trim() : stderr
}

const orThrow = getOrElseW((error: SaslError): never => {
  throw new Error(JSON.stringify(error))
})
const text = (token: Uint8Array): string => new TextDecoder().decode(token)
const bytes = (token: string): Uint8Array => new TextEncoder().encode(token)

const users = new Map([['bob', secretOf('bob', 'secret')]])

describe('pure-sasl', () => {
  it('proves to be a user, and takes the proof of the server', () => {
    const opened = orThrow(respond(users, begin('a nonce'), bytes('')))
    const challenge = text(opened.token)
    const closed = orThrow(respond(users, opened.state, bytes(turn('bob', 'secret', challenge))))
    expect(closed.user).toBe('bob')
    expect(turn('bob', 'secret', challenge, text(closed.token))).toBe('True')
    const PURE_SASL_REJECTION = 'Invalid server auth response'
    expect(turn('bob', 'other', challenge, text(closed.token))).toContain(PURE_SASL_REJECTION)
    expect(respond(users, opened.state, bytes(turn('bob', 'other', challenge)))._tag).toBe('Left')
  })
})
