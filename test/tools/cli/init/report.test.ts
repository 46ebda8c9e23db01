/** Tests the warning of `zab init` about the failures that an ensemble tolerates. */
import { expect, it } from 'vitest'
import { addInit } from '../../../../tools/cli/commands/init.js'
import { checkTolerance } from '../../../../tools/cli/init/report.js'
import { parseServerSpecs } from '../../../../src/operator/folders/server-specs.js'
import { value } from '../../../support/decoded.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { messageWith } from '../../../support/messages.js'
import { runCommand } from '../../../support/run-command.js'

it.each([
  ['one', '', messageWith('one')],
  ['one,two', 'three', messageWith(2, 3)],
  ['one,two,two', '', messageWith('two')],
  ['one,two,three,four', '', messageWith(4, 3)],
  ['one,two,three', 'four', undefined],
  ['one,one,two,two,three', '', undefined],
  ['127.0.0.1,127.0.0.1,127.0.0.1', '', undefined],
])('warns only if the voters %s tolerate too few failures', (voters, observers, warning) => {
  expect(checkTolerance(value(parseServerSpecs(voters, observers)))).toEqual(warning)
})

it('prints the warning to standard error, and succeeds', async () => {
  const options = ['--hosts', '127.0.0.1,127.0.0.1', '--insecure-loopback', '--out-dir', temporaryDirectory()]
  expect(await runCommand(addInit, ['init', ...options])).toMatchObject({
    status: 0,
    stderr: messageWith('warning', 2),
  })
})
