/** Reads back an ensemble that `zab init` generated. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right, traverseArray, tryCatch } from 'fp-ts/lib/Either.js'
import { showError } from '../../src/service/configuration/error.js'
import { parseId } from '../../src/service/configuration/server-line.js'
import type { Secret } from '../../src/service/secret.js'
import type { GENERATED_TIMING } from '../../src/configuration/generated.js'
import type { Member } from '../../src/core/configuration.js'
import { removedMembersIn } from '../../src/configuration/server-lines.js'
import type { Settings } from '../../src/configuration/settings.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { problemOf } from '../../src/host/runtime/problem.js'
import { revocationListsIn } from '../../src/transport/node/tls/pem.js'
import type { ServerSpec } from '../../oracle/runners/launcher/plan.js'
import { type Layout, SYSTEMD_PATHS, FILES, SERVER_FILES } from './layout.js'

export interface ExistingEnsemble extends Layout {
  readonly specs: readonly ServerSpec[]
  /** The servers whose line has no client address in some folder. */
  readonly unadvertised: readonly ServerSpec[]
  readonly superDigest: Secret
  /** Undefined if the ensemble uses ZooKeeper's public session passwords. */
  readonly sessionSecrets: Secret | undefined
  readonly shared: SharedValues
  /** The servers that have no folder, but a line or a comment in another one. */
  readonly removed: readonly Member[]
  /** The revocation lists in every server's trust store, in PEM format. Empty if there are none. */
  readonly revocationLists: string
}

/** The values that must be equal on all servers, apart from secrets, by their keys in zoo.cfg. */
type SharedValues = Readonly<Record<keyof typeof GENERATED_TIMING, number>> & {
  readonly ensembleId: string | undefined
  readonly reconfigEnabled: boolean
  readonly 'ssl.crl'?: true | undefined
  readonly 'ssl.quorum.crl'?: true | undefined
}

const sharedValuesOf = (settings: Settings): SharedValues => ({
  ensembleId: settings.ensembleId,
  reconfigEnabled: settings.reconfigEnabled,
  tickTime: settings.tickTimeMs,
  initLimit: settings.initLimit,
  syncLimit: settings.syncLimit,
  leaderSyncLimit: settings.leaderSyncLimit,
  minSessionTimeout: settings.minSessionTimeoutMs,
  maxSessionTimeout: settings.maxSessionTimeoutMs,
  'ssl.crl': settings.clientTls?.usesRevocationLists === true || undefined,
  'ssl.quorum.crl': settings.quorumTls?.usesRevocationLists === true || undefined,
})

/** Returns the names of the server folders in `out`, such as `server.3`. */
export const serverFolders = (out: string): readonly string[] =>
  readdirSync(out).filter((name) => /^server\.\d+$/.test(name))

/**
 * Reads every server's zoo.cfg from the output directory. Returns Left if no zoo.cfg exists, if any is invalid or
 * incomplete, or if they disagree. With reconfiguration, a server whose folder was deleted counts as removed.
 */
export const readExistingEnsemble = (out: string): Either<string, ExistingEnsemble> => {
  const folders = traverseArray((name: string) => readFolder(out, name))(serverFolders(out))
  if (folders._tag === 'Left') return folders
  const [first] = folders.right
  if (first === undefined) return left(`no server folders found in ${out}`)
  const specs = folders.right.map(({ spec }) => spec)
  for (const { file, settings } of folders.right) {
    const omitted = specs.find(({ id }) => !settings.ensemble.members.some((member) => member.id === id))
    if (omitted !== undefined)
      return left(
        `${file} omits server.${omitted.id}, which has a folder. If you have removed that server, finish ${settings.reconfigEnabled ? 'docs/reconfiguration.md#remove-a-server' : 'docs/reconfiguration.md#remove-a-voter'}. Otherwise, add its line`,
      )
    const key = differingKeyOf(first.settings, settings)
    if (key !== undefined)
      return left(`${key} in ${file} differs from another server's folder. Set the current value in all folders`)
    // A new server would otherwise get other voters than its peers have.
    const lost = settings.ensemble.members.find(({ id }) => !specs.some((spec) => spec.id === id))
    if (lost !== undefined && !settings.reconfigEnabled)
      return left(
        `${file} lists server.${lost.id}, which has no folder. Put the folder back, or first remove that server as in docs/reconfiguration.md`,
      )
  }
  const { settings, superDigest } = first
  const revocationLists = readRevocationLists(out, settings)
  if (revocationLists._tag === 'Left') return revocationLists
  const { clientTls, sessionSecrets } = settings
  const isForSystemd = path.dirname(clientTls?.keyStore?.path ?? '') === SYSTEMD_PATHS.configuration
  const lines = folders.right.flatMap((folder) => folder.settings.ensemble.members)
  const mentioned = new Map(
    [...lines, ...folders.right.flatMap(({ removed }) => removed)].map((each) => [each.id, each]),
  )
  const unadvertised = specs.filter(({ id }) =>
    lines.some((line) => line.id === id && line.clientAddress === undefined),
  )
  return right({
    out,
    isForSystemd,
    specs,
    unadvertised,
    removed: [...mentioned.values()].filter(({ id }) => !specs.some((spec) => spec.id === id)),
    superDigest,
    sessionSecrets,
    shared: sharedValuesOf(settings),
    revocationLists: revocationLists.right,
  })
}

/** Returns Left if the folders have different lists, because a new server could then accept a revoked certificate. */
const readRevocationLists = (out: string, { clientTls, quorumTls }: Settings): Either<string, string> => {
  const files = serverFolders(out).map((name) => path.join(out, name, SERVER_FILES.authority))
  const read = (file: string): string => revocationListsIn(readFileSync(file, 'utf8')).toSorted().join('')
  const lists = tryCatch(() => files.map(read), problemOf)
  if (lists._tag === 'Left') return lists
  const [first = ''] = lists.right
  const remedy = 'Put the current lists in all folders, as in docs/operate.md#revoke-a-certificate'
  const other = files.find((_, index) => lists.right[index] !== first)
  if (other !== undefined) return left(`the revocation lists in ${other} differ from those in ${files[0]}. ${remedy}`)
  return first === '' && [clientTls, quorumTls].some((tls) => tls?.usesRevocationLists === true)
    ? left(`zoo.cfg enables revocation lists, but ${files[0]} has none. ${remedy}`)
    : right(first)
}

/** Returns the highest server id for which a certificate was issued, or 0 if `out` does not record it. */
export const readLastId = (out: string): number => {
  const file = path.join(out, FILES.lastId)
  return existsSync(file) ? (parseId(readFileSync(file, 'utf8').trim()) ?? 0) : 0
}

/** Returns the first key that must be equal on all servers and is not. */
const differingKeyOf = (one: Settings, other: Settings): string | undefined => {
  if (one.sessionSecrets?.reveal() !== other.sessionSecrets?.reveal()) return 'sessionSecrets'
  const expected = new Map(Object.entries(sharedValuesOf(one)))
  return Object.entries(sharedValuesOf(other)).find(([key, value]) => value !== expected.get(key))?.[0]
}

interface Folder {
  readonly file: string
  readonly settings: Settings
  readonly spec: ServerSpec
  readonly removed: readonly Member[]
  readonly superDigest: Secret
}

const readFolder = (out: string, name: string): Either<string, Folder> => {
  const file = path.join(out, name, 'zoo.cfg')
  const text = tryCatch(() => readFileSync(file, 'utf8'), problemOf)
  if (text._tag === 'Left') return text
  const parsed = parse(text.right, file)
  if (parsed._tag === 'Left') return left(parsed.left.map(showError).join('\n'))
  const { settings } = parsed.right
  const { adminServer, ensemble, metricsAddress, secureClientAddress, superDigest } = settings
  const own = ensemble.members.find(({ id }) => name === `server.${id}`)
  if (own === undefined || secureClientAddress === undefined || superDigest === undefined)
    return left(
      `${file} lacks a setting that zab init wrote. Restore secureClientPort, superDigest and the server.N line for this server`,
    )
  const { electionPort: election, host, id, quorumPort: quorum, role } = own
  const [admin, metrics] = [adminServer?.address.port, metricsAddress?.port]
  const spec = { id, role, host, client: secureClientAddress.port, quorum, election, admin, metrics }
  return right({ file, settings, spec, superDigest, removed: removedMembersIn(text.right) })
}
