/** Tests which forwarded requests a leader trusts (EDGE-3), and the transactions that it proposes. */
import { describe, expect, it } from 'vitest'
import type { ServerId } from '../../src/core/configuration.js'
import type { Packet } from '../../src/server/packet.js'
import { type Id, READ_ONLY, SUPER } from '../../src/service/acl.js'
import { errorCode } from '../../src/service/error.js'
import type { Request } from '../../src/service/request.js'
import { step } from '../../src/server/server.js'
import { ZERO } from '../../src/core/zxid.js'
import type { ServerEffect } from '../../src/server/effect.js'
import type { Transaction } from '../../src/service/transaction.js'
import type { Client } from './client.js'
import { Ensemble } from './ensemble.js'
import { closeSession, create, createEphemeral, exists, ping, setData } from './requests.js'

const appendedBy = (effects: readonly ServerEffect[]): readonly Transaction[] =>
  effects.flatMap((each) =>
    each.kind === 'Persist' && each.durable.kind === 'Append'
      ? each.durable.entries.map(({ transaction }) => transaction)
      : [],
  )

const { OK, MARSHALLINGERROR, NOAUTH, NONODE } = errorCode

describe('a leader with a non-member among its learners', () => {
  const [MEMBER, LEADER, NON_MEMBER, UNSYNCHRONIZED] = [1, 2, 3, 9]
  const BOB: Id = { scheme: 'digest', id: 'bob:hash' }
  const checkingAcls: typeof step = (config, ...rest) => step({ ...config, skipAcl: false }, ...rest)
  const start = (): Ensemble => Ensemble.started({ participants: 2, joiners: 1, step: checkingAcls })
  const idOf = ({ session }: Client): bigint => session?.sessionId ?? expect.fail()

  const ensemble = start()
  const [ofMember, ofNonMember] = [idOf(ensemble.connect(MEMBER)), idOf(ensemble.connect(NON_MEMBER))]
  ensemble.connect(LEADER).request({ ...create('/bobs'), acl: [...READ_ONLY, { permissions: 31, id: BOB }] })

  const effectsOf = (from: ServerId, packet: Packet, side: 'learner' | 'leader' = 'learner') =>
    ensemble.preview(LEADER, [{ kind: 'Received', from, side, packet }])
  const forwarding = (sessionId: bigint, request: Request, ids: readonly Id[] = []): Packet => ({
    type: 'REQUEST',
    request: { sessionId, cxid: 1, request, ids },
  })
  const write = setData('/bobs', 'x')

  it.each<[string, ServerId, Packet, object | undefined]>([
    ["trusts a member's identities", MEMBER, forwarding(ofMember, write, [BOB]), { type: 'setData' }],
    ['never trusts the identity super', MEMBER, forwarding(ofMember, write, [SUPER]), { error: NOAUTH }],
    ["ignores a non-member's identities", NON_MEMBER, forwarding(ofNonMember, write, [BOB]), { error: NOAUTH }],
    [
      'lets a non-member close its own session',
      NON_MEMBER,
      forwarding(ofNonMember, closeSession),
      { type: 'closeSession' },
    ],
    ['ignores a non-member that closes another session', NON_MEMBER, forwarding(ofMember, closeSession), undefined],
    ['ignores a non-member that uses an unknown session', NON_MEMBER, forwarding(5n, create('/a')), undefined],
    [
      'rejects an unknown session at a member',
      MEMBER,
      forwarding(5n, create('/a')),
      { error: errorCode.SESSIONEXPIRED },
    ],
    ['rejects a forwarded read', MEMBER, forwarding(ofMember, exists('/')), { error: MARSHALLINGERROR }],
    [
      'ignores a server that is not synchronized',
      UNSYNCHRONIZED,
      forwarding(5n, { op: 'createSession', timeoutMs: 9000 }),
      undefined,
    ],
  ])('%s', (_, from, packet, record) => {
    expect(appendedBy(effectsOf(from, packet))).toMatchObject(record === undefined ? [] : [{ record }])
  })

  const revalidating: Packet = { type: 'REVALIDATE', sessionId: ofMember, timeoutMs: 9000 }

  it('ignores packets that only a synchronized learner may send', () => {
    expect(effectsOf(UNSYNCHRONIZED, revalidating)).toEqual([])
    for (const packet of [revalidating, forwarding(ofMember, write)])
      expect(effectsOf(MEMBER, packet, 'leader')).toEqual([])
  })

  it('tolerates a PING without a list of sessions', () => {
    expect(effectsOf(MEMBER, { type: 'PING', zxid: ZERO, touched: undefined })).toEqual([])
  })

  it("lets a non-member neither take over nor keep alive a member's session", () => {
    const own = start()
    const [victim, guest] = [own.connect(MEMBER), own.connect(NON_MEMBER)]
    const moved = own.connect(NON_MEMBER, { former: victim.session ?? expect.fail() })
    // The session still exists, so the client must not learn that it has expired.
    expect([moved.transcript, own.closeReasonOf(moved)]).toEqual([[], 'not_a_member'])
    const touched = [idOf(victim), 5n].map((id) => ({ id, timeoutMs: 10_000 }))
    const packet: Packet = { type: 'PING', zxid: ZERO, touched }
    for (const _ of [1, 2, 3, 4]) {
      own.post(LEADER, { kind: 'Received', from: NON_MEMBER, side: 'learner', packet })
      guest.request(ping)
      own.advance(4000)
    }
    expect([own.closeReasonOf(victim), guest.isClosed]).toEqual(['session_gone', false])
    expect(own.connect(NON_MEMBER, { former: victim.session ?? expect.fail() }).transcript).toEqual(['rejected'])
  })
})

describe('the size limit of a transaction', () => {
  const MAXIMUM_BYTES = 400
  const start = () => {
    const ensemble = Ensemble.started({ participants: 1, maximumTransactionBytes: MAXIMUM_BYTES })
    const sizes = (): readonly number[] => appendedBy(ensemble.effects(1)).map(({ bytes }) => bytes.length)
    return { ensemble, client: ensemble.connect(1), sizes }
  }

  it('admits a write of exactly that size, and fails a longer one', () => {
    const { client, sizes } = start()
    client.request(setData('/', ''))
    const free = MAXIMUM_BYTES - (sizes().at(-1) ?? 0)
    expect([free, free + 1].map((length) => client.request(setData('/', 'x'.repeat(length)))?.error)).toEqual([
      OK,
      MARSHALLINGERROR,
    ])
  })

  it('splits the deletion of long ephemeral paths into few transactions that fit (SESS-1)', () => {
    const { ensemble, client, sizes } = start()
    const paths = Array.from({ length: 20 }, (_, index) => `/${index}`.padEnd(38, 'p'))
    for (const path of paths) client.request(createEphemeral(path))
    const { length } = sizes()
    expect(client.request(closeSession)?.error).toBe(OK)
    expect(sizes().slice(length)).toHaveLength(3)
    expect(Math.max(...sizes())).toBeLessThanOrEqual(MAXIMUM_BYTES)
    const other = ensemble.connect(1)
    expect(paths.filter((path) => other.request(exists(path))?.error !== NONODE)).toEqual([])
  })
})

it('warns about a write above a soft quota', () => {
  const ensemble = Ensemble.started({ participants: 1 })
  const client = ensemble.connect(1)
  const quota = '/zookeeper/quota/a'
  for (const path of ['/a', quota, `${quota}/zookeeper_stats`]) client.request(create(path))
  client.request(create(`${quota}/zookeeper_limits`, 'count=2,bytes=-1'))
  const counts = ['/a/1', '/a/2'].map((path) => {
    expect(client.request(create(path))?.error).toBe(OK)
    return ensemble.logged(1, 'quota.exceeded').length
  })
  expect(counts).toEqual([0, 1])
})

it('proposes an empty multi, so that a voter with a lost disk can rejoin an idle leader (ELEC-10)', () => {
  const ensemble = Ensemble.started({ participants: 3 })
  ensemble.connect(3)
  const incomplete = { loss: { kind: 'Unknown' }, firstStartEpoch: undefined } as const
  ensemble.alter(1, (server) => ({ ...server, peer: { ...server.peer, incomplete } }))
  ensemble.post(1, { kind: 'Disconnected', from: 3, side: 'leader' })
  ensemble.advance(2000)
  expect(appendedBy(ensemble.effects(3)).slice(1)).toMatchObject([
    { sessionId: 0n, record: { type: 'multi', records: [] } },
  ])
  expect(ensemble.followers).toEqual([1, 2])
})
