// The rules of election links, between link managers on loopback and against raw peers that break them.
import type { Socket } from 'node:net'
import * as E from 'fp-ts/lib/Either.js'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Doorkeeper } from '../../../src/shell/network/admission.js'
import { type ElectionLinks, makeElectionLinks } from '../../../src/shell/network/election-links.js'
import { plaintext, type Transport } from '../../../src/shell/network/transport.js'
import { limits } from '../../../src/shell/runtime/limits.js'
import { encodeHandshake } from '../../../src/wire/election.js'
import { closed, frame, hex, Mailbox, NEVER_MS, open, recordingLog, type RecordingLog } from './support.js'
import { listen } from '../../../src/shell/network/listener.js'
import { eventLine, integersIn, lineWith } from '../../support/messages.js'

interface Node {
  readonly id: ServerId
  readonly links: ElectionLinks
  readonly port: number
  readonly heard: Mailbox<string>
  /** Log lines of links that have ended. */
  readonly lost: Mailbox<string>
  readonly log: RecordingLog
}

const REFUSAL = 'not from there'

const nodes: Node[] = []
const ports = new Map<ServerId, number>()

interface Choices {
  readonly handshakeTimeoutMs?: number
  /** Not in the configuration of the others, but for what it tells them; it keeps what they tell it. */
  readonly advertisedAddresses?: number
  readonly transport?: Transport
  readonly judge?: Doorkeeper['judge']
  readonly expect?: Doorkeeper['expect']
}

const start = async (id: ServerId, choices: Choices = {}): Promise<Node> => {
  const heard = new Mailbox<string>()
  const lost = new Mailbox<string>()
  const log: RecordingLog = {
    ...recordingLog(),
    info: (text, event) => {
      if (event === 'election-link.ended') lost.put(text)
    },
  }
  const links = makeElectionLinks({
    self: id,
    // No port that could be dialled: those that are called back use addressOf.
    address: { host: '127.0.0.1', port: 0 },
    listenHost: '127.0.0.1',
    addressOf: (server) => {
      const port = ports.get(server)
      return port === undefined ? undefined : { host: '127.0.0.1', port }
    },
    advertisedAddresses: choices.advertisedAddresses ?? 0,
    transport: choices.transport ?? plaintext,
    doorkeeper: { judge: choices.judge ?? (() => ({ kind: 'Member' })), expect: choices.expect ?? (() => undefined) },
    handshakeTimeoutMs: choices.handshakeTimeoutMs ?? NEVER_MS,
    received: (from, payload) => heard.put(`${from}: ${Buffer.from(payload).toString()}`),
    log,
  })
  const listener = await links.listen()
  if (E.isLeft(listener)) throw new Error(listener.left.reason)
  ports.set(id, listener.right.port)
  const node: Node = { id, links, port: listener.right.port, heard, lost, log }
  nodes.push(node)
  return node
}

const handshakeOf = (id: ServerId): Uint8Array => encodeHandshake({ id, addresses: ['127.0.0.1:0'] })

afterEach(() => {
  for (const node of nodes.splice(0)) node.links.close()
  ports.clear()
})

describe('election links', () => {
  it('are dialled by the larger server', async () => {
    const one = await start(1)
    const two = await start(2)
    two.links.send(1, frame('vote of 2'))
    expect(await one.heard.next()).toBe('2: vote of 2')
    one.links.send(2, frame('vote of 1'))
    expect(await two.heard.next()).toBe('1: vote of 1')
    expect([one.links.linked(), two.links.linked()]).toEqual([[2], [1]])
  })

  it('are dialled back when the smaller server has something to say', async () => {
    const one = await start(1)
    const two = await start(2)
    one.links.send(2, frame('vote of 1'))
    expect(await two.heard.next()).toBe('1: vote of 1')
  })

  it('join three servers, whoever speaks first', async () => {
    const [one, two, three] = [await start(1), await start(2), await start(3)]
    one.links.send(3, frame('a'))
    two.links.send(1, frame('b'))
    three.links.send(2, frame('c'))
    expect(await three.heard.next()).toBe('1: a')
    expect(await one.heard.next()).toBe('2: b')
    expect(await two.heard.next()).toBe('3: c')
  })

  it('carry the newest message only: one that has not been sent is replaced', async () => {
    const one = await start(1)
    const two = await start(2)
    one.links.send(2, frame('old'))
    one.links.send(2, frame('new'))
    expect(await two.heard.next()).toBe('1: new')
    expect(two.heard.waiting).toEqual([])
  })

  it('repeat the last message when they come up again', async () => {
    const one = await start(1)
    const two = await start(2)
    two.links.send(1, frame('vote of 2'))
    expect(await one.heard.next()).toBe('2: vote of 2')
    one.links.close()
    const again = await start(1)
    again.links.send(2, frame('restarted'))
    expect(await two.heard.next()).toBe('1: restarted')
    expect(await again.heard.next()).toBe('2: vote of 2')
  })

  it.each([
    [1, 2],
    [2, 1],
  ])(
    'are made by server %d when it has refused server %d, whose name tells its new address later',
    async (id, other) => {
      let judged = 0
      const judge: Doorkeeper['judge'] = () =>
        judged++ === 0 ? { kind: 'Refused', reason: REFUSAL } : { kind: 'Member' }
      const [refuses, comes] = [await start(id, { judge }), await start(other)]
      comes.links.send(id, frame('from elsewhere'))
      expect(await refuses.log.lines.next()).toContain(REFUSAL)
      expect(await refuses.heard.next()).toBe(`${other}: from elsewhere`)
    },
  )

  it('are not asked for without end where a member stays refused', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    onTestFinished(() => void vi.useRealTimers())
    const refuses = await start(1, { judge: () => ({ kind: 'Refused', reason: REFUSAL }) })
    const comes = await start(2)
    comes.links.send(1, frame('from elsewhere'))
    for (let calls = 0; calls < limits.callsAfterRefusal; calls++) {
      expect(await refuses.log.lines.next()).toContain(REFUSAL)
      vi.advanceTimersByTime(limits.resolvedAgainMs)
    }
    expect(await refuses.log.lines.next()).toContain(REFUSAL)
    expect(vi.getTimerCount()).toBe(0)
  })

  it('live beside others in the name of the same larger server: all are heard, and all are told', async () => {
    const one = await start(1)
    ports.set(9, 1)
    const [first, second] = [await open(one.port), await open(one.port)]
    first.write(Buffer.concat([handshakeOf(9), frame('first')]))
    expect(await one.heard.next()).toBe('9: first')
    second.write(Buffer.concat([handshakeOf(9), frame('second')]))
    expect(await one.heard.next()).toBe('9: second')
    first.write(frame('alive'))
    expect(await one.heard.next()).toBe('9: alive')
    const answers = [first, second].map((socket) => new Promise((resolve) => socket.once('data', resolve)))
    one.links.send(9, frame('to all'))
    expect((await Promise.all(answers)).map(String)).toEqual([expect.stringContaining('to all'), expect.anything()])
    for (const socket of [first, second]) socket.destroy()
  })

  it('make room for the next in the same name when there are many: first those who say nothing', async () => {
    const one = await start(1)
    ports.set(9, 1)
    const member = await open(one.port)
    member.write(Buffer.concat([handshakeOf(9), frame('a vote')]))
    expect(await one.heard.next()).toBe('9: a vote')
    const silent: Socket[] = []
    for (let number = 0; number < 3 * limits.linksInOneName; number++) {
      const socket = await open(one.port)
      socket.write(handshakeOf(9))
      silent.push(socket)
    }
    const [first] = silent
    if (first !== undefined) await closed(first)
    member.write(frame('alive'))
    expect(await one.heard.next()).toBe('9: alive')
    for (const socket of [member, ...silent]) socket.destroy()
  })

  it('take a handshake and frames in any pieces', async () => {
    const one = await start(1)
    const socket = await open(one.port)
    for (const byte of Buffer.concat([handshakeOf(9), frame('piecemeal')])) socket.write(Uint8Array.of(byte))
    expect(await one.heard.next()).toBe('9: piecemeal')
    socket.destroy()
  })
})

it('a member that hangs up again and again without a word is said to have a reason', async () => {
  const port = await listen({ host: '127.0.0.1', port: 0 }, (socket) => socket.once('data', () => socket.destroy()), {
    warn: () => undefined,
  })
  if (E.isLeft(port)) throw new Error(port.left.reason)
  ports.set(1, port.right.port)
  const four = await start(4)
  four.links.send(1, frame('vote of 4'))
  expect(integersIn(await four.lost.next())).toEqual([1])
  four.links.send(1, frame('vote of 4'))
  expect(await four.lost.next()).toMatch(lineWith(1, 4))
  port.right.close()
})

describe('a server that no configuration lists', () => {
  /** It listens with raw sockets at `port`, and is asked for nothing. */
  const stranger = async (): Promise<{ readonly port: number; readonly calls: Mailbox<Socket>; close: () => void }> => {
    const calls = new Mailbox<Socket>()
    const call = (socket: Socket): void => {
      socket.on('error', () => undefined)
      calls.put(socket)
    }
    const opened = await listen({ host: '127.0.0.1', port: 0 }, call, { warn: () => undefined })
    if (E.isLeft(opened)) throw new Error(opened.left.reason)
    return { port: opened.right.port, calls, close: opened.right.close }
  }

  /** It calls, says where it is, and is called back there; then it loses that link. */
  const callAndLose = async (node: Node, id: ServerId): Promise<Awaited<ReturnType<typeof stranger>>> => {
    const other = await stranger()
    const caller = await open(node.port)
    caller.write(encodeHandshake({ id, addresses: [`127.0.0.1:${other.port}`] }))
    await closed(caller)
    const link = await other.calls.next()
    const lost = node.lost.next()
    link.destroy()
    expect(await lost).toMatch(lineWith(id))
    return other
  }

  it('has one link: the next in its name replaces it', async () => {
    const two = await start(2)
    const [first, second] = [await open(two.port), await open(two.port)]
    first.write(Buffer.concat([handshakeOf(9), frame('first')]))
    expect(await two.heard.next()).toBe('9: first')
    second.write(Buffer.concat([handshakeOf(9), frame('second')]))
    expect(await two.heard.next()).toBe('9: second')
    await closed(first)
    second.destroy()
  })

  it('is answered on the link that it opened itself', async () => {
    const two = await start(2)
    const socket = await open(two.port)
    socket.write(Buffer.concat([handshakeOf(9), frame('may I join')]))
    expect(await two.heard.next()).toBe('9: may I join')
    const answer = new Promise<string>((resolve) => socket.once('data', (bytes) => resolve(bytes.toString('latin1'))))
    two.links.send(9, frame('yes'))
    expect(await answer).toContain('yes')
    socket.destroy()
  })

  it('is called again where it said it is', async () => {
    const two = await start(2, { advertisedAddresses: 1 })
    const one = await callAndLose(two, 1)
    two.links.send(1, frame('again'))
    const link = await one.calls.next()
    expect(await new Promise((resolve) => link.once('data', (bytes) => resolve(bytes.toString('latin1'))))).toContain(
      `127.0.0.1:`,
    )
    link.destroy()
    one.close()
  })

  it('is called while there are few such calls: the oldest makes room for the next', async () => {
    const calls: Socket[] = []
    // Nobody answers there.
    const dial: Transport['dial'] = (address) => {
      const socket = plaintext.dial(address)
      calls.push(socket)
      return socket
    }
    const node = await start(1000, { transport: { ...plaintext, dial } })
    const other = await stranger()
    for (let id = 1; id <= 2 * limits.strangerLinks; id++) {
      const caller = await open(node.port)
      caller.write(encodeHandshake({ id, addresses: [`127.0.0.1:${other.port}`] }))
      await closed(caller)
    }
    expect(calls).toHaveLength(2 * limits.strangerLinks)
    expect(calls.map(({ destroyed }) => destroyed)).toEqual(calls.map((_, index) => index < limits.strangerLinks))
    other.close()
  })

  it('is not, where the ensemble never changes', async () => {
    const two = await start(2)
    const one = await callAndLose(two, 1)
    two.links.send(1, frame('again'))
    // Calls are made in order: had server 1 been called, it would have been before server 3.
    const three = await start(3)
    two.links.send(3, frame('hello'))
    expect(await three.heard.next()).toBe('2: hello')
    expect(one.calls.waiting).toEqual([])
    one.close()
  })
})

describe('a bad connection to the election port is closed with one line, and the others live on', () => {
  const cases: readonly (readonly [what: string, bytes: Uint8Array, ...values: (string | number)[]])[] = [
    ['no protocol version', hex('ffffffffffffffff'), 'protocolVersion'],
    ['an address that is too long', hex('ffffffffffff0000 0000000000000009 00000801'), 'address'],
    ['an address of negative length', hex('ffffffffffff0000 0000000000000009 fffffffe'), 'address'],
    ['our own id', handshakeOf(1), 1],
    ['a frame that is too long', Buffer.concat([handshakeOf(9), hex('00080001')]), 9, 'TooLong'],
    ['a frame of negative length', Buffer.concat([handshakeOf(9), hex('ffffffff')]), 9, 'BadLength'],
    ['an empty frame', Buffer.concat([handshakeOf(9), hex('00000000')]), 9],
  ]
  it.for(cases)('%s', async ([, bytes, ...values]) => {
    const one = await start(1)
    const socket = await open(one.port)
    const end = closed(socket)
    socket.write(bytes)
    expect(await one.log.lines.next()).toMatch(eventLine('election-link.closed', ...values))
    await end
    expect(one.log.lines.waiting).toEqual([])
    const two = await start(2)
    one.links.send(2, frame('alive'))
    expect(await two.heard.next()).toBe('1: alive')
  })

  it('a handshake that ends early', async () => {
    const one = await start(1)
    const socket = await open(one.port)
    socket.end(hex('ffffffffffff0000 00'))
    expect(await one.log.lines.next()).toMatch(eventLine('election-link.closed'))
    expect(one.log.lines.waiting).toEqual([])
  })

  it('a handshake that never comes', async () => {
    const one = await start(1, { handshakeTimeoutMs: 1 })
    const socket = await open(one.port)
    await closed(socket)
    expect(await one.log.lines.next()).toMatch(eventLine('election-link.closed'))
  })

  it('one connection too many without a handshake', async () => {
    const one = await start(1)
    const first = await open(one.port)
    const sockets = await Promise.all(Array.from({ length: limits.pendingPerAddress }, () => open(one.port)))
    await closed(first)
    expect(await one.log.lines.next()).toMatch(eventLine('election-link.closed'))
    for (const socket of sockets) socket.destroy()
  })
})
