/** Computes the ids, addresses and zoo.cfg files of an ensemble's servers. */
import type { Configuration, Member, ServerId } from '../../src/core/configuration.js'
import { ZERO } from '../../src/core/zxid.js'
import type { Secret } from '../../src/service/secret.js'
import { ensembleProperties } from '../../src/service/configuration/ensemble.js'
import type { Address } from '../../src/service/configuration/host.js'
import { renderProperties } from '../../src/service/configuration/properties.js'
import { GENERATED_TIMING } from '../../src/shell/configuration/generated-timing.js'
import { PROMETHEUS } from '../../src/shell/configuration/keys.js'

export interface Ports {
  readonly client: readonly number[]
  readonly quorum: readonly number[]
  readonly election: readonly number[]
  /** The admin server ports. Omitting them disables the admin servers. */
  readonly admin?: readonly number[]
}

/** The directory, addresses and zoo.cfg of one server. */
export interface ServerPlan {
  readonly id: number
  readonly directory: string
  readonly client: Address
  /** The URL of the status page. */
  readonly statusPage: string | undefined
  readonly zooCfg: string
}

/** The id, role, host and ports of one server. */
export interface ServerSpec {
  readonly id: ServerId
  readonly role: Member['role']
  readonly host: string
  readonly client: number
  readonly quorum: number
  readonly election: number
  readonly admin: number | undefined
  /** The metrics port. Omitting it disables the metrics endpoint. */
  readonly metrics?: number | undefined
}

const HOST = '127.0.0.1'

export const DEFAULT_CLIENT_PORT = 2181

/** Returns the initial configuration for these servers, with majority quorums. */
export const ensembleOf = (specs: readonly ServerSpec[]): Configuration => {
  const members = specs.map(({ id, role, host, quorum, election }): Member => {
    return { id, role, host, quorumPort: quorum, electionPort: election }
  })
  const voters = members.flatMap(({ role, id }) => (role === 'participant' ? [id] : []))
  return { version: ZERO, members, quorums: { kind: 'Majority', voters } }
}

/**
 * Returns one local server plan per client port. Voters come first, followed by observers. If `superDigest` is omitted,
 * the ensemble has no superuser.
 */
export const planEnsemble = (
  voters: number,
  ports: Ports,
  dataDir: string,
  join: (directory: string, name: string) => string,
  superDigest?: Secret,
): readonly ServerPlan[] =>
  planOnLoopback(
    ports.client.map((client, index) => ({
      id: index + 1,
      role: index < voters ? 'participant' : 'observer',
      host: HOST,
      client,
      quorum: ports.quorum[index] ?? 0,
      election: ports.election[index] ?? 0,
      admin: ports.admin?.[index],
    })),
    (id) => join(dataDir, `server.${id}`),
    superDigest,
  )

/** Returns plans for servers that listen on loopback addresses without TLS. */
export const planOnLoopback = (
  specs: readonly ServerSpec[],
  directoryOf: (id: number) => string,
  superDigest?: Secret,
): readonly ServerPlan[] => {
  const ensemble = ensembleOf(specs)
  return specs.map((spec) => ({
    id: spec.id,
    directory: directoryOf(spec.id),
    client: { host: spec.host, port: spec.client },
    statusPage: spec.admin === undefined ? undefined : `http://${HOST}:${spec.admin}/`,
    zooCfg: zooCfgOf(spec, directoryOf(spec.id), ensemble, superDigest),
  }))
}

const HEADER = '# `zab start` overwrites this file on every start. To run only this server: zab server <this file>\n'

/** Returns the text of the zoo.cfg of one local server. Keys with an undefined value are omitted. */
const zooCfgOf = (
  { admin, client, host, metrics }: ServerSpec,
  dataDir: string,
  ensemble: Configuration,
  superDigest: Secret | undefined,
): string => {
  const lines = {
    dataDir,
    ...GENERATED_TIMING,
    standaloneEnabled: ensemble.members.length === 1,
    clientPort: client,
    clientPortAddress: host,
    // Disable the per-address connection limit, because all local clients share one address.
    maxClientCnxns: 0,
    'DigestAuthenticationProvider.superDigest': superDigest?.reveal(),
    '4lw.commands.whitelist': '*',
    'admin.enableServer': admin !== undefined,
    'admin.serverPort': admin,
    'metricsProvider.className': metrics === undefined ? undefined : PROMETHEUS,
    'metricsProvider.httpPort': metrics,
  }
  return HEADER + renderProperties([...Object.entries(lines), ...ensembleProperties(ensemble)])
}

/** Returns the client connect string, `host:port,host:port,…`. */
export const connectString = (plans: readonly ServerPlan[]): string =>
  plans.map(({ client }) => `${client.host}:${client.port}`).join(',')
