/** The server's only access to Linux's /proc. Each function has a result for systems without it, such as macOS. */
import { existsSync, readdirSync } from 'node:fs'
import { getOrElse } from 'fp-ts/lib/Either.js'
import { readTextSync } from './small-file.js'

/** Returns a short path that reaches an open file or directory, or undefined if /proc is unavailable. */
export const descriptorPath = (descriptor: number): string | undefined => {
  const location = `/proc/self/fd/${descriptor}`
  return existsSync(location) ? location : undefined
}

/** Returns the number of open file descriptors, or -1 if it is unknown. macOS lists them in /dev/fd. */
export const openFileDescriptors = (): number => {
  try {
    return readdirSync(existsSync('/proc/self/fd') ? '/proc/self/fd' : '/dev/fd').length
  } catch {
    return -1
  }
}

/** Returns the soft limit on file descriptors, or -1 if it is unknown. */
export const maxFileDescriptors = (): number =>
  Number(/^Max open files\s+(\d+)/m.exec(readProcFile('self/limits'))?.[1] ?? -1)

/** Returns the paths at which file systems are mounted, or none if they are unknown. Whitespace remains escaped. */
export const mountPoints = (): readonly string[] =>
  readProcFile('self/mounts')
    .split('\n')
    .flatMap((line) => line.split(' ')[1] ?? [])

/** Returns the text of a file below /proc, or the empty string if it is unreadable. */
export const readProcFile = (name: string): string => getOrElse(() => '')(readTextSync(`/proc/${name}`))
