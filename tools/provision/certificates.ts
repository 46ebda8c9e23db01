/**
 * Creates a private certificate authority (CA) and issues certificates. The X.509 library takes a second to load, so
 * only `zab init` imports it.
 */
// `@peculiar/x509` requires this polyfill to be loaded first.
import 'reflect-metadata'
import { createPrivateKey, KeyObject, webcrypto, X509Certificate as OwnCertificate } from 'node:crypto'
import { isIP } from 'node:net'
import {
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  SubjectAlternativeNameExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509'
import { authoritySubjectOf, invitationUriOf } from '../../src/configuration/generated.js'
import type { Invitation } from '../../src/server/peers/admission.js'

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
    ],
  })
  return { certificate: pemOf(certificate), key: keyPem(keys.privateKey) }
}

/**
 * Issues a certificate with a new key. Server certificates are also valid for client authentication.
 *
 * @param rank position in the order of expiry, starting at 0. Expiry is staggered so that servers fail one at a time.
 * @param host the server's DNS name or IP address, or undefined for a client certificate
 * @param invitation lets the server connect as a non-member until the next reconfiguration
 */
export const issue = async (
  authority: Identity,
  rank: number,
  subject: string,
  host?: string,
  invitation?: Invitation,
): Promise<Identity> => {
  const keys = await webcrypto.subtle.generateKey(KEYS, true, ['sign', 'verify'])
  const issuer = new X509Certificate(authority.certificate)
  const invitations = invitation === undefined ? [] : [{ type: 'url', value: invitationUriOf(invitation) } as const]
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
      ...(host === undefined
        ? []
        : [
            new SubjectAlternativeNameExtension([
              { type: isIP(host) === 0 ? 'dns' : 'ip', value: host },
              ...invitations,
            ]),
          ]),
    ],
  })
  return { certificate: pemOf(certificate), key: keyPem(keys.privateKey) }
}

/** Returns a validity period that starts an hour ago to tolerate clock skew. It ends no later than `latest`. */
const validFor = (days: number, latest?: Date) => ({
  notBefore: new Date(Date.now() - DAY_MS / 24),
  notAfter: new Date(Math.min(Date.now() + days * DAY_MS, latest?.getTime() ?? Infinity)),
})

/** Reissues a PEM certificate for the same subject and host, with a new key and expiry date and no invitation. */
export const reissue = (authority: Identity, rank: number, store: string): Promise<Identity> => {
  const { subject, subjectAltName } = new OwnCertificate(store)
  // The first alternative name is the host, such as `DNS:one.example.org` or `IP Address:127.0.0.1`.
  const name = subjectAltName?.split(', ')[0]
  return issue(authority, rank, subject, name?.slice(name.indexOf(':') + 1))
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
