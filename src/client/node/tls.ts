/** TLS connections for the client. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { ZooKeeperError } from '../error.js'
import { decodeText } from '../../configuration/text-file.js'
import { certificatesIn, plainPem } from '../../transport/node/tls/pem.js'
import { secureDial } from '../../transport/node/tls/secure-dial.js'
import { partialChainsTo } from '../../transport/node/tls/trust.js'
import type { Transport } from '../../host/transport.js'
import type { ClientTls } from './options.js'

/** Returns a function that opens TLS sockets. Throws BADARGUMENTS if a certificate or key is invalid. */
export const dialByTls = (tls: ClientTls): Transport['dial'] => {
  if ((tls.cert === undefined) !== (tls.key === undefined))
    throw new ZooKeeperError('BADARGUMENTS', 'unsent', { reason: 'pass both tls.cert and tls.key, or neither' })
  try {
    const [ca, cert, key] = [tls.ca, tls.cert, tls.key].map(textOf)
    // Node ignores empty or invalid text here. With an empty `ca`, it would trust its built-in CAs instead.
    for (const pem of [ca, cert]) if (pem !== undefined) new X509Certificate(pem)
    if (key !== undefined)
      createPrivateKey({ key, ...(tls.passphrase !== undefined && { passphrase: tls.passphrase }) })
    const crl = (tls.crl ?? []).map(plainPem)
    // Node checks every certificate of a chain against its issuer's list, so no partial chain could pass.
    const trust = crl.length > 0 ? { ca } : { ca, ...partialChainsTo(certificatesIn(ca ?? '')) }
    const context = createSecureContext({ ...tls, crl, ...trust, cert, key, minVersion: tls.minVersion ?? 'TLSv1.2' })
    return secureDial(() => context, tls.verifiesHost)
  } catch (cause) {
    throw new ZooKeeperError('BADARGUMENTS', 'unsent', { reason: 'cannot load a TLS certificate or key', cause })
  }
}

const textOf = (pem: string | Uint8Array | undefined): string | undefined =>
  pem === undefined ? undefined : plainPem(typeof pem === 'string' ? pem : decodeText(pem))
