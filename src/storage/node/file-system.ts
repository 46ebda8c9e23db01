/** The real file system. */
import * as fs from 'node:fs'
import * as fsp from 'node:fs/promises'
import * as path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { limits } from '../../configuration/limits.js'
import { codeOf, problemOf } from '../../host/runtime/problem.js'
import type { File, FileStatus, FileSystem, OpenMode, ReadableFile } from '../../host/file-system.js'
import type { Files } from '../../host/host.js'
import { ioFailure, withDurableWrites, withFile } from '../files/file-operations.js'

/**
 * New files are private to the server's user. Snapshots and logs contain ACL-protected data and session ids, from which
 * public session passwords can be derived. Existing files keep their mode.
 */
export const FILE_MODE = 0o600
export const DIRECTORY_MODE = 0o700

const { O_CREAT, O_DSYNC, O_EXCL, O_NONBLOCK, O_RDONLY, O_RDWR } = fs.constants

const FLAGS: Readonly<Record<OpenMode, string | number>> = {
  create: 'wx+',
  createDurable: O_CREAT | O_EXCL | O_RDWR | O_DSYNC,
  replace: 'w+',
  update: 'r+',
}

/**
 * The real file system for backups and other files outside a server's directories. A new file belongs to the user who
 * creates it.
 */
export const privateFileSystem: FileSystem = {
  list: (directory) => attempt('list', directory, () => fsp.readdir(directory)),
  makeDirectory: (directory) => makeDirectory(path.resolve(directory)),
  open: async (path, mode) => {
    if (mode !== 'createDurable' || process.platform === 'linux') return openFile(path, mode)
    // On macOS, O_DSYNC does not flush the cache of the drive, but Node's fdatasync does.
    const file = await openFile(path, 'create')
    return withDurableWrites(file, file.sync)
  },
  status: (path) => attempt('stat', path, () => statusOf(path)),
  rename: (from, to) => attempt('rename', from, () => fsp.rename(from, to)),
  remove: (path) => attempt('remove', path, () => fsp.rm(path, { force: true })),
  syncDirectory: async (directory) => {
    const handle = await attempt('open', directory, () => fsp.open(directory, 'r'))
    // `handle.sync()` throws under Yarn's Plug'n'Play.
    await attempt('fsync', directory, () => promisify(fs.fsync)(handle.fd).finally(() => handle.close()))
  },
}

/** The real file system for data directories. A new file belongs to the owner of its directory. */
export const nodeFileSystem: FileSystem = {
  ...privateFileSystem,
  open: async (path, mode) => {
    const file = await privateFileSystem.open(path, mode)
    if (mode !== 'update') await inheritOwner(path)
    return file
  },
}

/** Creates a hard link. A shared folder may lack those, and then gets a copy. */
export const link = (from: string, to: string): Promise<void> =>
  fsp.link(from, to).catch(async () => {
    await attempt('copy', to, () => fsp.copyFile(from, to, fs.constants.COPYFILE_EXCL))
    await inheritOwner(to)
    await withFile(nodeFileSystem, to, (file) => file.sync())
  })

/** Renames a file unless `to` exists. Without hard links, as on a FAT drive, it is a plain rename. */
export const renameToNew: Files['renameToNew'] = (from, to) =>
  attempt('rename', from, () =>
    fsp.link(from, to).then(
      () => fsp.rm(from, { force: true }),
      (error: unknown) => {
        if (codeOf(error) === 'EEXIST') throw error
        return fsp.rename(from, to)
      },
    ),
  )

const WRITE_BITS = 0o222

/** Returns the path of a file without symbolic links. Rejects if it is read-only, although root could replace it. */
export const resolveWritable = async (location: string): Promise<string> => {
  await fsp.access(location, fs.constants.W_OK)
  if (((await fsp.stat(location)).mode & WRITE_BITS) === 0)
    throw Object.assign(new Error('the file is read-only'), { code: 'EACCES' })
  return fsp.realpath(location)
}

/**
 * Durably gives a file or directory `to` the owner, group and mode of `from`. The systemd unit forbids chown, so this
 * calls it only for a difference. If it fails, `to` may keep its group, provided that no user's rights change.
 */
export const copyAccess = async (from: string, to: string): Promise<void> => {
  const { gid, mode, uid } = await fsp.stat(from)
  const handle = await fsp.open(to, O_RDONLY | fs.constants.O_NOFOLLOW)
  try {
    const created = await handle.stat()
    if (created.uid !== uid || created.gid !== gid)
      await handle.chown(uid, gid).catch((error: unknown) => {
        if (created.uid === uid && !hasGroupRights(mode)) return
        const message = `cannot keep the owner and group of ${from}, so give it to the server's user and group`
        throw Object.assign(new Error(`${message} (${problemOf(error)})`), { code: codeOf(error) })
      })
    await handle.chmod(mode)
    await promisify(fs.fsync)(handle.fd)
  } finally {
    await handle.close()
  }
}

/** Returns whether the members of a file's group have other rights than the remaining users. */
const hasGroupRights = (mode: number): boolean => ((mode >> 3) & 0o7) !== (mode & 0o7)

const statusOf = (location: string): Promise<FileStatus | undefined> =>
  fsp
    .stat(location, { bigint: true })
    .then(({ dev, ino, size }) => ({ id: `${dev}:${ino}`, size: Number(size) }), ignoreAbsence)

const ignoreAbsence = (error: unknown): undefined => {
  if (!['ENOENT', 'ENOTDIR'].includes(codeOf(error))) throw error
  return undefined
}

/** Deletes a directory with all that it holds, without following a link. */
export const removeDirectory: Files['removeDirectory'] = (directory) =>
  attempt('remove', directory, () => fsp.rm(directory, { recursive: true, force: true }))

/** Returns the type of a directory entry, without following a link. */
export const typeOf: Files['typeOf'] = async (location) => {
  const found = await attempt('stat', location, () => fsp.lstat(location).catch(ignoreAbsence))
  if (found === undefined) return undefined
  return found.isFile() ? 'file' : found.isDirectory() ? 'directory' : 'other'
}

/** Returns the space of the file system that holds a directory. */
export const spaceOf: Files['spaceOf'] = async (directory) => {
  // The counts are in units of `frsize`. `bsize` is the best size for a transfer, which is 256 times larger on virtiofs.
  const { bavail, blocks, frsize } = await attempt('statfs', directory, () => fsp.statfs(directory))
  return { totalBytes: blocks * frsize, freeBytes: bavail * frsize }
}

// Files use descriptors instead of FileHandles, because a log that has failed is deliberately never closed.
const open = promisify(fs.open)
const read = promisify(fs.read)
const fdatasync = promisify(fs.fdatasync)

const openFile = async (path: string, mode: OpenMode): Promise<File> =>
  nodeFile(path, await attempt('open', path, () => open(path, FLAGS[mode], FILE_MODE)))

/** Opens a regular file without the right to write. */
export const openForReading = async (path: string): Promise<ReadableFile> => {
  // Without O_NONBLOCK, opening a pipe blocks until a writer opens it too.
  const descriptor = await attempt('open', path, () => open(path, O_RDONLY | O_NONBLOCK))
  const file = nodeFile(path, descriptor)
  if ((await attempt('stat', path, () => promisify(fs.fstat)(descriptor))).isFile()) return file
  await file.close()
  throw ioFailure('open', path, { code: 'EINVAL', message: 'not a regular file' })
}

/**
 * Wraps an open file descriptor as a `File`. `path` is used in errors. A partial read or write continues from offset
 * `at`. Every call uses Node's thread pool, because a server with a blocked event loop cannot report a hung disk.
 */
const nodeFile = (path: string, descriptor: number): File => ({
  path,
  size: async () => (await attempt('stat', path, () => promisify(fs.fstat)(descriptor))).size,
  read: (target, length, position) =>
    transfer(
      'read',
      path,
      length,
      async (at) => (await read(descriptor, target, at, length - at, position + at)).bytesRead,
    ),
  // Every transaction waits for this call, so it uses a single promise.
  write: (source, length, position) =>
    new Promise((resolve, reject) => {
      const writeFrom = (at: number): void =>
        fs.write(descriptor, source, at, length - at, position + at, (error, count) => {
          if (error !== null) reject(ioFailure('write', path, { code: codeOf(error), message: problemOf(error) }))
          else if (at + count === length) resolve()
          else if (count > 0) writeFrom(at + count)
          else reject(ioFailure('write', path, { code: 'EIO', message: `wrote only ${at} of ${length} bytes` }))
        })
      writeFrom(0)
    }),
  truncate: (size) => attempt('truncate', path, () => promisify(fs.ftruncate)(descriptor, size)),
  sync: () => attempt('fdatasync', path, () => fdatasync(descriptor)),
  close: () => attempt('close', path, () => promisify(fs.close)(descriptor)),
})

/** Repeats a partial read until all bytes are transferred or a call transfers none. Returns their number. */
export const transfer = async (
  operation: string,
  path: string,
  length: number,
  transferFrom: (offset: number) => Promise<number>,
): Promise<number> => {
  let offset = 0
  while (offset < length) {
    const count = await attempt(operation, path, () => transferFrom(offset))
    if (count === 0) break
    offset += count
  }
  return offset
}

/**
 * Durably creates a directory and its missing parents, from the top down. The path must be absolute. Node's `recursive`
 * option is not durable, and it loops forever on file systems such as /proc.
 */
const makeDirectory = async (directory: string): Promise<void> => {
  const parent = path.dirname(directory)
  const found = await fsp.stat(directory).catch(codeOf)
  if (typeof found !== 'string' && found.isDirectory()) return
  if (found === 'ENOENT' && parent !== directory) await makeDirectory(parent)
  await attempt('create directory', directory, () =>
    fsp.mkdir(directory, DIRECTORY_MODE).catch(async (error: unknown) => {
      // Another process may have created the directory concurrently.
      if (!(await fsp.stat(directory).catch(() => undefined))?.isDirectory()) throw error
    }),
  )
  await inheritOwner(directory)
  await privateFileSystem.syncDirectory(parent)
}

const ROOT = 0
/** Marks a directory that many users share, such as /tmp. */
const STICKY_BIT = 0o1000

/**
 * If this process runs as root, copies the parent directory's owner and group to a new file or directory. Data files
 * are private to their owner, so a non-root server could not open them otherwise.
 *
 * Never rejects. User namespaces and network file systems may forbid the change, but this process can still use the
 * file.
 */
export const inheritOwner = async (location: string): Promise<void> => {
  if (process.geteuid?.() !== ROOT) return
  const parent = await fsp.stat(path.dirname(location)).catch(() => undefined)
  if (parent === undefined || parent.uid === ROOT || (parent.mode & STICKY_BIT) !== 0) return
  await fsp.lchown(location, parent.uid, parent.gid).catch(() => undefined)
}

/** The process or the system has no free file descriptor. The call has had no effect. */
const NO_DESCRIPTOR: readonly string[] = ['EMFILE', 'ENFILE']
const DESCRIPTOR_RETRY_MS = 100

/**
 * Runs a system call and converts its error to a StorageFailure. Connections can use up all file descriptors, so a call
 * waits for a free one. It fails before the disk counts as hung, so that the error names the real cause.
 */
export const attempt = <A>(operation: string, path: string, call: () => Promise<A>, waitedMs = 0): Promise<A> =>
  call().catch(async (error: unknown) => {
    const code = codeOf(error)
    if (!NO_DESCRIPTOR.includes(code) || waitedMs >= limits.diskTimeoutMs - limits.diskStallMs)
      throw ioFailure(operation, path, { code, message: problemOf(error) })
    await sleep(DESCRIPTOR_RETRY_MS)
    return attempt(operation, path, call, waitedMs + DESCRIPTOR_RETRY_MS)
  })
