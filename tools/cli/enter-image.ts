/** Implements `--from-env`, which does the work of the entry point of ZooKeeper's official image. */
import path from 'node:path'
import { type Either, isLeft } from 'fp-ts/lib/Either.js'
import { imageDirectoriesOf, type Start } from '../../src/configuration/image-variables.js'
import type { Variables } from '../../src/configuration/java-options.js'
import type { ConfigurationError } from '../../src/text/configuration-error.js'
import { runEnvironmentScripts } from './environment-scripts.js'
import { writeImageFiles } from './image-files.js'
import { dropRoot, IMAGE_USER, isRoot, type User } from './image-user.js'

/**
 * Changes from root to `user`, and adds the Java options of the configuration's scripts to `process.env`. Returns the
 * path of zoo.cfg. Unless the caller names one, the variables provide a missing zoo.cfg.
 */
export const enterImage = async (
  zooCfg: string | undefined,
  start: Start,
  user: User = IMAGE_USER,
): Promise<Either<readonly ConfigurationError[], string>> => {
  const { configuration } = imageDirectoriesOf(process.env)
  const directory = selectedDirectory()
  const selected = path.resolve(directory, process.env['ZOOCFG'] || 'zoo.cfg')
  const isDefault = selected === path.resolve(configuration, 'zoo.cfg')
  const named = zooCfg ?? (isDefault ? undefined : selected)
  if (isRoot()) dropRoot(process.env, named, user, (text) => process.stderr.write(`warning: ${text}\n`))
  const options = runImageScripts(user)
  if (isLeft(options)) return options
  Object.assign(process.env, options.right)
  return writeImageFiles(process.env, named, start)
}

/** Returns Java's variables as the configuration's scripts leave them. `user` may edit those, so root never runs them. */
export const runImageScripts = (user: User = IMAGE_USER): Either<readonly ConfigurationError[], Variables> => {
  const variables = { ...process.env, ZOO_CONF_DIR: imageDirectoriesOf(process.env).configuration }
  return runEnvironmentScripts(selectedDirectory(), variables, isRoot() ? user : undefined)
}

/** ZOOCFGDIR selects another directory in Apache ZooKeeper's scripts, as ZOOCFG selects another file. */
const selectedDirectory = (): string => {
  const { ZOOCFGDIR = '' } = process.env
  // The image sets ZOOCFGDIR to the default directory, which must not override the user's ZOO_CONF_DIR.
  const isDefault = ['', imageDirectoriesOf({}).configuration].includes(ZOOCFGDIR)
  return isDefault ? imageDirectoriesOf(process.env).configuration : ZOOCFGDIR
}
