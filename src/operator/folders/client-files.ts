/**
 * Derives the client files: ZooKeeper's client properties, and keys that begin with `zab.`, which its client ignores.
 * tools/cli/client/client-file.ts reads them. Pure.
 */
import path from 'node:path'
import { CLIENT_KEYS } from '../../configuration/client-tls.js'
import { valueIn, withValue } from '../../configuration/server-lines.js'
import type { Configuration } from '../../core/configuration.js'
import { showAddress } from '../../addresses/host-port.js'
import { type Entry, renderProperties } from '../../text/properties.js'
import { type Contents, textIn } from './contents.js'
import { CLIENTS, clientFilesOf, FILES } from './layout.js'
import { serversWith } from './roster.js'
import type { Source } from './source.js'

const HEADER = '# Pass this file to zab as ZAB_CLIENT or --client, and to zkCli.sh as -client-configuration.\n'

/** Returns the names of all clients that have a certificate. */
export const clientsOf = ({ applications }: Source): readonly string[] => ['admin', 'program', ...applications]

/** Returns the text of every client file by its path. An existing one, even the operator's own, gets only the addresses. */
export const clientFilesFor = (source: Source, contents: Contents): ReadonlyMap<string, string> => {
  const proven = serversWith(source.ensemble, 'member').filter(({ isProven }) => isProven)
  const servers = connectStringOf({ members: proven.map(({ member }) => member) })
  const fresh = clientsOf(source).map(
    (name) => [clientFilesOf(name).properties, renderClientFile(servers, entriesOf(name, contents.out))] as const,
  )
  const existing = [...contents.files.keys()]
    .filter((name) => path.dirname(name) === CLIENTS && name.endsWith('.properties'))
    .map((name) => {
      const text = textIn(contents, name) ?? ''
      const hasServers = valueIn(text, CLIENT_KEYS.servers) !== undefined
      return [name, hasServers ? withValue(text, CLIENT_KEYS.servers, servers) : text] as const
    })
  return new Map([...fresh, ...existing])
}

/** Returns a client's settings. Paths are absolute, because Java resolves others by its working directory. */
const entriesOf = (name: string, out: string): readonly Entry[] => [
  [CLIENT_KEYS.secure, true],
  ['zookeeper.clientCnxnSocket', 'org.apache.zookeeper.ClientCnxnSocketNetty'],
  [CLIENT_KEYS.keyStore, path.join(out, clientFilesOf(name).store)],
  [CLIENT_KEYS.trustStore, path.join(out, FILES.trusted)],
  // The certificate makes the admin a superuser only on the leader (EDGE-3).
  [CLIENT_KEYS.auth, name === 'admin' ? 'digest:admin' : undefined],
  [CLIENT_KEYS.passwordFile, name === 'admin' ? path.join(out, FILES.adminPassword) : undefined],
]

/** Returns a client file with this connect string and the given entries. */
export const renderClientFile = (servers: string, entries: readonly Entry[] = []): string =>
  HEADER + renderProperties([[CLIENT_KEYS.servers, servers], ...entries])

/** Returns the client addresses of the members. It names each host as its certificate does. */
export const connectStringOf = ({ members }: Pick<Configuration, 'members'>): string =>
  members
    .flatMap(({ clientAddress, host }) => (clientAddress ? showAddress({ host, port: clientAddress.port }) : []))
    .join()
