/** Locates the files of this project, in a checkout or in an installed package. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isRight } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { readJson } from '../../wire/json.js'

/** Searches upward for the project root, because the sources and dist/ are at different depths. */
const rootAbove = (directory: string): string =>
  existsSync(join(directory, 'package.json')) || dirname(directory) === directory
    ? directory
    : rootAbove(dirname(directory))

/** Returns the root directory of the checkout or package that contains this program. */
export const checkout = (): string => rootAbove(dirname(fileURLToPath(import.meta.url)))

/** Tells a checkout from an installed package. Both contain the sources, but npm never packs the lock file. */
export const isCheckout = (root: string): boolean => existsSync(join(root, 'package-lock.json'))

/** Returns the version in package.json, or `unknown` if that file is missing or invalid. */
export const projectVersion = (): string => {
  const file = join(checkout(), 'package.json')
  const description = readJson(t.type({ version: t.string }), existsSync(file) ? readFileSync(file, 'utf8') : '')
  return isRight(description) ? description.right.version : 'unknown'
}
