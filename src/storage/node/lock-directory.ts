/**
 * Implements lock files as listening UNIX sockets.
 *
 * The kernel closes a socket when its process exits, even before the process is reaped. A socket file is reachable from
 * any network or PID namespace. It is not reachable from another host that shares the file system.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import * as fs from 'node:fs/promises'
import * as net from 'node:net'
import * as os from 'node:os'
import * as path from 'node:path'
import { text } from 'node:stream/consumers'
import { StorageFailure } from '../error.js'
import { ioFailure } from '../files/file-operations.js'
import { FILE_MODE, inheritOwner } from './file-system.js'
import { announcedPrefix, type LockDirectory, type Presence } from './lock-generations.js'
import { limits } from '../../configuration/limits.js'
import { codeOf, problemOf } from '../../host/runtime/problem.js'
import { descriptorPath } from '../../host/node/procfs.js'

/** A LockDirectory on the real file system, with the extra operations that the lock owner needs. */
export interface SocketDirectory extends LockDirectory {
  /** Returns the file's device and inode numbers, or undefined if it does not exist. */
  readonly identity: (name: string) => Promise<string | undefined>
  /** Returns the greeting of a live socket. Rejects after a timeout. */
  readonly readGreeting: (name: string) => Promise<string>
  /** Releases the short alias for the directory's path (see `openShortPath`). The socket keeps listening. */
  readonly close: () => Promise<void>
}

/** Socket paths are limited to 108 bytes on Linux and 104 on macOS, including the final NUL. */
const MAXIMUM_SOCKET_PATH_BYTES = 103

/**
 * Opens a directory for lock files whose names start with `base`. Its operations reject with a StorageFailure.
 *
 * `announce` listens on a socket with a unique name, and `withdraw` closes that socket. `leave` releases a lock by
 * replacing its socket with an empty file. Sockets are reached through `shortPath`, because their paths have a length
 * limit.
 *
 * @param greet returns the text that the socket sends to each connection
 */
export const openSocketDirectory = async (
  directory: string,
  base: string,
  greet = (): string => '',
): Promise<SocketDirectory> => {
  const shortPath = await openShortPath(directory, base)
  let server: net.Server | undefined
  const attempt = <A>(operation: string, name: string, work: () => Promise<A>): Promise<A> =>
    work().catch((error: unknown) => {
      throw failureOf(operation, path.join(directory, name), error)
    })
  const locate = (name: string): string => path.join(directory, name)
  return {
    list: () => attempt('list', '', () => fs.readdir(directory)),
    probe: (name) => attempt('connect', name, () => probeLockFile(shortPath.socketPath(name), locate(name))),
    announce: async () => {
      const name = uniqueName(base)
      server = await attempt('bind a socket', name, () => listen(shortPath.socketPath(name), greet))
      await attempt('change the mode', name, () => restrictMode(locate(name)))
      await inheritOwner(locate(name))
      return name
    },
    link: (from, to) => attempt('link', to, () => hardLink(locate(from), locate(to))),
    remove: (name) => attempt('remove', name, () => fs.rm(locate(name), { force: true })),
    withdraw: async () => {
      // There are no connections to wait for, because each is closed after its greeting.
      server?.close()
      server = undefined
    },
    leave: (name) => attempt('rename', name, () => replaceWithEmptyFile(locate(name), locate(uniqueName(base)))),
    identity: (name) => attempt('stat', name, () => identityOf(locate(name))),
    readGreeting: (name) =>
      text(net.connect({ path: shortPath.socketPath(name), signal: AbortSignal.timeout(limits.timeoutMs) })),
    close: shortPath.close,
  }
}

const uniqueName = (base: string): string => `${announcedPrefix(base)}${randomBytes(UNIQUE_BYTES).toString('hex')}`

/** Makes a socket private if the volume allows chmod. If the owner has deleted it as stale, `link` reports that. */
const restrictMode = (socket: string): Promise<void> =>
  fs
    .chmod(socket, FILE_MODE)
    .catch((error: unknown) => (UNSUPPORTED.has(codeOf(error)) ? undefined : ignoreMissing(error)))

/** True if a new file in one directory appears in the other. Two mounts of a shared folder may differ in their inodes. */
export const probeSameDirectory = async (one: string, other: string, base: string): Promise<boolean> => {
  if (one === other) return true
  const name = uniqueName(base)
  const isVisible = await fs
    .writeFile(path.join(one, name), '', { mode: FILE_MODE, flag: 'wx' })
    .then(() => fs.access(path.join(other, name)))
    .then(
      () => true,
      () => false,
    )
  // The lock reports a directory that is not writable, and its owner deletes a file that remains.
  await fs.rm(path.join(one, name)).catch(() => undefined)
  return isVisible
}

/** Probes the lock file at `location` through its short path. Rejects if it is a broken symbolic link. */
const probeLockFile = async (socketPath: string, location: string): Promise<Presence> => {
  const presence = await probe(socketPath).catch(async (error: unknown): Promise<Presence> => {
    // A released lock is a regular file, which may have been copied to a file system without sockets.
    if (UNSUPPORTED.has(codeOf(error)) && (await fs.lstat(location)).isFile()) return 'dead'
    throw error
  })
  // A dangling symbolic link looks absent to connect(), but still occupies the name.
  if (presence === 'absent' && (await isLink(location))) throw ioFailure('connect', location, BROKEN_LINK)
  return presence
}

/** Creates a hard link. Returns `taken` if `to` exists, or `gone` if `from` is missing. */
const hardLink = async (from: string, to: string): Promise<'linked' | 'taken' | 'gone'> => {
  try {
    await fs.link(from, to)
    return 'linked'
  } catch (error) {
    if (codeOf(error) === 'EEXIST') return 'taken'
    if (codeOf(error) === 'ENOENT') return 'gone'
    throw error
  }
}

/** Atomically replaces a file with an empty regular file, which is first created at `temporary`. */
const replaceWithEmptyFile = async (location: string, temporary: string): Promise<void> => {
  await fs.writeFile(temporary, '', { mode: FILE_MODE, flag: 'wx' })
  await inheritOwner(temporary)
  await fs.rename(temporary, location)
}

const identityOf = async (location: string): Promise<string | undefined> => {
  const found = await fs.lstat(location, { bigint: true }).catch(ignoreMissing)
  return found === undefined ? undefined : `${found.dev}:${found.ino}`
}

/** True if the path is a symbolic link. False if it cannot be examined. */
const isLink = (location: string): Promise<boolean> =>
  fs.lstat(location).then(
    (found) => found.isSymbolicLink(),
    () => false,
  )

const BROKEN_LINK = { code: 'ELOOP', message: 'the lock file is a broken symbolic link' }

const UNIQUE_BYTES = 8

interface ShortPath {
  readonly socketPath: (name: string) => string
  readonly close: () => Promise<void>
}

const ALIAS_PREFIX = 'zab-lock-'
const ALIAS_NAME = 'd'

/** Returns a path to the directory that fits within the length limit for socket paths. */
const openShortPath = async (directory: string, base: string): Promise<ShortPath> => {
  const longest = `${announcedPrefix(base)}${'0'.repeat(2 * UNIQUE_BYTES)}`
  const fits = (name: string): boolean => Buffer.byteLength(path.join(name, longest)) <= MAXIMUM_SOCKET_PATH_BYTES
  if (fits(directory)) return { socketPath: (name) => path.join(directory, name), close: async () => undefined }
  // Node silently truncates a socket path that is too long, so TMPDIR must leave enough room.
  const parent = fits(path.join(os.tmpdir(), `${ALIAS_PREFIX}XXXXXX`, ALIAS_NAME)) ? os.tmpdir() : '/tmp'
  return (await openThroughProc(directory)) ?? openThroughSymlink(directory, parent)
}

/** Reaches the directory through its file descriptor in /proc. Returns undefined on systems without /proc. */
const openThroughProc = async (directory: string): Promise<ShortPath | undefined> => {
  const handle = await fs.open(directory, 'r').catch((error: unknown) => {
    throw failureOf('open', directory, error)
  })
  const short = descriptorPath(handle.fd)
  if (short !== undefined) return { socketPath: (name) => path.join(short, name), close: () => handle.close() }
  await handle.close()
  return undefined
}

/** Reaches the directory through a symbolic link in a new directory below `parent`. */
const openThroughSymlink = async (directory: string, parent: string): Promise<ShortPath> => {
  const temporary = await fs.mkdtemp(path.join(parent, ALIAS_PREFIX)).catch((error: unknown) => {
    throw failureOf('create directory', parent, error)
  })
  const short = path.join(temporary, ALIAS_NAME)
  await fs.symlink(directory, short)
  return {
    socketPath: (name) => path.join(short, name),
    close: () => fs.rm(temporary, { recursive: true, force: true }),
  }
}

/**
 * Listens on the lock socket, without keeping the process running. Each connection gets the greeting and is closed. A
 * successful connect already proves that the owner is alive.
 */
const listen = async (socketPath: string, greet: () => string): Promise<net.Server> => {
  const server = net.createServer({ pauseOnConnect: true }, (socket) =>
    socket.on('error', () => undefined).end(greet(), () => socket.destroy()),
  )
  await once(server.listen({ path: socketPath, exclusive: true }), 'listening')
  // Accepting can fail when descriptors run out. Probes then wait in the kernel's backlog and still see a live owner.
  return server.on('error', () => undefined).unref()
}

const PRESENCE_BY_CODE: Readonly<Record<string, Presence>> = {
  // The socket's process has exited. Linux also reports this code for the regular file that a released lock leaves.
  ECONNREFUSED: 'dead',
  // macOS reports this code for a regular file.
  ENOTSOCK: 'dead',
  ENOENT: 'absent',
  // The owner has just stopped listening, so the caller must retry.
  ECONNRESET: 'absent',
  // The owner's backlog is full. macOS reports ECONNREFUSED instead (see docs/compatibility.md).
  EAGAIN: 'live',
  // The kernel normally completes a probe immediately. After a timeout, the owner is assumed to be alive.
  ABORT_ERR: 'live',
}

/** Connects to a lock socket to find out whether its owner is alive. Rejects on an unexpected error. */
const probe = async (socketPath: string): Promise<Presence> => {
  const socket = net.connect(socketPath).on('error', () => undefined)
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(limits.timeoutMs) })
    return 'live'
  } catch (error) {
    const presence = PRESENCE_BY_CODE[codeOf(error)]
    if (presence === undefined) throw error
    return presence
  } finally {
    socket.destroy()
  }
}

const ignoreMissing = (error: unknown): undefined => {
  if (codeOf(error) !== 'ENOENT') throw error
}

/** Error codes from file systems that do not support sockets or hard links. Docker Desktop reports EIO. */
const UNSUPPORTED: ReadonlySet<string> = new Set([
  'ENOTSUP',
  'EOPNOTSUPP',
  'ENOSYS',
  'EPERM',
  'EMLINK',
  'EIO',
  'EINVAL',
  'EXDEV',
  'EADDRNOTAVAIL',
])

/** Converts an error to a StorageFailure. Missing support for sockets or hard links gets its own kind. */
const failureOf = (operation: string, location: string, error: unknown): StorageFailure => {
  if (error instanceof StorageFailure) return error
  const code = codeOf(error)
  return ['bind a socket', 'link'].includes(operation) && UNSUPPORTED.has(code)
    ? new StorageFailure({ kind: 'LockUnsupported', path: location, reason: `${operation} failed: ${code}` })
    : ioFailure(operation, location, { code, message: problemOf(error) })
}
