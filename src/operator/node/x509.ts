/** Creates a private certificate authority (CA) and issues certificates. */
// `@peculiar/x509` requires this polyfill to be loaded first.
import 'reflect-metadata'
import { createPrivateKey, KeyObject, randomBytes, webcrypto } from 'node:crypto'
import { isIP } from 'node:net'
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509'
import { authoritySubjectOf } from '../../configuration/generated.js'
import { serialOf } from '../../configuration/revocations.js'
import { canonicalHost } from '../../addresses/host-port.js'
import { AUTHORITY_DAYS, type CertificateRequest, DAY_MS, type Identity } from '../folders/certificates.js'

const KEYS = { name: 'ECDSA', namedCurve: 'P-256' } as const
const SIGNING = { name: 'ECDSA', hash: 'SHA-256' } as const

/** Returns a new self-signed CA that is valid for ten years. */
export const makeAuthority = async (): Promise<Identity> => {
  const keys = await webcrypto.subtle.generateKey(KEYS, true, ['sign', 'verify'])
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: authoritySubjectOf(new Date()),
    keys,
    ...validFor(AUTHORITY_DAYS),
    signingAlgorithm: SIGNING,
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  })
  return { certificate: pemOf(certificate), key: keyPem(keys.privateKey) }
}

/** Issues a certificate with a new key. Server certificates are also valid for client authentication. */
export const issue = async (authority: Identity, request: CertificateRequest): Promise<Identity> => {
  const { days, generation, host, subject } = request
  const keys = await webcrypto.subtle.generateKey(KEYS, true, ['sign', 'verify'])
  const issuer = new X509Certificate(authority.certificate)
  // RFC 5280 requires key identifiers, and Python 3.13 checks for them. A CA from release 0.1.0 has none to refer to.
  const issuerKeyId = issuer.getExtension(SubjectKeyIdentifierExtension)?.keyId
  const certificate = await X509CertificateGenerator.create({
    subject,
    ...(generation !== undefined && { serialNumber: serialOf(generation, randomBytes) }),
    issuer: issuer.subjectName,
    publicKey: keys.publicKey,
    signingKey: await signingKeyOf(authority),
    ...validFor(days, issuer.notAfter),
    signingAlgorithm: SIGNING,
    extensions: [
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
      new ExtendedKeyUsageExtension(
        host === undefined ? [ExtendedKeyUsage.clientAuth] : [ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth],
      ),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
      ...(issuerKeyId === undefined ? [] : [new AuthorityKeyIdentifierExtension(issuerKeyId)]),
      ...(host === undefined ? [] : [alternativeNameOf(host)]),
    ],
  })
  return { certificate: pemOf(certificate), key: keyPem(keys.privateKey) }
}

/** A name in a certificate has no trailing dot (RFC 5280, section 4.2.1.6). */
const alternativeNameOf = (host: string): SubjectAlternativeNameExtension =>
  new SubjectAlternativeNameExtension([
    isIP(host) === 0 ? { type: 'dns', value: canonicalHost(host) } : { type: 'ip', value: host },
  ])

/** Returns a validity period that starts an hour ago to tolerate clock skew. It ends no later than `latest`. */
const validFor = (days: number, latest?: Date) => ({
  notBefore: new Date(Date.now() - DAY_MS / 24),
  notAfter: new Date(Math.min(Date.now() + days * DAY_MS, latest?.getTime() ?? Infinity)),
})

const pemOf = (certificate: X509Certificate): string => `${certificate.toString('pem')}\n`

const keyPem = (key: webcrypto.CryptoKey): string => KeyObject.from(key).export({ type: 'pkcs8', format: 'pem' })

const signingKeyOf = ({ key }: Identity): Promise<webcrypto.CryptoKey> =>
  webcrypto.subtle.importKey('pkcs8', createPrivateKey(key).export({ type: 'pkcs8', format: 'der' }), KEYS, false, [
    'sign',
  ])
