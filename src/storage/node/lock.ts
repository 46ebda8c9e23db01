/**
 * Ensures that only one process uses a directory, even across containers. Killing the owner releases the lock
 * immediately. See docs/data-directory.md.
 *
 * Hosts that share a file system cannot reach each other's sockets, so a second host can take the lock. The owner
 * therefore rechecks the lock periodically and before it modifies old files. Its lock file must be unchanged and must
 * still have the highest generation.
 *
 * The lock's socket also tells other processes whether its owner is a ready server. Unlike a port, it needs no setting and
 * no certificate, and it cannot belong to the server of another directory.
 */
import * as fs from 'node:fs/promises'
import * as path from 'node:path'
import { StorageFailure } from '../error.js'
import type { Lock, LockOwner } from '../../host/lock.js'
import { problemOf } from '../../host/runtime/problem.js'
import { plainLine } from '../../text/plain-text.js'
import { attempt } from './file-system.js'
import { probeSameDirectory, openSocketDirectory, type SocketDirectory } from './lock-directory.js'
import {
  generationName,
  highestGeneration,
  type LockDirectory,
  releaseOwnership,
  takeOwnership,
} from './lock-generations.js'
import { LOCK } from '../files/names.js'

/** Returns why the owner of a lock is not a ready server, or undefined if it is one. */
export type Unreadiness = () => string | undefined

const NO_SERVER: Unreadiness = () => 'a command, such as zab restore, is using the directory'

/** The greeting of a ready server. Any other greeting is the reason why the owner is not one. */
const READY = 'ready'
const MAX_REASON_LENGTH = 500

/**
 * Locks an existing directory. Rejects with a StorageFailure of kind Locked if another live process holds the lock.
 * Where the file system cannot hold a lock, the result protects nothing, and says so in `unsupported`.
 *
 * @param between wraps the directory operations, so that tests can count them and inject pauses or crashes
 */
export const acquireLock = async (
  directory: string,
  base: string = LOCK,
  between: (steps: LockDirectory) => LockDirectory = (steps) => steps,
  unreadiness = NO_SERVER,
): Promise<Lock> => {
  const location = await realPath(directory)
  const sockets = await openSocketDirectory(location, base, () => unreadiness() ?? READY)
  try {
    const taken = await takeOwnership(between(sockets), base)
    if (taken.kind === 'Held') throw new StorageFailure({ kind: 'Locked', path: path.join(location, taken.name) })
    if (taken.kind === 'Unsupported')
      throw new StorageFailure({ kind: 'LockUnsupported', path: location, reason: 'a new lock file does not appear' })
    const name = generationName(base, taken.generation)
    const identity = await sockets.identity(name)
    return {
      check: () => checkOwner(sockets, base, taken.generation, identity, location),
      // Release the lock even if the directory is read-only or has been deleted.
      release: () => releaseOwnership(sockets, base, taken.generation).catch(sockets.withdraw),
    }
  } catch (error) {
    await sockets.withdraw()
    if (!(error instanceof StorageFailure) || error.error.kind !== 'LockUnsupported') throw error
    return { unsupported: [error.message], check: () => Promise.resolve(), release: () => Promise.resolve() }
  } finally {
    await sockets.close()
  }
}

/** Locks all the directories or none. Paths that lead to the same directory share one lock. */
export const acquireLocks = async (directories: readonly string[], unreadiness?: Unreadiness): Promise<Lock> => {
  const locations = await withoutAliases(directories)
  const locks: Lock[] = []
  const release = async (): Promise<void> => {
    for (const lock of locks) await lock.release()
  }
  try {
    for (const location of locations) locks.push(await acquireLock(location, LOCK, undefined, unreadiness))
  } catch (error) {
    await release()
    throw error
  }
  return {
    unsupported: locks.flatMap(({ unsupported = [] }) => unsupported),
    isOneDirectory: locations.length === 1,
    check: async () => {
      for (const lock of locks) await lock.check()
    },
    release,
  }
}

/** Asks the process that has locked a directory whether it is ready. Changes no file, and never rejects. */
export const askLockOwner = async (directory: string): Promise<LockOwner> => {
  try {
    const sockets = await openSocketDirectory(await realPath(directory), LOCK)
    return await askOwner(sockets).finally(sockets.close)
  } catch (thrown) {
    const isIo = thrown instanceof StorageFailure && thrown.error.kind === 'Io'
    return { kind: 'Unknown', reason: `cannot reach the lock: ${isIo ? thrown.error.code : problemOf(thrown)}` }
  }
}

const askOwner = async (sockets: SocketDirectory): Promise<LockOwner> => {
  const generation = highestGeneration(LOCK, await sockets.list())
  const name = generationName(LOCK, generation)
  if (generation === 0 || (await sockets.probe(name)) !== 'live') return { kind: 'None' }
  // An owner that has run out of file descriptors closes the connection without a greeting.
  const greeting = (await sockets.readGreeting(name).catch(() => '')) || 'it does not respond'
  return greeting === READY ? { kind: 'Ready' } : { kind: 'NotReady', reason: plainLine(greeting, MAX_REASON_LENGTH) }
}

/** Returns one path per directory. A volume that is mounted twice would otherwise seem locked by another process. */
const withoutAliases = async (directories: readonly string[]): Promise<readonly string[]> => {
  const locations: string[] = []
  for (const directory of directories) {
    const location = await realPath(directory)
    const matches = await Promise.all(locations.map((known) => probeSameDirectory(known, location, LOCK)))
    if (!matches.includes(true)) locations.push(location)
  }
  return locations
}

/**
 * Rejects with LockLost unless this process's lock file still has the highest generation and the same inode. `identity`
 * is the device and inode that the file had when the lock was acquired.
 */
const checkOwner = async (
  sockets: SocketDirectory,
  base: string,
  generation: number,
  identity: string | undefined,
  location: string,
): Promise<void> => {
  const name = generationName(base, generation)
  const current = await sockets.identity(name)
  const highest = current === undefined ? 0 : highestGeneration(base, await sockets.list())
  if (highest === generation && current === identity) return
  throw new StorageFailure({
    kind: 'LockLost',
    path: path.join(location, name),
    reason:
      highest > generation
        ? `another process created the newer lock ${generationName(base, highest)}`
        : current === undefined
          ? 'the lock file was deleted, or the directory was replaced'
          : 'the lock file or its directory was replaced',
  })
}

const realPath = (directory: string): Promise<string> => attempt('lock', directory, () => fs.realpath(directory))
