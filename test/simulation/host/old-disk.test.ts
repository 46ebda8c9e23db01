/**
 * Checks that an old copy of a disk does not help to elect a leader, and that this guard does no harm (ELEC-16).
 *
 * @module-tag gate
 */
import { describe, expect, it } from 'vitest'
import { superblockOf } from '../../../simulation/host/ensemble/damage.js'
import { serverLinesOf, ZOO_CFG } from '../../../simulation/host/ensemble/installation.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { create } from '../../../simulation/host/clients/clients.js'
import * as Zxids from '../../../src/core/zxid.js'
import { SUPERBLOCK } from '../../../src/storage/files/names.js'
import { encodeSuperblock } from '../../../src/storage/superblock/superblock.js'
import { DATA, namesOf, nodesOf, type Scenario, simulate } from './scenario.js'
import { above } from './tampering.js'

const THREE = [1, 2, 3]
const FIVE = [1, 2, 3, 4, 5]
const RECONFIGURABLE = 'reconfigEnabled=true standaloneEnabled=false'

/** A commit is recorded, reported and stored as a floor within three intervals of one second. */
const settle = (zab: Scenario): Promise<void> => zab.loop.sleep(3500)

/** Writes one node, and waits until it is below every floor. */
const work = async (zab: Scenario, id: number, name: string): Promise<void> => {
  await zab.write(id, [name])
  await settle(zab)
}

const begin = async (zab: Scenario, ids = THREE): Promise<void> => {
  await zab.serve(...ids)
  await work(zab, ids[0] ?? 1, 'first')
}

/** Returns the servers that have ever raised the alarm. */
const alarmed = ({ log }: Scenario): readonly number[] =>
  [...new Set(log.flatMap(({ event, id }) => (event === 'disk.outdated' ? id : [])))].toSorted()

const storedOf = (zab: Scenario, id: number) =>
  superblockOf(zab.server(id).machine.disk) ?? expect.fail('no superblock')

const leaderOf = async (zab: Scenario, ids = THREE): Promise<number> =>
  ids[(await zab.modesOf(...ids)).indexOf('leader')] ?? expect.fail('no leader')

const without = (ids: readonly number[], ...omitted: readonly number[]): readonly number[] =>
  ids.filter((id) => !omitted.includes(id))

const editZooCfg = (zab: Scenario, id: number, edit: (text: string) => string): void => {
  const { disk } = zab.server(id).machine
  disk.put(ZOO_CFG, Buffer.from(edit(Buffer.from(disk.read(ZOO_CFG)).toString())))
}

const lineOf = (id: number, role: 'voters' | 'observers' = 'voters'): string =>
  serverLinesOf({ voters: [], observers: [], [role]: [id] }, 'example').join()

const expectNoLeader = async (zab: Scenario, ids: readonly number[]): Promise<void> => {
  zab.start(...ids)
  await zab.loop.sleep(8000)
  expect(await zab.modesOf(...ids)).toEqual(ids.map(() => undefined))
}

interface Loss {
  readonly ids?: readonly number[]
  readonly old?: number
  readonly lagging?: readonly number[]
}

/**
 * The lagging voters miss a write. The others crash, and `old` returns on its image. Expects that it forms no quorum with
 * the lagging voters, and that all have the write once the others are back.
 */
const expectToWait = async (
  zab: Scenario,
  image: ReturnType<Scenario['imageOf']>,
  { ids = THREE, old = 3, lagging = [2] }: Loss = {},
): Promise<void> => {
  const rest = without(ids, ...lagging)
  zab.kill(...lagging)
  await zab.loop.sleep(2000)
  await zab.write(old, ['acknowledged'])
  zab.kill(...rest)
  zab.revert(old, image)
  await expectNoLeader(zab, [old, ...lagging])
  expect(await zab.read(...ids)).toHaveProperty('acknowledged')
  expect(alarmed(zab)).toEqual([old])
}

describe('an old copy waits for the voters that have the last write', () => {
  it.each(['', RECONFIGURABLE])('if it is a volume that the server was repaired without (%s)', (settings) =>
    simulate({ settings }, async (zab) => {
      await begin(zab)
      await zab.stop(3)
      const volume = zab.imageOf(3)
      await zab.wipe(3)
      await zab.serve(3)
      await settle(zab)
      await expectToWait(zab, volume)
    }),
  )

  it('if it is a replaced host, whose id has moved to another address', () =>
    simulate({}, async (zab) => {
      await begin(zab)
      await zab.stop(1, 2, 3)
      const oldHost = zab.imageOf(3)
      await zab.wipe(3)
      for (const id of THREE) editZooCfg(zab, id, (text) => text.replace('3.example:2888:3888', '3.example:2999:3999'))
      await zab.serve(1, 2, 3)
      await settle(zab)
      await expectToWait(zab, oldHost)
    }))

  it.each<Required<Loss>>([
    { ids: THREE, old: 3, lagging: [2] },
    { ids: FIVE, old: 1, lagging: [4, 5] },
  ])('if it is a reverted machine among the voters $ids', (loss) =>
    simulate({ voters: loss.ids.length }, async (zab) => {
      await begin(zab, [...loss.ids])
      const image = zab.imageOf(loss.old)
      await work(zab, 2, 'later')
      await expectToWait(zab, image, loss)
    }),
  )

  it.each<[string, Required<Loss>]>([
    ['group.1=1:2:3:4 weight.1=2 weight.2=2 weight.3=2', { ids: [1, 2, 3, 4], old: 3, lagging: [2] }],
    ['group.1=1 group.2=2:4:5 group.3=3', { ids: FIVE, old: 3, lagging: [2, 4] }],
  ])('with %s', (settings, loss) =>
    simulate({ voters: loss.ids.length, settings }, async (zab) => {
      await begin(zab, [...loss.ids])
      const image = zab.imageOf(3)
      await work(zab, 1, 'later')
      await expectToWait(zab, image, loss)
    }),
  )

  it('if it is from before the promotion of an observer', () =>
    simulate({ voters: 2, observers: 1, settings: RECONFIGURABLE }, async (zab) => {
      await begin(zab)
      const image = zab.imageOf(3)
      expect(await zab.reconfig(1, lineOf(3))).toBe(0)
      await work(zab, 1, 'later')
      await expectToWait(zab, image)
    }))

  it('if it is from a time with two voters, in which the other one was no quorum', () =>
    simulate({ voters: 2, observers: 1, settings: RECONFIGURABLE }, async (zab) => {
      await begin(zab)
      const image = zab.imageOf(2)
      expect(await zab.reconfig(1, lineOf(3))).toBe(0)
      await work(zab, 1, 'later')
      await expectToWait(zab, image, { old: 2, lagging: [1] })
    }))

  it('if its id was removed, and then added again for a new host', () =>
    simulate({ settings: RECONFIGURABLE }, async (zab) => {
      await begin(zab)
      const oldHost = zab.imageOf(3)
      expect(await zab.reconfig(1, null, '3')).toBe(0)
      zab.kill(3)
      await zab.wipe(3)
      await zab.ensemble.install(zab.server(3))
      await zab.serve(1, 2, 3)
      expect(await zab.reconfig(1, lineOf(3))).toBe(0)
      await settle(zab)
      expect(alarmed(zab)).toEqual([])
      await expectToWait(zab, oldHost)
    }))

  it('if a second old copy would complete the quorum', () =>
    simulate({ voters: 5 }, async (zab) => {
      await begin(zab, FIVE)
      const images = [4, 5].map((id) => [id, zab.imageOf(id)] as const)
      await work(zab, 1, 'later')
      zab.kill(3)
      await zab.write(1, ['acknowledged'])
      zab.kill(1, 2)
      for (const [id, image] of images) zab.revert(id, image)
      await expectNoLeader(zab, [3, 4, 5])
      expect(await zab.read(...FIVE)).toHaveProperty('acknowledged')
    }))

  it.each(['stays down', 'returns'])('if a replaced leader still leads, and the third voter %s', (third) =>
    simulate({ settings: 'syncLimit=100' }, async (zab) => {
      const { links } = zab.ensemble
      await begin(zab)
      const leader = await leaderOf(zab)
      const [old = 0, other = 0] = without(THREE, leader)
      const image = zab.imageOf(old)
      await work(zab, leader, 'later')
      // The leader notices nothing, as if its machine were suspended.
      const isolate = (id: number, port?: 'quorum'): void => {
        links.cut(leader, id, port)
        links.cut(id, leader, port)
      }
      for (const id of [old, other]) isolate(id)
      zab.kill(old, other)
      await zab.serve(old, other)
      await zab.write(other, ['acknowledged'])
      zab.kill(other)
      zab.revert(old, image)
      links.heal()
      for (const id of [old, other]) isolate(id, 'quorum')
      if (third === 'returns') {
        zab.start(other)
        await zab.until('it tries to follow', () => zab.server(other).state?.peer.role.kind === 'Following')
      }
      zab.start(old)
      await zab.logs(old, 'disk.outdated')
      const hasJoined = await zab.loop.waitFor(() => zab.server(old).state?.peer.role.kind !== 'Looking', 1500)
      expect([hasJoined, zab.server(leader).state?.service.kind]).toEqual([false, 'Leader'])
      links.heal()
      await zab.loop.sleep(5000)
      expect(await zab.read(...THREE)).toHaveProperty('acknowledged')
    }),
  )
})

describe('an old copy needs no operator', () => {
  it('beside a leader, and votes again afterwards', () =>
    simulate({}, async (zab) => {
      await begin(zab)
      const image = zab.imageOf(3)
      await work(zab, 1, 'later')
      zab.revert(3, image)
      await zab.loop.sleep(2000)
      expect(await zab.read(1, 2, 3)).toHaveProperty('later')
      expect(zab.find(3, 'disk.outdated')).toHaveLength(1)
      const leader = await leaderOf(zab)
      zab.kill(leader)
      await zab.loop.sleep(2000)
      expect(await zab.read(...without(THREE, leader))).toHaveProperty('later')
      expect(alarmed(zab)).toEqual([3])
    }))

  it.each([2, 4])('if it is from before server 4 replaced server 1, and server %i leads', (leader) =>
    simulate({ voters: 3, observers: 1, settings: RECONFIGURABLE }, async (zab) => {
      for (const id of THREE) zab.configure(id, THREE)
      zab.configure(4, [1, 2, 3, 4])
      await begin(zab)
      const image = zab.imageOf(3)
      await zab.serve(4)
      expect([await zab.reconfig(2, lineOf(4)), await zab.reconfig(2, null, '1')]).toEqual([0, 0])
      zab.kill(1)
      await work(zab, 2, 'later')
      // The voter that has the last write wins the next election.
      const lagging = 6 - leader
      zab.kill(lagging)
      await zab.loop.sleep(2000)
      await zab.write(leader, ['last'])
      zab.kill(leader)
      zab.revert(3, image)
      await zab.serve(2, 4)
      expect([await leaderOf(zab, [2, 4]), await zab.read(2, 3, 4)]).toEqual([
        leader,
        nodesOf(['first', 'later', 'last']),
      ])
      expect(alarmed(zab)).toEqual([3])
    }),
  )

  it.each([[[1, 2, 3]], [[3, 2, 1]], [[2, 3, 1]], [[1, 2]], [[2, 1]]])(
    'if all machines go back to different times, and start in the order %j',
    (order) =>
      simulate({ voters: order.length }, async (zab) => {
        const ids = order.toSorted()
        await begin(zab, ids)
        const images = new Map<number, ReturnType<Scenario['imageOf']>>()
        for (const id of ids.toReversed()) {
          images.set(id, zab.imageOf(id))
          await work(zab, 1, `after${id}`)
        }
        for (const [id, image] of images) zab.revert(id, image)
        for (const id of order) {
          zab.start(id)
          await zab.loop.sleep(1500)
        }
        // Server 1 has the newest image.
        expect(await zab.read(...ids)).toHaveProperty('after2')
        expect(alarmed(zab)).toEqual(without(ids, 1))
        await settle(zab)
        zab.kill(...ids)
        await zab.serve(...ids)
        expect(ids.flatMap((id) => zab.find(id, 'disk.outdated'))).toEqual([])
      }),
  )

  it('if two of three go back to the same time, and they elect the third', () =>
    simulate({}, async (zab) => {
      await begin(zab)
      const images = [2, 3].map((id) => [id, zab.imageOf(id)] as const)
      await work(zab, 1, 'later')
      for (const [id, image] of images) zab.revert(id, image)
      await zab.loop.sleep(15_000)
      expect(await zab.read(1, 2, 3)).toHaveProperty('later')
      expect([await leaderOf(zab), alarmed(zab)]).toEqual([1, [2, 3]])
    }))

  it('if every quorum needs its weight', () =>
    simulate({ settings: 'group.1=1:2:3 weight.3=2' }, async (zab) => {
      await begin(zab)
      const image = zab.imageOf(3)
      await work(zab, 1, 'later')
      zab.kill(2)
      zab.revert(3, image)
      await zab.loop.sleep(15_000)
      expect(await zab.read(1, 3)).toHaveProperty('later')
    }))

  it('if it is the only voter, which no server can check', () =>
    simulate({ voters: 1, observers: 1, settings: 'standaloneEnabled=false' }, async (zab) => {
      await begin(zab, [1, 2])
      const image = zab.imageOf(1)
      await work(zab, 1, 'later')
      zab.revert(1, image)
      expect([await zab.read(1), alarmed(zab)]).toEqual([nodesOf(['first']), []])
    }))

  it('if it is an observer, which has no floor', () =>
    simulate({ observers: 1 }, async (zab) => {
      await begin(zab, [1, 2, 3, 4])
      const image = zab.imageOf(4)
      await work(zab, 1, 'later')
      zab.revert(4, image)
      expect(await zab.read(1, 4)).toHaveProperty('later')
      expect([[...(storedOf(zab, 1).floors?.keys() ?? [])], alarmed(zab)]).toEqual([[2, 3], []])
    }))
})

describe('a wrong floor', () => {
  const ABSURD = Zxids.zxid(0x7000_0000, 1)

  /** Stops all servers, and gives server 1 a valid superblock with an absurd floor for `id`. */
  const falsify = (zab: Scenario, id: number): void => {
    zab.kill(...THREE)
    const content = encodeSuperblock({ ...storedOf(zab, 1), floors: new Map([[id, ABSURD]]) })
    zab.server(1).machine.disk.put(`${DATA}/${SUPERBLOCK}`, content)
  }

  it('ends once the other voters have elected a leader, even if no client writes', () =>
    simulate({}, async (zab) => {
      await begin(zab)
      falsify(zab, 2)
      await expectNoLeader(zab, [1, 2])
      await zab.serve(1, 2, 3)
      await settle(zab)
      expect(storedOf(zab, 1).floors?.get(2)).toEqual(storedOf(zab, 2).committed)
    }))

  it('lets the other voters elect a leader if it excludes the best candidate', () =>
    simulate({}, async (zab) => {
      await begin(zab)
      falsify(zab, 3)
      // Otherwise, servers 2 and 3 could finish their election before server 1 reports the floor.
      await expectNoLeader(zab, [1, 3])
      await zab.serve(1, 2, 3)
      expect([await leaderOf(zab), alarmed(zab)]).toEqual([2, [3]])
    }))

  it('raises no alarm if it is from a history that the other voters have given up', () =>
    simulate({}, async (zab) => {
      await begin(zab)
      const images = [1, 2].map((id) => [id, zab.imageOf(id)] as const)
      await zab.write(1, namesOf('lost', 20))
      await settle(zab)
      zab.kill(3)
      for (const [id, image] of images) zab.revert(id, image)
      await zab.serve(1, 2)
      await zab.write(1, ['new'])
      await zab.serve(3)
      await settle(zab)
      zab.kill(...THREE)
      expect([await zab.read(1, 3), alarmed(zab)]).toEqual([nodesOf(['first', 'new']), []])
    }))
})

describe('a healthy disk raises no alarm', () => {
  it('after a restore of an old backup, even if a server misses it', () =>
    simulate({}, async (zab) => {
      await begin(zab)
      const backup = zab.imageOf(1)
      await work(zab, 1, 'later')
      const unrestored = zab.imageOf(3)
      zab.revert(1, backup)
      await zab.restore(THREE, [1])
      zab.revert(3, unrestored)
      zab.start(3)
      expect([await zab.read(1, 2), alarmed(zab)]).toEqual([nodesOf(['first']), []])
      await zab.logs(3, 'ensemble.differs')
    }))

  it('after a power cut with forceSync=no', () =>
    simulate({ settings: 'forceSync=no' }, async (zab) => {
      await begin(zab)
      for (const name of namesOf('unsynced', 12)) {
        await zab.write(1, [name])
        await zab.loop.sleep(300)
      }
      for (const id of THREE) zab.server(id).stop('powerCut')
      await zab.serve(...THREE)
      expect(alarmed(zab)).toEqual([])
    }))

  it('after a leader has truncated a proposal that it had acknowledged', () =>
    simulate({ voters: 5, settings: 'syncLimit=100' }, async (zab) => {
      const { links } = zab.ensemble
      await begin(zab, FIVE)
      const leader = await leaderOf(zab, FIVE)
      const [ahead = 0, witness = 0, ...others] = without(FIVE, leader)
      const client = zab.connect(leader)
      await client.request(create('/last', Buffer.from('x')))
      await settle(zab)
      for (const id of [witness, ...others]) links.cut(leader, id, 'quorum')
      void client.request(create('/proposal', Buffer.from('x')))
      await settle(zab)
      client.close()
      zab.kill(...FIVE)
      links.heal()
      // The witness keeps its floor, because it never serves together with the truncated server.
      await zab.serve(witness, ...others)
      zab.kill(witness)
      await zab.serve(ahead, ...others)
      await zab.logs(ahead, 'history.dropped')
      zab.kill(ahead, ...others)
      await zab.serve(witness, ahead, ...others)
      expect(alarmed(zab)).toEqual([])
    }))

  it('while it is empty, and after its repair', () =>
    simulate({}, async (zab) => {
      await begin(zab)
      zab.kill(...THREE)
      await zab.wipe(3)
      await zab.serve(...THREE)
      zab.kill(...THREE)
      await zab.serve(2, 3)
      expect(alarmed(zab)).toEqual([])
    }))
})

describe('beside a server that knows no floors', () => {
  /** The servers in `older` neither send nor read the annotations. `received` lists the notifications that reach them. */
  const imitate = (isOtherImplementation: boolean) => {
    const [older, received] = [new Set<number>(), [] as number[]]
    const foreign = { isOtherImplementation, history: undefined, ensembleId: undefined, hasFixedVoters: false }
    const patch: HostPatch = above(({ step }) => ({
      step: (config, server, event, now) => {
        const isOlder = older.has(config.core.self)
        if (event.kind === 'Started' && isOlder) return step(config, server, { ...event, floors: undefined }, now)
        if (event.kind !== 'Notified' || !(isOlder || older.has(event.from))) return step(config, server, event, now)
        if (isOlder) received.push(event.from)
        return step(config, server, { ...event, ...(isOtherImplementation && foreign), disk: undefined }, now)
      },
    }))
    const roll = async (zab: Scenario, ids: readonly number[], isOlder: boolean): Promise<void> => {
      for (const id of ids) {
        await zab.stop(id)
        older[isOlder ? 'add' : 'delete'](id)
        await zab.loop.sleep(1000)
        await zab.serve(...THREE)
        await work(zab, id, `at${Math.round(zab.loop.nowMs)}`)
      }
    }
    return { patch, received, roll }
  }

  it('a rollback drops the floors, and the next upgrade brings them back without an alarm', () => {
    const { patch, roll } = imitate(false)
    return simulate({ patch }, async (zab) => {
      await begin(zab)
      const image = zab.imageOf(3)
      await roll(zab, THREE, true)
      expect(THREE.map((id) => storedOf(zab, id).floors)).toEqual([undefined, undefined, undefined])
      await roll(zab, THREE, false)
      expect(alarmed(zab)).toEqual([])
      await expectToWait(zab, image)
    })
  })

  it('an old copy joins a quorum that includes Apache ZooKeeper, which receives no reports', () => {
    const { patch, received, roll } = imitate(true)
    return simulate({ patch }, async (zab) => {
      await begin(zab)
      await roll(zab, [3], true)
      const image = zab.imageOf(1)
      received.length = 0
      await work(zab, 1, 'later')
      expect(received).toEqual([])
      zab.kill(2)
      zab.revert(1, image)
      await zab.serve(2, 3)
      expect(await zab.read(1, 2, 3)).toHaveProperty('later')
      await roll(zab, [3], false)
      expect(alarmed(zab)).toEqual([1])
    })
  })
})

it.each([[[]], [[1]]])('an idle ensemble neither writes nor logs, with the dead voters %j', (dead) =>
  simulate({}, async (zab) => {
    await begin(zab)
    zab.kill(...dead)
    // A dead voter causes a few lines about its paths.
    await zab.loop.sleep(20_000)
    let operations = 0
    const lines = zab.log.length
    for (const id of without(THREE, ...dead)) zab.server(id).machine.onChange = () => void (operations += 1)
    await zab.loop.sleep(30_000)
    expect([operations, zab.log.slice(lines)]).toEqual([0, []])
    await zab.write(2, ['seen'])
    expect(operations).toBeGreaterThan(0)
  }),
)

describe('with one voter lost and one on an old copy', () => {
  const SAVE = 'docs/runbook.md#save-the-surviving-data'

  it.each(['the intact voter', 'the old copy'])('the printed advice saves every write, if %s has more', (better) =>
    simulate({}, async (zab) => {
      await begin(zab)
      let image = zab.imageOf(3)
      // Server 1 still receives the reports of server 3 when it no longer receives writes.
      if (better === 'the old copy') {
        zab.ensemble.links.cut(await leaderOf(zab), 1, 'quorum')
        await zab.write(3, ['kept'])
        image = zab.imageOf(3)
      }
      await work(zab, 3, better === 'the old copy' ? 'lost' : 'kept')
      zab.kill(...THREE)
      zab.ensemble.links.heal()
      zab.revert(3, image)
      await expectNoLeader(zab, [1, 3])

      const { mayStop, nextStep, result, servers } = await zab.status(1)
      expect({ mayStop, nextStep, result }).toMatchObject({
        mayStop: [],
        nextStep: { action: 'start-servers', servers: [2] },
        result: 'violated',
      })
      expect(servers.filter(({ problem }) => problem?.includes(SAVE)).map(({ id }) => id)).toEqual([1, 3])
      for (const id of [1, 3]) await zab.logs(id, 'quorum.awaited', 3, 2, '#save-the-surviving-data')

      // That procedure saves the data of every reachable host, and restores the file with the highest zxid.
      await zab.wipe(2)
      await zab.restore(THREE, [1, 3])
      expect(await zab.read(...THREE)).toEqual(nodesOf(['first', 'kept']))
      expect((await zab.status(1)).result).toBe('held')
    }),
  )

  it('zab status lets only the old copy stop while it cannot see the quorum of a leader', () =>
    simulate({}, async (zab) => {
      await begin(zab)
      const image = zab.imageOf(1)
      await work(zab, 1, 'later')
      zab.revert(1, image)
      const [follower = 0] = without([2, 3], await leaderOf(zab, [2, 3]))
      zab.ensemble.links.cut(follower, 1, 'election')
      await expectNoLeader(zab, [1])
      expect(await zab.status(2)).toMatchObject({ mayStop: [1], nextStep: { action: 'connect-peers', servers: [1] } })
    }))
})
