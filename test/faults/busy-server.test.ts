/** Runs the commands that read a server's files, while that server writes, saves snapshots and purges. */
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import * as Trees from '../../src/service/tree.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { readBackup } from '../../src/operator/backup/backup-file.js'
import { connect } from '../support/client.js'
import { value } from '../support/decoded.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { startStandalone } from '../support/standalone.js'
import { startWriting } from '../support/writer.js'
import { startZab } from '../support/zab-process.js'

it('backs up and explains the files of a busy server', async () => {
  const directory = temporaryDirectory()
  const server = await startStandalone('zab', directory, ['snapCount=100', 'autopurge.purgeInterval=1s'])
  onTestFinished(() => server.kill())
  const client = await connect(server.address)
  await client.create('/busy')
  const writer = startWriting(client, '/busy', 4)
  await server.waitForLog('[history.purged]')

  for (const round of [1, 2, 3]) {
    const [out, acknowledged] = [join(directory, `${round}.snapshot`), [...writer.acknowledged()]]
    const backup = await startZab(['backup', server.dataDirectory, '--out', out]).waitForExit()
    expect(backup).toEqual({ code: 0, output: expect.not.stringContaining('warning') })
    const { tree } = value(await readBackup(nodeHost, out)).database
    expect(acknowledged.filter((path) => Trees.find(tree, path) === undefined)).toEqual([])

    const explained = await startZab(['check', 'data', '--explain', '--json', server.dataDirectory]).waitForExit()
    expect(JSON.parse(explained.output)).toMatchObject([{ problems: [] }])
    expect(explained.code).toBe(0)
    await writer.waitForProgress()
  }
  await writer.stop()
})
