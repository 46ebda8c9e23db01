/** Tests session ids, passwords and timeouts. The expected password was recorded from Apache ZooKeeper. */
import { describe, expect, it } from 'vitest'
import {
  initialSessionId,
  isPasswordOf,
  negotiateTimeout,
  passwordOf,
  showSessionId,
} from '../../src/service/session.js'

const hex = (bytes: Uint8Array): string => [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('')

describe('session', () => {
  it('derives the same password from a session id as Apache ZooKeeper', () => {
    expect(hex(passwordOf(0x010000106d0f0000n))).toBe('43db523f14bf9e6f591fb44c7d978926')
  })

  it("accepts only the session's own password", () => {
    const id = 0x010000106d0f0000n
    expect(isPasswordOf(id, passwordOf(id))).toBe(true)
    expect(isPasswordOf(id, passwordOf(id + 1n))).toBe(false)
    expect(isPasswordOf(id, new Uint8Array(0))).toBe(false)
    expect(isPasswordOf(0n, passwordOf(0n))).toBe(false)
    expect(isPasswordOf(-1n, passwordOf(-1n))).toBe(true)
  })

  it('builds a session id from the server id in the high byte, followed by 40 bits of the clock', () => {
    expect(initialSessionId(1, 0x106d0fn)).toBe(0x010000106d0f0000n)
    expect(initialSessionId(1, 0xff_0000_0000_0001n)).toBe(0x0100000000010000n)
    expect(initialSessionId(255, 1n)).toBe(BigInt.asIntN(64, 0xff00000000010000n))
    expect(initialSessionId(128, 0n)).toBe(BigInt.asIntN(64, 0x8000000000000001n))
  })

  it('shows an id as unsigned hexadecimal', () => {
    expect([0x1an, -1n].map(showSessionId)).toEqual(['0x1a', '0xffffffffffffffff'])
  })

  it('clamps a requested timeout between the minimum and the maximum', () => {
    expect([1, 5000, 99_000].map((wanted) => negotiateTimeout(wanted, 4000, 40_000))).toEqual([4000, 5000, 40_000])
  })
})

it('rejects a password with an extra byte, or with one wrong byte', () => {
  const password = passwordOf(1n)
  const wrong = [Uint8Array.of(...password, 0), password.map((byte, at) => (at === 15 ? byte ^ 1 : byte))]
  expect(wrong.map((each) => isPasswordOf(1n, each))).toEqual([false, false])
})
