/**
 * The part of the migration that takes edited server lines into the roster. The operator, a server that runs from its
 * folder, or release 0.1.0 may have written them. Pure.
 */
import path from 'node:path'
import { isLeft, right, traverseArray } from 'fp-ts/lib/Either.js'
import { editableOf } from '../../../configuration/editable-file.js'
import { memberOf, membersIn, removedMembersIn, valueIn } from '../../../configuration/server-lines.js'
import type { Settings } from '../../../configuration/settings.js'
import { parse } from '../../../configuration/zoo-cfg.js'
import type { Member, ServerId } from '../../../core/configuration.js'
import { ZERO } from '../../../core/zxid.js'
import { errorLines, showError } from '../../../text/configuration-error.js'
import { type Contents, folderIdsIn, textIn } from '../contents.js'
import { folderOf, serverFileOf, SYSTEMD_PATHS } from '../layout.js'
import { type OrRefusal, refuse } from '../refusal.js'
import {
  serverIssuedElsewhere,
  type ExistingEnsemble,
  groupsOf,
  type KnownServer,
  serverIn,
  serversWith,
  type Standing,
  withServers,
} from '../roster.js'

/** A valid zoo.cfg in a server's folder. */
export interface Folder {
  readonly own: Member
  readonly text: string
  readonly settings: Settings
}

/** Parses the zoo.cfg of each of these servers that has one. */
export const readFolders = (contents: Contents, ids: readonly ServerId[]): OrRefusal<readonly Folder[]> =>
  traverseArray(([id, bytes]: readonly [ServerId, Uint8Array]) => readFolder(contents, id, bytes))(
    ids.flatMap((id) => {
      const bytes = contents.files.get(serverFileOf(id, 'zooCfg'))
      return bytes === undefined ? [] : [[id, bytes] as const]
    }),
  )

const readFolder = ({ out }: Contents, id: ServerId, bytes: Uint8Array): OrRefusal<Folder> => {
  const file = path.join(out, serverFileOf(id, 'zooCfg'))
  const read = editableOf(bytes, file)
  if (isLeft(read)) return refuse('unusable', showError(read.left))
  const parsed = parse(read.right.text, file)
  if (isLeft(parsed)) return refuse('unusable', errorLines(parsed.left).join('\n'))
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
 * Takes the members and the ensemble id of the edited `folders` into the roster, provided that the folders of all
 * members are among them. Otherwise, an edited one may be an old copy, so it only adds unknown ids as candidates.
 */
export const withLinesOf = (
  ensemble: ExistingEnsemble,
  folders: readonly Folder[],
  contents: Contents,
): ExistingEnsemble => {
  const gone = folders.flatMap(({ text }) => removedMembersIn(text))
  const hasFolder = (id: ServerId): boolean => contents.files.has(serverFileOf(id, 'zooCfg'))
  const isGone = (id: ServerId): boolean => gone.some((member) => member.id === id)
  const remaining = folders.filter(({ own }) => !isGone(own.id))
  // After two contradictory restores, each folder may record the other as removed.
  if (remaining.length === 0 && folders.length > 1) return withLinesOf(ensemble, folders.slice(-1), contents)
  const standingOf = (id: ServerId): Standing => {
    const known = serverIn(ensemble, id)?.standing
    if (known === 'removed') return known
    if (isGone(id)) return hasFolder(id) ? 'dropped' : 'removed'
    return isListedByItselfAlone(id, contents) ? (known ?? 'candidate') : 'member'
  }
  const memberFolder = remaining.find(({ own }) => standingOf(own.id) === 'member')
  const isUnchanged = ({ member: { id } }: KnownServer): boolean =>
    hasFolder(id) && !isGone(id) && folders.every(({ own }) => own.id !== id)
  if (memberFolder === undefined || serversWith(ensemble, 'member').some(isUnchanged))
    return withServers(
      ensemble,
      folders.flatMap((folder) => (serverIn(ensemble, folder.own.id) ? [] : candidateFrom(folder, ensemble))),
    )
  const lines = [...[memberFolder, ...remaining].flatMap(({ settings }) => settings.ensemble.members), ...gone]
  const merged = lines
    .filter(({ id }, index) => lines.findIndex((line) => line.id === id) === index)
    .reduce((result, line) => withLine(result, line, standingOf(line.id), folders), ensemble)
  const { ensembleId } = memberFolder.settings
  return {
    ...merged,
    groups: groupsOf(memberFolder.settings.ensemble),
    ensembleId,
    version: ensembleId === ensemble.ensembleId ? ensemble.version : ZERO,
    founders: valueIn(memberFolder.text, 'db.autocreate') === 'false' ? [] : ensemble.founders,
  }
}

/** Records a server's role and standing. Its addresses come from the roster, or else its folder, or else `line`. */
const withLine = (ensemble: ExistingEnsemble, line: Member, standing: Standing, folders: readonly Folder[]) => {
  const folder = folders.find(({ own }) => own.id === line.id)
  const known = serverIn(ensemble, line.id)
  const server = known ?? (folder ? candidateFrom(folder, ensemble) : serverIssuedElsewhere(line, ensemble))
  const isProven = known?.isProven ?? standing !== 'candidate'
  return withServers(ensemble, [{ ...server, member: { ...server.member, role: line.role }, standing, isProven }])
}

/** Returns whether a server lists other voters, but no other folder lists it. It may then never have joined. */
const isListedByItselfAlone = (id: ServerId, contents: Contents): boolean => {
  const listIn = (folder: ServerId) => membersIn(textIn(contents, serverFileOf(folder, 'zooCfg')) ?? '')
  const others = folderIdsIn(contents).flatMap((other) => (other === id ? [] : (listIn(other) ?? [])))
  const hasOtherVoters = listIn(id)?.members.some((member) => member.id !== id && member.role === 'participant')
  return hasOtherVoters === true && others.length > 0 && others.every((list) => memberOf(list, id) === undefined)
}

/** Returns the roster's entry for a server that is known only from its folder. */
const candidateFrom = (folder: Folder, ensemble: ExistingEnsemble): KnownServer => {
  const { own, settings } = folder
  const place = configurationDirectoryOf(folder)
  const home = place === folderOf(path.dirname(place), own.id) ? path.dirname(place) : ensemble.out
  const port = settings.secureClientAddress?.port
  const member = own.clientAddress || port === undefined ? own : { ...own, clientAddress: { host: own.host, port } }
  const [admin, metrics] = [settings.adminServer?.address.port, settings.metricsAddress?.port]
  return { member, standing: 'candidate', admin, metrics, home, isAdopted: false, isProven: false }
}
