/** Tests ACL validation, the expansion of `auth` entries and permission checks. */
// The invalid test input contains a word that the prose linter rejects.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { addressId, ANYONE, OPEN, permission, READ_ONLY } from '../../../src/service/acl.js'
import { expand, isAllowed, canonicalAcl } from '../../../src/service/access/authorization.js'
import type { Acl, Id } from '../../../src/service/acl.js'
import { cover } from '../../support/cover.js'

const bob: Id = { scheme: 'digest', id: 'bob:fyVmFCwVbTJYrznoSu1koqYEYF0=' }
const local = addressId('127.0.0.1')
const entry = (scheme: string, id: string, permissions: number = permission.ALL): Acl => ({
  permissions,
  id: { scheme, id },
})

describe('expand', () => {
  it('rejects a null or empty ACL', () => {
    expect(expand(null, [])).toBeUndefined()
    expect(expand([], [])).toBeUndefined()
  })

  it('reuses one object for the open ACL, and removes duplicate entries without reordering', () => {
    expect(expand([entry('world', 'anyone')], [])).toBe(OPEN)
    const list = [entry('digest', 'a:b'), entry('ip', '10.0.0.0/8'), entry('digest', 'a:b'), ...READ_ONLY]
    expect(expand(list, [])).toEqual([list[0], list[1], ...READ_ONLY])
  })

  it("replaces an auth entry with the client's identities, and rejects the entry if the client is not authenticated", () => {
    expect(expand([entry('auth', '', permission.READ)], [local, bob])).toEqual([{ permissions: 1, id: bob }])
    expect(expand([entry('auth', '')], [local, { scheme: 'super', id: '' }])).toBeUndefined()
  })

  it('accepts SASL names only if SASL is enabled, and requires Kerberos syntax for names with a realm', () => {
    const sasl = { users: new Map(), superUser: undefined, nonceOf: () => '' }
    const isAccepted = (id: string): boolean => expand([entry('sasl', id)], [], { sasl }) !== undefined
    expect(['bob', '', 'a/b/c', 'bob@R', 'bob/host@R', '@'].every(isAccepted)).toBe(true)
    expect(['bob@R@S', 'bob@R/S', 'a/b/c@R'].some(isAccepted)).toBe(false)
    expect(expand([entry('sasl', 'bob')], [])).toBeUndefined()
  })

  it('accepts only valid distinguished names, and only if x509 is enabled', () => {
    const x509 = { superUser: undefined }
    expect(expand([entry('x509', 'CN=bob')], [], { x509 })).toEqual([entry('x509', 'CN=bob')])
    expect(expand([entry('x509', 'bob')], [], { x509 })).toBeUndefined()
    expect(expand([entry('x509', 'CN=bob')], [])).toBeUndefined()
  })

  it.each([
    ['world', 'unknown'],
    ['digest', 'a'],
    ['digest', 'a:b:c'],
    ['digest', ':'],
    ['super', ''],
    ['martian', 'x'],
    ['ip', ''],
    ['ip', '1.2.3'],
    ['ip', '1.2.3.256'],
    ['ip', '1.2.3.4/33'],
    ['ip', '::1/129'],
    ['ip', '1::2::3'],
    ['ip', ':::'],
    ['ip', 'fe80::1%eth0'],
    ['ip', '00001::'],
    ['ip', '1:2:3:4::5:6:7:8'],
    ['ip', '1:2:3:4:5:6:7'],
    ['ip', '::ffff:1.2.3.4'],
    ['ip', '1.2.3.4.'],
    ['ip', '1..3.4'],
    ['ip', ' 1.2.3.4'],
    ['ip', '-1.2.3.4'],
    ['ip', '1.2.3.4/'],
    ['ip', '1.2.3.4/-1'],
    ['ip', '1.2.3.4/8/8'],
    ['ip', '1.2.3.4/+'],
    ['ip', '0x1.2.3.4'],
    ['digest', '::'],
    ['digest', 'a::b'],
    ['digest', 'a::'],
    ['digest', '::b'],
    ['digest', ''],
  ])('rejects %s:%s', (scheme, id) => {
    expect(expand([...OPEN, entry(scheme, id)], [bob])).toBeUndefined()
  })

  it.each([
    ['digest', 'a:b'],
    ['digest', 'a:b:'],
    ['digest', ':b'],
    ['ip', '1.2.3.4'],
    ['ip', '1.2.3.4/0'],
    ['digest', 'a:b::'],
    ['ip', '::'],
    ['ip', '::1/128'],
    ['ip', '2001:DB8::/32'],
    ['ip', '1:2:3:4:5:6:7::'],
    ['ip', '1:2:3:4:5:6:7:8'],
    // Java's Integer.parseInt accepts these numbers.
    ['ip', '1.2.3.4/+8'],
    ['ip', '1.2.3.4/08'],
    ['ip', '0001.+2.-0.4'],
    ['ip', '\u0661.2.3.4'],
    ['ip', '127.0.0.1/\u0668'],
    ['ip', '1.2.3.\uff14'],
  ])('accepts %s:%s', (scheme, id) => {
    expect(expand([entry(scheme, id)], [])).toEqual([entry(scheme, id)])
  })
})

describe('isAllowed', () => {
  it('allows every operation for an empty ACL or the superuser', () => {
    expect(isAllowed([], permission.WRITE, [])).toBe(true)
    expect(isAllowed(READ_ONLY, permission.WRITE, [{ scheme: 'super', id: '' }])).toBe(true)
    expect(isAllowed(READ_ONLY, permission.WRITE, [bob])).toBe(false)
    expect(isAllowed([{ permissions: permission.READ, id: ANYONE }], permission.READ, [])).toBe(true)
  })

  it('matches a digest only if both the scheme and the id are equal', () => {
    const list = [entry('digest', bob.id, permission.WRITE)]
    expect(isAllowed(list, permission.WRITE, [local, bob])).toBe(true)
    expect(isAllowed(list, permission.READ, [bob])).toBe(false)
    expect(isAllowed(list, permission.WRITE, [{ scheme: 'sasl', id: bob.id }])).toBe(false)
    expect(isAllowed(list, permission.WRITE, [{ scheme: 'digest', id: 'bob:x' }])).toBe(false)
  })

  it.each([
    ['127.0.0.0/8', '127.0.0.1', true],
    ['127.0.0.2', '127.0.0.1', false],
    ['10.0.0.128/25', '10.0.0.200', true],
    ['10.0.0.128/25', '10.0.0.100', false],
    ['0.0.0.0/0', '9.9.9.9', true],
    ['::/0', '9.9.9.9', false],
    ['fe80::/10', 'febf::1', true],
    ['fe80::/10', 'fec0::1', false],
    ['::1', '0:0:0:0:0:0:0:1', true],
    ['fe80::1', 'fe80::1%eth0', true],
    ['::ffff:1.2.3.4', '0:0:0:0:0:ffff:102:304', true],
    ['+10.00.\u0660.0/08', '10.9.9.9', true],
    ['10.0.0.0/33', '10.0.0.0', false],
  ])('range %s grants access to address %s: %s', (range, address, expected) => {
    expect(isAllowed([entry('ip', range)], permission.READ, [addressId(address)])).toBe(expected)
  })
})

/** An IPv4 or IPv6 address, as text and as a bit string. */
interface Literal {
  readonly text: string
  readonly bits: string
}

const binary = (value: number, width: number): string => value.toString(2).padStart(width, '0')

const literal4 = fc
  .array(fc.constantFrom(0, 1, 10, 127, 128, 255), { minLength: 4, maxLength: 4 })
  .map((bytes): Literal => ({ text: bytes.join('.'), bits: bytes.map((byte) => binary(byte, 8)).join('') }))

const literal6 = fc.array(fc.constantFrom(0, 1, 0x8000, 0xfe80, 0xffff), { minLength: 8, maxLength: 8 }).map(
  (groups): Literal => ({
    text: groups.map((group) => group.toString(16)).join(':'),
    bits: groups.map((group) => binary(group, 16)).join(''),
  }),
)

const literal = fc.oneof({ weight: 3, arbitrary: literal4 }, literal6)

/** An ACL entry, paired with an independent predicate that decides which clients the entry should match. */
interface Case {
  readonly entry: Acl
  readonly isFor: (client: Client) => boolean
}

interface Client {
  readonly id: Id
  readonly bits: string | undefined
}

const permissions = fc.oneof(fc.nat(31), fc.constantFrom(-1, 32, 0x7fffffff))

const rangeCase = fc
  .tuple(literal, fc.oneof(fc.nat(8), fc.nat(128)), permissions, fc.boolean())
  .map(([base, length, granted, isWhole]): Case => {
    const bits = Math.min(length, base.bits.length)
    return {
      entry: entry('ip', isWhole ? base.text : `${base.text}/${bits}`, granted),
      isFor: (client) =>
        client.bits?.length === base.bits.length &&
        client.bits.startsWith(base.bits.slice(0, isWhole ? undefined : bits)),
    }
  })

const exactCase = fc
  .tuple(
    fc.constantFrom('digest', 'sasl', 'x509', 'world', ''),
    fc.constantFrom('a:b', 'a', '1', '', 'anyone'),
    permissions,
  )
  .map(
    ([scheme, id, granted]): Case => ({
      entry: entry(scheme, id, granted),
      isFor: (client) =>
        (scheme === 'world' && id === 'anyone') || (client.id.scheme === scheme && client.id.id === id),
    }),
  )

const invalidCase = fc
  .tuple(fc.constantFrom('1.2.3', '', '/', '1.2.3.4/33', 'x:y', '1:2:3:4:5:6:7:8/129', '0'.repeat(70)), permissions)
  .map(([id, granted]): Case => ({ entry: entry('ip', id, granted), isFor: () => false }))

const client = fc.oneof(
  literal.map(({ text, bits }): Client => ({ id: addressId(text), bits })),
  fc
    .tuple(fc.constantFrom('digest', 'sasl', 'super', ''), fc.constantFrom('a:b', 'a', '1', ''))
    .map(([scheme, id]): Client => ({ id: { scheme, id }, bits: undefined })),
)

describe('an ACL of any length', () => {
  it('allows an operation if and only if one of its entries does', { tags: 'gate' }, async () => {
    const classify = cover({ isAllowed: 25, isDenied: 25, hasMatchingAddress: 10 })
    const list = fc.array(fc.oneof(rangeCase, exactCase, invalidCase), { maxLength: 40, size: 'max' })
    await fc.assert(
      fc.property(list, fc.array(client, { maxLength: 3 }), fc.nat(31), (cases, clients, needed) => {
        const expected =
          cases.length === 0 ||
          clients.some(({ id }) => id.scheme === 'super') ||
          cases.some(
            ({ entry: each, isFor }) =>
              (each.permissions & needed) !== 0 &&
              ((each.id.scheme === 'world' && each.id.id === 'anyone') || clients.some(isFor)),
          )
        const hasMatchingAddress = cases.some((each) => each.entry.id.scheme === 'ip' && clients.some(each.isFor))
        classify({ isAllowed: expected, isDenied: !expected, hasMatchingAddress })
        const acl = cases.map((each) => each.entry)
        const ids = clients.map(({ id }) => id)
        expect(isAllowed(acl, needed, ids)).toBe(expected)
        // Repeat the check with the interned ACL and with a fresh copy.
        expect(isAllowed(canonicalAcl(acl), needed, ids)).toBe(expected)
        expect(isAllowed([...acl], needed, ids)).toBe(expected)
      }),
      { numRuns: 600 },
    )
  })
})
