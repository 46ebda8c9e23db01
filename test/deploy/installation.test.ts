/** Installs the package outside the checkout, from Git and from the packed file, in a project and globally. */
import { spawnSync } from 'node:child_process'
import { cpSync, rmSync, writeFileSync } from 'node:fs'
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

/** Runs a shell script, which must succeed, and returns its output. */
const run = (script: string, cwd: string, variables: Readonly<Record<string, string>> = {}): string => {
  // A Git hook's variables would direct Git to the real repository.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('GIT_'))
  const env = { ...Object.fromEntries(inherited), npm_config_prefer_offline: 'true', ...variables }
  const { status, stdout, stderr } = spawnSync('sh', ['-ec', script], { cwd, env, encoding: 'utf8' })
  expect(status, stderr).toBe(0)
  return stdout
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

const WAYS: Readonly<Record<string, () => Installation>> = {
  "from Git, globally, with the README's command": () => {
    const line = samplesIn('README.md', 'sh').find(({ code }) => code.includes('npm install')) ?? expect.unreachable()
    const prefix = temporaryDirectory()
    run(line.code, repository, { npm_config_prefix: prefix, NPM_CONFIG_PREFIX: prefix })
    return globally(join(prefix, 'bin/zab'))
  },
  'from Git, in a project': () => {
    const project = temporaryDirectory()
    writeFileSync(join(project, 'package.json'), '{}')
    run('npm install --allow-git=root "$URL"', project, { URL: `git+file://${repository}` })
    return inProject(project)
  },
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

// Each installation from Git builds the package, so the gate has only one.
for (const [way, installation] of Object.entries(WAYS)) {
  const tags = way === 'from Git, in a project' ? ['full'] : []
  it(`serves a write to zab/client after an installation ${way}`, { tags }, () => expectToServe(installation))
}
