/** The part of the migration that takes the edited settings of the folders into settings.cfg. Pure. */
import path from 'node:path'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import type { Entry } from '../../../text/properties.js'
import { type Contents, textIn } from '../contents.js'
import { FILES, serverFileOf } from '../layout.js'
import type { Folder } from './members.js'
import { type OrRefusal, refuse } from '../refusal.js'
import { type ExistingEnsemble, serversWithFolder, type KnownServer, type Roster, serversWith } from '../roster.js'
import {
  differingKeys,
  defaultValuesOf,
  initialSettings,
  isRosterKey,
  linesFor,
  ownValuesOf,
  prefixOf,
  readSettings,
  serverValuesOf,
  type Values,
  valuesIn,
  valuesOf,
} from '../settings.js'
import { checksumOf } from '../stamp.js'
import { OLD_STAMP } from '../zoo-cfg.js'

/**
 * Parses the stamp that release 0.2.0 wrote into a zoo.cfg: the checksums of its settings, its roster lines and its
 * trust store. The first counts only if the second is present too.
 */
export const oldStampIn = (text: string) => {
  const line = text.split(/[\r\n]/).findLast((each) => each.startsWith(OLD_STAMP))
  const [settings, roster, trust] = line?.slice(OLD_STAMP.length).trim().split(' ') ?? []
  return { settings: roster && settings, roster, trust }
}

/** Returns a checksum as in that stamp. It does not depend on the order of the values. */
export const checksumOfValues = (values: Values): string =>
  checksumOf(
    [...values]
      .map((entry) => JSON.stringify(entry))
      .toSorted()
      .join(),
  )

const settingsIn = (text: string): Values => new Map([...valuesIn(text)].filter(([key]) => !isRosterKey(key)))

/** Returns the values of settings.cfg, changed so that they give each edited folder the settings that it has. */
export const editedSettings = (
  ensemble: ExistingEnsemble,
  folders: readonly Folder[],
  contents: Contents,
): OrRefusal<Values> => {
  const file = path.join(contents.out, FILES.settings)
  const text = textIn(contents, FILES.settings)
  const withFolder = serversWithFolder(ensemble).flatMap((server) =>
    folders.flatMap((folder) =>
      folder.own.id === server.member.id ? { server, folder, values: settingsIn(folder.text) } : [],
    ),
  )
  if (text === undefined) {
    const first = withFolder.find(({ server }) => server.standing === 'member') ?? withFolder[0]
    const { sessionSecrets, superDigest } = first?.folder.settings ?? {}
    return superDigest === undefined
      ? refuse('unusable', `${file} is missing. Restore it from your copy`)
      : right(withTargets(initialSettings(superDigest, sessionSecrets), withFolder, ensemble))
  }
  const read = readSettings(text, file)
  if (isLeft(read)) return read
  const derived = (server: Target['server']): Values => serverValuesOf(read.right, server, ensemble)
  const edited = withFolder.filter(
    ({ folder, server, values }) =>
      oldStampIn(folder.text).settings !== checksumOfValues(values) &&
      differingKeys(values, derived(server)).length > 0,
  )
  const clash = edited.find(
    ({ folder, server }) => ![undefined, checksumOfValues(derived(server))].includes(oldStampIn(folder.text).settings),
  )
  if (clash !== undefined) return refuseClash(contents, clash, derived(clash.server))
  const members = serversWith(ensemble, 'member').filter((server) => edited.every((target) => target.server !== server))
  const unedited = members.map((server) => ({ server, values: derived(server) }))
  return right(edited.length === 0 ? read.right : withTargets(read.right, [...edited, ...unedited], ensemble))
}

/** Refuses if both a zoo.cfg and settings.cfg have changed, because it is then unknown which value is the new one. */
const refuseClash = ({ out }: Contents, { server, values }: Target, derived: Values): OrRefusal<never> =>
  refuse(
    'unusable',
    `${path.join(out, serverFileOf(server.member.id, 'zooCfg'))} and ${path.join(out, FILES.settings)} have both changed, and ` +
      `differ in ${differingKeys(values, derived).join(', ')}. Make them agree. To keep all values of the first file, ` +
      `delete its line that begins with "${OLD_STAMP}"`,
  )

/** A server, and the values that its zoo.cfg must have. */
interface Target {
  readonly server: KnownServer
  readonly values: Values
}

/**
 * Returns settings from which `serverValuesOf` derives each target's values. A value that all members among them share
 * becomes the common one, so that a new server gets it too, unless it is one of a server's own paths and ports.
 */
const withTargets = (settings: Values, targets: readonly Target[], roster: Roster): Values => {
  const [first, ...others] = targets.filter(({ server }) => server.standing === 'member')
  const shared = first === undefined ? [] : sharedChangesOf(settings, first, others, roster)
  const isReplaced = (key: string): boolean => targets.some(({ server }) => key.startsWith(prefixOf(server)))
  const common = valuesOf([...new Map<string, Entry[1]>([...settings, ...shared])].filter(([key]) => !isReplaced(key)))
  return valuesOf([...common, ...targets.flatMap((target) => ownLinesOf(common, target, roster))])
}

/** Returns the values that all these servers need, and that the common settings do not give them yet. */
const sharedChangesOf = (
  settings: Values,
  first: Target,
  others: readonly Target[],
  roster: Roster,
): readonly Entry[] => {
  const own = ownValuesOf(first.server, roster)
  return differingKeys(first.values, defaultValuesOf(settings, first.server, roster))
    .filter((key) => !own.has(key) && others.every(({ values }) => values.get(key) === first.values.get(key)))
    .map((key) => [key, first.values.get(key)])
}

/** Returns the `server.N.` lines that a server needs on top of the common settings. */
const ownLinesOf = (common: Values, { server, values }: Target, roster: Roster): readonly Entry[] => {
  const keys = differingKeys(values, defaultValuesOf(common, server, roster))
  return [...linesFor(common, server, new Map(keys.map((key) => [key, values.get(key)])))]
}
