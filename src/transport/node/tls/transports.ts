/** Selects plaintext, TLS or both for each port, as configured in zoo.cfg. */
import type { StartConfiguration, TlsWithKeys } from '../../../configuration/start-configuration.js'
import type { TlsCredentials } from '../../../configuration/tls-settings.js'
import type { Expiry } from '../../../admin/view.js'
import { plaintext } from '../network.js'
import { expiriesOf, watchExpiry } from './expiry.js'
import { watchKeyFiles } from './key-files.js'
import { tlsPeerOf } from './names.js'
import { RevokedClients } from './revoked-clients.js'
import type { SecureTransport } from './secure-transport.js'
import { makeSecureTransport } from './secure-transport.js'
import type { Transports } from '../../../host/transport.js'
import type { EndingLog } from '../../../host/runtime/endings.js'

type Configured = Pick<
  StartConfiguration,
  'adminServer' | 'clientTls' | 'clientsMaySpeakTls' | 'quorumTls' | 'serversMaySpeakEither' | 'serversSpeakTls'
>

/**
 * Creates the transports and monitors their certificates for expiry until `stop` is called. For a TLS transport,
 * `accept` requires TLS, and `acceptEither` also allows plaintext.
 */
export const openTransports = (configured: Configured, log: EndingLog): Transports => {
  const { adminServer, clientsMaySpeakTls, serversMaySpeakEither, serversSpeakTls } = configured
  const revoked = new RevokedClients(log)
  const hasTls = [configured.clientTls, configured.quorumTls].some((tls) => tls !== undefined)
  // The flag makes a transport evict its oldest pending handshake at a limit. The other ports have their own limits.
  const clients = openSecure(configured.clientTls, false, revoked, log)
  const admin = openSecure(adminServer?.tls, false, revoked, log)
  const servers = openSecure(configured.quorumTls, true, revoked, log)
  const { accept, acceptEither, dial, stop } = servers
  const expiries = () => distinct([clients, admin, servers].flatMap((each) => each.expiries()))
  const stopWarning = watchExpiry(expiries, log)
  return {
    servers: {
      accept: serversMaySpeakEither ? acceptEither : accept,
      dial: serversSpeakTls ? dial : plaintext.dial,
      tlsPeerOf,
    },
    clients: { ...plaintext, ...(clientsMaySpeakTls && { accept: clients.acceptEither, tlsPeerOf }) },
    secureClients: clients,
    admin: { accept: adminServer?.maySpeakPlaintext === false ? admin.accept : admin.acceptEither },
    expiries,
    revocations: () => (hasTls ? revoked.current : undefined),
    stop: () => {
      stopWarning()
      clients.stop()
      admin.stop()
      stop()
    },
  }
}

/**
 * Removes duplicates, which Prometheus rejects, and keeps the earliest expiry. Duplicates occur because the admin
 * server uses the same key and trust stores as the quorum port.
 */
const distinct = (expiries: readonly Expiry[]): readonly Expiry[] => {
  const latestFirst = expiries.toSorted((one, other) => other.atMs - one.atMs)
  return [...new Map(latestFirst.map((each) => [`${each.store} ${each.serial} ${each.subject}`, each])).values()]
}

type OpenTransport = Omit<SecureTransport, 'renew'> & Pick<Transports, 'expiries'>

/** Creates a TLS transport, or a plaintext transport if TLS is not configured. */
const openSecure = (
  tls: TlsWithKeys | undefined,
  evictsOldest: boolean,
  revoked: RevokedClients,
  log: EndingLog,
): OpenTransport => {
  if (tls === undefined)
    return {
      ...plaintext,
      acceptEither: plaintext.accept,
      expiries: () => [],
      stop: () => undefined,
    }
  const { credentials, fingerprint } = tls.keys
  const transport = makeSecureTransport({
    settings: tls,
    credentials,
    log,
    evictsOldest,
    admit: (socket) => revoked.admit(socket),
  })
  if (credentials.revocations !== undefined) revoked.add(credentials.revocations)
  let expiries = expiriesOf(tls.prefix, credentials)
  const renew = (renewed: TlsCredentials): void => {
    if (renewed.revocations !== undefined) revoked.add(renewed.revocations)
    expiries = expiriesOf(tls.prefix, renewed)
    transport.renew(renewed)
  }
  const stopWatching = tls.isReloaded ? watchKeyFiles(tls, fingerprint, renew, log) : () => undefined
  return {
    ...transport,
    expiries: () => expiries,
    stop: () => {
      stopWatching()
      transport.stop()
    },
  }
}
