/** Running a command as root must leave a server's directories usable by their owner. This test needs root. */
import { chownSync, lstatSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { startStandalone } from '../support/standalone.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { mentioning } from '../support/messages.js'
import { runZab } from '../support/zab-process.js'

const [UID, GID] = [1234, 5678]

const serviceDirectory = (): string => {
  const directory = temporaryDirectory()
  chownSync(directory, UID, GID)
  return directory
}

const expectServiceOwns = (directory: string): void => {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' })
  expect(names).not.toEqual([])
  for (const name of names) expect(lstatSync(join(directory, name)), name).toMatchObject({ uid: UID, gid: GID })
}

it('when run as root, zab server and zab restore chown new files to the directory owner and keep backups private', async () => {
  const [directory, logs] = [temporaryDirectory(), serviceDirectory()]
  const server = await startStandalone('zab', directory, [`dataLogDir=${logs}`])
  expect(runZab('cli', server.address, 'create', '/node').status).toBe(0)
  await server.kill()
  expectServiceOwns(logs)

  const [backup, configuration] = [join(serviceDirectory(), 'backup'), join(directory, 'zoo.cfg')]
  expect(runZab('backup', configuration, '--out', backup).status).toBe(0)
  expect(lstatSync(backup).uid).toBe(0)

  const restoreBelow = (parent: string) => {
    writeFileSync(configuration, `dataDir=${parent}\ndataLogDir=${parent}/new/logs\nclientPort=${server.clientPort}\n`)
    return runZab('restore', backup, '--config', configuration)
  }
  const [ofService, ofRoot] = [serviceDirectory(), temporaryDirectory()]
  chownSync(configuration, UID, GID)
  expect(restoreBelow(ofService)).toMatchObject({ status: 0, stderr: '' })
  expectServiceOwns(ofService)
  expect(lstatSync(configuration)).toMatchObject({ uid: UID, gid: GID })
  expect(restoreBelow(ofRoot).stderr).toMatch(mentioning('chown', ofRoot))
})
