/** Tests that commands accept the other spellings whose meaning is clear. */
import { join } from 'node:path'
import { Command } from 'commander'
import { expect, it } from 'vitest'
import type { AddCommand } from '../../../tools/cli/command.js'
import { addCheck } from '../../../tools/cli/commands/check.js'
import { addCli } from '../../../tools/cli/commands/cli.js'
import { addConform } from '../../../tools/cli/commands/conform.js'
import { addMuseum } from '../../../tools/cli/commands/museum.js'
import { addSandbox } from '../../../tools/cli/commands/sandbox.js'
import { runCommand } from '../../support/run-command.js'

const fixture = (name: string): string => join(import.meta.dirname, 'check/fixtures', name)
const HISTORY = join(import.meta.dirname, '../../../docs/examples/history.ndjson')
const TRACES = [1, 2, 3].map((id) => fixture(`traces/held-1/server.${id}.ndjson`))
const PARENT = fixture('directories/ZK-1154')
const DIRECTORIES = [1, 2, 3].map((id) => join(PARENT, `server.${id}`))
const NO_SERVER = '127.0.0.1:1'

it.each<[string, AddCommand, readonly string[], readonly string[]]>([
  ['check', addCheck, ['--json', HISTORY], ['history', '--json', HISTORY]],
  ['check', addCheck, TRACES, ['trace', ...TRACES]],
  ['check', addCheck, [PARENT], ['data', ...DIRECTORIES]],
  ['check', addCheck, ['data', PARENT], ['data', ...DIRECTORIES]],
  ['cli', addCli, ['-server', NO_SERVER, '-waitforconnection', 'ls', '/'], [NO_SERVER, 'ls', '/']],
  [
    'cli',
    addCli,
    ['-server', NO_SERVER, '-timeout', '1000', 'ls', '/'],
    ['--session-timeout', '1s', NO_SERVER, 'ls', '/'],
  ],
  ['cli', addCli, ['--json', '-server', NO_SERVER, 'ls', '/'], ['--json', NO_SERVER, 'ls', '/']],
  ['museum', addMuseum, ['4643', '--by', 'fuzzing'], ['ZK-4643', '--by', 'fuzzing']],
])('zab %s treats short form %# like the long form', async (name, add, short, long) => {
  const expected = await runCommand(add, [name, ...long])
  expect(expected.status).not.toBe(2)
  expect(await runCommand(add, [name, ...short])).toEqual(expected)
})

it.each([
  ['without', addSandbox, ['crashLeader', 'dropClient']],
  ['except', addConform, ['SYNC-2', 'SYNC-3']],
])('--%s accepts a list with commas, and rejects an unknown item', (name, add, items) => {
  const parse = (list: readonly string[]): unknown => {
    const program = new Command().exitOverride().configureOutput({ writeErr: () => undefined })
    add(program, () => undefined)
    program.commands[0]?.parseOptions([`--${name}`, list.join(',')])
    return program.commands[0]?.getOptionValue(name)
  }
  expect(parse(items)).toEqual(items)
  expect(() => parse([...items, 'nonsense'])).toThrow(/nonsense/)
})

it('zab cli rejects an option after the connect string, instead of connecting without it', async () => {
  expect(await runCommand(addCli, ['cli', NO_SERVER, '--tls-ca', 'ca.pem', 'ls', '/'])).toMatchObject({ status: 2 })
})
