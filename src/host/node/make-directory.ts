/** Creates directories synchronously, for commands and the launcher. */
import { mkdirSync, statSync } from 'node:fs'
import * as path from 'node:path'
import { problemOf } from '../runtime/problem.js'

/** Leaves the permissions to the umask. */
const ORDINARY_MODE = 0o777

/**
 * Creates a directory and any missing parents. Succeeds if it already exists.
 *
 * Node's `recursive` option loops forever on file systems such as /proc. This function creates one level at a time and
 * always terminates.
 *
 * @throws an Error that names the directory and the reason
 */
export const makeDirectorySync = (directory: string, mode = ORDINARY_MODE): void => {
  const wanted = path.resolve(directory)
  if (isDirectory(wanted)) return
  makeDirectorySync(path.dirname(wanted), mode)
  try {
    mkdirSync(wanted, mode)
  } catch (error) {
    // Another process may have created the directory concurrently.
    if (isDirectory(wanted)) return
    const reason = problemOf(error)
    throw new Error(`cannot create directory ${wanted}: ${reason}. Choose another path`, { cause: error })
  }
}

const isDirectory = (location: string): boolean => {
  try {
    return statSync(location).isDirectory()
  } catch {
    // The caller's mkdir reports the error.
    return false
  }
}
