/**
 * Reconfigures a loaded ensemble through kazoo (RECFG-1 … RECFG-10). A server joins, the leader leaves, and all servers
 * restart. No acknowledged write may be lost.
 */
import { describe, expect, it, onTestFinished } from 'vitest'
import type { Client } from '../support/client.js'
import { connect } from '../support/client.js'
import type { Ensemble } from '../support/ensemble.js'
import { makeEnsemble, memberLine } from '../support/ensemble.js'
import { reconfigure } from '../support/kazoo.js'
import type { Kind, ServerProcess } from '../support/server-process.js'
import { expectEqualTrees } from '../support/trees.js'
import { untilTrue } from '../support/wait.js'
import type { Writer } from '../support/writer.js'
import { startWriting } from '../support/writer.js'

const RECONFIGURABLE = { reconfigEnabled: 'true', skipACL: 'yes' }

interface Topology {
  readonly name: string
  /** Servers 1 to 3 form the initial ensemble, with server 3 as leader. Server 4 joins later. */
  readonly kinds: readonly Kind[]
  /** The id of the server that receives the request to add server 4. */
  readonly contactId: number
}

const TOPOLOGIES: readonly Topology[] = [
  { name: 'zab', kinds: ['zab', 'zab', 'zab', 'zab'], contactId: 1 },
  { name: 'Apache ZooKeeper leader, zab followers', kinds: ['zab', 'zab', 'apache', 'zab'], contactId: 3 },
  { name: 'zab leader, mixed followers', kinds: ['apache', 'zab', 'zab', 'apache'], contactId: 1 },
]

describe('a reconfigurable ensemble', () => {
  it.for(TOPOLOGIES)(
    'adds a server, removes the leader and keeps both changes across restarts: $name',
    { tags: 'full' },
    async ({ kinds, contactId }) => {
      const ensemble = await makeEnsemble({ kinds, joiners: [4], settings: RECONFIGURABLE })
      await ensemble.startLedByThird([ensemble.server(2)])
      const client = await connect([1, 2, 3].map((id) => ensemble.server(id).address).join(','))
      const load = loadFrom(client)
      await load.begin()
      await load.expectProgress('before the change')

      const joiner = ensemble.server(4)
      // Read the server line now, because Apache ZooKeeper later rewrites its zoo.cfg. Also pause the load, because
      // Apache ZooKeeper fails if it receives commits during synchronization (ZOOKEEPER-4394).
      const line = memberLine(joiner)
      if (joiner.kind === 'apache') await load.end()
      joiner.start()
      await joiner.waitForMode('follower')
      expect(await joiner.metric('zk_quorum_size')).toBe('3')
      if (joiner.kind === 'apache') await load.begin()
      const joined = await reconfigure(ensemble.server(contactId).address, { joining: line })
      expect(membersIn(joined), joined).toEqual([1, 2, 3, 4])
      await expectConfiguration(ensemble, joined)
      await load.expectProgress('with server 4')

      const former = await ensemble.leader()
      expect(former.id).toBe(3)
      const rest = [1, 2, 4].map((id) => ensemble.server(id))
      const changed = await reconfigure(ensemble.server(2).address, { leaving: '3' })
      expect(membersIn(changed), changed).toEqual([1, 2, 4])
      await expectConfiguration(ensemble, changed)
      expect(await ensemble.leader()).not.toBe(former)
      await load.expectProgress('without server 3')
      await former.waitForMode('follower')

      await load.end()
      const expectNoLoss = async (): Promise<void> => {
        const tree = await expectEqualTrees(ensemble)
        expect(load.acknowledged().filter((path) => !tree.has(path))).toEqual([])
        await expectConfiguration(ensemble, changed)
      }
      await expectNoLoss()
      await ensemble.stopAll()
      // An Apache ZooKeeper server does not start unless its configuration lists it.
      for (const server of former.kind === 'zab' ? ensemble.servers : rest) server.start()
      await ensemble.waitUntilServing()
      await expectNoLoss()

      await former.stop()
      await Promise.all(rest.map((server) => server.kill()))
      for (const server of rest) server.start()
      await ensemble.waitUntilServing()
      await (await connect(ensemble.server(1).address)).create('/on')
      await expectNoLoss()
    },
  )

  it('adds an observer, promotes it to voter and demotes it again', async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab', 'zab', 'zab', 'zab'], joiners: [4], settings: RECONFIGURABLE })
    await ensemble.start()
    const { address } = ensemble.server(1)
    const participant = memberLine(ensemble.server(4))
    const observer = participant.replace(':participant;', ':observer;')
    for (const [joining, mode, voters] of [
      [observer, 'observer', '3'],
      [participant, 'follower', '4'],
      [observer, 'observer', '3'],
    ] as const) {
      const text = await reconfigure(address, { joining })
      expect(text.split('\n')).toContain(joining)
      await ensemble.server(4).waitForMode(mode)
      await expectConfiguration(ensemble, text, voters)
      await (await connect(ensemble.server(4).address)).create(`/${mode}-`, '', 'PERSISTENT_SEQUENTIAL')
      await expectEqualTrees(ensemble)
    }
  })

  it('adds a server that has the lowest id, so the members must open the election connections', {
    tags: 'full',
  }, async () => {
    const ensemble = await makeEnsemble({
      kinds: ['zab', 'zab', 'zab', 'zab'],
      joiners: [1],
      settings: RECONFIGURABLE,
    })
    for (const id of [2, 3, 4]) ensemble.server(id).start()
    await ensemble.waitUntilServing()
    ensemble.server(1).start()
    await ensemble.server(1).waitForMode('follower')
    const text = await reconfigure(ensemble.server(1).address, { joining: memberLine(ensemble.server(1)) })
    expect(membersIn(text), text).toEqual([1, 2, 3, 4])
    await expectConfiguration(ensemble, text)
    await ensemble.killAll()
    await ensemble.start()
    await expectConfiguration(ensemble, text)
  })

  it('rejects a change that lacks a quorum, is malformed or is unauthorized', { tags: 'full' }, async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab', 'zab', 'zab', 'zab'], joiners: [4], settings: RECONFIGURABLE })
    for (const id of [1, 2]) ensemble.server(id).start()
    await ensemble.waitUntilServing()
    const { address } = ensemble.server(1)
    expect(await reconfigure(address, { joining: memberLine(ensemble.server(4)) })).toBe('NewConfigNoQuorumError')
    expect(await reconfigure(address, { joining: 'server.4=nonsense' })).toBe('BadArgumentsError')

    const closed = await makeEnsemble({ kinds: ['zab', 'zab'], settings: { reconfigEnabled: 'true' } })
    await closed.start()
    expect(await reconfigure(closed.server(1).address, { leaving: '2' })).toBe('NoAuthError')
  })
})

/** Returns the sorted server ids in a configuration. */
const membersIn = (text: string): readonly number[] =>
  [...text.matchAll(/^server\.(\d+)=/gm)].map(([, id]) => Number(id)).toSorted((first, second) => first - second)

/** Asserts that every running server reports this configuration in `conf` and in /zookeeper/config. */
const expectConfiguration = async (
  ensemble: Ensemble,
  text: string,
  voters = String(membersIn(text).length),
): Promise<void> => {
  await Promise.all(
    ensemble.running().map(async (server: ServerProcess) => {
      await untilTrue(`server ${server.id} has the new configuration`, async () =>
        ((await server.fourLetter('conf')) ?? '').includes(text),
      )
      await server.waitUntilServing()
      const client = await connect(server.address)
      expect(await client.text('/zookeeper/config')).toBe(text)
      await client.close()
      await untilTrue(
        `server ${server.id} counts ${voters} voters`,
        async () => (await server.metric('zk_quorum_size')) === voters,
      )
    }),
  )
}

interface Load {
  readonly begin: () => Promise<void>
  /** Stops writing and waits for the writes in flight. */
  readonly end: () => Promise<void>
  readonly acknowledged: () => readonly string[]
  readonly expectProgress: (when: string) => Promise<void>
}

/** Returns a write load that can be paused. Each resumption uses a new parent node. */
const loadFrom = (client: Client): Load => {
  const writers: Writer[] = []
  const acknowledged = (): readonly string[] => writers.flatMap((writer) => writer.acknowledged())
  const end = async (): Promise<void> => {
    await writers.at(-1)?.stop()
  }
  // Stop the writer even if the test fails, or it would retry forever.
  onTestFinished(() => void end().catch(() => undefined))
  return {
    begin: async () => {
      const parent = await client.create('/load-', '', 'PERSISTENT_SEQUENTIAL')
      writers.push(startWriting(client, parent, 5))
    },
    end,
    acknowledged,
    expectProgress: async (when) => {
      const before = acknowledged().length
      await untilTrue(`writes continue ${when}`, () => acknowledged().length > before + 100)
    },
  }
}
