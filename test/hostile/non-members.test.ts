/** Checks that a server outside the configuration cannot act on the sessions of other servers (EDGE-3). */
import { describe, expect, it } from 'vitest'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import { lastZxid } from '../../src/core/history.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Id } from '../../src/service/acl.js'
import { errorCode } from '../../src/service/error.js'
import type { Request } from '../../src/service/request.js'
import type { Packet } from '../../src/server/packet.js'
import type { Client } from '../server/client.js'
import { Ensemble } from '../server/ensemble.js'
import { closeSession, create, exists, setData } from '../server/requests.js'

const SUPER: readonly Id[] = [{ scheme: 'super', id: '' }]
const NON_MEMBER = 4

const sessionOf = ({ session }: Client): bigint => session?.sessionId ?? 0n

const request = (sessionId: bigint, operation: Request, ids: readonly Id[] = SUPER): Packet => ({
  type: 'REQUEST',
  request: { sessionId, cxid: 7, request: operation, ids },
})

/** Delivers a learner's packet to the leader. */
const sendToLeader = (ensemble: Ensemble, from: number, packet: Packet): void => {
  ensemble.post(ensemble.leader, { kind: 'Received', from, side: 'learner', packet })
  ensemble.run()
}

const leaderLastZxid = (ensemble: Ensemble): string =>
  Zxids.show(lastZxid(ensemble.server(ensemble.leader).peer.history))

const sessionsOf = (ensemble: Ensemble): NonNullable<ReturnType<Ensemble['server']>['leadership']>['sessions'] =>
  ensemble.server(ensemble.leader).leadership?.sessions ?? SortedMaps.empty()

describe('a non-member', () => {
  const setUp = (): { readonly ensemble: Ensemble; readonly sessionId: bigint } => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    return { ensemble, sessionId: sessionOf(ensemble.connect(1)) }
  }

  it.each([
    ['close', closeSession],
    ['write through', create('/forged')],
    ['reopen', { op: 'createSession', timeoutMs: 10_000 } as const],
  ])('cannot %s a session that a member owns', (_, operation) => {
    const { ensemble, sessionId } = setUp()
    const [before, sessions] = [leaderLastZxid(ensemble), sessionsOf(ensemble)]
    sendToLeader(ensemble, NON_MEMBER, request(sessionId, operation))
    expect(leaderLastZxid(ensemble)).toBe(before)
    expect(sessionsOf(ensemble)).toBe(sessions)
  })

  it('cannot move or refresh a session that a member owns', () => {
    const { ensemble, sessionId } = setUp()
    sendToLeader(ensemble, NON_MEMBER, { type: 'REVALIDATE', sessionId, timeoutMs: 10_000 })
    expect(SortedMaps.get(sessionsOf(ensemble), sessionId)?.owner).toBe(1)
    ensemble.advance(5_000)
    const sessions = sessionsOf(ensemble)
    const touched = [{ id: sessionId, timeoutMs: 10_000 }]
    sendToLeader(ensemble, NON_MEMBER, { type: 'PING', zxid: Zxids.ZERO, touched })
    expect(sessionsOf(ensemble)).toBe(sessions)
  })

  it('disconnects a client whose live session it cannot resume, without reporting that session as expired', () => {
    const { ensemble } = setUp()
    const former = ensemble.connect(1).session ?? expect.unreachable()
    expect(ensemble.connect(NON_MEMBER, { former })).toMatchObject({ received: [], isClosed: true })
    expect(ensemble.connect(2, { former }).request(closeSession)).toMatchObject({ error: errorCode.OK })
    expect(ensemble.connect(NON_MEMBER, { former }).transcript).toEqual(['rejected'])
  })

  it('can serve its own clients', () => {
    const { ensemble } = setUp()
    expect(ensemble.connect(NON_MEMBER).request(create('/own'))).toMatchObject({ error: errorCode.OK })
  })
})

describe('a peer that has only claimed a server id (EDGE-3)', () => {
  it('cannot submit requests or move sessions', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const sessionId = sessionOf(ensemble.connect(1))
    const [before, sessions] = [leaderLastZxid(ensemble), sessionsOf(ensemble)]
    const [impostor = 0] = ensemble.followers
    ensemble.pause(impostor)
    ensemble.post(ensemble.leader, { kind: 'Connected', from: impostor, side: 'learner' })
    const info = {
      type: 'FOLLOWERINFO',
      role: 'participant',
      acceptedEpoch: 0,
      configurationVersion: Zxids.ZERO,
    } as const
    sendToLeader(ensemble, impostor, info)
    sendToLeader(ensemble, impostor, request(sessionId, closeSession))
    sendToLeader(ensemble, impostor, { type: 'REVALIDATE', sessionId, timeoutMs: 10_000 })
    sendToLeader(ensemble, impostor, {
      type: 'PING',
      zxid: Zxids.ZERO,
      touched: [{ id: sessionId, timeoutMs: 10_000 }],
    })
    expect(leaderLastZxid(ensemble)).toBe(before)
    expect(sessionsOf(ensemble)).toBe(sessions)
  })
})

describe('the leader', () => {
  it('ignores a superuser identity that a learner forwards', () => {
    const ensemble = Ensemble.started({ participants: 3 })
    const [follower = 0] = ensemble.followers
    const client = ensemble.connect(follower)
    const acl = [{ permissions: 1, id: { scheme: 'world', id: 'anyone' } }]
    expect(client.request({ ...create('/kept'), acl })).toMatchObject({ error: errorCode.OK })
    sendToLeader(ensemble, follower, request(sessionOf(client), setData('/kept', 'forged')))
    const body = client.request(exists('/kept'))?.body
    expect(body?.op === 'exists' ? body.stat?.version : undefined).toBe(0)
  })
})
