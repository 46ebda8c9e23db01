/**
 * Gives one server valid files with the wrong content, and checks that this content never spreads (RECV-16, SM-5).
 *
 * @module-tag gate
 */
import { beforeAll, describe, expect, it } from 'vitest'
import { HOME, ZOO_CFG } from '../../../simulation/host/installation.js'
import { decodeSuperblock, type Identity } from '../../../src/shell/storage/superblock.js'
import { changeSuperblock } from '../../shell/storage/support/harness.js'
import { alarmsIn, type DataFiles, namesOf, type Scenario, type Script, simulate } from './scenario.js'
import { rewriteOutput } from './tampering.js'

/** A server that does not serve after this time is blocked, because an election takes far less. */
const BLOCKED_MS = 10_000

/** Runs a new ensemble for some epochs, writes /x, and returns the files of its servers. */
const record = async (value: string, epochs: number, others = 0, voters = 3): Promise<readonly DataFiles[]> => {
  const files: DataFiles[] = []
  await simulate({ voters, settings: 'snapCount=10' }, async (zab) => {
    const ids = zab.ensemble.membership.voters
    for (let epoch = 1; epoch <= epochs; epoch += 1) {
      await zab.serve(...ids)
      if (epoch === epochs) await zab.write(1, ['x', ...namesOf('other', others)], value)
      await zab.loop.sleep(100)
      await zab.stop(...ids)
    }
    files.push(...ids.map((id) => zab.dataOf(id)))
  })
  return files
}

const OWN = { kind: 'Named', id: 'own', isSettled: true } as const
const recorded = new Map<'own' | 'twin' | 'later' | 'longer', readonly DataFiles[]>()

/** The twin has the same zxids as the ensemble under test. */
beforeAll(async () => {
  recorded.set('own', await record('right', 1))
  recorded.set('twin', await record('wrong', 1))
  recorded.set('longer', await record('wrong', 1, 30))
  recorded.set('later', await record('wrong', 3))
})

const withIdentity = (identity: Identity) => (files: DataFiles) =>
  files.set('superblock', changeSuperblock(files.get('superblock') ?? expect.fail(), { identity }))

const install = (zab: Scenario, id: number, source: 'own' | 'twin' | 'later', identity: Identity) =>
  zab.setData(id, recorded.get(source)?.[id - 1] ?? expect.fail(), withIdentity(identity))

const moveToOtherHosts = (zab: Scenario, id: number): void => {
  const { disk } = zab.server(id).machine
  disk.put(ZOO_CFG, Buffer.from(String(Buffer.from(disk.read(ZOO_CFG))).replaceAll('.example', '.other')))
}

const installOwn = (zab: Scenario, identity: Identity = OWN) =>
  Promise.all([1, 2, 3].map((id) => install(zab, id, 'own', identity)))

const identitiesOf = (zab: Scenario, ...ids: readonly number[]) =>
  ids.map((id) => decodeSuperblock(zab.dataOf(id).get('superblock') ?? new Uint8Array(0))?.identity)

const keepsAside = (zab: Scenario, id: number, value: string): boolean =>
  [...zab.dataOf(id)].some(([name, bytes]) => name.startsWith('damaged-') && bytes.includes(value))

describe('the id of an ensemble (RECV-16)', () => {
  it.each(['empty', 'restored'])('is chosen once by %s servers, and reaches observers and wiped servers', (start) =>
    simulate({ observers: 1 }, async (zab) => {
      if (start === 'restored') await installOwn(zab, { kind: 'Imported' })
      await zab.serve(1, 2, 3, 4)
      await zab.loop.sleep(500)
      const [first] = identitiesOf(zab, 1)
      await zab.stop(1, 2, 3, 4)
      await zab.wipe(2)
      await zab.serve(1, 2, 3, 4)
      await zab.loop.sleep(500)
      expect(first).toMatchObject({ kind: 'Named', isSettled: true })
      expect(identitiesOf(zab, 1, 2, 3, 4)).toEqual([first, first, first, first])
    }),
  )

  it('keeps a server with another id out, leaves its data alone, and admits it once it is wiped', () =>
    simulate({}, async (zab) => {
      await installOwn(zab)
      await install(zab, 3, 'later', { kind: 'Named', id: 'other', isSettled: true })
      const before = zab.dataOf(3)
      zab.start(3)
      expect(await zab.read(1, 2)).toEqual({ x: 'right' })
      for (const id of [1, 2, 3]) await zab.logs(id, 'ensemble.differs', 'own', 'other')
      expect([await zab.modesOf(3), zab.dataOf(3)]).toEqual([[undefined], before])
      await zab.stop(3)
      await zab.wipe(3)
      expect(await zab.read(1, 2, 3)).toEqual({ x: 'right' })
    }))

  it.each([1, 4])('is not needed by server %i if its stored configuration has only other addresses', (id) =>
    simulate({ settings: 'reconfigEnabled=true' }, async (zab) => {
      await zab.serve(1, 2, 3)
      await zab.stop(1, 2, 3)
      zab.configure(1, [2, 3, id].toSorted(), `serverId=${id}`)
      await zab.server(1).machine.disk.remove(`${HOME}/myid`)
      moveToOtherHosts(zab, 1)
      zab.start(1)
      await zab.logs(1, 'membership.refused', 'zab2.example:2888')
    }),
  )

  const besideOwnSuperblock = async (zab: Scenario): Promise<void> => {
    const own = zab.dataOf(3).get('superblock') ?? expect.fail()
    await install(zab, 3, 'later', OWN)
    await zab.setData(3, zab.dataOf(3).set('superblock', own))
  }

  it.each<[string, Script]>([
    ['imported data', (zab) => install(zab, 3, 'later', { kind: 'Imported' })],
    ['imported data of the same epoch', (zab) => install(zab, 3, 'twin', { kind: 'Imported' })],
    ['later data of an ensemble without an id', (zab) => install(zab, 3, 'later', { kind: 'Unnamed' })],
    ["later data beside the server's own superblock", besideOwnSuperblock],
  ])('keeps %s from winning an election, and from being served', (_, change) =>
    simulate({}, async (zab) => {
      await installOwn(zab)
      await change(zab)
      zab.start(1, 3)
      await zab.logs(1, 'ensemble.unconfirmed', 3)
      await zab.loop.sleep(BLOCKED_MS)
      expect(await zab.modesOf(1, 3)).toEqual([undefined, undefined])
      await zab.serve(1, 2)
      await zab.write(1, ['y'])
      await zab.loop.sleep(30_000)
      // Server 3 refuses a TRUNC below its last commit, but accepts a snapshot.
      const ids = zab.find(3, 'history.differs').length > 0 ? [1, 2] : [1, 2, 3]
      expect((await zab.modesOf(1, 2, 3)).filter(Boolean)).toHaveLength(ids.length)
      expect(await zab.read(...ids)).toEqual({ x: 'right', y: 'x' })
    }),
  )

  it("keeps data without an id out after its promise has raised the ensemble's epoch", () =>
    simulate({}, async (zab) => {
      await installOwn(zab)
      await install(zab, 3, 'later', { kind: 'Unnamed' })
      await zab.serve(1, 2)
      zab.start(3)
      await zab.loop.sleep(60_000)
      await zab.stop(1, 2)
      expect(await zab.read(1, 2)).toEqual({ x: 'right' })
    }))

  it.each([
    ['damaged', 3, /^log\./],
    ['wiped', 1, /^/],
  ])('keeps a %s server from relaying a vote for imported data', async (_, epochs, lost) => {
    const [, foreign = expect.fail()] = await record('wrong', epochs, 5, 5)
    const own = await record('right', 1, 0, 5)
    await simulate({ voters: 5 }, async (zab) => {
      for (const [index, files] of own.entries()) await zab.setData(index + 1, files)
      await zab.setData(1, new Map([...zab.dataOf(1)].filter(([name]) => !lost.test(name))))
      await zab.setData(2, foreign, withIdentity({ kind: 'Imported' }))
      zab.start(1, 2, 5)
      await zab.loop.sleep(1000)
      // Servers 3 and 4 learn of the candidate only from the others.
      zab.pause(2, 1500)
      zab.start(3, 4)
      await zab.loop.sleep(BLOCKED_MS)
      expect(await zab.read(3, 4, 5)).toEqual({ x: 'right' })
    })
  })

  /** Returns the snapshots and logs of a reconfigurable ensemble of five, whose configuration is newer than 1:0. */
  const recordLargerEnsemble = async (): Promise<DataFiles> => {
    let files: DataFiles = new Map()
    await simulate({ voters: 5, settings: 'snapCount=10' }, async (zab) => {
      const ids = zab.ensemble.membership.voters
      await zab.serve(...ids)
      await zab.stop(...ids)
      for (const id of ids) zab.configure(id, ids, 'reconfigEnabled=true')
      await zab.serve(...ids)
      await zab.write(1, namesOf('other', 25))
      await zab.stop(...ids)
      files = new Map([...zab.dataOf(3)].filter(([name]) => name !== 'superblock'))
    })
    return files
  }

  it("keeps the configuration in a foreign snapshot from replacing the other servers'", async () => {
    const foreign = await recordLargerEnsemble()
    await simulate({ settings: 'reconfigEnabled=true' }, async (zab) => {
      await installOwn(zab)
      await zab.setData(3, foreign)
      zab.start(3)
      expect(await zab.read(1, 2)).toEqual({ x: 'right' })
    })
  })

  it('is not needed if a foreign snapshot has only other addresses', async () => {
    const foreign = await recordLargerEnsemble()
    await simulate({ settings: 'reconfigEnabled=true' }, async (zab) => {
      await zab.setData(3, foreign)
      moveToOtherHosts(zab, 3)
      zab.start(3)
      await zab.logs(3, 'membership.refused', 'zab2.example:2888')
    })
  })

  it('is waived by `initialize`, so that a server without its superblock can complete a quorum', () =>
    simulate({}, async (zab) => {
      await installOwn(zab)
      await zab.setData(2, zab.dataOf(2).set('superblock', Buffer.alloc(0)))
      zab.initialize(1, 2)
      expect(await zab.read(1, 2)).toEqual({ x: 'right' })
    }))

  it('keeps older imported data from completing a quorum', () =>
    simulate({}, async (zab) => {
      await install(zab, 3, 'later', OWN)
      await install(zab, 1, 'twin', { kind: 'Imported' })
      zab.start(1, 3)
      await zab.loop.sleep(BLOCKED_MS)
      expect(await zab.modesOf(1, 3)).toEqual([undefined, undefined])
    }))

  it('does not keep out a later epoch before it is settled', () =>
    simulate({}, async (zab) => {
      await install(zab, 1, 'twin', { ...OWN, isSettled: false })
      await install(zab, 3, 'later', { kind: 'Unnamed' })
      await zab.serve(1, 3)
    }))

  it('does not block an election in which a server still votes for a stopped candidate', () =>
    simulate({ voters: 5 }, async (zab) => {
      await zab.serve(1, 2, 3, 4, 5)
      await zab.loop.sleep(500)
      zab.kill(2, 5)
      await zab.logs(4, 'election.leads')
      await zab.serve(1, 3, 4)
      zab.kill(1)
      await zab.logs(4, 'quorum.lost')
      await zab.loop.sleep(1000)
      zab.kill(4)
      await zab.serve(2, 5, 3)
    }))

  it('admits imported data of the same ensemble', () =>
    simulate({}, async (zab) => {
      await installOwn(zab)
      await install(zab, 3, 'own', { kind: 'Imported' })
      await zab.serve(1, 2)
      expect(await zab.read(1, 2, 3)).toEqual({ x: 'right' })
      expect([identitiesOf(zab, 3), alarmsIn(zab.log)]).toEqual([[OWN], []])
    }))
})

it.each([
  ['logs', 'twin', /^log\./],
  ['snapshots and logs', 'longer', /^(?:log|snapshot)\./],
] as const)("a server's superblock reveals foreign %s of the same epoch (RECV-15)", (_, source, pattern) =>
  simulate({}, async (zab) => {
    await installOwn(zab)
    const foreign = [...(recorded.get(source)?.[2] ?? [])].filter(([name]) => pattern.test(name))
    await zab.setData(3, new Map([...zab.dataOf(3), ...foreign]))
    expect(await zab.read(3, 2, 1)).toEqual({ x: 'right' })
    expect(zab.find(3, 'storage.damaged')).not.toEqual([])
  }),
)

describe('a server whose tree contradicts a digest (SM-5)', () => {
  it('is repaired by a leader that has a quorum without it, and keeps its old files', () =>
    simulate({}, async (zab) => {
      await installOwn(zab)
      await install(zab, 1, 'twin', OWN)
      await zab.serve(2, 3)
      await zab.write(2, ['y'])
      expect(await zab.read(1, 2, 3)).toEqual({ x: 'right', y: 'x' })
      expect(zab.find(1, 'data.suspect')).toHaveLength(1)
      expect(keepsAside(zab, 1, 'wrong')).toBe(true)
      expect(alarmsIn([...zab.linesOf(2), ...zab.linesOf(3)])).toEqual([])
    }))

  it.each([0, 1, 3, 10])('exits if it receives SIGTERM %i ms after it has begun to restart', (ms) =>
    simulate({}, async (zab) => {
      await installOwn(zab)
      await install(zab, 1, 'twin', OWN)
      await zab.serve(2, 3)
      await zab.write(2, ['y'])
      zab.start(1)
      await zab.logs(1, 'data.suspect')
      await zab.loop.sleep(ms)
      await zab.stop(1)
    }),
  )

  it('waits, even after a restart, if a quorum contradicts the leader, until the operator chooses', () =>
    simulate({}, async (zab) => {
      await installOwn(zab)
      await install(zab, 3, 'twin', OWN)
      await zab.serve(3, 2, 1)
      zab.connect(3)
      for (const id of [1, 2]) await zab.logs(id, 'data.suspect')
      for (const _ of ['running', 'restarted']) {
        await zab.loop.sleep(BLOCKED_MS)
        expect(await zab.modesOf(1, 2, 3)).toEqual([undefined, undefined, undefined])
        zab.kill(1, 2, 3)
        zab.start(1, 2, 3)
      }
      zab.kill(1, 2, 3)
      zab.initialize(1, 2)
      await zab.wipe(3)
      expect(await zab.read(1, 2, 3)).toEqual({ x: 'right' })
    }))

  /** Hides the ensemble's id in all notifications, so that each server takes its peers for Apache ZooKeeper. */
  const withoutTags = rewriteOutput((chunk) =>
    Buffer.from(chunk.toString('latin1').replaceAll('#ensemble=', '#unrelated'), 'latin1'),
  )

  it('does not stop an ensemble whose leader is another implementation', () =>
    simulate({ patch: withoutTags }, async (zab) => {
      await installOwn(zab)
      await install(zab, 3, 'twin', OWN)
      await zab.serve(3, 2, 1)
      zab.connect(3)
      for (const id of [1, 2]) await zab.logs(id, 'storage.set-aside')
      expect(await zab.read(1, 2, 3)).toEqual({ x: 'wrong' })
      expect([1, 2].map((id) => keepsAside(zab, id, 'right'))).toEqual([true, true])
    }))
})
