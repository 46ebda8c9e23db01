/**
 * Reads the source, and takes into it every edit of a derived file. A directory from an earlier release has no source,
 * so all of its folders count as edited. That is the whole migration.
 */
import path from 'node:path'
import { chain, isLeft, map, right } from 'fp-ts/lib/Either.js'
import { parsePropertiesFile } from '../../configuration/properties-file.js'
import { checkEncoding } from '../../configuration/text-file.js'
import type { ServerId } from '../../core/configuration.js'
import { errorLines, showError } from '../../service/configuration/error.js'
import { parseId } from '../../service/configuration/server-line.js'
import { blocksIn, type Contents, folderIdsIn, readContents, textIn } from './contents.js'
import { type Folder, readFolders, usesSystemdPaths, withLinesOf } from './edited-folders.js'
import type { FolderHost } from './host.js'
import { FILES, serverFileOf } from './layout.js'
import { type Outcome, refuse, refuseFailure } from './refusal.js'
import { emptyEnsemble, type ExistingEnsemble, filedServersIn, highestOf, serverIn, serversWith } from './roster.js'
import {
  differingKeys,
  initialSettings,
  isSettingKey,
  serverValuesOf,
  type Values,
  valuesIn,
  type Wish,
  withWishes,
} from './settings.js'
import { checksumOf, type Recorded, readRoster, type Source } from './source.js'
import { checksumOfValues, settingsIn, STAMP, stampIn, stampOf, wasDerivedWith } from './zoo-cfg.js'

/** Returns the servers that the directory knows. It needs no lock, because commands replace each file atomically. */
export const readEnsemble = async (host: Pick<FolderHost, 'files'>, out: string): Promise<Outcome<ExistingEnsemble>> =>
  map(({ ensemble }: Source) => ensemble)(chain(sourceIn)(await readContents(host.files, out).catch(refuseFailure)))

/** Returns the source with all edits. Pure. */
export const sourceIn = (contents: Contents): Outcome<Source> => {
  if (contents.files.has(FILES.unfinished))
    return refuse('unusable', `zab init has not finished writing ${contents.out}. Repeat that command`)
  const stored = recordedIn(contents)
  if (isLeft(stored)) return stored
  const ids = folderIdsIn(contents).filter((id) => stored.right?.ensemble.servers.every(isNotRemoved(id)) ?? true)
  const folders = readFolders(contents, ids)
  if (isLeft(folders)) return folders
  const recorded = withEditedLines(stored.right, folders.right, contents)
  if (isLeft(recorded)) return recorded
  const settings = editedSettings(recorded.right.ensemble, folders.right, contents)
  if (isLeft(settings)) return settings
  const adminPassword = textIn(contents, FILES.adminPassword) || recorded.right.adminPassword
  const trusted = editedTrust(recorded.right, contents)
  return right({ ...recorded.right, settings: settings.right, trusted, adminPassword })
}

const isNotRemoved =
  (id: ServerId) =>
  ({ member, standing }: ExistingEnsemble['servers'][number]): boolean =>
    member.id !== id || standing !== 'removed'

const recordedIn = (contents: Contents): Outcome<Recorded | undefined> => {
  const text = textIn(contents, FILES.roster)
  if (text === undefined) return right(undefined)
  const read = readRoster(text, contents.out)
  const remedy = 'Use the release that wrote it, or restore it from your copy'
  return isLeft(read) ? refuse('unusable', `${path.join(contents.out, FILES.roster)}: ${read.left}. ${remedy}`) : read
}

const withEditedLines = (
  stored: Recorded | undefined,
  folders: readonly Folder[],
  contents: Contents,
): Outcome<Recorded> => {
  const { out } = contents
  if (stored === undefined && folders.length === 0)
    return refuse(
      'unusable',
      `${out} has no ${FILES.roster} and no server folders. Use the directory that zab init wrote`,
    )
  const empty = emptyEnsemble({ out, isForSystemd: folders.some(usesSystemdPaths) })
  const before = stored ?? { ensemble: empty, applications: [], adminPassword: undefined, seen: [] }
  const edited = folders.filter(({ own, text }) => {
    const { roster } = stampOf(text)
    return serverIn(before.ensemble, own.id) === undefined || ![stampIn(text)?.roster, ...before.seen].includes(roster)
  })
  const ensemble = withLinesOf(before.ensemble, edited, contents)
  const seen = [...before.seen, ...edited.map(({ text }) => stampOf(text).roster)]
  return map((written: ServerId) => {
    const lastId = highestOf([ensemble.lastId, written, ...folderIdsIn(contents)])
    return { ...before, ensemble: { ...ensemble, lastId }, seen }
  })(lastIdIn(contents))
}

const lastIdIn = (contents: Contents): Outcome<ServerId> => {
  const file = path.join(contents.out, FILES.lastId)
  const text = checkEncoding(textIn(contents, FILES.lastId) ?? '0', file)
  if (isLeft(text)) return refuse('unusable', showError(text.left))
  const id = parseId(text.right.trim())
  return id === undefined
    ? refuse('unusable', `${file} has no server id. Write the highest id that any server has had`)
    : right(id)
}

/** Returns the values of settings.cfg, changed so that they give each edited folder the settings that it has. */
const editedSettings = (
  ensemble: ExistingEnsemble,
  folders: readonly Folder[],
  contents: Contents,
): Outcome<Values> => {
  const file = path.join(contents.out, FILES.settings)
  const text = textIn(contents, FILES.settings)
  const filed = filedServersIn(ensemble).flatMap((server) =>
    folders.flatMap((folder) =>
      folder.own.id === server.member.id ? { server, folder, values: settingsIn(folder.text) } : [],
    ),
  )
  if (text === undefined) {
    const first = filed.find(({ server }) => server.standing === 'member') ?? filed[0]
    const { sessionSecrets, superDigest } = first?.folder.settings ?? {}
    return superDigest === undefined
      ? refuse('unusable', `${file} is missing. Restore it from your copy`)
      : right(withWishes(initialSettings(superDigest, sessionSecrets), filed, ensemble))
  }
  const read = readSettings(text, file)
  if (isLeft(read)) return read
  const derived = (server: Wish['server']): Values => serverValuesOf(read.right, server, ensemble)
  const edited = filed.filter(
    ({ folder, server, values }) =>
      stampIn(folder.text)?.settings !== checksumOfValues(values) && differingKeys(values, derived(server)).length > 0,
  )
  const clash = edited.find(
    ({ folder, server }) => ![undefined, checksumOfValues(derived(server))].includes(stampIn(folder.text)?.settings),
  )
  if (clash !== undefined) return refuseClash(contents, clash, derived(clash.server))
  const members = serversWith(ensemble, 'member').filter((server) => edited.every((wish) => wish.server !== server))
  const unedited = members.map((server) => ({ server, values: derived(server) }))
  return right(edited.length === 0 ? read.right : withWishes(read.right, [...edited, ...unedited], ensemble))
}

const readSettings = (text: string, file: string): Outcome<Values> => {
  const lines = parsePropertiesFile(text, file)
  if (isLeft(lines)) return refuse('unusable', errorLines(lines.left).join('\n'))
  const wrong = lines.right.find(({ key }) => !isSettingKey(key))
  return wrong === undefined
    ? right(valuesIn(text))
    : refuse('unusable', `${file}:${wrong.line}: ${wrong.key} follows the live members. Delete this line`)
}

/** With edits on both sides, a difference does not show which value is the new one. */
const refuseClash = ({ out }: Contents, { server, values }: Wish, derived: Values): Outcome<never> =>
  refuse(
    'unusable',
    `${path.join(out, serverFileOf(server.member.id, 'zooCfg'))} and ${path.join(out, FILES.settings)} have both changed, and ` +
      `differ in ${differingKeys(values, derived).join(', ')}. Make them agree. To keep all values of the first file, ` +
      `delete its line that begins with "${STAMP}"`,
  )

/**
 * All servers have one trust store. It gains each block that was added to any folder, and loses one only if it was
 * deleted from all folders, so that an old copy of a folder cannot undo a revocation. It always has the present CA.
 * A folder without an edit changes nothing, because the source may be a colleague's later one.
 */
const editedTrust = ({ ensemble, seen }: Recorded, contents: Contents): readonly string[] => {
  const trustIn = (name: string): readonly string[] =>
    blocksIn(contents, name).filter((block) => !block.includes('PRIVATE KEY-----'))
  const stored = trustIn(FILES.trustStore)
  const edits = filedServersIn(ensemble).map(({ member: { id } }) => {
    const [store, zooCfg = ''] = [trustIn(serverFileOf(id, 'authority')), textIn(contents, serverFileOf(id, 'zooCfg'))]
    return stored.length > 0 && wasDerivedWith(store, zooCfg) ? [] : store
  })
  const isOld = (block: string): boolean => stored.length > 0 && seen.includes(checksumOf(block))
  const isDeleted = (block: string): boolean =>
    isOld(block) && edits.every((store) => store.length > 0 && !store.includes(block))
  const added = edits.flat().filter((block) => !isOld(block))
  return [...new Set([...stored.filter((block) => !isDeleted(block)), ...added, ...trustIn(FILES.authority)])]
}
