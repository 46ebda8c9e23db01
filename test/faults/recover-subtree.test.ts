/** Runs the settings and commands of "Recover a subtree" in docs/troubleshooting.md against a running ensemble. */
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { readAcls } from '../../tools/cli/client/nodes.js'
import { connect } from '../../src/shell/node/client/index.js'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import { withHttp } from '../support/http.js'
import { freePort } from '../support/ports.js'
import { ROOT } from '../support/server-process.js'
import { runZab, startZab } from '../support/zab-process.js'

const SUPER_KEY = 'DigestAuthenticationProvider.superDigest'
const SUPER_DIGEST = `super:${createHash('sha1').update('super:secret').digest('base64')}`
const AUTH = ['--auth', 'digest:super:secret']

/** The inline code spans of that documentation section, with the test's directory and addresses filled in. */
const documentedCode = (directory: string, address: string, scratchPort: number): readonly string[] => {
  const [section = ''] =
    /### Recover a subtree\n[^]*?\n#/.exec(readFileSync(join(ROOT, 'docs/troubleshooting.md'), 'utf8')) ?? []
  return Array.from(section.matchAll(/`([^`]+)`/g), ([, code = '']) =>
    code
      .replace('2191', String(scratchPort))
      .replace(/127\.0\.0\.1:2181\b/, address)
      .replace(/\w+\.(?:snapshot|cfg|ndjson)/g, (name) => join(directory, name)),
  )
}

const run = (args: readonly string[]): string => {
  const { status, stdout, stderr } = runZab(...args)
  expect(status, stderr).toBe(0)
  return stdout
}

it('restores a deleted subtree with its ACLs, without losing later writes to other paths', async () => {
  const ensemble = await makeEnsemble({ kinds: ['zab', 'zab', 'zab'], settings: { [SUPER_KEY]: SUPER_DIGEST } })
  const ports = await withHttp(ensemble.servers)
  await ensemble.start()
  const [server, directory] = [ensemble.server(1), temporaryDirectory()]
  const access = { credentials: [{ scheme: 'digest', auth: 'bob:secret' }] }
  const before = await connect(server.address, access)
  for (const path of ['/app', '/app/key', '/other']) await before.create(path, 'old', { acl: readAcls('auth::cdrwa') })
  const { acl } = await before.getAcl('/app/key')
  await before.close()
  run(['backup', `127.0.0.1:${ports.get(server)?.admin ?? 0}`, ...AUTH, '--out', join(directory, 'monday.snapshot')])
  run(['cli', ...AUTH, server.address, 'deleteall', '/app'])
  run(['cli', ...AUTH, server.address, 'set', '/other', 'new'])

  const code = documentedCode(directory, server.address, await freePort())
  const settings = [
    `dataDir=${directory}/data`,
    `${SUPER_KEY}=${SUPER_DIGEST}`,
    ...code.filter((text) => text.includes('=')),
  ]
  writeFileSync(join(directory, 'scratch.cfg'), settings.join('\n'))
  const commands = code.filter((text) => text.startsWith('zab ')).map((text) => text.split(' ').slice(1))
  expect(commands.map(([name]) => name)).toEqual(['restore', 'server', 'cli', 'cli'])
  const [restore = [], serve = [], dump = [], load = []] = commands
  run(restore)
  const scratch = startZab(serve)
  await scratch.waitForOutput(/\[election\.leads]/)
  writeFileSync(dump.at(-1) ?? '', run(dump.slice(0, dump.indexOf('>')).toSpliced(1, 0, ...AUTH)))
  run(load.toSpliced(1, 0, ...AUTH))
  expect(await scratch.interrupt()).toEqual({ code: 0, output: expect.not.stringContaining('[log.incomplete]') })

  const after = await connect(server.address, access)
  onTestFinished(() => after.close())
  expect((await after.get('/app/key')).data).toEqual(new TextEncoder().encode('old'))
  expect((await after.getAcl('/app/key')).acl).toEqual(acl)
  expect((await after.get('/other')).data).toEqual(new TextEncoder().encode('new'))
})
