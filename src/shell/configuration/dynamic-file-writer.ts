/**
 * Writes each committed configuration next to zoo.cfg if `dynamicConfigFile` is set, as Apache ZooKeeper does.
 *
 * The files exist for operators and for migrating back to Apache ZooKeeper. The authoritative copy is
 * the superblock in the data directory, so a failed write only causes a warning. The dynamic file and zoo.cfg
 * are each replaced atomically.
 */
import * as path from 'node:path'
import type { Configuration } from '../../core/configuration.js'
import { hasWildcardHost } from '../../service/configuration/server-line.js'
import type { Files } from '../host.js'
import type { Log } from '../runtime/log.js'
import { replaceFile } from '../storage/file-operations.js'
import { dynamicFileName, renderDynamicFile, repoint, type StartLines } from '../../configuration/dynamic-file.js'
import { problemOf } from '../runtime/problem.js'

export interface DynamicFileWriter {
  /** Queues a committed configuration for writing and returns immediately. Writes run in order. */
  readonly enqueue: (configuration: Configuration) => void
  /** Resolves when all queued writes have succeeded or failed. */
  readonly flush: () => Promise<void>
}

/** Creates a writer for the zoo.cfg at the given path. Only the first failed write is logged. */
export const makeDynamicFileWriter = (
  zooCfg: string,
  start: StartLines,
  files: Files,
  log: Pick<Log, 'warn'>,
): DynamicFileWriter => {
  let last: Promise<void> = Promise.resolve()
  let hasFailed = false

  /** Writes the dynamic file, and then points zoo.cfg to it. */
  const write = async (configuration: Configuration): Promise<void> => {
    // A removed server keeps its old files, because it cannot start without its own server line.
    if (!configuration.members.some(({ id }) => id === start.self)) return
    // The old files may hold the only address of a member that is committed with a wildcard host.
    if (configuration.members.some(hasWildcardHost)) return
    const directory = path.dirname(zooCfg)
    const name = dynamicFileName(path.basename(zooCfg), configuration)
    const before = Buffer.from(await files.readFile(zooCfg)).toString()
    const text = repoint(before, path.join(directory, name), configuration, start)
    if (text === undefined) throw new Error(`${zooCfg} can no longer be read`)
    await replaceFile(files, directory, name, new TextEncoder().encode(renderDynamicFile(configuration)))
    await replaceFile(files, directory, path.basename(zooCfg), new TextEncoder().encode(text))
  }

  /** Like `write`, but never rejects, so that later writes still run. */
  const writeOrWarn = async (configuration: Configuration): Promise<void> => {
    try {
      await write(configuration)
    } catch (error) {
      if (!hasFailed)
        log.warn(
          `cannot write the dynamic configuration next to ${zooCfg}: ${problemOf(error)}; ` +
            'the authoritative copy, the superblock in dataDir, is not affected',
          'configuration.unwritten',
        )
      hasFailed = true
    }
  }

  return {
    enqueue: (configuration) => {
      last = last.then(() => writeOrWarn(configuration))
    },
    flush: () => last,
  }
}
