/** Decides where a server of `zab init` keeps its files. The configuration is never inside dataDir. */
import { existsSync } from 'node:fs'
import path from 'node:path'
import { replaceFile, zooCfgFile } from '../../../oracle/runners/launcher/directory.js'
import type { ServerLocation, ServerPlan } from '../../../oracle/runners/launcher/plan.js'
import type { ServerSpec } from './server-specs.js'
import type { ServerId } from '../../core/configuration.js'
import { DIRECTORY_MODE } from '../../storage/node/file-system.js'
import { makeDirectorySync } from '../../../oracle/runners/make-directory.js'

/** The paths of the CA and client files, relative to the output directory. */
export const FILES = {
  authorityKey: 'authority/key.pem',
  authority: 'authority/certificate.pem',
  /** The highest server id for which a certificate was issued. */
  lastId: 'last-server-id',
  trusted: 'clients/authority.pem',
  admin: 'clients/admin.pem',
  adminPassword: 'clients/admin.password',
  program: 'clients/program.pem',
  adminClient: 'clients/admin.properties',
  programClient: 'clients/program.properties',
} as const

/** Returns an error message if the CA's certificate or key is missing. */
export const checkAuthorityFiles = (out: string): string | undefined => {
  const missing = [FILES.authority, FILES.authorityKey]
    .map((name) => path.join(out, name))
    .find((file) => !existsSync(file))
  return missing && `${missing} is missing. Use the directory that zab init wrote, including its authority folder`
}

/** The PEM files in each server's folder: the server's certificate with its key, and the CA certificate. */
export const SERVER_FILES = {
  own: 'server.pem',
  authority: 'authority.pem',
} as const

export interface Layout {
  /** The output directory of `zab init`. */
  readonly out: string
  /** If true, the servers use `SYSTEMD_PATHS`. Otherwise they run from the output directory. */
  readonly isForSystemd: boolean
}

/** The directories of a server on its host. */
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

/** Returns a server's folder in the output directory, its dataDir on its host, and its client address. */
export const locationOf = ({ client, host, id }: ServerSpec, layout: Layout): ServerLocation => ({
  id,
  directory: folderOf(layout.out, id),
  dataDirectory: hostPathsOf(layout, id).dataDir,
  client: { host, port: client },
})

/** Writes a server's zoo.cfg. Also creates its empty dataDir, unless systemd does that on the host. */
export const writeZooCfg = (plan: ServerPlan, { isForSystemd }: Layout): void => {
  if (!isForSystemd) makeDirectorySync(plan.dataDirectory, DIRECTORY_MODE)
  replaceFile(zooCfgFile(plan), plan.zooCfg)
}
