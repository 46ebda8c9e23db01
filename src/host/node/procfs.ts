/** The server's only access to Linux's /proc. Each function has a result for systems without it, such as macOS. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'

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
export const maxFileDescriptors = (): number => {
  try {
    return Number(/^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? -1)
  } catch {
    return -1
  }
}

/** Returns the paths at which file systems are mounted, or none if they are unknown. Whitespace remains escaped. */
export const mountPoints = (): readonly string[] => {
  try {
    return readFileSync('/proc/self/mounts', 'utf8')
      .split('\n')
      .flatMap((line) => line.split(' ')[1] ?? [])
  } catch {
    return []
  }
}
