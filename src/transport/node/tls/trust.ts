/**
 * Java trusts every entry of a trust store, so a store may hold only the issuing CA, or a peer's own certificate.
 * OpenSSL instead follows each chain to a self-signed root, unless it allows partial chains.
 */
import type { X509Certificate } from 'node:crypto'
import type { TlsCredentials } from '../../../configuration/tls-settings.js'

/** Returns whether the certificate is its own issuer. */
export const isRoot = ({ issuer, subject }: X509Certificate): boolean => subject === issuer

/** Returns the TLS options that let a chain end at any of these entries. Roots alone need no option. */
export const partialChainsTo = (entries: readonly X509Certificate[]): TlsCredentials => {
  // OpenSSL would let a pinned certificate issue others if its usage says so. Java also requires it to be a CA.
  const anchors = entries.filter((entry) => isRoot(entry) || entry.ca || !claimsToIssue(entry))
  return anchors.every(isRoot) ? {} : { ca: anchors.map(String), allowPartialTrustChain: true }
}

/**
 * Matches the DER of the key usage (RFC 5280, section 4.2.1.3) or of Netscape's certificate type, which Node does not
 * expose: the object id, the optional critical flag, the headers of an octet string and a bit string, and eight bits.
 */
const USAGE = /(?:0603551d0f|06096086480186f8420101)(?:0101..)?04..03....(..)/g
/** `keyCertSign` in the key usage, and `sslCA` in the certificate type. */
const ISSUES = 0x04

const claimsToIssue = ({ raw }: X509Certificate): boolean =>
  [...raw.toString('hex').matchAll(USAGE)].some(([, bits = '']) => (Number.parseInt(bits, 16) & ISSUES) !== 0)
