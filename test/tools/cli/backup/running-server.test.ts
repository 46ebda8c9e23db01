/** Tests `zab backup` beside real servers, which say through their lock whether they are ready. */
import { mkdirSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { backupDirectoryOf } from '../../../../src/admin/daily-backups.js'
import { addBackup } from '../../../../tools/cli/commands/backup.js'
import { makeEnsemble, temporaryDirectory } from '../../../support/ensemble.js'
import { get, withHttp } from '../../../support/http.js'
import { runCommand } from '../../../support/run-command.js'
import type { ServerProcess } from '../../../support/server-process.js'
import { untilTrue } from '../../../support/wait.js'

const backUp = ({ directory }: ServerProcess, ...flags: readonly string[]) =>
  runCommand(addBackup, ['backup', join(directory, 'zoo.cfg'), '--json', ...flags])

const saveOne = (server: ServerProcess, ...flags: readonly string[]) =>
  backUp(server, '--out', join(temporaryDirectory(), 'backup'), ...flags)

it('saves an unused server, and a daily backup whose age the server reports', { tags: 'gate' }, async () => {
  const ensemble = await makeEnsemble({ kinds: ['zab'] })
  const server = ensemble.server(1)
  const { metrics } = (await withHttp([server])).get(server) ?? expect.fail()
  const age = async () => /^zab_backup_age_seconds (.*)/m.exec((await get(metrics, '/metrics')).text)?.[1]
  await ensemble.start()
  expect(JSON.parse((await saveOne(server)).stdout)).toMatchObject({ zxid: '0:0' })
  expect(await age()).toBeUndefined()

  const directory = backupDirectoryOf(server.dataDirectory)
  mkdirSync(directory)
  await untilTrue('the server misses a backup', async () => (await age()) === '+Inf')
  expect(await backUp(server, '--keep', '2')).toMatchObject({ status: 0 })
  await untilTrue('the server reports the backup', async () => Number(await age()) < 600)
  for (const name of readdirSync(directory)) expect(statSync(join(directory, name)).mode & 0o777).toBe(0o600)
})

it('saves a server without a quorum only on request, or once it has stopped', { tags: 'gate' }, async () => {
  const ensemble = await makeEnsemble({ kinds: ['zab', 'zab'] })
  const server = ensemble.server(1)
  await ensemble.start()
  expect(await saveOne(server)).toMatchObject({ status: 0 })
  await ensemble.server(2).kill()
  await untilTrue('server 1 stops serving', async () => (await server.mode()) === undefined)
  for (const refused of [await saveOne(server), await backUp(server, '--keep', '2')]) expect(refused.status).toBe(1)
  expect(await saveOne(server, '--allow-incomplete')).toMatchObject({
    status: 0,
    stderr: expect.stringContaining(`${server.dataDirectory}: `),
  })
  await server.kill()
  expect([(await saveOne(server)).status, (await backUp(server, '--keep', '2')).status]).toEqual([0, 1])
  expect(readdirSync(backupDirectoryOf(server.dataDirectory))).toEqual([])
})
