// Persistent watches: responses, event order, permissions and limits.
import { describe, expect, it } from 'vitest'
import * as Zxids from '../../../src/core/zxid.js'
import { errorCode } from '../../../src/service/error.js'
import type { Request } from '../../../src/service/request.js'
import * as Watches from '../../../src/service/watch.js'
import { watcherType } from '../../../src/service/watcher-type.js'
import type { ServerLimits } from '../../../src/server/limits.js'
import type { Client } from '../client.js'
import { Ensemble } from '../ensemble.js'
import { bytes, closeSession, create, createEphemeral, exists, remove, setData } from '../requests.js'

const start = (limits: Partial<ServerLimits> = {}): Ensemble =>
  Ensemble.started({ participants: 1, limits, globalOutstandingLimit: 1000 })

const PERSISTENT = 0
const RECURSIVE = 1
const addWatch = (path: string, mode: number): Request => ({ op: 'addWatch', path, mode })
const check = (path: string, type: number): Request => ({ op: 'checkWatches', path, watcherType: type })
const removeWatches = (path: string, type: number): Request => ({ op: 'removeWatches', path, watcherType: type })

/** Returns the messages that the client receives during `run`. */
const during = (client: Client, run: () => void): readonly string[] => {
  const before = client.transcript.length
  run()
  return client.transcript.slice(before)
}

describe('addWatch', () => {
  it('sets a persistent watch that fires on every change, before the reply to the write (SESS-6)', () => {
    const client = start().connect(1)
    expect(client.request(addWatch('/a', PERSISTENT))).toMatchObject({ error: errorCode.OK, body: { op: 'addWatch' } })
    const requests = [
      create('/a'),
      setData('/a', 'x'),
      setData('/a', 'y'),
      create('/a/b'),
      remove('/a/b'),
      remove('/a'),
    ]
    expect(during(client, () => requests.forEach((each) => client.request(each)))).toEqual([
      ...['NodeCreated /a', 'reply 2', 'NodeDataChanged /a', 'reply 3', 'NodeDataChanged /a', 'reply 4'],
      ...['NodeChildrenChanged /a', 'reply 5', 'NodeChildrenChanged /a', 'reply 6', 'NodeDeleted /a', 'reply 7'],
    ])
  })

  it('sets a recursive watch that fires for each operation of a multi and for each deleted ephemeral node', () => {
    const ensemble = start()
    const [client, other] = [ensemble.connect(1), ensemble.connect(1)]
    client.request(addWatch('/', RECURSIVE))
    const multi = during(client, () =>
      other.request({ op: 'multi', operations: [create('/a'), setData('/a', 'x'), create('/a/b'), remove('/a/b')] }),
    )
    expect(multi).toEqual(['NodeCreated /a', 'NodeDataChanged /a', 'NodeCreated /a/b', 'NodeDeleted /a/b'])
    expect(during(client, () => other.request({ op: 'multi', operations: [create('/c'), create('/a')] }))).toEqual([])
    for (const path of ['/a/e', '/f']) other.request(createEphemeral(path))
    const ended = during(client, () => other.request(closeSession))
    expect(ended.toSorted()).toEqual(['NodeDeleted /a/e', 'NodeDeleted /f'])
  })

  it('rejects an unknown mode and keeps the connection open', () => {
    const client = start().connect(1)
    for (const mode of [-1, 2]) expect(client.request(addWatch('/a', mode))?.error).toBe(errorCode.MARSHALLINGERROR)
    expect(client.request(create('/a'))?.error).toBe(errorCode.OK)
    expect(client.transcript).toHaveLength(4)
  })
})

describe('a watch event', () => {
  const eventsOf = (client: Client): readonly unknown[] =>
    client.received.flatMap((each) => (each.kind === 'WatchNotification' ? [[each.type, each.path, each.zxid]] : []))

  it('carries the zxid of its transaction, and is sent once if several modes watch the path', () => {
    const client = start().connect(1)
    for (const request of [addWatch('/a', PERSISTENT), addWatch('/a', RECURSIVE), exists('/a', true)])
      client.request(request)
    const zxids = [create('/a'), create('/a/b')].map((request) => client.request(request)?.zxid)
    expect(eventsOf(client)).toEqual([
      ['NodeCreated', '/a', zxids[0]],
      ['NodeCreated', '/a/b', zxids[1]],
      ['NodeChildrenChanged', '/a', zxids[1]],
    ])
  })

  it('has no zxid if it was missed while disconnected, and is dropped if the client may not read the node', () => {
    const ensemble = start()
    const client = ensemble.connect(1)
    client.request(create('/open'))
    client.request({ ...create('/secret'), acl: [{ permissions: 30, id: { scheme: 'world', id: 'anyone' } }] })
    const watched = ['/open', '/secret']
    const lists = { dataWatches: [...watched, '/none'], existWatches: watched, childWatches: watched }
    client.request({ op: 'setWatches', relativeZxid: Zxids.ZERO, ...lists })
    expect(eventsOf(client)).toEqual([
      ['NodeDataChanged', '/open', Zxids.UNTRUSTED],
      ['NodeDeleted', '/none', Zxids.UNTRUSTED],
      ['NodeCreated', '/open', Zxids.UNTRUSTED],
      ['NodeChildrenChanged', '/open', Zxids.UNTRUSTED],
    ])
    expect(ensemble.server(1).watches.size).toBe(0)
  })
})

describe('checkWatches and removeWatches', () => {
  const { children, data, any, persistent, recursive } = watcherType

  it('match the watcher type and exact path, and return NOWATCHER otherwise', () => {
    const client = start().connect(1)
    const kinds = (path = '/a'): readonly number[] =>
      [children, data, any, persistent, recursive].filter(
        (type) => client.request(check(path, type))?.error === errorCode.OK,
      )
    expect(kinds()).toEqual([])
    expect(client.request(removeWatches('/a', any))?.error).toBe(errorCode.NOWATCHER)
    client.request(addWatch('/a', PERSISTENT))
    expect(kinds()).toEqual([any, persistent])
    client.request(addWatch('/a', RECURSIVE))
    client.request(exists('/a', true))
    expect(kinds()).toEqual([data, any, persistent, recursive])
    expect(kinds('/a/b')).toEqual([])
    expect(client.request(removeWatches('/a', persistent))?.error).toBe(errorCode.OK)
    expect(kinds()).toEqual([data, any, recursive])
    expect(client.request(removeWatches('/a', any))?.error).toBe(errorCode.OK)
    expect(kinds()).toEqual([])
    expect(during(client, () => client.request(create('/a')))).toHaveLength(1)
  })

  it('reject unknown types, and do not affect other clients', () => {
    const ensemble = start()
    const [client, other] = [ensemble.connect(1), ensemble.connect(1)]
    other.request(addWatch('/a', PERSISTENT))
    for (const type of [0, 6]) {
      expect(client.request(check('/a', type))?.error).toBe(errorCode.MARSHALLINGERROR)
      expect(client.request(removeWatches('/a', type))?.error).toBe(errorCode.MARSHALLINGERROR)
    }
    expect(client.request(removeWatches('/a', any))?.error).toBe(errorCode.NOWATCHER)
    expect(during(other, () => client.request(create('/a')))).toEqual(['NodeCreated /a'])
  })
})

const setWatches2 = (persistentWatches: readonly string[], recursiveWatches: readonly string[]): Request => ({
  ...{ op: 'setWatches2', relativeZxid: Zxids.ZERO, dataWatches: [], existWatches: [], childWatches: [] },
  ...{ persistentWatches, recursiveWatches },
})

const paths = (count: number): readonly string[] => Array.from({ length: count }, (_, index) => `/p${index}`)

describe('persistent watches', () => {
  it('are restored by setWatches2 without replaying missed events', () => {
    const client = start().connect(1)
    client.request(create('/a'))
    const restored = during(client, () => client.send(setWatches2(['/a'], ['/b']), -8))
    expect(restored).toEqual([])
    client.request(setData('/a', 'x'))
    client.request(create('/b'))
    expect(client.transcript.slice(2)).toEqual([
      'reply -8',
      'NodeDataChanged /a',
      'reply 3',
      'NodeCreated /b',
      'reply 4',
    ])
  })

  it('send no event for a node that the client may not read, even if the same multi deletes the node (CVE-2024-23944)', () => {
    const ensemble = start()
    const [client, other] = [ensemble.connect(1), ensemble.connect(1)]
    client.request(addWatch('/', RECURSIVE))
    client.request(addWatch('/secret', PERSISTENT))
    const acl = [{ permissions: 30, id: { scheme: 'world', id: 'anyone' } }]
    const secret = { ...create('/secret'), acl }
    const events = during(client, () => {
      other.request({
        op: 'multi',
        operations: [secret, create('/secret/open'), remove('/secret/open'), remove('/secret')],
      })
      other.request(secret)
      other.request(setData('/secret', 'x'))
      other.request(remove('/secret'))
    })
    expect(events).toEqual(['NodeCreated /secret/open', 'NodeDeleted /secret/open'])
  })

  it("notify only the clients that the ACL admits, and apply the parent's ACL to a change of children", () => {
    const ensemble = start()
    const [before, owner, after] = [ensemble.connect(1), ensemble.connect(1), ensemble.connect(1)]
    owner.request({ op: 'auth', scheme: 'digest', auth: bytes('bob:secret') })
    const acl = [{ permissions: 31, id: { scheme: 'auth', id: '' } }]
    for (const client of [before, owner, after])
      for (const path of ['/', '/own']) client.request(addWatch(path, PERSISTENT))
    for (const request of [{ ...create('/own'), acl }, setData('/own', 'x'), create('/own/open')])
      owner.request(request)
    const eventsOf = ({ transcript }: Client) => transcript.filter((line) => line.startsWith('Node'))
    expect([before, owner, after].map(eventsOf)).toEqual([
      ['NodeChildrenChanged /'],
      ['NodeCreated /own', 'NodeChildrenChanged /', 'NodeDataChanged /own', 'NodeChildrenChanged /own'],
      ['NodeChildrenChanged /'],
    ])
  })

  it('are removed in batches after a disconnect, and no longer fire', () => {
    const ensemble = start({ watchesPerStep: 10 })
    const [client, other] = [ensemble.connect(1), ensemble.connect(1)]
    client.send(setWatches2(paths(45), paths(50)), -8)
    ensemble.run()
    expect(ensemble.server(1).watches.size).toBe(95)
    const steps = ensemble.steps(1).length
    client.disconnect()
    expect(ensemble.steps(1).length - steps).toBe(1 + 10)
    expect(ensemble.server(1).watches).toEqual(Watches.empty)
    expect(during(other, () => other.request(create('/p3')))).toHaveLength(1)
  })

  it('count toward the watch limit', () => {
    const ensemble = start({ watchBytes: Watches.costOf({ size: 50, pathLength: 200 }) })
    const [modest, greedy] = [ensemble.connect(1), ensemble.connect(1)]
    for (const path of paths(20)) modest.send(addWatch(path, RECURSIVE))
    for (const path of paths(30)) for (const mode of [PERSISTENT, RECURSIVE]) greedy.send(addWatch(path, mode))
    ensemble.run()
    expect([modest.isClosed, greedy.isClosed]).toEqual([false, true])
    expect(ensemble.server(1).watches.size).toBe(20)
  })

  it('cause a disconnect if one transaction triggers too many events, while one-time watches still fire', () => {
    const ensemble = start({ eventsPerTransaction: 20 })
    const [first, second, modest, writer] = [1, 1, 1, 1].map((id) => ensemble.connect(id))
    if (first === undefined || second === undefined || modest === undefined || writer === undefined) return
    writer.request(create('/a'))
    const operations = Array.from({ length: 30 }, () => setData('/a', 'x'))
    for (const client of [first, second]) client.request(addWatch('/', RECURSIVE))
    modest.request(exists('/b', true))
    const events = during(modest, () => writer.request({ op: 'multi', operations: [...operations, create('/b')] }))
    expect(events).toEqual(['NodeCreated /b'])
    const reasons = [first, second, modest, writer].map((client) => ensemble.closeReasonOf(client))
    expect(reasons).toEqual(['too_many_events', 'too_many_events', undefined, undefined])
    const closing = ensemble.effects(1).find(({ kind }) => kind === 'ClientClose')
    expect(closing).toMatchObject({ reason: { limit: ['eventsPerTransaction', 20] } })
    expect(first.transcript.filter((line) => line === 'NodeDataChanged /a')).toHaveLength(11)
    expect(ensemble.server(1).watches).toEqual(Watches.empty)
  })
})

describe('a client that restores its watches (SESS-9)', () => {
  const PING: Request = { op: 'ping' }
  const AUTH: Request = { op: 'auth', scheme: 'digest', auth: new TextEncoder().encode('user:password') }
  const restore = (relativeZxid: Zxids.Zxid): Request => ({
    ...{ op: 'setWatches', relativeZxid },
    ...{ dataWatches: ['/'], existWatches: [], childWatches: [] },
  })

  /** Returns a client that has seen the zxid `seen`, and has reconnected after another client's write. */
  const reconnected = (participants = 1) => {
    const ensemble = Ensemble.started({ participants, globalOutstandingLimit: 1000 })
    const [first, writer] = [ensemble.connect(1), ensemble.connect(1)]
    const write = (): Zxids.Zxid => writer.request(setData('/', 'x'))?.zxid ?? expect.fail()
    const seen = first.request(exists('/'))?.zxid ?? expect.fail()
    write()
    const client = ensemble.connect(1, { former: first.session ?? expect.fail(), lastZxidSeen: seen })
    const zxidsOf = (...requests: readonly Request[]) => requests.map((each) => client.request(each)?.zxid)
    return { ensemble, client, seen, write, zxidsOf }
  }

  it('keeps its zxid before, between and after its setWatches, until it reads', () => {
    const { seen, write, zxidsOf } = reconnected()
    const latest = write()
    const restoring = [AUTH, PING, restore(seen), PING, AUTH, restore(seen), PING]
    expect(zxidsOf(...restoring)).toEqual(restoring.map(() => seen))
    expect(zxidsOf(exists('/'))).toEqual([latest])
    const next = write()
    expect(zxidsOf(PING, AUTH)).toEqual([next, Zxids.ZERO])
  })

  it.each([exists('/'), setData('/', 'y')])('keeps the zxid of a $op that goes ahead of setWatches', (request) => {
    const { seen, write, zxidsOf } = reconnected()
    const [ahead] = zxidsOf(request)
    write()
    expect(zxidsOf(restore(seen), PING)).toEqual([ahead, ahead])
  })

  it('keeps the zxid of its handshake if it restores relative to an earlier one', () => {
    const { seen, zxidsOf } = reconnected()
    expect(zxidsOf(restore(Zxids.ZERO))).toEqual([seen])
  })

  it('keeps its zxid if the server rejects an unknown opcode', () => {
    const { seen, zxidsOf } = reconnected()
    expect(zxidsOf({ op: 'unimplemented', opcode: 99 })).toEqual([seen])
  })

  it('gets no zxid that the server has not reached', () => {
    const { write, zxidsOf } = reconnected()
    const latest = write()
    expect(zxidsOf(restore(Zxids.zxid(99, 1)))).toEqual([latest])
  })

  it('keeps its zxid in a ping that overtakes a pending setWatches', () => {
    const { ensemble, client, seen, write, zxidsOf } = reconnected(3)
    const [read] = zxidsOf(exists('/'))
    write()
    const [, , ping = 0] = [setData('/', 'y'), restore(seen), PING].map((each) => client.send(each))
    ensemble.run()
    expect(client.replyTo(ping)?.zxid).toEqual(read)
  })
})
