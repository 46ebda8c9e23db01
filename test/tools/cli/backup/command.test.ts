/** Tests the argument handling of `zab backup`. */
import { expect, it } from 'vitest'
import { addBackup } from '../../../../tools/cli/commands/backup.js'
import { runCommand } from '../../../support/run-command.js'

it('rejects a source that is neither an existing path nor an address', async () => {
  const { status, stderr } = await runCommand(addBackup, ['backup', '/no/such/dir', '--out', '/tmp/no-such-backup'])
  expect(status).toBe(2)
  expect(stderr).toContain('/no/such/dir')
})

it('treats an address with a path as a mistyped address, and not as two directories', async () => {
  const { status, stderr } = await runCommand(addBackup, ['backup', '127.0.0.1:1/', '--out', '/tmp/no-such-backup'])
  expect([status, stderr.includes('host:port'), stderr.includes('version-2')]).toEqual([2, true, false])
})

it.each([
  [[], '--out'],
  [['--keep', '7'], '--keep'],
])('rejects the options %j for an address, and names %s', async (flags, named) => {
  const { status, stderr } = await runCommand(addBackup, ['backup', '127.0.0.1:1', ...flags])
  expect([status, stderr]).toEqual([2, expect.stringContaining(named)])
})

it.each([
  [['0'], 'commander.invalidArgument'],
  [['7', '--out', 'file'], 'commander.conflictingOption'],
  [['7', '--allow-incomplete'], 'commander.conflictingOption'],
])('rejects --keep %j', async (flags, code) => {
  await expect(runCommand(addBackup, ['backup', '/no/such/dir', '--keep', ...flags])).rejects.toMatchObject({ code })
})
