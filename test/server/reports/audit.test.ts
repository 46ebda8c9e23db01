/** The audit log records a change when the server responds or the client disconnects. */
import { expect, it } from 'vitest'
import type { AuditEntry } from '../../../src/server/effect.js'
import { READ_ONLY } from '../../../src/service/acl.js'
import type { Request } from '../../../src/service/request.js'
import { Ensemble } from '../ensemble.js'
import {
  bytes,
  closeSession,
  create,
  createContainer,
  createEphemeral,
  getData,
  reconfig,
  remove,
  setData,
} from '../requests.js'

const start = () => {
  const ensemble = Ensemble.started({ participants: 3, serving: { isAudited: true } })
  const [id = 0] = ensemble.followers
  const client = ensemble.connect(id)
  const entries = (): readonly AuditEntry[] =>
    ensemble.effects(id).flatMap((effect) => (effect.kind === 'Audited' ? effect.entries : []))
  /** Returns the operation, path and result of each entry. */
  const summary = () => entries().map(({ operation, path, result }) => [operation, path, result])
  return { ensemble, client, entries, summary }
}

it('records the user, address and result of writes, and omits reads', () => {
  const { client, entries, summary } = start()
  client.request(create('/a'))
  client.request(getData('/a'))
  client.request(remove('/none'))
  expect(summary()).toEqual([
    ['create', '/a', 'success'],
    ['delete', '/none', 'failure'],
  ])
  expect(entries()[0]).toMatchObject({
    session: client.session?.sessionId,
    users: ['127.0.0.1'],
    address: '127.0.0.1',
    nodeType: 'persistent',
  })
})

it('names each kind of change, and the users of the client', () => {
  const { client, entries } = start()
  client.request({ op: 'auth', scheme: 'digest', auth: bytes('bob:secret') })
  const requests: readonly Request[] = [
    { ...create('/s-'), op: 'create2', flags: 2 },
    createContainer('/c'),
    { ...create('/t'), op: 'createTTL', flags: 5, ttlMs: 1000n },
    { ...create('/bad'), flags: 99 },
    setData('/c', 'x'),
    { op: 'setACL', path: '/c', acl: READ_ONLY, version: -1 },
    { op: 'setACL', path: '/t', acl: null, version: -1 },
    reconfig({ leaving: '1' }),
    closeSession,
  ]
  for (const request of requests) client.request(request)
  const origin = { session: client.session?.sessionId, users: ['127.0.0.1', 'bob'], address: '127.0.0.1' }
  expect(entries()).toEqual(
    [
      { operation: 'create', path: '/s-0000000000', nodeType: 'persistent_sequential', result: 'success' },
      { operation: 'create', path: '/c', nodeType: 'container', result: 'success' },
      { operation: 'create', path: '/t', nodeType: 'persistent_with_ttl', result: 'success' },
      { operation: 'create', path: '/bad', nodeType: 'unknown', result: 'failure' },
      { operation: 'setData', path: '/c', result: 'success' },
      { operation: 'setAcl', path: '/c', acl: READ_ONLY, result: 'success' },
      { operation: 'setAcl', path: '/t', acl: [], result: 'failure' },
      { operation: 'reconfig', result: 'failure' },
    ].map((entry) => ({ ...origin, ...entry })),
  )
})

it.each([true, false])('records a reconfiguration if auditing is enabled: %s', (isAudited) => {
  const ensemble = Ensemble.started({ participants: 2, joiners: 1, serving: { isAudited } })
  const client = ensemble.connect(2)
  client.request(reconfig({ joining: 'server.3=127.0.0.1:2891:3891:observer;2183' }))
  const recorded = ensemble.effects(2).filter((each) => each.kind === 'Audited')
  const entry = { operation: 'reconfig', path: '/zookeeper/config', users: ['127.0.0.1'], result: 'success' }
  expect(recorded).toMatchObject(isAudited ? [{ entries: [entry] }] : [])
})

it('records each change of a multi with its actual path, or one entry if the multi fails', () => {
  const { client, summary } = start()
  const sequential = { ...create('/s-'), flags: 2 }
  client.request({ op: 'multi', operations: [create('/a'), { op: 'check', path: '/a', version: 0 }, sequential] })
  client.request({ op: 'multi', operations: [setData('/a', 'x'), remove('/none')] })
  expect(summary()).toEqual([
    ['create', '/a', 'success'],
    ['create', '/s-0000000001', 'success'],
    ['multiOperation', undefined, 'failure'],
  ])
})

it('records the result "invoked" for a write if the client disconnects before the response', () => {
  const { client, ensemble, summary } = start()
  ensemble.holdsPersisted = true
  client.send(create('/late'))
  client.send({ op: 'multi', operations: [create('/part')] })
  ensemble.run()
  expect(summary()).toEqual([])
  client.disconnect()
  expect(summary()).toEqual([
    ['create', '/late', 'invoked'],
    ['create', '/part', 'invoked'],
  ])
})

it('records the ephemeral nodes deleted with a session', () => {
  const { client, entries, summary } = start()
  client.request(createEphemeral('/e'))
  client.request({ op: 'closeSession' })
  expect(summary().slice(1)).toEqual([['ephemeralZNodeDeletionOnSessionCloseOrExpire', '/e', 'success']])
  expect(entries()[1]).not.toHaveProperty('users')
})
