/** Reads back an ensemble that `zab init` generated. */
import { existsSync, readdirSync } from 'node:fs'
import path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, map, right, traverseArray } from 'fp-ts/lib/Either.js'
import { isNonEmpty, rights } from 'fp-ts/lib/ReadonlyArray.js'
import type { ReadonlyNonEmptyArray } from 'fp-ts/lib/ReadonlyNonEmptyArray.js'
import { isEnsembleKey } from '../../service/configuration/ensemble.js'
import { parseProperties } from '../../service/configuration/properties.js'
import { showError } from '../../service/configuration/error.js'
import { parseId } from '../../service/configuration/server-line.js'
import type { Secret } from '../../service/secret.js'
import type { EditableFile } from '../../configuration/editable-file.js'
import type { GENERATED_TIMING } from '../../configuration/generated.js'
import type { Member, ServerId } from '../../core/configuration.js'
import { memberOf, removedMembersIn, valueIn } from '../../configuration/server-lines.js'
import type { Settings } from '../../configuration/settings.js'
import { parse } from '../../configuration/zoo-cfg.js'
import { readEditableSync, readStrictTextSync } from '../../host/node/small-file.js'
import { revocationListsIn } from '../../transport/node/tls/pem.js'
import type { ZooCfgValues } from '../../../oracle/runners/launcher/plan.js'
import type { ServerSpec } from './server-specs.js'
import { folderOf, type Layout, SYSTEMD_PATHS, FILES, SERVER_FILES } from './layout.js'
import { readPemFile } from './pem-file.js'

/** One server's folder, with the text of its zoo.cfg. */
export interface Folder extends EditableFile {
  readonly spec: ServerSpec
  /** The path of its zoo.cfg. */
  readonly file: string
  readonly settings: Settings
  readonly superDigest: Secret
}

export interface ExistingEnsemble extends Layout {
  readonly folders: ReadonlyNonEmptyArray<Folder>
  /** The highest id that has ever had a folder or a line. */
  readonly lastId: number
}

/** What a new folder takes over from the existing ones. */
export interface SharedSettings {
  readonly superDigest: Secret
  /** Undefined if the ensemble uses ZooKeeper's public session passwords. */
  readonly sessionSecrets: Secret | undefined
  /** The values on which all folders agree, by their keys in zoo.cfg, without the server lines. */
  readonly values: ZooCfgValues
  /** The revocation lists in every server's trust store, in PEM format. Empty if there are none. */
  readonly revocationLists: string
}

/** Returns the values that must be equal on all servers, apart from secrets and the ensemble id. */
const sharedValuesOf = (settings: Settings): ZooCfgValues & Record<keyof typeof GENERATED_TIMING, number> => ({
  tickTime: settings.tickTimeMs,
  initLimit: settings.initLimit,
  syncLimit: settings.syncLimit,
  leaderSyncLimit: settings.leaderSyncLimit,
  minSessionTimeout: settings.minSessionTimeoutMs,
  maxSessionTimeout: settings.maxSessionTimeoutMs,
  'ssl.crl': settings.clientTls?.usesRevocationLists === true || undefined,
  'ssl.quorum.crl': settings.quorumTls?.usesRevocationLists === true || undefined,
})

/** Returns the ids of the server folders in `out`, in ascending order. An interrupted command may leave one incomplete. */
export const folderIdsIn = (out: string): readonly ServerId[] =>
  readdirSync(out)
    .flatMap((name) => parseId(/^server\.(\d+)$/.exec(name)?.[1] ?? '') ?? [])
    .toSorted((one, other) => one - other)

/** Reads every zoo.cfg in the output directory. Returns Left if there is none, or if one is invalid or incomplete. */
export const readExistingEnsemble = (out: string): Either<string, ExistingEnsemble> => {
  const ids = existsSync(out) ? folderIdsIn(out) : []
  const read = traverseArray((id: ServerId) => readFolder(out, id))(ids.filter((id) => existsSync(zooCfgOf(out, id))))
  if (read._tag === 'Left') return read
  const folders = read.right
  if (!isNonEmpty(folders)) return left(`${out} has no server folders. Use the directory that zab init wrote`)
  const isForSystemd = path.dirname(folders[0].settings.clientTls?.keyStore?.path ?? '') === SYSTEMD_PATHS.configuration
  const mentioned = folders.flatMap(serversIn).map(({ id }) => id)
  const recorded = readLastId(out)
  if (recorded._tag === 'Left') return recorded
  return right({ out, isForSystemd, folders, lastId: highestOf([recorded.right, ...ids, ...mentioned]) })
}

/** Returns the highest id, or 0 if there is none. */
export const highestOf = (ids: readonly ServerId[]): ServerId => ids.reduce((highest, id) => Math.max(highest, id), 0)

/** Returns the servers that have a line or a `# removed:` comment in the folder. */
export const serversIn = ({ settings, text }: Folder): readonly Member[] => [
  ...settings.ensemble.members,
  ...removedMembersIn(text),
]

/** Returns the servers that some folder lists, and that none records as removed. */
export const currentMembersIn = ({ folders }: ExistingEnsemble): readonly Member[] => {
  const removed = folders.flatMap(({ text }) => removedMembersIn(text)).map(({ id }) => id)
  return folders.flatMap(({ settings }) => settings.ensemble.members).filter(({ id }) => !removed.includes(id))
}

/** Returns the settings for a new folder, or Left if the existing ones disagree about them. */
export const readSharedSettings = ({ folders }: ExistingEnsemble): Either<string, SharedSettings> => {
  const [{ settings, superDigest }] = folders
  for (const other of folders) {
    const key = differingKeyOf(settings, other.settings)
    if (key !== undefined)
      return left(`${key} in ${other.file} differs from another server's folder. Set the current value in all folders`)
  }
  const shared = { superDigest, sessionSecrets: settings.sessionSecrets, values: commonValuesOf(folders) }
  return map((revocationLists: string) => ({ ...shared, revocationLists }))(readRevocationLists(folders))
}

const commonValuesOf = ([first, ...others]: ExistingEnsemble['folders']): ZooCfgValues => {
  const keys = rights([parseProperties(first.text, first.file)]).flatMap((properties) =>
    properties.map(({ key }) => key),
  )
  const isCommon = (key: string) => others.every(({ text }) => valueIn(text, key) === valueIn(first.text, key))
  return Object.fromEntries(
    keys.filter((key) => !isEnsembleKey(key) && isCommon(key)).map((key) => [key, valueIn(first.text, key)]),
  )
}

/** Returns Left if the folders have different lists, because a new server could then accept a revoked certificate. */
const readRevocationLists = (folders: ExistingEnsemble['folders']): Either<string, string> => {
  const { clientTls, quorumTls } = folders[0].settings
  const files = folders.map(({ file }) => path.join(path.dirname(file), SERVER_FILES.authority))
  const lists = files.map((file) => revocationListsIn(readPemFile(file)).toSorted().join(''))
  const [first = ''] = lists
  const remedy = 'Put the current lists in all folders, as in docs/operate.md#revoke-a-certificate'
  const other = files.find((_, index) => lists[index] !== first)
  if (other !== undefined) return left(`the revocation lists in ${other} differ from those in ${files[0]}. ${remedy}`)
  return first === '' && [clientTls, quorumTls].some((tls) => tls?.usesRevocationLists === true)
    ? left(`zoo.cfg enables revocation lists, but ${files[0]} has none. ${remedy}`)
    : right(first)
}

/** Returns the highest server id for which a certificate was issued, or 0 if `out` does not record it. */
const readLastId = (out: string): Either<string, ServerId> => {
  const file = path.join(out, FILES.lastId)
  const text = readStrictTextSync(file)
  if (text._tag === 'Left') return existsSync(file) ? left(showError(text.left)) : right(0)
  const id = parseId(text.right.trim())
  return id === undefined ? left(`${file} has no server id. Write the highest id that any server has had`) : right(id)
}

/** Returns the first key that must be equal on all servers and is not. */
const differingKeyOf = (one: Settings, other: Settings): string | undefined => {
  if (one.sessionSecrets?.reveal() !== other.sessionSecrets?.reveal()) return 'sessionSecrets'
  const expected = new Map(Object.entries(sharedValuesOf(one)))
  return Object.entries(sharedValuesOf(other)).find(([key, value]) => value !== expected.get(key))?.[0]
}

const zooCfgOf = (out: string, id: ServerId): string => path.join(folderOf(out, id), 'zoo.cfg')

const readFolder = (out: string, id: ServerId): Either<string, Folder> => {
  const file = zooCfgOf(out, id)
  const read = readEditableSync(file)
  if (read._tag === 'Left') return left(showError(read.left))
  const parsed = parse(read.right.text, file)
  if (parsed._tag === 'Left') return left(parsed.left.map(showError).join('\n'))
  const { settings } = parsed.right
  const { adminServer, ensemble, metricsAddress, secureClientAddress, superDigest } = settings
  const own = memberOf(ensemble, id)
  if (own === undefined || secureClientAddress === undefined || superDigest === undefined)
    return left(
      `${file} lacks a setting that zab init wrote. Restore secureClientPort, superDigest and the server.N line for this server`,
    )
  const { electionPort: election, host, quorumPort: quorum, role } = own
  const [admin, metrics] = [adminServer?.address.port, metricsAddress?.port]
  const spec = { id, role, host, client: secureClientAddress.port, quorum, election, admin, metrics }
  return right({ ...read.right, file, settings, spec, superDigest })
}
