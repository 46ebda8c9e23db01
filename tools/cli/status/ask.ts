/** Collects the reports of an ensemble's servers for `zab member` and `zab init --for-restore`. */
import { existsSync } from 'node:fs'
import path from 'node:path'
import type { Report } from '../../../src/admin/report.js'
import { fourLetter } from '../../../src/client/shell/four-letter.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Address } from '../../../src/service/configuration/host.js'
import type { ExistingEnsemble } from '../../provision/existing-ensemble.js'
import { FILES } from '../../provision/layout.js'
import { readPemFile } from '../../provision/pem-file.js'
import { dialOf, type TlsFlags } from '../client/credentials.js'
import { survey } from '../../../src/operator/survey/survey.js'

/** Each survey waits this long for a host that is down. */
export const TIMEOUT_MS = 2000

/** Returns the reports of the servers at these addresses, and of the members that they list. */
export const askForReports = async (addresses: readonly Address[], flags: TlsFlags): Promise<readonly Report[]> => {
  const dial = dialOf(flags)
  const sightings = await survey(addresses, {
    send: (address, word) => fourLetter(address, word, TIMEOUT_MS, dial),
    readMembership: () => Promise.resolve(undefined),
  })
  return sightings.flatMap(({ report }) => report ?? [])
}

/** Returns the client address of each folder's server. */
export const addressesIn = ({ folders }: ExistingEnsemble): readonly Address[] =>
  folders.map(({ spec }) => ({ host: spec.host, port: spec.client }))

/** Returns a server of this ensemble that serves clients, if one responds to the admin's certificate. */
export const findServing = async (existing: ExistingEnsemble): Promise<ServerId | undefined> => {
  const [trusted, own] = [path.join(existing.out, FILES.trusted), path.join(existing.out, FILES.admin)]
  if (![trusted, own].every(existsSync)) return undefined
  const reports = await askForReports(addressesIn(existing), {
    tlsCa: Buffer.from(readPemFile(trusted)),
    tlsKey: Buffer.from(readPemFile(own)),
  })
  return reports.find(({ problem }) => problem === undefined)?.id
}
