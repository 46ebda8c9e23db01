// Tests election links over loopback and on a simulated clock, with both correct and misbehaving peers.
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { ServerId } from '../../src/core/configuration.js'
import type { AdmissionCheck, MemberRule } from '../../src/transport/admission.js'
import { ElectionPort } from '../../src/transport/election-port.js'
import type { Socket } from '../../src/host/socket.js'
import type { Transport } from '../../src/host/transport.js'
import { limits } from '../../src/configuration/limits.js'
import { plaintext } from '../../src/transport/node/network.js'
import { encodeHandshake, encodePathTest, pathResponse } from '../../src/wire/election.js'
import { closed, frame, hex, listenOnLoopback, Mailbox, open, recordingLog, type RecordingLog } from './support.js'
import { makeLoopTurn } from '../../src/host/runtime/loop-turn.js'
import { eventLine, integersIn, lineWith } from '../support/messages.js'
import { hostLimits, NEVER_MS } from '../support/limits.js'
import { FakeSocket, fakeTransport, useFakeClock } from './fake-socket.js'

interface Node {
  readonly id: ServerId
  readonly links: ElectionPort
  readonly stop: () => void
  readonly port: number
  readonly received: Mailbox<string>
  /** Log lines of links that have ended. */
  readonly lost: Mailbox<string>
  readonly log: RecordingLog
}

const REFUSAL = 'wrong certificate'

const nodes: Node[] = []
const ports = new Map<ServerId, number>()

interface Choices {
  /** The hosts of every member. */
  readonly hosts?: readonly string[]
  readonly handshakeTimeoutMs?: number
  readonly transport?: Transport
  readonly check?: AdmissionCheck
  readonly memberRule?: MemberRule
}

const start = async (id: ServerId, choices: Choices = {}): Promise<Node> => {
  const received = new Mailbox<string>()
  const lost = new Mailbox<string>()
  const log = recordingLog((text, event) => {
    if (event === 'election-link.ended') lost.put(text)
  })
  const links = new ElectionPort({
    limits: hostLimits,
    self: id,
    // The advertised port 0 cannot be dialled, so peers must use `addressesOf`.
    address: { host: '127.0.0.1', port: 0 },
    addressesOf: (server) => {
      const port = ports.get(server)
      return port === undefined ? [] : (choices.hosts ?? ['127.0.0.1']).map((host) => ({ host, port }))
    },
    turn: makeLoopTurn(hostLimits),
    transport: choices.transport ?? plaintext,
    lookup: () => Promise.resolve(['127.0.0.1']),
    memberRule: choices.memberRule ?? { refusalOf: () => undefined, watch: () => undefined },
    checkAdmission: choices.check ?? (() => ({ kind: 'Member' })),
    handshakeTimeoutMs: choices.handshakeTimeoutMs ?? NEVER_MS,
    received: (from, payload) => received.put(`${from}: ${Buffer.from(payload).toString()}`),
    log,
  })
  const listener = await listenOnLoopback((socket) => links.accept(socket))
  const stop = (): void => {
    listener.close()
    links.stop()
  }
  ports.set(id, listener.port)
  const node: Node = { id, links, stop, port: listener.port, received, lost, log }
  nodes.push(node)
  return node
}

const handshakeOf = (id: ServerId): Uint8Array => encodeHandshake({ id, addresses: ['127.0.0.1:0'] })

afterEach(() => {
  for (const node of nodes.splice(0)) node.stop()
  ports.clear()
})

describe('election links', () => {
  it('are opened by the server with the larger id', async () => {
    const one = await start(1)
    const two = await start(2)
    two.links.send(1, frame('vote of 2'))
    expect(await one.received.next()).toBe('2: vote of 2')
    one.links.send(2, frame('vote of 1'))
    expect(await two.received.next()).toBe('1: vote of 1')
  })

  it('use the next address of a member for each connection attempt', async () => {
    const dialled: string[] = []
    const dial: Transport['dial'] = ({ host, port }, ready) => {
      dialled.push(host)
      return plaintext.dial({ host: '127.0.0.1', port }, ready)
    }
    const two = await start(2, { hosts: ['a', 'b'], transport: { ...plaintext, dial } })
    for (const vote of ['first', 'second', 'third']) {
      const one = await start(1)
      two.links.send(1, frame(vote))
      two.links.send(1, frame(vote))
      await one.received.next()
      one.stop()
      await two.lost.next()
    }
    expect(dialled).toEqual(['a', 'b', 'a'])
  })

  it('are also opened when the server with the smaller id sends first', async () => {
    const one = await start(1)
    const two = await start(2)
    one.links.send(2, frame('vote of 1'))
    expect(await two.received.next()).toBe('1: vote of 1')
  })

  it('connect three servers regardless of which sends first', async () => {
    const [one, two, three] = [await start(1), await start(2), await start(3)]
    one.links.send(3, frame('a'))
    two.links.send(1, frame('b'))
    three.links.send(2, frame('c'))
    expect(await three.received.next()).toBe('1: a')
    expect(await one.received.next()).toBe('2: b')
    expect(await two.received.next()).toBe('3: c')
  })

  it('replace an unsent message with the latest one', async () => {
    const one = await start(1)
    const two = await start(2)
    one.links.send(2, frame('old'))
    one.links.send(2, frame('new'))
    expect(await two.received.next()).toBe('1: new')
    expect(two.received.waiting).toEqual([])
  })

  it('do not resend a forgotten message after reconnecting', async () => {
    const one = await start(1)
    const two = await start(2)
    two.links.send(1, frame('stale'))
    expect(await one.received.next()).toBe('2: stale')
    two.links.forgetMessages()
    one.stop()
    const again = await start(1)
    again.links.send(2, frame('restarted'))
    expect(await two.received.next()).toBe('1: restarted')
    two.links.send(1, frame('fresh'))
    expect(await again.received.next()).toBe('2: fresh')
  })

  it('resend the latest message after reconnecting', async () => {
    const one = await start(1)
    const two = await start(2)
    two.links.send(1, frame('vote of 2'))
    expect(await one.received.next()).toBe('2: vote of 2')
    one.stop()
    const again = await start(1)
    again.links.send(2, frame('restarted'))
    expect(await two.received.next()).toBe('1: restarted')
    expect(await again.received.next()).toBe('2: vote of 2')
  })

  it('send and receive on every incoming connection that claims the same member id', async () => {
    const one = await start(1)
    ports.set(9, 1)
    const [first, second] = [await open(one.port), await open(one.port)]
    first.write(Buffer.concat([handshakeOf(9), frame('first')]))
    expect(await one.received.next()).toBe('9: first')
    second.write(Buffer.concat([handshakeOf(9), frame('second')]))
    expect(await one.received.next()).toBe('9: second')
    first.write(frame('alive'))
    expect(await one.received.next()).toBe('9: alive')
    const answers = [first, second].map((socket) => new Promise((resolve) => socket.once('data', resolve)))
    one.links.send(9, frame('to all'))
    expect((await Promise.all(answers)).map(String)).toEqual([expect.stringContaining('to all'), expect.anything()])
    for (const socket of [first, second]) socket.destroy()
  })

  it('evict silent connections first when too many claim the same id', async () => {
    const one = await start(1)
    ports.set(9, 1)
    const member = await open(one.port)
    member.write(Buffer.concat([handshakeOf(9), frame('a vote')]))
    expect(await one.received.next()).toBe('9: a vote')
    const silent: Socket[] = []
    for (let number = 0; number < 3 * limits.unverifiedPeers; number++) {
      const socket = await open(one.port)
      socket.write(handshakeOf(9))
      silent.push(socket)
    }
    const [first] = silent
    if (first !== undefined) await closed(first)
    member.write(frame('alive'))
    expect(await one.received.next()).toBe('9: alive')
    for (const socket of [member, ...silent]) socket.destroy()
  })

  it('accept a handshake and frames that arrive byte by byte', async () => {
    const one = await start(1)
    const socket = await open(one.port)
    for (const byte of Buffer.concat([handshakeOf(9), frame('piecemeal')])) socket.write(Uint8Array.of(byte))
    expect(await one.received.next()).toBe('9: piecemeal')
    socket.destroy()
  })
})

it('log a configuration hint if a member repeatedly disconnects without sending', async () => {
  const port = await listenOnLoopback((socket) => socket.once('data', () => socket.destroy()))
  ports.set(1, port.port)
  const four = await start(4)
  four.links.send(1, frame('vote of 4'))
  expect(integersIn(await four.lost.next())).toEqual([1])
  four.links.send(1, frame('vote of 4'))
  expect(await four.lost.next()).toMatch(lineWith(1, 4))
  port.close()
})

describe('a non-member', () => {
  /** Starts a raw TCP listener that records incoming connections. */
  const startNonMember = async (): Promise<{
    readonly port: number
    readonly calls: Mailbox<Socket>
    close: () => void
  }> => {
    const calls = new Mailbox<Socket>()
    const call = (socket: Socket): void => {
      socket.on('error', () => undefined)
      calls.put(socket)
    }
    const opened = await listenOnLoopback(call)
    return { port: opened.port, calls, close: opened.close }
  }

  /** Advertises a non-member's address, waits for the node to dial it, and then drops that link. */
  const connectAndDrop = async (node: Node, id: ServerId): Promise<Awaited<ReturnType<typeof startNonMember>>> => {
    const other = await startNonMember()
    const caller = await open(node.port)
    caller.write(encodeHandshake({ id, addresses: [`127.0.0.1:${other.port}`] }))
    await closed(caller)
    const link = await other.calls.next()
    const lost = node.lost.next()
    link.destroy()
    expect(await lost).toMatch(lineWith(id))
    return other
  }

  it("is checked again once its id is a member's", async () => {
    const id = 9
    const two = await start(2, {
      check: () => (ports.has(id) ? { kind: 'Refused', reason: REFUSAL } : { kind: 'NonMember' }),
    })
    const socket = await open(two.port)
    socket.write(Buffer.concat([handshakeOf(id), frame('before')]))
    expect(await two.received.next()).toBe(`${id}: before`)
    ports.set(id, 0)
    socket.write(frame('after'))
    await closed(socket)
    expect(two.received.waiting).toEqual([])
  })

  it('loses its link when a new connection claims the same id', async () => {
    const two = await start(2)
    const [first, second] = [await open(two.port), await open(two.port)]
    first.write(Buffer.concat([handshakeOf(9), frame('first')]))
    expect(await two.received.next()).toBe('9: first')
    second.write(Buffer.concat([handshakeOf(9), frame('second')]))
    expect(await two.received.next()).toBe('9: second')
    await closed(first)
    second.destroy()
  })

  it('receives messages on the link that it opened', async () => {
    const two = await start(2)
    const socket = await open(two.port)
    socket.write(Buffer.concat([handshakeOf(9), frame('may I join')]))
    expect(await two.received.next()).toBe('9: may I join')
    const answer = new Promise<string>((resolve) => socket.once('data', (bytes) => resolve(bytes.toString('latin1'))))
    two.links.send(9, frame('yes'))
    expect(await answer).toContain('yes')
    socket.destroy()
  })

  it('is redialled at its advertised address', async () => {
    const two = await start(2)
    const one = await connectAndDrop(two, 1)
    two.links.send(1, frame('again'))
    const link = await one.calls.next()
    expect(
      await new Promise((resolve) => link.once('data', (bytes: Buffer) => resolve(bytes.toString('latin1')))),
    ).toContain(`127.0.0.1:`)
    link.destroy()
    one.close()
  })

  it('is no longer dialled if too many newer connection attempts to non-members are pending', async () => {
    const calls: Socket[] = []
    // These connection attempts never complete.
    const dial: Transport['dial'] = (address) => {
      const socket = plaintext.dial(address)
      calls.push(socket)
      return socket
    }
    const node = await start(1000, { transport: { ...plaintext, dial } })
    const other = await startNonMember()
    for (let id = 1; id <= 2 * limits.unverifiedPeers; id++) {
      const caller = await open(node.port)
      caller.write(encodeHandshake({ id, addresses: [`127.0.0.1:${other.port}`] }))
      await closed(caller)
    }
    expect(calls).toHaveLength(2 * limits.unverifiedPeers)
    expect(calls.map(({ destroyed }) => destroyed)).toEqual(calls.map((_, index) => index < limits.unverifiedPeers))
    other.close()
  })

  it('is not dialled if it is refused, as when reconfiguration is disabled', async () => {
    const two = await start(2, {
      check: (id) => (id === 1 ? { kind: 'Refused', reason: REFUSAL } : { kind: 'Member' }),
    })
    const one = await startNonMember()
    const caller = await open(two.port)
    caller.write(encodeHandshake({ id: 1, addresses: [`127.0.0.1:${one.port}`] }))
    await closed(caller)
    two.links.send(1, frame('again'))
    // Connections are opened in order. If server 1 had been dialled, that connection would have arrived before server
    // 3's.
    const three = await start(3)
    two.links.send(3, frame('hello'))
    expect(await three.received.next()).toBe('2: hello')
    expect(one.calls.waiting).toEqual([])
    one.close()
  })
})

describe('the election port closes only the offending connection and logs one warning', () => {
  const cases: readonly (readonly [what: string, bytes: Uint8Array, ...values: (string | number)[]])[] = [
    ['an invalid protocol version', hex('ffffffffffffffff'), 'protocolVersion'],
    ['an address that is too long', hex('ffffffffffff0000 0000000000000009 00000801'), 'address'],
    ['an address of negative length', hex('ffffffffffff0000 0000000000000009 fffffffe'), 'address'],
    ["a handshake with the server's own id", handshakeOf(1), 1],
    ['a frame that is too long', Buffer.concat([handshakeOf(9), hex('00080001')]), 9, 'TooLong'],
    ['a frame of negative length', Buffer.concat([handshakeOf(9), hex('ffffffff')]), 9, 'BadLength'],
    ['an empty frame', Buffer.concat([handshakeOf(9), hex('00000000')]), 9],
  ]
  it.for(cases)('rejects %s', async ([, bytes, ...values]) => {
    const one = await start(1)
    const socket = await open(one.port)
    const end = closed(socket)
    socket.write(bytes)
    expect(await one.log.lines.next()).toMatch(eventLine('election-link.closed', ...values))
    await end
    expect(one.log.lines.waiting).toEqual([])
    const two = await start(2)
    one.links.send(2, frame('alive'))
    expect(await two.received.next()).toBe('1: alive')
  })

  it('rejects a truncated handshake', async () => {
    const one = await start(1)
    const socket = await open(one.port)
    socket.end(hex('ffffffffffff0000 00'))
    expect(await one.log.lines.next()).toMatch(eventLine('election-link.closed'))
    expect(one.log.lines.waiting).toEqual([])
  })

  it('when no handshake arrives in time', async () => {
    const one = await start(1, { handshakeTimeoutMs: 1 })
    const socket = await open(one.port)
    await closed(socket)
    expect(await one.log.lines.next()).toMatch(eventLine('election-link.closed', 'handshake_timeout', 1))
  })

  it('evicts the oldest connection when too many handshakes are pending', async () => {
    const one = await start(1)
    const first = await open(one.port)
    const sockets = await Promise.all(Array.from({ length: limits.pendingPerAddress }, () => open(one.port)))
    await closed(first)
    expect(await one.log.lines.next()).toMatch(eventLine('election-link.closed', limits.pendingPerAddress))
    for (const socket of sockets) socket.destroy()
  })
})

/** Starts server 50 on a simulated clock, with fake sockets. Servers 1 and 99 are the other members. */
const startWithFakes = async (choices: Choices = {}) => {
  const { dialled, lastDialled, transport } = fakeTransport()
  const node = await start(50, { ...choices, transport })
  ports.set(1, 1).set(99, 99)
  useFakeClock()
  const connect = async (...input: readonly Uint8Array[]): Promise<FakeSocket> => {
    const socket = new FakeSocket()
    node.links.accept(socket)
    await socket.receive(...input)
    return socket
  }
  /** Sends a message to server 1, and completes the connection that this opens. */
  const openLink = async (): Promise<FakeSocket> => {
    node.links.send(1, frame('first'))
    await lastDialled().connect()
    return lastDialled()
  }
  return { ...node, connect, dialled, lastDialled, openLink }
}

const VOTE = frame('vote')

describe('a link that may have died (LIVE-1)', () => {
  const { intervalMs, voteResponseMs } = limits

  it.each([
    ['is replaced if a vote gets no response', intervalMs - voteResponseMs, voteResponseMs, 'nothing', 2],
    ['is kept if the peer was recently alive', intervalMs - voteResponseMs - 1, voteResponseMs, 'nothing', 1],
    ['is kept while the response may be in flight', intervalMs, voteResponseMs - 1, 'nothing', 1],
    ['is kept if the peer has responded', intervalMs, intervalMs, 'response', 1],
    ['is kept if this server has decided meanwhile', intervalMs, intervalMs, 'decision', 1],
    ['is kept if the vote belongs to an earlier election', intervalMs, intervalMs, 'new election', 1],
  ])('%s', async (_, idleMs, waitMs, meanwhile, connections) => {
    const { dialled, links, openLink } = await startWithFakes()
    vi.advanceTimersByTime(intervalMs)
    const link = await openLink()
    vi.advanceTimersByTime(idleMs)
    links.send(1, VOTE, true)
    if (meanwhile === 'response') await link.receive(VOTE)
    if (meanwhile === 'decision') links.send(1, VOTE)
    if (meanwhile === 'new election') links.forgetMessages()
    vi.advanceTimersByTime(waitMs)
    links.send(1, VOTE, true)
    expect(dialled).toHaveLength(connections)
  })

  it('stays in use until its replacement exists, which is attempted at a limited rate', async () => {
    const { dialled, lastDialled, links, openLink } = await startWithFakes()
    const old = await openLink()
    const connectionsAfter = (ms: number, vote: string): number => {
      vi.advanceTimersByTime(ms)
      links.send(1, frame(vote), true)
      return dialled.length
    }
    expect([connectionsAfter(0, 'a'), connectionsAfter(intervalMs, 'b')]).toEqual([1, 2])
    await lastDialled().disconnect('ECONNREFUSED')
    expect([connectionsAfter(hostLimits.timeoutMs - 1, 'c'), connectionsAfter(1, 'latest')]).toEqual([2, 3])
    expect([old.text.endsWith('latest'), old.destroyed]).toEqual([true, false])
    await lastDialled().connect()
    expect([lastDialled().output, old.destroyed]).toEqual([Buffer.concat([handshakeOf(50), frame('latest')]), true])
  })

  it.each([
    ['ETIMEDOUT', 2],
    ['ECONNRESET', 1],
  ])('is probed by the kernel, and reopened after %s at once or on request', async (error, connections) => {
    const { dialled, links, openLink } = await startWithFakes()
    const link = await openLink()
    for (const member of [1, 99]) links.ensureLink(member)
    expect(dialled).toHaveLength(1)
    expect(link.setKeepAlive).toHaveBeenCalledWith(true, intervalMs)
    await link.disconnect(`read ${error}`)
    expect(dialled).toHaveLength(connections)
    links.ensureLink(1)
    expect(dialled).toHaveLength(2)
  })
})

describe('a request for a link', () => {
  it('consists of the handshake alone', async () => {
    const { lastDialled, links } = await startWithFakes()
    links.send(99, VOTE)
    await lastDialled().connect()
    const { output, writableEnded } = lastDialled()
    expect([output, writableEnded]).toEqual([Buffer.from(handshakeOf(50)), true])
  })

  it('replaces an open link only three times per period, however often it is repeated', async () => {
    const { connect, dialled, lastDialled, log } = await startWithFakes()
    const isGranted = async (): Promise<boolean> => {
      const before = dialled.length
      for (const _ of [1, 2]) expect((await connect(handshakeOf(1))).destroyed).toBe(true)
      await lastDialled().connect()
      return dialled.length > before
    }
    vi.advanceTimersByTime(limits.intervalMs)
    for (const _ of ['first link', 1, 2, 3]) expect(await isGranted()).toBe(true)
    vi.advanceTimersByTime(2 * hostLimits.timeoutMs - 1)
    expect([await isGranted(), log.codes.at(-1)]).toEqual([false, 'peer_refused'])
    vi.advanceTimersByTime(1)
    expect(await isGranted()).toBe(true)
  })

  it('makes the server dial for a limited time, because DNS may lack the new address (ELEC-11)', async () => {
    const { connect, dialled, lastDialled } = await startWithFakes()
    const attemptsAfterFailure = async (afterMs: number): Promise<number> => {
      vi.advanceTimersByTime(afterMs)
      await lastDialled().disconnect('ENOTFOUND')
      vi.advanceTimersByTime(limits.intervalMs)
      return dialled.length
    }
    vi.advanceTimersByTime(limits.redialMs)
    await connect(handshakeOf(1))
    expect(await attemptsAfterFailure(limits.redialMs - limits.intervalMs - 1)).toBe(2)
    expect(await attemptsAfterFailure(1)).toBe(2)
  })
})

it('logs only the first of several failed attempts in a row, and does not repeat them by itself', async () => {
  const { lastDialled, links, log, openLink } = await startWithFakes()
  const failTwice = async (): Promise<void> => {
    for (const _ of [1, 2]) {
      links.send(1, VOTE)
      await lastDialled().disconnect('ECONNREFUSED')
    }
  }
  await failTwice()
  expect(vi.getTimerCount()).toBe(0)
  await (await openLink()).disconnect()
  await failTwice()
  expect(log.events).toEqual(['election-link.unreachable', 'election-link.ended', 'election-link.unreachable'])
})

it('repeats a message on request, and sends only the latest one after the socket was full', async () => {
  const { connect, links } = await startWithFakes()
  const link = await connect(handshakeOf(99))
  const large = frame(new Uint8Array(link.writableHighWaterMark))
  links.send(99, VOTE)
  links.send(99, VOTE)
  link.isStuck = true
  for (const message of [large, frame('outdated'), frame('latest')]) links.send(99, message)
  link.drain()
  await link.receive()
  expect(link.output.equals(Buffer.concat([VOTE, VOTE, large, frame('latest')]))).toBe(true)
})

it.each<[string, ServerId, Choices, string]>([
  ['a member', 1, {}, 'Admitted'],
  ['a member with a wrong certificate', 1, { check: () => ({ kind: 'Refused', reason: REFUSAL }) }, 'Refused'],
  ['a non-member', 7, {}, 'NotMember'],
  [
    'an excluded server',
    1,
    { memberRule: { refusalOf: () => ({ code: 'peer_refused' }), watch: vi.fn() } },
    'NotMember',
  ],
])('responds to the path test of %s without opening a link (LIVE-1)', async (_, id, choices, admission) => {
  const { connect, dialled, log, stop } = await startWithFakes(choices)
  const socket = await connect(encodePathTest(id))
  expect(pathResponse.decode(socket.output)).toMatchObject({ right: { id: 50, admission } })
  expect([socket.writableEnded, dialled, log.codes]).toEqual([true, [], ['completed']])
  stop()
  expect(socket.destroyed).toBe(true)
})

it('refuses an excluded id, and watches the links of all others (EDGE-1)', async () => {
  const watch = vi.fn()
  const refusalOf: MemberRule['refusalOf'] = (id) => (id === 77 ? { code: 'peer_refused' } : undefined)
  const { connect, received } = await startWithFakes({ memberRule: { refusalOf, watch } })
  const [excluded, member] = [await connect(handshakeOf(77), VOTE), await connect(handshakeOf(99), VOTE)]
  expect([excluded.destroyed, member.destroyed, received.waiting]).toEqual([true, false, ['99: vote']])
  expect(watch.mock.calls).toEqual([[expect.anything(), 99]])
})

it('keeps a link beyond the handshake timeout, and does not log a health check', async () => {
  const { connect, log } = await startWithFakes({ handshakeTimeoutMs: 10 })
  const link = await connect(handshakeOf(99))
  await (await connect()).disconnect()
  vi.advanceTimersByTime(10)
  expect([link.destroyed, log.codes, log.events]).toEqual([false, ['completed'], []])
})

it('closes every connection when it stops, and dials neither afterwards nor itself', async () => {
  const { connect, dialled, lastDialled, links, log, stop } = await startWithFakes()
  await connect(handshakeOf(1))
  await lastDialled().disconnect('ECONNREFUSED')
  for (const id of [50, 99]) links.send(id, VOTE)
  const sockets = [lastDialled(), await connect(), await connect(handshakeOf(99))]
  stop()
  links.send(1, VOTE)
  expect(sockets.map(({ destroyed }) => destroyed)).toEqual([true, true, true])
  expect([dialled.map(({ remotePort }) => remotePort), vi.getTimerCount()]).toEqual([[1, 99], 0])
  expect(log.events).toEqual(['election-link.unreachable'])
})

it.each([
  ['two silent links', 99, ['silent', 'silent'], true],
  ['a silent link and a reset', 99, ['silent', 'reset'], true],
  ['a vote on the first link', 99, ['vote', 'silent'], false],
  ['a vote on the second link', 99, ['silent', 'vote'], false],
  ['a violation on the first link', 99, ['violation', 'silent'], false],
  ['a violation on the second link', 99, ['silent', 'violation'], false],
  ['two silent links of a non-member', 77, ['silent', 'silent'], false],
])('decides after %s whether the peer probably refuses this server', async (_, id, fates, isSuspected) => {
  const { connect, log, lost } = await startWithFakes()
  for (const fate of fates) {
    const link = await connect(handshakeOf(id))
    if (fate === 'vote' || fate === 'violation') await link.receive(fate === 'vote' ? VOTE : frame(''))
    await link.disconnect(fate === 'reset' ? 'ECONNRESET' : undefined)
  }
  // Only the hint names this server.
  const hints = [...lost.waiting, ...log.lines.waiting].filter((line) => integersIn(line).includes(50))
  expect(hints.map((line) => line.includes('ECONNRESET'))).toEqual(isSuspected ? [fates.includes('reset')] : [])
})

it('evicts the oldest link of a member if all have sent a vote, and does not dial while one remains', async () => {
  const { connect, dialled } = await startWithFakes()
  const links: FakeSocket[] = []
  while (links.length <= limits.unverifiedPeers) links.push(await connect(handshakeOf(99), VOTE))
  expect(links.map(({ destroyed }) => destroyed)).toEqual(links.map((_, index) => index === 0))
  await links[1]?.disconnect('read ETIMEDOUT')
  expect(dialled).toEqual([])
})

it('delivers no vote that follows an empty frame', async () => {
  const { connect, received } = await startWithFakes()
  await connect(handshakeOf(99), VOTE, frame(''), frame('late'))
  expect(received.waiting).toEqual(['99: vote'])
})

describe('the state of a non-member (RECFG-10)', () => {
  it('holds its first usable address until an attempt fails', async () => {
    const { connect, dialled, lastDialled, links } = await startWithFakes()
    await connect(encodeHandshake({ id: 7, addresses: ['malformed', '0.0.0.0:1', 'seven:2', 'other:3'] }))
    await lastDialled().disconnect('ECONNREFUSED')
    links.send(7, VOTE)
    expect(dialled.map(({ remoteAddress }) => remoteAddress)).toEqual(['seven'])
  })

  it('holds no message beyond its link', async () => {
    const { connect, links } = await startWithFakes()
    const first = await connect(handshakeOf(77))
    links.send(77, VOTE)
    await first.disconnect()
    expect((await connect(handshakeOf(77))).writes).toEqual([])
  })

  it('is evicted first if it is idle, then by its latest handshake, and never displaces a member', async () => {
    const { connect, log } = await startWithFakes()
    const ids = Array.from({ length: limits.unverifiedPeers }, (_, index) => 100 + index)
    const latest = new Map<number, FakeSocket>()
    for (const id of [99, ...ids]) latest.set(id, await connect(handshakeOf(id)))
    await latest.get(105)?.disconnect()
    for (const id of [100, 200, 201, 99]) latest.set(id, await connect(handshakeOf(id)))
    expect(log.lines.waiting).toEqual([expect.stringMatching(eventLine('election-link.closed', 101, ids.length))])
    expect([...latest].flatMap(([id, { destroyed }]) => (destroyed ? [id] : []))).toEqual([101, 105])
  })
})
