/** Tests the request that each method sends under the chroot /app, and the result that it makes of the response. */
import { describe, expect, it, vi } from 'vitest'
import type { Client } from '../../../src/client/api/index.js'
import { OPEN, operation, READ_ONLY } from '../../../src/client/api/index.js'
import { statOf } from '../../../src/client/api/stat.js'
import { UNTRUSTED, zxid } from '../../../src/core/zxid.js'
import { errorCode } from '../../../src/service/error.js'
import type { ErrorName } from '../../../src/service/error.js'
import type { Request } from '../../../src/service/request.js'
import type { ResponseBody } from '../../../src/service/response.js'
import { messageWith } from '../../support/messages.js'
import { connected, STAT, track } from './scripted-session.js'

type Send = (client: Client) => Promise<unknown>
type Response = ErrorName | ResponseBody

const [path, stat] = ['/app/a', statOf(STAT)]
const data = new TextEncoder().encode('text')
const clients = [{ scheme: 'ip', user: '::1' }]

it.each<readonly [Request, Send, Response, unknown]>([
  [
    { op: 'createContainer', path, data, acl: OPEN, flags: 4 },
    (client) => client.create('/a', 'text', { container: true }),
    { op: 'create2', path, stat: STAT },
    '/a',
  ],
  [
    { op: 'setData', path, data: null, version: -1 },
    (client) => client.set('/a', null),
    { op: 'setData', stat: STAT },
    stat,
  ],
  [{ op: 'exists', path, watch: false }, (client) => client.exists('/a'), 'NONODE', undefined],
  [
    { op: 'getChildren', path, watch: true },
    (client) => client.children('/a', { watch: vi.fn() }),
    { op: 'getChildren', children: ['b'] },
    ['b'],
  ],
  [
    { op: 'getAllChildrenNumber', path },
    (client) => client.descendantCount('/a'),
    { op: 'getAllChildrenNumber', count: 3 },
    3,
  ],
  [{ op: 'sync', path: '/app' }, (client) => client.sync(), 'OK', undefined],
  [
    { op: 'getACL', path },
    (client) => client.getAcl('/a'),
    { op: 'getACL', acl: OPEN, stat: STAT },
    { acl: OPEN, stat },
  ],
  [
    { op: 'setACL', path, acl: READ_ONLY, version: 2 },
    (client) => client.setAcl('/a', READ_ONLY, { version: 2 }),
    { op: 'setData', stat: STAT },
    stat,
  ],
  [{ op: 'auth', scheme: 'digest', auth: data }, (client) => client.addAuth('digest', 'text'), 'OK', undefined],
  [{ op: 'whoAmI' }, (client) => client.whoami(), { op: 'whoAmI', clients }, clients],
  [
    { op: 'getEphemerals', prefix: '/app' },
    (client) => client.ephemerals(),
    { op: 'getEphemerals', paths: [path, '/apple'] },
    ['/a'],
  ],
  [
    { op: 'getData', path: '/zookeeper/config', watch: false },
    (client) => client.config(),
    { op: 'getData', data, stat: STAT },
    { text: 'text', stat },
  ],
  [
    { op: 'reconfig', joining: 'x,y', leaving: '1,2', newMembers: null, fromConfig: UNTRUSTED },
    (client) => client.reconfig({ joining: ['x', 'y'], leaving: [1, 2] }),
    { op: 'reconfig', data, stat: STAT },
    { text: 'text', stat },
  ],
  [
    { op: 'reconfig', joining: null, leaving: null, newMembers: 'x', fromConfig: zxid(1, 3) },
    (client) => client.reconfig({ members: ['x'], version: 0x100000003n }),
    { op: 'reconfig', data: null, stat: STAT },
    { text: '', stat },
  ],
  [{ op: 'addWatch', path, mode: 0 }, (client) => client.addWatch('/a', vi.fn()), 'OK', undefined],
  [{ op: 'addWatch', path, mode: 1 }, (client) => client.addWatch('/a', vi.fn(), { recursive: true }), 'OK', undefined],
  [
    {
      op: 'multi',
      operations: [
        { op: 'createContainer', path, data, acl: OPEN, flags: 4 },
        { op: 'check', path, version: -1 },
        { op: 'delete', path, version: -1 },
      ],
    },
    (client) =>
      client.multi([
        operation.create('/a', 'text', { container: true }),
        operation.check('/a'),
        operation.delete('/a'),
      ]),
    { op: 'multi', results: [{ op: 'create2', path, stat: STAT }, { op: 'check' }, { op: 'delete' }] },
    [{ op: 'create2', path: '/a', stat }, { op: 'check' }, { op: 'delete' }],
  ],
])('sends %o and converts its response', async (request, send, response, value) => {
  const script = await connected()
  const call = track(send(script.client))
  expect(script.requests).toEqual([request])
  await script.respond(response)
  expect(call).toEqual({ status: 'done', value })
})

it.each<readonly [string, Send, ErrorName, object]>([
  ['the path without the chroot', (client) => client.exists('/a'), 'NOAUTH', { path: '/a' }],
  ['no path if it has none', (client) => client.whoami(), 'UNIMPLEMENTED', { path: undefined }],
  ['the option for missing parents', (client) => client.create('/a'), 'NONODE', { message: messageWith('recursive') }],
  ['the scheme', (client) => client.addAuth('digest', ''), 'AUTHFAILED', { message: messageWith('digest') }],
  ['where SASL belongs', (client) => client.addAuth('sasl', ''), 'AUTHFAILED', { message: messageWith('connect()') }],
])('the error of a refused request names %s', async (_, send, code, value) => {
  const script = await connected()
  const call = track(send(script.client))
  await script.respond(code)
  expect(call).toMatchObject({ status: `${code} refused`, value })
})

it.each<readonly [string, Send, Response]>([
  ['no body', (client) => client.descendantCount('/a'), 'OK'],
  ['the body of another request', (client) => client.descendantCount('/a'), { op: 'addWatch' }],
  [
    'a failure without an error code',
    (client) => client.multi([operation.check('/a')]),
    { op: 'multi', results: [{ op: 'error', error: errorCode.OK }] },
  ],
])('returns no result for a response with %s', async (_, send, response) => {
  const script = await connected()
  const call = track(send(script.client))
  await script.respond(response)
  expect(call.status).toBe('bug')
})

it('sends the ACL and the credential as they were at the time of the call', async () => {
  const script = await connected()
  const [entry, auth] = [{ permissions: 1, id: { scheme: 'world', id: 'anyone' } }, Uint8Array.of(1)]
  const { client } = script
  void Promise.all([client.create('/a', '', { acl: [entry] }), client.setAcl('/a', [entry]), client.addAuth('x', auth)])
  entry.id.id = 'changed'
  auth.fill(2)
  expect(script.requests).toMatchObject([{ acl: READ_ONLY }, { acl: READ_ONLY }, { auth: Uint8Array.of(1) }])
})

describe('mkdirp', () => {
  it.each<readonly [string, readonly ErrorName[], string]>([
    ['the first error other than NONODE', ['QUOTAEXCEEDED'], 'QUOTAEXCEEDED refused'],
    ['the root', ['NONODE', 'NONODE'], 'NONODE refused'],
    ['a parent that is deleted again', ['NONODE', 'OK', 'NONODE'], 'NONODE refused'],
  ])('stops at %s', async (_, responses, status) => {
    const script = await connected()
    const call = track(script.client.mkdirp('/a'))
    for (const response of responses) await script.respond(response)
    expect([call.status, script.ops]).toEqual([status, []])
  })

  it('needs only one entry of the ACL to grant CREATE', async () => {
    const script = await connected()
    const calls = [READ_ONLY, [...READ_ONLY, ...OPEN]].map((acl) => track(script.client.mkdirp('/a', { acl })))
    await script.respond('OK')
    expect(calls).toMatchObject([{ status: 'BADARGUMENTS unsent', value: { path: '/a' } }, { status: 'done' }])
  })
})
