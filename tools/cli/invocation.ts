/** Formats the commands that `zab` suggests, so that they run as printed in the user's POSIX shell. */
import { existsSync, realpathSync } from 'node:fs'
import path from 'node:path'
import { shellQuote } from '../../src/configuration/shell-quote.js'
import { checkout, isCheckout } from '../../src/host/node/project.js'
import { MAIN } from './executable.js'

/** Returns the command line that runs this installation of `zab` with the given arguments or lists of them. */
export const zabCommand = (...words: readonly (string | readonly string[])[]): string => {
  const launch = { root: checkout(), main: MAIN, directory: workingDirectory(), environment: process.env }
  return [...launcherOf(launch), ...words.flat()].map(shellQuote).join(' ')
}

/** The circumstances in which the user has started `zab`. All paths are absolute. */
export interface Launch {
  /** The checkout or the installed package. */
  readonly root: string
  readonly main: string
  /** The working directory. */
  readonly directory: string
  readonly environment: Readonly<Record<string, string | undefined>>
}

/** The commands that run a dependency of the current project, by package manager. */
const RUNNERS: ReadonlyMap<string, readonly string[]> = new Map([
  ['npm', ['npx', 'zab']],
  ['pnpm', ['pnpm', 'exec', 'zab']],
  ['yarn', ['yarn', 'zab']],
  ['bun', ['bunx', 'zab']],
])

/**
 * Returns the words that start the same installation again. It chooses a short form only if that form leads to this
 * installation, because `npx zab` would otherwise download a package. Exception: `yarn dlx` leaves nothing to start.
 */
export const launcherOf = ({ root, main, directory, environment }: Launch): readonly string[] => {
  // A package manager may change the directory. INIT_CWD is then the directory of the user's shell.
  const projects = ancestorsOf(environment['INIT_CWD'] ?? directory)
  if (isCheckout(root) && directory === root && projects.includes(root)) return ['npm', 'run', '-s', 'zab', '--']
  if (isOnPath('zab', main, environment)) return ['zab']
  // Yarn's Plug'n'Play keeps packages in archives, which plain Node cannot read.
  const isDependency =
    root.includes('.zip/') || projects.some((project) => isSameFile(path.join(project, 'node_modules/zab'), root))
  const runner = RUNNERS.get(packageManagerOf(environment) ?? '')
  if (isDependency && runner !== undefined) return runner
  return [isOnPath('node', process.execPath, environment) ? 'node' : process.execPath, main]
}

/** Returns the name of the package manager that has started this process, such as `pnpm`. */
export const packageManagerOf = (environment: Launch['environment']): string | undefined =>
  environment['npm_config_user_agent']?.split('/')[0]

/** Returns whether the user's shell finds `file` under `name`. Ignores the folders that package managers add to PATH. */
const isOnPath = (name: string, file: string, { PATH = '' }: Launch['environment']): boolean => {
  const folders = PATH.split(path.delimiter).filter((folder) => !folder.endsWith('node_modules/.bin'))
  const found = folders.map((folder) => path.join(folder, name)).find(existsSync)
  return found !== undefined && isSameFile(found, file)
}

const isSameFile = (one: string, other: string): boolean =>
  existsSync(one) && existsSync(other) && realpathSync(one) === realpathSync(other)

/** Returns the directory and all directories above it. */
const ancestorsOf = (directory: string): readonly string[] =>
  path.dirname(directory) === directory ? [directory] : [directory, ...ancestorsOf(path.dirname(directory))]

/** Returns the working directory, or the root directory if it has been deleted. */
const workingDirectory = (): string => {
  try {
    return process.cwd()
  } catch {
    return path.sep
  }
}
