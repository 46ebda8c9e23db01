/** Tests mutual authentication with pure-sasl, the SASL library of the Python clients. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { secretOf } from '../../src/service/sasl/digest-md5.js'
import { begin, respond } from '../../src/service/sasl/server.js'
import { PYTHON } from '../support/kazoo.js'
import { value } from '../support/decoded.js'

const SCRIPT = fileURLToPath(new URL('../support/pure_sasl.py', import.meta.url))

/** Runs one client step and returns its stdout, or its stderr on failure. */
const clientStep = (...args: readonly string[]): string => {
  const { status, stdout, stderr } = spawnSync(PYTHON, [SCRIPT, ...args], { encoding: 'utf8' })
  return status === 0 ? stdout.trim() : stderr
}

const text = (token: Uint8Array): string => new TextDecoder().decode(token)
const bytes = (token: string): Uint8Array => new TextEncoder().encode(token)

const users = new Map([['bob', secretOf('bob', 'secret')]])

describe('pure-sasl', () => {
  it('completes mutual authentication only with the correct password', () => {
    const opened = value(respond(users, begin('a nonce'), bytes('')))
    const challenge = text(opened.token)
    const closed = value(respond(users, opened.state, bytes(clientStep('bob', 'secret', challenge))))
    expect(closed.user).toBe('bob')
    expect(clientStep('bob', 'secret', challenge, text(closed.token))).toBe('True')
    const PURE_SASL_REJECTION = 'Invalid server auth response'
    expect(clientStep('bob', 'other', challenge, text(closed.token))).toContain(PURE_SASL_REJECTION)
    expect(respond(users, opened.state, bytes(clientStep('bob', 'other', challenge)))._tag).toBe('Left')
  })
})
