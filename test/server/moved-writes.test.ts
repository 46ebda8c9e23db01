/** A client restarts its xids on each connection, and moves to another server while writes are in flight. FWD-3. */
import { describe, expect, it } from 'vitest'
import type { ServerId } from '../../src/core/configuration.js'
import { errorCode } from '../../src/service/error.js'
import type { Request } from '../../src/service/request.js'
import type { Client } from './client.js'
import { Ensemble } from './ensemble.js'
import { create, exists } from './requests.js'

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

describe.each(['follower', 'leader', 'observer'] as const)('after a move to the %s', (role) => {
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

  it('does not wait for the writes of other sessions', () => {
    const { ensemble, servers, moveTo } = start()
    ensemble.connect(servers.origin)
    expect(moveTo(servers[role]).request(exists('/'))?.error).toBe(errorCode.OK)
  })

  it.each<Request>([create('/old'), { op: 'multi', operations: [create('/old')] }])(
    'closes the connection without a response if a late $op has the xid of a new write (SESS-4)',
    (late) => {
      const { ensemble, old, servers, moveTo } = start()
      const moved = moveTo(servers[role])
      old.request(late)
      moved.request(create('/new'))
      ensemble.releasePersisted()
      expect([moved.transcript, moved.isClosed]).toEqual([['connected'], true])
    },
  )
})
