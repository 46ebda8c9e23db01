/** TLS connections for the client. */
import { X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { ZooKeeperError } from '../error.js'
import { secureDial } from '../../transport/node/tls/secure-dial.js'
import type { Transport } from '../../host/transport.js'
import type { ClientTls } from './options.js'

/** Returns a function that opens TLS sockets. Throws BADARGUMENTS if a certificate or key is invalid. */
export const dialByTls = (tls: ClientTls): Transport['dial'] => {
  if ((tls.cert === undefined) !== (tls.key === undefined))
    throw new ZooKeeperError('BADARGUMENTS', 'unsent', { reason: 'pass both tls.cert and tls.key, or neither' })
  try {
    // Node ignores empty or invalid text here. With an empty `ca`, it would trust its built-in CAs instead.
    for (const pem of [tls.ca, tls.cert]) if (pem !== undefined) new X509Certificate(pem)
    const context = createSecureContext({
      ...tls,
      ca: forNode(tls.ca),
      cert: forNode(tls.cert),
      key: forNode(tls.key),
      crl: tls.crl && [...tls.crl],
      minVersion: tls.minVersion ?? 'TLSv1.2',
    })
    return secureDial(() => context, tls.verifiesHost)
  } catch (cause) {
    throw new ZooKeeperError('BADARGUMENTS', 'unsent', { reason: 'cannot load a TLS certificate or key', cause })
  }
}

/** Converts bytes to a Buffer. The public API avoids Buffer, so that applications do not need Node's types. */
const forNode = (pem: string | Uint8Array | undefined): string | Buffer | undefined =>
  typeof pem === 'string' || pem === undefined ? pem : Buffer.from(pem)
