/**
 * Refuses a container that was written for Confluent's or Bitnami's image. Performs no I/O.
 *
 * This image reads none of their variables and volumes. Most are harmless, so the table lists only those whose loss
 * would split the ensemble, lose the data or weaken the security. A row does not apply if the server has the equivalent.
 */
import { isEnsembleKey } from '../membership/ensemble-keys.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import { isWildcardHost } from '../addresses/host-port.js'
import { myIdOf, settingsInEffect } from './image-variables.js'
import { javaOptionsOf, type Variables } from './java-options.js'
import { DYNAMIC_FILE_KEY, plainKey } from './keys.js'
import { unusedVolumesOf, type Volumes } from './other-volumes.js'
import { isProtection } from './unsupported-keys.js'

/** A container before the image writes any file. */
export interface Container extends Volumes {
  readonly variables: Variables
  /** The text of myid, if that file exists. */
  readonly myId: string | undefined
}

/** A container, and the value of each key with which its server would start. */
interface Server extends Container {
  readonly settings: ReadonlyMap<string, string>
}

/** Each harm, and its consequence. */
const HARMS = {
  ensemble: 'the servers would not form the intended ensemble',
  data: 'the server would not read and keep all of its data there',
  security: 'the server would be less secure than configured',
} as const

interface Row {
  /** A variable, or the absolute path of a volume. */
  readonly name: string
  readonly harm: keyof typeof HARMS
  /** What to do in this image instead. */
  readonly equivalent: string
  /** Whether the value asks for something that the server lacks. The value of a volume is its path. */
  readonly isLost: (value: string, server: Server) => boolean
}

/** Returns an error for each variable and volume that the server must not ignore. No error quotes a value. */
export const otherImageErrors = (container: Container): readonly ConfigurationError[] => {
  const server = { ...container, settings: settingsInEffect(container.variables, container.zooCfg) }
  const rows = [...CONFLUENT, ...BITNAMI, ...bitnamiKeysIn(container.variables)].filter(({ name, isLost }) => {
    const value = valueIn(container, name)
    return value !== '' && isLost(value, server)
  })
  const volumes = unusedVolumesOf(container, container.variables, server.settings)
  return [...rows.map(errorOf), ...volumes.map((volume) => errorOf({ ...volume, harm: 'data' }))]
}

const errorOf = ({ name, harm, equivalent }: Omit<Row, 'isLost'>): ConfigurationError => {
  const reason = `this is written for Confluent's or Bitnami's image and has no effect here, so ${HARMS[harm]}`
  const remedy = `${equivalent}. See docs/migrate.md#files-for-other-images`
  return { kind: 'Unsupported', file: name, line: 0, key: harm, reason, remedy }
}

/** Kubernetes injects `NAME_PORT=tcp://…` for each service, which can collide with a variable in the table. */
const valueIn = ({ mounts, variables }: Container, name: string): string => {
  const value = mounts.includes(name) ? name : (variables[name] ?? '').trim()
  return value.startsWith('tcp://') ? '' : value
}

const keysOf = ({ settings }: Server, prefix: string): readonly string[] =>
  [...settings.keys()].filter((key) => key.startsWith(prefix))

const hasPeers = (server: Server): boolean =>
  keysOf(server, 'server.').length > 1 || server.settings.has(DYNAMIC_FILE_KEY)

const isEnabled = ({ settings }: Server, key: string): boolean => isProtection(key, settings.get(key) ?? '')

/** A server line that names the TLS port only advertises it. */
const hasPlaintextPort = (server: Server): boolean => {
  const { settings } = server
  const inLines = keysOf(server, 'server.').flatMap(
    (key) => settings.get(key)?.split(';')[1]?.split(':').at(-1)?.trim() || [],
  )
  return (
    Number(settings.get('clientPort') ?? 0) !== 0 || inLines.some((port) => port !== settings.get('secureClientPort'))
  )
}

/** Counts each `host:port:port`, whatever separates them. An IPv6 host or a server's further address does not count. */
const serverCountOf = (list: string): number =>
  list.replaceAll(/\|[^\s,;]*|\[[^[\]]*\]/g, '').match(/:\d+:\d+/g)?.length ?? 0

const serverList = (name: string, isEnsemble: (value: string) => boolean): Row => ({
  name,
  harm: 'ensemble',
  equivalent: 'set ZOO_MY_ID, and ZOO_SERVERS="server.1=a:2888:3888;2181 server.2=b:2888:3888;2181 …"',
  isLost: (value, server) => isEnsemble(value) && !hasPeers(server),
})

const serverId = (name: string): Row => ({
  name,
  harm: 'ensemble',
  equivalent: 'set ZOO_MY_ID, or serverId if zoo.cfg already exists',
  // The server itself compares `serverId` with myid.
  isLost: (value, server) =>
    hasPeers(server) && !server.settings.has('serverId') && value !== (server.myId?.trim() ?? myIdOf(server.variables)),
})

/** The lines of hierarchical quorums. */
const quorumLines = (name: string, prefix: string): Row => ({
  name,
  harm: 'ensemble',
  equivalent: `add ${prefix}N lines to ZOO_CFG_EXTRA`,
  isLost: (_, server) => keysOf(server, 'server.').length > 1 && keysOf(server, prefix).length === 0,
})

/** A variable that enables `key`. It has an effect only together with the key `within`, if there is one. */
const protection = (name: string, key: string, within?: string): Row => ({
  name,
  harm: 'security',
  equivalent: `set ${key} in ZOO_CFG_EXTRA`,
  isLost: (value, server) =>
    isProtection(key, value) && !isEnabled(server, key) && (within === undefined || isEnabled(server, within)),
})

/** The variables that narrow the default TLS settings of the port that `within` enables. */
const tlsRestrictions = (name: string, prefix: string, within: string): readonly Row[] => [
  protection(`${name}ENABLED_PROTOCOLS`, `${prefix}enabledProtocols`, within),
  protection(`${name}CIPHER_SUITES`, `${prefix}ciphersuites`, within),
  protection(`${name}CRL`, `${prefix}crl`, within),
  // The misspelling is Confluent's.
  protection(`${name}OCPS`, `${prefix}ocsp`, within),
]

const javaOptions = (name: string): Row => ({
  name,
  harm: 'security',
  equivalent: 'move its -D options to JVMFLAGS',
  // The list form of a compose file keeps quotation marks in the value.
  isLost: (options, server) =>
    javaOptionsOf({ JVMFLAGS: options.replaceAll(/["']/g, '') }, []).settings.some(
      ({ key, value }) => isProtection(plainKey(key), value) && !isEnabled(server, plainKey(key)),
    ),
})

const configurationVolume = (name: string): Row => ({
  name,
  harm: 'ensemble',
  equivalent: 'mount zoo.cfg at /conf/zoo.cfg',
  isLost: (_, { zooCfg }) => zooCfg === undefined,
})

const CONFLUENT: readonly Row[] = [
  serverList('ZOOKEEPER_SERVERS', (value) => serverCountOf(value) > 1),
  serverId('ZOOKEEPER_SERVER_ID'),
  quorumLines('ZOOKEEPER_GROUPS', 'group.'),
  quorumLines('ZOOKEEPER_WEIGHTS', 'weight.'),
  protection('ZOOKEEPER_SECURE_CLIENT_PORT', 'secureClientPort'),
  // Confluent's image opens a plaintext port only for ZOOKEEPER_CLIENT_PORT.
  {
    name: 'ZOOKEEPER_SECURE_CLIENT_PORT',
    harm: 'security',
    equivalent:
      'close the plaintext port: remove clientPort, and write the server lines without ";PORT", as in ' +
      'ZOO_SERVERS=server.1=localhost:2888:3888. To keep that port open, set ZOOKEEPER_CLIENT_PORT',
    isLost: (_, server) => valueIn(server, 'ZOOKEEPER_CLIENT_PORT') === '' && hasPlaintextPort(server),
  },
  protection('ZOOKEEPER_CLIENT_PORT_UNIFICATION', 'client.portUnification'),
  protection('ZOOKEEPER_SSL_QUORUM', 'sslQuorum'),
  ...tlsRestrictions('ZOOKEEPER_SSL_', 'ssl.', 'secureClientPort'),
  ...tlsRestrictions('ZOOKEEPER_SSL_QUORUM_', 'ssl.quorum.', 'sslQuorum'),
  javaOptions('KAFKA_OPTS'),
  javaOptions('EXTRA_ARGS'),
  {
    name: 'ZOOKEEPER_CLIENT_PORT_ADDRESS',
    harm: 'security',
    equivalent: "end this server's line in ZOO_SERVERS with ;ADDRESS:2181",
    isLost: (host, { settings }) =>
      !isWildcardHost(host) &&
      settings.get('clientPortAddress') !== host &&
      !settings.values().some((line) => line.includes(`;${host}:`)),
  },
]

/** Bitnami's image also reads each variable from the file that `NAME_FILE` names. That file may ask for anything. */
const orFile = (row: Row): readonly Row[] => [row, { ...row, name: `${row.name}_FILE` }]

const BITNAMI: readonly Row[] = [
  serverList('ZOO_SERVERS', (value) => !value.includes('=') && serverCountOf(value) > 1),
  serverList('ZOO_SERVERS_FILE', () => true),
  ...orFile(serverId('ZOO_SERVER_ID')),
  configurationVolume('/opt/bitnami/zookeeper/conf'),
  configurationVolume('/opt/bitnami/zookeeper/conf/zoo.cfg'),
  ...orFile({
    ...protection('ZOO_ENABLE_AUTH', 'sessionRequireClientSASLAuth'),
    equivalent: 'set saslUsersFile and sessionRequireClientSASLAuth=true in ZOO_CFG_EXTRA',
  }),
  ...orFile(protection('ZOO_ENABLE_QUORUM_AUTH', 'sslQuorum')),
  ...orFile(protection('ZOO_TLS_CLIENT_ENABLE', 'secureClientPort')),
  ...orFile(protection('ZOO_TLS_QUORUM_ENABLE', 'sslQuorum')),
]

/** Bitnami's image turns `ZOO_CFG_a_b` into the key `a.b`. That key decides whether the variable matters. */
const bitnamiKeysIn = (variables: Variables): readonly Row[] =>
  Object.keys(variables).flatMap((name) => {
    const key = /^ZOO_CFG_(.+)/.exec(name)?.[1]?.replaceAll('_', '.')
    if (key === undefined) return []
    const row = protection(name, key)
    return isEnsembleKey(key) ? { ...row, harm: 'ensemble', isLost: (_, { settings }) => !settings.has(key) } : row
  })
