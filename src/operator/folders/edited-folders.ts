/**
 * Finds the zoo.cfg files that differ from what a command has derived, and takes their server lines into the roster. The
 * operator, a server that runs from its folder, or release 0.1.0 may have written them. Pure.
 */
import path from 'node:path'
import { isLeft, right, traverseArray } from 'fp-ts/lib/Either.js'
import { editableOf } from '../../configuration/editable-file.js'
import { memberOf, membersIn, removedMembersIn, valueIn } from '../../configuration/server-lines.js'
import type { Settings } from '../../configuration/settings.js'
import { parse } from '../../configuration/zoo-cfg.js'
import type { Member, ServerId } from '../../core/configuration.js'
import { ZERO } from '../../core/zxid.js'
import { showError } from '../../service/configuration/error.js'
import { type Contents, folderIdsIn, textIn } from './contents.js'
import { folderOf, serverFileOf, SYSTEMD_PATHS } from './layout.js'
import { type Outcome, refuse } from './refusal.js'
import {
  adoptedServerOf,
  type ExistingEnsemble,
  groupsOf,
  type KnownServer,
  serverIn,
  type Standing,
  withServers,
} from './roster.js'

/** A valid zoo.cfg in a server's folder. */
export interface Folder {
  readonly own: Member
  readonly text: string
  readonly settings: Settings
}

/** Parses the zoo.cfg of each of these servers that has one. */
export const readFolders = (contents: Contents, ids: readonly ServerId[]): Outcome<readonly Folder[]> =>
  traverseArray(([id, bytes]: readonly [ServerId, Uint8Array]) => readFolder(contents, id, bytes))(
    ids.flatMap((id) => {
      const bytes = contents.files.get(serverFileOf(id, 'zooCfg'))
      return bytes === undefined ? [] : [[id, bytes] as const]
    }),
  )

const readFolder = ({ out }: Contents, id: ServerId, bytes: Uint8Array): Outcome<Folder> => {
  const file = path.join(out, serverFileOf(id, 'zooCfg'))
  const read = editableOf(bytes, file)
  if (isLeft(read)) return refuse('unusable', showError(read.left))
  const parsed = parse(read.right.text, file)
  if (isLeft(parsed)) return refuse('unusable', parsed.left.map(showError).join('\n'))
  const { settings } = parsed.right
  const own = memberOf(settings.ensemble, id)
  return own === undefined || settings.secureClientAddress === undefined || settings.superDigest === undefined
    ? refuse(
        'unusable',
        `${file} lacks a setting that zab init wrote. Restore secureClientPort, superDigest and the server.N line for this server`,
      )
    : right({ own, text: read.right.text, settings })
}

const configurationDirectoryOf = ({ settings }: Folder): string =>
  path.dirname(settings.clientTls?.keyStore?.path ?? '')

/** Returns whether the folder was written with `--systemd`. */
export const usesSystemdPaths = (folder: Folder): boolean =>
  configurationDirectoryOf(folder) === SYSTEMD_PATHS.configuration

/**
 * Takes the ids, the roles and the ensemble id of these folders into the roster. Any of them may be outdated, so a removed
 * server stays removed, and a member leaves only if a folder records its removal.
 */
export const withLinesOf = (
  ensemble: ExistingEnsemble,
  folders: readonly Folder[],
  contents: Contents,
): ExistingEnsemble => {
  const gone = folders.flatMap(({ text }) => removedMembersIn(text))
  const isGone = (id: ServerId): boolean => gone.some((member) => member.id === id)
  const remaining = folders.filter(({ own }) => !isGone(own.id))
  // After two contradictory restores, each folder may record the other as removed.
  if (remaining.length === 0) return folders.length > 1 ? withLinesOf(ensemble, folders.slice(-1), contents) : ensemble
  const listed = remaining.flatMap(({ settings }) => settings.ensemble.members)
  const standingOf = (id: ServerId): Standing => {
    const known = serverIn(ensemble, id)?.standing
    if (known === 'removed') return known
    if (isGone(id)) return contents.files.has(serverFileOf(id, 'zooCfg')) ? 'dropped' : 'removed'
    return isListedByItselfAlone(id, contents) ? (known ?? 'candidate') : 'member'
  }
  const lines = [...listed, ...gone].filter(({ id }, index, all) => all.findIndex((each) => each.id === id) === index)
  const merged = lines.reduce((result, { id, role, ...line }) => {
    const folder = folders.find(({ own }) => own.id === id)
    const server =
      serverIn(result, id) ?? (folder ? filedServerOf(folder, result) : adoptedServerOf({ id, role, ...line }, result))
    const standing = standingOf(id)
    const isProven = server.isProven && (standing !== 'candidate' || server.standing === 'candidate')
    return withServers(result, [{ ...server, member: { ...server.member, role }, standing, isProven }])
  }, ensemble)
  return remaining.slice(0, 1).reduce((result, { settings, text }) => {
    const { ensembleId } = settings
    const version = ensembleId === result.ensembleId ? result.version : ZERO
    const hasStarted = result.hasStarted || valueIn(text, 'db.autocreate') === 'false'
    return { ...result, groups: groupsOf(settings.ensemble), ensembleId, version, hasStarted }
  }, merged)
}

/** Such a server has received its folder, but may never have joined the other voters that it lists. */
const isListedByItselfAlone = (id: ServerId, contents: Contents): boolean => {
  const listIn = (folder: ServerId) => membersIn(textIn(contents, serverFileOf(folder, 'zooCfg')) ?? '')
  const others = folderIdsIn(contents).flatMap((other) => (other === id ? [] : (listIn(other) ?? [])))
  const hasOtherVoters = listIn(id)?.members.some((member) => member.id !== id && member.role === 'participant')
  return hasOtherVoters === true && others.length > 0 && others.every((list) => memberOf(list, id) === undefined)
}

const filedServerOf = (folder: Folder, ensemble: ExistingEnsemble): KnownServer => {
  const { own, settings } = folder
  const place = configurationDirectoryOf(folder)
  const home = place === folderOf(path.dirname(place), own.id) ? path.dirname(place) : ensemble.out
  const port = settings.secureClientAddress?.port
  const member = own.clientAddress || port === undefined ? own : { ...own, clientAddress: { host: own.host, port } }
  const [admin, metrics] = [settings.adminServer?.address.port, settings.metricsAddress?.port]
  return { member, standing: 'member', admin, metrics, home, isAdopted: false, isProven: true }
}
