/** Runs the procedures that start a new ensemble from a server's files, with the commands in the pages. */
import { cpSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { exitCode } from '../../src/configuration/limits.js'
import { MAX_EPOCH } from '../../src/core/zxid.js'
import { decodeSuperblock, encodeSuperblock } from '../../src/storage/superblock/superblock.js'
import { inFullRun } from '../support/campaign.js'
import { connect } from '../support/client.js'
import { makeEnsemble, type Options, temporaryDirectory } from '../support/ensemble.js'
import { eventLine } from '../support/messages.js'
import { ROOT, type ServerProcess } from '../support/server-process.js'
import { runZab } from '../support/zab-process.js'

const zooCfgOf = ({ directory }: ServerProcess): string => join(directory, 'zoo.cfg')
const filesOf = ({ dataDirectory }: ServerProcess): string => join(dataDirectory, 'version-2')

/** Starts an ensemble, and creates /kept through server 1. */
const prepare = async (options: Options) => {
  const ensemble = await makeEnsemble({ ...options, settings: { ensembleId: 'old', ...options.settings } })
  const server = ensemble.server(1)
  await ensemble.start()
  const client = await connect(server.address)
  await client.create('/kept', 'value')
  return { client, ensemble, server }
}

/** Backs up a stopped server with the options in a section of a page. The restored server must serve /kept. */
const expectRecovery = async (server: ServerProcess, page: string, heading: string): Promise<void> => {
  const [, section = ''] = readFileSync(join(ROOT, 'docs', page), 'utf8').split(`# ${heading}\n`)
  const options = /zab backup \S+ ([^`]*--out) /.exec(section)?.[1]?.split(' ') ?? []
  const backup = join(temporaryDirectory(), 'backup')
  const saved = runZab('backup', zooCfgOf(server), ...options, backup)
  expect(saved.status, saved.stderr).toBe(0)
  const restored = runZab('restore', backup, '--config', zooCfgOf(server))
  expect(restored.status, restored.stderr).toBe(0)
  server.start()
  await server.waitUntilServing()
  expect(await (await connect(server.address)).text('/kept')).toBe('value')
}

/** Stores epochs as a server does after a forged message. */
const storeEpochs = (
  server: ServerProcess,
  epochs: { readonly acceptedEpoch: number; readonly currentEpoch: number },
): void => {
  const file = join(filesOf(server), 'superblock')
  const content = decodeSuperblock(readFileSync(file)) ?? expect.unreachable()
  writeFileSync(file, encodeSuperblock({ ...content, ...epochs }))
  for (const [name, epoch] of Object.entries(epochs)) writeFileSync(join(filesOf(server), name), String(epoch))
}

it.each([...inFullRun(1), MAX_EPOCH - 1])(
  'recovers from exhausted epochs with currentEpoch %d',
  async (currentEpoch) => {
    const { server } = await prepare({ kinds: ['zab'] })
    await server.stop()
    storeEpochs(server, { acceptedEpoch: MAX_EPOCH - 1, currentEpoch })
    server.start()
    expect(await server.waitForExit()).toBe(exitCode.fatal)
    await server.waitForLog(eventLine('server.fails', MAX_EPOCH - 1, 'docs/troubleshooting.md'))
    await expectRecovery(server, 'troubleshooting.md', 'Exhausted epochs')
  },
)

it.each([...inFullRun('false'), 'true'])(
  'continues with one survivor with reconfigEnabled=%s',
  async (reconfigEnabled) => {
    const { ensemble, server } = await prepare({ settings: { reconfigEnabled, standaloneEnabled: 'false' } })
    await server.stop()
    await ensemble.killAll()
    writeFileSync(zooCfgOf(server), readFileSync(zooCfgOf(server), 'utf8').replaceAll(/^server\.[23]=.*/gm, ''))
    await expectRecovery(server, 'runbook.md', 'Save the surviving data')
  },
)

it('restores a copy whose superblock is newer than its log', async () => {
  const { client, server } = await prepare({ kinds: ['zab'] })
  const [log, copy] = [join(filesOf(server), 'log.100000001'), join(server.directory, 'copy')]
  cpSync(log, copy)
  await client.create('/later')
  await server.stop()
  renameSync(copy, log)
  server.start()
  expect(await server.waitForExit()).toBe(exitCode.storage)
  await expectRecovery(server, 'operate.md', 'Start from a copy of the files')
})
