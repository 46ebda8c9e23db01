/** Inspects an ensemble's data directory and writes each server's files. */
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { DIRECTORY_MODE, FILE_MODE } from '../../src/shell/storage/file-system.js'
import { parse } from '../../src/shell/configuration/zoo-cfg.js'
import { makeDirectorySync } from '../../src/shell/storage/make-directory.js'
import { zooCfgFile } from './child.js'
import type { ServerPlan } from './layout.js'

/** Returns the names of the server folders that contain data. */
const withData = (dataDir: string): readonly string[] =>
  (existsSync(dataDir) ? readdirSync(dataDir) : []).filter(
    (name) => /^server\.\d+$/.test(name) && existsSync(path.join(dataDir, name, 'version-2')),
  )

/** Returns the number of voters in the ensemble stored in `dataDir`, or undefined if there is none. */
export const votersOnDisk = (dataDir: string): number | undefined => {
  const [used] = withData(dataDir)
  const file = path.join(dataDir, used ?? '', 'zoo.cfg')
  if (used === undefined || !existsSync(file)) return undefined
  const parsed = parse(readFileSync(file, 'utf8'), file)
  if (parsed._tag === 'Left') return undefined
  return parsed.right.settings.ensemble.members.filter(({ role }) => role === 'participant').length
}

/**
 * Writes myid and zoo.cfg, and leaves other files unchanged. The folder may later be used to rebuild a lost host, so
 * this never creates the `initialize` file. That file would let the rebuilt server vote as if the ensemble were new.
 */
export const prepareDirectory = (plan: ServerPlan): void => {
  makeDirectorySync(plan.directory, DIRECTORY_MODE)
  writeFileSync(path.join(plan.directory, 'myid'), `${plan.id}\n`, { mode: FILE_MODE })
  replaceFile(zooCfgFile(plan), plan.zooCfg)
}

/** Replaces a file atomically, because a server may be reading it. Only the owner can read the new file. */
export const replaceFile = (file: string, text: string): void => {
  makeDirectorySync(path.dirname(file), DIRECTORY_MODE)
  // A leftover file could have looser permissions or be a symbolic link.
  rmSync(`${file}.new`, { force: true })
  writeFileSync(`${file}.new`, text, { mode: FILE_MODE, flag: 'wx' })
  renameSync(`${file}.new`, file)
}
