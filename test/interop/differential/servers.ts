/** Starts both servers with the same configuration and creates a driver for each. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { RELEASE } from '../../support/apache.js'
import { startStandalone } from '../../support/standalone.js'
import { freePort } from '../../support/ports.js'
import type { Kind, ServerProcess } from '../../support/server-process.js'
import type { Pair } from './compare.js'
import { SUPERUSER } from './tables/access.js'
import { Side } from './side.js'
import { Witness } from './witness.js'
import { MAXIMUM_TIMEOUT_MS, MINIMUM_TIMEOUT_MS } from './step.js'

/** Disables container cleanup, whose timing is not compared. Apache ZooKeeper reads this as a system property. */
const NO_REAPING = 'znode.container.checkIntervalMs=36000000'

const LINES = [
  NO_REAPING,
  `minSessionTimeout=${MINIMUM_TIMEOUT_MS}`,
  `maxSessionTimeout=${MAXIMUM_TIMEOUT_MS}`,
  SUPERUSER.digest,
  // The comparison includes session passwords. Apache ZooKeeper ignores this line.
  'sessionSecrets=public',
]

const USERS = `java.security.auth.login.config=${fileURLToPath(new URL('jaas.conf', import.meta.url))}`

/** ZooKeeper 3.9.6 runs in FIPS mode by default, which disables DIGEST-MD5. */
const ALLOW_DIGEST_MD5 = 'zookeeper.fips-mode=false'

/** `extended` adds TTL nodes, SASL and enforced quotas to `plain`. */
export const configurations = {
  extended: [
    ...LINES,
    'extendedTypesEnabled=true',
    'enforceQuota=true',
    'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
    USERS,
    SUPERUSER.sasl,
  ],
  plain: LINES,
  /** A one-member ensemble. */
  ensemble: [...LINES, 'standaloneEnabled=false', 'reconfigEnabled=true', 'initLimit=10', 'syncLimit=5'],
} as const

export type ConfigurationName = keyof typeof configurations

export interface Servers extends Pair {
  readonly own: ServerProcess
  readonly apache: ServerProcess
  readonly stop: () => Promise<void>
}

/** Returns a model with the same settings as the servers. The model does not support reconfiguration. */
const witnessOf = (configuration: ConfigurationName): { readonly witness?: Witness } => {
  if (configuration === 'ensemble') return {}
  const isExtended = configuration === 'extended'
  return { witness: new Witness({ hasExtendedTypes: isExtended, hasSasl: isExtended, enforcesQuotas: isExtended }) }
}

/** Apache ZooKeeper reads these settings from system properties instead of zoo.cfg. */
const propertiesOf = (lines: readonly string[]): string =>
  [...lines.filter((line) => line === NO_REAPING || line === USERS), ALLOW_DIGEST_MD5]
    .map((line) => `-D${line}`)
    .join(' ')

/** Starts one server. In the `ensemble` configuration, also returns its addresses as `own`. */
const startOne = async (
  kind: Kind,
  directory: string,
  configuration: ConfigurationName,
): Promise<{ readonly server: ServerProcess; readonly own?: string }> => {
  const lines = configurations[configuration]
  const through = kind === 'apache' ? ['env', `JAVA_TOOL_OPTIONS=${propertiesOf(lines)}`] : []
  if (configuration !== 'ensemble') return { server: await startStandalone(kind, directory, lines, through) }
  const addresses = `127.0.0.1:${await freePort()}:${await freePort()}:participant`
  const server = await startStandalone(kind, directory, [...lines, `server.1=${addresses}`], through)
  return { server, own: `${addresses};${server.address}` }
}

export const startBoth = async (directory: string, configuration: ConfigurationName): Promise<Servers> => {
  const [{ server: own, ...ourOwn }, { server: apache, ...theirOwn }] = await Promise.all([
    startOne('zab', join(directory, 'ours'), configuration),
    startOne('apache', join(directory, 'apache'), configuration),
  ])
  const witness = witnessOf(configuration)
  const ours = new Side(own.clientPort, { ...ourOwn, ...witness })
  const theirs = new Side(apache.clientPort, theirOwn)
  const stop = async (): Promise<void> => {
    ours.end()
    theirs.end()
    await Promise.all([own.stop(), apache.stop()])
  }
  return { own, apache, ours, theirs, ...witness, release: RELEASE, stop }
}
