/** Gives commands endless, huge and deeply nested inputs. Each must name the limit, with little memory and time. */
import { execFileSync, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { MAX_LINE_BYTES } from '../../src/host/node/lines.js'
import { MAX_FILE_BYTES } from '../../src/configuration/limits.js'
import { MAX_LINES } from '../../src/configuration/text-file.js'
import { MAX_JSON_LEVELS, MAX_JSON_VALUES } from '../../src/text/json.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { messageWith, type Value } from '../support/messages.js'
import { zabProgram } from '../support/zab-process.js'

const MIB = 2 ** 20

/** V8 reserves half a GiB for code at its start, which counts as data although it is unused. */
const idleStatus = execFileSync(process.execPath, ['-p', "fs.readFileSync('/proc/self/status', 'utf8')"], {
  encoding: 'utf8',
})
const IDLE_DATA_BYTES = Number(/^VmData:\s+(\d+) kB/m.exec(idleStatus)?.[1]) * 1024

/** The kernel ends the command at these limits. Unlike the limit of the heap, that of the data also covers buffers. */
const CAPS = [`--data=${IDLE_DATA_BYTES + 350 * MIB}`, '--cpu=5']

const run = (words: readonly string[]) =>
  spawnSync('prlimit', [...CAPS, process.execPath, zabProgram(), ...words], { encoding: 'utf8' })

const fileWith = (content: string): string => {
  const file = join(temporaryDirectory(), 'input')
  writeFileSync(file, content)
  return file
}

it.each<[string, ...string[]]>([
  ['server'],
  ['check', 'data'],
  ['cli', '--client'],
  ['cli', '--password-file'],
  ['cli', '--tls-ca'],
  ['fuzz', '--replay'],
  ['conform', '--server', '{cfg}', '--replay'],
])('zab %s refuses an endless file', (...words) => {
  expect(run([...words, '/dev/zero'])).toMatchObject({ status: 2, stderr: messageWith(MAX_FILE_BYTES / MIB, 'MiB') })
})

it.each<[string, () => string, Value]>([
  ['too many bytes', () => 'x'.repeat(MAX_LINE_BYTES + 1), MAX_LINE_BYTES / MIB],
  ['millions of brackets', () => '['.repeat(16_000_000), MAX_JSON_LEVELS],
  ['millions of values', () => `[${'{},'.repeat(8_000_000)}0]`, MAX_JSON_VALUES],
])('zab check refuses a line with %s', (_, line, limit) => {
  const file = fileWith(line())
  expect(run(['check', file])).toMatchObject({ status: 2, stderr: messageWith(`${file}:1`, limit) })
})

it('zab server refuses millions of short lines', () => {
  const file = fileWith('a=b\n'.repeat(4_000_000))
  expect(run(['server', file])).toMatchObject({ status: 2, stderr: messageWith(file, MAX_LINES) })
})

const LONG = 240_000
const lines = (count: number, lineOf: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => lineOf(index)).join('\n')

it.each<[string, () => string, string, ...string[]]>([
  ['one long setting', () => `x=${'\\\\'.repeat(8_000_000)}`, 'server'],
  ['a long format of a token', () => `zab${'1'.repeat(16_000_000)}.`, 'fuzz', '--replay'],
  ['long groups', () => lines(20, (id) => `group.${id}=${'1:'.repeat(LONG / 2)}`), 'server'],
  ['long server lines', () => lines(60, (id) => `server.${id}=${':'.repeat(LONG)}`), 'server'],
  [
    'many TLS keys',
    () => `zookeeper.client.secure=true\n${lines(50_000, (id) => `zookeeper.ssl.key${id}=a`)}`,
    'cli',
    '--client',
  ],
])('zab refuses %s with a short error', (_, content, ...words) => {
  const file = fileWith(content())
  const { status, stderr } = run([...words, file])
  expect([status, stderr]).toEqual([2, messageWith(file)])
  expect(stderr.length).toBeLessThan(10_000)
})

it('zab check reads 12 MB of base64', () => {
  const operation = { op: 'create', path: '/a', data: { base64: 'AAAA'.repeat(3_000_000) } }
  const events = [
    { event: 'history', version: 1 },
    { event: 'invoke', session: 'a', xid: 1, operation },
    { event: 'return', session: 'a', xid: 1, zxid: '1:1', result: { path: '/a' } },
  ]
  expect(run(['check', fileWith(events.map((event) => JSON.stringify(event)).join('\n'))]).status).toBe(0)
})
