/** A client restarts its xids on each connection, and moves to another server while writes are in flight. SESS-8. */
import { describe, expect, it } from 'vitest'
import type { ServerId } from '../../../src/core/configuration.js'
import { errorCode } from '../../../src/service/error.js'
import type { Request } from '../../../src/service/request.js'
import { fromDatabase } from '../../../src/server/sessions/tracker.js'
import type { Client } from '../client.js'
import { Ensemble } from '../ensemble.js'
import { create, exists } from '../requests.js'

/** Starts an ensemble, and opens a session at the follower `origin`. Disk writes then stop completing. */
const start = () => {
  const ensemble = Ensemble.started({ participants: 3, observers: 1 })
  ensemble.honoursPauses = true
  const [origin = 0, follower = 0] = ensemble.followers
  const old = ensemble.connect(origin)
  const former = old.session ?? expect.fail()
  ensemble.holdsPersisted = true
  const servers = { origin, follower, leader: ensemble.leader, observer: 4 }
  return { ensemble, old, servers, moveTo: (server: ServerId): Client => ensemble.connect(server, { former }) }
}

describe.each(['origin', 'follower', 'leader', 'observer'] as const)('after a move to the %s', (role) => {
  it('responds to each new write with its own result, although old writes have the same xids', () => {
    const { ensemble, old, servers, moveTo } = start()
    for (const path of ['/old1', '/old2']) old.send(create(path))
    ensemble.run()
    old.disconnect()
    const moved = moveTo(servers[role])
    const xids = ['/new1', '/new2'].map((path) => moved.send(create(path)))
    ensemble.run()
    ensemble.releasePersisted()
    expect(xids.map((xid) => moved.replyTo(xid)?.body)).toMatchObject([{ path: '/new1' }, { path: '/new2' }])
  })

  it('holds a read until the old write is applied, and responds to pings meanwhile', () => {
    const { ensemble, old, servers, moveTo } = start()
    old.request(create('/old'))
    old.disconnect()
    const moved = moveTo(servers[role])
    const [read, ping] = [moved.send(exists('/old')), moved.send({ op: 'ping' })]
    ensemble.run()
    expect(moved.transcript).toEqual(['connected', `reply ${ping}`])
    ensemble.releasePersisted()
    expect(moved.replyTo(read)?.error).toBe(errorCode.OK)
  })
})

describe.each(['follower', 'leader', 'observer'] as const)('a late request after a move to the %s', (role) => {
  const EMPTY_MULTI: Request = { op: 'multi', operations: [] }

  it.each<Request>([
    create('/old'),
    { op: 'multi', operations: [create('/old')] },
    EMPTY_MULTI,
    { op: 'create', path: '/old', data: null, acl: [], flags: -1 },
    { op: 'closeSession' },
  ])('closes the connection without a response if a late $op has the xid of a new write (SESS-4)', (late) => {
    const { ensemble, old, servers, moveTo } = start()
    const moved = moveTo(servers[role])
    old.request(late)
    moved.request(create('/new'))
    ensemble.releasePersisted()
    expect([moved.transcript, moved.isClosed]).toEqual([['connected'], true])
    const replies = ['/old', '/new'].map((path) => moveTo(servers[role]).request(exists(path))?.error)
    expect(replies).toEqual([errorCode.NONODE, errorCode.OK])
  })

  it('closes the connection if the leader accepts it, as Apache ZooKeeper does', () => {
    const { ensemble, old, servers, moveTo } = start()
    const moved = moveTo(servers[role])
    // A leader that knows no owner accepts the request.
    ensemble.alter(servers.leader, (server) => {
      const leadership = server.leadership ?? expect.fail()
      return {
        ...server,
        leadership: { ...leadership, sessions: fromDatabase(server.database, 0, ensemble.nowMs, 2000) },
      }
    })
    old.request(EMPTY_MULTI)
    moved.request(create('/new'))
    ensemble.releasePersisted()
    expect([moved.transcript, moved.isClosed]).toEqual([['connected'], true])
  })
})

it('accepts a connection only after the response to its own REVALIDATE', () => {
  const { ensemble, old, servers, moveTo } = start()
  const sessionId = old.session?.sessionId ?? 0n
  ensemble.pause(servers.leader)
  moveTo(servers.follower)
  const second = moveTo(servers.follower)
  const transcripts = [1, 2].map(() => {
    const packet = { type: 'REVALIDATED', sessionId, valid: true } as const
    ensemble.post(servers.follower, { kind: 'Received', from: servers.leader, side: 'leader', packet })
    ensemble.run()
    return second.transcript
  })
  expect(transcripts).toEqual([[], ['connected']])
})
