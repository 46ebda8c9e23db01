/** Builds an older version from this repository's Git history. */
import { spawnSync } from 'node:child_process'
import { chmodSync, existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { getOrElseW, left, right } from 'fp-ts/lib/Either.js'
import { withLock } from '../../tools/build/bootstrap.mjs'
import { ROOT } from './server-process.js'

/** The commit of release 0.2.0. */
const PREVIOUS_RELEASE = '31dd8e13'

const git = (...args: readonly string[]) => spawnSync('git', args, { cwd: ROOT, encoding: 'utf8', maxBuffer: 2 ** 28 })

/** Checks out and builds the version if necessary. Returns its directory, or a Left with an error message. */
export const buildOlder = (version: string): Either<string, string> => {
  const found = git('rev-parse', '--verify', '--quiet', `${version}^{commit}`)
  if (found.status !== 0)
    return left(
      git('rev-parse', '--is-shallow-repository').stdout?.trim() === 'true'
        ? `this shallow clone does not contain ${version}. Run: git fetch --unshallow`
        : `cannot find version ${version}. Run this test in a full Git clone.`,
    )
  const commit = found.stdout.trim()
  const checkout = join(ROOT, 'dist/older', commit)
  // Several test files may need the same version at once.
  withLock(`${checkout}.lock`, () => existsSync(checkout) || extract(commit, checkout))
  // That version's own script installs its packages, and does nothing if its build is up to date.
  const built = spawnSync('npm', ['run', '-s', 'build'], { cwd: checkout, encoding: 'utf8' })
  return built.status === 0 ? right(checkout) : left(`version ${version} cannot be built: ${built.stderr}`)
}

/** Returns the built checkout of the only release that may run beside this one. Throws in a shallow clone. */
export const previousRelease = (): string =>
  getOrElseW((problem: string) => {
    throw new Error(problem)
  })(buildOlder(PREVIOUS_RELEASE))

/** The checkout gets its name only when it is complete, so an interrupted run leaves no partial one. */
const extract = (commit: string, checkout: string): void => {
  const partial = mkdtempSync(`${checkout}.`)
  // A test may run the build as the server's user.
  chmodSync(partial, 0o755)
  const archive = `${partial}.tar`
  for (const [program, ...args] of [
    ['git', 'archive', '--output', archive, commit],
    ['tar', '-xf', archive, '-C', partial],
  ]) {
    const { status, stderr } = spawnSync(program ?? '', args, { cwd: ROOT, encoding: 'utf8' })
    if (status !== 0) throw new Error(`${program ?? ''}: ${stderr}`)
  }
  rmSync(archive)
  renameSync(partial, checkout)
}
