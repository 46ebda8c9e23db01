/** The names of the files that `zab init` writes. */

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
} as const

/** The PEM files in each server's folder: the server's certificate with its key, and the CA certificate. */
export const SERVER_FILES = {
  own: 'server.pem',
  authority: 'authority.pem',
} as const
