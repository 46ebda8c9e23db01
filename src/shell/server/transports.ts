/** How the connections of this server travel, as zoo.cfg says: plaintext, TLS, or either. */
import type { SecureContextOptions } from 'node:tls'
import type { StartConfiguration, TlsWithKeys } from '../configuration/start-configuration.js'
import { followExpiry } from '../network/tls/expiry.js'
import { followKeyFiles } from '../network/tls/key-files.js'
import type { SecureTransport } from '../network/tls/secure-transport.js'
import { makeSecureTransport } from '../network/tls/secure-transport.js'
import { plaintext, type Transport } from '../network/transport.js'
import type { Log } from '../runtime/log.js'

export interface Transports {
  /** To and from other servers, on their quorum ports, and for elections. */
  readonly servers: Transport
  /** On `clientPort`. */
  readonly clients: Transport
  /** On `secureClientPort`, if there is one. */
  readonly secureClients: Transport
  /** To the admin server. */
  readonly admin: Pick<Transport, 'accept'>
  readonly stop: () => void
}

type Configured = Pick<
  StartConfiguration,
  'adminServer' | 'clientTls' | 'clientsMaySpeakTls' | 'quorumTls' | 'serversMaySpeakEither' | 'serversSpeakTls'
>

export const openTransports = (configured: Configured, log: Log): Transports => {
  const { adminServer, clientsMaySpeakTls, serversMaySpeakEither, serversSpeakTls } = configured
  const clients = openSecure(configured.clientTls, false, log)
  const admin = openSecure(adminServer?.tls, false, log)
  const servers = openSecure(configured.quorumTls, true, log)
  const { accept, acceptEither, dial, stop } = servers
  return {
    servers: {
      accept: serversMaySpeakEither ? acceptEither : accept,
      dial: serversSpeakTls ? dial : plaintext.dial,
    },
    clients: { ...plaintext, ...(clientsMaySpeakTls && { accept: clients.acceptEither }) },
    secureClients: clients,
    admin: { accept: adminServer?.maySpeakPlaintext === false ? admin.accept : admin.acceptEither },
    stop: () => {
      clients.stop()
      admin.stop()
      stop()
    },
  }
}

/** Plaintext where nothing is said of TLS. */
const openSecure = (tls: TlsWithKeys | undefined, makesRoom: boolean, log: Log): Omit<SecureTransport, 'renew'> => {
  if (tls === undefined) return { ...plaintext, acceptEither: plaintext.accept, stop: () => undefined }
  const { credentials, marks } = tls.keys
  const transport = makeSecureTransport({ settings: tls, credentials, log, makesRoom })
  let current = credentials
  const renew = (renewed: SecureContextOptions): void => {
    current = renewed
    transport.renew(renewed)
  }
  const unfollow = tls.isReloaded ? followKeyFiles(tls, marks, renew, log) : () => undefined
  const forgetExpiry = followExpiry(tls.prefix, () => current, log)
  return {
    ...transport,
    stop: () => {
      unfollow()
      forgetExpiry()
      transport.stop()
    },
  }
}
