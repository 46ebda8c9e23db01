/** Writes zoo.cfg and myid from the environment variables of the container image. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { getOrElseW, isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from '../../src/text/configuration-error.js'
import { parsePropertiesFile } from '../../src/configuration/properties-file.js'
import type { Variables } from '../../src/configuration/java-options.js'
import {
  myIdOf,
  imageDirectoriesOf,
  lostProtectionsOf,
  settingsInEffect,
  type Start,
  zooCfgOf,
} from '../../src/configuration/image-variables.js'
import { otherImageErrors } from '../../src/configuration/other-images.js'
import type { Data } from '../../src/configuration/other-volumes.js'
import { mountPoints } from '../../src/host/node/procfs.js'
import { readTextSync } from '../../src/host/node/small-file.js'
import { orThrow } from '../../src/host/small-file.js'
import { showStorageError, toStorageError } from '../../src/storage/error.js'
import { replaceFile } from '../../src/storage/files/file-operations.js'
import { SUPERBLOCK, VERSION_DIRECTORY } from '../../src/storage/files/names.js'
import { nodeFileSystem } from '../../src/storage/node/file-system.js'

/** Creates the files that do not exist yet, but never a `named` zoo.cfg. Returns the path of zoo.cfg, or the errors. */
export const writeImageFiles = async (
  variables: Variables,
  named: string | undefined,
  start: Start,
): Promise<Either<readonly ConfigurationError[], string>> => {
  const { configuration } = imageDirectoriesOf(variables)
  const zooCfg = named ?? path.join(configuration, 'zoo.cfg')
  const existing = readIfPossible(zooCfg)
  // The server reports an unreadable or malformed zoo.cfg.
  if (existing === undefined && (named !== undefined || existsSync(zooCfg))) return right(zooCfg)
  if (existing !== undefined && isLeft(parsePropertiesFile(existing, zooCfg, () => false))) return right(zooCfg)
  const myIdInEffect = myIdFileOf(variables, existing)
  const myIdText = readIfPossible(myIdInEffect)
  const myId = myIdText === undefined ? undefined : { path: myIdInEffect, text: myIdText }
  // Refuse before writing, because the corrected variables would not change the files.
  const refusals = otherImageErrors({
    variables,
    mounts: mountPoints(),
    dataIn,
    zooCfg: existing,
    myId: myIdText,
  })
  if (refusals.length > 0) return left(refusals)
  const zooCfgErrors = await writeIfMissing('ZOO_CONF_DIR', zooCfg, () => zooCfgOf(variables, myId, start))
  // Without its zoo.cfg, the server's id is unknown, and a wrong myid would be kept on every later start.
  if (zooCfgErrors.length > 0) return left(zooCfgErrors)
  const text = existing ?? orThrow(readTextSync(zooCfg))
  const lost = lostProtectionsOf(variables, text)
  if (lost.length > 0) return left(lost)
  // As in the official image, only the variables decide where to write. A mounted zoo.cfg may name an unmounted volume.
  const myIdFile = myIdFileOf(variables, undefined)
  const errors = await writeIfMissing('ZOO_DATA_DIR', myIdFile, () => right(`${myIdOf(variables, text)}\n`))
  return errors.length === 0 ? right(zooCfg) : left(errors)
}

const myIdFileOf = (variables: Variables, zooCfg: string | undefined): string =>
  path.join(settingsInEffect(variables, zooCfg).get('dataDir') ?? imageDirectoriesOf(variables).data, 'myid')

/** Lists a directory's `version-2`, if it has one. `identity` is the same for all paths that lead to them. */
const dataIn = (directory: string): Data | undefined => {
  const data = path.join(directory, VERSION_DIRECTORY)
  try {
    const { dev, ino } = statSync(data, { bigint: true })
    const files = readdirSync(data)
    return { identity: `${dev}:${ino}`, files, hasSuperblock: files.includes(SUPERBLOCK) }
  } catch {
    return undefined
  }
}

const readIfPossible = (file: string): string | undefined => getOrElseW(() => undefined)(readTextSync(file))

/**
 * Creates a file unless it exists. The write must be atomic, because a partial file would be kept on every later start.
 */
const writeIfMissing = async (
  variable: string,
  file: string,
  contentOf: () => Either<readonly ConfigurationError[], string>,
): Promise<readonly ConfigurationError[]> => {
  if (existsSync(file)) return []
  const content = contentOf()
  if (content._tag === 'Left') return content.left
  const directory = path.dirname(file)
  try {
    await nodeFileSystem.makeDirectory(directory)
    await replaceFile(nodeFileSystem, directory, path.basename(file), new TextEncoder().encode(content.right))
    return []
  } catch (error) {
    const problem = toStorageError(error)
    const reason = problem.kind === 'Io' ? `${problem.path}: ${problem.reason}` : showStorageError(problem)
    const remedy = `mount a directory that user ${process.getuid?.() ?? ''} can write to, or choose another path`
    return [{ kind: 'Unreadable', file: variable, line: 0, key: path.basename(file), reason, remedy }]
  }
}
