/**
 * Gives a container's volumes to the server's user, and drops root. Docker makes root the owner of a new bind mount.
 *
 * The server's user controls the contents of the volumes and zoo.cfg, so neither may direct root to another file. The
 * paths therefore come only from the variables, and each file is reached through the descriptor of its parent.
 */
import * as fs from 'node:fs'
import path from 'node:path'
import { imageDirectoriesOf } from '../../src/configuration/image-variables.js'
import type { Variables } from '../../src/configuration/java-options.js'
import { codeOf, problemOf } from '../../src/host/runtime/problem.js'
import { descriptorPath } from '../../src/host/node/procfs.js'

export interface User {
  readonly uid: number
  readonly gid: number
}

/** The user of ZooKeeper's official image. */
export const IMAGE_USER: User = { uid: 1000, gid: 1000 }

/** Linux's flag for a descriptor that only names a file. It also works for sockets and symbolic links. */
const O_PATH = 0o10000000

export const isRoot = (): boolean => process.platform === 'linux' && process.getuid?.() === 0

/** Returns the user that the server runs as, according to its files. */
export const dataOwnerOf = (variables: Variables): User => {
  const { data } = imageDirectoriesOf(variables)
  const owners = [path.join(data, 'version-2'), data].filter(fs.existsSync).map((each) => fs.lstatSync(each))
  return owners.find(({ uid }) => uid !== 0) ?? IMAGE_USER
}

/**
 * Gives the volumes to `user`, and permanently becomes that user, or throws. A file that keeps its owner only causes a
 * warning, because a shared folder may be usable anyway.
 * @param named the configuration file, if the operator has selected one
 */
export const dropRoot = (
  variables: Variables,
  named: string | undefined,
  user: User,
  warn: (text: string) => void,
): void => {
  const { configuration, data, logs } = imageDirectoriesOf(variables)
  const takeover = new Takeover(user, warn)
  for (const directory of new Set([data, logs])) takeover.takeTree(directory)
  // The server needs this directory only to generate a zoo.cfg. A mounted one keeps its owner, who edits it.
  if (named === undefined && !fs.existsSync(path.join(configuration, 'zoo.cfg'))) takeover.takeDirectory(configuration)
  takeover.takeLogPipe()
  try {
    process.setgroups?.([])
    process.setgid?.(user.gid)
    process.setuid?.(user.uid)
  } catch (cause) {
    const remedy = `Start the container with --user ${user.uid}:${user.gid}, or allow the capabilities CHOWN, SETGID and SETUID`
    throw new Error(`cannot change from root to user ${user.uid} (${codeOf(cause)}). ${remedy}`, { cause })
  }
}

/** An open file. `location` keeps leading to that file if another process replaces a part of the path `name`. */
interface OpenFile {
  readonly name: string
  readonly location: string
  readonly status: fs.Stats
}

class Takeover {
  constructor(
    private readonly user: User,
    private readonly warn: (text: string) => void,
  ) {}

  takeTree(directory: string): void {
    this.reach(path.resolve(directory), (file) => this.takeRecursively(file))
  }

  takeDirectory(directory: string): void {
    this.reach(path.resolve(directory), (file) => this.take(file))
  }

  /** The log reopens its pipe in non-blocking mode, which only the owner may do. */
  takeLogPipe(): void {
    const { fd } = process.stderr
    if (fs.fstatSync(fd).isFIFO()) this.attempt('stderr', () => fs.fchownSync(fd, this.user.uid, this.user.gid))
  }

  private takeRecursively(file: OpenFile): void {
    if (file.status.isDirectory())
      for (const name of fs.readdirSync(file.location)) this.open(file, name, (child) => this.takeRecursively(child))
    this.take(file)
  }

  /** Changes the owner of a directory, file or socket, which is an earlier server's lock. Skips links and devices. */
  private take({ location, status }: OpenFile): void {
    if (status.uid === this.user.uid || !(status.isDirectory() || status.isFile() || status.isSocket())) return
    if (status.isFile() && status.nlink > 1) throw new Error('it has another hard link, possibly outside the volume')
    fs.chownSync(location, this.user.uid, this.user.gid)
  }

  /** Opens an absolute path one directory at a time, and creates the missing ones. */
  private reach(directory: string, use: (file: OpenFile) => void): void {
    const { base, dir } = path.parse(directory)
    if (base === '') return use({ name: dir, location: dir, status: fs.statSync(dir) })
    this.reach(dir, (parent) => {
      const location = path.join(parent.location, base)
      if (!fs.existsSync(location)) this.attempt(directory, () => fs.mkdirSync(location))
      this.open(parent, base, (file) => {
        if (!file.status.isDirectory()) throw new Error('it is a symbolic link or a file')
        use(file)
      })
    })
  }

  private open(parent: OpenFile, child: string, use: (file: OpenFile) => void): void {
    const name = path.join(parent.name, child)
    this.attempt(name, () => {
      const descriptor = fs.openSync(path.join(parent.location, child), O_PATH | fs.constants.O_NOFOLLOW)
      try {
        const location = descriptorPath(descriptor)
        if (location === undefined) throw new Error('/proc is not mounted')
        use({ name, location, status: fs.fstatSync(descriptor) })
      } finally {
        fs.closeSync(descriptor)
      }
    })
  }

  private attempt(name: string, action: () => void): void {
    try {
      action()
    } catch (error) {
      this.warn(
        `cannot give ${name} to user ${this.user.uid}: ${problemOf(error)}. If the server cannot use it, change its owner on the host`,
      )
    }
  }
}
