/** Generates the zoo.cfg of a server that requires TLS from clients and peers. */
import path from 'node:path'
import type { Configuration } from '../../core/configuration.js'
import { ensembleProperties } from '../../service/configuration/ensemble.js'
import { ANY_HOST, isLoopbackHost } from '../../service/configuration/host.js'
import { renderProperties } from '../../service/configuration/properties.js'
import { ensembleSettings, GENERATED_HEADER } from '../../configuration/generated.js'
import { PROMETHEUS } from '../../configuration/keys.js'
import type { ServerSpec } from './server-specs.js'
import type { SharedSettings } from './existing-ensemble.js'
import { type HostPaths, SERVER_FILES } from './layout.js'

/** The subject of the admin's certificate. */
export const ADMIN = 'CN=admin'

/** Returns the text of one server's zoo.cfg. */
export const secureZooCfg = (
  { admin, client, host, id, metrics }: ServerSpec,
  ensemble: Configuration,
  { sessionSecrets, values, superDigest }: SharedSettings,
  { configuration, dataDir }: HostPaths,
): string => {
  const join = (name: string): string => path.join(configuration, name)
  const own = {
    serverId: id,
    dataDir,
    secureClientPort: client,
    secureClientPortAddress: isLoopbackHost(host) ? host : ANY_HOST,
    'ssl.keyStore.location': join(SERVER_FILES.own),
    'ssl.trustStore.location': join(SERVER_FILES.authority),
    'ssl.quorum.keyStore.location': join(SERVER_FILES.own),
    'ssl.quorum.trustStore.location': join(SERVER_FILES.authority),
    'admin.serverPort': admin ?? 0,
    'metricsProvider.httpPort': metrics ?? 0,
  }
  const defaults = {
    ...ensembleSettings(dataDir, superDigest, sessionSecrets),
    reconfigEnabled: true,
    'client.certReload': true,
    sslQuorum: true,
    sslQuorumReloadCertFiles: true,
    'X509AuthenticationProvider.superUser': ADMIN,
    'admin.serverAddress': '127.0.0.1',
    // The metrics port has no TLS. It stays on loopback until the operator changes metricsProvider.httpHost.
    plaintextBeyondLoopback: 'metrics',
    'metricsProvider.className': PROMETHEUS,
    'metricsProvider.httpHost': '127.0.0.1',
  }
  const common = Object.entries({ ...defaults, ...values }).filter(([key]) => !(key in own))
  return GENERATED_HEADER + renderProperties([...Object.entries(own), ...common, ...ensembleProperties(ensemble)])
}
