/** A container for Confluent's or Bitnami's image is refused only if it would lose its ensemble, data or security. */
import { expect, it } from 'vitest'
import { zooCfgOf } from '../../src/configuration/image-variables.js'
import type { Variables } from '../../src/configuration/java-options.js'
import { type Container, otherImageErrors } from '../../src/configuration/other-images.js'
import type { Data } from '../../src/configuration/other-volumes.js'

const errorsOf = (container: Partial<Container>) =>
  otherImageErrors({
    variables: {},
    mounts: [],
    dataIn: () => undefined,
    zooCfg: undefined,
    myId: undefined,
    ...container,
  })

/** Returns each refused name with its harm. */
const refusalsOf = (container: Partial<Container>) => errorsOf(container).map(({ file, key }) => `${file} ${key}`)

const PEERS = { ZOO_SERVERS: 'server.1=a:2888:3888;2181 server.2=b:2888:3888;2181' }
const extra = (ZOO_CFG_EXTRA: string): Variables => ({ ZOO_CFG_EXTRA })
const SASL = '-Dzookeeper.sessionRequireClientSASLAuth=true'
const JAAS = '-Djava.security.auth.login.config=/etc/jaas.conf'

it.each<[name: string, value: string, harm: string, equivalent: Variables, context?: Variables]>([
  ['ZOOKEEPER_SERVERS', 'a:2888:3888;b:2888:3888', 'ensemble', PEERS],
  ['ZOOKEEPER_SERVERS', 'a:2888:3888,b:2888:3888', 'ensemble', PEERS],
  ['ZOOKEEPER_SERVERS', 'server.1=a:2888:3888 server.2=[::1]:2888:3888', 'ensemble', PEERS],
  ['ZOOKEEPER_SERVER_ID', '2', 'ensemble', { ZOO_MY_ID: '2' }, PEERS],
  ['ZOOKEEPER_GROUPS', '1;2', 'ensemble', extra('group.1=1 group.2=2'), PEERS],
  ['ZOOKEEPER_WEIGHTS', '1;0', 'ensemble', extra('weight.2=0'), PEERS],
  [
    'ZOOKEEPER_SECURE_CLIENT_PORT',
    '2281',
    'security',
    extra('secureClientPort=2281'),
    { ZOOKEEPER_CLIENT_PORT: '2181' },
  ],
  ['ZOOKEEPER_CLIENT_PORT_UNIFICATION', 'true', 'security', extra('client.portUnification=true')],
  ['ZOOKEEPER_CLIENT_PORT_ADDRESS', '127.0.0.1', 'security', { ZOO_SERVERS: 'server.1=a:1:2;127.0.0.1:2181' }],
  ['ZOOKEEPER_SSL_QUORUM', 'true', 'security', extra('sslQuorum=true')],
  ['ZOOKEEPER_SSL_CRL', 'true', 'security', { JVMFLAGS: '-Dzookeeper.ssl.crl=true' }, extra('secureClientPort=2281')],
  ['KAFKA_OPTS', `-Xmx1g ${JAAS}`, 'security', { JVMFLAGS: JAAS }],
  ['KAFKA_OPTS', `"${JAAS}"`, 'security', { JVMFLAGS: JAAS }],
  ['EXTRA_ARGS', SASL, 'security', { JVMFLAGS: SASL }],
  ['ZOO_SERVERS', 'a:2888:3888,b:2888:3888', 'ensemble', PEERS],
  ['ZOO_SERVERS', 'a:2888:3888::1 b:2888:3888::4', 'ensemble', PEERS],
  ['ZOO_SERVERS_FILE', '/run/servers', 'ensemble', PEERS],
  ['ZOO_SERVER_ID', '2', 'ensemble', { ZOO_MY_ID: '2' }, PEERS],
  ['ZOO_CFG_server_2', 'b:2888:3888', 'ensemble', PEERS],
  ['ZOO_ENABLE_AUTH', 'yes', 'security', extra('sessionRequireClientSASLAuth=true')],
  ['ZOO_ENABLE_AUTH_FILE', '/run/auth', 'security', extra('sessionRequireClientSASLAuth=true')],
  ['ZOO_ENABLE_QUORUM_AUTH', '1', 'security', extra('sslQuorum=true')],
  ['ZOO_TLS_CLIENT_ENABLE', 'True', 'security', extra('secureClientPort=3181')],
  ['ZOO_TLS_QUORUM_ENABLE', 'true', 'security', extra('sslQuorum=true'), extra('sslQuorum=false')],
  ['ZOO_CFG_enforce_auth_enabled', 'true', 'security', extra('enforce.auth.enabled=true')],
])('refuses %s=%s for the sake of the %s, until it has %j', (name, value, harm, equivalent, context = {}) => {
  const variables = { ...context, [name]: value }
  expect(refusalsOf({ variables })).toEqual([`${name} ${harm}`])
  expect(errorsOf({ variables })[0]?.remedy).toMatch(/ZOO_[A-Z]|JVMFLAGS/)
  expect(refusalsOf({ variables: { ...variables, ...equivalent } })).toEqual([])
  expect(refusalsOf({ variables: { ...variables, [name]: ' ' } })).toEqual([])
})

it.each<[Variables, boolean]>([
  [{}, true],
  [{ ZOOKEEPER_CLIENT_PORT: 'tcp://10.0.0.3:2181' }, true],
  [{ ZOO_SERVERS: 'server.1=a:1:2;0.0.0.0:2181' }, true],
  [{ ZOO_SERVERS: 'server.1=a:1:2 clientPort=2181' }, true],
  [{ ZOO_SERVERS: 'server.1=a:1:2' }, false],
  [{ ZOO_SERVERS: 'server.1=a:1:2;10.0.0.1:2281' }, false],
  [{ ZOOKEEPER_CLIENT_PORT: '2181' }, false],
])("refuses a plaintext port that Confluent's image would not open: %j", (others, isRefused) => {
  const variables = { ZOOKEEPER_SECURE_CLIENT_PORT: '2281', ...extra('secureClientPort=2281'), ...others }
  expect(refusalsOf({ variables })).toEqual(isRefused ? ['ZOOKEEPER_SECURE_CLIENT_PORT security'] : [])
})

const [Z, B] = ['/var/lib/zookeeper', '/bitnami/zookeeper']
const directories = (ZOO_DATA_DIR: string, ZOO_DATA_LOG_DIR: string): Variables => ({ ZOO_DATA_DIR, ZOO_DATA_LOG_DIR })

/** Returns a container with further volumes, and with a snapshot and a log in the given space-separated directories. */
const withData = (volumes: readonly string[], snapshots = '', logs = '', changes: Partial<Data> = {}) => ({
  mounts: ['/', '/data', '/datalog', ...volumes],
  dataIn: (directory: string): Data => ({
    identity: directory,
    files: [
      ...(snapshots.split(' ').includes(directory) ? ['snapshot.0'] : []),
      ...(logs.split(' ').includes(directory) ? ['log.1'] : []),
    ],
    hasSuperblock: false,
    ...changes,
  }),
})

/** Returns the `name=value` pairs in the remedies. */
const adviceFor = (container: Partial<Container>): Variables => {
  const pairs = errorsOf(container).flatMap(({ remedy }) => [...remedy.matchAll(/(\w+)=([\w/]+)/g)])
  return Object.fromEntries(pairs.map(([, name = '', value]) => [name, value]))
}

it.each<[volumes: readonly string[], snapshots: string, logs: string, variables: Variables]>([
  [[Z], `${Z}/data`, `${Z}/log`, {}],
  [[Z], `${Z}/data`, `${Z}/log`, { ZOO_DATA_DIR: `${Z}/data` }],
  [[`${Z}/data`, `${Z}/log`], `${Z}/data`, `${Z}/log`, {}],
  [['/bitnami'], `${B}/data`, `${B}/data`, {}],
  [[`${B}/data`], `${B}/data`, `${B}/data`, { ZOO_DATA_DIR: `${B}/data` }],
  [[B], `${B}/data`, `${B}/dataLog`, { ZOO_DATA_LOG_DIR: `${B}/dataLog` }],
])('directs a server with volumes at %j to %s and %s, given %j', (volumes, snapshots, logs, variables) => {
  const advice = directories(snapshots, logs)
  for (const container of [withData(volumes), withData(volumes, snapshots, logs)]) {
    expect(refusalsOf({ ...container, variables })).toEqual([`${volumes[0]} data`])
    expect(adviceFor({ ...container, variables })).toEqual(advice)
    expect(refusalsOf({ ...container, variables: advice })).toEqual([])
  }
})

it.each<[volume: string, snapshots: string, logs: string, variables: Variables]>([
  [Z, '/data', '/datalog', directories(`${Z}/data`, `${Z}/log`)],
  [Z, '/data', '/datalog', { ZOO_DATA_LOG_DIR: `${Z}/log` }],
  [Z, Z, Z, directories(`${Z}/data`, `${Z}/log`)],
  [B, `${B}/data`, `${B}/data`, directories(B, B)],
  [B, `${B}/data`, `${B}/dataLog`, directories(`${B}/data`, `${B}/data`)],
])('refuses empty directories on %s if the data is in %s and %s', (volume, snapshots, logs, variables) => {
  expect(adviceFor({ ...withData([volume], snapshots, logs), variables })).toEqual(directories(snapshots, logs))
})

it.each([`${Z}/data`, `${Z}/log`])("refuses %s alone, until Confluent's other volume is mounted too", (volume) => {
  const both = directories(`${Z}/data`, `${Z}/log`)
  for (const variables of [{}, { ZOO_DATA_DIR: `${Z}/data` }, both])
    expect(refusalsOf({ ...withData([volume], volume), variables })).toEqual([`${volume} data`])
  expect(refusalsOf({ ...withData([`${Z}/data`, `${Z}/log`]), variables: both })).toEqual([])
})

it.each(['', `dataLogDir=${Z}/data/log`])("refuses Confluent's snapshots without their logs, given %j", (line) => {
  const [volumes, zooCfg] = [[`${Z}/data`], `dataDir=${Z}/data\n${line}`]
  expect(adviceFor({ ...withData(volumes, `${Z}/data`), zooCfg })).toMatchObject({ dataLogDir: `${Z}/log` })
  // A new server may use these directories, and may restart before its first write.
  expect(refusalsOf({ ...withData(volumes), zooCfg })).toEqual([])
  expect(refusalsOf({ ...withData(volumes, `${Z}/data`, '', { hasSuperblock: true }), zooCfg })).toEqual([])
})

it.each<[snapshots: string, logs: string, variables: Variables]>([
  [`/data ${Z}/data`, `/datalog ${Z}/log`, {}],
  ['/data', `${Z}/log`, {}],
  [`${Z}/data`, '/own', { ZOO_DATA_LOG_DIR: '/own' }],
  [`${Z}/data /data`, '/datalog', { ZOO_DATA_DIR: `${Z}/data` }],
  [`${Z}/data ${Z}`, `${Z}/log`, directories(`${Z}/data`, `${Z}/log`)],
  [`${Z}/data`, `${Z}/data ${Z}/log`, directories(`${Z}/data`, `${Z}/data`)],
])('lets the operator choose among snapshots in %s and logs in %s', (snapshots, logs, variables) => {
  const container = { ...withData([Z], snapshots, logs), variables }
  expect(errorsOf(container)[0]?.remedy.match(/(?<= )\/[\w/]+/g)).toEqual(`${snapshots} ${logs}`.split(' '))
  expect(adviceFor(container)).toEqual({})
})

it('accepts logs outside the volume once the operator has named both directories', () => {
  const variables = directories(`${B}/data`, '/own')
  expect(refusalsOf({ ...withData([B, '/own'], `${B}/data`, '/own'), variables })).toEqual([])
})

it("asks for Bitnami's own log directory if it is not mounted", () => {
  const variables = directories(`${B}/data`, '/own')
  expect(adviceFor({ ...withData([B], `${B}/data`), variables })).toEqual(variables)
})

it("asks for Confluent's logs even if its snapshots are mounted at /data too", () => {
  const container = withData([`${Z}/data`], `/data ${Z}/data`, '', { identity: 'same' })
  expect(adviceFor(container)).toEqual(directories('/data', `${Z}/log`))
})

it('accepts one volume that is mounted for both images', () => {
  expect(refusalsOf(withData([B], `/data ${B}/data`, `/datalog ${B}/data`, { identity: 'same' }))).toEqual([])
})

it.each([undefined, '/datalog'])('keeps the data in /data despite an empty volume, with logs in %s', (logs) => {
  expect(refusalsOf(withData([Z], '/data', logs))).toEqual([])
})

it.each<Partial<Container>>([{ zooCfg: 'dataDir=/data' }, { variables: extra('dataDir=/data') }])(
  'names the keys if %j overrides the variables for the directories',
  (container) => {
    expect(adviceFor({ ...withData([Z]), ...container })).toMatchObject({
      dataDir: `${Z}/data`,
      dataLogDir: `${Z}/log`,
    })
    expect(refusalsOf({ ...withData([Z]), zooCfg: `dataDir=${Z}/data\ndataLogDir=${Z}/log` })).toEqual([])
  },
)

it('refuses a zoo.cfg that is mounted where the server does not read it', () => {
  const path = '/opt/bitnami/zookeeper/conf/zoo.cfg'
  expect(refusalsOf({ mounts: [path] })).toEqual([`${path} ensemble`])
  expect(refusalsOf({ mounts: [path], zooCfg: 'dataDir=/data' })).toEqual([])
})

it('looks for the equivalent in an existing zoo.cfg, which the variables do not change', () => {
  const variables = { ...PEERS, ZOOKEEPER_SERVERS: 'a:1:2;b:1:2' }
  expect(refusalsOf({ variables, zooCfg: 'dataDir=/data' })).toEqual(['ZOOKEEPER_SERVERS ensemble'])
  for (const zooCfg of ['server.1=a:1:2\nserver.2=b:1:2', 'dynamicConfigFile=/conf/members'])
    expect(refusalsOf({ variables, zooCfg })).toEqual([])
})

it.each(['ZOOKEEPER_SERVER_ID', 'ZOO_SERVER_ID'])('accepts %s only if myid agrees with it', (name) => {
  const variables = { ...PEERS, [name]: '2' }
  expect(refusalsOf({ variables, myId: '2\n' })).toEqual([])
  expect(refusalsOf({ variables, myId: '1\n' })).toEqual([`${name} ensemble`])
})

it.each<Variables>([
  { ZOOKEEPER_CLIENT_PORT: '2181', ZOOKEEPER_TICK_TIME: '2000', ZOOKEEPER_SERVER_ID: '2' },
  { ZOOKEEPER_SERVERS: 'a:2888:3888;', ZOOKEEPER_CLIENT_PORT_ADDRESS: '0.0.0.0', ZOOKEEPER_GROUPS: '1' },
  { ZOOKEEPER_SSL_QUORUM: 'false', ZOOKEEPER_SSL_CRL: 'true', ZOOKEEPER_SSL_KEYSTORE_TYPE: 'JKS' },
  { KAFKA_OPTS: '-Dzookeeper.4lw.commands.whitelist=* -javaagent:/a.jar -Dzookeeper.sasl.client=false' },
  { ALLOW_ANONYMOUS_LOGIN: 'yes', ZOO_ENABLE_AUTH: 'no', ZOO_TLS_CLIENT_ENABLE: 'false', ZOO_TLS_CLIENT_AUTH: 'need' },
  { ZOO_SERVERS: 'a:2888:3888', ZOO_SERVER_ID: '1', ZOO_CFG_snapCount: '5000' },
  { ZOO_SERVERS: '0.0.0.0:2888:3888::3', ZOO_SERVER_ID: '3' },
  { ...PEERS, ZOO_SERVER_ID: '1' },
  { ...PEERS, ZOO_SERVER_ID: '2', HOSTNAME: 'zab-1', KUBERNETES_SERVICE_HOST: '10.0.0.1' },
  { ZOOKEEPER_SERVERS: 'server.1=a:2888:3888;2181' },
  { ZOO_SERVERS: 'a:2888:3888;2181' },
  { ZOOKEEPER_SERVERS: '[2001:db8:1:2::1]:2888:3888|b:2888:3888' },
  // The clients' connect string, in a file of variables that all services share.
  { ZOOKEEPER_SERVERS: 'a:2181,b:2181' },
  // Kubernetes injects these for the services zookeeper, zookeeper-client and zookeeper-secure-client.
  { ZOOKEEPER_PORT: 'tcp://10.0.0.2:2181', ZOOKEEPER_SERVICE_HOST: '10.0.0.2', ZOOKEEPER_SERVICE_PORT: '2181' },
  { ZOOKEEPER_CLIENT_PORT: 'tcp://10.0.0.3:2181', ZOOKEEPER_CLIENT_PORT_2181_TCP_ADDR: '10.0.0.3' },
  { ZOOKEEPER_SECURE_CLIENT_PORT: 'tcp://10.0.0.4:2281', ZOOKEEPER_SECURE_CLIENT_PORT_2281_TCP_PORT: '2281' },
])('starts with %j', (variables) => {
  const mounts = ['/', '/data', '/etc/zookeeper/secrets', '/var/lib/zookeeper-tools', '/bitnami/kafka']
  expect(refusalsOf({ variables, mounts })).toEqual([])
  expect(zooCfgOf(variables)._tag).toBe('Right')
})
