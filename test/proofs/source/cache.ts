/**
 * Keeps Lake's last successful build between test runs, as one archive outside the checkout.
 *
 * Each run extracts the archive into its own directory. Lake then rebuilds every module whose text, imports or version
 * of Lean have changed. The cache only saves time, so a run continues if it cannot read or write the archive.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash, randomUUID } from 'node:crypto'
import { readdirSync, renameSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import type { Build, BuildOptions, Files } from '../../../proofs/source/lake.js'
import { buildIn } from '../../../proofs/source/lake.js'
import { makeDirectorySync } from '../../../src/host/node/make-directory.js'
import { temporaryDirectory } from '../../support/ensemble.js'

const CACHE = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'zab/lean')

/** The folder of a project in which Lake stores the compiled modules, and the hashes of their inputs. */
const BUILD = '.lake/build'

const archiveOf = (files: Files, cache: string): string => join(cache, `${hashLayout(files)}.tar.gz`)

/** Returns a new directory with the build that the folder `cache` has for the layout of these files, if it has one. */
export const cachedBuildOf = (files: Files, cache = CACHE): string => {
  const directory = temporaryDirectory()
  restore(archiveOf(files, cache), directory)
  return directory
}

/** Builds the files on top of the build in the folder `cache`. A successful build replaces that folder's contents. */
export const buildWithCache = async (files: Files, options: BuildOptions, cache = CACHE): Promise<Build> => {
  const directory = cachedBuildOf(files, cache)
  const build = await buildIn(directory, files, options)
  if (build.isSuccess) save(directory, archiveOf(files, cache))
  return build
}

/**
 * Hashes the names of the modules, and the configuration. Lake keeps the compiled form of a module that has left the
 * project, and Lean would still load it. A project with another layout must therefore start from nothing.
 */
const hashLayout = (files: Files): string => {
  const layout = [[...files.keys()].sort(), files.get('lakefile.toml'), files.get('lean-toolchain')]
  return createHash('sha256').update(JSON.stringify(layout)).digest('hex')
}

/** Extracts the whole archive or nothing. The checksum of gzip detects a damaged archive. */
const restore = (archive: string, directory: string): void => {
  const { status } = spawnSync('tar', ['-xzf', archive, '-C', directory])
  if (status !== 0) rmSync(join(directory, BUILD), { recursive: true, force: true })
}

/** Replaces the archive atomically, so that a concurrent or later run never reads a part of it. */
const save = (directory: string, archive: string): void => {
  const cache = dirname(archive)
  const partial = join(cache, `${randomUUID()}.partial`)
  try {
    makeDirectorySync(cache)
    // The other files belong to older layouts, or to interrupted runs. A concurrent run only loses its save.
    for (const file of readdirSync(cache).map((name) => join(cache, name)))
      if (file !== archive) rmSync(file, { force: true })
    execFileSync('tar', ['-czf', partial, '-C', directory, BUILD], { stdio: 'pipe' })
    renameSync(partial, archive)
  } catch (error) {
    console.warn(`cannot keep Lean's build in ${cache}, so the next run may repeat it: ${String(error)}`)
  }
}
