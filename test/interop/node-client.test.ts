/** Runs a third-party Node.js client against real servers, including a leader crash. */
import { describe, expect, it } from 'vitest'
import type { Client, WatchEvent } from '../support/client.js'
import { connect, nameOf } from '../support/client.js'
import { makeEnsemble } from '../support/ensemble.js'
import { expectEqualTrees } from '../support/trees.js'
import { untilTrue, within } from '../support/wait.js'
import { startWriting } from '../support/writer.js'

const NODES = 10_000
const CONCURRENCY = 200

describe('node-zookeeper-client', () => {
  it('creates and reads 10,000 nodes over three servers', { tags: 'full' }, async () => {
    const ensemble = await makeEnsemble()
    await ensemble.start()
    const clients = await Promise.all(ensemble.servers.map(({ address }) => connect(address)))
    const clientOf = (index: number): Client => elementOf(clients, index)
    for (let group = 0; group < 10; group += 1) await clientOf(group).create(`/group-${group}`)
    const pathOf = (index: number): string => `/group-${index % 10}/node-${index}`

    await inParallel(NODES, async (index) => {
      expect(await clientOf(index).create(pathOf(index), `data of ${index}`)).toBe(pathOf(index))
    })
    await Promise.all(clients.map((client) => client.settle()))
    // Read each node from a different server than the one that received the write.
    await inParallel(NODES, async (index) => {
      const { data, stat } = await clientOf(index + 1).get(pathOf(index))
      expect(data?.toString()).toBe(`data of ${index}`)
      expect(stat.version).toBe(0)
    })
    const tree = await expectEqualTrees(ensemble)
    expect([...tree.keys()].filter((path) => path.includes('/node-'))).toHaveLength(NODES)
  })

  it('grants a lock to one client at a time, in queue order', async () => {
    const ensemble = await makeEnsemble()
    await ensemble.start()
    const first = await connect(ensemble.server(1).address)
    await first.create('/lock')
    const clients = await Promise.all(
      Array.from({ length: 9 }, (_, index) => connect(elementOf(ensemble.servers, index).address)),
    )
    let holders = 0
    const order: string[] = []
    await Promise.all(
      clients.map(async (client) => {
        const own = await acquire(client, '/lock')
        holders += 1
        expect(holders).toBe(1)
        order.push(own)
        // Simulate work while holding the lock.
        await client.settle()
        holders -= 1
        // Closing the session also releases the lock.
        if (order.length % 2 === 0) await client.close()
        else await client.remove(`/lock/${own}`)
      }),
    )
    expect(order).toHaveLength(9)
    expect(order).toEqual(order.toSorted())
    await first.settle()
    expect(await first.children('/lock')).toEqual([])
  })

  it('receives exactly one event per watch', async () => {
    const ensemble = await makeEnsemble()
    await ensemble.start()
    const watching = await connect(ensemble.server(1).address)
    const writing = await connect(ensemble.server(2).address)
    const events: string[] = []
    const note =
      (kind: string) =>
      ({ name, path }: WatchEvent): void =>
        void events.push(`${kind} ${name} ${path}`)
    await writing.create('/watched', 'old')
    await watching.settle()
    await watching.get('/watched', note('data'))
    await watching.children('/watched', note('children'))
    expect(await watching.exists('/absent', note('exists'))).toBe(false)

    for (const data of ['new', 'newer']) await writing.setData('/watched', data)
    for (const name of ['one', 'two']) await writing.create(`/watched/${name}`)
    await writing.create('/absent')
    await writing.remove('/absent')
    await writing.create('/absent')
    // A watch event arrives before any response that reflects the change.
    await watching.settle()
    expect(events).toEqual([
      'data NODE_DATA_CHANGED /watched',
      'children NODE_CHILDREN_CHANGED /watched',
      'exists NODE_CREATED /absent',
    ])
  })
})

describe('kill -9 of the leader under load', () => {
  it('does not lose any acknowledged write, and leaves all trees equal after recovery', { tags: 'full' }, async () => {
    // The session that is pinned to the killed server must outlast a slow restart.
    const sessionTimeoutMs = 120_000
    const ensemble = await makeEnsemble({ settings: { maxSessionTimeout: sessionTimeoutMs } })
    await ensemble.start()
    const client = await connect(ensemble.connectString)
    await client.create('/load')
    // The first client can fail over. Each of the others is pinned to one server.
    const others = await Promise.all(ensemble.servers.map(({ address }) => connect(address, { sessionTimeoutMs })))
    const writers = await Promise.all(
      [client, ...others].map(async (each, index) => {
        await each.create(`/load/${index}`)
        return startWriting(each, `/load/${index}`, 20)
      }),
    )
    const [writer] = writers
    await untilTrue('all clients have started writing', () =>
      writers.every(({ acknowledged }) => acknowledged().length > 200),
    )

    const killed = await ensemble.leader()
    await killed.kill()
    const before = writer?.acknowledged().length ?? 0
    await untilTrue('the client writes again', () => (writer?.acknowledged().length ?? 0) > before + 200)
    expect((await ensemble.leader()).id).not.toBe(killed.id)
    const whileDown = writers.flatMap(({ acknowledged }) => [...acknowledged()])
    killed.start()
    await killed.waitUntilServing()
    await untilTrue('all clients write again', () => writers.every(({ acknowledged }) => acknowledged().length > 400))
    await Promise.all(writers.map((each) => each.stop()))

    const tree = await expectEqualTrees(ensemble)
    const acknowledged = writers.flatMap((each) => each.acknowledged())
    expect(acknowledged.length).toBeGreaterThan(whileDown.length)
    expect(acknowledged.filter((path) => !tree.has(path))).toEqual([])
  })
})

/** Selects an element in round-robin order. */
const elementOf = <A>(elements: readonly A[], index: number): A => {
  const element = elements[index % elements.length]
  if (element === undefined) throw new Error('no elements')
  return element
}

/** Calls `run` for each index, with bounded concurrency. */
const inParallel = async (count: number, run: (index: number) => Promise<void>): Promise<void> => {
  let next = 0
  const loop = async (): Promise<void> => {
    while (next < count) await run(next++)
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, loop))
}

/**
 * Acquires a lock using the standard ZooKeeper recipe, which watches only the predecessor. Returns the name of the lock
 * node.
 */
const acquire = async (client: Client, lock: string): Promise<string> => {
  const own = (await client.create(`${lock}/place-`, undefined, 'EPHEMERAL_SEQUENTIAL')).slice(lock.length + 1)
  for (;;) {
    const queue = (await client.children(lock)).toSorted()
    const predecessor = queue[queue.indexOf(own) - 1]
    if (predecessor === undefined) return own
    let gone: () => void = () => undefined
    const change = new Promise<void>((resolve) => (gone = resolve))
    const isThere = await client.get(`${lock}/${predecessor}`, gone).then(
      () => true,
      (error: unknown) => {
        if (nameOf(error) !== 'NO_NODE') throw error
        return false
      },
    )
    if (isThere) await within(`the deletion of ${predecessor}`, change)
  }
}
