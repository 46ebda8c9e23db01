/** Runs `zab check history` on files. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { addCheck } from '../../../../tools/cli/commands/check.js'
import { mentioning } from '../../../support/messages.js'
import { runCommand } from '../../../support/run-command.js'

const check = (file: string) => runCommand(addCheck, ['check', 'history', join(import.meta.dirname, file)])

it('accepts the example history', async () => {
  expect((await check('../../../../docs/examples/history.ndjson')).status).toBe(0)
})

it('names the first line that is not JSON, and gives no verdict', async () => {
  expect(await check('fixtures/register.edn')).toEqual({
    status: 2,
    stdout: '',
    stderr: expect.stringMatching(mentioning('register.edn:1', 'JSON')),
  })
})
