/** Packs this checkout into the tarball that would be published, and installs it. */
import { spawnSync } from 'node:child_process'
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { inject } from 'vitest'
import { withLock } from '../../tools/build/bootstrap.mjs'
import { ROOT } from './server-process.js'

/** Runs npm in the repository root and returns its output. Throws with the error output if npm fails. */
export const npm = (args: readonly string[]): string => {
  const { status, stdout, stderr } = spawnSync('npm', args, { cwd: ROOT, encoding: 'utf8' })
  if (status !== 0) throw new Error(`npm ${args.join(' ')}: ${stderr}`)
  return stdout
}

export interface Packed {
  /** A world-readable directory, which the caller removes. */
  readonly folder: string
  readonly tarball: string
}

/** Returns the path of the tarball. The first caller in a test run creates it. */
const sharedTarball = (): string => {
  const directory = inject('runDirectory')
  const find = (): string | undefined => readdirSync(directory).find((name) => name.endsWith('.tgz'))
  const create = (): string => npm(['pack', '--ignore-scripts', '--silent', '--pack-destination', directory]).trim()
  const name = withLock(join(directory, 'pack.lock'), () => find() ?? create())
  return join(directory, name)
}

/** Copies the tarball into a new directory. */
export const pack = (): Packed => {
  const shared = sharedTarball()
  const folder = mkdtempSync(join(tmpdir(), 'zab-packed-'))
  chmodSync(folder, 0o755)
  const tarball = join(folder, basename(shared))
  copyFileSync(shared, tarball)
  return { folder, tarball }
}

/** Installs the tarball offline with an empty npm cache. Returns the path of the `zab` executable. */
export const install = ({ folder, tarball }: Packed): string => {
  const prefix = join(folder, 'installed')
  const locations = ['--cache', join(folder, 'cache'), '--prefix', prefix]
  npm(['install', '--global', '--offline', '--ignore-scripts', ...locations, tarball])
  return join(prefix, 'bin/zab')
}

/** Creates an empty ES module project and installs only the tarball into it, offline. Returns the project's directory. */
export const installInProject = ({ folder, tarball }: Packed): string => {
  const project = join(folder, 'project')
  mkdirSync(project)
  writeFileSync(join(project, 'package.json'), JSON.stringify({ private: true, type: 'module' }))
  npm(['install', '--offline', '--ignore-scripts', '--cache', join(folder, 'cache'), '--prefix', project, tarball])
  return project
}
