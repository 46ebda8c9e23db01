// Default TLS settings that tests can override.
import type { TlsWithKeys } from '../../../../src/configuration/start-configuration.js'
import { cipherSuites } from '../../../../src/configuration/cipher-suites.js'
import { readKeyFiles } from '../../../../src/transport/node/tls/key-files.js'
import type { TlsSettings } from '../../../../src/configuration/tls-settings.js'
import { value } from '../../../support/decoded.js'
import { NEVER_MS } from '../../../support/limits.js'

export const settingsFor = (choices: Partial<TlsSettings>): TlsSettings => ({
  prefix: 'ssl.quorum.',
  keyStore: undefined,
  trustStore: undefined,
  protocols: ['TLSv1.2', 'TLSv1.3'],
  cipherSuites,
  clientAuth: 'need',
  verifiesHost: true,
  verifiesClientHost: false,
  usesRevocationLists: false,
  isReloaded: false,
  handshakeTimeoutMs: NEVER_MS,
  ...choices,
})

/** Loads the key files, as the configuration loader does. */
export const withKeys = async (tls: TlsSettings): Promise<TlsWithKeys> => ({
  ...tls,
  keys: value(await readKeyFiles(tls)),
})
