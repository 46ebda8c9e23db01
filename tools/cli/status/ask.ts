/** Collects the reports of an ensemble's servers for `zab member` and `zab init --for-restore`. */
import { existsSync } from 'node:fs'
import path from 'node:path'
import type { ServerId } from '../../../src/core/configuration.js'
import { askForReports } from '../../../src/operator/survey/access.js'
import type { Address } from '../../../src/service/configuration/host.js'
import type { ExistingEnsemble } from '../../../src/operator/folders/existing-ensemble.js'
import { FILES } from '../../../src/operator/folders/layout.js'
import { readPemFile } from '../../../src/operator/folders/pem-file.js'
import { networkOf } from '../client/network.js'

/** Returns the client address of each folder's server. */
export const addressesIn = ({ folders }: ExistingEnsemble): readonly Address[] =>
  folders.map(({ spec }) => ({ host: spec.host, port: spec.client }))

/** Returns a server of this ensemble that serves clients, if one responds to the admin's certificate. */
export const findServing = async (existing: ExistingEnsemble): Promise<ServerId | undefined> => {
  const [trusted, own] = [path.join(existing.out, FILES.trusted), path.join(existing.out, FILES.admin)]
  if (![trusted, own].every(existsSync)) return undefined
  const network = networkOf({ tlsCa: readPemFile(trusted), tlsKey: readPemFile(own) })
  const reports = await askForReports(network, addressesIn(existing))
  return reports.find(({ problem }) => problem === undefined)?.id
}
