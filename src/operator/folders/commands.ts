/** The commands that change an existing init directory. Each computes the new source for `writePlan`. */
import path from 'node:path'
import { isLeft, map, right } from 'fp-ts/lib/Either.js'
import { isGeneratedAuthority } from '../../configuration/generated.js'
import {
  revocationBlocksOf,
  type Revocations,
  revocationsBeyond,
  showRevocations,
} from '../../configuration/revocations.js'
import type { Member, ServerId } from '../../core/configuration.js'
import { clientsOf } from './client-files.js'
import { blocksIn, type Contents } from './contents.js'
import type { FolderHost } from './host.js'
import { clientFilesOf, FILES } from './layout.js'
import { checkNewServer } from './new-server.js'
import { sourceIn } from './read.js'
import { type OrRefusal, refuse } from './refusal.js'
import {
  type ExistingEnsemble,
  serversWithFolder,
  isOutdated,
  type LiveMembers,
  serversWith,
  specOf,
  withCandidate,
  withListedMembers,
  withLiveMembers,
} from './roster.js'
import {
  advertisedMemberOf,
  checkAddresses,
  checkSharedHosts,
  type NewHost,
  parseServerSpecs,
  type ServerSpec,
  TLS_CLIENT_PORT,
  withFreePorts,
} from './server-specs.js'
import { APPLICATION_NAME, revocationsOf, type Source } from './source.js'
import { type Plan, withDirectory, writePlan, type Written } from './write.js'

/** Reads the source, and runs `work` while no other command writes to the directory. */
const withSource = <A>(
  host: Pick<FolderHost, 'files' | 'lock'>,
  out: string,
  work: (source: Source, contents: Contents) => Promise<OrRefusal<A>>,
): Promise<OrRefusal<A>> =>
  withDirectory(host, out, (contents) => map((source: Source) => () => work(source, contents))(sourceIn(contents)))

/** Returns the servers that the directory knows. It refuses whatever a later write would, such as an edit. */
export const readEnsemble = (
  host: Pick<FolderHost, 'files' | 'lock'>,
  out: string,
): Promise<OrRefusal<ExistingEnsemble>> => withSource(host, out, ({ ensemble }) => Promise.resolve(right(ensemble)))

/** Writes what `decide` makes of the source. */
const update = (
  host: FolderHost,
  out: string,
  decide: (source: Source, contents: Contents) => OrRefusal<Plan> | Promise<OrRefusal<Plan>>,
): Promise<OrRefusal<Written>> =>
  withSource(host, out, async (source, contents) => {
    const plan = await decide(source, contents)
    return isLeft(plan) ? plan : writePlan(host, contents, plan.right)
  })

/** Returns the plan that updates the source from the running servers. An old copy may also lack their revocations. */
const planFromLive = (source: Source, live: LiveMembers, purpose: Plan['purpose']): Plan => {
  const later = revocationsBeyond(revocationsOf(source), live.revocations)
  const note = `this directory lacked the revocations ${showRevocations(later)}. It now has them, and new certificates for its clients among them`
  return {
    source: { ...withRevocations(source, later), ensemble: withLiveMembers(source.ensemble, live) },
    purpose,
    knowsMembers: true,
    ...(later.size > 0 && { note }),
  }
}

const withRevocations = (source: Source, added: Revocations): Source => ({
  ...source,
  trusted: [...source.trusted, ...revocationBlocksOf(added)],
})

/** Gives every live member a folder with the live lines and ensemble id, and deletes the folders of removed servers. */
export const refreshFolders = (host: FolderHost, out: string, live: LiveMembers): Promise<OrRefusal<Written>> =>
  update(host, out, (source): OrRefusal<Plan> => {
    const note = `${out} keeps its members, because another command has recorded later ones than the leader has reported`
    return isOutdated(live, source.ensemble)
      ? right({ source, purpose: 'refresh', note })
      : right(planFromLive(source, live, 'refresh'))
  })

/**
 * Refreshes the folders, and writes one for a new observer. It gets an unused id, so no two hosts share an id.
 * @param leaving the member that leaves as the new server joins
 */
export const issueServer = (
  host: FolderHost,
  out: string,
  entry: NewHost,
  live: LiveMembers,
  leaving: ServerId | undefined,
): Promise<OrRefusal<Written & { readonly member: Member }>> =>
  withSource(host, out, async (before, contents) => {
    const refreshed = planFromLive(before, live, 'issue')
    const current = refreshed.source.ensemble
    const staying = serversWith(current, 'member')
      .map(specOf)
      .filter(({ id }) => id !== leaving)
    const spec: ServerSpec = { id: current.lastId + 1, role: 'observer', ...withFreePorts(entry, staying) }
    const problem = checkSharedHosts([...staying, spec], current) ?? checkAddresses([...staying, spec])
    if (problem !== undefined) return refuse('bad-request', problem)
    const source = { ...refreshed.source, ensemble: withCandidate(current, spec, leaving) }
    const settled = checkNewServer(source, spec.id, current, live.sessionKeyIds)
    if (isLeft(settled)) return settled
    const written = await writePlan(host, contents, { ...refreshed, source, newIds: [spec.id] })
    return isLeft(written) ? written : right({ ...written.right, member: advertisedMemberOf(spec) })
  })

/**
 * Replaces the certificates of all servers and clients.
 * @param findLive returns the live members, which another copy of the directory may have changed. Without a leader, the
 * last known ones count.
 */
export const renewCertificates = (
  host: FolderHost,
  out: string,
  findLive: (ensemble: ExistingEnsemble) => Promise<LiveMembers | undefined> = () => Promise.resolve(undefined),
): Promise<OrRefusal<Written>> =>
  update(host, out, async (source): Promise<OrRefusal<Plan>> => {
    const live = await findLive(source.ensemble)
    return live === undefined
      ? right({
          source,
          purpose: 'renew',
          note: 'no leader has responded, so the last known members have got certificates',
        })
      : right(planFromLive(source, live, 'renew'))
  })

/**
 * Revokes every certificate that a client has had, and gives it a new one if the authority is present.
 * @param findLive as for a renewal
 */
export const revokeClient = (
  host: FolderHost,
  out: string,
  name: string,
  findLive: (ensemble: ExistingEnsemble) => Promise<LiveMembers | undefined>,
): Promise<OrRefusal<Written>> =>
  update(host, out, async (before, contents): Promise<OrRefusal<Plan>> => {
    const known = clientsOf(before)
    if (!known.includes(name))
      return refuse(
        'bad-request',
        `${out} has no client "${name}", but only ${known.join(', ')}. For a colleague's application, first use --application`,
      )
    const issuers = [FILES.authority, clientFilesOf(name).store].flatMap(
      (file) => host.certificates.inspect(blocksIn(contents, file).join(''))?.issuer ?? [],
    )
    if (!issuers.every((issuer) => isGeneratedAuthority(issuer)))
      return refuse('bad-request', `${name} uses your own CA. Revoke it as in docs/hand-written.md#revocation-lists`)
    const live = await findLive(before.ensemble)
    const plan: Plan = live ? planFromLive(before, live, 'refresh') : { source: before, purpose: 'refresh' }
    // Using the time also covers a generation that another copy of the directory has issued, and no server reports.
    const generation = Math.max(Math.floor(Date.now() / 1000), (revocationsOf(plan.source).get(name) ?? 0) + 1)
    return right({ ...plan, source: withRevocations(plan.source, new Map([[name, generation]])) })
  })

/**
 * Makes the given hosts the members, before a restore. A host that has a folder keeps its id and its certificate.
 * @param findServing returns a server that still serves clients, if it reaches one
 */
export const prepareRestore = (
  host: FolderHost,
  out: string,
  { hosts, observerHosts }: { readonly hosts: string; readonly observerHosts?: string | undefined },
  findServing: (ensemble: ExistingEnsemble) => Promise<ServerId | undefined>,
): Promise<OrRefusal<Written>> =>
  update(host, out, async (before): Promise<OrRefusal<Plan>> => {
    const { ensemble } = before
    const present = serversWithFolder(ensemble).map(specOf)
    const specs = parseServerSpecs(hosts, observerHosts, TLS_CLIENT_PORT, present, ensemble.lastId)
    if (isLeft(specs)) return refuse('bad-request', specs.left)
    const shared = checkSharedHosts(specs.right, ensemble)
    if (shared !== undefined) return refuse('bad-request', shared)
    const source = { ...before, ensemble: { ...withListedMembers(ensemble, specs.right), founders: [] } }
    const newIds = specs.right.map(({ id }) => id).filter((id) => id > ensemble.lastId)
    const unsettled = newIds.map((id) => checkNewServer(source, id, ensemble)).find(isLeft)
    if (unsettled !== undefined) return unsettled
    const serving = await findServing(ensemble)
    const remedy = 'To change a running ensemble, use zab member. To restore it, stop all servers first'
    return serving === undefined
      ? right({ source, purpose: 'issue', newIds, knowsMembers: true })
      : refuse('still-serves', `server ${serving} still serves. ${remedy}`)
  })

/** The admin and the servers have more rights than an application, and `authority.pem` is the clients' trust store. */
const RESERVED_NAME = /^(admin|program|authority|server-\d+)$/

/** Gives an application a client file, and a certificate with the subject `CN=name`. A repetition keeps both. */
export const issueApplication = (host: FolderHost, out: string, name: string): Promise<OrRefusal<Written>> =>
  update(host, out, (source, { files }): OrRefusal<Plan> => {
    if (source.applications.includes(name)) return right({ source, purpose: 'issue' })
    if (!APPLICATION_NAME.test(name) || RESERVED_NAME.test(name)) {
      const rule = 'Use at most 64 lower-case letters, digits and hyphens, begin with a letter'
      return refuse(
        'bad-request',
        `"${name}" cannot name an application. ${rule}, and avoid admin, program, authority and server-N`,
      )
    }
    const taken = Object.values(clientFilesOf(name)).find((file) => files.has(file))
    return taken === undefined
      ? right({ source: { ...source, applications: [...source.applications, name] }, purpose: 'issue' })
      : refuse('bad-request', `${path.join(out, taken)} is not from zab init. Move it away, or choose another name`)
  })
