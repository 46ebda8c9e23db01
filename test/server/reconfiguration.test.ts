/** Reconfiguration through a client: responses, voter sets and /zookeeper/config. */
import { describe, expect, it } from 'vitest'
import * as Zxids from '../../src/core/zxid.js'
import type { Request } from '../../src/service/request.js'
import { renderConfigurationText } from '../../src/service/configuration/text.js'
import { errorCode } from '../../src/service/error.js'
import type { Learning } from '../../src/core/state.js'
import type { ForwardedRequest, Packet } from '../../src/server/packet.js'
import type { Transaction } from '../../src/service/transaction.js'
import { Ensemble } from './ensemble.js'
import { bytes, create, getData } from './requests.js'
import { lineWith } from '../support/messages.js'

const { OK, BADVERSION, NEWCONFIGNOQUORUM, RECONFIGDISABLED, RECONFIGINPROGRESS } = errorCode

const lineOf = (id: number, role = 'participant'): string =>
  `server.${id}=127.0.0.1:${2888 + id}:${3888 + id}:${role};0.0.0.0:${2180 + id}`

const ANY = Zxids.UNTRUSTED

const change = (fields: Partial<Extract<Request, { readonly op: 'reconfig' }>>): Request => ({
  op: 'reconfig',
  joining: null,
  leaving: null,
  newMembers: null,
  fromConfig: ANY,
  ...fields,
})

const CONFIG = '/zookeeper/config'

const textAt = (ensemble: Ensemble, server: number): string => {
  const body = ensemble.connect(server).request(getData(CONFIG))?.body
  return body?.op === 'getData' ? new TextDecoder().decode(body.data ?? bytes('')) : ''
}

const votersAt = (ensemble: Ensemble, server: number): readonly number[] => {
  const { quorums } = ensemble.server(server).peer.configuration.committed
  return quorums.kind === 'Majority' ? quorums.voters : []
}

const awaitingSync = (leader: number): Learning<Transaction> => ({
  kind: 'Following',
  leader,
  finalVote: { vote: { leader, zxid: Zxids.ZERO, peerEpoch: 1 }, round: 1n },
  phase: { kind: 'AwaitingSync', epoch: 1 },
  activity: 'active',
})

/** Advances the clock by 30 seconds without client requests. */
const settle = (ensemble: Ensemble): void => ensemble.advance(30_000)

describe('a reconfiguration', () => {
  it('promotes a non-voting follower to a voter (RECFG-10)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    expect(ensemble.followers).toContain(4)
    const client = ensemble.connect(1)
    const reply = client.request(change({ joining: lineOf(4) }))
    expect(reply).toMatchObject({ error: OK, body: { op: 'reconfig' } })
    for (const server of [1, 2, 3, 4]) {
      expect(votersAt(ensemble, server)).toEqual([1, 2, 3, 4])
      expect(textAt(ensemble, server)).toContain(lineOf(4))
    }
    expect(client.request(create('/after'))).toMatchObject({ error: OK })
  })

  it('returns the new configuration, whose version is the zxid of the transaction (RECFG-1)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const reply = ensemble.connect(ensemble.leader).request(change({ joining: lineOf(4, 'observer') }))
    const { version } = ensemble.server(ensemble.leader).peer.configuration.committed
    expect(reply?.zxid).toEqual(version)
    const data = reply?.body?.op === 'reconfig' ? new TextDecoder().decode(reply.body.data ?? bytes('')) : ''
    expect(data).toContain(lineOf(4, 'observer'))
    expect(data).toContain(`version=${Zxids.toBigInt(version).toString(16)}`)
  })

  it('moves leadership to a remaining voter when it removes the leader (RECFG-5)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const former = ensemble.leader
    const others = [1, 2, 3].filter((id) => id !== former)
    ensemble.connect(former).request(change({ leaving: String(former) }))
    settle(ensemble)
    expect(ensemble.leader).not.toBe(former)
    expect(others).toContain(ensemble.leader)
    const client = ensemble.connect(ensemble.leader)
    expect(client.request(create('/after'))).toMatchObject({ error: OK })
    expect(votersAt(ensemble, former)).toEqual(others)
    // The removed server is now a non-voting follower, so its crash does not affect the quorum.
    ensemble.crash(former)
    expect(client.request(create('/later'))).toMatchObject({ error: OK })
  })

  it('can replace all servers at once', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 3 })
    expect(ensemble.connect(1).request(create('/before'))).toMatchObject({ error: OK })
    ensemble.connect(1).request(change({ newMembers: [4, 5, 6].map((id) => lineOf(id)).join(',') }))
    settle(ensemble)
    for (const server of [1, 2, 3]) ensemble.crash(server)
    settle(ensemble)
    expect([4, 5, 6]).toContain(ensemble.leader)
    const client = ensemble.connect(5)
    expect(client.request(getData('/before'))).toMatchObject({ error: OK })
    expect(client.request(create('/after'))).toMatchObject({ error: OK })
  })

  it('starts from the static configuration, which gets a version and appears in /zookeeper/config on every server (RECFG-9)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    for (const server of [1, 2, 3, 4]) {
      expect(textAt(ensemble, server)).toContain('version=100000000')
      expect(textAt(ensemble, server)).not.toContain('server.4')
    }
  })
})

describe('skipACL on the leader', () => {
  it('also applies to forwarded requests', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const [follower = 0] = ensemble.followers
    const request = { sessionId: 5n, cxid: 7, request: { op: 'createSession', timeoutMs: 10_000 }, ids: [] } as const
    const received = (forwarded: ForwardedRequest): void =>
      ensemble.post(ensemble.leader, {
        kind: 'Received',
        from: follower,
        side: 'learner',
        packet: { type: 'REQUEST', request: forwarded },
      })
    received(request)
    received({ ...request, cxid: 8, request: change({ joining: lineOf(4) }) })
    ensemble.run()
    expect(votersAt(ensemble, ensemble.leader)).toEqual([1, 2, 3, 4])
  })
})

describe('a server that receives a snapshot', () => {
  it('adopts the configuration in the snapshot (RECFG-4)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 2 })
    ensemble.connect(1).request(change({ joining: lineOf(4) }))
    const { leader } = ensemble
    const snapshot = ensemble.server(leader).database
    ensemble.crash(5)
    ensemble.startEmpty(5)
    ensemble.advance(1000)
    const received = (packet: Packet): void =>
      ensemble.post(5, { kind: 'Received', from: ensemble.leader, side: 'leader', packet })
    ensemble.alter(5, (server) => ({ ...server, peer: { ...server.peer, role: awaitingSync(leader) } }))
    received({ type: 'SNAP', zxid: snapshot.lastProcessed, snapshot })
    received({ type: 'NEWLEADER', epoch: ensemble.server(5).peer.acceptedEpoch })
    ensemble.run()
    expect(votersAt(ensemble, 5)).toEqual([1, 2, 3, 4])
  })
})

describe('an unparsable configuration', () => {
  it('stops the server, which would otherwise use outdated quorums (RECFG-3)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const { leader } = ensemble
    const record = { type: 'reconfig', path: CONFIG, data: bytes('server.1=somewhere else'), version: -1 } as const
    const transaction = { sessionId: 1n, cxid: 1, timeMs: 0, record, digest: undefined, bytes: bytes('') }
    const packet = { type: 'PROPOSAL', entry: { zxid: Zxids.zxid(1, 1), transaction } } as const
    ensemble.post(4, { kind: 'Received', from: leader, side: 'leader', packet })
    expect(() => ensemble.run()).toThrow(lineWith(4, '1:1'))
  })
})

describe('a reconfig request', () => {
  it('fails if reconfiguration is disabled', () => {
    const ensemble = Ensemble.started({ participants: 3 })
    expect(ensemble.connect(1).request(change({ leaving: '3' }))).toMatchObject({ error: RECONFIGDISABLED })
  })

  it('fails if it expects an older configuration version (RECFG-1)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const client = ensemble.connect(1)
    const { version } = ensemble.server(1).peer.configuration.committed
    expect(client.request(change({ joining: lineOf(4), fromConfig: version }))).toMatchObject({ error: OK })
    expect(client.request(change({ leaving: '4', fromConfig: version }))).toMatchObject({ error: BADVERSION })
  })

  it('fails if no quorum of the new configuration is connected (RECFG-2)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const { leader } = ensemble
    const [follower = 0] = ensemble.followers.filter((id) => id !== 4)
    ensemble.crash(follower)
    expect(
      ensemble.connect(leader).request(change({ newMembers: [lineOf(follower), lineOf(4)].join(',') })),
    ).toMatchObject({
      error: NEWCONFIGNOQUORUM,
    })
    expect(ensemble.connect(leader).request(create('/after'))).toMatchObject({ error: OK })
  })

  it('fails while another reconfiguration is in progress (RECFG-1)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const client = ensemble.connect(ensemble.leader)
    ensemble.holdsPersisted = true
    const first = client.send(change({ joining: lineOf(4) }))
    const second = client.send(change({ leaving: '1' }))
    ensemble.run()
    expect(client.replyTo(first)).toBeUndefined()
    ensemble.releasePersisted()
    expect(client.replyTo(first)).toMatchObject({ error: OK })
    expect(client.replyTo(second)).toMatchObject({ error: RECONFIGINPROGRESS })
  })
})

describe('the first committed configuration (RECFG-9)', () => {
  it.each([
    { own: '0.0.0.0', others: 'host', leader: 'host' },
    { own: '::', others: '127.0.0.1', leader: '127.0.0.1' },
    { own: 'localhost', others: 'host', leader: 'host' },
    { own: 'host', others: 'alias', leader: 'host' },
  ])('lists the leader as $leader if it lists itself as $own and its peers as $others', ({ own, others, leader }) => {
    const hostOf = (member: number, server: number): string => (member === server ? own : others)
    const ensemble = Ensemble.started({ participants: 3, joiners: 1, hostOf })
    const hosts = [1, 2, 3].map((id) => (id === ensemble.leader ? leader : others))
    for (const server of [1, 2, 3, 4]) {
      const { committed } = ensemble.server(server).peer.configuration
      expect(committed.members.map(({ host }) => host)).toEqual(hosts)
      expect(textAt(ensemble, server)).toBe(renderConfigurationText(committed))
    }
  })
})
