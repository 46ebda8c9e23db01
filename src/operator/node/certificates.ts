/** Real certificates. The X.509 library takes a second to load, so only a command that issues one loads it. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { getOrElse, tryCatch } from 'fp-ts/lib/Option.js'
import { canonicalHost } from '../../addresses/host-port.js'
import type { CertificateFacts, Certificates } from '../folders/certificates.js'

export const nodeCertificates: Certificates = {
  makeAuthority: async () => (await import('./x509.js')).makeAuthority(),
  issue: async (authority, request) => (await import('./x509.js')).issue(authority, request),
  inspect: (pem) => {
    try {
      return factsOf(new X509Certificate(pem))
    } catch {
      return undefined
    }
  },
}

const factsOf = (certificate: X509Certificate): CertificateFacts => ({
  subject: certificate.subject,
  issuer: certificate.issuer,
  serialNumber: certificate.serialNumber,
  expiresAtMs: Date.parse(certificate.validTo),
  hasHost: (host) =>
    (isIP(host) === 0 ? certificate.checkHost(canonicalHost(host)) : certificate.checkIP(host)) !== undefined,
  hasKey: (key) => getOrElse(() => false)(tryCatch(() => certificate.checkPrivateKey(createPrivateKey(key)))),
})
