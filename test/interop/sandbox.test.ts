/** Runs third-party clients, and the Python programs of docs/testing.md, under `zab sandbox`. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { errorCode } from '../../src/service/error.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { PYTHON } from '../support/kazoo.js'
import { samplesIn } from '../support/samples.js'
import { ROOT } from '../support/server-process.js'
import { zabProgram } from '../support/zab-process.js'
import { curatorProgram } from './clients/libraries.js'

/** Runs `zab` with Debian's Python first on the PATH. After a hang, `timeout` also kills the sandbox's command. */
const zab = (args: readonly string[], cwd = ROOT) =>
  spawnSync('timeout', ['--signal=KILL', '120', process.execPath, zabProgram(), ...args], {
    cwd,
    encoding: 'utf8',
    env: { ...process.env, PATH: `${dirname(PYTHON)}:${process.env['PATH']}` },
  })

const program = (name: string): string => join(ROOT, 'test/interop/sandbox', name)

/** From `printf alice:secret | openssl sha1 -binary | base64`. */
const DIGEST_ID = 'alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E='

it.each([
  ['kazoo', () => [PYTHON, program('scenario.py')]],
  ['Curator', () => curatorProgram(program('Scenario.java'))],
  ['node-zookeeper-client', () => [process.execPath, program('scenario.mjs')]],
])('expires a lock holder, loses a response and enforces a digest ACL with %s', (_name, command) => {
  const { status, stdout, stderr } = zab(['sandbox', '--seed', '1', '--', ...command(), DIGEST_ID])
  expect(status, stdout + stderr).toBe(0)
  expect(stdout.trimEnd().split('\n')).toEqual([
    'waiter has lock: false',
    'holder: expired',
    'waiter has lock: true',
    `create: ${errorCode.CONNECTIONLOSS}`,
    `create again: ${errorCode.NODEEXISTS}`,
    `right password: ${errorCode.OK}`,
    `wrong password: ${errorCode.NOAUTH}`,
  ])
})

describe('docs/testing.md', () => {
  const PAGE = 'docs/testing.md'

  /** Saves one of the page's programs, and runs it with the page's command and a seed. */
  const runDocumented = (name: string, seed: number) => {
    const directory = temporaryDirectory()
    const source = samplesIn(PAGE, 'python').find(({ file }) => file === name)
    const command = samplesIn(PAGE, 'sh').find(({ code }) => code.includes(name))
    if (source === undefined || command === undefined) throw new Error(`${PAGE} lacks ${name} or its command`)
    writeFileSync(join(directory, name), source.code)
    return zab(command.code.trim().replace('zab sandbox', `sandbox --seed ${seed}`).split(' '), directory)
  }

  it('test_expiry.py passes the lock to the waiter', () => {
    const { status, stderr } = runDocumented('test_expiry.py', 1)
    expect(status, stderr).toBe(0)
  })

  it('jobs.py fails under random faults, and the report shows a job that was created twice', () => {
    // The first faults of this seed lose responses while the jobs are created, whatever the timing.
    const { status, stderr } = runDocumented('jobs.py', 863)
    expect(status, stderr).toBe(1)
    expect(stderr).toMatch(/^AssertionError: 2[1-9] jobs$/m)
    expect(stderr).toMatch(/("\d+") → NO RESPONSE.* TOOK EFFECT: \/jobs\/job-\d+$[^]* \1 → \/jobs\/job-\d+/m)
  })
})
