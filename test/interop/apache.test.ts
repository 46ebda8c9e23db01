/**
 * Tests mixed ensembles with Apache ZooKeeper in each role, including failover. Also moves data directories between
 * the two implementations.
 */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { Client } from '../support/client.js'
import { connect } from '../support/client.js'
import { expectNoMismatch } from '../support/digests.js'
import { leaveDivergentTail, SLOW } from '../support/divergent.js'
import type { Ensemble } from '../support/ensemble.js'
import { makeEnsemble } from '../support/ensemble.js'
import { runKazoo } from '../support/kazoo.js'
import { logsContain, newestLog, recordsOf, writeLog } from '../support/log-files.js'
import { mentioning } from '../support/messages.js'
import { ServerProcess } from '../support/server-process.js'
import { expectEqualTrees, treeOf } from '../support/trees.js'
import { untilTrue } from '../support/wait.js'
import { startWriting } from '../support/writer.js'
import { inFullRun } from '../support/campaign.js'

/**
 * Lets servers 1 and 2 give the history its id, and stops the ensemble. A later leader then logs nothing of its own, which
 * would make it send SNAP instead of TRUNC (SYNC-4).
 */
const drawIdOfHistory = async (ensemble: Ensemble): Promise<void> => {
  for (const id of [1, 2]) ensemble.server(id).start()
  await ensemble.waitUntilServing()
  await (await connect(ensemble.server(1).address)).create('/first')
  await ensemble.start()
  await ensemble.waitForSync()
  await Promise.all(ensemble.servers.map((server) => server.stop()))
}

describe('a mixed ensemble of zab and Apache ZooKeeper servers', () => {
  it('lets a wiped voter pass the fence with the ACKs of an Apache ZooKeeper follower', async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab', 'apache', 'zab'] })
    await ensemble.startLedByThird()
    const wiped = ensemble.server(1)
    await wiped.kill()
    rmSync(join(wiped.dataDirectory, 'version-2'), { recursive: true })
    wiped.start()
    await wiped.waitUntilServing()
    await exercise(ensemble, 'after-the-fence')
    await expectNoMismatch(ensemble)
  })

  it('fails over from an Apache ZooKeeper leader to a zab leader', async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab', 'zab', 'apache'] })
    await ensemble.startLedByThird()
    await exercise(ensemble, 'led-by-apache')
    expect(await runKazoo(ensemble.connectString)).toBe('done\n')

    await expectFailover(ensemble, 3)
    expect((await ensemble.leader()).kind).toBe('zab')
    await exercise(ensemble, 'led-by-ours')
    await expectNoMismatch(ensemble)
  })

  it('survives the crash of a zab leader with an Apache ZooKeeper follower', async () => {
    const ensemble = await makeEnsemble({ kinds: ['apache', 'zab', 'zab'] })
    await ensemble.startLedByThird()
    await exercise(ensemble, 'led-by-ours')

    await expectFailover(ensemble, 3)
    await exercise(ensemble, 'after-failover')
    expect(await runKazoo(ensemble.server(1).address)).toBe('done\n')
    await expectNoMismatch(ensemble)
  })

  it('synchronizes an Apache ZooKeeper follower by DIFF and by SNAP', async () => {
    const ensemble = await makeEnsemble({ kinds: ['apache', 'zab', 'zab'], settings: { commitLogCount: 50 } })
    await ensemble.startLedByThird()
    const [apache, , leader] = ensemble.servers
    if (apache === undefined || leader === undefined) throw new Error('no such server')
    const client = await connect(leader.address)
    for (const [mode, count] of [
      ['DIFF', 5],
      ['SNAP', 200],
    ] as const) {
      await apache.kill()
      await Promise.all(Array.from({ length: count }, (_, index) => client.create(`/${mode}-${index}`, 'x')))
      apache.start()
      await apache.waitUntilServing()
      await leader.waitForLog(mentioning('[learner.synchronized]', 1, mode))
      await expectEqualTrees(ensemble)
    }
    await expectNoMismatch(ensemble)
  })

  it.each([
    ...inFullRun({ leader: 'zab', tail: 'Apache ZooKeeper', kinds: ['zab', 'zab', 'apache'], by: 2 }),
    { leader: 'Apache ZooKeeper', tail: 'zab', kinds: ['zab', 'apache', 'zab'], by: 2 },
  ] as const)('truncates an uncommitted tail (leader: $leader, follower: $tail)', async ({ leader, kinds, by }) => {
    const ensemble = await makeEnsemble({ kinds, settings: SLOW })
    if (leader === 'zab') await drawIdOfHistory(ensemble)
    await ensemble.startLedByThird()
    await (await connect(ensemble.connectString)).create('/kept')
    const former = ensemble.server(3)
    await leaveDivergentTail(ensemble, former, '/never-acknowledged')
    ensemble.server(1).start()
    ensemble.server(2).start()
    await ensemble.waitUntilServing()
    expect((await ensemble.leader()).id).toBe(by)
    former.start()
    await former.waitUntilServing()
    // Apache ZooKeeper does not log the sync mode, so infer it from the transaction log. Only TRUNC keeps the prefix
    // and removes the tail.
    if (leader === 'zab') await ensemble.server(by).waitForLog(mentioning('[learner.synchronized]', 3, 'TRUNC'))
    else expect(logsContain(former, '/kept')).toBe(true)
    expect(logsContain(former, '/never-acknowledged')).toBe(false)
    const tree = await expectEqualTrees(ensemble)
    expect([tree.has('/kept'), tree.has('/never-acknowledged')]).toEqual([true, false])
    await expectNoMismatch(ensemble)
  })

  it.each([
    ...inFullRun({ observer: 'Apache ZooKeeper', kinds: ['zab', 'zab', 'apache'] }),
    { observer: 'zab', kinds: ['apache', 'apache', 'zab'] },
  ] as const)('replicates to an observer ($observer)', async ({ kinds }) => {
    const ensemble = await makeEnsemble({ kinds, observers: 1 })
    await ensemble.start()
    await ensemble.server(3).waitForMode('observer')
    await exercise(ensemble, 'observed')
    await ensemble.server(3).kill()
    await (await connect(ensemble.server(1).address)).create('/meanwhile')
    ensemble.server(3).start()
    await ensemble.waitUntilServing()
    await exercise(ensemble, 'again')
    await expectNoMismatch(ensemble)
  })
})

it('imports its directories again after Apache ZooKeeper has continued them', async () => {
  let ensemble = await makeEnsemble()
  let before: ReadonlyMap<string, string> = new Map()
  for (const [index, kind] of (['zab', 'apache', 'zab'] as const).entries()) {
    await ensemble.stopAll()
    for (const { id } of ensemble.servers) ensemble = swap(ensemble, id, kind)
    await ensemble.start()
    if (index > 0) expect(await expectEqualTrees(ensemble)).toEqual(before)
    const client = await connect(ensemble.connectString)
    await write(client, `/round-${index}`)
    await client.close()
    before = await expectEqualTrees(ensemble)
  }
  for (const server of ensemble.servers) expect(server.recentLog()).toMatch(/(?<!not-)imported: /)
  for (const index of [0, 1, 2]) expect([...before.keys()]).toContain(`/round-${index}/changed`)
  await expectNoMismatch(ensemble)
})

describe('digests', () => {
  it('reveal a corrupted tree in both implementations', { tags: 'full' }, async () => {
    const ensemble = await makeEnsemble({ kinds: ['apache', 'zab', 'apache'] })
    await ensemble.startLedByThird()
    const client = await connect(ensemble.connectString)
    await client.create('/planted', 'right')
    await client.close()
    await ensemble.waitForSync()
    await expectNoMismatch(ensemble)
    await ensemble.stopAll()
    const plant =
      (data: string) =>
      (payload: Uint8Array): Uint8Array =>
        Buffer.from(Buffer.from(payload).toString('latin1').replace('right', data), 'latin1')
    // The mismatch must be reported even if the Apache ZooKeeper log also contains duplicate records.
    rewriteLog(ensemble.server(1), (payloads) => [...payloads, ...payloads].map(plant('wrong')))
    // Server 2 would find a corrupted log during recovery, so its leader gets one instead.
    rewriteLog(ensemble.server(3), (payloads) => payloads.map(plant('other')))
    await ensemble.startLedByThird()
    await expect(expectNoMismatch(ensemble)).rejects.toThrow(/server 1 \(apache\)\D+1:\d[^]*server 2 \(zab\)\D+2:1/)
  })

  it.each([...inFullRun('apache'), 'zab'] as const)(
    '%s recovers the correct tree from an Apache ZooKeeper log with duplicate records',
    async (kind) => {
      const ensemble = await makeEnsemble({ kinds: ['apache'] })
      await ensemble.start()
      const client = await connect(ensemble.connectString)
      await write(client, '/twice')
      await client.close()
      const tree = await treeOf(ensemble.server(1))
      await ensemble.stopAll()
      rewriteLog(ensemble.server(1), (payloads) => [...payloads, ...payloads])
      const reader = swap(ensemble, 1, kind)
      await reader.start()
      expect(await treeOf(reader.server(1))).toEqual(tree)
      // Apache ZooKeeper counts duplicate records as digest mismatches.
      expect((await reader.server(1).metric('zk_digest_mismatches_count')) === '0').toBe(kind === 'zab')
      await expectNoMismatch(reader)
    },
  )
})

describe('the directory of a standalone server', () => {
  it.each([
    ...inFullRun({ first: 'apache', second: 'zab', compression: '' }),
    { first: 'zab', second: 'apache', compression: '' },
    ...inFullRun({ first: 'apache', second: 'zab', compression: 'gz' }),
    { first: 'apache', second: 'zab', compression: 'snappy' },
  ] as const)('can be moved from $first to $second and back $compression', async ({ first, second, compression }) => {
    const settings = { snapCount: 40, 'snapshot.compression.method': compression }
    let ensemble = await makeEnsemble({ kinds: [first], settings })
    let before: ReadonlyMap<string, string> = new Map()
    for (const [index, kind] of [first, second, first].entries()) {
      ensemble = swap(ensemble, 1, kind)
      const server = ensemble.server(1)
      await ensemble.start()
      expect(
        [...(await treeOf(server))].filter(([path, node]) => before.get(path) !== node && before.size > 0),
      ).toEqual([])
      const client = await connect(server.address)
      await write(client, `/round-${index}`)
      await client.close()
      before = await treeOf(server)
      await server.stop()
      // Every run writes snapshots only in the selected format, so the next run must read that format.
      const snapshots = readdirSync(join(server.dataDirectory, 'version-2')).filter((name) => /^snapshot/.test(name))
      expect(snapshots.length).toBeGreaterThan(index + 1)
      expect(snapshots.filter((name) => !name.endsWith(compression))).toEqual([])
    }
    expect(before.has('/round-0/changed')).toBe(true)
  })
})

/** Writes through every server and asserts that all trees are equal. */
const exercise = async (ensemble: Ensemble, name: string): Promise<void> => {
  const client = await connect(ensemble.connectString)
  await client.create(`/${name}`)
  await client.settle()
  await Promise.all(
    ensemble.servers.map(async (server) => {
      const own = await connect(server.address)
      await own.settle()
      await write(own, `/${name}/${server.id}`)
    }),
  )
  const tree = await expectEqualTrees(ensemble)
  for (const { id } of ensemble.servers) expect(tree.has(`/${name}/${id}/changed`)).toBe(true)
}

/** Creates nodes of several types, then updates one and deletes one. */
const write = async (client: Client, parent: string): Promise<void> => {
  await client.create(parent, 'parent')
  await Promise.all(Array.from({ length: 30 }, (_, index) => client.create(`${parent}/${index}`, `data ${index}`)))
  await client.create(`${parent}/sequence-`, 'x', 'PERSISTENT_SEQUENTIAL')
  await client.create(`${parent}/session-`, undefined, 'EPHEMERAL_SEQUENTIAL')
  await client.create(`${parent}/changed`, '')
  for (const data of ['one', 'two', 'größer']) await client.setData(`${parent}/changed`, data)
  await client.remove(`${parent}/7`)
}

/** Kills and restarts the leader under load, and asserts that no acknowledged write is lost. */
const expectFailover = async (ensemble: Ensemble, id: number): Promise<void> => {
  const client = await connect(ensemble.connectString)
  const parent = `/survive-${id}`
  await client.create(parent)
  const writer = startWriting(client, parent, 10)
  await untilTrue('the client has started writing', () => writer.acknowledged().length > 100)
  await ensemble.server(id).kill()
  const before = writer.acknowledged().length
  await untilTrue('the client writes again', () => writer.acknowledged().length > before + 100)
  ensemble.server(id).start()
  await ensemble.server(id).waitUntilServing()
  await writer.stop()
  const tree = await expectEqualTrees(ensemble)
  expect(writer.acknowledged().filter((path) => !tree.has(path))).toEqual([])
}

/** Switches a stopped server to another implementation, keeping its directory and ports. */
const swap = (ensemble: Ensemble, id: number, kind: ServerProcess['kind']): Ensemble => {
  const { clientPort, directory } = ensemble.server(id)
  return ensemble.with(new ServerProcess(id, kind, directory, clientPort))
}

/** Rewrites the newest log file of a stopped server. */
const rewriteLog = (
  server: ServerProcess,
  change: (payloads: readonly Uint8Array[]) => readonly Uint8Array[],
): void => {
  const file = newestLog(server)
  writeLog(file, change(recordsOf(file).map(({ payload }) => payload)))
}
