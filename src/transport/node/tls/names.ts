/** Reads identities from certificates. Host verification uses only subject alternative names, never the common name. */
import type { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { TLSSocket } from 'node:tls'
import type * as Asn1 from 'asn1js'
import { getOrElseW } from 'fp-ts/lib/Either.js'
import { certifiedIdOf } from '../../../configuration/generated.js'
import type { ServerCertificate } from '../../../server/peers/admission.js'
import { canonicalHost } from '../../../addresses/host-port.js'
import { subjectOf } from '../../certificate-subject.js'
import type { Socket } from '../../../host/socket.js'
import type { TlsPeer } from '../../../host/transport.js'

/** On an outgoing socket, Node may return the certificate only once. */
const certificates = new WeakMap<Socket, X509Certificate | undefined>()

/** Returns the peer's verified certificate, or undefined for a plaintext or unauthenticated connection. */
const provenCertificate = (socket: Socket): X509Certificate | undefined => {
  if (!(socket instanceof TLSSocket && socket.authorized)) return undefined
  return certificates.getOrInsertComputed(socket, () => socket.getPeerX509Certificate())
}

let asn1: typeof Asn1 | undefined

/** Loads the parser that `provenSubject` needs. `readCredentials` calls this before any TLS connection can exist. */
export const loadSubjectParser = async (): Promise<void> => {
  asn1 = await import('asn1js')
}

/**
 * Returns the subject of the peer's verified certificate in the format that ACLs use, or undefined if there is none.
 */
export const provenSubject = (socket: Socket): string | undefined => {
  const certificate = provenCertificate(socket)
  return certificate && asn1 && getOrElseW(() => undefined)(subjectOf(asn1, certificate.raw))
}

/** Returns the remote end of a TLS socket, or undefined for a plaintext socket. */
export const tlsPeerOf = (socket: Socket): TlsPeer | undefined => {
  if (!(socket instanceof TLSSocket)) return undefined
  return {
    subject: () => provenSubject(socket),
    serverCertificate: () => serverCertificateOf(provenCertificate(socket)),
    hasCertificate: () => provenCertificate(socket) !== undefined,
    isValidForHost: (host) => {
      const certificate = provenCertificate(socket)
      return certificate !== undefined && isValidForHost(certificate, host)
    },
  }
}

/** Reads a server certificate from `zab init`. Returns undefined for any other certificate. */
const serverCertificateOf = (certificate: X509Certificate | undefined): ServerCertificate | undefined => {
  const id = certifiedIdOf(certificate?.subject, certificate?.issuer)
  if (certificate === undefined || id === undefined) return undefined
  return { id, isValidForHost: (host) => isValidForHost(certificate, host) }
}

/** Formats the subject on one line. Despite its declared type, Node's `subject` is undefined when empty. */
export const showSubject = ({ subject, subjectAltName }: Partial<X509Certificate>): string =>
  subject?.replaceAll('\n', ', ') ?? subjectAltName ?? ''

/** Returns the expiry of a DER revocation list. This is the optional `nextUpdate` field (RFC 5280, section 5.1). */
export const nextUpdateOf = (list: Uint8Array): Date | undefined => {
  if (asn1 === undefined) return undefined
  const { fromBER, Sequence, UTCTime } = asn1
  const fieldsOf = (block: unknown) => (block instanceof Sequence ? block.valueBlock.value : [])
  const [body] = fieldsOf(fromBER(list).result)
  // The first time field is `thisUpdate`, and the second is `nextUpdate`.
  return fieldsOf(body)
    .filter((field) => field instanceof UTCTime)[1]
    ?.toDate()
}

/** Returns whether the certificate has a host name or an IP address among its alternative names. */
export const hasHost = (certificate: X509Certificate | undefined): boolean =>
  /(?:^|, )(?:DNS|IP Address):/.test(certificate?.subjectAltName ?? '')

/** Returns whether the certificate is valid for a host name or IP address. Performs no DNS lookup. */
export const isValidForHost = (certificate: X509Certificate, host: string): boolean => {
  try {
    if (isIP(host) !== 0) return certificate.checkIP(host) !== undefined
    // A trailing dot only tells the resolver that the name is complete, so certificates usually omit it.
    return [canonicalHost(host), host].some(
      (name) => certificate.checkHost(name, { subject: 'never', partialWildcards: false }) !== undefined,
    )
  } catch {
    // OpenSSL rejects names that contain NUL, and IPv6 addresses with a zone.
    return false
  }
}
