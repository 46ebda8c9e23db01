/** Tests the extensions of the certificates that `zab init` issues. */
import 'reflect-metadata'
import { X509Certificate as NodeCertificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { AuthorityKeyIdentifierExtension, SubjectKeyIdentifierExtension, X509Certificate } from '@peculiar/x509'
import { expect, it, onTestFinished, vi } from 'vitest'
import { nodeCertificates } from '../../../src/operator/node/certificates.js'
import { issue, makeAuthority } from '../../../src/operator/node/x509.js'
import { recorded } from '../../formats/recordings.js'

const idsOf = (pem: string) => ({
  own: new X509Certificate(pem).getExtension(SubjectKeyIdentifierExtension)?.keyId,
  issuer: new X509Certificate(pem).getExtension(AuthorityKeyIdentifierExtension)?.keyId,
})

const REQUEST = { subject: 'CN=a', days: 1 }

const KEY_ID: unknown = expect.stringMatching(/^[\da-f]{40}$/)

it("gives each certificate a key identifier, and that of its CA's key", async () => {
  const authority = await makeAuthority()
  const { own } = idsOf(authority.certificate)
  expect(own).toEqual(KEY_ID)
  for (const host of ['one.example.org', undefined])
    expect(idsOf((await issue(authority, { ...REQUEST, host })).certificate)).toEqual({ own: KEY_ID, issuer: own })
})

it('renews under a CA of release 0.1.0, which has no key identifier to refer to', async () => {
  const read = (file: string): string => readFileSync(join(recorded('a9353fb0', 'init'), file), 'utf8')
  const authority = { certificate: read('authority/certificate.pem'), key: read('authority/key.pem') }
  const { certificate } = await issue(authority, REQUEST)
  expect(idsOf(certificate)).toEqual({ own: KEY_ID, issuer: undefined })
  expect(new NodeCertificate(certificate).checkIssued(new NodeCertificate(authority.certificate))).toBe(true)
})

it("tells a certificate's key from another key, and from a damaged one", async () => {
  const [own, other] = [await makeAuthority(), await makeAuthority()]
  const facts = nodeCertificates.inspect(own.certificate)
  expect([own.key, other.key, own.key.slice(0, 80)].map((key) => facts?.hasKey(key))).toEqual([true, false, false])
})

it('omits the trailing dot of a host', async () => {
  const { certificate } = await issue(await makeAuthority(), { ...REQUEST, host: 'One.example.org.' })
  expect(new NodeCertificate(certificate).subjectAltName).toBe('DNS:one.example.org')
})

it.each(['One.example.org.', '192.0.2.1', '2001:DB8:0::1'])(
  'recognizes the host %s in its own certificate',
  async (host) => {
    const { certificate, key } = await issue(await makeAuthority(), { ...REQUEST, host })
    const facts = nodeCertificates.inspect(certificate + key)
    expect([host, 'two.example.org', '192.0.2.2'].map((each) => facts?.hasHost(each))).toEqual([true, false, false])
    expect(nodeCertificates.inspect(key)).toBeUndefined()
  },
)

it('limits the uses of each key, and ends no certificate after its authority', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: 0 })
  onTestFinished(() => void vi.useRealTimers())
  const authority = await makeAuthority()
  const issued = [await issue(authority, { ...REQUEST, host: 'a' }), await issue(authority, { ...REQUEST, days: 9999 })]
  const facts = [authority, ...issued].map(({ certificate }) => {
    const { ca, keyUsage, validFrom, validTo } = new NodeCertificate(certificate)
    const critical = new X509Certificate(certificate).extensions.filter((each) => each.critical).map(({ type }) => type)
    return [ca, keyUsage, critical, ...[validFrom, validTo].map((time) => Date.parse(time) / 3_600_000)]
  })
  const [serverAuth, clientAuth] = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2']
  const [constraints, usage] = ['2.5.29.19', '2.5.29.15']
  expect(facts).toEqual([
    [true, undefined, [constraints, usage], -1, 3650 * 24],
    [false, [serverAuth, clientAuth], [usage], -1, 24],
    [false, [clientAuth], [usage], -1, 3650 * 24],
  ])
})
