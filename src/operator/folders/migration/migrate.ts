/**
 * Migrates a directory of release 0.2.0 or earlier, whose folders were inputs too. This is the only code that takes
 * values from derived files. Writing the new roster completes it, and until then it gives the same result again. Pure.
 */
import path from 'node:path'
import { isLeft, map, right } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { isGeneratedZooCfg, GENERATED_HEADER } from '../../../configuration/generated.js'
import { removalOf, removedMembersIn, valueIn } from '../../../configuration/server-lines.js'
import { checkEncoding } from '../../../configuration/text-file.js'
import type { ServerId } from '../../../core/configuration.js'
import { showError } from '../../../text/configuration-error.js'
import { parseId } from '../../../membership/server-line.js'
import { optional, readJson } from '../../../text/json.js'
import { type Contents, folderIdsIn, textIn, trustIn } from '../contents.js'
import { FILES, serverFileOf } from '../layout.js'
import { type Folder, readFolders, usesSystemdPaths, withLinesOf } from './members.js'
import { checksumOfValues, editedSettings, oldStampIn } from './settings.js'
import { type OrRefusal, refuse } from '../refusal.js'
import { emptyEnsemble, type ExistingEnsemble, serversWithFolder, highestOf, serverIn } from '../roster.js'
import { isRosterKey, valuesIn } from '../settings.js'
import type { Recorded, Source } from '../source.js'
import { checksumOf, stampIn } from '../stamp.js'

const oldFields = t.type({
  format: t.literal(1),
  hasStarted: t.boolean,
  adminPassword: optional(t.string),
  /** The checksums of the PEM blocks that all folders have received, and of edited lines that the roster reflects. */
  seen: t.readonlyArray(t.string),
})

type OldRecorded = Recorded & Omit<t.TypeOf<typeof oldFields>, 'format'>

/** Splits the roster.json of release 0.2.0 into a text in today's format, and the fields that this format lacks. */
export const oldRosterIn = (text: string) => {
  const read = readJson(oldFields, text)
  if (isLeft(read)) return undefined
  const { adminPassword, hasStarted, seen, ...rest } = read.right
  return { adminPassword, hasStarted, seen, text: JSON.stringify({ ...rest, format: 2, founders: [], migrated: [] }) }
}

/** Returns the source with all edits. Without a roster, all folders count as edited. */
export const migrate = (contents: Contents, stored: OldRecorded | undefined): OrRefusal<Source> => {
  const ids = folderIdsIn(contents).filter((id) => !stored || serverIn(stored.ensemble, id)?.standing !== 'removed')
  const folders = readFolders(contents, ids)
  if (isLeft(folders)) return folders
  const ensemble = editedEnsemble(stored, folders.right, contents)
  if (isLeft(ensemble)) return ensemble
  const settings = editedSettings(ensemble.right, folders.right, contents)
  if (isLeft(settings)) return settings
  const isOldest =
    stored === undefined && !contents.files.has(FILES.adminClient) && folders.right.every(hasOldestHeader)
  const derived = [FILES.trusted, ...ids.flatMap((id) => [serverFileOf(id, 'zooCfg'), serverFileOf(id, 'authority')])]
  return right({
    ensemble: ensemble.right,
    settings: isOldest ? new Map([...settings.right, ['reconfigEnabled', 'true']]) : settings.right,
    trusted: editedTrust(ensemble.right, stored?.seen ?? [], contents),
    trustedByClients: trustIn(contents, FILES.trusted, FILES.authority),
    applications: stored?.applications ?? [],
    adminPassword: textIn(contents, FILES.adminPassword) || stored?.adminPassword,
    migrated: [...new Set(derived.flatMap((name) => textIn(contents, name) ?? []).map(checksumOf))],
    isMigrating: true,
  })
}

/** The builds before release 0.1.0 wrote no client files and a shorter header, and disabled reconfiguration. */
const hasOldestHeader = ({ text }: Folder): boolean =>
  isGeneratedZooCfg(text) && !text.replaceAll('\r', '').includes(GENERATED_HEADER)

/** Returns the roster, updated from the folders whose server lines release 0.2.0 has not seen yet. */
const editedEnsemble = (
  stored: OldRecorded | undefined,
  folders: readonly Folder[],
  contents: Contents,
): OrRefusal<ExistingEnsemble> => {
  const { out } = contents
  if (stored === undefined && folders.length === 0)
    return refuse(
      'unusable',
      `${out} has no ${FILES.roster} and no server folders. Use the directory that zab init wrote`,
    )
  if (folders.some(({ text }) => stampIn(text) !== undefined))
    return refuse(
      'unusable',
      `${path.join(out, FILES.roster)} is missing, or older than the folders. Restore all of "source" from your latest copy`,
    )
  const before = stored?.ensemble ?? emptyEnsemble({ out, isForSystemd: folders.some(usesSystemdPaths) })
  const isFounder = ({ text }: Folder): boolean =>
    stored?.hasStarted !== true && valueIn(text, 'db.autocreate') !== 'false'
  const founders = folders.filter(isFounder).map(({ own }) => own.id)
  const edited = folders.filter(
    ({ own, text }) =>
      serverIn(before, own.id) === undefined ||
      ![oldStampIn(text).roster, ...(stored?.seen ?? [])].includes(checksumOfLines(text)),
  )
  const ensemble = withLinesOf({ ...before, founders }, edited, contents)
  return map((written: ServerId) => ({
    ...ensemble,
    lastId: highestOf([ensemble.lastId, written, ...folderIdsIn(contents)]),
  }))(lastIdIn(contents))
}

/** Returns release 0.2.0's checksum of a zoo.cfg's roster lines, which include the comments about removed servers. */
const checksumOfLines = (text: string): string => {
  const listed = [...valuesIn(text)].filter(([key]) => isRosterKey(key))
  return checksumOfValues(
    new Map([...listed, ...removedMembersIn(text).map((member) => [removalOf(member), ''] as const)]),
  )
}

const lastIdIn = (contents: Contents): OrRefusal<ServerId> => {
  const file = path.join(contents.out, FILES.lastId)
  const text = checkEncoding(textIn(contents, FILES.lastId) ?? '0', file)
  if (isLeft(text)) return refuse('unusable', showError(text.left))
  const id = parseId(text.right.trim())
  return id === undefined
    ? refuse('unusable', `${file} has no server id. Write the highest id that any server has had`)
    : right(id)
}

/**
 * All servers have one trust store. It gains each block that was added to any folder, and loses one only if it was
 * deleted from all folders, so that an old copy of a folder cannot undo a revocation. It always has the present CA. A
 * folder without an edit changes nothing, because the source may come from a newer copy of the directory.
 */
const editedTrust = (ensemble: ExistingEnsemble, seen: readonly string[], contents: Contents): readonly string[] => {
  const stored = trustIn(contents, FILES.trustStore)
  const edits = serversWithFolder(ensemble).map(({ member: { id } }) => {
    const [store, zooCfg = ''] = [
      trustIn(contents, serverFileOf(id, 'authority')),
      textIn(contents, serverFileOf(id, 'zooCfg')),
    ]
    return stored.length > 0 && oldStampIn(zooCfg).trust === checksumOf(store.toSorted().join('')) ? [] : store
  })
  const isOld = (block: string): boolean => stored.length > 0 && seen.includes(checksumOf(block))
  const isDeleted = (block: string): boolean =>
    isOld(block) && edits.every((store) => store.length > 0 && !store.includes(block))
  const added = edits.flat().filter((block) => !isOld(block))
  return [...new Set([...stored.filter((block) => !isDeleted(block)), ...added, ...trustIn(contents, FILES.authority)])]
}
