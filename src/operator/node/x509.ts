/**
 * Creates a private certificate authority (CA) and issues certificates. The X.509 library takes a second to load, so
 * only the commands that issue certificates import it.
 */
// `@peculiar/x509` requires this polyfill to be loaded first.
import 'reflect-metadata'
import { createPrivateKey, KeyObject, webcrypto, X509Certificate as OwnCertificate } from 'node:crypto'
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
import { canonicalHost } from '../../service/configuration/host.js'

const KEYS = { name: 'ECDSA', namedCurve: 'P-256' } as const
const SIGNING = { name: 'ECDSA', hash: 'SHA-256' } as const

const DAY_MS = 86_400_000
/**
 * The base lifetime of a certificate. Servers warn several weeks before expiry, and `--renew` issues new certificates.
 */
const ISSUED_DAYS = 365
/**
 * The number of days between the expiry dates of successive certificates. If the operator forgets to renew, only one
 * server fails at first and the ensemble keeps its quorum.
 */
const STAGGER_DAYS = 14
const AUTHORITY_DAYS = 3650

/** A certificate and its key, in PEM. */
export interface Identity {
  readonly certificate: string
  readonly key: string
}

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

/**
 * Issues a certificate with a new key. Server certificates are also valid for client authentication.
 *
 * @param rank position in the order of expiry, starting at 0. Expiry is staggered so that servers fail one at a time.
 * @param host the server's DNS name or IP address, or undefined for a client certificate
 */
export const issue = async (authority: Identity, rank: number, subject: string, host?: string): Promise<Identity> => {
  const keys = await webcrypto.subtle.generateKey(KEYS, true, ['sign', 'verify'])
  const issuer = new X509Certificate(authority.certificate)
  // RFC 5280 requires key identifiers, and Python 3.13 checks for them. A CA from release 0.1.0 has none to refer to.
  const issuerKeyId = issuer.getExtension(SubjectKeyIdentifierExtension)?.keyId
  const certificate = await X509CertificateGenerator.create({
    subject,
    issuer: issuer.subjectName,
    publicKey: keys.publicKey,
    signingKey: await signingKeyOf(authority),
    ...validFor(ISSUED_DAYS + rank * STAGGER_DAYS, issuer.notAfter),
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

/** Reissues a PEM certificate for the same subject and host, with a new key and expiry date. */
export const reissue = (authority: Identity, rank: number, store: string): Promise<Identity> => {
  const { subject, subjectAltName } = new OwnCertificate(store)
  // The alternative name is the host, such as `DNS:one.example.org` or `IP Address:127.0.0.1`.
  return issue(authority, rank, subject, subjectAltName?.slice(subjectAltName.indexOf(':') + 1))
}

/** Returns the first rank whose expiry is at least a week away from that of each given PEM certificate. */
export const freeRankAmong = (stores: readonly string[]): number => {
  const days = stores.map((store) => (Date.parse(new OwnCertificate(store).validTo) - Date.now()) / DAY_MS)
  const taken = new Set(days.map((each) => Math.round((each - ISSUED_DAYS) / STAGGER_DAYS)))
  return [...days.keys()].find((rank) => !taken.has(rank)) ?? days.length
}

/** Returns the expiry date of a PEM certificate in UTC, such as `2027-12-22`. */
export const expiryDateOf = (store: string): string =>
  new Date(new OwnCertificate(store).validTo).toISOString().slice(0, 10)

const pemOf = (certificate: X509Certificate): string => `${certificate.toString('pem')}\n`

const keyPem = (key: webcrypto.CryptoKey): string =>
  KeyObject.from(key).export({ type: 'pkcs8', format: 'pem' }).toString()

const signingKeyOf = ({ key }: Identity): Promise<webcrypto.CryptoKey> =>
  webcrypto.subtle.importKey('pkcs8', createPrivateKey(key).export({ type: 'pkcs8', format: 'der' }), KEYS, false, [
    'sign',
  ])
