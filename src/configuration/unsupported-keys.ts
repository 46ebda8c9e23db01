/**
 * The keys that are not in keys.ts. A key of Apache ZooKeeper either has no effect here, or asks for a security feature
 * that is not supported. All other keys are unknown.
 *
 * Sources: the administrator's guides of ZooKeeper 3.8 and 3.9, the official container image, Helm charts and
 * Kubernetes operators.
 */
import leven from 'leven'
import { isEnsembleKey } from '../membership/ensemble-keys.js'
import type { Property } from '../text/properties.js'
import { parseWholeNumber } from '../text/whole-number.js'
import { plainKey, ROWS } from './keys.js'

/** Reasons and the keys that they apply to. A trailing `*` matches any suffix, but exact names take precedence. */
const REASONS: readonly (readonly [why: string, keys: string])[] = [
  ['this implementation does not use a JVM', 'jvm.* jmx.log4j.disable jmx.log4j.mbean metricsProvider.exportJvmInfo'],
  ['the network transport is not pluggable', 'netty.* clientCnxnSocket serverCnxnFactory'],
  [
    'this setting is not configurable',
    `learner.* commitProcessor.* bitHashCacheSize clientPortListenBacklog clientTcpKeepAlive cnxTimeout
    commitProcessor.maxCommitBatchSize commitProcessor.maxReadBatchSize commitProcessor.numWorkerThreads
    commitProcessor.shutdownTimeout electionPortBindRetry fastleader.maxNotificationInterval
    fastleader.minNotificationInterval flushDelay follower.nodelay follower.skipLearnerRequestToNextProcessor
    forward_learner_requests_to_commit_processor_disabled fsync.warningthresholdms intBufferStartingSizeBytes
    leader.ackLoggingFrequency leader.closeSocketAsync leader.maxConcurrentDiffSyncs leader.maxConcurrentSnapSyncs
    leader.nodelay leaderConnectDelayDuringRetryMs learner.asyncSending learner.closeSocketAsync maxBatchSize
    maxGetChildrenResponseCacheSize maxInProcessingDeadWatchers maxResponseCacheSize maxWriteQueuePollTime
    metricsProvider.maxQueueSize metricsProvider.numWorkerThreads metricsProvider.workerShutdownTimeoutMs
    multiAddress.reachabilityCheckEnabled multiAddress.reachabilityCheckTimeoutMs nio.directBufferBytes
    nio.numSelectorThreads nio.numWorkerThreads nio.sessionlessCnxnTimeout nio.shutdownTimeout
    observer.election.DelayMs observer.reconnectDelayMs quorum.cnxn.threads.size quorumCnxnTimeoutMs request.timeout
    request_throttler.shutdownTimeout serializeLastProcessedZxid.enabled
    tcpKeepAlive txnLogSizeLimitInKb warningRequestThresholdMs watcherCleanBatchSize watcherCleanIntervalInSeconds
    watcherCleanThreadsNum watcherCleanThreshold watchManagerName admin.httpVersion`,
  ],
  [
    'throttling is not implemented',
    `request_* connection_throttle_* connection_throttle_decrease_ratio connection_throttle_drop_decrease
    connection_throttle_drop_increase connection_throttle_fill_count connection_throttle_fill_time
    connection_throttle_freeze_time connection_throttle_global_session_weight
    connection_throttle_local_session_weight connection_throttle_renew_session_weight connection_throttle_tokens
    connection_throttle_weight_enabled largeRequestMaxBytes largeRequestThreshold throttled_op_wait_time`,
  ],
  [
    'this feature is not implemented',
    `pathStats.* controllerPort emulate353TTLNodes enableEagerACLCheck forceSnapshotSync messageTracker.BufferSize
    messageTracker.Enabled oraclePath`,
  ],
  ['backups are restored offline, with `zab restore`', 'admin.restore.enabled'],
  ['the audit logger is not pluggable', 'audit.impl.class'],
  ['closeSession transactions always list the deleted ephemeral nodes', 'closeSessionTxn.enabled'],
  ['Kerberos is not implemented, so there are no tickets to renew', 'jaasLoginRenew'],
  [
    'SASL between servers is not supported',
    'quorum.auth.kerberos.servicePrincipal quorum.auth.learner.saslLoginContext quorum.auth.server.saslLoginContext',
  ],
  ['initLimit applies instead', 'connectToLearnerMasterLimit leader.maxTimeToWaitForEpoch'],
  ['missing directories are always created', 'datadir.autocreate'],
  ['data tree digests are always enabled', 'digest.enabled'],
  ['this is a client setting', 'disableAutoWatchReset shuffleDnsResponse hostProvider.dnsSrvRefreshIntervalSeconds'],
  ['FIPS mode is controlled by the OpenSSL configuration', 'fips-mode'],
  [
    'the store type is detected from the file content',
    'ssl.keyStore.type ssl.trustStore.type ssl.quorum.keyStore.type ssl.quorum.trustStore.type',
  ],
  ['certificate verification never uses reverse DNS', 'ssl.allowReverseDnsLookup ssl.quorum.allowReverseDnsLookup'],
  ['observers always write a transaction log', 'observer.syncEnabled syncEnabled'],
  [
    'observers always connect to the leader; a nonzero port is an error if the ensemble has observers',
    'observerMasterPort observerMaster.sizeLimit',
  ],
]

/** The ZooKeeper keys that have no effect in this implementation, grouped by reason. */
export const WITHOUT_EFFECT = REASONS.map(([why, keys]) => ({ why, keys: keys.split(/\s+/) }))

export interface Objection {
  /** A refused key prevents startup. A key only causes a warning if ignoring it grants no extra access. */
  readonly result: 'warning' | 'refused'
  readonly reason: string
  readonly remedy: string
}

/** Defines a row of `SECURITY_KEYS`. `prefixes` is a whitespace-separated list of the key prefixes that it matches. */
const objection = (result: Objection['result'], prefixes: string, reason: string, remedy: string) => ({
  result,
  prefixes: prefixes.split(/\s+/),
  reason,
  remedy,
})

/**
 * Keys that request unsupported encryption or authentication. The server must never fall back to plaintext silently.
 *
 * A prefix matches at the start of the key or after any dot, ignoring case. Matching by prefix also catches related
 * keys from future ZooKeeper releases. The first matching row applies.
 */
const SECURITY_KEYS = [
  objection(
    'warning',
    'requireClientAuthScheme',
    'no ZooKeeper release reads this key, so clients can connect without authentication',
    'set enforce.auth.enabled=true and enforce.auth.schemes=sasl to require SASL, or remove the line',
  ),
  objection(
    'warning',
    'kerberos. krb5. kinit security.auth_to_local security.jgss. security.auth.useSubjectCredsOnly',
    'Kerberos is not supported, so Kerberos logins fail',
    'use DIGEST-MD5 or client certificates',
  ),
  objection(
    'warning',
    'allowSaslFailedClients letAnySaslUserDoX superPassword superUser. IPAuthenticationProvider.',
    'this server never grants the additional access that this key would allow',
    'check that no client depends on it',
  ),
  objection(
    'warning',
    'ensembleAuthName',
    'clients that send an ensemble name are rejected',
    'check that no client sends one',
  ),
  objection(
    'warning',
    'client.secure sasl.client sslProvider security.egd',
    'this key configures a client or the Java runtime',
    'remove the line',
  ),
  objection(
    'refused',
    `ssl tls secure portUnification keyStore trustStore requireClientAuth clientAuth forceHttps httpsPort
    needClientAuth`,
    'this TLS key is not supported, so connections would be less secure than configured',
    'remove or disable the key; docs/configuration.md lists the supported ssl keys',
  ),
  objection(
    'refused',
    'quorum.auth',
    'SASL between servers is not supported',
    'use mutual TLS (sslQuorum=true), then remove the line; docs/migrate.md has the steps',
  ),
  objection('refused', 'DigestAuthenticationProvider', 'the digest scheme is always enabled', 'remove the line'),
  objection(
    'refused',
    `auth enforce.auth sasl requireSasl allowSasl letAnySasl sessionRequire kerberos requireKerberos krb5 kinit jaas
    login security X509 ensembleAuth superUser superPassword IPAuthenticationProvider`,
    'this authentication setting is not supported, so the server would not enforce it',
    'restrict the ports to trusted hosts, then remove or disable the key',
  ),
]

const provider = (name: string): string => `org.apache.zookeeper.server.auth.${name}AuthenticationProvider`

/** Configuring this provider enables SASL, even if no users are defined. */
export const SASL_PROVIDER = provider('SASL')
const BUILT_IN_PROVIDERS = ['Digest', 'IP', 'X509', 'SASL'].map(provider)

/**
 * Apache ZooKeeper's other providers only add a scheme, so they are safe to ignore. A third-party provider is rejected,
 * because it may restrict a built-in scheme.
 */
const OTHER_PROVIDERS = ['Ensemble', 'Key'].map(provider)
const OTHER_PROVIDER: Objection = {
  result: 'warning',
  reason: 'this provider is not supported, so clients that use its scheme are rejected',
  remedy: 'check that no client uses it',
}

/** If a nonzero `observerMasterPort` were ignored, Apache's observers would keep connecting to a closed port. */
const OBSERVER_MASTER: Objection = {
  result: 'refused',
  reason: 'observer masters are not supported',
  remedy: 'remove the line on every server, so that observers connect to the leader; docs/migrate.md has the steps',
}

/** The values that disable a security feature. */
const OFF = ['', 'false', 'no', 'off', 'none', '0']
/** For these keys, other values than those in `OFF` describe this implementation's fixed behaviour. */
const BUILT_IN_VALUES = new Map([
  ['digestauthenticationprovider.enabled', ['', 'true']],
  ['ssl.authprovider', ['', 'false', 'x509']],
])

/** Returns the objection to a line that asks for an unsupported feature, or undefined if the line is harmless. */
export const objectionTo = ({ key, value }: Property): Objection | undefined => {
  if (plainKey(key) === 'observerMasterPort')
    return value === '' || parseWholeNumber(value) === 0 ? undefined : OBSERVER_MASTER
  if (OTHER_PROVIDERS.includes(value)) return OTHER_PROVIDER
  const name = plainKey(key).toLowerCase()
  if (name.startsWith('authprovider') && BUILT_IN_PROVIDERS.includes(value)) return undefined
  return (BUILT_IN_VALUES.get(name) ?? OFF).includes(value.toLowerCase()) ? undefined : securityRowOf(key)
}

const SUPPORTED = new Set(ROWS.map(({ name }) => name))
const REASON_OF = new Map(WITHOUT_EFFECT.flatMap(({ why, keys }) => keys.map((key) => [key, why] as const)))
const WILDCARDS = [...REASON_OF].flatMap(([key, why]) => (key.endsWith('*') ? [{ prefix: key.slice(0, -1), why }] : []))
/** A key without effect enables no protection, even if it has a security prefix, as `ssl.keyStore.type` does. */
const HARMLESS = new Set([...REASON_OF.keys()].map((key) => key.toLowerCase()))

/** The names of all known keys, supported keys first. */
export const KNOWN_KEYS: readonly string[] = [...SUPPORTED, ...REASON_OF.keys()].filter((key) => !key.endsWith('*'))

/** The maximum number of dot-separated segments to examine. No real key has more. */
const MAX_KEY_SEGMENTS = 8

/** Returns the first row of `SECURITY_KEYS` that matches the key. Supported and harmless keys match no row. */
const securityRowOf = (key: string): Objection | undefined => {
  const name = plainKey(key)
  return SUPPORTED.has(name) ? undefined : matchingRowOf(name)
}

const matchingRowOf = (key: string): Objection | undefined => {
  const name = key.toLowerCase()
  if (HARMLESS.has(name)) return undefined
  const dotted = `.${name.split('.', MAX_KEY_SEGMENTS).join('.')}`
  return SECURITY_KEYS.find(({ prefixes }) => prefixes.some((prefix) => dotted.includes(`.${prefix.toLowerCase()}`)))
}

/** Returns whether a key without the `zookeeper.` prefix asks for encryption or authentication, supported or not. */
export const isProtection = (key: string, value: string): boolean =>
  !OFF.includes(value.toLowerCase()) && (key === 'sessionSecrets' || matchingRowOf(key)?.result === 'refused')

/** Returns whether the key is in keys.ts or describes the ensemble. */
export const isSupportedKey = (key: string): boolean => SUPPORTED.has(plainKey(key)) || isEnsembleKey(key)

/** Returns the reason why a key has no effect. Returns undefined for a supported, security or unknown key. */
export const whyWithoutEffect = (key: string): string | undefined => {
  if (securityRowOf(key) !== undefined) return undefined
  const name = plainKey(key)
  return REASON_OF.get(name) ?? WILDCARDS.find(({ prefix }) => name.startsWith(prefix))?.why
}

/** Returns whether no table mentions the key. */
export const isUnknownKey = (key: string): boolean =>
  !isSupportedKey(key) && securityRowOf(key) === undefined && whyWithoutEffect(key) === undefined

/** Maximum Levenshtein distance of a suggestion. A transposition counts as two edits. */
const MAX_DISTANCE = 3
/** Maximum distance as a fraction of the key's length. Without this limit, short keys would match unrelated keys. */
const MAX_RELATIVE_DISTANCE = 0.34
/** The maximum length of a key to compare. No known key is longer. */
const MAX_KEY_LENGTH = 64

/** Returns the closest known key, ignoring case, or undefined if no key is close enough. */
export const nearestKey = (key: string): string | undefined => {
  const plain = plainKey(key)
  // Bound the cost of computing edit distances.
  if (plain.length > MAX_KEY_LENGTH) return undefined
  const lowerCase = plain.toLowerCase()
  let nearest: string | undefined
  let bestDistance = Math.min(MAX_DISTANCE, plain.length * MAX_RELATIVE_DISTANCE)
  for (const known of [...numberedLike(plain), ...KNOWN_KEYS]) {
    const distance = leven(lowerCase, known.toLowerCase())
    if (distance <= bestDistance && (nearest === undefined || distance < bestDistance)) {
      nearest = known
      bestDistance = distance
    }
  }
  return nearest
}

/** Returns the candidates `server.N`, `group.N` and `weight.N` if the key ends with a number N. */
const numberedLike = (key: string): readonly string[] => {
  const number = /[0-9]{1,9}$/.exec(key)?.[0]
  return number === undefined ? [] : ['server', 'group', 'weight'].map((name) => `${name}.${number}`)
}
