/**
 * Runs `zab check` on stored traces and data directories of simulated ensembles. The fixtures named `held…` are correct
 * runs, and those named `ZK-…` have that bug injected.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { addCheck } from '../../../../tools/cli/commands/check.js'
import { runCommand } from '../../../support/run-command.js'

const TRACE = ['trace']
const DATA = ['data', '--voters', '1,2,3']

it.each([
  ['traces/held-1', TRACE, 0, { kind: 'Consistent' }],
  ['traces/ZK-2845', TRACE, 1, { kind: 'Violation', property: 'TOTAL-ORDER' }],
  ['directories/held', DATA, 0, { kind: 'Consistent' }],
  ['directories/ZK-1154', DATA, 1, { kind: 'Violation', clauses: ['SYNC-4', 'SYNC-7', 'SYNC-9'] }],
])('checks %s with %j and exits with %i', async (fixture, args, code, verdict) => {
  const directory = join(import.meta.dirname, 'fixtures', fixture)
  const servers = readdirSync(directory).map((name) => join(directory, name))
  const { status, stdout } = await runCommand(addCheck, ['check', ...args, '--json', ...servers])
  expect(status).toBe(code)
  expect(JSON.parse(stdout)).toMatchObject({ results: [{ verdict }] })
})
