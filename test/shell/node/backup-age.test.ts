import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { backupDirectoryOf, nameOf } from '../../../src/admin/daily-backups.js'
import { ZERO } from '../../../src/core/zxid.js'
import { watchBackupAge } from '../../../src/shell/node/backup-age.js'
import { temporaryDirectory } from '../../support/ensemble.js'

const DAY_MS = 86_400_000
const POLLING = { interval: 1, timeout: 30_000 }

it('follows the directory of the backups, and takes an unreadable one for empty', async () => {
  const dataDir = join(temporaryDirectory(), 'data')
  const directory = backupDirectoryOf(dataDir)
  const ageOf = watchBackupAge(dataDir)
  const ageMs = () => ageOf('a')
  writeFileSync(directory, '')
  await expect.poll(ageMs, POLLING).toBe(Infinity)
  rmSync(directory)
  await expect.poll(ageMs, POLLING).toBeUndefined()
  mkdirSync(directory)
  const name = nameOf({ number: 1, atMs: Date.now() - 3 * DAY_MS, zxid: ZERO, id: undefined, isEarlier: false })
  writeFileSync(join(directory, name), '')
  await expect.poll(() => Math.floor((ageMs() ?? 0) / DAY_MS), POLLING).toBe(3)
})

it('expects backups in a named directory from the start, even if it does not exist', () => {
  const missing = join(temporaryDirectory(), 'missing')
  expect(watchBackupAge('data', missing)('a')).toBe(Infinity)
})
