/** Locates the files of this project, in a checkout or in an installed package. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isLeft, isRight } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { readJson } from '../../text/json.js'
import { readTextSync } from './small-file.js'
import { InputError } from '../small-file.js'

/** Searches upward for the project root, because the sources and dist/ are at different depths. */
const rootAbove = (directory: string): string =>
  existsSync(join(directory, 'package.json')) || dirname(directory) === directory
    ? directory
    : rootAbove(dirname(directory))

/** Returns the root directory of the checkout or package that contains this program. */
export const checkout = (): string => rootAbove(dirname(fileURLToPath(import.meta.url)))

/** Tells a checkout from an installed package, because npm never packs the lock file. */
export const isCheckout = (root: string): boolean => existsSync(join(root, 'package-lock.json'))

/** Reads a file of this project. The package has it only if `files` in package.json lists it. Throws on failure. */
export const readProjectFile = (name: string, root = checkout()): string => {
  const text = readTextSync(join(root, name))
  if (isRight(text)) return text.right
  const remedy = isCheckout(root) ? 'Restore it with git, or delete dist/ to rebuild it' : 'Install the package again'
  throw new InputError(`cannot read ${join(root, name)}, which is part of zab (${text.left.code}). ${remedy}`)
}

/** Returns the version in package.json. Throws if there is none. */
export const projectVersion = (): string => {
  const description = readJson(t.type({ version: t.string }), readProjectFile('package.json'))
  if (isLeft(description)) throw new Error(`package.json in ${checkout()} has no version. Install the package again`)
  return description.right.version
}
