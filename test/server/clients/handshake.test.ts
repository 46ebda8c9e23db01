/** Tests which connections get a session, and the reason that the server records for the others. */
import { describe, expect, it } from 'vitest'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import { hasJustLostLease } from '../../../src/server/clients/handshake.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { ServerEvent } from '../../../src/server/event.js'
import type { ReasonCode } from '../../../src/server/reason.js'
import { initial, type Server, step } from '../../../src/server/server.js'
import type { ConnectRequest, Request } from '../../../src/service/request.js'
import { Ensemble } from '../ensemble.js'
import { closeSession, exists, ping } from '../requests.js'
import type { Packet } from '../../../src/server/packet.js'

describe('a new connection', () => {
  const ensemble = Ensemble.started({ participants: 1, serving: { localSessions: 'Enabled' }, limits: { sessions: 2 } })
  const { sessionId, password } = ensemble.connect(1).session ?? expect.fail()
  const [config, serving] = [ensemble.configuration(1), ensemble.server(1)]

  const opens = (connection = 7, subject?: string): ServerEvent => ({
    kind: 'ClientOpened',
    connection,
    address: '::1',
    subject,
  })
  const connects = (fields: Partial<ConnectRequest> = {}, connection = 7): ServerEvent => ({
    kind: 'ClientConnect',
    connection,
    request: {
      protocolVersion: 0,
      lastZxidSeen: ZERO,
      timeoutMs: 9000,
      sessionId: 0n,
      password,
      readOnly: false,
      ...fields,
    },
  })
  const sends = (request: Request): ServerEvent => ({
    kind: 'ClientRequested',
    connection: 7,
    request: { xid: 1, request },
    bytes: 8,
  })
  const fillsServer = [opens(8), connects({}, 8)]

  /** Returns the effects that concern connection 7. */
  const effectsOf = (events: readonly ServerEvent[], start?: Server): readonly ServerEffect[] =>
    ensemble.preview(1, events, start).filter((each) => 'connection' in each && each.connection === 7)
  const messagesOf = (...events: readonly ServerEvent[]) =>
    effectsOf(events).flatMap((each) => (each.kind === 'ClientSend' ? each.message : []))

  it.each<[string, readonly ServerEvent[], ReasonCode]>([
    ['sends a request before its handshake', [sends(ping)], 'protocol_error'],
    ['repeats its handshake', [connects(), connects()], 'protocol_error'],
    ['sends createSession', [connects(), sends({ op: 'createSession', timeoutMs: 1 })], 'protocol_error'],
    ['sends an unknown opcode', [connects(), sends({ op: 'unimplemented', opcode: 99 })], 'protocol_error'],
    ['sends an unknown scheme', [connects(), sends({ op: 'auth', scheme: 'x', auth: password })], 'auth_failed'],
    ['closes its session', [connects(), sends({ op: 'closeSession' })], 'session_closed'],
    ['has seen a later zxid', [connects({ lastZxidSeen: zxid(9, 1) })], 'client_ahead'],
    ['resumes an unknown session', [connects({ sessionId: 5n })], 'session_gone'],
    ['loses its session to another', [connects({ sessionId }), opens(8), connects({ sessionId }, 8)], 'replaced'],
    ['exceeds the limit of sessions', [...fillsServer, connects()], 'too_many_sessions'],
  ])('that %s is closed with the matching reason', (_, events, code) => {
    const codes = effectsOf([opens(), ...events]).flatMap((each) =>
      each.kind === 'ClientClose' ? each.reason.code : [],
    )
    expect(codes).toEqual([code])
  })

  it('resumes a session at the limit of sessions', () => {
    expect(messagesOf(opens(), ...fillsServer, connects({ sessionId }))).toMatchObject([{ sessionId }])
  })

  it('is closed by a server that does not serve', () => {
    expect(effectsOf([opens(), connects()], initial(config))).toMatchObject([{ reason: { code: 'not_serving' } }])
  })

  it('is not read between its handshake and the response', () => {
    expect(effectsOf([opens(), connects()]).map(({ kind }) => kind)).toEqual([
      'ClientPause',
      'ClientSend',
      'ClientResume',
    ])
  })

  it.each([0n, 5n])('gets the read-only flag only if it has sent one, for session %i', (id) => {
    for (const readOnly of [undefined, false])
      expect(messagesOf(opens(), connects({ sessionId: id, readOnly }))).toMatchObject([{ readOnly }])
  })

  it('has the identities of its address and its certificate', () => {
    const clients = [
      { scheme: 'ip', user: '::1' },
      { scheme: 'x509', user: 'CN=bob' },
    ]
    expect(messagesOf(opens(7, 'CN=bob'), connects(), sends({ op: 'whoAmI' })).at(-1)).toMatchObject({
      body: { clients },
    })
  })

  it.each([
    [ZERO, serving.lastProcessed],
    [zxid(0, 1), zxid(0, 1)],
  ])(
    'with a new session and the zxid %j gets %j in a ping, because it may bring watches (SESS-9)',
    (lastZxidSeen, shown) => {
      expect(messagesOf(opens(), connects({ lastZxidSeen }), sends(ping)).at(-1)).toMatchObject({ zxid: shown })
    },
  )

  it('is not worth a TLS handshake just after the lease has ended, except in read-only mode', () => {
    const ended = { ...serving, lease: { ...serving.lease, endedAtMs: 500 } }
    const readOnly = { ...ended, local: { ...ended.local, isReadOnly: true } }
    expect([serving, ended, readOnly].map((server) => hasJustLostLease(server, 499))).toEqual([false, true, false])
    expect(hasJustLostLease(ended, 500)).toBe(false)
  })
})

it('reports a session as active in every PING while it waits for its validation (SESS-7.7)', () => {
  const ensemble = Ensemble.started({ participants: 2 })
  const former = ensemble.connect(2).session ?? expect.fail()
  ensemble.pause(2)
  const client = ensemble.connect(1, { former })
  const { length } = ensemble.effects(1)
  for (const _ of [1, 2]) ensemble.post(1, { kind: 'LeaderHeld', from: 2 })
  ensemble.run()
  const report = { packet: { type: 'PING', touched: [{ id: former.sessionId }] } }
  expect(
    ensemble
      .effects(1)
      .slice(length)
      .filter(({ kind }) => kind === 'Send'),
  ).toMatchObject([report, report])
  ensemble.resume(2)
  expect(client.request(exists('/'))?.error).toBe(0)
})

it('rejects a new session whose transaction has failed', () => {
  const ensemble = Ensemble.started({
    participants: 2,
    step: (config, server, event, now) => {
      if (event.kind !== 'Received' || event.packet.type !== 'REQUEST') return step(config, server, event, now)
      const packet: Packet = { type: 'REQUEST', request: { ...event.packet.request, request: ping } }
      return step(config, server, { ...event, packet }, now)
    },
  })
  const client = ensemble.connect(1)
  expect([client.transcript, ensemble.closeReasonOf(client)]).toEqual([['rejected'], 'session_gone'])
})

it.each([1, 2])('tells a client at server %i that its session has ended while it was resuming', (id) => {
  const ensemble = Ensemble.started({ participants: 2 })
  const owner = ensemble.connect(3 - id)
  owner.send(closeSession)
  ensemble.holdsPersisted = true
  ensemble.run()
  const client = ensemble.connect(id, { former: owner.session ?? expect.fail() })
  expect([client.transcript, ensemble.closeReasonOf(client)]).toEqual([['rejected'], 'session_gone'])
})

it('lists an active session once per PING, and again in the next one', () => {
  const ensemble = Ensemble.started({ participants: 2 })
  const { connection, session } = ensemble.connect(1)
  const [active, asked] = [
    { kind: 'ClientHeld', connection },
    { kind: 'LeaderHeld', from: 2 },
  ] as const
  const events = [active, active, asked, asked, active, active, asked]
  const touched = [{ id: session?.sessionId, timeoutMs: 10_000 }]
  const sent = ensemble.preview(1, events).filter(({ kind }) => kind === 'Send')
  expect(sent).toMatchObject([touched, [], touched].map((list) => ({ packet: { touched: list } })))
})
