/** Writes the output of `zab init`: one folder per server, one for clients and one for the CA. */
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { removalOf, removedMembersIn } from '../../src/configuration/server-lines.js'
import { ensembleProperties } from '../../src/service/configuration/ensemble.js'
import { renderProperties } from '../../src/service/configuration/properties.js'
import { replaceFile } from '../../oracle/runners/launcher/directory.js'
import type { ServerPlan, ServerSpec } from '../../oracle/runners/launcher/plan.js'
import { advertisedEnsembleOf } from '../../oracle/runners/launcher/plan.js'
import { GENERATED_TIMING, serverSubjectOf } from '../../src/configuration/generated.js'
import type { Invitation } from '../../src/server/peers/admission.js'
import { makeEnsembleId, makeSessionSecret, makeSuperuser } from '../local/superuser.js'
import type { Identity } from './certificates.js'
import { issue, makeAuthority, reissue } from './certificates.js'
import type { ExistingEnsemble } from './existing-ensemble.js'
import { serverFolders } from './existing-ensemble.js'
import { folderOf, hostPathsOf, type Layout, locationOf, writeZooCfg, FILES, SERVER_FILES } from './layout.js'
import { ADMIN, secureZooCfg } from './zoo-cfg.js'

/** Writes the files of a new TLS ensemble, and returns one plan per server. */
export const writeSecureEnsemble = async (
  specs: readonly ServerSpec[],
  layout: Layout,
): Promise<readonly ServerPlan[]> => {
  const { out } = layout
  const authority = await makeAuthority()
  const { password, superDigest } = makeSuperuser()
  const shared = { ...GENERATED_TIMING, ensembleId: makeEnsembleId(), reconfigEnabled: false }
  const settings = { superDigest, sessionSecrets: makeSessionSecret(), shared }
  const plans = specs.map(planIn({ ...layout, specs, ...settings }))
  for (const [rank, plan] of plans.entries()) await writeServer(plan, layout, authority, rank)
  replaceFile(path.join(out, FILES.authorityKey), authority.key)
  replaceFile(path.join(out, FILES.authority), authority.certificate)
  replaceFile(path.join(out, FILES.trusted), authority.certificate)
  replaceFile(path.join(out, FILES.adminPassword), `${password}\n`)
  // Client certificates expire last, because no metric monitors their expiry and all applications share the same
  // certificate.
  writeStore(path.join(out, FILES.admin), await issue(authority, plans.length, ADMIN))
  writeStore(path.join(out, FILES.program), await issue(authority, plans.length + 1, 'CN=program'))
  return plans
}

/**
 * Writes folders for new servers, and replaces the server lines of the zoo.cfg in every existing folder.
 * An existing folder may later be used to rebuild a lost host. A rebuilt server has no data and knows only the voters
 * in its zoo.cfg, so that file must list them all.
 */
export const writeAddedServers = async (
  added: readonly ServerSpec[],
  existing: ExistingEnsemble,
): Promise<readonly ServerPlan[]> => {
  const { out } = existing
  const specs = [...existing.specs, ...added]
  const removals = existing.removed.map((member) => `${removalOf(member)}\n`).join('')
  const plans = added.map(planIn({ ...existing, specs })).map((plan) => ({ ...plan, zooCfg: plan.zooCfg + removals }))
  const authority = readAuthority(out)
  const { ensembleId, reconfigEnabled } = existing.shared
  const invitation = reconfigEnabled ? { issuedAtMs: Date.now(), ensembleId } : undefined
  for (const [index, plan] of plans.entries())
    await writeServer(plan, existing, authority, existing.specs.length + index, invitation)
  const lines = renderProperties(ensembleProperties(advertisedEnsembleOf(specs)))
  for (const { id } of existing.specs) {
    const file = path.join(folderOf(out, id), 'zoo.cfg')
    const kept = readFileSync(file, 'utf8')
      .trimEnd()
      .split('\n')
      .filter((line) => !line.trimStart().startsWith('server.') && removedMembersIn(line).length === 0)
    replaceFile(file, `${kept.join('\n')}\n${lines}${removals}`)
  }
  return plans
}

/** Returns a function that plans one server: its folder in `out`, and a zoo.cfg with the paths on its future host. */
const planIn =
  (ensemble: Omit<ExistingEnsemble, 'removed' | 'revocationLists' | 'unadvertised'>) =>
  (spec: ServerSpec): ServerPlan => ({
    ...locationOf(spec, ensemble),
    zooCfg: secureZooCfg(spec, advertisedEnsembleOf(ensemble.specs), ensemble, hostPathsOf(ensemble, spec.id)),
  })

/** Writes a server's folder with a new certificate. `rank` is the certificate's position in the order of expiry. */
const writeServer = async (
  plan: ServerPlan,
  layout: Layout & Partial<Pick<ExistingEnsemble, 'revocationLists'>>,
  authority: Identity,
  rank: number,
  invitation?: Invitation,
): Promise<void> => {
  writeZooCfg(plan, layout)
  replaceFile(path.join(layout.out, FILES.lastId), `${plan.id}\n`)
  replaceFile(path.join(plan.directory, SERVER_FILES.authority), authority.certificate + (layout.revocationLists ?? ''))
  const own = await issue(authority, rank, serverSubjectOf(plan.id), plan.client.host, invitation)
  writeStore(path.join(plan.directory, SERVER_FILES.own), own)
}

const readAuthority = (out: string): Identity => {
  const read = (name: string): string => readFileSync(path.join(out, name), 'utf8')
  return { certificate: read(FILES.authority), key: read(FILES.authorityKey) }
}

/** Replaces all server and client certificates in `out`, and returns their paths. */
export const renewCertificates = async (out: string): Promise<readonly string[]> => {
  const authority = readAuthority(out)
  const servers = serverFolders(out).map((name) => `${name}/${SERVER_FILES.own}`)
  const stores = [...servers, FILES.admin, FILES.program].filter((name) => existsSync(path.join(out, name)))
  for (const [rank, name] of stores.entries())
    writeStore(path.join(out, name), await reissue(authority, rank, readFileSync(path.join(out, name), 'utf8')))
  return stores.map((name) => path.join(out, name))
}

const writeStore = (file: string, { certificate, key }: Identity): void => replaceFile(file, `${certificate}${key}`)
