// Tests peer admission by membership and certificate.
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { makeAdmissionCheck } from '../../src/transport/admission.js'
import { isValidForHost } from '../../src/transport/node/tls/names.js'
import { Authority } from '../support/certificates.js'
import { sharedDirectory } from '../support/ensemble.js'

const directory = sharedDirectory()

const authority = new Authority(directory)
const certificateFor = (names: string) => {
  const certificate = new X509Certificate(readFileSync(authority.issue({ subject: '/CN=one', names })))
  return {
    hasCertificate: () => true,
    isValidForHost: (host: string) => isValidForHost(certificate, host),
  }
}

const options = {
  allowsNonMembers: true,
  verifiesHost: true,
  addressesOf: (server: number) => (server === 1 ? [{ host: 'one', port: 1 }] : []),
}
const check = makeAdmissionCheck(options)
const UNLISTED_ID = 9

it('admits a member only with a certificate for its host (EDGE-1)', () => {
  expect(check(1, certificateFor('DNS:one')).kind).toBe('Member')
  expect(check(1, certificateFor('DNS:two')).kind).toBe('Refused')
  expect(check(1, certificateFor('')).kind).toBe('Refused')
})

it('accepts a wildcard only for a whole label, and a member with several hosts for any of them', () => {
  const addressesOf = () => ['other', 'one.zoo.example'].map((host) => ({ host, port: 1 }))
  const kindFor = (names: string) => makeAdmissionCheck({ ...options, addressesOf })(1, certificateFor(names)).kind
  expect(['DNS:*.zoo.example', 'DNS:o*.zoo.example'].map(kindFor)).toEqual(['Member', 'Refused'])
})

it('admits a member with any certificate if verification is off', () => {
  expect(makeAdmissionCheck({ ...options, verifiesHost: false })(1, certificateFor('DNS:two')).kind).toBe('Member')
})

it('admits a member that the transport has accepted without a certificate', () => {
  const anonymous = { hasCertificate: () => false, isValidForHost: () => false }
  expect(check(1, anonymous).kind).toBe('Member')
  expect(check(1, undefined).kind).toBe('Member')
})

it.each([UNLISTED_ID, undefined])('admits a non-member only if non-members are allowed (id %s)', (id) => {
  expect(check(id, undefined).kind).toBe('NonMember')
  expect(makeAdmissionCheck({ ...options, allowsNonMembers: false })(id, undefined).kind).toBe('Refused')
})
