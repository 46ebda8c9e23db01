/** Outgoing TLS connections with host name verification. */
import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { connect, type SecureContext } from 'node:tls'
import type { Transport } from '../../../host/transport.js'
import { canonicalHost } from '../../../addresses/host-port.js'
import { dialOptions } from '../network.js'
import { isValidForHost } from './names.js'

/** Returns a TLS dial function. It calls `context` for each connection to pick up renewed certificates. */
export const secureDial =
  (context: () => SecureContext, verifiesHost = true): Transport['dial'] =>
  (address, ready = () => undefined, lookup) => {
    const { host } = address
    const socket = connect({
      ...dialOptions(address, lookup),
      secureContext: context(),
      // Server Name Indication allows only host names without a trailing dot (RFC 6066, section 3).
      ...(isIP(host) === 0 && { servername: canonicalHost(host) }),
      checkServerIdentity: (_, { raw }) =>
        verifiesHost && !isValidForHost(new X509Certificate(raw), host)
          ? new Error(
              `the server's certificate is not valid for ${host} (subjectAltName); use a name that it lists, or reissue it with this one`,
            )
          : undefined,
    })
    return socket.once('connect', () => socket.setNoDelay()).once('secureConnect', ready)
  }
