/**
 * Damages the files of real servers, and checks that no acknowledged write is lost and no wrong data is served
 * (RECV-15, ELEC-10). Every test starts from the same files: servers 1 and 3 have writes that server 2 lacks.
 */
import * as fs from 'node:fs'
import { basename, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { connect } from '../support/client.js'
import { type Ensemble, makeEnsemble, sharedDirectory } from '../support/ensemble.js'
import { logsOf, newestLog, recordsOf, writeLog } from '../support/log-files.js'
import { eventLine } from '../support/messages.js'
import type { ServerProcess } from '../support/server-process.js'
import { untilTrue } from '../support/wait.js'
import { sampled } from '../support/campaign.js'

const saved = sharedDirectory()
const VALUE = 'v'.repeat(300)
const PAGE = 4096
const namesOf = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, n) => `${prefix}${n}`)
const [FIRST, SECOND, THIRD, LAST] = [namesOf('a', 90), namesOf('b', 20), namesOf('c', 40), namesOf('d', 40)]
const ACKNOWLEDGED = [...FIRST, ...SECOND, ...THIRD, ...LAST, 'zookeeper'].toSorted()

const fileOf = (server: ServerProcess, name = ''): string => join(server.dataDirectory, 'version-2', name)

const write = async (server: ServerProcess, names: readonly string[]): Promise<void> => {
  const client = await connect(server.address)
  for (const name of names) await client.create(`/${name}`, VALUE)
  await client.close()
}

/** Runs five epochs. The first has several snapshots and logs. The third only opens and closes a session. */
const recordHistory = async (): Promise<void> => {
  const ensemble = await makeEnsemble({ settings: { snapCount: 40 } })
  const [first, second] = [ensemble.server(1), ensemble.server(2)]
  for (const names of [FIRST, SECOND, [], THIRD]) {
    await ensemble.start()
    await write(first, names)
    await ensemble.waitForSync()
    await ensemble.stopAll()
    for (const { directory } of ensemble.servers) {
      const file = join(directory, 'zoo.cfg')
      fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace('snapCount=40\n', ''))
    }
  }
  fs.copyFileSync(fileOf(first, 'committedZxid'), join(saved, 'stale'))
  await ensemble.start()
  await second.stop()
  await ensemble.waitUntilServing()
  await write(first, LAST)
  await ensemble.waitForSync()
  await ensemble.stopAll()
  for (const server of ensemble.servers) fs.cpSync(fileOf(server), join(saved, `${server.id}`), { recursive: true })
}

let recorded: Promise<void> | undefined

const resetFiles = (server: ServerProcess): void => {
  fs.rmSync(fileOf(server), { recursive: true, force: true })
  fs.cpSync(join(saved, `${server.id}`), fileOf(server), { recursive: true })
}

const stoppedEnsemble = async (): Promise<Ensemble> => {
  await (recorded ??= recordHistory())
  const ensemble = await makeEnsemble({ isInitialized: false })
  ensemble.servers.forEach(resetFiles)
  return ensemble
}

const childrenOn = async (server: ServerProcess): Promise<readonly string[]> => {
  const client = await connect(server.address)
  const names = await client.children('/')
  await client.close()
  return names.toSorted()
}

const expectEveryWrite = async (servers: readonly ServerProcess[]): Promise<void> => {
  for (const server of servers) {
    await server.waitUntilServing()
    expect(await childrenOn(server), `server ${server.id}`).toEqual(ACKNOWLEDGED)
    expect(server.recentLog()).not.toMatch(eventLine('data.differs'))
  }
}

// --- Kinds of damage

type Damage = (server: ServerProcess) => void

const edit = (file: string, change: (bytes: Buffer) => unknown): void => {
  const bytes = fs.readFileSync(file)
  change(bytes)
  fs.writeFileSync(file, bytes)
}
const flip = (file: string, at: number, bit = 1): void =>
  edit(file, (bytes) => bytes.writeUInt8(bytes.readUInt8(at) ^ bit, at))
const sizeOf = (file: string): number => fs.statSync(file).size
const zeroPage = (file: string, at: number, length = PAGE): void =>
  edit(file, (bytes) => bytes.fill(0, at - (at % PAGE), Math.min(bytes.length, at - (at % PAGE) + length)))
const olderLog = (server: ServerProcess, age: number): string => logsOf(server).at(-1 - age) ?? ''
const snapshotsOf = (server: ServerProcess): readonly string[] =>
  fs
    .readdirSync(fileOf(server))
    .filter((name) => name.startsWith('snapshot.'))
    .toSorted()
    .map((name) => fileOf(server, name))

const inNewestLog =
  (change: (file: string, size: number) => void): Damage =>
  (server) =>
    change(newestLog(server), sizeOf(newestLog(server)))
const replace =
  (name: string, text: string): Damage =>
  (server) =>
    fs.writeFileSync(fileOf(server, name), text)
const remove =
  (...names: readonly string[]): Damage =>
  (server) =>
    names.forEach((name) => fs.rmSync(fileOf(server, name)))
const both =
  (one: Damage, other: Damage): Damage =>
  (server) =>
    [one, other].forEach((damage) => damage(server))

const staleCommit: Damage = (server) => fs.copyFileSync(join(saved, 'stale'), fileOf(server, 'committedZxid'))
const midLogBit = inNewestLog((file, size) => flip(file, Math.floor(size / 2)))
const midLogPage = inNewestLog((file) => zeroPage(file, PAGE))
const lowerEpoch: Damage = (server) =>
  replace('currentEpoch', `${Number(fs.readFileSync(fileOf(server, 'currentEpoch'))) - 1}`)(server)
const deleteOlderLog: Damage = (server) => fs.rmSync(olderLog(server, 1))
const wipe: Damage = (server) => fs.rmSync(fileOf(server), { recursive: true })

/** Removes what only this implementation writes, so the directory looks like one of Apache ZooKeeper. */
const asApache = both(remove('epochs', 'committedZxid', 'lastEnsemble'), (server) => {
  for (const file of logsOf(server)) edit(file, (bytes) => bytes.fill(0, 8, 16))
})

/** Changes one value, and gives its record a matching checksum. */
const alterValue = inNewestLog((file) => {
  const payloads = recordsOf(file).map(({ payload }) => Buffer.from(payload))
  const victim = payloads.find((payload) => payload.includes(VALUE))
  victim?.write('w', victim.indexOf(VALUE))
  writeLog(file, payloads)
})

const DAMAGES: Readonly<Record<string, Damage>> = {
  'a bit in the last record': inNewestLog((file, size) => flip(file, size - 10)),
  'a zeroed last block': inNewestLog((file, size) => zeroPage(file, size - 500, 2 * PAGE)),
  'a shortened log': inNewestLog((file, size) => fs.truncateSync(file, size - 5000)),
  'a bit in the middle of the log': midLogBit,
  'a zeroed block in the middle of the log, before committedZxid knew of it': both(midLogPage, staleCommit),
  'a bit in the log header': inNewestLog((file) => flip(file, 1)),
  'a deleted newest log': inNewestLog((file) => fs.rmSync(file)),
  'a zeroed end of an older log': (server) =>
    zeroPage(olderLog(server, 1), sizeOf(olderLog(server, 1)) - 500, 2 * PAGE),
  'a deleted older log': deleteOlderLog,
  "a deleted older log in Apache ZooKeeper's format": both(asApache, deleteOlderLog),
  'a deleted log that holds only a session': (server) => fs.rmSync(olderLog(server, 2)),
  'a wrong value with a valid checksum': alterValue,
  'a bit in the newest snapshot': (server) => flip(snapshotsOf(server).at(-1) ?? '', 1000),
  'a bit in the name of the newest snapshot': (server) => {
    const file = snapshotsOf(server).at(-1) ?? ''
    fs.renameSync(file, file.replace('snapshot.1', 'snapshot.9'))
  },
  'no logs and no committedZxid': both(remove('committedZxid'), (server) =>
    logsOf(server).forEach((file) => fs.rmSync(file)),
  ),
  'no snapshot': (server) => snapshotsOf(server).forEach((file) => fs.rmSync(file)),
  'a lower currentEpoch': lowerEpoch,
  "a lower currentEpoch in Apache ZooKeeper's format": both(asApache, lowerEpoch),
  'an empty currentEpoch': replace('currentEpoch', ''),
  'a lower acceptedEpoch': replace('acceptedEpoch', '1'),
  'two huge epochs': both(replace('acceptedEpoch', '2000000000'), replace('currentEpoch', '2000000000')),
  'a bit in lastEnsemble': (server) => flip(fileOf(server, 'lastEnsemble'), 30),
  'a wiped directory': wipe,
}

/** The damage that the server repairs from its own files. It then needs no third server. */
const REPAIRED_ALONE = [
  'a bit in the newest snapshot',
  'a lower currentEpoch',
  'an empty currentEpoch',
  'a lower acceptedEpoch',
]

describe('one damaged server', () => {
  it.each(sampled(2, Object.entries(DAMAGES)))(
    'loses no write and returns without an operator after %s',
    async (name, damage) => {
      const ensemble = await stoppedEnsemble()
      const [damaged, lagging] = [ensemble.server(1), ensemble.server(2)]

      // It holds the only live copy, until server 3 returns.
      damage(damaged)
      for (const server of [damaged, lagging]) server.start()
      if (REPAIRED_ALONE.includes(name)) await expectEveryWrite([damaged, lagging])
      else {
        await damaged.waitForLog(eventLine('quorum.awaited', 3, join(damaged.dataDirectory, 'initialize')))
        expect([await damaged.mode(), await lagging.mode()]).toEqual([undefined, undefined])
      }
      await ensemble.start()
      await expectEveryWrite(ensemble.servers)

      // Its peers are healthy.
      await damaged.kill()
      resetFiles(damaged)
      damage(damaged)
      damaged.start()
      await expectEveryWrite([damaged])
      expect(fs.existsSync(fileOf(damaged, 'incomplete'))).toBe(false)
    },
  )

  it('keeps the damaged file aside, and restarts without a finding after the repair', async () => {
    const ensemble = await stoppedEnsemble()
    const damaged = ensemble.server(1)
    midLogBit(damaged)
    const log = newestLog(damaged)
    const bytes = fs.readFileSync(log)
    await ensemble.start()
    expect(damaged.recentLog()).toMatch(eventLine('storage.damaged', log))
    expect(fs.readFileSync(fileOf(damaged, `damaged-1.${basename(log)}`)).equals(bytes)).toBe(true)
    await damaged.kill()
    await ensemble.start()
    expect(damaged.recentLog()).not.toMatch(eventLine('storage.damaged'))
  })

  it('catches up after a rollback if its peers are healthy, although it cannot detect one', async () => {
    const ensemble = await stoppedEnsemble()
    await ensemble.start()
    await ensemble.server(2).kill()
    resetFiles(ensemble.server(2))
    await ensemble.start()
    await expectEveryWrite(ensemble.servers)
  })
})

describe('two damaged servers beside one that lags', () => {
  const startWith = async (damage: Damage): Promise<Ensemble> => {
    const ensemble = await stoppedEnsemble()
    for (const id of [1, 3]) damage(ensemble.server(id))
    for (const server of ensemble.servers) server.start()
    return ensemble
  }

  it.each([
    ['a zeroed block before committedZxid', midLogPage],
    ['a bit after committedZxid', both(midLogBit, staleCommit)],
    ['wiped directories', wipe],
  ])('wait after %s, until the operator accepts the loss on the named server', async (_, damage) => {
    const ensemble = await startWith(damage)
    const lines = await Promise.all(
      [1, 3].map((id) => ensemble.server(id).waitForLog(eventLine('quorum.awaited', 1, 3))),
    )
    const named = ensemble.servers.filter(({ dataDirectory }) =>
      lines.join().includes(join(dataDirectory, 'initialize')),
    )
    expect(named).toHaveLength(1)
    const first = named[0] ?? expect.fail('no server is named')
    expect(await Promise.all(ensemble.servers.map((server) => server.mode()))).toEqual([
      undefined,
      undefined,
      undefined,
    ])

    await first.stop()
    fs.writeFileSync(join(first.dataDirectory, 'initialize'), '')
    await ensemble.start()
    const kept = await childrenOn(first)
    expect(kept).toEqual(expect.arrayContaining([...FIRST, ...SECOND, ...THIRD]))
    for (const server of ensemble.servers) expect(await childrenOn(server)).toEqual(kept)
  })

  it('serve every write once the operator restores the missing files', async () => {
    const ensemble = await startWith(inNewestLog((file) => fs.renameSync(file, `${file}.away`)))
    const third = ensemble.server(3)
    await untilTrue('the loss is recorded', () => fs.existsSync(fileOf(third, 'incomplete')))
    await third.kill()
    for (const name of fs.readdirSync(fileOf(third)))
      fs.renameSync(fileOf(third, name), fileOf(third, name.replace('.away', '')))
    third.start()
    await expectEveryWrite(ensemble.servers)
  })

  it('elect the longest history after a power failure that tore their last batch', async () => {
    // The batch follows every acknowledged write. Its first page is lost, and its later pages are on the disk.
    const ensemble = await stoppedEnsemble()
    const [first, third] = [ensemble.server(1), ensemble.server(3)]
    for (const server of [first, third]) server.start()
    await ensemble.waitUntilServing()
    await write(first, namesOf('unacknowledged', 30))
    await ensemble.killAll()
    for (const server of [first, third]) {
      fs.copyFileSync(join(saved, `${server.id}`, 'committedZxid'), fileOf(server, 'committedZxid'))
      zeroPage(newestLog(server), 0)
    }
    await ensemble.start()
    await expectEveryWrite(ensemble.servers)
  })
})

it('a damaged standalone server refuses to start, until the operator accepts the loss', async () => {
  const ensemble = await makeEnsemble({ kinds: ['zab'] })
  const server = ensemble.server(1)
  await ensemble.start()
  await write(server, LAST)
  await server.stop()
  midLogBit(server)
  server.start()
  expect(await server.waitForExit()).toBe(14)
  const initialize = join(server.dataDirectory, 'initialize')
  expect(server.recentLog()).toMatch(eventLine('storage.refused', newestLog(server), initialize))
  fs.writeFileSync(initialize, '')
  for (let start = 0; start < 2; start += 1) {
    await ensemble.start()
    expect(await childrenOn(server)).toEqual(expect.arrayContaining(LAST.slice(0, 15)))
    await server.kill()
  }
})
