/** Translates the settings in zoo.cfg into the configuration of the server state machine. */
import { createHash, createHmac, randomBytes } from 'node:crypto'
import { defaultTiming } from '../../core/config.js'
import { rules } from '../../core/rules.js'
import type { ServerConfig } from '../../server/server.js'
import { serverLimits } from '../../server/limits.js'
import { encodeTransaction } from '../../wire/transaction.js'
import { ephemeralLimitBytes, maximumTransactionBytes } from '../../configuration/limits.js'
import { memoryLimits } from '../runtime/memory.js'
import type { StartConfiguration } from '../../configuration/start-configuration.js'
import { renderConfigurationText } from '../../service/configuration/text.js'
import { isReconfigurable } from './membership.js'

/**
 * Returns the configuration of the server state machine.
 * @param startedAtMs the wall-clock start time, which seeds the session ids of this process
 */
export const engineConfigOf = (configuration: StartConfiguration, startedAtMs: number): ServerConfig => ({
  core: coreConfigOf(configuration),
  tickTimeMs: configuration.tickTimeMs,
  minSessionTimeoutMs: configuration.minSessionTimeoutMs,
  maxSessionTimeoutMs: configuration.maxSessionTimeoutMs,
  globalOutstandingLimit: configuration.globalOutstandingLimit,
  snapCount: configuration.snapCount,
  sessionIdStartMs: BigInt(startedAtMs),
  service: serviceSettingsOf(configuration),
  reaping: configuration.reaping,
  localSessions: configuration.localSessions,
  readOnlyMode: configuration.readOnlyMode,
  skipAcl: configuration.skipAcl,
  isAudited: configuration.auditFile !== undefined,
  configurationText: configurationTextOf(configuration),
  encodeTransaction,
  limits: { ...serverLimits, ...memoryLimits },
  maximumTransactionBytes: maximumTransactionBytes(configuration.maxBufferBytes),
  ephemeralLimitBytes: ephemeralLimitBytes(configuration.maxBufferBytes, configuration.ephemeralLimitBytes),
})

/** Returns the configuration of the replication protocol. */
const coreConfigOf = (configuration: StartConfiguration): ServerConfig['core'] => {
  const { self, ensemble, tickTimeMs, initLimit, syncLimit, leaderSyncLimit, commitLogCount } = configuration
  const snapshotSizeFactor = shareOf(configuration)
  return {
    self,
    ensemble,
    timing: { ...defaultTiming, tickTimeMs, initLimit, syncLimit, leaderSyncLimit },
    reconfiguration: isReconfigurable(configuration) ? 'Enabled' : 'Disabled',
    limits: { committedWindow: commitLogCount, learnerInbox: memoryLimits.learnerInbox, snapshotSizeFactor },
    rules,
  }
}

/** Returns the settings for node types, quotas and authentication. A disabled authentication scheme is undefined. */
const serviceSettingsOf = (configuration: StartConfiguration): ServerConfig['service'] => {
  const { clientTls, digestAlgorithm, saslUsers, superSubject, superUser } = configuration
  return {
    hasExtendedTypes: configuration.extendedTypes,
    enforcesQuotas: configuration.enforceQuota,
    digest: (bytes) => createHash(digestAlgorithm).update(bytes).digest(),
    superDigest: configuration.superDigest,
    requiredSchemes: configuration.requiredSchemes,
    x509: clientTls && { superUser: superSubject },
    sasl: saslUsers && { users: saslUsers, superUser, nonceOf: makeNonces() },
  }
}

/** Derives a stable nonce per connection. Connection numbers are never reused, and each process has its own key. */
const makeNonces = (): ((connection: number) => string) => {
  const key = randomBytes(32)
  return (connection) => createHmac('sha256', key).update(String(connection)).digest('base64')
}

/** The configuration text of an ensemble; a standalone server has none. */
const configurationTextOf = ({ standalone, ensemble }: StartConfiguration): string =>
  standalone ? '' : renderConfigurationText(ensemble)

/**
 * ZooKeeper treats a `snapshotSizeFactor` of 0 as unlimited. This implementation uses 1 instead, because a DIFF larger
 * than a snapshot has no benefit.
 */
const shareOf = ({ snapshotSizeFactor }: StartConfiguration): number =>
  snapshotSizeFactor === 0 ? 1 : snapshotSizeFactor
