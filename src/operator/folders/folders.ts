/** Writes the output of `zab init`: one folder per server, one for clients and one for the CA. */
import { existsSync, mkdirSync } from 'node:fs'
import path from 'node:path'
import { replaceFile } from '../../../oracle/runners/launcher/directory.js'
import type { ServerPlan } from '../../../oracle/runners/launcher/plan.js'
import type { ServerSpec } from './server-specs.js'
import { advertisedEnsembleOf } from './server-specs.js'
import { serverSubjectOf } from '../../configuration/generated.js'
import type { Configuration } from '../../core/configuration.js'
import { DIRECTORY_MODE } from '../../storage/node/file-system.js'
import { makeEnsembleId, makeSessionSecret, makeSuperuser } from './secrets.js'
import type { Identity } from '../node/x509.js'
import { freeRankAmong, issue, makeAuthority, reissue } from '../node/x509.js'
import { writeClientFiles } from './client-files.js'
import { folderIdsIn, type SharedSettings } from './existing-ensemble.js'
import { folderOf, hostPathsOf, type Layout, locationOf, writeZooCfg, FILES, SERVER_FILES } from './layout.js'
import { readPemFile } from './pem-file.js'
import { ADMIN, secureZooCfg } from './zoo-cfg.js'

/** Writes the files of a new TLS ensemble, and returns one plan per server. */
export const writeSecureEnsemble = async (
  specs: readonly ServerSpec[],
  layout: Layout,
): Promise<readonly ServerPlan[]> => {
  const { out } = layout
  const authority = await makeAuthority()
  const { password, superDigest } = makeSuperuser()
  const values = { ensembleId: makeEnsembleId() }
  const shared = { superDigest, sessionSecrets: makeSessionSecret(), values, revocationLists: '' }
  const ensemble = advertisedEnsembleOf(specs)
  replaceFile(path.join(out, FILES.authorityKey), authority.key)
  replaceFile(path.join(out, FILES.authority), authority.certificate)
  const plans: ServerPlan[] = []
  for (const spec of specs) plans.push(await writeServer(spec, ensemble, shared, layout))
  replaceFile(path.join(out, FILES.trusted), authority.certificate)
  replaceFile(path.join(out, FILES.adminPassword), `${password}\n`)
  // Client certificates expire last, because no metric monitors their expiry and all applications share the same
  // certificate.
  writeStore(path.join(out, FILES.admin), await issue(authority, plans.length, ADMIN))
  writeStore(path.join(out, FILES.program), await issue(authority, plans.length + 1, 'CN=program'))
  writeClientFiles(out, ensemble)
  return plans
}

/**
 * Writes the folder of a server that joins a running or restored ensemble. Such a server must never found an ensemble
 * with other empty servers, so it gets `db.autocreate=false`.
 */
export const writeAddedServer = (
  spec: ServerSpec,
  ensemble: Configuration,
  ensembleId: string | undefined,
  shared: SharedSettings,
  layout: Layout,
): Promise<ServerPlan> =>
  writeServer(spec, ensemble, { ...shared, values: { ...shared.values, ensembleId, 'db.autocreate': false } }, layout)

/** Writes a server's folder with a new certificate. Its zoo.cfg comes last, so a folder that has one is complete. */
const writeServer = async (
  spec: ServerSpec,
  ensemble: Configuration,
  shared: SharedSettings,
  layout: Layout,
): Promise<ServerPlan> => {
  const { out } = layout
  const authority = readAuthority(out)
  const rank = freeRankAmong(serverStoresIn(out).map(readPemFile))
  const own = await issue(authority, rank, serverSubjectOf(spec.id), spec.host)
  const plan = {
    ...locationOf(spec, layout),
    zooCfg: secureZooCfg(spec, ensemble, shared, hostPathsOf(layout, spec.id)),
  }
  // This fails if a concurrent command has taken the id.
  mkdirSync(plan.directory, DIRECTORY_MODE)
  replaceFile(path.join(out, FILES.lastId), `${plan.id}\n`)
  replaceFile(path.join(plan.directory, SERVER_FILES.authority), authority.certificate + shared.revocationLists)
  writeStore(path.join(plan.directory, SERVER_FILES.own), own)
  writeZooCfg(plan, layout)
  return plan
}

const readAuthority = (out: string): Identity => {
  const read = (name: string): string => readPemFile(path.join(out, name))
  return { certificate: read(FILES.authority), key: read(FILES.authorityKey) }
}

const serverStoresIn = (out: string): readonly string[] =>
  folderIdsIn(out)
    .map((id) => path.join(folderOf(out, id), SERVER_FILES.own))
    .filter(existsSync)

/** Replaces all server and client certificates in `out`, and returns their paths. */
export const renewCertificates = async (out: string): Promise<readonly string[]> => {
  const authority = readAuthority(out)
  const clients = [FILES.admin, FILES.program].map((name) => path.join(out, name)).filter(existsSync)
  const stores = [...serverStoresIn(out), ...clients]
  for (const [rank, file] of stores.entries()) writeStore(file, await reissue(authority, rank, readPemFile(file)))
  return stores
}

const writeStore = (file: string, { certificate, key }: Identity): void => replaceFile(file, `${certificate}${key}`)
