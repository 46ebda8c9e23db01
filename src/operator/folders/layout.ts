/** Names the files in the directory of `zab init`, and decides where a server keeps its files on its host. */
import path from 'node:path'
import type { ServerId } from '../../core/configuration.js'
import type { Address } from '../../addresses/host-port.js'

/** The paths relative to the directory. Only those in `authority` and `source` cannot be written again. */
export const FILES = {
  authorityKey: 'authority/key.pem',
  authority: 'authority/certificate.pem',
  // These are not in `authority`, because the operator overwrites that folder to replace the CA, or keeps it offline.
  settings: 'source/settings.cfg',
  trustStore: 'source/trusted.pem',
  /** An authority that the servers trust for clients must not be able to certify a server, so clients have their own list. */
  clientTrustStore: 'source/trusted-by-clients.pem',
  password: 'source/admin.password',
  roster: 'source/roster.json',
  /** Release 0.2.0 and earlier ones wrote the highest server id here. The migration deletes it. */
  lastId: 'last-server-id',
  /** Exists until the first `zab init` has written everything else. */
  unfinished: 'zab-init-unfinished',
  trusted: 'clients/authority.pem',
  admin: 'clients/admin.pem',
  adminPassword: 'clients/admin.password',
  program: 'clients/program.pem',
  adminClient: 'clients/admin.properties',
  programClient: 'clients/program.properties',
} as const

export const CLIENTS = 'clients'

/** Returns the relative paths of a client's certificate with its key, and of its client file. */
export const clientFilesOf = (name: string) =>
  ({ store: `${CLIENTS}/${name}.pem`, properties: `${CLIENTS}/${name}.properties` }) as const

/** The files in each server's folder: its configuration, its certificate with its key, and its trust store. */
export const SERVER_FILES = { zooCfg: 'zoo.cfg', own: 'server.pem', authority: 'authority.pem' } as const

/** Returns the relative path of a file in a server's folder. */
export const serverFileOf = (id: ServerId, file: keyof typeof SERVER_FILES): string =>
  path.join(folderOf('', id), SERVER_FILES[file])

export interface Layout {
  /** The output directory of `zab init`. */
  readonly out: string
  /** If true, the servers use `SYSTEMD_PATHS`. Otherwise they run from the output directory. */
  readonly isForSystemd: boolean
}

/** The directories of a server on its host. The configuration is never inside dataDir. */
export interface HostPaths {
  /** Holds zoo.cfg, the key and the certificates. */
  readonly configuration: string
  /** Holds only files that the server can rebuild. */
  readonly dataDir: string
}

/** The directories that deploy/systemd/zab.service expects. */
export const SYSTEMD_PATHS: HostPaths = { configuration: '/etc/zab', dataDir: '/var/lib/zab' }

/** Returns the folder in `out` that receives a server's configuration. */
export const folderOf = (out: string, id: ServerId): string => path.join(out, `server.${id}`)

/** Returns the directories that a server's zoo.cfg refers to. */
export const hostPathsOf = ({ isForSystemd, out }: Layout, id: ServerId): HostPaths =>
  isForSystemd ? SYSTEMD_PATHS : { configuration: folderOf(out, id), dataDir: path.join(out, `data.${id}`) }

/** Where a server's files are. */
export interface ServerPlace {
  readonly id: ServerId
  /** Its folder in the output directory. */
  readonly directory: string
  /** The directories on its host. */
  readonly configurationDirectory: string
  readonly dataDirectory: string
  readonly client: Address
}

/**
 * Returns a server's directories and its client address.
 * @param home where the output directory was when the server got its folder
 */
export const locationOf = (
  { client, host, id }: { readonly id: ServerId; readonly host: string; readonly client: number },
  { isForSystemd, out }: Layout,
  home = out,
): ServerPlace => {
  const { configuration: configurationDirectory, dataDir: dataDirectory } = hostPathsOf({ isForSystemd, out: home }, id)
  return { id, directory: folderOf(out, id), configurationDirectory, dataDirectory, client: { host, port: client } }
}
