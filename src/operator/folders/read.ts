/** Reads the source. It is the only input besides the authority, unless the directory needs its migration. Pure. */
import path from 'node:path'
import { chain, isLeft, right } from 'fp-ts/lib/Either.js'
import { revocationsIn } from '../../configuration/revocations.js'
import { type Contents, folderIdsIn, textIn, trustIn } from './contents.js'
import { checkEdits } from './edits.js'
import { FILES, serverFileOf } from './layout.js'
import { migrate, oldRosterIn } from './migration/migrate.js'
import { type OrRefusal, refuse } from './refusal.js'
import { highestOf } from './roster.js'
import { readSettings } from './settings.js'
import { type Recorded, readRoster, type Source } from './source.js'

/** Returns the source, or refuses if a derived file has an edit. */
export const sourceIn = (contents: Contents): OrRefusal<Source> => {
  const { files, out } = contents
  if (files.has(FILES.unfinished))
    return refuse('unusable', `zab init has not finished writing ${out}. Repeat that command`)
  const text = textIn(contents, FILES.roster)
  if (text === undefined) return migrate(contents, undefined)
  const old = oldRosterIn(text)
  const read = readRoster(old?.text ?? text, out)
  const remedy = 'Use the release that wrote it, or restore it from your copy'
  if (isLeft(read)) return refuse('unusable', `${path.join(out, FILES.roster)}: ${read.left}. ${remedy}`)
  if (old !== undefined) return migrate(contents, { ...read.right, ...old })
  return chain((source: Source) => checkEdits(source, contents))(withInputs(read.right, contents))
}

/** Completes the content of roster.json with the other files of the source. */
const withInputs = ({ applications, ensemble, migrated }: Recorded, contents: Contents): OrRefusal<Source> => {
  const fileOf = (name: string): string => path.join(contents.out, name)
  const lost = [FILES.trustStore, FILES.clientTrustStore].find((name) => trustIn(contents, name).length === 0)
  const text = textIn(contents, FILES.settings)
  if (lost !== undefined || text === undefined)
    return refuse('unusable', `${fileOf(lost ?? FILES.settings)} is missing or empty. Restore it from your copy`)
  if (revocationsIn(textIn(contents, FILES.trustStore) ?? '') === undefined)
    return refuse('unusable', `${fileOf(FILES.trustStore)} has a damaged revocation. Restore it from your copy`)
  const settings = readSettings(text, fileOf(FILES.settings))
  if (isLeft(settings)) return settings
  // A server whose folder is gone stops being a founder, because its next folder may be for a replaced disk.
  const founders = ensemble.founders.filter((id) =>
    [serverFileOf(id, 'zooCfg'), serverFileOf(id, 'own')].some((name) => contents.files.has(name)),
  )
  // A command claims a new id by creating its folder.
  const lastId = highestOf([ensemble.lastId, ...folderIdsIn(contents)])
  return right({
    ...{ applications, migrated, settings: settings.right },
    ensemble: { ...ensemble, founders, lastId },
    trusted: trustIn(contents, FILES.trustStore, FILES.authority),
    trustedByClients: trustIn(contents, FILES.clientTrustStore, FILES.authority),
    adminPassword: textIn(contents, FILES.password),
  })
}
