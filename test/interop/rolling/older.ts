/** Builds an older version from this repository's Git history. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { ROOT } from '../../support/server-process.js'

/** The version that upgrades are tested from. Replace it with a tag after the first release. */
export const OLDER = '2ef5253'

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
  if (!existsSync(join(checkout, 'package.json'))) extract(commit, checkout)
  // Reuse node_modules if the lock files match. Otherwise the old bootstrap script installs its own packages.
  const isSame = readFileSync(join(checkout, 'package-lock.json')).equals(readFileSync(join(ROOT, 'package-lock.json')))
  if (isSame && !existsSync(join(checkout, 'node_modules')))
    symlinkSync(join(ROOT, 'node_modules'), join(checkout, 'node_modules'))
  const built = spawnSync('npm', ['run', '-s', 'build'], { cwd: checkout, encoding: 'utf8' })
  return built.status === 0 ? right(checkout) : left(`version ${version} cannot be built: ${built.stderr}`)
}

const extract = (commit: string, checkout: string): void => {
  mkdirSync(checkout, { recursive: true })
  const archive = join(ROOT, 'dist/older', `${commit}.tar`)
  for (const [program, ...args] of [
    ['git', 'archive', '--output', archive, commit],
    ['tar', '-xf', archive, '-C', checkout],
  ]) {
    const { status, stderr } = spawnSync(program ?? '', args, { cwd: ROOT, encoding: 'utf8' })
    if (status !== 0) throw new Error(`${program ?? ''}: ${stderr}`)
  }
}
