/** The audit log records a change when the server responds or the client disconnects. */
import { expect, it } from 'vitest'
import type { AuditEntry } from '../../../src/server/effect.js'
import { Ensemble } from '../ensemble.js'
import { create, createEphemeral, getData, remove, setData } from '../requests.js'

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
  ensemble.run()
  expect(summary()).toEqual([])
  client.disconnect()
  expect(summary()).toEqual([['create', '/late', 'invoked']])
})

it('records the ephemeral nodes deleted with a session', () => {
  const { client, entries, summary } = start()
  client.request(createEphemeral('/e'))
  client.request({ op: 'closeSession' })
  expect(summary().slice(1)).toEqual([['ephemeralZNodeDeletionOnSessionCloseOrExpire', '/e', 'success']])
  expect(entries()[1]).not.toHaveProperty('users')
})
