/** Computes the ids, addresses and zoo.cfg files of an ensemble's servers. */
import type { Configuration, ServerId } from '../core/configuration.js'
import type { ServerSpec } from '../operator/folders/server-specs.js'
import { ensembleProperties } from '../membership/ensemble-keys.js'
import type { Address } from '../addresses/host-port.js'
import type { Entry } from '../text/properties.js'
import { renderProperties } from '../text/properties.js'

/** The address on which launched servers listen. */
export const HOST = '127.0.0.1'

/** The directories and the client address of one server. */
export interface ServerLocation {
  readonly id: ServerId
  /** Holds zoo.cfg and the server's output. */
  readonly directory: string
  readonly dataDirectory: string
  readonly client: Address
}

/** A server's location and the text of its zoo.cfg. */
export interface ServerPlan extends ServerLocation {
  readonly zooCfg: string
}

/** Values by zoo.cfg key. Keys with an undefined value are omitted. */
export type ZooCfgValues = Readonly<Record<string, Entry[1]>>

/** Each server needs a client, a quorum and an election port. */
export const PORTS_PER_SERVER = 3

/**
 * Returns `count` servers on loopback, numbered from 1.
 *
 * @param ports all client ports, then all quorum ports, then all election ports. Further ports are ignored.
 * @throws if there are too few ports
 */
export const loopbackSpecs = (
  count: number,
  ports: readonly number[],
  isVoter: (id: ServerId) => boolean,
): readonly ServerSpec[] =>
  Array.from({ length: count }, (_, index) => {
    const id = index + 1
    const [client, quorum, election] = [ports[index], ports[count + index], ports[2 * count + index]]
    if (client === undefined || quorum === undefined || election === undefined)
      throw new Error(`${count} servers need ${PORTS_PER_SERVER * count} ports, but got ${ports.length}`)
    return { id, role: isVoter(id) ? 'participant' : 'observer', host: HOST, client, quorum, election }
  })

/** Plans a server without TLS whose zoo.cfg lists the members of `ensemble`. `settings` override the defaults. */
export const planServer = (location: ServerLocation, ensemble: Configuration, settings: ZooCfgValues): ServerPlan => {
  const values = {
    dataDir: location.dataDirectory,
    clientPort: location.client.port,
    clientPortAddress: location.client.host,
    // Disable the per-address connection limit, because all local clients share one address.
    maxClientCnxns: 0,
    '4lw.commands.whitelist': '*',
    // The admin servers would all use the same default port.
    'admin.enableServer': false,
    ...settings,
  }
  return { ...location, zooCfg: renderProperties([...Object.entries(values), ...ensembleProperties(ensemble)]) }
}

/** Returns the client connect string, `host:port,host:port,…`. */
export const connectString = (servers: readonly ServerLocation[]): string =>
  servers.map(({ client }) => `${client.host}:${client.port}`).join(',')
