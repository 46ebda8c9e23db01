// Installing packages must not run third-party code, so every install command must disable install scripts. This
// includes the commands in the docs, except for the README's installation from Git, in which a script builds the package.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import * as t from 'io-ts'
import { expect, it } from 'vitest'
import { jsonOf } from '../support/json.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

const LOCATIONS = [
  'README.md',
  'CONTRIBUTING.md',
  'package.json',
  'docs',
  'deploy',
  'src',
  'tools/build',
  'tools/cli',
  '.ci',
]

const filesIn = (location: string): readonly string[] =>
  /\.\w+$/.test(path.basename(location)) && !path.basename(location).startsWith('.')
    ? [location]
    : readdirSync(path.join(root, location), { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => path.relative(root, path.join(entry.parentPath, entry.name)))

/** Returns the lines that install packages without `--ignore-scripts`. Matches command lines and argument arrays. */
const unsafeInstallsIn = (text: string): readonly string[] =>
  text
    .split('\n')
    .filter((line) => /\bnpm (ci|i|install|clean-install)\b|\['(ci|i|install|clean-install)'/.test(line))
    .filter((line) => !line.includes('--ignore-scripts'))

it("disables scripts in every install command but the README's installation from Git", () => {
  const found = LOCATIONS.flatMap(filesIn).flatMap((file) =>
    unsafeInstallsIn(readFileSync(path.join(root, file), 'utf8')).map((line) => `${file}: ${line.trim()}`),
  )
  expect(found).toEqual([expect.stringMatching(/^README\.md: .* --allow-scripts=("git\S+") \1 /)])
})

it.each(['RUN npm ci && x', '- run: npm install', "const args = ['ci', '--no-audit']"])(
  'detects the unsafe command %s',
  (line) => {
    expect(unsafeInstallsIn(`a\n${line}\nb`)).toEqual([line])
  },
)

it.each(['package-lock.json', 'tools/scripts/site/package-lock.json'])(
  'no package in %s needs an install script',
  (file) => {
    const lockFile = t.type({ packages: t.record(t.string, t.partial({ hasInstallScript: t.boolean })) })
    const { packages } = jsonOf(lockFile, readFileSync(path.join(root, file), 'utf8'))
    const withScripts = Object.entries(packages).filter(([, { hasInstallScript }]) => hasInstallScript === true)
    // The install script of esbuild is only a startup optimization.
    expect(withScripts.map(([name]) => name)).toEqual(['node_modules/esbuild'])
  },
)
