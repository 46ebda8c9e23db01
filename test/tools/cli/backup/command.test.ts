/** Tests the argument handling of `zab backup`. */
import { expect, it } from 'vitest'
import { addBackup } from '../../../../tools/cli/commands/backup.js'
import { runCommand } from '../../../support/run-command.js'

it('rejects a source that is neither an existing path nor an address', async () => {
  const { status, stderr } = await runCommand(addBackup, ['backup', '/no/such/dir', '--out', '/tmp/no-such-backup'])
  expect(status).toBe(2)
  expect(stderr).toContain('/no/such/dir')
})
