/** A leader whose tree has reached its memory limit refuses growth, and nothing else. */
import { expect, it } from 'vitest'
import { READ_ONLY } from '../../src/service/acl.js'
import { empty } from '../../src/service/database.js'
import { errorCode } from '../../src/service/error.js'
import { heapBytesOf } from '../../src/service/footprint.js'
import { MAX_PACKED_BYTES } from '../../src/service/packed.js'
import type { Request } from '../../src/service/request.js'
import { Ensemble } from './ensemble.js'
import { closeSession, create, createEphemeral, exists, getData, remove, setData } from './requests.js'

const { OK, NODEEXISTS, NONODE, RUNTIMEINCONSISTENCY, SYSTEMERROR } = errorCode
const VALUE = 'v'.repeat(5000)

/** Returns an ensemble whose tree, with `/a` and the ephemeral `/e`, has exactly reached its limit. */
const startFull = () => {
  const treeBytes = empty.tree.footprint.bytes + 20_000
  const ensemble = Ensemble.started({ participants: 3, limits: { treeBytes } })
  const client = ensemble.connect(ensemble.followers[0] ?? 1)
  client.request(create('/a', VALUE))
  client.request(createEphemeral('/e'))
  client.request(setData('/e', VALUE))
  const free = treeBytes - ensemble.server(ensemble.leader).database.tree.footprint.bytes
  expect(client.request(setData('/e', VALUE + 'e'.repeat(free)))?.error).toBe(OK)
  return { client, ensemble }
}

const LONGER_ACL = [...READ_ONLY, { permissions: 31, id: { scheme: 'ip', id: '10.0.0.1' } }]

it.each<[string, Request, number]>([
  ['a create', create('/b'), SYSTEMERROR],
  ['an ephemeral create', createEphemeral('/b'), SYSTEMERROR],
  ['a longer value', setData('/a', `${VALUE}v`), SYSTEMERROR],
  ['a new ACL', { op: 'setACL', path: '/a', acl: LONGER_ACL, version: -1 }, SYSTEMERROR],
  ['a create of an existing node', create('/a'), NODEEXISTS],
  ['a value of the same length', setData('/a', VALUE), OK],
  ['a shorter value', setData('/a', ''), OK],
  ['a delete', remove('/a'), OK],
  ['a read', getData('/a'), OK],
])('responds to %s at the limit', (_, request, error) => {
  expect(startFull().client.request(request)?.error).toBe(error)
})

/** Returns a client of an ensemble whose tree, with the large value in `/a`, has exactly reached its share of the heap. */
const startWithFullHeap = () => {
  const start = (treeHeapBytes: number) => {
    const ensemble = Ensemble.started({ participants: 1, limits: { treeHeapBytes } })
    const client = ensemble.connect(1)
    expect(client.request(create('/a', VALUE))?.error).toBe(OK)
    return { client, heapBytes: heapBytesOf(ensemble.server(1).database.tree.footprint) }
  }
  return start(start(Infinity).heapBytes).client
}

it.each<[string, Request, number]>([
  ['a create', create('/b'), SYSTEMERROR],
  ['a much longer value', setData('/a', VALUE.repeat(100)), OK],
  ['a shorter value that moves to the heap', setData('/a', 'v'.repeat(MAX_PACKED_BYTES)), OK],
])('responds to %s when only the heap is full', (_, request, error) => {
  expect(startWithFullHeap().request(request)?.error).toBe(error)
})

it('refuses to exchange a large value for small znodes when the heap is full', () => {
  const operations = [remove('/a'), ...['/b', '/c', '/d', '/e'].map((path) => create(path))]
  const client = startWithFullHeap()
  client.request({ op: 'multi', operations })
  expect([exists('/a'), exists('/b')].map((each) => client.request(each)?.error)).toEqual([OK, NONODE])
})

it('checks the total effect of a multi', () => {
  const { client } = startFull()
  const growing = [remove('/a'), create('/b', VALUE), create('/c')]
  expect(client.request({ op: 'multi', operations: growing })?.body).toMatchObject({
    results: [{ error: OK }, { error: SYSTEMERROR }, { error: RUNTIMEINCONSISTENCY }],
  })
  expect(client.request(exists('/b'))?.error).toBe(NONODE)
  client.request({ op: 'multi', operations: [create('/b', VALUE), remove('/a')] })
  expect(client.request(exists('/b'))?.error).toBe(OK)
})

it('opens and closes sessions at the limit, and accepts growth once there is room', () => {
  const { client, ensemble } = startFull()
  const operator = ensemble.connect(ensemble.leader)
  expect([create('/b'), create('/c')].map((each) => operator.request(each)?.error)).toEqual([SYSTEMERROR, SYSTEMERROR])
  expect(ensemble.logged(ensemble.leader, 'tree.full')).toHaveLength(1)
  client.request(closeSession)
  expect(operator.request(create('/b'))?.error).toBe(OK)
})

it('refuses a new session at the session limit, until another one ends', () => {
  const ensemble = Ensemble.started({ participants: 3, limits: { sessions: 1 } })
  const first = ensemble.connect(1)
  expect(ensemble.connect(2).session).toBeUndefined()
  first.request(closeSession)
  expect(ensemble.connect(2).request(exists('/'))?.error).toBe(OK)
})

it('warns about a full tree once per minute', () => {
  const ensemble = Ensemble.started({ participants: 1, limits: { treeBytes: 0 } })
  const client = ensemble.connect(1, { timeoutMs: 40_000 })
  const counts = [0, 30_000, 29_999, 1].map((waitMs) => {
    ensemble.advance(waitMs)
    client.request(create('/a'))
    return ensemble.logged(1, 'tree.full').length
  })
  expect(counts).toEqual([1, 1, 1, 2])
})
