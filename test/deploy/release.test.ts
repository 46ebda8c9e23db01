/** Checks the script that prepares a release, and that every file with the version has the same one. */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import manifest from '../../package.json' with { type: 'json' }
import { temporaryDirectory } from '../support/ensemble.js'
import { ROOT } from '../support/server-process.js'

const { version } = manifest

/** Returns the exit code of the script, and the files that it has written. */
const release = (tag: string) => {
  const directory = temporaryDirectory()
  const { status } = spawnSync(join(ROOT, '.ci/release'), [tag, directory])
  return { status, files: readdirSync(directory).toSorted() }
}

it('writes the package and its notes for the tag of the current version', () => {
  expect(release(`v${version}`)).toEqual({ status: 0, files: ['notes.md', `zab-${version}.tgz`] })
})

it('refuses the tag of another version', () => {
  expect(release(`v${version}-rc.1`)).toEqual({ status: 2, files: [] })
})

it('leaves the package publishable', () => {
  expect(manifest).not.toHaveProperty('private')
})

it.each([
  ['tools/cli/main.ts', `.version('${version}')`],
  ['src/admin/view.ts', `-zab${version},`],
  ['deploy/helm/zab/Chart.yaml', `appVersion: ${version}\n`],
  ['README.md', `Version ${version} `],
  ['docs/install.md', `zab-${version}.tgz`],
  ['tools/cli/init/report.ts', `zab-${version}.tgz`],
  ['docs/testing.md', `zab-${version}.tgz`],
])('%s has the version of the package', (file, text) => {
  expect(readFileSync(join(ROOT, file), 'utf8')).toContain(text)
})
