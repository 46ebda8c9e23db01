/** `runLibrary` in a process of its own: its standard streams, its modules and its failures. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { zabProgram } from '../../../support/zab-process.js'
import { start } from './programs.js'

const adapter = (): string => `
import { createRequire } from 'node:module'
import { runLibrary } from '${new URL('oracle.js', pathToFileURL(zabProgram())).href}'
import { types } from 'node:util'
// Only the process that runLibrary starts has options.
if (process.execArgv.length === 0 && [setTimeout, Date, Promise.prototype.then].some(types.isProxy))
  throw new Error('the import replaced a global')
const require = createRequire(import.meta.url)
const { now } = Date
await runLibrary((server) => {
  if (now() !== Date.now()) throw new Error('the copied clock is real')
  console.log('first-line')
  process.stdout.write('second-line\\n')
  server.deliver(String(++require('./library.cjs').starts))
  server.onSubmit((value) => server.send(2, value.repeat(2 ** 22)))
  server.onMessage((message) => void Promise.reject(new Error(message)))
})`

it('simulates a copied clock, reloads modules, logs to standard error, gives up on a huge response, and ends at an unhandled rejection', {
  tags: 'gate',
}, () => {
  const cwd = mkdtempSync(join(tmpdir(), 'library-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  writeFileSync(join(cwd, 'library.cjs'), 'exports.starts = 0')
  writeFileSync(join(cwd, 'adapter.mjs'), adapter())
  const events = [
    start(),
    start(),
    { type: 'submit', value: 'v1', now: 1 },
    { type: 'receive', from: 2, message: 'the-bug', now: 1 },
    start(),
  ]
  const input = events.map((event) => `${JSON.stringify(event)}\n`).join('')
  const { status, stdout, stderr } = spawnSync(process.execPath, ['adapter.mjs'], { cwd, input, encoding: 'utf8' })
  const responses = stdout
    .trimEnd()
    .split('\n')
    .map((line): unknown => JSON.parse(line))
  expect(responses).toMatchObject([[{ value: '1' }], [{ value: '1' }], [{ type: 'inconclusive' }]])
  expect(stderr).toMatch(/first-line\nsecond-line[^]*Error: the-bug/)
  expect(status).toBe(1)
})
