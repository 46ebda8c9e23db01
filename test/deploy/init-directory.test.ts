/** Tests the directory of `zab init` with programs from outside this checkout: release 0.1.0, and npm. */
import { execFileSync } from 'node:child_process'
import { appendFileSync, lstatSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { membersIn, valueIn } from '../../src/configuration/server-lines.js'
import { buildRelease } from '../support/older-builds.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { freePorts } from '../support/ports.js'
import { ROOT } from '../support/server-process.js'
import { zabProgram } from '../support/zab-process.js'

const init = (program: string, out: string, ...args: readonly string[]): string =>
  execFileSync(process.execPath, [program, 'init', ...args, '--out-dir', out], { encoding: 'utf8', stdio: 'pipe' })

it('lets release 0.1.0 change the directory, and then keeps those changes', { tags: 'full' }, async () => {
  const [out, older] = [temporaryDirectory(), join(buildRelease('0.1.0'), 'dist/bundle/main.js')]
  const ports = await freePorts(12)
  const hostsOf = (...ids: readonly number[]): string =>
    ids.map((id) => ['127.0.0.1', ...ports.slice(3 * id - 3, 3 * id)].join(':')).join()
  const fileOf = (id: number): string => join(out, `server.${id}/zoo.cfg`)
  init(older, out, '--hosts', hostsOf(1, 2, 3))
  init(zabProgram(), out, '--renew')
  for (const id of [1, 2, 3]) appendFileSync(fileOf(id), 'snapCount=500\n')
  init(older, out, '--renew')
  init(older, out, '--for-restore', '--hosts', hostsOf(1, 2, 4))
  init(zabProgram(), out, '--renew')
  for (const text of [1, 2, 4].map((id) => readFileSync(fileOf(id), 'utf8'))) {
    expect(membersIn(text)?.quorums).toMatchObject({ voters: [1, 2, 4] })
    expect(['snapCount', 'db.autocreate'].map((key) => valueIn(text, key))).toEqual(['500', 'false'])
  }
  expect(valueIn(readFileSync(join(out, 'source/settings.cfg'), 'utf8'), 'snapCount')).toBe('500')
})

it('prints an installation of the package that every user can read, although root has umask 027', () => {
  const [home, prefix] = [temporaryDirectory(), temporaryDirectory()]
  const printed = init(zabProgram(), temporaryDirectory(), '--hosts', 'one', '--systemd')
  const [command = ''] = /\(.* npm install .*/.exec(printed) ?? []
  // A package of one file stands in for ours, which takes long to pack.
  const { name, version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  writeFileSync(join(home, 'package.json'), JSON.stringify({ name, version, bin: { zab: 'main.js' } }))
  writeFileSync(join(home, 'main.js'), '')
  const env = { ...process.env, npm_config_prefix: prefix }
  execFileSync('sh', ['-ec', `npm pack --ignore-scripts\numask 027\n${command}`], { cwd: home, env, stdio: 'pipe' })
  const names = readdirSync(prefix, { recursive: true, encoding: 'utf8' })
  expect(names).toContain('lib/node_modules/zab/main.js')
  expect(names.filter((each) => (lstatSync(join(prefix, each)).mode & 0o004) === 0)).toEqual([])
})
