/** Behaviour across several servers: session moves, syncs, leader failures, catch-up and observers. */
import { describe, expect, it } from 'vitest'
import * as Zxids from '../../src/core/zxid.js'
import { OPEN, permission } from '../../src/service/acl.js'
import { errorCode } from '../../src/service/error.js'
import { Ensemble, withoutZxids } from './ensemble.js'
import { create, createEphemeral, exists, getData, setData, sync } from './requests.js'

const { OK, NOAUTH, NONODE } = errorCode

describe('with three servers', () => {
  const start = (): Ensemble => Ensemble.started({ participants: 3 })

  it('moves a session when its client switches servers, and closes the old connection if it sends a write (SESS-4)', () => {
    const ensemble = start()
    const [here = 0, there = 0] = ensemble.followers
    const old = ensemble.connect(here)
    const session = old.session
    if (session === undefined) throw new Error('no session')
    old.request(createEphemeral('/e'))
    const forged = { ...session, password: new Uint8Array(16).fill(7) }
    const forger = ensemble.connect(there, { former: forged })
    expect([forger.transcript, ensemble.closeReasonOf(forger)]).toEqual([['rejected'], 'wrong_password'])
    const moved = ensemble.connect(there, { former: session })
    expect(moved.session?.sessionId).toBe(session.sessionId)
    expect(old.isClosed).toBe(false)
    expect(old.request(create('/late'))).toBeUndefined()
    expect(ensemble.closeReasonOf(old)).toBe('session_moved')
    expect(moved.isClosed).toBe(false)
    expect(moved.request(exists('/e'))?.error).toBe(OK)
    expect(moved.request(exists('/late'))?.error).toBe(NONODE)
  })

  it('moves a session to the leader, and away from it', () => {
    const ensemble = start()
    const { leader } = ensemble
    const [follower = 0] = ensemble.followers
    const session = ensemble.connect(follower).session
    if (session === undefined) throw new Error('no session')
    const atLeader = ensemble.connect(leader, { former: session })
    expect(atLeader.request(create('/a'))?.error).toBe(OK)
    const back = ensemble.connect(follower, { former: session })
    expect(back.request(create('/b'))?.error).toBe(OK)
    expect(atLeader.request(create('/c'))).toBeUndefined()
    expect(atLeader.isClosed).toBe(true)
  })

  it('checks a write against the ACL of a pending setACL', () => {
    const ensemble = start()
    const client = ensemble.connect(ensemble.leader)
    const adminOnly = OPEN.map((entry) => ({ ...entry, permissions: permission.ADMIN }))
    client.request(create('/revoked'))
    client.request({ ...create('/granted'), acl: adminOnly })
    ensemble.holdsPersisted = true
    const revocation = client.send({ op: 'setACL', path: '/revoked', acl: adminOnly, version: -1 })
    client.send({ op: 'setACL', path: '/granted', acl: OPEN, version: -1 })
    const writes = ['/revoked', '/granted'].map((path) => client.send(setData(path, 'changed')))
    ensemble.run()
    expect(client.replyTo(revocation)).toBeUndefined()
    ensemble.releasePersisted()
    expect(writes.map((xid) => client.replyTo(xid)?.error)).toEqual([NOAUTH, OK])
  })

  it('completes a sync only after all earlier proposals commit (READ-2)', () => {
    const ensemble = start()
    const { leader } = ensemble
    const [follower = 0] = ensemble.followers
    const writer = ensemble.connect(leader)
    const readers = [ensemble.connect(follower), ensemble.connect(leader)]
    ensemble.holdsPersisted = true
    const write = writer.send(create('/a'))
    ensemble.run()
    const syncs = readers.map((reader) => reader.send(sync))
    const reads = readers.map((reader) => reader.send(exists('/a')))
    ensemble.run()
    expect(writer.replyTo(write)).toBeUndefined()
    expect(readers.map((reader, index) => reader.replyTo(syncs[index] ?? 0))).toEqual([undefined, undefined])
    ensemble.releasePersisted()
    expect(writer.replyTo(write)?.error).toBe(OK)
    expect(readers.map((reader, index) => reader.replyTo(syncs[index] ?? 0)?.error)).toEqual([OK, OK])
    expect(readers.map((reader, index) => reader.replyTo(reads[index] ?? 0)?.error)).toEqual([OK, OK])
  })

  it("serves reads locally, forwards writes and syncs (FWD-1), and replies from the client's server (FWD-3)", () => {
    const ensemble = start()
    const [follower = 0] = ensemble.followers
    const client = ensemble.connect(follower)
    const before = ensemble.effects(follower).length
    const sent = (): readonly unknown[] =>
      ensemble
        .effects(follower)
        .slice(before)
        .flatMap((effect) =>
          effect.kind === 'Send' && effect.packet.type === 'REQUEST' ? [effect.packet.request] : [],
        )
    expect(client.request(exists('/a'))?.error).toBe(NONODE)
    expect(sent()).toEqual([])
    const session = client.session?.sessionId
    ensemble.holdsPersisted = true
    const write = client.send(create('/a'))
    const synced = client.send(sync)
    ensemble.run()
    expect(sent()).toMatchObject([
      { sessionId: session, cxid: write, request: { op: 'create' } },
      { sessionId: session, cxid: synced, request: { op: 'sync' } },
    ])
    expect(ensemble.metrics(follower).outstandingRequests).toBe(2)
    ensemble.releasePersisted()
    expect([write, synced].map((xid) => client.replyTo(xid)?.error)).toEqual([OK, OK])
    const others = [1, 2, 3].filter((id) => id !== follower)
    expect(others.flatMap((id) => ensemble.effects(id).filter(({ kind }) => kind === 'ClientSend'))).toEqual([])
  })

  it('hides uncommitted proposals from reads (READ-1)', () => {
    const ensemble = start()
    const writer = ensemble.connect(ensemble.leader)
    const reader = ensemble.connect(ensemble.leader)
    ensemble.holdsPersisted = true
    writer.send(create('/a'))
    ensemble.run()
    expect(reader.request(exists('/a'))?.error).toBe(NONODE)
    ensemble.releasePersisted()
    expect(reader.request(exists('/a'))?.error).toBe(OK)
  })

  it('replies to the requests that precede a lost write, but not to those that follow it (SESS-5)', () => {
    const ensemble = start()
    const { leader } = ensemble
    const [follower = 0] = ensemble.followers
    const client = ensemble.connect(follower)
    const before = client.send(exists('/a'))
    ensemble.holdsPersisted = true
    const behind = [create('/a'), exists('/a'), create('/b')].map((request) => client.send(request))
    ensemble.run()
    ensemble.crash(leader)
    expect(client.isClosed).toBe(true)
    expect(client.replyTo(before)?.error).toBe(NONODE)
    expect(behind.map((xid) => client.replyTo(xid))).toEqual([undefined, undefined, undefined])
  })

  it('replies in request order when pipelined writes and syncs complete together (SESS-5)', () => {
    const ensemble = start()
    const [follower = 0] = ensemble.followers
    const client = ensemble.connect(follower)
    ensemble.holdsPersisted = true
    const xids = [create('/a'), sync, create('/b'), sync, exists('/b'), create('/c')].map((request) =>
      client.send(request),
    )
    ensemble.run()
    ensemble.releasePersisted()
    expect(client.transcript.slice(1)).toEqual(xids.map((xid) => `reply ${xid}`))
  })

  it('disconnects clients when the leader fails, and serves again under the next leader (FWD-4)', () => {
    const ensemble = start()
    const { leader } = ensemble
    const [follower = 0] = ensemble.followers
    const client = ensemble.connect(follower, { timeoutMs: 40_000 })
    const session = client.session
    if (session === undefined) throw new Error('no session')
    client.request(create('/a'))
    ensemble.holdsPersisted = true
    const lost = client.send(create('/b'))
    client.send(sync)
    ensemble.run()
    ensemble.crash(leader)
    expect(ensemble.closeReasonOf(client)).toBe('role_ended')
    expect(client.replyTo(lost)).toBeUndefined()
    expect(ensemble.metrics(follower)).toMatchObject({
      outstandingRequests: 0,
      connections: 0,
      watchCount: 0,
    })
    const early = ensemble.connect(follower)
    expect(ensemble.closeReasonOf(early)).toBe('not_serving')
    ensemble.releasePersisted()
    ensemble.advance(20_000)
    const again = ensemble.connect(follower, { former: session })
    expect(again.transcript).toEqual(['connected'])
    expect(again.request(exists('/a'))?.error).toBe(OK)
    expect(again.request(create('/d'))?.error).toBe(OK)
    expect(again.request(sync)?.error).toBe(OK)
  })

  it('synchronizes an empty server with SNAP when the leader has too little history for a DIFF', {
    tags: 'gate',
  }, () => {
    const ensemble = start()
    const [late = 0] = ensemble.followers
    ensemble.crash(late)
    const client = ensemble.connect(ensemble.leader)
    client.request(createEphemeral('/e'))
    for (let index = 0; index < 700; index += 1) client.send(create(`/n${index}`, 'x'))
    ensemble.run()
    ensemble.startEmpty(late)
    ensemble.advance(4000)
    expect(ensemble.received(late, 'SNAP')).toBe(true)
    expect(ensemble.effects(late).some((effect) => effect.kind === 'Persist' && effect.snapshot !== undefined)).toBe(
      true,
    )
    const reader = ensemble.connect(late)
    expect(reader.request(exists('/n699'))?.error).toBe(OK)
    expect(reader.request(create('/after'))?.error).toBe(OK)
    expect(ensemble.metrics(late)).toMatchObject({
      digestMismatches: 0,
      ephemeralCount: 1,
      globalSessions: 2,
    })
    expect(ensemble.server(late).snapshot).toBeUndefined()
  })

  it('commits an error transaction for a malformed forwarded request', () => {
    const ensemble = start()
    const { leader } = ensemble
    const [follower = 0] = ensemble.followers
    const sessionId = ensemble.connect(follower).session?.sessionId ?? 0n
    const request = { sessionId, cxid: 7, request: { op: 'malformed', opcode: 1 }, ids: [] } as const
    ensemble.post(leader, { kind: 'Received', from: follower, side: 'learner', packet: { type: 'REQUEST', request } })
    const before = ensemble.server(leader).lastProcessed
    ensemble.run()
    expect(ensemble.server(follower).lastProcessed).toEqual(Zxids.next(before))
  })

  it('steps down when the zxid counter is exhausted, and serves again in the next epoch (ZOOKEEPER-1277)', () => {
    const ensemble = start()
    const { leader } = ensemble
    const former = ensemble.metrics(leader).epoch ?? 0
    const client = ensemble.connect(leader)
    ensemble.alter(leader, withoutZxids)
    expect(client.request(create('/a'))).toBeUndefined()
    expect(client.isClosed).toBe(true)
    ensemble.advance(20_000)
    expect(ensemble.metrics(ensemble.leader).epoch).toBeGreaterThan(former)
    expect(ensemble.connect(ensemble.leader).request(create('/a'))?.error).toBe(OK)
  })

  it('drops the pending syncs of a disconnected learner, and completes all others', () => {
    const ensemble = start()
    const [leaving, ...staying] = [ensemble.connect(1), ensemble.connect(2), ensemble.connect(3)]
    ensemble.holdsPersisted = true
    leaving.request(create('/a'))
    for (const client of [leaving, ...staying]) client.request(sync)
    expect(ensemble.metrics(ensemble.leader).pendingSyncs).toBe(3)
    ensemble.crash(1)
    expect(ensemble.metrics(ensemble.leader).pendingSyncs).toBe(2)
    ensemble.releasePersisted()
    expect(staying.map((client) => client.replyTo(1)?.error)).toEqual([OK, OK])
  })

  it('gives every session its full timeout again under a new leader (SESS-2)', () => {
    const ensemble = start()
    const [follower = 0] = ensemble.followers
    const client = ensemble.connect(follower, { timeoutMs: 40_000 })
    client.request(createEphemeral('/e'))
    ensemble.advance(30_000)
    ensemble.crash(ensemble.leader)
    ensemble.advance(30_000)
    const later = ensemble.connect(follower)
    expect(later.request(exists('/e'))?.error).toBe(OK)
    ensemble.advance(20_000)
    const last = ensemble.connect(follower)
    expect(last.request(exists('/e'))?.error).toBe(NONODE)
  })
})

describe('with an observer', () => {
  it('serves reads, writes and syncs through the observer', () => {
    const ensemble = Ensemble.started({ participants: 3, observers: 1 })
    expect(ensemble.metrics(4).mode).toBe('observer')
    const client = ensemble.connect(4)
    const xids = [create('/a', 'x'), getData('/a'), sync].map((request) => client.send(request))
    ensemble.run()
    expect(xids.map((xid) => client.replyTo(xid)?.error)).toEqual([OK, OK, OK])
    expect(ensemble.connect(1).request(exists('/a'))?.error).toBe(OK)
  })
})

describe('with leaderServes=no', () => {
  it('turns clients away at the leader, which still orders the writes of its followers', () => {
    const ensemble = Ensemble.started({ participants: 3, serving: { leaderServes: false } })
    const [follower = 0] = ensemble.followers
    expect(ensemble.connect(ensemble.leader)).toMatchObject({ isClosed: true, received: [] })
    expect(ensemble.connect(follower).request(create('/a'))?.error).toBe(OK)
    expect([ensemble.leader, follower].map((id) => ensemble.metrics(id).mode)).toEqual(['not serving', 'follower'])
  })

  it('serves clients at a standalone server', () => {
    const ensemble = Ensemble.started({ participants: 1, serving: { leaderServes: false, isStandalone: true } })
    expect(ensemble.connect(1).request(create('/a'))?.error).toBe(OK)
    expect(ensemble.metrics(1).mode).toBe('leader')
  })
})
