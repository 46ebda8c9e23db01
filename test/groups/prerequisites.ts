/** Programs and privileges that test groups need beyond Node, and the commands that install them. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/**
 * A package or a machine capability that a test group needs. `name` is the package name, the path of an installation
 * script, or a description of the capability.
 */
export interface Prerequisite {
  readonly kind: 'debian' | 'conda' | 'script' | 'capability'
  readonly name: string
  readonly isMet: () => boolean
}

/** The conda environment for programs that Debian does not package. */
export const TOOLS = fileURLToPath(new URL('../../dist/conda', import.meta.url))

/** Returns the absolute path of a program on PATH, or undefined. */
export const findProgram = (program: string): string | undefined =>
  (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((directory) => join(directory, program))
    .find(existsSync)

/**
 * Declares a Debian package. It counts as installed if the given absolute path exists or the given program is on PATH.
 */
export const debian = (name: string, file = name): Prerequisite => ({
  kind: 'debian',
  name,
  isMet: () => (file.startsWith('/') ? existsSync(file) : findProgram(file) !== undefined),
})

/** Declares a conda-forge package (`name=version`). It counts as installed if the given program is in {@link TOOLS}. */
export const conda = (name: string, program: string): Prerequisite => ({
  kind: 'conda',
  name,
  isMet: () => existsSync(join(TOOLS, 'bin', program)),
})

/** Declares an installation script. It counts as installed if the given file exists. Paths are relative to the repository. */
export const script = (name: string, file: string): Prerequisite => ({
  kind: 'script',
  name,
  isMet: () => existsSync(new URL(`../../${file}`, import.meta.url)),
})

/** Declares a machine capability. `probe` is a shell command that succeeds if the capability is available. */
export const capability = (name: string, probe: string): Prerequisite => ({
  kind: 'capability',
  name,
  isMet: () => spawnSync(probe, { shell: true, stdio: 'ignore' }).status === 0,
})

/** Returns the shell commands that install the missing packages. */
export const installCommands = (missing: readonly Prerequisite[]): readonly string[] => {
  const command = (kind: Prerequisite['kind'], prefix: string): readonly string[] => {
    const names = new Set(missing.filter((each) => each.kind === kind).map(({ name }) => name))
    return names.size === 0 ? [] : [[prefix, ...names].join(' ')]
  }
  const sudo = process.getuid?.() === 0 ? '' : 'sudo '
  const verb = existsSync(join(TOOLS, 'conda-meta')) ? 'install' : 'create'
  return [
    ...command('debian', `${sudo}tools/scripts/install-packages`),
    ...command('conda', `micromamba ${verb} -y -q -p '${TOOLS}' --override-channels -c conda-forge`),
    ...new Set(missing.filter(({ kind }) => kind === 'script').map(({ name }) => name)),
  ]
}
