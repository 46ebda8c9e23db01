// Histories of a correct server, as client libraries report them.
import { describe, expect, it } from 'vitest'
import { call, create, get, HEADER, outcomeOf, set } from './lines.js'

const root = { op: 'getChildren', path: '/' }
const VIOLATION = /^[A-Z]{3}/

describe.each(['1:2', undefined])('with zxid %s', (zxid) => {
  it.each([
    [{ data: undefined }, get, { data: '' }, 'Consistent'],
    [{ data: '' }, get, { data: null }, 'Consistent'],
    [{}, get, { data: null }, VIOLATION],
    [{}, root, { children: ['a'] }, 'Consistent'],
    [{}, root, { children: [] }, VIOLATION],
    [{}, root, { stat: { czxid: '1:1' } }, 'Inconclusive'],
    [{ path: '/' }, root, {}, 'Inconclusive'],
    [{ path: '/a/run' }, root, {}, 'Inconclusive'],
    [{ path: '/a/run' }, get, { error: 'NONODE' }, VIOLATION],
    [{}, { ...get, path: '/zookeeper/config' }, { data: 'version=1' }, 'Inconclusive'],
    [{}, { ...get, path: '/zookeeper/config/id' }, { data: 'drawn' }, 'Inconclusive'],
    [{}, { op: 'getChildren', path: '/zookeeper/config' }, { children: ['id'] }, 'Inconclusive'],
    [{}, { ...get, path: '/zookeeper/quota/a/zookeeper_stats' }, { data: 'count=7' }, 'Inconclusive'],
    [{}, { ...get, path: '/zookeeper/quota/a/zookeeper_limits' }, { data: 'count=7' }, VIOLATION],
    [{ mode: 'EPHEMERAL' }, get, { stat: { ephemeralOwner: '0x100' } }, 'Inconclusive'],
    [{ mode: 'EPHEMERAL' }, get, { stat: { ephemeralOwner: '0x0' } }, VIOLATION],
  ])('checks a read after a create (create: %j, read: %j, result: %j)', (fields, read, result, expected) => {
    expect(outcomeOf(call('a', 1, { ...create, ...fields }, {}, zxid), call('a', 2, read, result, zxid))).toMatch(
      expected,
    )
  })

  it('accepts a repeated close', () => {
    const close = { op: 'closeSession' }
    const created = call('a', 1, create, {}, '1:1')
    expect(outcomeOf(created, call('a', 2, close, {}, zxid), call('a', 3, close, {}))).toBe('Consistent')
  })
})

it.each(['0x0', '0xffffffffffffffff'])('treats zxid %s as missing', (zxid) => {
  const writes = [...call('a', 1, create, {}, '1:1'), ...call('a', 2, set, {}, zxid)]
  expect(outcomeOf(writes, call('a', 3, get, { data: 'new' }, zxid))).toBe('Consistent')
  expect(outcomeOf(writes, call('a', 3, get, { data: 'old' }, zxid))).toMatch(VIOLATION)
})

describe('differences between ZooKeeper 3.8.0 and 3.9.6', () => {
  const stat = { czxid: '1:2', mzxid: '1:2', pzxid: '1:2', version: 0, dataLength: 3, numChildren: 0 }

  it.each([
    [undefined, 'Consistent'],
    [stat, 'Consistent'],
    [{ ...stat, dataLength: 4 }, VIOLATION],
    [{ ...stat, czxid: '1:1' }, VIOLATION],
  ])('checks the stat of a create2 inside a multi, if there is one: %j', (reported, expected) => {
    const multi = { op: 'multi', operations: [{ ...create, op: 'create2', path: '/b' }] }
    const results = [{ path: '/b', stat: reported }]
    expect(outcomeOf(call('a', 1, create, {}, '1:1'), call('a', 2, multi, { results }, '1:2'))).toMatch(expected)
  })

  const exists = { op: 'exists', path: '/a' }

  it.each([{ error: 'NOAUTH' }, { stat: { czxid: '1:2' } }])('accepts %j from exists on a protected node', (result) => {
    expect(outcomeOf(call('a', 1, create, {}, '1:2'), call('b', 1, exists, result, '1:2'))).toBe('Consistent')
  })

  it.each([
    ['b', '/a', 'Consistent'],
    ['b', '/other', VIOLATION],
    ['a', '/a', VIOLATION],
  ])(
    'excuses a missing watch event only if its session may not read the node (NOAUTH for %s at %s)',
    (session, path, expected) => {
      expect(
        outcomeOf(
          HEADER,
          ['a', 'b'].map((name) => JSON.stringify({ event: 'connected', session: name })),
          call('b', 1, { ...exists, watch: true }, { error: 'NONODE' }, '1:1'),
          call('a', 1, create, {}, '1:2'),
          call(session, 2, { ...exists, path }, { error: 'NOAUTH' }, '1:2'),
          call('b', 3, root, { children: ['a'] }, '1:2'),
        ),
      ).toMatch(expected)
    },
  )

  it('rejects an event for a protected node that the session never watched', () => {
    expect(
      outcomeOf(
        HEADER,
        ['a', 'b'].map((name) => JSON.stringify({ event: 'connected', session: name })),
        call('a', 1, create, {}, '1:2'),
        call('b', 1, exists, { error: 'NOAUTH' }, '1:2'),
        JSON.stringify({ event: 'watch', session: 'b', type: 'NodeDeleted', path: '/a' }),
      ),
    ).toMatch(VIOLATION)
  })
})
