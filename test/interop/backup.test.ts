/**
 * Restores zab and mixed ensembles from a backup. Writes made after the backup must not reappear, even if a server
 * rejoins with its old data.
 */
import { createHash } from 'node:crypto'
import { cpSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { Client } from '../support/client.js'
import { connect } from '../support/client.js'
import { expectNoMismatch } from '../support/digests.js'
import type { Ensemble } from '../support/ensemble.js'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import { withHttp } from '../support/http.js'
import { logsContain } from '../support/log-files.js'
import { mentioning } from '../support/messages.js'
import type { Kind, ServerProcess } from '../support/server-process.js'
import { startStandalone } from '../support/standalone.js'
import { expectEqualTrees } from '../support/trees.js'
import { within } from '../support/wait.js'
import { startWriting } from '../support/writer.js'
import { runZab, startZab } from '../support/zab-process.js'
import { inFullRun } from '../support/campaign.js'

const settings = {
  'DigestAuthenticationProvider.superDigest': `super:${createHash('sha1').update('super:secret').digest('base64')}`,
}

const mixtures: readonly (readonly [string, readonly Kind[]])[] = [
  ...inFullRun(['mostly zab', ['zab', 'zab', 'apache']]),
  ['mixed', ['zab', 'apache', 'apache']],
]

describe.each(mixtures)('a restored ensemble (%s)', (_, kinds) => {
  it('keeps the restored state when an Apache ZooKeeper server rejoins with writes made after the backup', async () => {
    const ensemble = await makeEnsemble({ kinds, settings })
    const ports = await withHttp(ensemble.servers)
    await ensemble.start()
    const client = await connect(ensemble.connectString)
    await client.create('/load')
    await client.create('/before', 'kept')
    const writer = startWriting(client, '/load', 10)
    const file = join(temporaryDirectory(), 'backup')
    const admin = `127.0.0.1:${ports.get(ensemble.server(1))?.admin ?? 0}`
    const backup = runZab('backup', admin, '--auth', 'digest:super:secret', '--out', file)
    expect(backup.status, backup.stderr).toBe(0)
    await writer.stop()
    expect(runZab('backup', admin, '--auth', 'digest:super:secret', '--out', `${file}.second`).status).not.toBe(0)
    expect(await ensemble.server(1).metric('zk_snapshot_rate_limited_count')).toBe('1')
    await client.create('/after')

    const configurations = ensemble.servers.map(zooCfgOf)
    const restore = (...args: readonly string[]): string => {
      const { status, stderr, stdout } = runZab('restore', file, '--config', ...configurations, ...args)
      return `${status ?? ''} ${stdout}${stderr}`
    }
    expect(restore()).toMatch(/^1 /)
    await ensemble.killAll()
    const aside = moveAside(ensemble.server(3))
    const oldZooCfg = readFileSync(zooCfgOf(ensemble.server(3)))
    expect(restore()).toMatch(/^0 /)

    const expiry = client.nextExpiry()
    for (const id of [1, 2]) ensemble.server(id).start()
    await ensemble.waitUntilServing()
    // This client has seen a zxid that is newer than the backup.
    await within('the old session to expire', expiry)
    const fresh = await connect(ensemble.connectString)
    await fresh.create('/again')
    expect(await fresh.exists('/after')).toBe(false)
    // Apache ZooKeeper sends no id, so the new ensemble accepts server 3.
    writeFileSync(zooCfgOf(ensemble.server(3)), oldZooCfg)
    await rejoinWithOldData(ensemble, ensemble.server(3), aside)
    const tree = await expectEqualTrees(ensemble)
    expect([tree.has('/before'), tree.has('/again'), tree.has('/after')]).toEqual([true, true, false])
    await expectNoMismatch(ensemble)

    // A second restore reads the epoch from the old files.
    await ensemble.killAll()
    const reached = Math.max(...ensemble.servers.map(promisedEpoch))
    const zxids = restore().match(/\b\d+:\d+\b/g) ?? []
    expect(zxids.map((zxid) => Number(zxid.split(':')[0]))).toContain(reached + 1000)
  })
})

it('ignores a server that has missed a second restore, until it has the new id and an empty directory', async () => {
  const ensemble = await makeEnsemble()
  const [first, second, late] = [ensemble.server(1), ensemble.server(2), ensemble.server(3)]
  const file = join(temporaryDirectory(), 'backup')
  await ensemble.start()
  await (await connect(first.address)).create('/saved')
  expect(runZab('backup', zooCfgOf(first), '--out', file).status).toBe(0)
  const restoreAndCreate = async (name: string, servers: readonly ServerProcess[]): Promise<string> => {
    await ensemble.killAll()
    const { stdout } = runZab('restore', file, '--json', '--config', ...servers.map(zooCfgOf))
    const { ensembleId }: { readonly ensembleId: string } = JSON.parse(stdout)
    for (const server of servers) server.start()
    await ensemble.waitUntilServing()
    await (await connect(first.address)).create(`/${name}`)
    return ensembleId
  }
  const oldId = await restoreAndCreate('first', ensemble.servers)
  const newId = await restoreAndCreate('second', [first, second])
  late.start()
  await first.waitForLog('[ensemble.differs]')
  expect(await late.mode()).toBeUndefined()

  await late.stop()
  moveAside(late)
  writeFileSync(zooCfgOf(late), readFileSync(zooCfgOf(late), 'utf8').replace(oldId, newId))
  late.start()
  await ensemble.waitUntilServing()
  const tree = await expectEqualTrees(ensemble)
  expect(['/saved', '/first', '/second'].filter((path) => tree.has(path))).toEqual(['/saved', '/second'])
})

it.each<Kind>(['zab', 'apache'])(
  'restores a sole voter from the files of %s only once the others stop',
  async (kind) => {
    const ensemble = await makeEnsemble({ kinds: [kind, 'zab', 'zab'], settings: { standaloneEnabled: 'false' } })
    const [server, file] = [ensemble.server(1), join(temporaryDirectory(), 'backup')]
    const zooCfg = zooCfgOf(server)
    await ensemble.start()
    await (await connect(server.address)).create('/saved')
    await server.stop()
    expect(runZab('backup', zooCfg, '--allow-incomplete', '--out', file).status).toBe(0)
    writeFileSync(zooCfg, readFileSync(zooCfg, 'utf8').replaceAll(/^server\.[23]=.*/gm, ''))
    const restore = (...flags: readonly string[]) => runZab('restore', file, '--config', zooCfg, '--json', ...flags)
    expect(restore().status).toBe(1)
    moveAside(server)
    expect([restore().status, restore('--clone').status]).toEqual([1, 1])
    await ensemble.killAll()
    expect(JSON.parse(restore().stdout)).toMatchObject({ leftOut: [2, 3] })
  },
)

it('restores a standalone Apache ZooKeeper server under an id, but not while it runs', async () => {
  const apache = await startStandalone('apache', temporaryDirectory(), ['ensembleId=named'])
  onTestFinished(() => apache.kill())
  const [zooCfg, file] = [zooCfgOf(apache), join(temporaryDirectory(), 'backup')]
  expect(runZab('cli', apache.address, 'create', '/saved', 'value').status).toBe(0)
  expect(runZab('backup', zooCfg, '--out', file).status).toBe(0)
  expect(runZab('restore', file, '--config', zooCfg).status).toBe(1)
  await apache.kill()
  expect(runZab('restore', file, '--config', zooCfg).status).toBe(0)
  await startZab(['server', zooCfg]).waitForOutput(/\[election\.leads\]/)
  expect(runZab('cli', apache.address, 'get', '/saved').stdout).toBe('value\n')
})

const zooCfgOf = ({ directory }: ServerProcess): string => join(directory, 'zoo.cfg')

const promisedEpoch = ({ dataDirectory }: ServerProcess): number => {
  const [{ acceptedEpoch }]: readonly [{ readonly acceptedEpoch: number }] = JSON.parse(
    runZab('check', 'data', '--explain', dataDirectory, '--json').stdout,
  )
  return acceptedEpoch
}

/** Simulates a lost disk by moving the data. Returns the new location. */
const moveAside = ({ dataDirectory }: ServerProcess): string => {
  const aside = `${dataDirectory}/old`
  renameSync(join(dataDirectory, 'version-2'), aside)
  return aside
}

/** Starts a stopped server with its data from before the restore, while the other servers keep running. */
const rejoinWithOldData = async (ensemble: Ensemble, server: ServerProcess, old: string): Promise<void> => {
  moveNew(server)
  cpSync(old, join(server.dataDirectory, 'version-2'), { recursive: true })
  expect(logsContain(server, '/before')).toBe(true)
  server.start()
  await ensemble.waitUntilServing()
  expect(await server.mode()).toBe('follower')
}

const moveNew = ({ dataDirectory }: ServerProcess): void =>
  renameSync(join(dataDirectory, 'version-2'), `${dataDirectory}/new`)

describe('a backup of a data directory', () => {
  const write = async (client: Client): Promise<void> => {
    await client.create('/node', 'data')
    await client.create('/other', 'x')
  }

  it('contains every logged write, and is rejected if one byte is corrupted', async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab'] })
    const [server = ensemble.server(1)] = ensemble.servers
    await ensemble.start()
    await write(await connect(server.address))
    const file = join(temporaryDirectory(), 'backup')
    expect(runZab('backup', server.dataDirectory, '--out', file).status).toBe(0)
    expect(runZab('backup', server.dataDirectory, '--out', file)).toMatchObject({
      status: 2,
      stderr: expect.stringMatching(mentioning('--out', file)),
    })
    // An existing .part file may belong to the user, and must not block a backup.
    writeFileSync(`${file}.second.part`, 'mine')
    expect(runZab('backup', server.dataDirectory, '--out', `${file}.second`).status).toBe(0)
    expect(readFileSync(`${file}.second.part`, 'utf8')).toBe('mine')
    await server.stop()
    moveAside(server)

    const bytes = readFileSync(file)
    const damaged = `${file}.damaged`
    bytes[bytes.indexOf('data')] = 0x44
    writeFileSync(damaged, bytes)
    const configuration = join(server.directory, 'zoo.cfg')
    const refused = runZab('restore', damaged, '--config', configuration)
    expect([refused.status, refused.stderr]).toEqual([1, expect.stringMatching(mentioning(damaged, 'BadChecksum'))])
    expect(readdirSync(server.dataDirectory)).not.toContain('version-2')

    expect(runZab('restore', file, '--config', configuration).status).toBe(0)
    await ensemble.start()
    const client = await connect(server.address)
    expect(await client.text('/node')).toBe('data')
    expect(await client.exists('/other')).toBe(true)
  })
})
