/** Tests the revocations in a trust store, and which certificates they cover. */
import { expect, it } from 'vitest'
import { authoritySubjectOf } from '../../src/configuration/generated.js'
import {
  isRevoked,
  parseRevocations,
  revocationBlocksOf,
  revocationsIn,
  serialOf,
  showRevocations,
} from '../../src/configuration/revocations.js'

const REVOKED = new Map([
  ['billing', 1_799_443_200],
  ['a'.repeat(64), 7],
])
const TEXT = revocationBlocksOf(REVOKED).join('')

it('reads what it writes, and takes the latest generation of a name', () => {
  const older = revocationBlocksOf(new Map([['billing', 5]])).join('')
  expect([revocationsIn(TEXT + older), revocationsIn(older + TEXT)]).toEqual([REVOKED, REVOKED])
  expect(parseRevocations(`${showRevocations(REVOKED)},../a:1,b:x`)).toEqual(REVOKED)
})

it('loses no revocation unnoticed if one character is changed or deleted', () => {
  for (let at = 0; at < TEXT.length; at++)
    for (const other of ['', 'A', 'b', '#', '-', ' ', '\n', '\0'])
      expect([undefined, REVOKED], `${at} ${other}`).toContainEqual(
        revocationsIn(TEXT.slice(0, at) + other + TEXT.slice(at + 1)),
      )
})

const serial = (generation: number): string =>
  serialOf(generation, (count) => new Uint8Array(count).fill(255)).toUpperCase()

it.each([
  ['a certificate of release 0.2.0', { serialNumber: 'FF'.repeat(16) }, true],
  ['a certificate from openssl', { serialNumber: '7F'.repeat(19) }, true],
  ['the previous generation', { serialNumber: serial(1_799_443_199) }, true],
  ['the generation of the revocation', { serialNumber: serial(1_799_443_200) }, false],
  ['another application', { subject: 'CN=billing-2' }, false],
  ['a certificate without a subject', { subject: undefined }, false],
  ['the same name from another CA', { issuer: 'CN=company' }, false],
])('decides about %s', (_, fields, expected) => {
  const certificate = { subject: 'CN=billing', issuer: authoritySubjectOf(new Date(0)), serialNumber: '01', ...fields }
  expect(isRevoked(REVOKED, certificate)).toBe(expected)
})
