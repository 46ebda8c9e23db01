/** Checks with real servers that losing a disk or a configuration never silently discards acknowledged writes. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { connect } from '../../support/client.js'
import type { Ensemble } from '../../support/ensemble.js'
import { makeEnsemble } from '../../support/ensemble.js'
import type { ServerProcess } from '../../support/server-process.js'
import { ROOT } from '../../support/server-process.js'
import { showStorageError } from '../../../src/shell/storage/error.js'
import { eventLine, lineWith } from '../../support/messages.js'
import { runZab } from '../../support/zab-process.js'

/** Starts three servers, creates /x, and stops them. */
const stoppedEnsembleWithData = async (settings: Readonly<Record<string, string | number>> = {}): Promise<Ensemble> => {
  const ensemble = await makeEnsemble({ settings })
  await ensemble.start()
  const client = await connect(ensemble.connectString)
  await client.create('/x', 'kept')
  await client.close()
  await ensemble.waitForSync()
  expect(await ensemble.stopAll()).toEqual([0, 0, 0])
  return ensemble
}

const initialize = (server: ServerProcess): void => writeFileSync(join(server.dataDirectory, 'initialize'), '')

const empty = (server: ServerProcess): void => {
  rmSync(join(server.dataDirectory, 'version-2'), { recursive: true })
}

const removeFiles = (server: ServerProcess, pattern: RegExp): void => {
  const directory = join(server.dataDirectory, 'version-2')
  for (const name of readdirSync(directory)) if (pattern.test(name)) rmSync(join(directory, name))
}

const warnings = (server: ServerProcess): readonly string[] =>
  server
    .recentLog()
    .split('\n')
    .filter((line) => line.includes(' WARN '))

describe('two of three servers that have lost their data', () => {
  it('do not serve without the intact server, even after a restart or with read-only mode enabled', async () => {
    const ensemble = await stoppedEnsembleWithData({ 'readonlymode.enabled': 'true' })
    const emptied = [ensemble.server(2), ensemble.server(3)]
    for (const server of emptied) {
      empty(server)
      server.start()
      await server.waitForLog(eventLine('disk.empty', server.dataDirectory))
      await server.kill()
      server.start()
    }
    for (const server of emptied) {
      await server.waitForLog(eventLine('quorum.awaited', 1, join(server.dataDirectory, 'initialize')))
      expect(await server.fourLetter('srvr')).not.toContain('Mode:')
    }
  })

  it('wait for the third server if their epoch files have survived', async () => {
    const ensemble = await stoppedEnsembleWithData()
    const damaged = [ensemble.server(2), ensemble.server(3)]
    removeFiles(ensemble.server(2), /^log\./)
    removeFiles(ensemble.server(3), /^(?:log|snapshot)\./)
    for (const server of damaged) server.start()
    for (const server of damaged)
      await server.waitForLog(eventLine('quorum.awaited', 1, join(server.dataDirectory, 'initialize')))
    await ensemble.start()
    // A single damaged server rejoins the running ensemble.
    await ensemble.server(3).stop()
    removeFiles(ensemble.server(3), /^(?:log|snapshot)\./)
    await ensemble.start()
    for (const server of ensemble.servers) {
      const client = await connect(server.address)
      expect(await client.text('/x')).toBe('kept')
      await client.close()
    }
  })

  /** Erases and reinitializes servers 1 and 2, and waits until they serve. The intact server 3 stays down. */
  const reinitializeMajority = async () => {
    const ensemble = await stoppedEnsembleWithData()
    const [first, second, third] = [ensemble.server(1), ensemble.server(2), ensemble.server(3)]
    for (const server of [first, second]) {
      empty(server)
      initialize(server)
      server.start()
    }
    await Promise.all([first, second].map((server) => server.waitUntilServing()))
    return { first, third }
  }

  it('trigger a warning on the intact server if they are reinitialized and have a shorter history', async () => {
    const { first, third } = await reinitializeMajority()
    const client = await connect(first.address)
    expect(await client.exists('/x')).toBe(false)
    third.start()
    await third.waitForLog(eventLine('history.dropped'))
    await first.waitForLog(eventLine('initialize.unsafe', 3))
    await third.waitUntilServing()
    await client.close()
  })

  it('trigger a warning on the intact server if they are reinitialized and have a longer history', {
    tags: 'full',
  }, async () => {
    const { first, third } = await reinitializeMajority()
    const client = await connect(first.address)
    for (let index = 0; index < 20; index += 1) await client.create(`/other-${index}`)
    third.start()
    await third.waitUntilServing()
    await client.create('/last')
    await client.close()
    await third.waitForLog(eventLine('data.differs', 'zab check data'))
    expect(runZab('status', third.address).status).toBe(1)
  })

  it('cause no loss of writes when db.autocreate is false', async () => {
    const ensemble = await stoppedEnsembleWithData({ 'db.autocreate': 'false' })
    const [first, second, third] = [ensemble.server(1), ensemble.server(2), ensemble.server(3)]
    for (const server of [first, second]) {
      empty(server)
      server.start()
    }
    for (const server of [first, second]) await server.waitForLog(eventLine('disk.empty', server.dataDirectory))
    third.start()
    // No leader may be elected, because one intact server cannot determine which writes a quorum acknowledged.
    await third.waitForLog(eventLine('server.starts'))
    await Promise.all([first, second].map((server) => server.stop()))
    expect([first, second, third].map((server) => eventLine('election.leads').test(server.recentLog()))).toEqual([
      false,
      false,
      false,
    ])
    expect(readdirSync(join(first.dataDirectory, 'version-2')).filter((name) => name.startsWith('snapshot'))).toEqual(
      [],
    )

    // The operator copies the data from server 3 to server 2. Server 1 then receives it from the leader.
    await third.stop()
    rmSync(join(second.dataDirectory, 'version-2'), { recursive: true })
    copy(third, second)
    await ensemble.start()
    const client = await connect(first.address)
    expect(await client.text('/x')).toBe('kept')
    await client.close()
    // Server 1 now has a history, so it restarts without a warning.
    expect(await ensemble.stopAll()).toEqual([0, 0, 0])
    await ensemble.start()
    expect(warnings(first)).toEqual([])
  })
})

const copy = (from: ServerProcess, to: ServerProcess): void => {
  const directory = join(to.dataDirectory, 'version-2')
  mkdirSync(directory)
  for (const name of readdirSync(join(from.dataDirectory, 'version-2')))
    writeFileSync(join(directory, name), readFileSync(join(from.dataDirectory, 'version-2', name)))
}

describe('new servers', () => {
  it('elect a leader without warnings and delete their "initialize" files', async () => {
    const ensemble = await makeEnsemble({ settings: { 'db.autocreate': 'false' } })
    await ensemble.start()
    expect(ensemble.servers.flatMap(warnings)).toEqual([])
    expect(ensemble.servers.filter((server) => existsSync(join(server.dataDirectory, 'initialize')))).toEqual([])
  })

  it('start serving with only a majority once the operator adds the "initialize" files', async () => {
    const ensemble = await makeEnsemble({ isInitialized: false })
    for (const server of ensemble.servers.slice(1)) {
      server.start()
      await server.waitForLog(eventLine('disk.empty'))
      await server.kill()
      initialize(server)
      server.start()
    }
    await ensemble.waitUntilServing()
    expect(ensemble.running()).toHaveLength(2)
  })
})

describe('a configuration that no longer lists the other servers', () => {
  it.each([['standaloneEnabled=false'], ['standaloneEnabled=true']])(
    'prevents startup with %s, unless the operator overrides the check',
    async (line) => {
      const ensemble = await stoppedEnsembleWithData()
      const server = ensemble.server(1)
      const file = join(server.directory, 'zoo.cfg')
      const fullConfig = readFileSync(file, 'utf8')
      const standaloneConfig = `${fullConfig.replace(/^server\.[23]=.*\n/gm, '')}\n${line}\n`
      writeFileSync(file, standaloneConfig)
      server.start()
      const refused = await server.waitForLog(eventLine('membership.refused'))
      expect(refused).toMatch(lineWith(2, 3))
      expect(refused).toContain('startAloneThoughOthersMayHaveNewerWrites=yes')
      expect(await server.waitForExit()).toBe(1)

      writeFileSync(file, `${standaloneConfig}startAloneThoughOthersMayHaveNewerWrites=yes\n`)
      server.start()
      await server.waitUntilServing()
      expect(await server.stop()).toBe(0)
      // The server has recorded its new membership and no longer needs the override.
      writeFileSync(file, standaloneConfig)
      server.start()
      await server.waitUntilServing()
    },
  )
})

describe('a server with data from standalone mode', () => {
  it('never overwrites the history of an ensemble, even if the standalone epoch is higher', async () => {
    const ensemble = await makeEnsemble()
    const [first, second, third] = [ensemble.server(1), ensemble.server(2), ensemble.server(3)]
    const file = join(first.directory, 'zoo.cfg')
    const fullConfig = readFileSync(file, 'utf8')
    writeFileSync(file, fullConfig.replace(/^server\..*\n/gm, ''))
    // Each standalone start increments the epoch.
    for (const name of ['/a', '/b', '/c']) {
      first.start()
      await first.waitUntilServing()
      const client = await connect(first.address)
      await client.create(name, 'alone')
      await client.close()
      expect(await first.stop()).toBe(0)
    }
    for (const server of [second, third]) server.start()
    await Promise.all([second, third].map((server) => server.waitUntilServing()))
    const client = await connect(second.address)
    await client.create('/x', 'kept')
    await client.close()
    await Promise.all([second, third].map((server) => server.stop()))

    writeFileSync(file, fullConfig)
    for (const server of [first, second, third]) server.start()
    expect(await first.waitForLog(eventLine('server.fails'))).toMatch(lineWith(first.dataDirectory, 'version-2'))
    expect(await first.waitForExit()).toBe(1)
    await Promise.all([second, third].map((server) => server.waitUntilServing()))
    const reader = await connect(third.address)
    expect(await reader.text('/x')).toBe('kept')
    await reader.close()

    // To keep the standalone history instead, the operator empties the other two servers.
    await Promise.all([second, third].map((server) => server.stop()))
    for (const server of [second, third]) empty(server)
    await ensemble.start()
    const finalReader = await connect(third.address)
    expect(await finalReader.text('/c')).toBe('alone')
    await finalReader.close()
  })
})

describe('the files that a server creates', () => {
  it('are accessible only to their owner, regardless of the umask', async () => {
    const before = process.umask(0)
    try {
      const ensemble = await makeEnsemble({ kinds: ['zab', 'zab', 'zab'], settings: { snapCount: 100 } })
      const existing = new Set(ensemble.servers.flatMap((server) => everythingIn(server.dataDirectory)))
      await ensemble.start()
      const client = await connect(ensemble.connectString)
      for (let index = 0; index < 400; index += 1) await client.create(`/node-${index}`, 'x')
      await client.close()
      await ensemble.waitForSync()
      await ensemble.stopAll()
      const created = ensemble.servers
        .flatMap((server) => everythingIn(server.dataDirectory))
        .filter((name) => !existing.has(name))
      for (const kind of ['snapshot.', 'log.', 'acceptedEpoch', 'currentEpoch', 'lastEnsemble', 'zab.lock.'])
        expect(created.some((name) => name.includes(`/${kind}`))).toBe(true)
      expect(created.filter((name) => (statSync(name).mode & 0o077) !== 0)).toEqual([])
    } finally {
      process.umask(before)
    }
  })
})

const everythingIn = (directory: string): readonly string[] =>
  readdirSync(directory, { recursive: true }).map((name) => join(directory, String(name)))

describe('the data directory lock', () => {
  it('stops the server with a logged error when the lock is lost', async () => {
    const ensemble = await makeEnsemble()
    await ensemble.start()
    const server = ensemble.server(1)
    writeFileSync(join(server.dataDirectory, 'zab.lock.2'), '')
    expect(await server.waitForLog(eventLine('storage.failed'))).toContain('zab.lock.2')
    expect(await server.waitForExit()).toBe(14)
    server.start()
    await server.waitUntilServing()
    expect(readdirSync(server.dataDirectory).filter((name) => name.startsWith('zab.lock'))).toEqual(['zab.lock.3'])
  })

  it('prevents a second server from starting, even in another namespace', async () => {
    const ensemble = await makeEnsemble()
    await ensemble.start()
    const server = ensemble.server(1)
    const unshareArgs = [
      '--map-root-user',
      '--pid',
      '--fork',
      '--net',
      '--mount-proc',
      process.execPath,
      MAIN,
      'server',
    ]
    const second = spawnSync('unshare', [...unshareArgs, join(server.directory, 'zoo.cfg')], { encoding: 'utf8' })
    expect(second.stderr).toContain(
      showStorageError({ kind: 'Locked', path: join(server.dataDirectory, 'zab.lock.1') }),
    )
    expect(second.status).toBe(14)
    await server.waitUntilServing()
  })
})

const MAIN = join(ROOT, 'dist/bundle/main.js')
