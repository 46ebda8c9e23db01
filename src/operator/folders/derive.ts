/** The one function that turns the source into the content of every file, and what it tells the operator. Pure. */
import path from 'node:path'
import { isLeft, right, traverseArray } from 'fp-ts/lib/Either.js'
import { editableOf } from '../../configuration/editable-file.js'
import { pemBlocksIn } from '../../configuration/pem-blocks.js'
import { isRevocationBlock, revocationsIn, withoutRevocations } from '../../configuration/revocations.js'
import { membersIn } from '../../configuration/server-lines.js'
import { hasSameAddresses } from '../../membership/server-line.js'
import { clientFilesFor } from './client-files.js'
import { blocksIn, type Contents, textIn } from './contents.js'
import { FILES, serverFileOf } from './layout.js'
import type { OrRefusal } from './refusal.js'
import { serversWithFolder, type KnownServer, serversWith } from './roster.js'
import { differingKeys, isRosterKey, SETTINGS_HEADER, type Values, valuesIn, withValues } from './settings.js'
import { renderRoster, type Source } from './source.js'
import { editedKeysIn, STAMP, stampIn, stampOf } from './stamp.js'
import { settingsOf, zooCfgOf } from './zoo-cfg.js'

/** A relative path, and the content that the file must have. */
export type Write = readonly [name: string, bytes: Uint8Array]

/** A derived trust store. */
export interface TrustStore {
  readonly name: string
  /** The file of the source from which it is derived. */
  readonly input: string
  readonly blocks: readonly string[]
}

/** Returns the trust stores of all folders, and that of the clients. */
export const storesOf = ({ ensemble, trusted, trustedByClients }: Source): readonly TrustStore[] => [
  ...serversWithFolder(ensemble).map(({ member }) => {
    return { name: serverFileOf(member.id, 'authority'), input: FILES.trustStore, blocks: trusted }
  }),
  { name: FILES.trusted, input: FILES.clientTrustStore, blocks: trustedByClients },
]

/** Treats each PEM block as a key without a value, so that a trust store can have a stamp like a zoo.cfg. */
export const valuesOfBlocks = (blocks: readonly string[]): Values => new Map(blocks.map((block) => [block, '']))

/**
 * Returns the files that must change, in the order of writing. The roster follows the rest of the source, because it
 * completes a migration. A folder's zoo.cfg comes after its other files.
 *
 * @param issued the new certificates with their keys, by their paths
 * @param knowsMembers whether the command has just learned or chosen the members. Otherwise, a server that runs from
 *   its folder may have written later lines than the roster has, so its zoo.cfg stays unless the source has changed.
 */
export const derive = (
  source: Source,
  contents: Contents,
  issued: ReadonlyMap<string, string>,
  knowsMembers: boolean,
): OrRefusal<readonly Write[]> => {
  const { adminPassword, ensemble } = source
  const valid = traverseArray((server: KnownServer) => settingsOf(source, server))(serversWith(ensemble, 'member'))
  if (isLeft(valid)) return valid
  const present = (name: string): string | undefined => textIn(contents, name)
  // These are written even if unchanged, because the operator's editor may not have synced them. Otherwise, a power cut
  // could undo an edit that the folders already have.
  const inputs = [
    [FILES.settings, withValues(present(FILES.settings) ?? SETTINGS_HEADER, source.settings)],
    [FILES.trustStore, pemWith(contents, FILES.trustStore, source.trusted)],
    [FILES.clientTrustStore, pemWith(contents, FILES.clientTrustStore, source.trustedByClients)],
    [FILES.password, adminPassword],
  ] as const
  const outputs = [
    [FILES.roster, renderRoster(source)] as const,
    ...issued,
    ...storesOf(source).map(({ blocks, name }) => [name, stamped(pemWith(contents, name, blocks), blocks)] as const),
    ...serversWithFolder(ensemble).map((server) => {
      const name = serverFileOf(server.member.id, 'zooCfg')
      const [before = '', after] = [present(name), zooCfgOf(source, server, present(name))]
      const hasSettings = differingKeys(valuesIn(before), valuesIn(after)).every(isRosterKey)
      return [name, !knowsMembers && hasSettings && stampIn(before) === stampIn(after) ? before : after] as const
    }),
    [FILES.adminPassword, adminPassword] as const,
    ...clientFilesFor(source, contents),
  ].filter(([name, text]) => text !== present(name))
  return right([...inputs, ...outputs].flatMap(([name, text]) => (text ? [encode(contents, name, text)] : [])))
}

/**
 * Returns the PEM file `name` with exactly these blocks. It keeps the operator's comments unless a block is removed.
 * The revocations come first, so that a half-copied file cannot have an authority without them.
 */
const pemWith = (contents: Contents, name: string, all: readonly string[]): string => {
  const [revoked, blocks] = [all.filter(isRevocationBlock).join(''), all.filter((block) => !isRevocationBlock(block))]
  const text = withoutRevocations(textIn(contents, name) ?? '')
  const present = pemBlocksIn('', text)
  const added = blocks.filter((block) => !present.includes(block))
  if (present.length === 0 || present.some((block) => !blocks.includes(block)) || revocationsIn(text) === undefined)
    return revoked + blocks.join('')
  return revoked + (added.length === 0 ? text : `${text.trimEnd()}\n${added.join('')}`)
}

/** Replaces the stamp of a PEM file. */
const stamped = (pem: string, blocks: readonly string[]): string => {
  const lines = pem.split(/\r\n?|\n/).filter((line) => !line.trim().startsWith(STAMP))
  return `${lines.join('\n').trimEnd()}\n${stampOf(valuesOfBlocks(blocks))}\n`
}

/** An unchanged line keeps its bytes, except that a file in UTF-16 becomes UTF-8. */
const encode = ({ files }: Contents, name: string, text: string): Write => {
  const file = editableOf(files.get(name) ?? new Uint8Array(), name)
  return [name, isLeft(file) || name.endsWith('.pem') ? new TextEncoder().encode(text) : file.right.encode(text)]
}

/** Says which files now differ from those on the hosts. It shows no secret. */
export const describeChanges = (source: Source, contents: Contents, writes: readonly Write[]): readonly string[] => {
  const isWritten = ({ member }: KnownServer): boolean =>
    writes.some(([name]) => name === serverFileOf(member.id, 'zooCfg'))
  return [
    ...serversWithFolder(source.ensemble)
      .filter(isWritten)
      .flatMap((server) => describeZooCfg(source, server, contents)),
    ...storesOf(source).flatMap(({ blocks, input, name }) => {
      const present = valuesOfBlocks(blocksIn(contents, name))
      const isEqual = present.size === 0 || differingKeys(present, valuesOfBlocks(blocks)).length === 0
      return isEqual
        ? []
        : `changed ${path.join(contents.out, name)} to match ${input}. Install it wherever it is in use`
    }),
  ]
}

/** Returns the notes about a rewritten zoo.cfg: settings to change on its host, and roster lines whose edit is lost. */
const describeZooCfg = (source: Source, server: KnownServer, contents: Contents): readonly string[] => {
  const { host, id } = server.member
  const name = serverFileOf(id, 'zooCfg')
  const [file, text = ''] = [path.join(contents.out, name), textIn(contents, name)]
  const own = membersIn(text)?.members.find((member) => member.id === id)
  if (own === undefined || (server.isAdopted && !hasSameAddresses(own, server.member)))
    return server.isAdopted ? [`wrote a folder for server ${id}, which may already run. Use it only on ${host}`] : []
  const [before, after] = [valuesIn(text), valuesIn(zooCfgOf(source, server))]
  const changed = differingKeys(before, after).filter((key) => !isRosterKey(key))
  const replaced = editedKeysIn(text, before, after).filter((key) => isRosterKey(key) && before.has(key))
  return [
    ...(changed.length === 0 ? [] : [`changed ${changed.join(', ')} in ${file}. Make the same change on ${host}`]),
    ...replaced.map((key) => `replaced ${key}=${before.get(key)} in ${file}, because that line follows the ensemble`),
  ]
}
