/** Scripted tests of the client state machine: sessions, pipelining and protocol violations. */
import { describe, expect, it } from 'vitest'
import { ProtocolClient } from '../../src/client/client.js'
import type { ClientConfig, ClientOperation } from '../../src/client/protocol.js'
import type { ClientMessage } from '../../src/service/response.js'
import { messageWith } from '../support/messages.js'
import { at, config, connectResponse, Driver, kindsOf, replyTo, sentBy, SESSION } from './driver.js'
import { bytesOf } from '../support/raw.js'

const AUTH: ClientOperation = { op: 'auth', scheme: 'digest', auth: new Uint8Array([1]) }
const CLOSE: ClientOperation = { op: 'closeSession' }
const READ: ClientOperation = { op: 'exists', path: '/a', watch: false }
const WATCHING: ClientOperation = { op: 'exists', path: '/a', watch: true }

const EVENT: ClientMessage = { kind: 'WatchNotification', type: 'NodeDeleted', path: '/a', zxid: at(1) }

const frameOf = (message: ClientMessage): Uint8Array => bytesOf([message]).subarray(4)

const connected = (): Driver => {
  const driver = new Driver()
  driver.connect()
  return driver
}

describe('client session (SESS-1, SESS-3)', () => {
  it('the client tries each server in turn until one grants a session', () => {
    const driver = new Driver()
    expect(driver.wait()).toMatchObject([
      { kind: 'Connect', connection: 0, server: 0, request: { sessionId: 0n, timeoutMs: 9000, readOnly: false } },
      { kind: 'SetTimer', afterMs: 1000 },
    ])
    expect(kindsOf(driver.wait(1000))).toEqual(['Disconnect', 'ConnectionLost', 'SetTimer'])
    expect(driver.wait(100)).toMatchObject([{ connection: 1, server: 1 }, {}])
    expect(kindsOf(driver.disconnect())).toEqual(['ConnectionLost', 'SetTimer'])
    expect(driver.wait(100)).toMatchObject([{ connection: 2, server: 2 }, {}])
    expect(driver.receive(connectResponse(SESSION, 3000))).toEqual([
      { kind: 'SessionConnected', sessionId: SESSION, timeoutMs: 3000, server: 2, isRestoring: false },
      { kind: 'SetTimer', afterMs: 1000 },
    ])
  })

  it('the client resumes its session on another server by sending the password, timeout and last seen zxid', () => {
    const driver = connected()
    driver.submit(READ, 'a')
    driver.receive(replyTo(1, { at: at(7) }))
    driver.disconnect()
    expect(driver.wait(100)).toMatchObject([
      { server: 1, request: { sessionId: SESSION, password: new Uint8Array(16).fill(7), lastZxidSeen: at(7) } },
      {},
    ])
  })

  it('the client can resume the session of another client', () => {
    const session = { id: 5n, password: new Uint8Array([9]), timeoutMs: 4000 }
    expect(new Driver(config, session).wait()).toMatchObject([
      { request: { sessionId: 5n, password: session.password, timeoutMs: 4000 } },
      {},
    ])
  })

  it('the client pings while idle, and disconnects from an unresponsive server', () => {
    const driver = connected()
    expect(driver.wait(2999)).toEqual([{ kind: 'SetTimer', afterMs: 1 }])
    expect(sentBy(driver.wait(1))).toEqual([[-2, 'ping']])
    driver.receive(replyTo(-2))
    driver.nowMs += 2000
    driver.submit(READ, 'a')
    expect(driver.wait(1000)).toEqual([{ kind: 'SetTimer', afterMs: 2000 }])
    expect(kindsOf(driver.wait(2000))).toEqual(['Send', 'SetTimer'])
    expect(driver.wait(1000)).toMatchObject([
      { kind: 'Disconnect' },
      { kind: 'ConnectionLost', hadSession: true, reason: messageWith(6000) },
      { kind: 'Completed', token: 'a', outcome: { kind: 'Unknown', xid: 1 } },
      { kind: 'SetTimer' },
    ])
  })

  it('the client disconnects on time from a server that sends only watch events', () => {
    const driver = connected()
    driver.nowMs += 5000
    expect(driver.receive(EVENT)).toEqual([{ kind: 'WatchFired', notification: EVENT }])
    expect(driver.wait()).toMatchObject([{ request: { op: 'ping' } }, { kind: 'SetTimer', afterMs: 1000 }])
    expect(kindsOf(driver.wait(1000))).toContain('ConnectionLost')
  })

  it('the client stops when the session expires, and reports queued operations as unsent', () => {
    const driver = connected()
    driver.disconnect()
    driver.submit(READ, 'a')
    driver.wait(100)
    expect(driver.receive(connectResponse(0n, 0))).toMatchObject([
      { kind: 'Disconnect' },
      { kind: 'CancelTimer' },
      { kind: 'Completed', token: 'a', outcome: { kind: 'Unsent', reason: 'SessionEnded' } },
      { kind: 'SessionEnded', sessionId: SESSION, reason: 'Expired' },
    ])
    expect(driver.wait(1000)).toEqual([])
    expect(driver.submit(READ, 'b')).toMatchObject([{ token: 'b', outcome: { kind: 'Unsent' } }])
  })

  it('the client stops when it receives a SESSIONEXPIRED reply', () => {
    const driver = connected()
    driver.submit(READ, 'a')
    driver.submit(READ, 'b')
    driver.receive(replyTo(1, { error: 'SESSIONEXPIRED' }))
    expect(driver.outcomes).toEqual([
      ['a', 'Answered'],
      ['b', 'Unknown'],
    ])
    expect(driver.effects.at(-1)).toMatchObject({ kind: 'SessionEnded', reason: 'Expired' })
  })

  it('the client rejects operations after closeSession, and ends when the server confirms the close', () => {
    const driver = connected()
    driver.submit(CLOSE, 'close')
    expect(driver.submit(READ, 'late')).toMatchObject([{ outcome: { kind: 'Unsent', reason: 'SessionEnded' } }])
    driver.receive(replyTo(1))
    expect(driver.effects.at(-1)).toMatchObject({ kind: 'SessionEnded', reason: 'Closed' })
  })

  it('the client does not reconnect if the connection is lost during closeSession', () => {
    const driver = connected()
    driver.submit(CLOSE, 'close')
    driver.disconnect()
    expect(driver.outcomes).toEqual([['close', 'Unknown']])
    expect(driver.effects.at(-1)).toMatchObject({ kind: 'SessionEnded', reason: 'Abandoned' })
  })

  it('the client keeps connecting to send a queued closeSession, and rejects operations behind it', () => {
    const driver = new Driver()
    driver.submit(CLOSE, 'close')
    driver.submit(READ, 'late')
    driver.wait()
    driver.disconnect()
    expect([sentBy(driver.connect()), driver.outcomes]).toEqual([[[1, 'closeSession']], [['late', 'Unsent']]])
  })

  it('the session can be abandoned in every phase', () => {
    const drivers = [new Driver(), new Driver(), connected()]
    drivers[1]?.wait()
    for (const driver of drivers) {
      driver.submit(READ, 'a')
      expect(kindsOf(driver.dispatch({ kind: 'Abandoned' })).includes('Disconnect')).toBe(driver !== drivers[0])
      expect(driver.effects.at(-1)).toMatchObject({ kind: 'SessionEnded', reason: 'Abandoned' })
      expect(driver.outcomes).toHaveLength(1)
      expect(driver.dispatch({ kind: 'Abandoned' })).toEqual([])
    }
  })
})

describe('request pipeline (FWD-2, FWD-4, SESS-5)', () => {
  it('with sendsBehindClose, sends operations that follow closeSession and reports their outcome as unknown', () => {
    for (const [settings, outcome] of [
      [config, { kind: 'Unsent', reason: 'SessionEnded' }],
      [
        { ...config, sendsBehindClose: true },
        { kind: 'Unknown', xid: 2 },
      ],
    ] as const) {
      const driver = new Driver(settings)
      driver.connect()
      driver.submit(CLOSE, 'close')
      driver.submit(READ, 'late')
      driver.receive(replyTo(1))
      expect(driver.effects).toContainEqual({ kind: 'Completed', token: 'late', outcome })
    }
  })

  it('sends and completes operations in order once the session is established', () => {
    const driver = new Driver()
    driver.submit(READ, 'a')
    driver.submit(READ, 'b')
    expect(sentBy(driver.connect())).toEqual([
      [1, 'exists'],
      [2, 'exists'],
    ])
    expect(sentBy(driver.submit(READ, 'c'))).toEqual([[3, 'exists']])
    for (const xid of [1, 2, 3]) driver.receive(replyTo(xid))
    expect(driver.outcomes.map(([token]) => token)).toEqual(['a', 'b', 'c'])
  })

  it('when the connection is lost, reports an unknown outcome for in-flight operations and does not resend them', () => {
    const driver = connected()
    driver.submit(READ, 'a')
    driver.submit(READ, 'b')
    driver.receive(replyTo(1))
    driver.disconnect()
    driver.submit(READ, 'c')
    expect(sentBy(driver.connect())).toEqual([[3, 'exists']])
    expect(driver.outcomes).toEqual([
      ['a', 'Answered'],
      ['b', 'Unknown'],
    ])
  })

  it('rejects new operations when too many are pending, even while disconnected', () => {
    for (const driver of [new Driver(), connected()]) {
      for (const token of ['1', '2', '3', '4', '5']) driver.submit(token === '2' ? AUTH : READ, token)
      expect(driver.outcomes).toEqual([['5', 'Unsent']])
    }
  })

  it('with restartsXids, numbers the requests of each connection from 1', () => {
    const driver = new Driver({ ...config, restartsXids: true })
    driver.connect()
    driver.submit(READ, 'a')
    driver.disconnect()
    driver.submit(READ, 'b')
    expect(sentBy(driver.connect())).toEqual([[1, 'exists']])
  })

  it('performs all effects of an event before those of an event that one of them dispatches', () => {
    const kinds: string[] = []
    const client: ProtocolClient<string> = new ProtocolClient(
      config,
      () => 0,
      ({ kind }) => {
        if (kind === 'Connect') client.dispatch({ kind: 'Abandoned' })
        kinds.push(kind)
      },
    )
    client.dispatch({ kind: 'TimerFired' })
    expect(kinds).toEqual(['Connect', 'SetTimer', 'Disconnect', 'CancelTimer', 'SessionEnded'])
  })

  it('wraps around to xid 1 after the largest xid', () => {
    const driver = connected()
    driver.client.xid = 0x7ffffffe
    expect([...sentBy(driver.submit(READ, 'a')), ...sentBy(driver.submit(READ, 'b'))]).toEqual([
      [0x7fffffff, 'exists'],
      [1, 'exists'],
    ])
  })
})

describe('client authentication', () => {
  it('resends credentials before any other request after a reconnect, and does not report their outcome again', () => {
    const driver = connected()
    expect(sentBy(driver.submit(AUTH, 'auth'))).toEqual([[-4, 'auth']])
    driver.receive(replyTo(-4))
    driver.submit(WATCHING, 'watch')
    driver.receive(replyTo(1))
    driver.disconnect()
    driver.submit(READ, 'a')
    expect(sentBy(driver.connect())).toEqual([
      [-4, 'auth'],
      [-8, 'setWatches'],
      [2, 'exists'],
    ])
    expect(driver.receive(replyTo(-4))).toEqual([])
  })

  it('ends the session when a credential is rejected', () => {
    const driver = connected()
    driver.submit(AUTH, 'auth')
    driver.receive(replyTo(-4, { error: 'AUTHFAILED' }))
    expect(driver.effects.at(-1)).toMatchObject({ kind: 'SessionEnded', reason: 'AuthenticationFailed' })
  })

  it('reports an unknown outcome for an interrupted auth request, and resends the request to the next server', () => {
    const driver = connected()
    driver.submit(AUTH, 'auth')
    driver.disconnect()
    expect(driver.outcomes).toEqual([['auth', 'Unknown']])
    expect(sentBy(driver.connect())).toEqual([[-4, 'auth']])
    driver.disconnect()
    expect(driver.outcomes).toHaveLength(1)
  })
})

describe('client with a faulty server', () => {
  it.each([
    ['an out-of-order reply', replyTo(2), 'reordered-reply', messageWith('FWD-2', 2, 1)],
    ['a reply with an unknown xid', replyTo(9), 'unexpected-reply', messageWith('FWD-2', 9, 1)],
    ['an unsolicited auth reply', replyTo(-4), 'unexpected-reply', expect.stringMatching(/^(?!.*FWD-2)./)],
    ['an unsolicited setWatches response', replyTo(-8), 'unexpected-reply', expect.stringMatching(/^(?!.*FWD-2)./)],
    [
      'a second ConnectResponse',
      connectResponse(SESSION),
      'unexpected-reply',
      messageWith('ConnectResponse', 'Connected'),
    ],
  ])('disconnects on %s', (_, message, violation, reason: unknown) => {
    const driver = connected()
    driver.submit(READ, 'a')
    driver.submit(READ, 'b')
    expect(driver.receive(message)).toMatchObject([
      { kind: 'ProtocolViolated', server: 0, violation, reason },
      { kind: 'Disconnect', connection: 0 },
      { kind: 'ConnectionLost', reason },
      { token: 'a', outcome: { kind: 'Unknown' } },
      { token: 'b', outcome: { kind: 'Unknown' } },
      { kind: 'SetTimer' },
    ])
  })

  const UNEXPECTED = [{ violation: 'unexpected-reply' }, { kind: 'Disconnect' }]

  it.each([replyTo(1), EVENT])('disconnects on a $kind before the ConnectResponse', (message) => {
    const driver = new Driver()
    driver.wait()
    expect(driver.receive(message).slice(0, 2)).toMatchObject(UNEXPECTED)
  })

  it('disconnects on a reply while no request is in flight', () => {
    expect(connected().receive(replyTo(1)).slice(0, 2)).toMatchObject(UNEXPECTED)
  })

  it('disconnects if the server returns a different or zero session id', () => {
    const driver = connected()
    driver.disconnect()
    expect(driver.connect(SESSION + 1n)).toMatchObject([{ violation: 'replaced-session' }, {}, {}, {}])
    expect(new Driver().connect(0n)).toMatchObject([{ kind: 'ProtocolViolated' }, {}, {}, {}])
    expect(driver.client.session.id).toBe(SESSION)
  })

  it('decodes a batch of frames in order, and stops at the first malformed frame', () => {
    const driver = new Driver()
    driver.submit(READ, 'a')
    driver.submit(READ, 'b')
    driver.wait()
    const frames = [frameOf(connectResponse(SESSION)), frameOf(replyTo(1, { error: 'NONODE' })), new Uint8Array(3)]
    const effects = driver.dispatch({ kind: 'FramesReceived', connection: 0, frames: [...frames, ...frames] })
    expect(kindsOf(effects)).toEqual([
      'SessionConnected',
      'Send',
      'Send',
      'SetTimer',
      'Completed',
      'ProtocolViolated',
      'Disconnect',
      'ConnectionLost',
      'Completed',
      'SetTimer',
    ])
    expect(driver.outcomes).toEqual([
      ['a', 'Answered'],
      ['b', 'Unknown'],
    ])
  })

  it('expects no body in a ping reply that overtakes an operation', () => {
    const driver = connected()
    driver.submit(READ, 'a')
    expect(driver.dispatch({ kind: 'FramesReceived', connection: 0, frames: [frameOf(replyTo(-2))] })).toEqual([])
  })

  it('disconnects on malformed bytes', () => {
    const driver = connected()
    const effects = driver.dispatch({ kind: 'Unreadable', connection: 0, problem: 'BadValue: err' })
    expect(effects).toMatchObject([{ kind: 'ProtocolViolated', reason: 'BadValue: err' }, {}, {}, {}])
  })

  it('ignores events from a lost connection', () => {
    const driver = connected()
    driver.submit(READ, 'a')
    driver.disconnect()
    const late = { kind: 'Received', connection: 0, message: replyTo(1) } as const
    expect(driver.dispatch(late)).toEqual([])
    driver.connect()
    expect(driver.dispatch(late)).toEqual([])
    expect(driver.dispatch({ kind: 'Disconnected', connection: 0, reason: 'late' })).toEqual([])
  })
})

describe('cancellation', () => {
  it('drops an unsent operation and keeps the others in order', () => {
    const driver = new Driver()
    driver.wait()
    for (const token of ['a', 'b', 'c']) driver.submit(READ, token)
    expect(driver.dispatch({ kind: 'Withdrawn', token: 'other' })).toEqual([])
    expect(driver.dispatch({ kind: 'Withdrawn', token: 'b' })).toEqual([
      { kind: 'Completed', token: 'b', outcome: { kind: 'Unsent', reason: 'Withdrawn' } },
    ])
    expect(sentBy(driver.receive(connectResponse(SESSION)))).toEqual([
      [1, 'exists'],
      [2, 'exists'],
    ])
    driver.receive(replyTo(1))
    expect(driver.receive(replyTo(2))).toMatchObject([{ token: 'c', outcome: { kind: 'Answered' } }])
  })

  it('still reports the reply to an operation that was already sent', () => {
    const driver = connected()
    driver.submit(READ, 'a')
    expect(driver.dispatch({ kind: 'Withdrawn', token: 'a' })).toEqual([])
    expect(driver.receive(replyTo(1))).toMatchObject([{ token: 'a', outcome: { kind: 'Answered' } }])
  })
})

describe('expiry on the client side', () => {
  /** Returns a client that has lost its connection 1 s after the last response. */
  const disconnected = (settings: ClientConfig = { ...config, expiresLocally: true }): Driver => {
    const driver = new Driver(settings)
    driver.connect()
    driver.nowMs += 1000
    driver.disconnect()
    return driver
  }

  it('happens 4/3 of the timeout after the last response, even during a later attempt', () => {
    const driver = disconnected()
    driver.wait(100)
    driver.disconnect()
    expect(driver.wait(10_600)).toMatchObject([{ kind: 'Connect' }, { kind: 'SetTimer', afterMs: 300 }])
    expect(driver.wait(300).at(-1)).toMatchObject({ kind: 'SessionEnded', reason: 'Expired' })
  })

  it('ignores a ConnectResponse that arrives at that moment', () => {
    const driver = disconnected()
    driver.wait()
    driver.nowMs += 11_000
    expect(driver.receive(connectResponse(SESSION)).at(-1)).toMatchObject({ kind: 'SessionEnded', reason: 'Expired' })
  })

  it('is cancelled by a reconnect', () => {
    const driver = disconnected()
    driver.nowMs += 10_000
    driver.connect()
    expect(sentBy(driver.wait(3000))).toEqual([[-2, 'ping']])
  })

  it('never happens without expiresLocally', () => {
    const driver = disconnected(config)
    driver.nowMs += 100_000
    driver.connect()
    driver.submit(READ, 'a')
    driver.nowMs += 100_000
    expect(driver.receive(replyTo(1))).toMatchObject([{ outcome: { kind: 'Answered' } }])
  })
})

it.each(['Connected', 'Connecting'])(
  'the session expires after a long pause in phase %s, even if a server message is buffered',
  (phase) => {
    const driver = new Driver({ ...config, expiresLocally: true })
    driver.connect()
    if (phase === 'Connecting') {
      driver.disconnect()
      driver.wait()
    }
    driver.nowMs += 2 * config.sessionTimeoutMs
    driver.receive(phase === 'Connecting' ? connectResponse(SESSION) : replyTo(-2))
    driver.wait()
    expect(driver.effects.at(-1)).toMatchObject({ kind: 'SessionEnded', reason: 'Expired' })
  },
)

it('if one server refuses to restore the watches, the client restores them on the next server', () => {
  const driver = connected()
  driver.submit(WATCHING, 'read')
  driver.receive(replyTo(1, { at: at(1) }))
  driver.disconnect()
  driver.connect()
  expect(kindsOf(driver.receive(replyTo(-8, { error: 'THROTTLEDOP', at: at(9) })))).toContain('Disconnect')
  expect(driver.connect().filter(({ kind }) => kind === 'Send')).toMatchObject([{ request: { relativeZxid: at(1) } }])
})

it('sends a credential once per new connection, even if it was added repeatedly', () => {
  const driver = connected()
  const others = [{ auth: null }, { auth: Uint8Array.of(2) }, { scheme: 'other' }].map((each) => ({ ...AUTH, ...each }))
  for (const credential of [AUTH, ...others, ...others, { ...AUTH, auth: Uint8Array.of(1) }]) {
    driver.submit(credential, 'auth')
    driver.receive(replyTo(-4))
  }
  driver.disconnect()
  expect(driver.connect().filter(({ kind }) => kind === 'Send')).toMatchObject(
    [AUTH, ...others].map((request) => ({ request })),
  )
})
