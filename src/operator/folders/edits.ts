/** Finds the edits of derived files, and says how to move each into the source or to discard it. Pure. */
import path from 'node:path'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { isSecretKey } from '../../configuration/keys.js'
import { parsePropertiesFile } from '../../configuration/properties-file.js'
import { isRevocationBlock, revocationsIn } from '../../configuration/revocations.js'
import { shellQuote } from '../../configuration/shell-quote.js'
import { firstLinesWithText } from '../../configuration/text-file.js'
import { renderProperty } from '../../text/properties.js'
import { blocksIn, type Contents, folderIdsIn, textIn } from './contents.js'
import { storesOf, type TrustStore, valuesOfBlocks } from './derive.js'
import { CLIENTS, FILES, folderOf, serverFileOf } from './layout.js'
import { type OrRefusal, refuse } from './refusal.js'
import { serversWithFolder, type KnownServer, serverIn } from './roster.js'
import { isRosterKey, linesFor, valuesIn } from './settings.js'
import type { Source } from './source.js'
import { checksumOf, editedKeysIn } from './stamp.js'
import { settingsOf, zooCfgOf } from './zoo-cfg.js'

/** Returns the source, unless a command would overwrite an edit. A missing file is no edit. */
export const checkEdits = (source: Source, contents: Contents): OrRefusal<Source> => {
  const mayBeEdited = (name: string): boolean => !source.migrated.includes(checksumOf(textIn(contents, name) ?? ''))
  const edits = [
    ...serversWithFolder(source.ensemble)
      .filter(({ member }) => mayBeEdited(serverFileOf(member.id, 'zooCfg')))
      .flatMap((server) => editOfZooCfg(source, server, contents)),
    ...storesOf(source).flatMap((store) => (mayBeEdited(store.name) ? editOfStore(store, contents) : [])),
    ...editOfPassword(source, contents),
    ...folderIdsIn(contents)
      .filter((id) => serverIn(source.ensemble, id) === undefined && contents.files.has(serverFileOf(id, 'zooCfg')))
      .map(
        (id) =>
          `The source does not know ${folderOf(contents.out, id)}. Move it elsewhere: a refresh gives each member a folder.`,
      ),
  ]
  const cause = `${contents.out} has edits outside its folder "source", which is the only one that commands read.`
  return edits.length === 0 ? right(source) : refuse('edited', [cause, ...edits, 'Then repeat this command'].join('\n'))
}

const indent = (line: string): string => `  ${line}`

const commandOn = ({ out }: Contents, program: string, ...names: readonly string[]): string =>
  indent([program, ...names.map((name) => shellQuote(path.join(out, name)))].join(' '))

/** If the operator has edited a setting in a derived zoo.cfg, returns the steps to keep or discard the edit. */
const editOfZooCfg = (source: Source, server: KnownServer, contents: Contents): readonly string[] => {
  const { id } = server.member
  const name = serverFileOf(id, 'zooCfg')
  const [file, text = ''] = [path.join(contents.out, name), textIn(contents, name)]
  const discard = ['To discard the edit, run:', commandOn(contents, 'rm', name)]
  if (isLeft(parsePropertiesFile(text, file))) return [`${file} is not a valid zoo.cfg.`, ...discard]
  const present = valuesIn(text)
  const keys = editedKeysIn(text, present, valuesIn(zooCfgOf(source, server))).filter((key) => !isRosterKey(key))
  if (present.size === 0 || keys.length === 0) return []
  const lines = linesFor(source.settings, server, new Map(keys.map((key) => [key, present.get(key)])))
  if (isLeft(settingsOf({ ...source, settings: new Map([...source.settings, ...lines]) }, server)))
    return [`${file} has an edit of ${keys.join(', ')} that server ${id} cannot use.`, ...discard]
  const hasSecret = lines.keys().some(isSecretKey)
  return [
    `${file} has an edit of ${keys.join(', ')}. To keep it, append these lines to ${path.join(contents.out, FILES.settings)}:`,
    ...[...lines].map(([key, value]) => indent(renderProperty(key, isSecretKey(key) ? 'SECRET' : value))),
    ...(hasSecret ? ['In place of SECRET, write the value from the edited file.'] : []),
    `Without "server.${id}.", a setting applies to all servers, including new ones.`,
    ...discard,
  ]
}

const linesOf = (blocks: readonly string[]): readonly string[] => blocks.join('').trimEnd().split('\n').map(indent)

/** The most characters of PEM that a message quotes, because a longer error could be truncated within a block. */
const MAX_SHOWN = 1500

/** Returns the steps to keep or discard an edit of a derived trust store, if it has one. Never quotes a key. */
const editOfStore = ({ blocks, input, name }: TrustStore, contents: Contents): readonly string[] => {
  const [file, target] = [name, input].map((each) => path.join(contents.out, each))
  const [present, own] = [blocksIn(contents, name), blocksIn(contents, FILES.authority)]
  const edited = editedKeysIn(textIn(contents, name) ?? '', valuesOfBlocks(present), valuesOfBlocks(blocks))
  const lost = present.filter((block) => (revocationsIn(block)?.size ?? 0) > 0 && !blocks.includes(block))
  if (lost.length > 0 && input === FILES.trustStore)
    return [
      `${file} has revocations that the source lacks. To keep them, append these lines to ${target}:`,
      ...linesOf(lost),
    ]
  // Every store gets the present CA and all revocations again, so their absence is no edit that could be kept.
  const real = edited.filter((block) => !own.includes(block) && !isRevocationBlock(block))
  if (present.length === 0 || real.length === 0) return []
  const [added, deleted] = [
    real.filter((block) => present.includes(block)),
    real.filter((block) => !present.includes(block)),
  ]
  // `zab member` cannot start without the clients' store.
  const isNeeded = path.dirname(name) === CLIENTS
  const discard = [
    'To discard the edit, run:',
    isNeeded ? commandOn(contents, 'cp', input, name) : commandOn(contents, 'rm', name),
  ]
  if (added.some((block) => block.includes('PRIVATE KEY-----'))) return [`${file} has a private key.`, ...discard]
  const show = (step: string, some: readonly string[]): readonly string[] => {
    const text = some.join('').trimEnd()
    if (text.length > MAX_SHOWN) return [`To keep it, make the same edit in ${target}.`]
    return text === '' ? [] : [`${step} ${target}:`, ...linesOf(some)]
  }
  return [
    `${file} has an edit. Keeping it changes what all ${isNeeded ? 'clients' : 'servers'} trust.`,
    ...show('To keep it, append these lines to', added),
    ...show('To keep it, delete these lines from', deleted),
    ...discard,
  ]
}

/** Returns the steps to take if the two password files differ. They have no stamp, so the operator must choose one. */
const editOfPassword = ({ adminPassword = '' }: Source, contents: Contents): readonly string[] => {
  const [present, stored] = [textIn(contents, FILES.adminPassword) ?? '', adminPassword].map((text) =>
    firstLinesWithText(text).join(),
  )
  if (present === '' || present === stored) return []
  return [
    `${path.join(contents.out, FILES.adminPassword)} differs from ${FILES.password}, and either may be the edited one.`,
    ...(stored === ''
      ? []
      : [
          "To discard it, and use the source's password, run:",
          commandOn(contents, 'cp', FILES.password, FILES.adminPassword),
        ]),
    "To keep it, and overwrite the source's password, run:",
    commandOn(contents, 'cp', FILES.adminPassword, FILES.password),
  ]
}
