/** Installs the package outside the checkout, from Git and from the packed file, in a project and globally. */
import { spawnSync } from 'node:child_process'
import { cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { sharedDirectory, temporaryDirectory } from '../support/ensemble.js'
import { repositoryFiles } from '../support/links.js'
import type { Packed } from '../support/packed.js'
import { install, installInProject, pack } from '../support/packed.js'
import { freeRange } from '../support/ports.js'
import { samplesIn } from '../support/samples.js'
import { ROOT } from '../support/server-process.js'
import { startInstallation } from '../support/zab-process.js'

const { PATH = '' } = process.env

type Variables = Readonly<Record<string, string>>

const attempt = (script: string, cwd: string, variables: Variables) => {
  // A Git hook's variables would direct Git to the real repository.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('GIT_'))
  const env = { ...Object.fromEntries(inherited), npm_config_prefer_offline: 'true', ...variables }
  return spawnSync('sh', ['-ec', script], { cwd, env, encoding: 'utf8' })
}

/** Runs a shell script, which must succeed, and returns its output. npm must not report a script that lacks permission. */
const run = (script: string, cwd: string, variables: Variables = {}): string => {
  const { status, stdout, stderr } = attempt(script, cwd, { npm_config_loglevel: 'warn', ...variables })
  expect(status, stderr).toBe(0)
  expect(stderr).not.toContain('allowScripts')
  return stdout
}

/** Returns a search path on which `npm` is npm 12. Node 26 comes with npm 11. */
const pathWithNpm12 = (): string => {
  const directory = temporaryDirectory()
  run('npm install --ignore-scripts --no-audit --prefix . npm@12.2.3', directory)
  return `${join(directory, 'node_modules/.bin')}:${PATH}`
}

/** npm installs a commit, so this repository has the working tree as its only commit. */
const repository = sharedDirectory()
beforeAll(() => {
  for (const name of repositoryFiles().names) cpSync(join(ROOT, name), join(repository, name))
  const commit = 'git -c user.name=test -c user.email=test@example.org commit --message Test'
  run(`git init; git add --all --force; ${commit}`, repository, { GIT_CONFIG_GLOBAL: '/dev/null' })
})

interface Installation {
  /** The path of the executable. */
  readonly zab: string
  /** A directory in which a program can import the package. */
  readonly directory: string
}

const inProject = (directory: string): Installation => ({ zab: join(directory, 'node_modules/.bin/zab'), directory })

const globally = (zab: string): Installation => ({ zab, directory: join(zab, '../../lib') })

const packed = (): Packed => {
  const result = pack()
  onTestFinished(() => rmSync(result.folder, { recursive: true, force: true }))
  return result
}

const README_COMMAND =
  samplesIn('README.md', 'sh').find(({ code }) => code.includes('npm install'))?.code ?? expect.unreachable()

/** Returns the variables for a global installation into a new directory. */
const newPrefix = (path: string) => {
  const prefix = temporaryDirectory()
  return { npm_config_prefix: prefix, NPM_CONFIG_PREFIX: prefix, PATH: `${join(prefix, 'bin')}:${path}` }
}

const fromGitGlobally = (path: string): Installation => {
  const variables = newPrefix(path)
  run(README_COMMAND, repository, variables)
  return globally(join(variables.npm_config_prefix, 'bin/zab'))
}

const fromGitInProject = (path: string): Installation => {
  const project = temporaryDirectory()
  const url = `git+file://${repository}`
  writeFileSync(join(project, 'package.json'), JSON.stringify({ allowScripts: { [url]: true } }))
  run('npm install --allow-git=root "$URL"', project, { URL: url, PATH: path })
  return inProject(project)
}

/** Each installation from Git builds the package, so the gate has only one. */
const SLOW_WAYS: Readonly<Record<string, () => Installation>> = {
  'from Git, in a project': () => fromGitInProject(PATH),
  'from Git, in a project, with npm 12': () => fromGitInProject(pathWithNpm12()),
  "from Git, globally, with the README's command and npm 12": () => fromGitGlobally(pathWithNpm12()),
}

const WAYS: Readonly<Record<string, () => Installation>> = {
  ...SLOW_WAYS,
  "from Git, globally, with the README's command": () => fromGitGlobally(PATH),
  'from the packed file, globally': () => globally(install(packed())),
  'from the packed file, in a project': () => inProject(installInProject(packed())),
}

const PROGRAM = `
import { connect } from 'zab/client'
const client = await connect(process.argv[2])
console.log(await client.create('/hello', 'world'))
await client.close()
`

const expectToServe = async (installation: () => Installation): Promise<void> => {
  const { zab, directory } = installation()
  const port = await freeRange()
  const ensemble = startInstallation([zab], ['start', '--port', String(port)], temporaryDirectory())
  await ensemble.waitForOutput(/\bleader\b/)
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ type: 'module' }))
  writeFileSync(join(directory, 'write.js'), PROGRAM)
  expect(run(`node write.js 127.0.0.1:${port}`, directory)).toBe('/hello\n')
  expect(run('"$ZAB" cli "$SERVER" get /hello', directory, { ZAB: zab, SERVER: `127.0.0.1:${port}` })).toBe('world\n')
  expect(await ensemble.interrupt()).toMatchObject({ code: 0 })
}

for (const [way, installation] of Object.entries(WAYS)) {
  const tags = way in SLOW_WAYS ? ['full'] : []
  it(`serves a write to zab/client after an installation ${way}`, { tags }, () => expectToServe(installation))
}

it("fails the README's command if npm installs the package without building it", { tags: 'full' }, () => {
  // A `zab` that this machine already has must not answer in place of the new one.
  const other = temporaryDirectory()
  writeFileSync(join(other, 'zab'), '#!/bin/sh\nexit 127\n', { mode: 0o755 })
  const variables = { ...newPrefix(`${other}:${PATH}`), npm_config_ignore_scripts: 'true' }
  expect(attempt(README_COMMAND, repository, variables).status).toBe(127)
  expect(readdirSync(join(variables.npm_config_prefix, 'lib/node_modules'))).toEqual(['zab'])
})
