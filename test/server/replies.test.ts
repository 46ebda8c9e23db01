/** The estimates by which a server bounds the replies of one step. */
import { expect, it } from 'vitest'
import { ZERO } from '../../src/core/zxid.js'
import { localWeight, sizeOf } from '../../src/server/replies.js'
import { empty } from '../../src/service/database.js'
import { errorCode } from '../../src/service/error.js'
import { read } from '../../src/service/read.js'
import type { Request } from '../../src/service/request.js'
import type { ClientMessage, ResponseBody } from '../../src/service/response.js'
import { encodeClientMessage } from '../../src/wire/client.js'
import { Writer } from '../../src/wire/jute.js'
import { configOf } from './ensemble.js'
import { create, exists, sync } from './requests.js'

const root = read(empty, { ids: [], sessionId: 1n }, { op: 'exists', path: '/', watch: false }).body
const stat = root?.op === 'exists' ? root.stat : expect.fail()
const path = '/'.padEnd(200, 'p')
const data = new Uint8Array(300)
const many = <T>(item: T): readonly T[] => Array.from({ length: 50 }, () => item)

const BODIES: readonly (ResponseBody | undefined)[] = [
  undefined,
  { op: 'create', path },
  { op: 'create2', path, stat },
  { op: 'sync', path },
  { op: 'sync', path: null },
  { op: 'setData', stat },
  { op: 'exists', stat },
  { op: 'getACL', acl: many({ permissions: 1, id: { scheme: 'digest', id: 'bob:hash' } }), stat },
  { op: 'getAllChildrenNumber', count: 1 },
  { op: 'addWatch' },
  { op: 'sasl', token: data },
  { op: 'sasl', token: null },
  { op: 'whoAmI', clients: many({ scheme: 'digest', user: 'bob' }) },
  { op: 'getData', data, stat },
  { op: 'getData', data: null, stat },
  { op: 'reconfig', data, stat },
  { op: 'getChildren', children: many('child') },
  { op: 'getChildren2', children: many('child'), stat },
  { op: 'getEphemerals', paths: many('/node') },
  { op: 'multi', results: many({ op: 'create2', path, stat }) },
  { op: 'multi', results: many({ op: 'error', error: errorCode.NONODE }) },
  { op: 'multiRead', results: many({ op: 'getData', data, stat }) },
  { op: 'multiRead', results: many({ op: 'error', error: errorCode.NONODE }) },
]

it.each<ClientMessage>([
  { kind: 'ConnectResponse', timeoutMs: 1, sessionId: 1n, password: new Uint8Array(16), readOnly: false },
  { kind: 'WatchNotification', type: 'NodeCreated', path, zxid: ZERO },
  ...BODIES.map((body) => ({ kind: 'Reply', xid: 1, zxid: ZERO, error: errorCode.OK, body }) as const),
])('estimates roughly the encoded size of a message (case %#)', (message) => {
  const writer = new Writer()
  encodeClientMessage(writer, message)
  // Only an ACL's count is missing from the estimate.
  expect(sizeOf(message)).toBeGreaterThanOrEqual(writer.length - 4)
  expect(sizeOf(message)).toBeLessThan(2 * writer.length + 100)
})

const restoring = (count: number): Request => ({
  op: 'setWatches',
  relativeZxid: ZERO,
  dataWatches: [],
  childWatches: [],
  existWatches: Array.from({ length: count }, () => '/a'),
})

it.each<[string, number, Request]>([
  ['a write', 0, create('/a')],
  ['a sync', 0, sync],
  ['a read', 1, exists('/a')],
  ['an empty multiRead', 1, { op: 'multiRead', operations: [] }],
  ['50 reads', 50, { op: 'multiRead', operations: many({ op: 'getData', path, watch: false }) }],
  ['an empty setWatches', 1, restoring(0)],
  ['the watches of one step', 10, restoring(40)],
])('weighs %s as %i of the 10 responses of a step', (_, weight, request) => {
  const config = configOf({ participants: 1, limits: { answersPerStep: 10, watchesPerStep: 40 } }, 1)
  expect(localWeight(config, request)).toBe(weight)
})

it.each<[string, (count: number, text: string) => ResponseBody]>([
  ['create', (_, text) => ({ op: 'create', path: text })],
  ['sync', (_, text) => ({ op: 'sync', path: text })],
  ['sasl', (count) => ({ op: 'sasl', token: new Uint8Array(count) })],
  ['getData', (count) => ({ op: 'getData', data: new Uint8Array(count), stat })],
  [
    'getACL',
    (count, id) => ({ op: 'getACL', acl: many({ permissions: 1, id: { scheme: id, id } }).slice(-count), stat }),
  ],
  ['whoAmI', (count, user) => ({ op: 'whoAmI', clients: many({ scheme: user, user }).slice(-count) })],
  ['getChildren', (count, text) => ({ op: 'getChildren', children: many(text).slice(-count) })],
  ['multi', (_, text) => ({ op: 'multi', results: many({ op: 'create', path: text }) })],
])('estimates exactly how a reply to %s grows', (_, bodyOf) => {
  const [short, long] = [bodyOf(1, '/a'), bodyOf(9, path)].map((body) => {
    const [message, writer] = [{ kind: 'Reply', xid: 1, zxid: ZERO, error: errorCode.OK, body } as const, new Writer()]
    encodeClientMessage(writer, message)
    return sizeOf(message) - writer.length
  })
  expect(long).toBe(short)
})
