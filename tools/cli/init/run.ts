/** Implements `zab init`. */
import { existsSync, readdirSync } from 'node:fs'
import path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, map, right } from 'fp-ts/lib/Either.js'
import { isLoopbackHost } from '../../../src/service/configuration/host.js'
import { advertisedEnsembleOf, type ServerSpec } from '../../../src/operator/folders/server-specs.js'
import { planLocalServer } from '../../local/layout.js'
import { readPemFile } from '../../../src/operator/folders/pem-file.js'
import { makeEnsembleId, makeSessionSecret } from '../../../src/operator/folders/secrets.js'
import { writeClientFile } from '../../../src/operator/folders/client-files.js'
import {
  currentMembersIn,
  type ExistingEnsemble,
  readExistingEnsemble,
  readSharedSettings,
} from '../../../src/operator/folders/existing-ensemble.js'
import {
  checkAuthorityFiles,
  folderOf,
  type Layout,
  locationOf,
  writeZooCfg,
  FILES,
  SERVER_FILES,
} from '../../../src/operator/folders/layout.js'
import { updateFolders } from '../../../src/operator/folders/refresh.js'
import { checkSharedHosts, parseServerSpecs, TLS_CLIENT_PORT } from '../../../src/operator/folders/server-specs.js'
import { zabCommand } from '../invocation.js'
import { findServing } from '../status/ask.js'
import type { InitReport } from './report.js'
import { checkTolerance, describeMissingFolder, reportForRestore, reportOf, reportRenewed } from './report.js'

const CLIENT_PORT = 2181

export interface InitOptions extends Layout {
  readonly hosts: string | undefined
  readonly observerHosts: string | undefined
  readonly insecureLoopback: boolean
  readonly renew: boolean
  /** If true, the given hosts replace the members in the folders of a stopped ensemble. */
  readonly forRestore: boolean
}

/**
 * Creates an ensemble, prepares its restore or renews its certificates. If the options are invalid, returns Left and
 * writes no files.
 */
export const init = async (options: InitOptions): Promise<Either<string, InitReport>> => {
  const { out, hosts = '' } = options
  if (options.renew)
    return hosts === '' && options.observerHosts === undefined && !options.forRestore
      ? renew(out)
      : left(
          `--renew applies to all existing servers and takes no hosts. To add a server, run ${zabCommand('member', 'add', 'HOST')}`,
        )
  if (hosts === '') return left('no servers given. List their hosts, as in --hosts a,b,c')
  if (options.forRestore)
    return options.insecureLoopback
      ? left('--for-restore requires an ensemble with TLS')
      : prepareRestore(hosts, options)
  const specs = parseServerSpecs(hosts, options.observerHosts, options.insecureLoopback ? CLIENT_PORT : TLS_CLIENT_PORT)
  if (specs._tag === 'Left') return specs
  const shared = checkSharedHosts(specs.right, options)
  if (shared !== undefined) return left(shared)
  if (existsSync(out) && readdirSync(out).length > 0)
    return left(
      `${out} is not empty. Use --out-dir to choose another directory, --renew to renew certificates, or zab member to change the servers`,
    )
  const written = options.insecureLoopback
    ? writePlaintext(specs.right, options)
    : await writeSecure(specs.right, options)
  return map((report: InitReport) => ({ ...report, warning: checkTolerance(specs.right) }))(written)
}

/** Writes the server folders of an ensemble without TLS. Returns Left unless every host is a loopback address. */
const writePlaintext = (specs: readonly ServerSpec[], layout: Layout): Either<string, InitReport> => {
  const remote = specs.find(({ host }) => !isLoopbackHost(host))
  if (remote !== undefined)
    return left(`${remote.host} is not a loopback address. Use 127.0.0.1, or remove --insecure-loopback`)
  const shared = { ensembleId: makeEnsembleId(), sessionSecrets: makeSessionSecret().reveal() }
  const plans = specs.map((spec) => {
    const location = locationOf(spec, layout)
    return planLocalServer(spec, specs, location, { serverId: spec.id, ...shared })
  })
  for (const plan of plans) writeZooCfg(plan, layout)
  writeClientFile(path.join(layout.out, FILES.programClient), advertisedEnsembleOf(specs))
  return right(reportOf(plans, layout))
}

/** Writes the server folders and certificates of a TLS ensemble, and returns the instructions for starting it. */
const writeSecure = async (specs: readonly ServerSpec[], layout: Layout): Promise<Either<string, InitReport>> => {
  const { writeSecureEnsemble } = await import('../../../src/operator/folders/folders.js')
  const { expiryDateOf } = await import('../../../src/operator/node/x509.js')
  const plans = await writeSecureEnsemble(specs, layout)
  const firstToExpire = path.join(plans[0]?.directory ?? '', SERVER_FILES.own)
  return right(reportOf(plans, layout, expiryDateOf(readPemFile(firstToExpire))))
}

/** Renews the certificates of the ensemble in `out`. Returns Left if the CA's files are missing. */
const renew = async (out: string): Promise<Either<string, InitReport>> => {
  const { renewCertificates } = await import('../../../src/operator/folders/folders.js')
  const missing = checkAuthorityFiles(out)
  if (missing !== undefined) return left(missing)
  const { expiryDateOf } = await import('../../../src/operator/node/x509.js')
  const files = await renewCertificates(out)
  const report = reportRenewed(files, expiryDateOf(readPemFile(files[0] ?? '')))
  const read = readExistingEnsemble(out)
  const listed = read._tag === 'Left' ? [] : currentMembersIn(read.right)
  const skipped = listed.find(({ id }) => !existsSync(folderOf(out, id)))
  return right({ ...report, warning: skipped && describeMissingFolder(skipped) })
}

/** Rewrites the folders in `out` for the given members. A host that has a folder keeps its id and its certificate. */
const prepareRestore = async (hosts: string, options: InitOptions): Promise<Either<string, InitReport>> => {
  const { observerHosts, out } = options
  const missing = checkAuthorityFiles(out)
  if (missing !== undefined) return left(missing)
  const read = readExistingEnsemble(out)
  if (read._tag === 'Left') return read
  const existing = read.right
  const present = existing.folders.map(({ spec }) => spec)
  const parsed = parseServerSpecs(hosts, observerHosts, TLS_CLIENT_PORT, present, existing.lastId)
  if (parsed._tag === 'Left') return parsed
  const specs = parsed.right.toSorted((one, other) => one.id - other.id)
  const shared = readSharedSettings(existing)
  if (shared._tag === 'Left') return shared
  const problem = checkSharedHosts(specs, existing) ?? (await checkStopped(existing))
  if (problem !== undefined) return left(problem)
  const { writeAddedServer } = await import('../../../src/operator/folders/folders.js')
  const [ensemble, { ensembleId }] = [advertisedEnsembleOf(specs), existing.folders[0].settings]
  for (const spec of specs.filter(({ id }) => id > existing.lastId))
    await writeAddedServer(spec, ensemble, ensembleId, shared.right, existing)
  const written = readExistingEnsemble(out)
  if (written._tag === 'Left') return written
  // The old folders stay until the restored ensemble serves, so that a corrected command finds their ids again.
  updateFolders(written.right, ensemble, ensembleId)
  const dropped = present.filter(({ id }) => specs.every((spec) => spec.id !== id))
  return right({ ...reportForRestore(specs, dropped, existing), warning: checkTolerance(specs) })
}

/** Returns an error message if the ensemble serves, because its members would lose their folders. */
const checkStopped = async (existing: ExistingEnsemble): Promise<string | undefined> => {
  const serving = await findServing(existing)
  return serving === undefined
    ? undefined
    : `server ${serving} still serves. To change a running ensemble, use zab member. To restore it, stop all servers first`
}
