/**
 * The table of supported zoo.cfg keys, except server.N, group.N and weight.N. Each row has the form
 *
 *     setting: key(name, syntax, default, { description })
 *
 * To add a key, add a row. The parser, the `Settings` type, spelling suggestions, the effective configuration, the
 * variables of the container image and docs/configuration.md all derive from this table.
 *
 * The table is a function of `key`, so the compiler infers the type of each setting. The parser passes a `key` that
 * decodes a value, and `ROWS` passes one that collects the rows.
 *
 * The functions whose names end in `Keys` each define the rows of one topic, and return their values.
 */
import { cipherSuites } from './cipher-suites.js'
import type { TlsSettings, TlsVersion } from './tls-settings.js'
import { LARGEST_MAX_BUFFER_BYTES } from './limits.js'
import type { Range, Syntax } from './codecs.js'
import {
  anyText,
  booleanProperty,
  changedOnlyBy,
  choice,
  compression,
  decimal,
  digestCredential,
  ensembleId,
  fraction,
  host,
  integerProperty,
  interval,
  list,
  MAX_INT,
  password,
  secretList,
  subsetOf,
  trueOrFalse,
  urlPath,
} from './codecs.js'

interface Details {
  /** The text for docs/configuration.md. */
  readonly description: string
  /** The variable that sets this key in the container image, and the default of ZooKeeper's official image. */
  readonly image?: readonly [variable: string, byDefault: string]
  /** Present if all servers should agree on the value. Their reports show it, or only a fingerprint of it. */
  readonly sharing?: 'value' | 'fingerprint'
}

/** Returns the value of one key. An empty value counts as unset. */
export type Key = <A, Default extends A | undefined>(
  name: string,
  syntax: Syntax<A>,
  byDefault: Default,
  details: Details,
) => A | Default

/**
 * Marks a key on which all servers should agree, because clients would otherwise notice which one leads or serves them.
 * `zab status` compares those. The other keys name a server's own files and ports, tune it, or are secret.
 */
const shared =
  (key: Key, sharing: NonNullable<Details['sharing']> = 'value'): Key =>
  (name, syntax, byDefault, details) =>
    key(name, syntax, byDefault, { ...details, sharing })

export const DYNAMIC_FILE_KEY = 'dynamicConfigFile'
export const PLAINTEXT_KEY = 'plaintextBeyondLoopback'
/** The image's variable for that key. It is no row's `image`, because it must also apply to an existing zoo.cfg. */
export const PLAINTEXT_VARIABLE = 'ZOO_PLAINTEXT_BEYOND_LOOPBACK'
/** The provider that enables `/metrics`. ZooKeeper's default provider only collects metrics for `mntr`. */
export const PROMETHEUS = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider'
export const TLS_VERSIONS: readonly TlsVersion[] = ['TLSv1.2', 'TLSv1.3']

/** The default maximum session timeout is 20 ticks, and it must fit in a 32-bit integer. */
const MAX_TICK_MS = Math.floor(MAX_INT / 20)
const PORTS = { min: 0, max: 65_535 }
const CONNECTIONS = { min: 0, why: '0 means unlimited' }
const TIMEOUTS = { min: 1, why: 'the timeout must be positive' }
const FRAME_SIZES = {
  min: 1,
  max: LARGEST_MAX_BUFFER_BYTES,
  below: 1_048_575,
  why: 'the value is outside the supported range of frame sizes',
}
const LOG_INCREMENTS = { min: 0, max: 1 << 20, why: 'the increment must be between zero and 1 GiB' }

/** Maps Java's names of hash algorithms to one name per algorithm. */
const DIGEST_ALGORITHMS = {
  sha1: 'sha1',
  'sha-1': 'sha1',
  'sha-224': 'sha224',
  'sha-256': 'sha256',
  'sha-384': 'sha384',
  'sha-512': 'sha512',
  sha: 'sha1',
  sha224: 'sha224',
  sha256: 'sha256',
  sha384: 'sha384',
  sha512: 'sha512',
  'sha3-224': 'sha3-224',
  'sha3-256': 'sha3-256',
  'sha3-384': 'sha3-384',
  'sha3-512': 'sha3-512',
} as const

/** Defines the keys for the server's id, the directories, the client port and the timeouts between servers. */
const basicKeys = (key: Key) => ({
  serverId: key('serverId', decimal({ min: 0, example: 1 }), undefined, {
    description: "This server's id. Defaults to the id in `myid`. Not in Apache ZooKeeper.",
    image: ['ZOO_MY_ID', ''],
  }),
  ensembleId: key('ensembleId', ensembleId, undefined, {
    description:
      'A name that all servers of this ensemble share, besides the id that they draw themselves. A server refuses ' +
      'data and peers with another name, even if their history is a copy of its own. Not in Apache ZooKeeper.',
    image: ['ZOO_ENSEMBLE_ID', ''],
  }),
  dataDir: key('dataDir', anyText, '', {
    description: 'Directory for snapshots, epoch files and `myid`. Required.',
    image: ['ZOO_DATA_DIR', '/data'],
  }),
  dataLogDir: key('dataLogDir', anyText, undefined, {
    description: 'Directory for transaction logs. Defaults to `dataDir`.',
    image: ['ZOO_DATA_LOG_DIR', '/datalog'],
  }),
  clientAddress: {
    port: key('clientPort', decimal({ ...PORTS, example: 2181 }), 0, {
      description: 'Port for client connections. With 0, the port comes from the server line, if it has one.',
    }),
    host: key('clientPortAddress', host('::1'), undefined, {
      description: 'Listen address for `clientPort`. Defaults to all addresses.',
    }),
  },
  tickTimeMs: shared(key)('tickTime', decimal({ min: 1, max: MAX_TICK_MS }), 3000, {
    description: 'Length of a tick in milliseconds.',
    image: ['ZOO_TICK_TIME', '2000'],
  }),
  initLimit: shared(key)('initLimit', decimal({ min: 1 }), 10, {
    description: 'Timeout in ticks for followers to connect and synchronize with the leader. Required in an ensemble.',
    image: ['ZOO_INIT_LIMIT', '5'],
  }),
  syncLimit: shared(key)('syncLimit', decimal({ min: 1 }), 5, {
    description: 'Timeout in ticks after which a silent leader or follower is disconnected. Required in an ensemble.',
    image: ['ZOO_SYNC_LIMIT', '2'],
  }),
  leaderSyncLimit: shared(key)('leaderSyncLimit', decimal({ min: 0 }), 0, {
    description: 'Replaces `syncLimit` at the leader, if it is larger. Not in Apache ZooKeeper.',
  }),
})

/** Defines the keys for snapshots, transaction logs and purging. */
const storageKeys = (key: Key) => ({
  snapCount: key(
    'snapCount',
    integerProperty({ min: 2, why: 'snapshots must be at least 2 transactions apart' }),
    100_000,
    {
      description: 'Transactions between snapshots.',
    },
  ),
  // ZooKeeper's default of 4 GiB would keep up to 16 GiB of logs after a purge, which exceeds the chart's volume.
  snapSizeLimitKiB: key('snapSizeLimitInKb', integerProperty({ min: -1, why: '-1 and 0 disable the limit' }), 524_288, {
    description: 'KiB of transactions between snapshots, or 0 for no limit. Apache ZooKeeper defaults to 4 GiB.',
  }),
  commitLogCount: key(
    'commitLogCount',
    integerProperty({ min: 1, below: 500, why: 'the count must be positive' }),
    500,
    {
      description: 'Committed transactions kept in memory to synchronize learners.',
    },
  ),
  snapshotSizeFactor: key('snapshotSizeFactor', fraction, 0.33, {
    description:
      'Largest on-disk log to send instead of a snapshot, as a fraction of its size. 0 means 1, and -1 means none.',
  }),
  // ZooKeeper's default of 65,536 KiB has no benefit here, because extending the file reserves no disk blocks. A large
  // value also slows down startup, which reads the unused tail of the file.
  preAllocSizeKiB: key('preAllocSize', integerProperty(LOG_INCREMENTS), 4096, {
    description: 'Increment by which a transaction log file grows, in KiB.',
  }),
  forceSync: shared(key)('forceSync', changedOnlyBy('no'), true, {
    description: 'Fsync writes before acknowledging them. With `no`, a power failure may lose acknowledged writes.',
  }),
  autopurge: {
    snapRetainCount: key(
      'autopurge.snapRetainCount',
      decimal({ min: 3, why: 'at least 3 snapshots are always retained' }),
      3,
      {
        description: 'Snapshots that a purge retains.',
        image: ['ZOO_AUTOPURGE_SNAPRETAINCOUNT', '3'],
      },
    ),
    purgeIntervalMs: key('autopurge.purgeInterval', interval, 0, {
      description:
        'Time between purges of old snapshots and logs, in hours or with a unit, such as `30m`. 0 disables purging.',
      image: ['ZOO_AUTOPURGE_PURGEINTERVAL', '0'],
    }),
  },
  autocreateDatabase: key('db.autocreate', booleanProperty, true, {
    description:
      'Let a server with an empty data directory vote once all voters respond. With `false`, it gets its ' +
      'data from a leader, unless you declare the ensemble new. ' +
      'With an `ensembleId` from a restore, it always needs a leader.',
  }),
  trustsEmptySnapshot: key('snapshot.trust.empty', booleanProperty, false, {
    description:
      'Accept a transaction log without a snapshot, as written by ZooKeeper before 3.5. Remove this key after the ' +
      'first start.',
  }),
  snapshotCompression: key('snapshot.compression.method', compression, 'none', {
    description: 'Compression for new snapshots: `gz`, `snappy`, or empty for none.',
  }),
})

/** Defines the keys for client sessions and their limits. */
const clientKeys = (key: Key) => ({
  minSessionTimeoutMs: shared(key)('minSessionTimeout', decimal({ min: -1, why: '-1 means two ticks' }), -1, {
    description: 'Minimum session timeout in milliseconds. -1 means two ticks.',
  }),
  maxSessionTimeoutMs: shared(key)('maxSessionTimeout', decimal({ min: -1, why: '-1 means twenty ticks' }), -1, {
    description: 'Maximum session timeout in milliseconds. -1 means twenty ticks.',
  }),
  maxClientCnxns: shared(key)('maxClientCnxns', decimal(CONNECTIONS), 60, {
    description: 'Maximum connections per client address. 0 means unlimited.',
    image: ['ZOO_MAX_CLIENT_CNXNS', '60'],
  }),
  maxCnxns: key('maxCnxns', integerProperty(CONNECTIONS), 0, {
    description: 'Maximum client connections in total. 0 means unlimited.',
  }),
  globalOutstandingLimit: key(
    'globalOutstandingLimit',
    integerProperty({ min: 1, why: 'the limit must allow at least one request' }),
    1000,
    {
      description: 'Number of outstanding requests at which the server stops reading from clients.',
    },
  ),
  maxBufferBytes: shared(key)('jute.maxbuffer', integerProperty(FRAME_SIZES), 1_048_575, {
    description: 'Maximum size of a client request in bytes.',
  }),
  localSessions: {
    isEnabled: shared(key)('localSessionsEnabled', trueOrFalse, false, {
      description: 'Create new sessions on the local server only, without replicating them.',
    }),
    isUpgraded: shared(key)('localSessionsUpgradingEnabled', trueOrFalse, false, {
      description: 'Make a local session global when it creates an ephemeral node, instead of failing.',
    }),
  },
  readOnlyMode: shared(key)('readonlymode.enabled', booleanProperty, false, {
    description: 'While there is no quorum, serve clients that allow read-only mode.',
  }),
})

/** Defines the keys for ephemeral, container and TTL nodes, and for quotas. */
const nodeKeys = (key: Key) => ({
  ephemeralLimitBytes: key(
    'ephemeralNodes.total.byte.limit',
    integerProperty({ min: -1, why: '-1 selects the automatic limit' }),
    -1,
    {
      description:
        'Maximum total size, in bytes, of the paths of one session’s ephemeral nodes. With -1, the paths must fit in ' +
        'one closeSession transaction.',
    },
  ),
  reaping: {
    checkIntervalMs: key(
      'znode.container.checkIntervalMs',
      integerProperty({ min: 1, why: 'the interval must be positive' }),
      60_000,
      {
        description: 'Milliseconds between scans for empty containers and expired TTL nodes.',
      },
    ),
    maximumPerMinute: key(
      'znode.container.maxPerMinute',
      integerProperty({ min: 1, why: 'the rate must be positive' }),
      10_000,
      {
        description: 'Maximum number of container and TTL nodes deleted per minute.',
      },
    ),
    maximumNeverUsedMs: key(
      'znode.container.maxNeverUsedIntervalMs',
      integerProperty({ min: 0, why: '0 means never' }),
      0,
      {
        description: 'Milliseconds before a container that never had a child is deleted. 0 means never.',
      },
    ),
  },
  enforceQuota: key('enforceQuota', booleanProperty, false, {
    description: 'Enforce hard quotas and log violations of soft quotas.',
  }),
  extendedTypes: key('extendedTypesEnabled', booleanProperty, false, {
    description: 'Allow clients to create TTL nodes.',
  }),
})

/** Defines the keys for the membership and for how servers find and accept each other. */
const ensembleKeys = (key: Key) => ({
  // Only the parser uses these values.
  membership: {
    standaloneEnabled: key('standaloneEnabled', trueOrFalse, true, {
      description: 'Run without quorum and election ports if there is only one participant.',
      image: ['ZOO_STANDALONE_ENABLED', 'true'],
    }),
    dynamicFile: key(DYNAMIC_FILE_KEY, anyText, undefined, {
      description: 'Separate file that contains the server lines, groups and weights.',
    }),
    multiAddress: shared(key)('multiAddress.enabled', trueOrFalse, false, {
      description: 'Allow several addresses per server line.',
    }),
    electionAlg: key('electionAlg', decimal({ min: 3, max: 3 }), 3, {
      description: 'Election algorithm. Only 3 (Fast Leader Election) is supported.',
    }),
    peerType: key('peerType', choice({ participant: 'participant', observer: 'observer' }), 'participant', {
      description: 'Validated but not used. The server line determines the role.',
    }),
  },
  reconfigEnabled: shared(key)('reconfigEnabled', trueOrFalse, false, {
    description: 'Allow membership changes at run time.',
  }),
  quorumListenOnAllIPs: key('quorumListenOnAllIPs', trueOrFalse, undefined, {
    description:
      'Bind the quorum and election ports to all addresses, for example behind NAT. If unset, the server does so ' +
      'only [if its name resolves to loopback](operate.md#if-the-name-resolves-to-loopback).',
  }),
  leaderServes: shared(key)('leaderServes', changedOnlyBy('no'), true, {
    description: 'Accept clients while this server is the leader.',
  }),
})

/** Defines the keys for authentication and ACLs. */
const accessKeys = (key: Key) => ({
  skipAcl: shared(key)('skipACL', changedOnlyBy('yes'), false, {
    description: 'Disable ACL checks.',
  }),
  digestAlgorithm: shared(key)('DigestAuthenticationProvider.digestAlg', choice(DIGEST_ALGORITHMS), 'sha1', {
    description: 'Hash algorithm for the `digest` authentication scheme.',
  }),
  superDigest: key('DigestAuthenticationProvider.superDigest', digestCredential, undefined, {
    description:
      'Superuser credentials as `name:digest`, where the digest is the base64-encoded hash of `name:password`.',
  }),
  sessionSecrets: key('sessionSecrets', secretList, undefined, {
    description:
      'Comma-separated secrets that keep clients from taking over other sessions. The first issues session ' +
      'passwords, and all are accepted. The default is `automatic`, a secret that the ensemble draws. Not in Apache ZooKeeper.',
    image: ['ZOO_SESSION_SECRETS', ''],
  }),
  superUser: shared(key, 'fingerprint')('superUser', anyText, undefined, {
    description: 'SASL user that has superuser rights when connected to the leader.',
  }),
  superSubject: shared(key, 'fingerprint')('X509AuthenticationProvider.superUser', anyText, undefined, {
    description:
      'Certificate subject, such as `CN=admin,O=example`, that has superuser rights when connected to the leader.',
  }),
  saslFiles: {
    jaas: key('java.security.auth.login.config', anyText, undefined, {
      description: 'JAAS file that lists the users for SASL DIGEST-MD5.',
    }),
    section: key('sasl.serverconfig', anyText, undefined, {
      description: 'Section of the JAAS file that lists the users. Defaults to `Server`.',
    }),
    lines: key('saslUsersFile', anyText, undefined, {
      description:
        'File with one `user:password` line per SASL user, as an alternative to a JAAS file. Not in Apache ZooKeeper.',
    }),
  },
  enforceAuth: {
    isEnabled: shared(key)('enforce.auth.enabled', booleanProperty, false, {
      description: 'Disconnect clients that have not authenticated with one of `enforce.auth.schemes`.',
    }),
    schemes: shared(key)('enforce.auth.schemes', list, [], {
      description: 'Schemes that satisfy `enforce.auth.enabled`: any of `digest`, `ip`, `sasl` and `x509`.',
    }),
    requiresSasl: shared(key)('sessionRequireClientSASLAuth', booleanProperty, false, {
      description: 'Disconnect clients that have not authenticated with SASL.',
    }),
  },
})

/** Defines the keys that select plaintext or TLS for each port. */
const transportKeys = (key: Key) => ({
  plaintextBeyondLoopback: key(
    PLAINTEXT_KEY,
    choice({ yes: 'yes', clients: 'clients', metrics: 'metrics', no: 'no' }),
    'clients',
    {
      description:
        'The ports that may use plaintext on non-loopback addresses: all (`yes`), all but the ' +
        '[quorum and election ports](#open-peer-ports) (`clients`), only the metrics port (`metrics`), or none (`no`). ' +
        'Any other such port prevents startup. Not in Apache ZooKeeper.',
    },
  ),
  secureClientAddress: {
    port: key('secureClientPort', decimal({ ...PORTS, example: 2281 }), 0, {
      description: 'Port for TLS client connections. 0 disables the port.',
    }),
    host: key('secureClientPortAddress', host('::1'), undefined, {
      description: 'Listen address for `secureClientPort`. Defaults to all addresses.',
    }),
  },
  clientsMaySpeakTls: key('client.portUnification', booleanProperty, false, {
    description: 'Accept both plaintext and TLS on `clientPort`.',
  }),
  serversSpeakTls: shared(key)('sslQuorum', trueOrFalse, false, {
    description: 'Use TLS between servers.',
  }),
  serversMaySpeakEither: shared(key)('portUnification', trueOrFalse, false, {
    description: 'Accept both plaintext and TLS from other servers.',
  }),
  clientTls: {
    isReloaded: key('client.certReload', booleanProperty, false, {
      description: 'Reload the `ssl.*` files when they change.',
    }),
    ...tlsKeys(key, 'ssl.'),
  },
  quorumTls: {
    isReloaded: key('sslQuorumReloadCertFiles', trueOrFalse, false, {
      description: 'Reload the `ssl.quorum.*` files when they change.',
    }),
    ...tlsKeys(key, 'ssl.quorum.'),
  },
})

/** `ssl.*` applies to client connections, and `ssl.quorum.*` to connections between servers. */
const tlsKeys = (key: Key, prefix: TlsSettings['prefix']) => ({
  prefix,
  keyStore: storeKeys(key, `${prefix}keyStore`, 'the certificate and its private key'),
  trustStore: storeKeys(key, `${prefix}trustStore`, 'the trusted CA certificates'),
  protocol: key(`${prefix}protocol`, choice({ tls: 'any', 'tlsv1.2': 'TLSv1.2', 'tlsv1.3': 'TLSv1.3' }), 'any', {
    description: 'TLS version to use. `TLS` allows both 1.2 and 1.3.',
  }),
  protocols: key(`${prefix}enabledProtocols`, subsetOf(TLS_VERSIONS), [], {
    description: 'List of allowed TLS versions. Overrides `ssl.protocol`.',
  }),
  cipherSuites: key(`${prefix}ciphersuites`, subsetOf(cipherSuites), [], {
    description: 'IANA names of the allowed cipher suites, in order of preference.',
  }),
  clientAuth: shared(key)(`${prefix}clientAuth`, choice({ none: 'none', want: 'want', need: 'need' }), 'need', {
    description: 'Whether a client certificate is required (`need`), optional (`want`) or not requested (`none`).',
  }),
  verifiesHost: shared(key)(`${prefix}hostnameVerification`, booleanProperty, true, {
    description: 'Require the certificate of a server to have its host in subjectAltName.',
  }),
  verifiesClientHost: shared(key)(`${prefix}clientHostnameVerification`, booleanProperty, prefix === 'ssl.quorum.', {
    description:
      'Require the certificate of a client to have its source IP address. For `ssl.quorum.*`, see [TLS details](#tls-details).',
  }),
  usesRevocationLists: shared(key)(`${prefix}crl`, booleanProperty, false, {
    description: 'Reject revoked certificates. The trust store must be a PEM file with a revocation list for each CA.',
  }),
  handshakeTimeoutMs: key(`${prefix}handshakeDetectionTimeoutMillis`, integerProperty(TIMEOUTS), 5000, {
    description: 'TLS handshake timeout in milliseconds.',
  }),
})

/** Defines the three keys of a key store or trust store. `store` is their prefix, and `content` describes the file. */
const storeKeys = (key: Key, store: string, content: string) => ({
  path: key(`${store}.location`, anyText, undefined, { description: `PEM or PKCS#12 file that contains ${content}.` }),
  password: key(`${store}.password`, password, undefined, { description: 'Password of the store.' }),
  passwordPath: key(`${store}.passwordPath`, anyText, undefined, {
    description: 'File that contains the password of the store.',
  }),
})

/** Defines the `admin.*` keys of the HTTP admin server. */
const adminServerKeys = (key: Key) => ({
  isEnabled: key('admin.enableServer', booleanProperty, true, {
    description: 'Serve admin commands, health probes and the status page over HTTP.',
    image: ['ZOO_ADMINSERVER_ENABLED', 'true'],
  }),
  address: {
    port: key('admin.serverPort', integerProperty({ ...PORTS, why: 'the port is out of range' }), 8080, {
      description: 'Port of the admin server. 0 selects a free port.',
    }),
    host: key('admin.serverAddress', host('0.0.0.0'), undefined, {
      description: 'Listen address of the admin server. Defaults to 127.0.0.1, unlike in Apache ZooKeeper.',
    }),
  },
  commandUrl: key('admin.commandURL', urlPath, '/commands', {
    description: 'Base path of the admin commands.',
  }),
  idleTimeoutMs: key('admin.idleTimeout', integerProperty(TIMEOUTS), 30_000, {
    description: 'Idle timeout for admin server connections, in milliseconds.',
  }),
  https: {
    isRequired: key('admin.forceHttps', booleanProperty, false, {
      description: 'Require HTTPS on the admin server, with the `ssl.quorum.*` certificates.',
    }),
    isAllowed: key('admin.portUnification', booleanProperty, false, {
      description: 'Accept both HTTP and HTTPS on the admin port.',
    }),
    needsClientAuth: key('admin.needClientAuth', booleanProperty, false, {
      description: 'Require a trusted client certificate for HTTPS requests to the admin server.',
    }),
  },
  snapshotEnabled: key('admin.snapshot.enabled', booleanProperty, true, {
    description: 'Enable the `snapshot` command, which lets an authorized user download all data.',
  }),
  intervalMs: key(
    'admin.rateLimiterIntervalInMS',
    integerProperty({ min: 0, why: '0 disables the rate limit' }),
    300_000,
    {
      description: 'Minimum time between `snapshot` commands, in milliseconds.',
    },
  ),
})

/** Defines the keys for the admin server, four-letter words, the audit log and metrics. */
const monitoringKeys = (key: Key) => ({
  adminServer: adminServerKeys(key),
  fourLetterWords: key('4lw.commands.whitelist', list, ['srvr'], {
    description:
      'Comma-separated list of enabled four-letter words, or `*` for all. `srvr` and `zabs` are always enabled.',
    image: ['ZOO_4LW_COMMANDS_WHITELIST', ''],
  }),
  audit: {
    isEnabled: shared(key)('audit.enable', booleanProperty, false, {
      description: 'Write an audit log in ZooKeeper’s format.',
    }),
    file: key('audit.file', anyText, undefined, {
      description: 'Path of the audit log. Defaults to `audit.log` in `dataDir`. Not in Apache ZooKeeper.',
    }),
  },
  metrics: {
    provider: key('metricsProvider.className', anyText, undefined, {
      description:
        'Set to `org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider` to serve metrics at `/metrics`.',
    }),
    host: key('metricsProvider.httpHost', host('127.0.0.1'), '0.0.0.0', {
      description: 'Listen address for metrics.',
    }),
    port: key('metricsProvider.httpPort', decimal(PORTS), 7000, {
      description: 'Port for metrics. 0 selects a free port.',
    }),
  },
})

/** Calls `key` once per row, and returns the values by setting. */
export const readKeys = (key: Key) => ({
  ...basicKeys(key),
  ...storageKeys(key),
  ...clientKeys(key),
  ...nodeKeys(shared(key)),
  ...ensembleKeys(key),
  ...accessKeys(key),
  ...transportKeys(key),
  ...monitoringKeys(key),
})

/** The value of every key. `settingsOf` combines the values that depend on each other. */
export type Values = ReturnType<typeof readKeys>

export interface Row extends Details {
  readonly name: string
  /** The default as zoo.cfg text, or the empty string if the key has none. */
  readonly byDefault: string
  readonly range: Range | undefined
}

const rows: Row[] = []

/** The values of an empty zoo.cfg. */
export const DEFAULTS: Values = readKeys((name, { codec, range }, byDefault, details) => {
  rows.push({ name, byDefault: byDefault === undefined ? '' : codec.encode(byDefault), range, ...details })
  return byDefault
})

/** The rows of the table, in order. */
export const ROWS: readonly Row[] = rows

/** Strips the optional `zookeeper.` prefix, which ZooKeeper's system properties have on the command line. */
export const plainKey = (key: string): string => key.replace(/^zookeeper\./, '')

/** Returns whether a key's value must be redacted. */
export const isSecretKey = (key: string): boolean => /passw|secret|superDigest/i.test(key)
