/** Tests the extensions of the certificates that `zab init` issues. */
import 'reflect-metadata'
import { X509Certificate as NodeCertificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { AuthorityKeyIdentifierExtension, SubjectKeyIdentifierExtension, X509Certificate } from '@peculiar/x509'
import { expect, it } from 'vitest'
import { issue, makeAuthority, reissue } from '../../../src/operator/node/x509.js'
import { recorded } from '../../formats/recordings.js'

const idsOf = (pem: string) => ({
  own: new X509Certificate(pem).getExtension(SubjectKeyIdentifierExtension)?.keyId,
  issuer: new X509Certificate(pem).getExtension(AuthorityKeyIdentifierExtension)?.keyId,
})

const KEY_ID: unknown = expect.stringMatching(/^[\da-f]{40}$/)

it("gives each certificate a key identifier, and that of its CA's key", async () => {
  const authority = await makeAuthority()
  const { own } = idsOf(authority.certificate)
  expect(own).toEqual(KEY_ID)
  for (const host of ['one.example.org', undefined])
    expect(idsOf((await issue(authority, 0, 'CN=a', host)).certificate)).toEqual({ own: KEY_ID, issuer: own })
})

it('renews under a CA of release 0.1.0, which has no key identifier to refer to', async () => {
  const read = (file: string): string => readFileSync(join(recorded('a9353fb0', 'init'), file), 'utf8')
  const authority = { certificate: read('authority/certificate.pem'), key: read('authority/key.pem') }
  const { certificate } = await reissue(authority, 0, read('server.1/server.pem'))
  expect(idsOf(certificate)).toEqual({ own: KEY_ID, issuer: undefined })
  expect(new NodeCertificate(certificate).checkIssued(new NodeCertificate(authority.certificate))).toBe(true)
})

it('omits the trailing dot of a host', async () => {
  const { certificate } = await issue(await makeAuthority(), 0, 'CN=a', 'One.example.org.')
  expect(new NodeCertificate(certificate).subjectAltName).toBe('DNS:one.example.org')
})
