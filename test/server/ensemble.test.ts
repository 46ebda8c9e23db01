/** Client guarantees on ensembles of one and three servers. */
import { describe, expect, it } from 'vitest'
import * as Zxids from '../../src/core/zxid.js'
import { errorCode } from '../../src/service/error.js'
import { secret } from '../../src/service/secret.js'
import { passwordOf } from '../../src/service/session.js'
import { sessionKeysOf } from '../../src/service/session-key.js'
import { withoutSecrets } from '../../src/service/settings.js'
import { Ensemble } from './ensemble.js'
import {
  bytes,
  closeSession,
  create,
  createEphemeral,
  exists,
  getData,
  ping,
  remove,
  setData,
  sync,
} from './requests.js'

const { OK, NODEEXISTS, NONODE, BADVERSION, MARSHALLINGERROR, UNIMPLEMENTED, AUTHFAILED } = errorCode

describe.each([1, 3])('with %i servers', (participants) => {
  const start = (): Ensemble => Ensemble.started({ participants })

  it('establishes one leader that all other servers follow', () => {
    const ensemble = start()
    expect(ensemble.metrics(ensemble.leader).mode).toBe('leader')
    expect(ensemble.followers).toHaveLength(participants - 1)
  })

  it('shows a new node on another server after sync', () => {
    const ensemble = start()
    const writer = ensemble.connect(1)
    const reader = ensemble.connect(participants)
    expect(writer.request(create('/a', 'one'))).toMatchObject({ error: OK, body: { op: 'create', path: '/a' } })
    expect(reader.request(sync)).toMatchObject({ error: OK, body: { op: 'sync', path: '/' } })
    expect(reader.request(getData('/a'))).toMatchObject({ error: OK, body: { op: 'getData', data: bytes('one') } })
  })

  it('responds to pipelined requests in order, and each read sees the writes before it (FWD-2)', () => {
    const ensemble = start()
    const client = ensemble.connect(1)
    const first = client.send(create('/a', 'one'))
    const read = client.send(getData('/a'))
    client.send(setData('/a', 'two'))
    client.send(sync)
    const last = client.send(getData('/a'))
    ensemble.run()
    expect(client.transcript.slice(1)).toEqual([0, 1, 2, 3, 4].map((offset) => `reply ${first + offset}`))
    expect(client.replyTo(read)).toMatchObject({ body: { data: bytes('one'), stat: { version: 0 } } })
    expect(client.replyTo(last)).toMatchObject({ body: { data: bytes('two'), stat: { version: 1 } } })
    expect(ensemble.metrics(1).outstandingRequests).toBe(0)
  })

  it('validates each write against a state that includes all earlier writes, even uncommitted ones (SM-1)', () => {
    const ensemble = start()
    const client = ensemble.connect(participants)
    const replies = [create('/a'), create('/a/b'), create('/a'), setData('/a', 'x', 0), setData('/a', 'y', 0)]
      .map((request) => client.send(request))
      .map((xid) => () => client.replyTo(xid)?.error)
    ensemble.run()
    expect(replies.map((error) => error())).toEqual([OK, OK, NODEEXISTS, OK, BADVERSION])
  })

  it('assigns a zxid to every write, even a failed one, and returns the latest zxid in replies', () => {
    const ensemble = start()
    const client = ensemble.connect(1)
    const zxids = [create('/a'), create('/a'), remove('/none'), create('/b')].map(
      (request) => client.request(request)?.zxid,
    )
    const counters = zxids.map((zxid) => zxid?.counter ?? 0)
    expect(counters).toEqual([0, 1, 2, 3].map((offset) => (counters[0] ?? 0) + offset))
    expect(client.request(exists('/b'))?.zxid).toEqual(zxids.at(-1))
  })

  it('sends the watch event before the reply of the write that caused it (SESS-6)', () => {
    const ensemble = start()
    const client = ensemble.connect(1)
    const other = ensemble.connect(participants)
    client.request(exists('/a', true))
    other.request(exists('/a', true))
    client.request(create('/a'))
    expect(client.transcript).toEqual(['connected', 'reply 1', 'NodeCreated /a', 'reply 2'])
    expect(other.transcript).toEqual(['connected', 'reply 1', 'NodeCreated /a'])
    client.request(setData('/a', 'x'))
    expect(other.transcript).toHaveLength(3)
  })

  it('restores watches and sends missed events before the reply', () => {
    const ensemble = start()
    const client = ensemble.connect(1)
    const relativeZxid = client.request(create('/a'))?.zxid ?? Zxids.ZERO
    client.request(create('/b'))
    client.request(setData('/a', 'x'))
    client.send(
      { op: 'setWatches', relativeZxid, dataWatches: ['/a', '/b'], existWatches: ['/b', '/c'], childWatches: [] },
      -8,
    )
    ensemble.run()
    expect(client.transcript.at(-1)).toBe('reply -8')
    expect(client.transcript).toContain('NodeDataChanged /a')
    expect(client.transcript).toContain('NodeCreated /b')
    client.request(create('/c'))
    expect(client.transcript.at(-2)).toBe('NodeCreated /c')
  })

  it('removes a triggered watch without sending an event if the client may not read the node (CVE-2024-23944)', () => {
    const ensemble = start()
    const client = ensemble.connect(1)
    client.request(exists('/secret', true))
    client.request(exists('/open', true))
    const acl = [{ permissions: 30, id: { scheme: 'world', id: 'anyone' } }]
    client.request({ ...create('/secret'), acl })
    client.request(remove('/secret'))
    client.request(create('/secret'))
    client.request(create('/open'))
    expect(client.transcript.filter((message) => message.startsWith('Node'))).toEqual(['NodeCreated /open'])
  })

  it('applies a multi atomically', () => {
    const ensemble = start()
    const client = ensemble.connect(participants)
    const good = client.request({ op: 'multi', operations: [create('/a'), create('/a/b'), setData('/a', 'x')] })
    expect(good).toMatchObject({
      error: OK,
      body: { op: 'multi', results: [{ op: 'create' }, { op: 'create' }, { op: 'setData' }] },
    })
    const bad = client.request({ op: 'multi', operations: [create('/c'), remove('/none')] })
    expect(bad).toMatchObject({
      error: OK,
      body: {
        results: [
          { op: 'error', error: OK },
          { op: 'error', error: NONODE },
        ],
      },
    })
    expect(client.request(exists('/c'))?.error).toBe(NONODE)
  })

  it('deletes ephemeral nodes, replies and disconnects on closeSession (SESS-1)', () => {
    const ensemble = start()
    const client = ensemble.connect(1)
    const other = ensemble.connect(participants)
    client.request(createEphemeral('/e'))
    other.request(exists('/e', true))
    expect(client.request(closeSession)).toMatchObject({ error: OK, body: undefined })
    expect(client.isClosed).toBe(true)
    expect(other.transcript.at(-1)).toBe('NodeDeleted /e')
    expect(ensemble.metrics(1).globalSessions).toBe(1)
  })

  it('expires an idle session and keeps an active one (SESS-2)', () => {
    const ensemble = start()
    const silent = ensemble.connect(1, { timeoutMs: 4000 })
    const active = ensemble.connect(1, { timeoutMs: 4000 })
    silent.request(createEphemeral('/silent'))
    active.request(createEphemeral('/lively'))
    for (let second = 0; second < 12; second += 1) {
      ensemble.advance(1000)
      active.send(ping, -2)
      ensemble.run()
    }
    expect(silent.isClosed).toBe(true)
    expect(active.isClosed).toBe(false)
    expect(active.request(exists('/silent'))?.error).toBe(NONODE)
    expect(active.request(exists('/lively'))?.error).toBe(OK)
  })

  it('expires only idle sessions after a leader pause (SESS-2)', () => {
    const ensemble = Ensemble.started({ participants: 3 })
    const { leader, followers } = ensemble
    const clients = [leader, ...followers].map((id) => ensemble.connect(id, { timeoutMs: 4000 }))
    const silent = ensemble.connect(leader, { timeoutMs: 4000 })
    const live = (seconds: number): void => {
      for (let second = 0; second < seconds; second += 1) {
        ensemble.advance(1000)
        for (const client of clients) client.send(ping, -2)
        ensemble.run()
      }
    }
    live(2)
    ensemble.pause(leader)
    live(8)
    ensemble.resume(leader)
    live(6)
    expect(ensemble.leader).toBe(leader)
    expect(clients.map(({ isClosed }) => isClosed)).toEqual([false, false, false])
    expect(silent.isClosed).toBe(true)
  })

  it('expires idle sessions even if the leader pauses repeatedly (SESS-2)', () => {
    const ensemble = Ensemble.started({ participants: 3 })
    const { leader } = ensemble
    const silent = ensemble.connect(leader, { timeoutMs: 4000 })
    for (let time = 0; time < 10 && !silent.isClosed; time += 1) {
      ensemble.pause(leader)
      ensemble.advance(1600)
      ensemble.resume(leader)
      ensemble.advance(1200)
    }
    expect(ensemble.leader).toBe(leader)
    expect(silent.isClosed).toBe(true)
  })

  it('does not reuse a session id after a restart with the same clock value (SESS-1)', () => {
    const ensemble = Ensemble.started({ participants: 3 })
    const [follower = 0] = ensemble.followers
    const sessions = [1, 2].map(() => ensemble.connect(follower).session?.sessionId)
    ensemble.crash(follower)
    ensemble.startEmpty(follower)
    ensemble.advance(5000)
    const later = ensemble.connect(follower).session?.sessionId
    expect(new Set([...sessions, later]).size).toBe(3)
  })

  it('resumes a session only with the correct password (SESS-4)', () => {
    const ensemble = start()
    const first = ensemble.connect(1)
    const session = first.session
    if (session === undefined) throw new Error('no session')
    const again = ensemble.connect(1, { former: session })
    expect(first.isClosed).toBe(true)
    expect(again.session).toMatchObject({ sessionId: session.sessionId, timeoutMs: session.timeoutMs })
    const impostor = ensemble.connect(1, { former: { ...session, password: new Uint8Array(16) } })
    expect(impostor.session).toMatchObject({
      timeoutMs: 0,
      sessionId: 0n,
      password: new Uint8Array(16),
      readOnly: false,
    })
    expect(impostor.isClosed).toBe(true)
    expect(again.isClosed).toBe(false)
    expect(again.request(exists('/'))?.error).toBe(OK)
  })

  it("keeps the owner's connection when a password is public or comes from another secret (SESS-4)", () => {
    const service = { ...withoutSecrets, sessionKeys: sessionKeysOf(secret('ours')) }
    const ensemble = Ensemble.started({ participants, serving: { service } })
    const owner = ensemble.connect(1)
    const session = owner.session ?? expect.fail('no session')
    const resume = (password: Uint8Array) => ensemble.connect(1, { former: { ...session, password } })
    const foreign = sessionKeysOf(secret('theirs'))[0].passwordOf(session.sessionId)
    expect(resume(passwordOf(session.sessionId)).session).toMatchObject({ timeoutMs: 0 })
    const refused = resume(foreign)
    expect([refused.received, ensemble.closeReasonOf(refused)]).toEqual([[], 'unknown_key'])
    expect(owner.request(closeSession)?.error).toBe(OK)
    expect(resume(foreign).session).toMatchObject({ timeoutMs: 0 })
  })

  it('refuses to resume a closed session', () => {
    const ensemble = start()
    const session = ensemble.connect(1).session
    if (session === undefined) throw new Error('no session')
    const client = ensemble.connect(1)
    client.request(closeSession)
    const closed = client.session
    expect(closed?.sessionId).not.toBe(session.sessionId)
    const again = ensemble.connect(participants, { ...(closed === undefined ? {} : { former: closed }) })
    expect(again.transcript).toEqual(['rejected'])
    expect(again.isClosed).toBe(true)
  })

  it('disconnects without a response if the client has seen a newer zxid (SESS-3)', () => {
    const ensemble = start()
    const seen = ensemble.connect(1).request(create('/a'))?.zxid ?? Zxids.ZERO
    expect(ensemble.connect(1, { lastZxidSeen: seen }).transcript).toEqual(['connected'])
    const ahead = ensemble.connect(1, { lastZxidSeen: Zxids.zxid(seen.epoch, seen.counter + 100) })
    expect(ahead.transcript).toEqual([])
    expect(ahead.isClosed).toBe(true)
  })

  it('accepts a client whose last seen zxid is the start of the current epoch', () => {
    const ensemble = start()
    const { epoch = 0 } = ensemble.metrics(1)
    expect(epoch).toBeGreaterThan(0)
    expect(ensemble.metrics(participants).lastZxid).toEqual(Zxids.newLeaderZxid(epoch))
    expect(ensemble.connect(1, { lastZxidSeen: Zxids.newLeaderZxid(epoch) }).transcript).toEqual(['connected'])
    expect(ensemble.connect(1, { lastZxidSeen: Zxids.newLeaderZxid(epoch + 1) }).transcript).toEqual([])
  })

  it('does not execute requests sent after closeSession', () => {
    const ensemble = start()
    const client = ensemble.connect(participants)
    const xids = [create('/a'), closeSession, create('/late'), getData('/a')].map((request) => client.send(request))
    ensemble.run()
    expect(client.transcript).toEqual(['connected', `reply ${xids[0]}`, `reply ${xids[1]}`])
    expect(client.isClosed).toBe(true)
    expect(ensemble.connect(1).request(exists('/late'))?.error).toBe(NONODE)
    expect(ensemble.metrics(participants).outstandingRequests).toBe(0)
  })

  it('returns errors for malformed requests, unknown opcodes and unknown auth schemes', () => {
    const ensemble = start()
    const client = ensemble.connect(1)
    const before = ensemble.server(1).lastProcessed
    expect(client.request({ op: 'malformed', opcode: 1 })).toMatchObject({ error: MARSHALLINGERROR, zxid: before })
    expect(client.isClosed).toBe(false)
    expect(client.request({ op: 'unimplemented', opcode: 99 })).toMatchObject({
      error: UNIMPLEMENTED,
      zxid: Zxids.UNTRUSTED,
    })
    expect(client.isClosed).toBe(true)
    const other = ensemble.connect(1)
    other.send({ op: 'auth', scheme: 'magic', auth: bytes('x') }, -4)
    ensemble.run()
    expect(other.replyTo(-4)).toMatchObject({ error: AUTHFAILED })
    expect(other.isClosed).toBe(true)
  })

  it('pauses busy clients when outstanding requests exceed the limit, and resumes them below half the limit', () => {
    const ensemble = Ensemble.started({ participants, globalOutstandingLimit: 8 })
    const busy = ensemble.connect(1)
    const idle = ensemble.connect(1)
    ensemble.holdsPersisted = true
    const xids = Array.from({ length: 12 }, (_, index) => busy.send(create(`/n${index}`)))
    ensemble.run()
    expect(busy.isPaused).toBe(true)
    expect(idle.isPaused).toBe(false)
    expect(ensemble.metrics(1).outstandingRequests).toBe(12)
    expect(idle.request(exists('/'))?.error).toBe(OK)
    ensemble.releasePersisted()
    expect(busy.isPaused).toBe(false)
    expect(xids.map((xid) => busy.replyTo(xid)?.error)).toEqual(xids.map(() => OK))
  })

  it('resumes other clients when a busy client disconnects', () => {
    const ensemble = Ensemble.started({ participants, globalOutstandingLimit: 4 })
    const busy = ensemble.connect(1)
    const other = ensemble.connect(1)
    ensemble.holdsPersisted = true
    for (let index = 0; index < 8; index += 1) busy.send(create(`/n${index}`))
    other.send(create('/other'))
    ensemble.run()
    expect(other.isPaused).toBe(true)
    busy.disconnect()
    expect(other.isPaused).toBe(false)
    expect(ensemble.metrics(1).outstandingRequests).toBe(1)
  })

  it('reports its role and phase in the metrics', () => {
    const ensemble = start()
    const { leader, followers } = ensemble
    expect(ensemble.metrics(leader)).toMatchObject({ peerState: 'leading - broadcast', connections: 0 })
    for (const id of followers) expect(ensemble.metrics(id).peerState).toBe('following - broadcast')
    ensemble.connect(leader).request(createEphemeral('/e'))
    expect(ensemble.metrics(leader)).toMatchObject({ connections: 1, globalSessions: 1, ephemeralCount: 1 })
    expect(new Ensemble({ participants }).metrics(1)).toMatchObject({ mode: 'not serving', epoch: undefined })
  })

  it('requests a snapshot of the exact state at one zxid after enough transactions (SM-2)', () => {
    const ensemble = Ensemble.started({ participants, snapCount: 10 })
    const client = ensemble.connect(1)
    for (let index = 0; index < 30; index += 1) client.request(create(`/n${index}`))
    const snapshots = ensemble.effects(1).filter((effect) => effect.kind === 'SaveSnapshot')
    expect(snapshots.length).toBeGreaterThanOrEqual(3)
    expect(snapshots.length).toBeLessThanOrEqual(6)
    for (const { zxid, database } of snapshots) expect(database.lastProcessed).toEqual(zxid)
  })

  it('keeps all replicas equal (SM-1, SM-5)', () => {
    const ensemble = start()
    const clients = Array.from({ length: participants }, (_, index) => ensemble.connect(index + 1))
    for (let index = 0; index < 40; index += 1) clients[index % participants]?.send(create(`/n${index % 25}`))
    ensemble.run()
    for (let id = 1; id <= participants; id += 1) {
      expect(ensemble.metrics(id).digestMismatches).toBe(0)
      expect(ensemble.server(id).lastProcessed).toEqual(ensemble.server(1).lastProcessed)
    }
  })
})
