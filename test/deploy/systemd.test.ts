/** Checks the syntax and the hardening of the systemd units with systemd-analyze. */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { BACKUP_DIRECTORY_VARIABLE, backupAgeMs, backupDirectoryOf, nameOf } from '../../src/admin/daily-backups.js'
import { ZERO } from '../../src/core/zxid.js'
import { ROOT } from '../support/server-process.js'
import { temporaryDirectory } from '../support/ensemble.js'

const UNIT = join(ROOT, 'deploy/systemd/zab.service')
const BACKUP = join(ROOT, 'deploy/systemd/zab-backup.service')
const TIMER = join(ROOT, 'deploy/systemd/zab-backup.timer')

/** The highest acceptable exposure score, on a scale from 0 (fully sandboxed) to 100 (unrestricted). */
const MAX_EXPOSURE = 15

const analyze = (...args: readonly string[]) => {
  const { status, stdout, stderr, error } = spawnSync('systemd-analyze', args, { encoding: 'utf8' })
  if (error !== undefined) throw new Error('systemd-analyze is missing. On Debian, install the systemd package.')
  return { status, output: `${stdout}${stderr}` }
}

const security = (unit: string) => analyze('security', '--offline=true', `--threshold=${MAX_EXPOSURE}`, unit)

/** Writes a copy of the unit with one replacement and returns its path. */
const writeModifiedUnit = (from: string, to: string): string => {
  const text = readFileSync(UNIT, 'utf8')
  expect(text).toContain(from)
  const folder = temporaryDirectory()
  const file = join(folder, 'zab.service')
  writeFileSync(file, text.replace(from, to))
  return file
}

/** Returns the dependencies and settings that systemd derives for a unit. */
const dump = (unit: string): string =>
  spawnSync('systemd-analyze', ['verify', unit], {
    env: { ...process.env, SYSTEMD_LOG_LEVEL: 'debug' },
    encoding: 'utf8',
  }).stdout

it('the systemd units pass systemd-analyze verify', () => {
  expect(analyze('verify', UNIT, BACKUP, TIMER)).toEqual({ status: 0, output: '' })
})

it('neither the server nor a backup starts while its volume is unmounted', () => {
  expect(dump(UNIT)).toContain('RequiresMountsFor: /var/lib/zab ')
  expect(dump(BACKUP)).toContain(`RequiresMountsFor: ${backupDirectoryOf('/var/lib/zab')} `)
})

it('the timer starts and stops with the server, and triggers the backup', () => {
  const server = dump(UNIT)
  for (const dependency of ['Wants', 'ConsistsOf']) expect(server).toContain(`${dependency}: zab-backup.timer `)
  expect(dump(TIMER)).toContain('Triggers: zab-backup.service ')
})

it('both services name the directory of the backups, so that it does not depend on dataDir', () => {
  for (const unit of [UNIT, BACKUP])
    expect(dump(unit)).toContain(`Environment: ${BACKUP_DIRECTORY_VARIABLE}=${backupDirectoryOf('/var/lib/zab')}\n`)
})

it("the manual's copy of the backups is valid, and its failure makes their age infinite until it succeeds", () => {
  const [, override = ''] =
    /```ini\n(\[Service\][^`]+)/.exec(readFileSync(join(ROOT, 'docs/monitoring.md'), 'utf8')) ?? []
  const service = readFileSync(BACKUP, 'utf8')
  const directory = temporaryDirectory()
  writeFileSync(join(directory, 'copy.service'), service + override)
  expect([override.includes('ExecStartPost='), analyze('verify', join(directory, 'copy.service')).status]).toEqual([
    true,
    0,
  ])
  writeFileSync(join(directory, nameOf({ number: 1, atMs: 0, zxid: ZERO, id: 'a', isEarlier: false })), '')
  const [, script = ''] = /^ExecStopPost=\/bin\/sh -c '(.*)'$/m.exec(service) ?? []
  const ages = ['success', 'exit-code', 'timeout', 'success'].map((result) => {
    const env = { ...process.env, [BACKUP_DIRECTORY_VARIABLE]: directory, SERVICE_RESULT: result }
    spawnSync('/bin/sh', ['-c', script.replaceAll('$$', '$')], { env })
    return backupAgeMs(readdirSync(directory), 'a', 5)
  })
  expect(ages).toEqual([5, Infinity, Infinity, 5])
})

// Each restart of the server also restarts the timer.
it('neither the server nor its timer has a limit on starts', () => {
  for (const unit of [UNIT, TIMER]) expect(readFileSync(unit, 'utf8')).toContain('\nStartLimitIntervalSec=0\n')
})

it('the override in the migration guide makes the Apache ZooKeeper data directory writable', () => {
  const page = readFileSync(join(ROOT, 'docs/migrate.md'), 'utf8')
  const [, override = ''] = /```ini\n(\[Unit\][^`]+)/.exec(page) ?? []
  expect(readFileSync(UNIT, 'utf8')).toContain('\nReadWritePaths=-/var/lib/zookeeper\n')
  expect(override).toContain('\nReadWritePaths=')
  expect(analyze('verify', writeModifiedUnit('[Install]', `${override}[Install]`))).toEqual({ status: 0, output: '' })
  expect(page).toContain('disable --now zookeeper')
})

it('the systemd unit fails verification if a key is misspelt', () => {
  expect(analyze('verify', writeModifiedUnit('ProtectSystem=strict', 'ProtectSystm=strict')).output).toContain(
    'ProtectSystm',
  )
})

it('the services pass the security check, unless they set User=root', () => {
  for (const unit of [UNIT, BACKUP]) expect(security(unit).status).toBe(0)
  expect(security(writeModifiedUnit('User=zab', 'User=root')).status).not.toBe(0)
})
