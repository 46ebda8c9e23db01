/** A backup of what is not there says so. */
import { expect, it } from 'vitest'
import { addBackup } from '../../../cli/commands/backup.js'
import { runCommand } from '../run-command.js'

it('names a source that is neither a place nor an address', async () => {
  const { status, stderr } = await runCommand(addBackup, ['backup', '/no/such/dir', '--out', '/tmp/no-such-backup'])
  expect(status).toBe(2)
  expect(stderr).toContain('/no/such/dir')
})
