/**
 * Writes the client files: ZooKeeper's client properties, and keys that begin with `zab.`, which its client ignores.
 * tools/cli/client/client-file.ts reads them.
 */
import { existsSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { replaceFile } from '../../../oracle/runners/launcher/directory.js'
import { CLIENT_KEYS } from '../../configuration/client-tls.js'
import { valueIn, withValue } from '../../configuration/server-lines.js'
import type { Configuration } from '../../core/configuration.js'
import { readEditableSync, readTextSync } from '../../host/node/small-file.js'
import { orThrow } from '../../host/small-file.js'
import { showAddress } from '../../service/configuration/host.js'
import { type Entry, renderProperties } from '../../service/configuration/properties.js'
import { FILES } from './layout.js'

const HEADER = '# Pass this file to zab as ZAB_CLIENT or --client, and to zkCli.sh as -client-configuration.\n'

/** Writes the files of the admin and of applications. Paths are absolute, because Java resolves others by its working directory. */
export const writeClientFiles = (out: string, ensemble: Configuration): void => {
  const tls = (keyStore: string): readonly Entry[] => [
    [CLIENT_KEYS.secure, true],
    ['zookeeper.clientCnxnSocket', 'org.apache.zookeeper.ClientCnxnSocketNetty'],
    [CLIENT_KEYS.keyStore, path.join(out, keyStore)],
    [CLIENT_KEYS.trustStore, path.join(out, FILES.trusted)],
  ]
  writeClientFile(path.join(out, FILES.programClient), ensemble, tls(FILES.program))
  // The certificate makes the admin a superuser only on the leader (EDGE-3).
  writeClientFile(path.join(out, FILES.adminClient), ensemble, [
    ...tls(FILES.admin),
    [CLIENT_KEYS.auth, 'digest:admin'],
    [CLIENT_KEYS.passwordFile, path.join(out, FILES.adminPassword)],
  ])
}

/** Writes a client file with the members' addresses and the given entries. */
export const writeClientFile = (file: string, ensemble: Configuration, entries: readonly Entry[] = []): void =>
  replaceFile(file, HEADER + renderProperties([[CLIENT_KEYS.servers, connectStringOf(ensemble)], ...entries]))

/** Sets the members' addresses in every client file, including those that the operator has added. */
export const refreshClientFiles = (out: string, ensemble: Configuration): void => {
  const folder = path.dirname(path.join(out, FILES.adminClient))
  for (const name of existsSync(folder) ? readdirSync(folder).filter((each) => each.endsWith('.properties')) : []) {
    const file = path.join(folder, name)
    const text = orThrow(readTextSync(file))
    const edited = withValue(text, CLIENT_KEYS.servers, connectStringOf(ensemble))
    if (valueIn(text, CLIENT_KEYS.servers) !== undefined && edited !== text)
      replaceFile(file, orThrow(readEditableSync(file)).encode(edited))
  }
}

/** Returns the client addresses of the members. It names each host as its certificate does. */
export const connectStringOf = ({ members }: Pick<Configuration, 'members'>): string =>
  members
    .flatMap(({ clientAddress, host }) => (clientAddress ? showAddress({ host, port: clientAddress.port }) : []))
    .join()
