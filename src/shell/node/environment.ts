/** The `envi` command, which describes the process and the host using Java's property names. */
import { arch, homedir, hostname, release, tmpdir, type as systemName, userInfo } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import { version } from '../../admin/view.js'

/** Apache ZooKeeper's placeholder for an unset property. */
const NONE = '<NA>'

const MIB = 1024 * 1024

/** Returns the environment properties in Apache ZooKeeper's order. */
export const environmentProperties = (): readonly (readonly [name: string, value: string])[] => {
  const heap = getHeapStatistics()
  return [
    ['zookeeper.version', version],
    ['host.name', hostname()],
    ...['version', 'vendor', 'home', 'class.path', 'library.path'].map((name) => [`java.${name}`, NONE] as const),
    ['java.io.tmpdir', tmpdir()],
    ['java.compiler', NONE],
    ['os.name', systemName()],
    ['os.arch', arch() === 'x64' ? 'amd64' : arch()],
    ['os.version', release()],
    ['user.name', userName()],
    ['user.home', homeDirectory() ?? NONE],
    ['user.dir', process.cwd()],
    ['os.memory.free', inMebibytes(heap.total_heap_size - heap.used_heap_size)],
    ['os.memory.max', inMebibytes(heap.heap_size_limit)],
    ['os.memory.total', inMebibytes(heap.total_heap_size)],
  ]
}

const inMebibytes = (bytes: number): string => `${Math.floor(bytes / MIB)}MB`

/** Returns the user's home directory. A user without HOME and without a name has none. */
export const homeDirectory = (): string | undefined => {
  try {
    return homedir()
  } catch {
    return undefined
  }
}

/** Returns the name of the process's user, or the uid if the user has no name, as can happen in a container. */
export const userName = (): string => {
  try {
    return userInfo().username
  } catch {
    return String(process.getuid?.() ?? '?')
  }
}
