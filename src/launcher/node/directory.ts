/** Names and writes the files in a server's directory. */
import { renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { DIRECTORY_MODE, FILE_MODE } from '../../storage/node/file-system.js'
import { makeDirectorySync } from '../../host/node/make-directory.js'
import type { ServerLocation, ServerPlan } from '../plan.js'

/** Returns the path of the file that receives a server's output. */
export const logFile = ({ directory }: ServerLocation): string => path.join(directory, 'server.log')

/** Returns the path of a server's zoo.cfg. */
export const zooCfgFile = ({ directory }: ServerLocation): string => path.join(directory, 'zoo.cfg')

/** Writes myid and zoo.cfg, and leaves other files unchanged. */
export const prepareDirectory = (plan: ServerPlan): void => {
  makeDirectorySync(plan.dataDirectory, DIRECTORY_MODE)
  writeFileSync(path.join(plan.dataDirectory, 'myid'), `${plan.id}\n`, { mode: FILE_MODE })
  replaceFile(zooCfgFile(plan), plan.zooCfg)
}

/**
 * Creates the `initialize` file, so that a quorum of empty servers starts without the other voters. Use it only for
 * disposable ensembles. Hosts that are later rebuilt from such folders could form a second ensemble.
 */
export const markAsNew = ({ dataDirectory }: ServerLocation): void =>
  writeFileSync(path.join(dataDirectory, 'initialize'), '')

/** Replaces a file atomically, because a server may be reading it. Only the owner can read the new file. */
export const replaceFile = (file: string, content: string | Uint8Array): void => {
  makeDirectorySync(path.dirname(file), DIRECTORY_MODE)
  // A leftover file could have looser permissions or be a symbolic link.
  rmSync(`${file}.new`, { force: true })
  writeFileSync(`${file}.new`, content, { mode: FILE_MODE, flag: 'wx' })
  renameSync(`${file}.new`, file)
}
