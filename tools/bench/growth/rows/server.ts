/** The rows for the server's requests. They measure the server's process. */
import assert from 'node:assert/strict'
import type { Acl } from 'zab/client'
import { OPEN, operation, permission } from 'zab/client'
import { openSession } from '../../load/session.js'
import { pipelined, siblingsIn, times, treeIn } from '../inputs.js'
import type { Row, Suite } from '../row.js'

const CONNECT_LIMIT_MS = 10_000
/** A single request is too short to measure. */
const REPEATS = 20
const MULTI_READ_NODES = 1000

const ownAcl = (name: string): readonly Acl[] => [
  ...OPEN,
  { permissions: permission.READ, id: { scheme: 'digest', id: `${name}:hash` } },
]

const writes: readonly Row[] = [
  {
    feature: 'create, set, delete',
    unit: 'nodes',
    usual: 1000,
    covers: ['create', 'setData', 'delete'],
    run: async (size, fixture) => {
      const [client, nodes] = [await fixture.connect(), treeIn(await fixture.newRoot(), size)]
      return fixture.serverCost(async () => {
        await pipelined(nodes, ({ path }) => client.create(path))
        await pipelined(nodes, ({ data, path }) => client.set(path, data, { version: 0 }))
        await pipelined(nodes.toReversed(), ({ path }) => client.delete(path, { version: 1 }))
      })
    },
  },
  {
    feature: 'sequential, container, TTL',
    unit: 'siblings',
    usual: 1000,
    covers: ['createContainer', 'createTTL'],
    run: async (size, fixture) => {
      const [client, root] = [await fixture.connect(), await fixture.newRoot()]
      const cost = await fixture.serverCost(() =>
        pipelined(siblingsIn(root, size), async ({ data, path }) => {
          await client.create(path, data, { container: true })
          await client.create(`${root}/job-`, data, { sequential: true, ttlMs: 3_600_000 })
        }),
      )
      assert.equal(await client.descendantCount(root), 2 * size)
      return cost
    },
  },
  {
    feature: 'multi',
    unit: 'operations',
    usual: 1000,
    covers: ['multi', 'check'],
    run: async (size, fixture) => {
      const [client, nodes] = [await fixture.connect(), siblingsIn(await fixture.newRoot(), size)]
      const requests = [operation.create, operation.check, operation.delete].map((make) =>
        nodes.map(({ path }) => make(path)),
      )
      return fixture.serverCost(async () => {
        for (const request of times(3, () => requests).flat()) assert.equal((await client.multi(request)).length, size)
      })
    },
  },
  {
    feature: 'large values',
    unit: 'kB',
    usual: 100,
    covers: [],
    run: async (size, fixture) => {
      const [client, path, data] = [await fixture.connect(), await fixture.newRoot(), Buffer.alloc(1000 * size, 'zab')]
      return fixture.serverCost(async () => {
        for (let round = 0; round < REPEATS; round += 1) {
          await client.set(path, data)
          assert((await client.get(path)).data.equals(data))
        }
      })
    },
  },
  {
    feature: 'ACLs',
    unit: 'ACLs',
    usual: 1000,
    covers: ['setACL', 'getACL'],
    run: async (size, fixture) => {
      const nodes = siblingsIn(await fixture.newRoot(), size)
      const client = await fixture.create(nodes)
      return fixture.serverCost(() =>
        pipelined(nodes, async ({ path }) => {
          await client.setAcl(path, ownAcl(path))
          assert.equal((await client.getAcl(path)).acl.length, 2)
        }),
      )
    },
  },
  {
    feature: 'quota',
    unit: 'nodes',
    usual: 4000,
    covers: [],
    run: async (size, fixture) => {
      const [client, root] = [await fixture.connect(), await fixture.newRoot()]
      await client.create(`/zookeeper/quota${root}/zookeeper_limits`, `countHardLimit=${size + 1}`, { recursive: true })
      await client.create(`/zookeeper/quota${root}/zookeeper_stats`, 'count=0,bytes=0')
      const cost = await fixture.serverCost(() =>
        pipelined(treeIn(root, size), ({ data, path }) => client.create(path, data)),
      )
      await assert.rejects(client.create(`${root}/more`), { code: 'QUOTAEXCEEDED' })
      return cost
    },
  },
]

const reads: readonly Row[] = [
  {
    feature: 'reads, sync',
    unit: 'nodes',
    usual: 1000,
    covers: ['exists', 'getData', 'sync', 'getAllChildrenNumber'],
    run: async (size, fixture) => {
      const [client, nodes] = [await fixture.connect(), await fixture.growTree(size)]
      return fixture.readingCost(() =>
        pipelined(nodes, async ({ data, path }) => {
          const [, node, stat, count] = await Promise.all([
            client.sync(path),
            client.get(path),
            client.exists(path),
            client.descendantCount(path),
          ])
          assert(node.data.toString() === data && stat !== undefined && count >= stat.childCount)
        }),
      )
    },
  },
  {
    feature: 'getChildren',
    unit: 'children',
    usual: 3000,
    covers: ['getChildren'],
    run: async (size, fixture) => {
      const root = await fixture.newRoot()
      const client = await fixture.create(siblingsIn(root, size))
      return fixture.serverCost(async () => {
        for (let added = 1; added <= 2 * REPEATS; added += 1) {
          await client.create(`${root}/${added}`)
          assert.equal((await client.children(root)).length, size + added)
        }
      })
    },
  },
  {
    feature: 'multiRead',
    unit: 'operations',
    // A smaller response is encoded at once, and a larger one as a stream. Both sizes must take the same path.
    usual: 2000,
    covers: ['multiRead'],
    run: async (size, fixture) => {
      // Only the request grows. The row "reads, sync" measures lookups in a growing tree.
      const nodes = await fixture.growTree(MULTI_READ_NODES)
      const operations = times(Math.ceil(size / nodes.length), () => nodes)
        .flat()
        .slice(0, size)
        .map(({ path }) => ({ op: 'getData', path }) as const)
      const session = await openSession((await fixture.server()).process.location.client, CONNECT_LIMIT_MS)
      const cost = await fixture.readingCost(async () => {
        for (let round = 0; round < REPEATS / 2; round += 1) {
          const { body } = await session.call({ op: 'multiRead', operations })
          assert(body?.op === 'multiRead' && body.results.filter(({ op }) => op === 'getData').length === size)
        }
      })
      await session.call({ op: 'closeSession' })
      return cost
    },
  },
]

const sessions: readonly Row[] = [
  {
    feature: 'sessions',
    unit: 'sessions',
    usual: 100,
    covers: ['createSession', 'auth', 'whoAmI'],
    run: (size, fixture) =>
      fixture.serverCost(async () => {
        const clients = await fixture.connectMany(size)
        await pipelined(clients, async (client) => {
          await client.addAuth('digest', `${client.sessionId}:password`)
          assert((await client.whoami()).some(({ user }) => user === String(client.sessionId)))
        })
        await fixture.endRun()
      }),
  },
  {
    feature: 'ephemerals',
    unit: 'nodes',
    usual: 1500,
    covers: ['getEphemerals', 'closeSession'],
    run: async (size, fixture) => {
      const [client, root] = [await fixture.connect(), await fixture.newRoot()]
      const cost = await fixture.serverCost(async () => {
        await pipelined(siblingsIn(root, size), ({ data, path }) => client.create(path, data, { ephemeral: true }))
        assert.equal((await client.ephemerals(root)).length, size)
        await client.close()
      })
      assert.equal(await (await fixture.connect()).descendantCount(root), 0)
      return cost
    },
  },
]

const watches: readonly Row[] = [
  {
    feature: 'watches',
    unit: 'paths',
    usual: 1000,
    covers: ['addWatch', 'removeWatches'],
    run: async (size, fixture) => {
      const [client, nodes] = [await fixture.connect(), siblingsIn(await fixture.newRoot(), size)]
      let events = 0
      const count = (): number => (events += 1)
      const cost = await fixture.serverCost(async () => {
        await pipelined(nodes, ({ path }) => client.exists(path, { watch: () => count() }))
        await pipelined(nodes, ({ path }) => client.addWatch(path, () => count(), { recursive: true }))
        await fixture.create(nodes)
        await client.sync()
        assert.equal(events, 2 * size)
        await pipelined(nodes, ({ path }) => client.removeWatches(path))
      })
      return cost
    },
  },
  {
    feature: 'watchers',
    unit: 'sessions',
    usual: 100,
    covers: [],
    run: async (size, fixture) => {
      const [writer, path, clients] = [
        await fixture.connect(),
        await fixture.newRoot(),
        await fixture.connectMany(size),
      ]
      let events = 0
      const cost = await fixture.serverCost(async () => {
        for (let round = 0; round < REPEATS / 2; round += 1) {
          await pipelined(clients, (client) => client.get(path, { watch: () => (events += 1) }))
          await writer.set(path, String(round))
        }
        await pipelined(clients, (client) => client.sync())
      })
      assert.equal(events, (size * REPEATS) / 2)
      return cost
    },
  },
]

export const suite: Suite = {
  process: 'Warm',
  rows: [writes, reads, sessions, watches].flat(),
  withoutRow: {
    'It differs from a request with a row only in its response.': ['create2', 'getChildren2', 'checkWatches'],
    'It takes the path of `delete`.': ['deleteContainer'],
    'It has no input with a size.': ['ping', 'sasl'],
    'Its size is the number of servers, which stays small.': ['reconfig'],
    'The row "zab/client reconnect" sends it, and the phase `watch-failover` measures the servers.': [
      'setWatches',
      'setWatches2',
    ],
  },
}
