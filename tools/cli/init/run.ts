/** Implements `zab init`. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, map, right } from 'fp-ts/lib/Either.js'
import { isLoopbackHost, isSameHost } from '../../../src/service/configuration/host.js'
import type { ServerSpec } from '../../../oracle/runners/launcher/plan.js'
import { planLocalServer } from '../../local/layout.js'
import { makeEnsembleId, makeSessionSecret } from '../../local/superuser.js'
import { type Layout, locationOf, writeZooCfg, FILES, SERVER_FILES } from '../../provision/layout.js'
import { parseServerSpecs } from '../../provision/server-specs.js'
import type { InitReport } from './report.js'
import { checkTolerance, reportAdded, reportOf, reportRenewed, votersIn } from './report.js'
import { type ExistingEnsemble, readExistingEnsemble, readLastId } from '../../provision/existing-ensemble.js'

const CLIENT_PORT = 2181
const TLS_CLIENT_PORT = 2281

export interface InitOptions extends Layout {
  readonly hosts: string | undefined
  readonly observerHosts: string | undefined
  readonly insecureLoopback: boolean
  readonly renew: boolean
  /** If true, adds the given servers to an existing ensemble. */
  readonly add: boolean
}

/**
 * Creates or extends an ensemble, or renews its certificates. If the options are invalid, returns Left and writes no
 * files.
 */
export const init = async (options: InitOptions): Promise<Either<string, InitReport>> => {
  const { out, hosts = '' } = options
  if (options.renew)
    return hosts === '' && options.observerHosts === undefined && !options.add
      ? renew(out)
      : left('--renew applies to all existing servers and takes no hosts. To add servers, run --add separately')
  if (options.add)
    return options.insecureLoopback
      ? left('--add requires a TLS ensemble. Without TLS, follow docs/reconfiguration.md')
      : addServers(options)
  if (hosts === '') return left('no servers given. List their hosts, as in --hosts a,b,c')
  const specs = parseServerSpecs(hosts, options.observerHosts, options.insecureLoopback ? CLIENT_PORT : TLS_CLIENT_PORT)
  if (specs._tag === 'Left') return specs
  const shared = checkSharedHosts(specs.right, options)
  if (shared !== undefined) return left(shared)
  if (existsSync(out) && readdirSync(out).length > 0)
    return left(
      `${out} is not empty. Use --out-dir to choose another directory, --renew to renew certificates, or --add to add servers`,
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
  return right(reportOf(plans, layout))
}

/** Writes the server folders and certificates of a TLS ensemble, and returns the instructions for starting it. */
const writeSecure = async (specs: readonly ServerSpec[], layout: Layout): Promise<Either<string, InitReport>> => {
  const { writeSecureEnsemble } = await import('../../provision/folders.js')
  const { expiryDateOf } = await import('../../provision/certificates.js')
  const plans = await writeSecureEnsemble(specs, layout)
  const firstToExpire = path.join(plans[0]?.directory ?? '', SERVER_FILES.own)
  return right(reportOf(plans, layout, expiryDateOf(readFileSync(firstToExpire, 'utf8'))))
}

/** Renews the certificates of the ensemble in `out`. Returns Left if the CA's files are missing. */
const renew = async (out: string): Promise<Either<string, InitReport>> => {
  const { renewCertificates } = await import('../../provision/folders.js')
  const missing = checkAuthorityFiles(out)
  if (missing !== undefined) return left(missing)
  const { expiryDateOf } = await import('../../provision/certificates.js')
  const files = await renewCertificates(out)
  return right(reportRenewed(files, expiryDateOf(readFileSync(files[0] ?? '', 'utf8'))))
}

/** Writes the folders of new servers for the TLS ensemble in `out`, and returns the instructions for adding them. */
const addServers = async (options: InitOptions): Promise<Either<string, InitReport>> => {
  const { observerHosts, out, hosts = '' } = options
  const missing = checkAuthorityFiles(out)
  if (missing !== undefined) return left(missing)
  const existing = readExistingEnsemble(out)
  if (existing._tag === 'Left') return existing
  const specs = parseServerSpecs(hosts, observerHosts, TLS_CLIENT_PORT, existing.right.specs, readLastId(out))
  if (specs._tag === 'Left') return specs
  if (specs.right.length === 0) return left('no servers to add. List their hosts with --hosts or --observer-hosts')
  if (votersIn(specs.right).length > 1)
    return left(
      'adding several voters at once could lose acknowledged writes. Give --hosts one host, and finish the printed ' +
        'steps before you add the next. See docs/reconfiguration.md',
    )
  const ensemble = { ...existing.right, isForSystemd: options.isForSystemd || existing.right.isForSystemd }
  const shared = checkSharedHosts([...ensemble.specs, ...specs.right], ensemble)
  if (shared !== undefined) return left(shared)
  const { writeAddedServers } = await import('../../provision/folders.js')
  const promoted = secondVoterIn(specs.right, ensemble)
  const joining = specs.right.map((spec): ServerSpec => (spec === promoted ? { ...spec, role: 'observer' } : spec))
  const report = reportAdded(await writeAddedServers(joining, ensemble), joining, ensemble, promoted)
  return right({ ...report, warning: checkTolerance([...ensemble.specs, ...specs.right]) })
}

/**
 * Returns the added voter if it must first join as an observer. An empty server does not vote, and without
 * reconfiguration, a sole voter would need that vote to lead again.
 */
const secondVoterIn = (added: readonly ServerSpec[], { shared, specs }: ExistingEnsemble): ServerSpec | undefined =>
  !shared.reconfigEnabled && votersIn(specs).length === 1 ? votersIn(added)[0] : undefined

/** Returns an error message if two servers would use the same directories on one host. */
const checkSharedHosts = (specs: readonly ServerSpec[], { isForSystemd }: Layout): string | undefined => {
  const second = specs.find(({ host }, index) => specs.slice(0, index).some((other) => isSameHost(other.host, host)))
  return isForSystemd && second !== undefined
    ? `${second.host} has two servers, but --systemd allows one per host. Choose another host`
    : undefined
}

/** Returns an error message if the CA's certificate or key is missing. */
const checkAuthorityFiles = (out: string): string | undefined => {
  const missing = [FILES.authority, FILES.authorityKey].find((name) => !existsSync(path.join(out, name)))
  return missing === undefined
    ? undefined
    : `${path.join(out, missing)} is missing. Point --out-dir to the output of zab init, including its authority folder`
}
