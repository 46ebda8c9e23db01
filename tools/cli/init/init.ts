/** Chooses the task of `zab init` from its options. src/operator/folders performs it. */
import path from 'node:path'
import { type Either, isLeft, map, right, tryCatch } from 'fp-ts/lib/Either.js'
import type { Report } from '../../../src/admin/report.js'
import type { ServerId } from '../../../src/core/configuration.js'
import { readTextSync } from '../../../src/host/node/small-file.js'
import { InputError } from '../../../src/host/small-file.js'
import {
  issueApplication,
  prepareRestore,
  renewCertificates,
  revokeClient,
} from '../../../src/operator/folders/commands.js'
import { createEnsemble, createPlaintextEnsemble } from '../../../src/operator/folders/create.js'
import { FILES, type Layout, locationOf } from '../../../src/operator/folders/layout.js'
import { type OrRefusal, refuse } from '../../../src/operator/folders/refusal.js'
import { addressesIn, type ExistingEnsemble, type LiveMembers } from '../../../src/operator/folders/roster.js'
import { makeEnsembleId, makeSessionSecret } from '../../../src/operator/folders/secrets.js'
import { parseServerSpecs, type ServerSpec, TLS_CLIENT_PORT } from '../../../src/operator/folders/server-specs.js'
import type { Written } from '../../../src/operator/folders/write.js'
import { membersOf } from '../../../src/operator/members/change-members.js'
import { liveEnsembleOf } from '../../../src/operator/members/live-ensemble.js'
import { askForReports } from '../../../src/operator/survey/access.js'
import { isLoopbackHost } from '../../../src/addresses/host-port.js'
import { DEFAULT_CLIENT_PORT, planLocalServer } from '../../local/layout.js'
import { networkOf } from '../client/credentials.js'
import { zabCommand } from '../invocation.js'
import { folderHost } from './host.js'
import {
  type InitReport,
  reportApplication,
  reportCreated,
  reportForRestore,
  reportRenewed,
  reportRevoked,
} from './report.js'

export interface InitOptions extends Layout {
  readonly hosts: string | undefined
  readonly observerHosts: string | undefined
  readonly insecureLoopback: boolean
  readonly renew: boolean
  /** If true, the given hosts replace the members in the folders of a stopped ensemble. */
  readonly forRestore: boolean
  /** The name of an application that needs its own certificate. */
  readonly application?: string | undefined
  /** The name of a client whose certificates the servers must refuse. */
  readonly revoke?: string | undefined
}

/** Performs the task that the options name. */
export const init = async (options: InitOptions): Promise<OrRefusal<InitReport>> => {
  const { application, forRestore, hosts = '', insecureLoopback, observerHosts, out, renew, revoke } = options
  const [task, other] = [
    renew && '--renew',
    application !== undefined && '--application',
    revoke !== undefined && '--revoke',
  ].filter(Boolean)
  if (task && (other || hosts !== '' || observerHosts !== undefined || forRestore))
    return refuse(
      'bad-request',
      `${task} takes no hosts and no other task. To add a server, run ${zabCommand('member', 'add', 'HOST')}`,
    )
  if (renew) return reported(renewCertificates(folderHost, out, findLive), reportRenewed)
  if (revoke !== undefined)
    return reported(revokeClient(folderHost, out, revoke, findLive), (written) => reportRevoked(written, revoke))
  if (application !== undefined)
    return reported(issueApplication(folderHost, out, application), () => reportApplication(out, application))
  if (hosts === '') return refuse('bad-request', 'no servers given. List their hosts, as in --hosts a,b,c')
  if (forRestore)
    return insecureLoopback
      ? refuse('bad-request', '--for-restore requires an ensemble with TLS')
      : reported(prepareRestore(folderHost, out, { hosts, observerHosts }, findServing), reportForRestore)
  const specs = parseServerSpecs(hosts, observerHosts, insecureLoopback ? DEFAULT_CLIENT_PORT : TLS_CLIENT_PORT)
  if (isLeft(specs)) return refuse('bad-request', specs.left)
  return insecureLoopback
    ? createPlaintext(specs.right, options)
    : reported(createEnsemble(folderHost, options, specs.right), (written) =>
        reportCreated(specs.right, options, written.expiresAtMs),
      )
}

const reported = async (task: Promise<OrRefusal<Written>>, report: (written: Written) => InitReport) =>
  map((written: Written): InitReport => ({ ...report(written), notes: written.notes }))(await task)

/** Writes an ensemble for `--insecure-loopback`, with the settings of `zab start`. */
const createPlaintext = async (specs: readonly ServerSpec[], layout: Layout): Promise<OrRefusal<InitReport>> => {
  const remote = specs.find(({ host }) => !isLoopbackHost(host))
  if (remote !== undefined)
    return refuse(
      'bad-request',
      `${remote.host} is not a loopback address. Use 127.0.0.1, or remove --insecure-loopback`,
    )
  const { randomBytes } = folderHost
  const shared = { ensembleId: makeEnsembleId(randomBytes), sessionSecrets: makeSessionSecret(randomBytes).reveal() }
  const zooCfgOf = (spec: ServerSpec): string =>
    planLocalServer(spec, specs, locationOf(spec, layout), { serverId: spec.id, ...shared }).zooCfg
  return map(() => reportCreated(specs, layout))(await createPlaintextEnsemble(folderHost, layout, specs, zooCfgOf))
}

/** Returns the reports of the servers that respond to the admin's certificate, or Left if its files are damaged. */
const askServers = async (ensemble: ExistingEnsemble): Promise<Either<string, readonly Report[]>> => {
  const [trusted, own] = [path.join(ensemble.out, FILES.trusted), path.join(ensemble.out, FILES.admin)]
  const [tlsCa, tlsKey] = [readTextSync(trusted), readTextSync(own)]
  if (isLeft(tlsCa) || isLeft(tlsKey)) return right([])
  const network = tryCatch(
    () => networkOf({ tlsCa: tlsCa.right, tlsKey: tlsKey.right }),
    () => `cannot load ${own} and ${trusted}. Run ${zabCommand('init', '--renew')}, and repeat this command`,
  )
  return isLeft(network) ? network : right(await askForReports(network.right, addressesIn(ensemble)))
}

const findServing = async (ensemble: ExistingEnsemble): Promise<ServerId | undefined> => {
  const reports = await askServers(ensemble)
  if (isLeft(reports)) throw new InputError(reports.left)
  return reports.right.find(({ problem }) => problem === undefined)?.id
}

/** Returns the live members. Damaged admin files count as no response, because a renewal repairs them. */
const findLive = async (ensemble: ExistingEnsemble): Promise<LiveMembers | undefined> => {
  const reports = await askServers(ensemble)
  const live = isLeft(reports) ? undefined : liveEnsembleOf(reports.right)
  return live && membersOf(live)
}
