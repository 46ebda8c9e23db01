/** Implements `--from-env`, which does the work of the entry point of ZooKeeper's official image. */
import path from 'node:path'
import { type Either, isLeft } from 'fp-ts/lib/Either.js'
import { imageDirectoriesOf, type Start } from '../../src/configuration/image-variables.js'
import type { ConfigurationError } from '../../src/service/configuration/error.js'
import { runEnvironmentScripts } from './environment-scripts.js'
import { writeImageFiles } from './image-files.js'
import { dropRoot, IMAGE_USER, isRoot, type User } from './image-user.js'
import { plainLines } from '../../src/wire/plain-text.js'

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
  // ZOOCFGDIR and ZOOCFG select another file in Apache ZooKeeper's zkServer.sh.
  const { ZOOCFGDIR = '' } = process.env
  // The image sets ZOOCFGDIR to the default directory, which must not override the user's ZOO_CONF_DIR.
  const directory = ['', imageDirectoriesOf({}).configuration].includes(ZOOCFGDIR) ? configuration : ZOOCFGDIR
  const selected = path.resolve(directory, process.env['ZOOCFG'] || 'zoo.cfg')
  const isDefault = selected === path.resolve(configuration, 'zoo.cfg')
  const named = zooCfg ?? (isDefault ? undefined : selected)
  if (isRoot()) dropRoot(process.env, named, user, (text) => process.stderr.write(plainLines(`warning: ${text}\n`)))
  const options = runEnvironmentScripts(directory, { ...process.env, ZOO_CONF_DIR: configuration })
  if (isLeft(options)) return options
  Object.assign(process.env, options.right)
  return writeImageFiles(process.env, named, start)
}
