/** The one function that turns the source into the content of every file, and what it tells the operator. Pure. */
import path from 'node:path'
import { isLeft, map, right, traverseArray } from 'fp-ts/lib/Either.js'
import { editableOf } from '../../configuration/editable-file.js'
import { membersIn } from '../../configuration/server-lines.js'
import type { Settings } from '../../configuration/settings.js'
import { parse } from '../../configuration/zoo-cfg.js'
import { showError } from '../../service/configuration/error.js'
import { hasSameAddresses } from '../../service/configuration/server-line.js'
import { clientFilesFor } from './client-files.js'
import { blocksIn, type Contents, textIn } from './contents.js'
import { FILES, serverFileOf } from './layout.js'
import { type Outcome, refuse } from './refusal.js'
import { filedServersIn, type KnownServer, serversWith } from './roster.js'
import { differingKeys, isRosterKey, SETTINGS_HEADER, valuesIn, withValues } from './settings.js'
import { renderRoster, type Source } from './source.js'
import { stampIn, stampOf, zooCfgOf } from './zoo-cfg.js'

/** A relative path, and the content that the file must have. */
export type Write = readonly [name: string, bytes: Uint8Array]

/**
 * Returns the files that must change, in the order of writing. The source comes first, so that no edit is overwritten
 * before it is stored there. A folder's zoo.cfg comes after its other files.
 *
 * @param issued the new certificates with their keys, by their paths
 */
export const derive = (
  source: Source,
  contents: Contents,
  issued: ReadonlyMap<string, string>,
  isFounding: boolean,
): Outcome<readonly Write[]> => {
  const { adminPassword, ensemble, settings, trusted } = source
  const valid = traverseArray((server: KnownServer) => settingsOf(source, server))(serversWith(ensemble, 'member'))
  if (isLeft(valid)) return valid
  const present = (name: string): string | undefined => textIn(contents, name)
  const withBlocks = (name: string, blocks: readonly string[]) => [name, pemWith(contents, name, blocks)] as const
  const texts: readonly (readonly [string, string | undefined])[] = [
    [FILES.settings, withValues(present(FILES.settings) ?? SETTINGS_HEADER, settings)],
    withBlocks(FILES.trustStore, trusted),
    [FILES.roster, renderRoster(source)],
    [FILES.lastId, `${ensemble.lastId}\n`],
    ...issued,
    ...filedServersIn(ensemble).flatMap((server) => {
      const name = serverFileOf(server.member.id, 'zooCfg')
      const zooCfg = zooCfgOf(source, server, present(name), isFounding)
      return [withBlocks(serverFileOf(server.member.id, 'authority'), trusted), [name, zooCfg] as const]
    }),
    // An authority that the servers trust for clients must not be able to certify a server, so clients get only the CA.
    withBlocks(FILES.trusted, [
      ...blocksIn(contents, FILES.trusted),
      ...blocksIn(contents, FILES.authority, 'CERTIFICATE'),
    ]),
    [FILES.adminPassword, adminPassword],
    ...clientFilesFor(source, contents),
  ]
  // The operator's editor may not have synced these two, and a power cut must not undo what the folders already show.
  const isDue = (name: string, text: string): boolean =>
    text !== present(name) || name === FILES.settings || name === FILES.trustStore
  const changed = texts.flatMap(([name, text]) => (text && isDue(name, text) ? [[name, text] as const] : []))
  return traverseArray(([name, text]: readonly [string, string]) => encode(contents, name, text))(changed)
}

/** Returns what a server reads from its derived zoo.cfg. Folders are checked when they are read, so an error is the source's. */
export const settingsOf = (source: Source, server: KnownServer): Outcome<Settings> => {
  const [{ out }, { id }] = [source.ensemble, server.member]
  const file = path.join(out, FILES.settings)
  const parsed = parse(zooCfgOf(source, server), file)
  if (isLeft(parsed)) return refuse('unusable', parsed.left.map((error) => showError({ ...error, line: 0 })).join('\n'))
  const { serverId = id } = parsed.right.settings
  return serverId === id
    ? right(parsed.right.settings)
    : refuse(
        'unusable',
        `server ${id} would get serverId=${serverId}, and two hosts with one id can lose writes. ` +
          `Correct that line in ${path.join(out, serverFileOf(id, 'zooCfg'))}, or delete it from ${file}`,
      )
}

/** Returns a PEM file with exactly these blocks. The text between blocks remains unless one must go. */
const pemWith = (contents: Contents, name: string, blocks: readonly string[]): string => {
  const [text = '', present] = [textIn(contents, name), blocksIn(contents, name)]
  const added = [...new Set(blocks)].filter((block) => !present.includes(block))
  if (present.length === 0 || present.some((block) => !blocks.includes(block))) return [...new Set(blocks)].join('')
  return added.length === 0 ? text : `${text.trimEnd()}\n${added.join('')}`
}

/** An edit of a properties file changes no byte outside its own lines. */
const encode = ({ files, out }: Contents, name: string, text: string): Outcome<Write> => {
  const bytes = files.get(name)
  if (bytes === undefined || !/\.(cfg|properties)$/.test(name)) return right([name, new TextEncoder().encode(text)])
  const file = editableOf(bytes, path.join(out, name))
  // A client file in UTF-16 becomes UTF-8, because a refusal would come in the middle of a change of the members.
  if (isLeft(file) && name.endsWith('.properties')) return right([name, new TextEncoder().encode(text)])
  return isLeft(file)
    ? refuse('unusable', showError(file.left))
    : map((): Write => [name, file.right.encode(text)])(file)
}

/** Says where edits have gone, and which folders now differ from the files on their hosts. It shows no secret. */
export const describeChanges = (source: Source, contents: Contents): readonly string[] => {
  const file = path.join(contents.out, FILES.settings)
  const stored = textIn(contents, FILES.settings)
  const keys = stored === undefined ? [] : differingKeys(valuesIn(stored), source.settings)
  return [
    ...(stored === undefined ? [`the settings of all servers are now in ${file}`] : []),
    ...(keys.length === 0 ? [] : [`changed ${keys.join(', ')} in ${file}`]),
    ...filedServersIn(source.ensemble).flatMap((server) => describeFolder(source, server, contents)),
  ]
}

const describeFolder = (source: Source, server: KnownServer, contents: Contents): readonly string[] => {
  const { host, id } = server.member
  const [zooCfg, store] = [serverFileOf(id, 'zooCfg'), serverFileOf(id, 'authority')]
  const [file, text = ''] = [path.join(contents.out, zooCfg), textIn(contents, zooCfg)]
  const own = membersIn(text)?.members.find((member) => member.id === id)
  if (own === undefined || (server.isAdopted && !hasSameAddresses(own, server.member)))
    return server.isAdopted ? [`wrote a folder for server ${id}, which may already run. Use it only on ${host}`] : []
  const [before, after] = [valuesIn(text), valuesIn(zooCfgOf(source, server, text))]
  const keys = differingKeys(before, after)
  const changed = keys.filter((key) => !isRosterKey(key))
  const hasEditedLines = stampIn(text)?.roster !== stampOf(text).roster
  const replaced = keys.filter((key) => hasEditedLines && isRosterKey(key) && before.has(key))
  const blocks = blocksIn(contents, store)
  const isTrustEqual = blocks.length === 0 || blocks.toSorted().join() === source.trusted.toSorted().join()
  return [
    ...(changed.length === 0 ? [] : [`changed ${changed.join(', ')} in ${file}. Make the same change on ${host}`]),
    ...replaced.map((key) => `replaced ${key}=${before.get(key)} in ${file}, because that line follows the ensemble`),
    ...(isTrustEqual
      ? []
      : [`changed ${path.join(contents.out, store)} to match ${FILES.trustStore}. Install it on ${host}`]),
  ]
}
