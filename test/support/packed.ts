/** The package as it is published: one file, made from this checkout. */
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build, ROOT } from './server-process.js'

/** Runs npm here, and gives what it says; throws what it complains of. */
export const npm = (words: readonly string[]): string => {
  const { status, stdout, stderr } = spawnSync('npm', words, { cwd: ROOT, encoding: 'utf8' })
  if (status !== 0) throw new Error(`npm ${words.join(' ')}: ${stderr}`)
  return stdout
}

export interface Packed {
  /** Everybody may read it, and it is the caller's to remove. */
  readonly folder: string
  readonly tarball: string
}

export const pack = (): Packed => {
  build()
  const folder = mkdtempSync(join(tmpdir(), 'zab-packed-'))
  chmodSync(folder, 0o755)
  npm(['pack', '--ignore-scripts', '--silent', '--pack-destination', folder])
  return { folder, tarball: join(folder, readdirSync(folder)[0] ?? '') }
}

/** Installs the file and nothing else: no registry is asked, nor what npm has kept of one. Gives the `zab` command. */
export const install = ({ folder, tarball }: Packed): string => {
  const prefix = join(folder, 'installed')
  const places = ['--cache', join(folder, 'cache'), '--prefix', prefix]
  npm(['install', '--global', '--offline', '--ignore-scripts', ...places, tarball])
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
