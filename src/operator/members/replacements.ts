/**
 * Records the unfinished replacements in the directory of `zab init`. Each one is an empty file, such as
 * `replacing-3-by-4`, so a crash cannot leave half a record, and two commands need no lock.
 */
import path from 'node:path'
import type { FileSystem } from '../../host/file-system.js'
import { removeDurably, writeSynced } from '../../storage/files/file-operations.js'
import type { Replacement } from './next-step.js'

const nameOf = ({ old, successor }: Replacement): string => `replacing-${old}-by-${successor}`

/** Returns the recorded replacements. */
export const readReplacements = async (files: FileSystem, out: string): Promise<readonly Replacement[]> =>
  (await files.list(out)).flatMap((name) => {
    const [, old, successor] = /^replacing-(\d+)-by-(\d+)$/.exec(name) ?? []
    return old === undefined ? [] : [{ old: Number(old), successor: Number(successor) }]
  })

/** Records a replacement durably. */
export const recordReplacement = async (files: FileSystem, out: string, replacement: Replacement): Promise<void> => {
  await writeSynced(files, path.join(out, nameOf(replacement)), new Uint8Array(0))
  await files.syncDirectory(out)
}

/** Deletes a record, if it exists. */
export const forgetReplacement = (files: FileSystem, out: string, replacement: Replacement): Promise<void> =>
  removeDurably(files, out, nameOf(replacement))
