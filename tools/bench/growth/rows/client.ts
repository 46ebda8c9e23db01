/** The rows for `zab/client`. They measure the client's process, against a real server. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from 'zab/client'
import { connect, operation, register } from 'zab/client'
import { costDuring } from '../cost.js'
import { startAndAwait } from '../fixture.js'
import { longPathsIn, pipelined, siblingsIn, times, treeIn } from '../inputs.js'
import type { PlainLock } from '../plain-lock.js'
import { plainLock } from '../plain-lock.js'
import type { Row, Suite } from '../row.js'

const POLL_INTERVAL_MS = 20
const REGISTRATIONS_AT_ONCE = 40

/** Returns a run in which all waiters queue behind one holder, and then take the lock in turn. */
const queueFor =
  (acquire: (client: Client, path: string) => Promise<PlainLock>): Row['run'] =>
  async (size, fixture) => {
    const [holder, path, waiters] = [await fixture.connect(), await fixture.newRoot(), await fixture.connectMany(size)]
    const tokens = new Set<bigint>()
    const cost = await costDuring(async () => {
      const first = await acquire(holder, path)
      const turns = waiters.map(async (waiter) => {
        const lock = await acquire(waiter, path)
        tokens.add(lock.token)
        await lock.release()
      })
      while ((await holder.descendantCount(path)) <= size) await sleep(POLL_INTERVAL_MS)
      await first.release()
      await Promise.all(turns)
    })
    assert.equal(tokens.size, size)
    return cost
  }

/** Returns a run in which one client keeps a cache of each node, and all nodes change. */
const cacheEach =
  (nodesIn: typeof siblingsIn): Row['run'] =>
  async (size, fixture) => {
    const [client, nodes] = [await fixture.connect(), nodesIn(await fixture.newRoot(), size)]
    await pipelined(nodes, ({ path }) => client.create(path))
    return costDuring(async () => {
      const caches = await pipelined(nodes, async ({ path }) => ({ path, cache: await client.cache(path) }))
      await pipelined(nodes, ({ path }) => client.set(path, 'new'))
      await pipelined(caches, async ({ cache, path }) => {
        await cache.sync()
        assert.equal(cache.get(path)?.data.toString(), 'new')
        cache.close()
      })
    })
  }

const rows: readonly Row[] = [
  {
    feature: 'requests',
    unit: 'pending',
    usual: 1000,
    covers: ['connect', 'operation'],
    run: async (size, fixture) => {
      const [client, nodes] = [await fixture.connect(), treeIn(await fixture.newRoot(), size)]
      const { signal } = new AbortController()
      return costDuring(async () => {
        await Promise.all(nodes.map(({ path }) => client.create(path, '', { signal })))
        await Promise.all(nodes.map(({ data, path }) => client.multi([operation.set(path, data)], { signal })))
        const read = await Promise.all(nodes.map(({ path }) => client.get(path, { signal })))
        assert(read.every(({ data }, index) => data.toString() === nodes[index]?.data))
      })
    },
  },
  {
    feature: 'reconnect',
    unit: 'watches',
    usual: 2000,
    covers: [],
    run: async (size, fixture) => {
      const [client, nodes] = [await fixture.connect(), siblingsIn(await fixture.newRoot(), size)]
      const { process: server } = await fixture.server()
      let events = 0
      const cost = await costDuring(async () => {
        await pipelined(nodes, ({ path }) => client.exists(path, { watch: () => (events += 1) }))
        await server.kill()
        await startAndAwait(server)
        await fixture.create(nodes)
        while (client.state === 'connecting') await sleep(POLL_INTERVAL_MS)
        await client.sync()
      })
      assert.equal(events, size)
      return cost
    },
  },
  {
    feature: 'cache',
    unit: 'nodes',
    usual: 2000,
    covers: [],
    run: async (size, fixture) => {
      const [client, nodes] = [await fixture.connect(), await fixture.growTree(size)]
      return costDuring(async () => {
        const cache = await client.cache('/tree')
        let changes = 0
        for await (const { type } of cache.events()) {
          if (type === 'current') await pipelined(nodes, ({ data, path }) => client.set(path, data))
          if (type === 'changed') changes += 1
          if (changes === size) break
        }
        assert.equal(cache.size, size + 1)
      })
    },
  },
  { feature: 'many caches', unit: 'caches', usual: 200, covers: [], run: cacheEach(siblingsIn) },
  { feature: 'long paths', unit: 'caches', usual: 40, covers: [], run: cacheEach(longPathsIn) },
  {
    feature: 'follow',
    unit: 'nodes',
    usual: 1000,
    covers: [],
    run: async (size, fixture) => {
      const nodes = siblingsIn(await fixture.newRoot(), size)
      const client = await fixture.create(nodes)
      return costDuring(async () => {
        const followers = nodes.map(({ path }) => client.follow(path))
        await pipelined(followers, (follower) => follower.next())
        await pipelined(nodes, ({ path }) => client.set(path, 'new'))
        await pipelined(followers, async (follower) =>
          assert.equal((await follower.next()).value?.data.toString(), 'new'),
        )
        await pipelined(followers, (follower) => follower.return())
      })
    },
  },
  {
    feature: 'update',
    unit: 'calls',
    usual: 100,
    covers: [],
    run: async (size, fixture) => {
      const [client, path] = [await fixture.connect(), await fixture.newRoot()]
      const increment = () => client.update(path, (node) => String(Number(node?.data.toString()) + 1))
      const cost = await costDuring(() => Promise.all(times(size, increment)))
      assert.equal((await client.get(path)).data.toString(), String(size))
      return cost
    },
  },
  {
    feature: 'lock',
    unit: 'waiters',
    usual: 100,
    covers: [],
    run: queueFor((client, path) => client.lock(path)),
    reference: queueFor(plainLock),
  },
  {
    feature: 'register',
    unit: 'instances',
    usual: 50,
    covers: ['register', 'runInSessions'],
    run: async (size, fixture) => {
      const [reader, root, { hosts }] = [await fixture.connect(), await fixture.newRoot(), await fixture.server()]
      const open = (signal: AbortSignal) => connect(hosts, { signal })
      return costDuring(async () => {
        const instances = siblingsIn(root, size)
        const all = await pipelined(instances, ({ data, path }) => register(open, path, data), REGISTRATIONS_AT_ONCE)
        assert.equal(await reader.descendantCount(root), size)
        await pipelined(all, (registration) => registration.release())
      })
    },
  },
]

export const suite: Suite = {
  process: 'Warm',
  rows,
  withoutRow: { 'It has no input with a size.': ['isError', 'ZooKeeperError', 'OPEN', 'READ_ONLY', 'permission'] },
}
