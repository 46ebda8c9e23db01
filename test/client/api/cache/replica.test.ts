/** Tests the requests of a cache, against scripted responses that no simulated server gives on demand. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { BATCH_READS, MAX_IN_FLIGHT } from '../../../../src/client/api/cache/batch-reader.js'
import { EventFeed } from '../../../../src/client/api/cache/event-feed.js'
import { STAT_BYTES } from '../../../../src/client/api/cache/refresh.js'
import { AUDIT_MS, AUDIT_NODES, Replica } from '../../../../src/client/api/cache/replica.js'
import { RETRY_MS } from '../../../../src/client/api/retry.js'
import type { ErrorName } from '../../../../src/service/error.js'
import type { Request } from '../../../../src/service/request.js'
import type { ResponseBody } from '../../../../src/service/response.js'
import { at } from '../../driver.js'
import type { ScriptedSession } from '../scripted-session.js'
import { connected, DATA, STAT, track } from '../scripted-session.js'
import { MAP_INSERTIONS } from '../../../support/map-insertions.js'

const LEAF = { op: 'getData', data: null, stat: STAT } as const

/** Starts a replica of `/r`, and responds until it asks for the data of that node's children. */
const start = async (childCount: number): Promise<readonly [ScriptedSession, Replica]> => {
  const script = await connected()
  const replica = new Replica(script.client, script.session, '/r')
  await script.respond('OK')
  await script.respond({ ...LEAF, stat: { ...STAT, childCount } })
  const children = Array.from({ length: childCount }, (_, index) => `${index}`)
  if (childCount > 0) await script.respond({ op: 'getChildren', children })
  return [script, replica]
}

const leavesFor = (request: Request): ResponseBody =>
  request.op === 'multiRead' ? { op: 'multiRead', results: request.operations.map(() => LEAF) } : LEAF

/** Responds as if every node were a leaf. Returns the paths that were read, and the most requests in flight. */
const drain = async (script: ScriptedSession) => {
  const paths: unknown[] = []
  let mostInFlight = 0
  while (script.requests.length > 0) {
    const { requests } = script
    mostInFlight = Math.max(mostInFlight, requests.length)
    for (const request of requests)
      for (const read of request.op === 'multiRead' ? request.operations : [request])
        paths.push('path' in read && read.path)
    await script.respond(...requests.map(leavesFor))
  }
  return { paths, mostInFlight }
}

it('loads 100,000 nodes with one read each, and bounded requests in flight', { tags: 'gate' }, async () => {
  const [script, replica] = await start(100_000)
  expect(script.requests[0]).toHaveProperty('operations.length', BATCH_READS)
  const { paths, mostInFlight } = await drain(script)
  expect([paths.length, mostInFlight]).toEqual([100_000, MAX_IN_FLIGHT])
  expect([replica.state, replica.view.size]).toEqual(['current', 100_001])
})

it('audits a bounded number of nodes per interval, and all of them in turn', async () => {
  const [script, replica] = await start(AUDIT_NODES + 1)
  await drain(script)
  await script.elapse(AUDIT_MS)
  const first = await drain(script)
  await script.elapse(AUDIT_MS)
  const second = await drain(script)
  expect([first.paths.length, new Set([...first.paths, ...second.paths]).size]).toEqual([
    AUDIT_NODES,
    replica.view.size,
  ])
})

it.each(['UNIMPLEMENTED', 'MARSHALLINGERROR', 'THROTTLEDOP'] as const)(
  'reads the nodes singly if a multiRead fails with %s',
  async (error) => {
    const [script, replica] = await start(2)
    await script.respond(error)
    expect([await drain(script), replica.state]).toEqual([
      { paths: ['/app/r/0', '/app/r/1'], mostInFlight: 1 },
      'current',
    ])
  },
)

it('reads the nodes singly if the response to a multiRead costs the connection', async () => {
  const [script] = await start(2)
  await script.disconnect()
  await script.accept()
  expect(script.ops).toEqual(['setWatches2', 'getData'])
})

it('repeats a throttled read, and stops at any other error', async () => {
  const [script, replica] = await start(1)
  await script.respond('THROTTLEDOP')
  await script.elapse(RETRY_MS)
  expect([script.ops, replica.state]).toEqual([['getData'], 'stale'])
  await script.respond('SYSTEMERROR')
  expect([replica.state, replica.signal.reason]).toMatchObject(['closed', { code: 'SYSTEMERROR', path: '/r/0' }])
  expect([script.ops, script.timers.size]).toEqual([['removeWatches'], 0])
})

it('keeps a node after NodeDeleted until a read confirms that, because the next server may still have it', async () => {
  const [script, replica] = await start(0)
  await script.fire('NodeDeleted', '/app/r')
  expect(replica.view.size).toBe(1)
  await script.respond('NONODE')
  expect(replica.view.size).toBe(0)
})

it('fails on a server that lacks addWatch', async () => {
  const script = await connected()
  const call = track(script.client.cache('/r'))
  await script.respond('UNIMPLEMENTED')
  expect([call.status, script.ops, script.timers.size]).toEqual(['UNIMPLEMENTED refused', [], 0])
})

it('stops if another watch on its root has replaced its own, as on ZooKeeper 3.8', async () => {
  const [script, replica] = await start(0)
  track(script.client.get('/r', () => undefined))
  await script.respond(DATA)
  expect(script.requests).toEqual([{ op: 'checkWatches', path: '/app/r', watcherType: 5 }])
  await script.respond('MARSHALLINGERROR')
  expect(replica.signal.reason).toMatchObject({ code: 'UNIMPLEMENTED', path: '/r' })
})

it.each([
  ['OK', [], 'current'],
  ['NOWATCHER', ['addWatch'], 'stale'],
] as const)('after %s for the check of its watch, sends %j and is %s', async (result, ops, state) => {
  const [script, replica] = await start(0)
  track(script.client.get('/other', () => undefined))
  await script.respond(DATA)
  expect(script.ops).toEqual([])
  track(script.client.get('/r', () => undefined))
  await script.respond(DATA)
  await script.respond(result)
  expect([script.ops, replica.state]).toEqual([ops, state])
})

it('lists the children only of a node that is new, and drops it if it is gone by then', async () => {
  const [script, replica] = await start(0)
  const parent = { ...LEAF, stat: { ...STAT, childCount: 1 } }
  const listings = []
  for (const path of ['/app/r', '/app/r/no/parent', '/app/r/new']) {
    await script.fire('NodeCreated', path)
    await script.respond(parent)
    listings.push(script.ops)
  }
  expect([listings, replica.view.paths()]).toEqual([
    [[], [], ['getChildren']],
    ['/r', '/r/new'],
  ])
  await script.respond('NONODE')
  expect(replica.view.paths()).toEqual(['/r'])
})

it('reports new data even without a new zxid, as in the usage of a quota', async () => {
  const [script, replica] = await start(0)
  const changes: unknown[] = []
  replica.view.listeners.add((path) => changes.push(replica.view.get(path)?.data.toString()))
  for (const text of ['', 'ab', 'ab', 'ac', 'acd']) {
    await script.fire('NodeDataChanged', '/app/r')
    await script.respond({ ...LEAF, data: Buffer.from(text) })
  }
  expect(changes).toEqual(['ab', 'ac', 'acd'])
})

it('looks for a missing root at each audit', async () => {
  const [script, replica] = await start(0)
  await script.fire('NodeDeleted', '/app/r')
  await script.respond('NONODE')
  await script.elapse(AUDIT_MS)
  expect([(await drain(script)).paths, replica.view.size]).toEqual([['/app/r'], 1])
})

it('stays stale after a round that a connection loss has interrupted, until it has read every node again', async () => {
  const [script, replica] = await start(1)
  await script.disconnect()
  await script.accept()
  await script.elapse(RETRY_MS)
  await script.respond('OK', LEAF)
  expect([replica.state, (await drain(script)).paths, replica.state]).toEqual([
    'stale',
    ['/app/r', '/app/r/0'],
    'current',
  ])
})

it('sets its watch again if the connection is lost before the response', async () => {
  const script = await connected()
  const call = track(script.client.cache('/r'))
  await script.disconnect()
  await script.accept()
  await script.elapse(RETRY_MS)
  expect(script.ops).toEqual(['addWatch'])
  for (const response of ['OK', LEAF, 'OK'] as const) await script.respond(response)
  expect([call.status, JSON.stringify(call.value)]).toEqual(['done', '{"path":"/r","state":"current"}'])
})

const LARGE = { ...LEAF, data: new Uint8Array(STAT_BYTES + 1) }

it.each<readonly [string, ErrorName | ResponseBody, readonly string[]]>([
  ['is unchanged', { op: 'exists', stat: STAT }, []],
  ['has children, which may have been hidden', { op: 'exists', stat: { ...STAT, childCount: 1 } }, ['getChildren']],
  ['has a new zxid', { op: 'exists', stat: { ...STAT, mzxid: at(1) } }, ['getData']],
  // ZooKeeper 3.8.0 returns the stat of a node that the client may not read.
  ['has a new ACL', { op: 'exists', stat: { ...STAT, aversion: 1 } }, ['getData']],
  ['is hidden', 'NOAUTH', ['getData']],
  ['is gone', 'NONODE', ['getData']],
])('after a reconnect, reads only what it needs of a large node that %s', async (_, response, ops) => {
  const [script] = await start(0)
  await script.fire('NodeDataChanged', '/app/r')
  await script.respond(LARGE)
  await script.disconnect()
  await script.accept()
  await script.respond('OK')
  expect(script.ops).toEqual(['exists'])
  await script.respond(response)
  expect(script.ops).toEqual(ops)
})

it('remembers the version of a new ACL, and does not download the data at the next audit', async () => {
  const [script] = await start(0)
  const stat = { ...STAT, aversion: 1 }
  for (const node of [LARGE, { ...LARGE, stat }]) {
    await script.fire('NodeDataChanged', '/app/r')
    await script.respond(node)
  }
  await script.elapse(AUDIT_MS)
  await script.respond({ op: 'exists', stat })
  expect(script.ops).toEqual([])
})

it('never uses a long path as the key of a Map or a Set, which V8 would search linearly', async () => {
  const [script, replica] = await start(0)
  const path = '/r/'.padEnd(20_000, 'n')
  const spies = [...MAP_INSERTIONS.map((name) => vi.spyOn(Map.prototype, name)), vi.spyOn(Set.prototype, 'add')]
  onTestFinished(() => void vi.restoreAllMocks())
  await new EventFeed(replica, script.session, undefined).run().next()
  await script.fire('NodeCreated', `/app${path}`)
  await script.respond(LEAF)
  track(script.client.get(path, () => undefined))
  await script.respond(DATA)
  const longKeys = spies.flatMap(({ mock }) =>
    mock.calls.filter(([key]) => typeof key === 'string' && key.endsWith(path)),
  )
  expect([replica.view.size, longKeys.length]).toEqual([2, 0])
})
