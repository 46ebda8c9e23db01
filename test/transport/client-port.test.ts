// Tests the client port's events and back-pressure without a server.
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { ServerEvent } from '../../src/server/event.js'
import { sizeOf } from '../../src/server/replies.js'
import type { Request } from '../../src/service/request.js'
import type { ClientMessage, Reply } from '../../src/service/response.js'
import { UNTRUSTED } from '../../src/core/zxid.js'
import { ClientPort } from '../../src/transport/client-port.js'
import type { ClientPortOptions } from '../../src/transport/clients/shared.js'
import { plaintext } from '../../src/transport/node/network.js'
import { Backlog } from '../../src/host/runtime/backlog.js'
import { bufferLimitsOf } from '../../src/host/runtime/memory.js'
import { limits } from '../../src/configuration/limits.js'
import { StatisticsRecorder } from '../../src/admin/client-statistics.js'
import { type LoopTurn, makeLoopTurn } from '../../src/host/runtime/loop-turn.js'
import { encodeClientMessage, encodeClientRequest } from '../../src/wire/client.js'
import { REPLY_CHUNK_BYTES } from '../../src/wire/large-reply.js'
import { Writer } from '../../src/wire/jute.js'
import {
  closed,
  frame,
  hex,
  listenOnLoopback,
  Mailbox,
  open,
  recordingLog,
  type RecordingLog,
  replyOf,
} from './support.js'
import { CountedNames } from '../support/counted-names.js'
import { eventLine, messageWith } from '../support/messages.js'
import { hostLimits } from '../support/limits.js'
import { quickTurns } from '../support/turns.js'
import type { Transport } from '../../src/host/transport.js'
import { errorCode } from '../../src/service/error.js'
import { endTurns, FakeSocket, useFakeClock } from './fake-socket.js'

interface Setup {
  readonly port: ClientPort
  readonly number: number
  readonly events: Mailbox<ServerEvent>
  readonly log: RecordingLog
}

/** Starts a client port. `handle` receives each event before it is recorded. */
const start = async (
  handle: (event: ServerEvent, port: ClientPort) => void = () => undefined,
  options: Partial<ClientPortOptions> = {},
): Promise<Setup> => {
  const events = new Mailbox<ServerEvent>()
  const log = recordingLog()
  const port: ClientPort = new ClientPort({
    limits: hostLimits,
    backlog: new Backlog(Infinity),
    buffers: bufferLimitsOf(hostLimits, 0),
    maxFrameBytes: 1 << 20,
    maxConnectionsPerHost: 0,
    maxConnections: Infinity,
    dispatch: (event) => {
      handle(event, port)
      events.put(event)
    },
    respondToWord: (word) => `answer to ${word}`,
    turn: quickTurns(),
    statistics: new StatisticsRecorder(0),
    log,
    ...options,
  })
  const listener = await listenOnLoopback((socket) => port.accept(socket, plaintext))
  onTestFinished(() => {
    listener.close()
    port.stop()
  })
  return { port, number: listener.port, events, log }
}

const hello = frame(
  hex('00000000 0000000000000000 00001388 0000000000000000 00000010 00000000000000000000000000000000 00'),
)

const PING = frame(hex('fffffffe 0000000b'))

const requests = (from: number, count: number, request: Request): Uint8Array => {
  const writer = new Writer()
  for (let xid = from; xid < from + count; xid++) encodeClientRequest(writer, { xid, request })
  return writer.written()
}

/** Encodes pings with ordinary xids, so that the port treats them as normal requests. */
const pings = (from: number, count: number): Uint8Array => requests(from, count, { op: 'ping' })

it('dispatches events when a client requests a session and when it disconnects', async () => {
  const { number, events } = await start()
  const socket = await open(number)
  socket.write(hello)
  expect(await events.next()).toEqual({ kind: 'ClientOpened', connection: 1, address: '127.0.0.1' })
  expect(await events.next()).toMatchObject({ kind: 'ClientConnect', connection: 1, request: { timeoutMs: 5000 } })
  socket.end()
  expect(await events.next()).toEqual({ kind: 'ClientClosed', connection: 1 })
})

it('dispatches only pings while the disk backlog is full', async () => {
  const backlog = new Backlog(1)
  const fillOnConnect = ({ kind }: ServerEvent): void => backlog.add(kind === 'ClientConnect' ? 1 : 0)
  const { number, events } = await start(fillOnConnect, { backlog })
  const socket = await open(number)
  socket.write(Buffer.concat([hello, pings(-2, 1), pings(1, 2)]))
  expect([await events.next(), await events.next(), await events.next()].at(-1)).toMatchObject({ request: { xid: -2 } })
  expect(events.waiting).toEqual([])
  backlog.remove(1)
  expect([await events.next(), await events.next()]).toMatchObject([{ request: { xid: 1 } }, { request: { xid: 2 } }])
})

it('does not dispatch any requests while paused, even if they are already buffered', async () => {
  const paused = new Mailbox<number>()
  const { number, events, port } = await start((event, itself) => {
    if (event.kind !== 'ClientRequested' || event.request.xid !== 3) return
    itself.connections.get(event.connection)?.pause()
    paused.put(event.request.xid)
  })
  const socket = await open(number)
  socket.write(Buffer.concat([hello, pings(1, 5)]))
  await paused.next()
  expect([await events.next(), await events.next()]).toHaveLength(2)
  const seen = [await events.next(), await events.next(), await events.next()]
  expect(seen.map((event) => (event.kind === 'ClientRequested' ? event.request.xid : 0))).toEqual([1, 2, 3])
  expect(events.waiting).toEqual([])
  expect([...port.views()]).toMatchObject([{ paused: true, outstanding: 2 }])
  socket.write(pings(6, 1))
  port.connections.get(1)?.resume()
  for (const xid of [4, 5, 6]) expect(await events.next()).toMatchObject({ request: { xid } })
  socket.destroy()
})

it('flushes output and dispatches no ClientClosed event when the server itself closes a connection', async () => {
  const { number, events, port } = await start((event, itself) => {
    if (event.kind !== 'ClientRequested') return
    itself.connections.get(event.connection)?.send(replyOf(new Uint8Array(3)))
    itself.close(event.connection, { code: 'completed' })
  })
  const socket = await open(number)
  const received = closed(socket)
  socket.write(Buffer.concat([hello, pings(1, 2)]))
  expect((await received).length).toBe(4 + 16 + 4 + 3 + 68)
  expect([await events.next(), await events.next(), await events.next()]).toHaveLength(3)
  expect(events.waiting).toEqual([])
  expect([...port.views()]).toEqual([])
})

it('pauses a client until it reads its responses', async () => {
  const response = replyOf(new Uint8Array(limits.transitBytes))
  const { number, events, port } = await start((event, itself) => {
    if (event.kind === 'ClientRequested') itself.connections.get(event.connection)?.send(response)
  })
  const socket = await open(number)
  const count = 20
  socket.write(Buffer.concat([hello, pings(1, count)]))
  await events.next()
  await events.next()
  await events.next()
  // One response exceeds the limit on unread output, so the second request waits.
  expect([...port.views()][0]?.outstanding).toBeGreaterThan(0)
  socket.on('data', () => undefined)
  const xids: number[] = []
  while (xids.length < count - 1) {
    const event = await events.next()
    if (event.kind === 'ClientRequested') xids.push(event.request.xid)
  }
  expect(xids).toEqual(Array.from({ length: count - 1 }, (_, index) => index + 2))
  socket.destroy()
})

it('disconnects a client with too many unread watch events and logs one warning', { tags: 'gate' }, async () => {
  const event: ClientMessage = {
    kind: 'WatchNotification',
    type: 'NodeCreated',
    path: `/${'x'.repeat(1 << 20)}`,
    zxid: UNTRUSTED,
  }
  const { number, events, port, log } = await start()
  const socket = await open(number)
  socket.write(hello)
  await events.next()
  await events.next()
  for (let sent = 0; sent <= limits.bufferBytes + (4 << 20); sent += 1 << 20) port.connections.get(1)?.send(event)
  expect(await log.lines.next()).toMatch(eventLine('client.closed'))
  expect(await events.next()).toEqual({ kind: 'ClientClosed', connection: 1 })
  expect(log.lines.waiting).toEqual([])
  socket.destroy()
})

it('holds back all requests except pings while a client is slow to read', async () => {
  const response = replyOf(new Uint8Array(16 << 20))
  const { number, events } = await start((event, itself) => {
    if (event.kind === 'ClientRequested' && event.request.xid === 1)
      itself.connections.get(event.connection)?.send(response)
  })
  const socket = await open(number)
  socket.write(Buffer.concat([hello, pings(1, 1), PING, PING, pings(2, 1)]))
  const seen = [1, 2, 3, 4, 5].map(() => events.next())
  const xids = (await Promise.all(seen)).map((event) => (event.kind === 'ClientRequested' ? event.request.xid : 0))
  expect(xids).toEqual([0, 0, 1, -2, -2])
  expect(events.waiting).toEqual([])
  socket.on('data', () => undefined)
  expect(await events.next()).toMatchObject({ request: { xid: 2 } })
  socket.destroy()
})

it('dispatches ClientReady asynchronously after the output drains', async () => {
  const response = replyOf(new Uint8Array(16 << 20))
  let isWithin = false
  const { number, events, port } = await start((event, itself) => {
    expect(isWithin).toBe(false)
    if (event.kind !== 'ClientRequested') return
    isWithin = true
    itself.connections.get(event.connection)?.send(response)
    itself.connections.get(event.connection)?.continue()
    isWithin = false
  })
  const socket = await open(number)
  socket.write(Buffer.concat([hello, pings(1, 1)]))
  for (let count = 0; count < 3; count += 1) await events.next()
  // Let the event loop run while the client reads nothing.
  for (let turn = 0; turn < 20; turn += 1) await new Promise(setImmediate)
  expect(events.waiting).toEqual([])
  expect([...port.views()]).toMatchObject([{ paused: true }])
  socket.on('data', () => undefined)
  expect(await events.next()).toEqual({ kind: 'ClientReady', connection: 1 })
  socket.destroy()
})

it('limits the requests per client in each event loop turn', async () => {
  let inTurn = 0
  let maxPerTurn = 0
  const { number, events } = await start((event) => {
    if (event.kind !== 'ClientRequested') return
    if (inTurn === 0) setImmediate(() => (inTurn = 0))
    inTurn += 1
    maxPerTurn = Math.max(maxPerTurn, inTurn)
  })
  const socket = await open(number)
  const count = 5 * limits.sliceItems
  socket.write(Buffer.concat([hello, pings(1, count)]))
  for (let seen = 0; seen < count + 2; seen += 1) await events.next()
  // A client may also spend its unused allowance from the previous turn.
  expect(maxPerTurn).toBeLessThanOrEqual(2 * limits.sliceItems)
  socket.destroy()
})

it.each(['a pause', 'a full backlog'])(
  'reports a client that gets a message during %s, once per turn',
  async (cause) => {
    const backlog = new Backlog(1)
    const { number, events, port } = await start(
      (event, itself) => {
        if (event.kind !== 'ClientRequested') return
        if (cause === 'a pause') itself.connections.get(event.connection)?.pause()
        else backlog.add(1)
      },
      { backlog },
    )
    const socket = await open(number)
    socket.write(Buffer.concat([hello, pings(1, 2)]))
    await Promise.all([events.next(), events.next(), events.next()])
    for (const _ of [1, 2]) port.connections.get(1)?.send(replyOf(new Uint8Array(0)))
    expect(events.waiting).toEqual([{ kind: 'ClientHeld', connection: 1 }])
    socket.destroy()
  },
)

const GRANT: ClientMessage = {
  kind: 'ConnectResponse',
  timeoutMs: 5000,
  sessionId: 1n,
  password: new Uint8Array(16),
  readOnly: false,
}

const large = (xid: number, bytes = limits.smallBytes): Uint8Array => {
  const lists = { dataWatches: ['/'.padEnd(bytes, 'a')], existWatches: [], childWatches: [] }
  return requests(xid, 1, { op: 'setWatches', relativeZxid: UNTRUSTED, ...lists })
}

/** Opens a connection, and grants its session. */
const openSession = async ({ events, number, port }: Setup): Promise<Awaited<ReturnType<typeof open>>> => {
  const socket = await open(number)
  onTestFinished(() => void socket.destroy())
  socket.write(hello)
  await events.next()
  const event = await events.next()
  if ('connection' in event) port.connections.get(event.connection)?.send(GRANT)
  return socket
}

const until = async (isReached: () => boolean): Promise<void> => {
  while (!isReached()) await new Promise(setImmediate)
}

it.each(['a pause', 'a full backlog', "other clients' watches"])(
  'lets a ping overtake the requests that wait for %s (SESS-7)',
  async (cause) => {
    const backlog = new Backlog(1)
    const setup = await start(undefined, { backlog, turn: { ...quickTurns(), admit: () => undefined } })
    const socket = await openSession(setup)
    if (cause === 'a pause') setup.port.connections.get(1)?.pause()
    if (cause === 'a full backlog') backlog.add(1)
    socket.write(Buffer.concat([large(1, 2 * limits.sliceBytes), large(2, 2 * limits.sliceBytes)]))
    for (const _ of [1, 2]) {
      socket.write(PING)
      expect(await setup.events.next()).toMatchObject({ request: { xid: -2 } })
    }
    expect([...setup.port.views()]).toMatchObject([{ outstanding: 2 }])
  },
)

it.each(['the session', 'a login'])('keeps a ping behind %s', async (what) => {
  const { number, events, port } = await start((event, itself) => {
    if (event.kind === 'ClientConnect') itself.connections.get(1)?.pause()
  })
  const socket = await open(number)
  socket.write(hello)
  await Promise.all([events.next(), events.next()])
  if (what === 'a login') port.connections.get(1)?.send(GRANT)
  const first: Request = what === 'a login' ? { op: 'auth', scheme: 'digest', auth: null } : { op: 'whoAmI' }
  socket.write(Buffer.concat([requests(1, 1, first), PING]))
  await until(() => [...port.views()][0]?.outstanding === 2)
  port.connections.get(1)?.resume()
  expect([await events.next(), await events.next()]).toMatchObject([{ request: { xid: 1 } }, { request: { xid: -2 } }])
  socket.destroy()
})

it.each([
  ['large', large(1, limits.sliceBytes)],
  ['small', pings(1, 1000)],
])('reads only a bounded amount of %s requests ahead', async (_, some) => {
  const setup = await start()
  const socket = await openSession(setup)
  const client = setup.port.connections.get(1)
  client?.pause()
  for (let bytes = 0; bytes < 4 * limits.transitBytes; bytes += some.length) socket.write(some)
  await until(() => client?.connection.socket.isPaused() === true)
  for (let turn = 0; turn < 100; turn += 1) await new Promise(setImmediate)
  expect(setup.port.buffered().inputBytes).toBeLessThan(2 * limits.transitBytes)
})

it('restores the watches of one client after another, but not without limit', async () => {
  const admissions: (() => void)[] = []
  const admit = (slice: () => void): unknown => admissions.includes(slice) || admissions.push(slice)
  const setup = await start(undefined, { turn: { ...quickTurns(), admit } })
  const { events, port } = setup
  const [first, second] = [await openSession(setup), await openSession(setup)]
  const isWaiting = (counts: readonly number[]) => (): boolean =>
    [...port.views()].every(({ outstanding }, index) => outstanding === counts[index])
  first.write(Buffer.concat([1, 2, 3].map((xid) => large(xid, 2 * limits.sliceBytes))))
  await until(isWaiting([3, 0]))
  second.write(large(4))
  await until(isWaiting([3, 1]))
  for (const xids of [[1, 2], [4], [3]]) {
    await until(() => admissions.length > 0)
    admissions.shift()?.()
    for (const xid of xids) expect(await events.next()).toMatchObject({ request: { xid } })
  }
})

it('forgets the waiting watches of a client that has left', async () => {
  const admissions = new Set<() => void>()
  const turn: LoopTurn = {
    ...quickTurns(),
    admit: (slice) => admissions.add(slice),
    withdraw: (slice) => admissions.delete(slice),
  }
  const setup = await start(undefined, { turn })
  const socket = await openSession(setup)
  const client = setup.port.connections.get(1)
  socket.end(Buffer.concat([large(1), large(2)]))
  expect(await setup.events.next()).toEqual({ kind: 'ClientClosed', connection: 1 })
  expect([admissions.size, client?.view().outstanding, setup.port.takeActive().length]).toEqual([0, 0, 0])
})

it('dispatches the waiting requests of a client that has closed its side, and then closes', async () => {
  const setup = await start()
  const socket = await openSession(setup)
  const client = setup.port.connections.get(1)
  client?.pause()
  socket.end(Buffer.concat([pings(1, 1), large(9), requests(2, 1, { op: 'closeSession' })]))
  await until(() => client?.connection.socket.readableEnded === true)
  client?.resume()
  for (const xid of [1, 2]) expect(await setup.events.next()).toMatchObject({ request: { xid } })
  expect(await setup.events.next()).toEqual({ kind: 'ClientClosed', connection: 1 })
})

it('drops the waiting session request of a client that has left', async () => {
  const backlog = new Backlog(1)
  const { number, events } = await start(undefined, { backlog })
  backlog.add(1)
  const socket = await open(number)
  await closed(socket.end(hello))
  backlog.remove(1)
  expect(events.waiting).toEqual([])
})

it('closes a connection that does not request a session in time', async () => {
  const { number, log } = await start(undefined, { limits: { ...hostLimits, sessionlessTimeoutMs: 1 } })
  const socket = await open(number)
  await closed(socket)
  expect(await log.lines.next()).toMatch(eventLine('client.closed', 'handshake_timeout', 1))
})

it('does not hold a large write behind the watches of other clients', async () => {
  const setup = await start(undefined, { turn: { ...quickTurns(), admit: () => undefined } })
  const socket = await openSession(setup)
  socket.write(requests(1, 1, { op: 'setData', path: '/a', data: new Uint8Array(limits.sliceBytes), version: -1 }))
  expect(await setup.events.next()).toMatchObject({ request: { xid: 1 } })
})

it('lets a login pass a full backlog, so that it cannot hold back a ping', async () => {
  const backlog = new Backlog(1)
  const setup = await start(undefined, { backlog })
  const socket = await openSession(setup)
  backlog.add(1)
  socket.write(Buffer.concat([requests(1, 1, { op: 'auth', scheme: 'digest', auth: null }), pings(2, 1), PING]))
  for (const xid of [1, -2]) expect(await setup.events.next()).toMatchObject({ request: { xid } })
  expect([...setup.port.views()]).toMatchObject([{ outstanding: 1 }])
})

it('reports only the connections with recent traffic as active', async () => {
  const setup = await start()
  const [, busy] = [await openSession(setup), await openSession(setup)]
  await new Promise(setImmediate)
  expect([setup.port.takeActive().length, setup.port.takeActive().length]).toEqual([2, 0])
  busy.write(PING)
  await setup.events.next()
  expect(setup.port.takeActive()).toEqual([setup.port.connections.get(2)?.connection])
})

it('dispatches only pings in a long turn, and leaves other requests to a slice', async () => {
  const slices = new Mailbox<() => void>()
  const turn = { ...makeLoopTurn(hostLimits), isLong: () => true, later: (slice: () => void) => slices.put(slice) }
  const { number, events } = await start(undefined, { turn })
  const socket = await open(number)
  socket.write(hello)
  const slice = await slices.next()
  expect(events.waiting).toEqual([])
  slice()
  expect(events.waiting.map(({ kind }) => kind)).toEqual(['ClientOpened', 'ClientConnect'])
  await Promise.all([events.next(), events.next(), new Promise(setImmediate)])
  socket.write(PING)
  expect(await events.next()).toMatchObject({ request: { xid: -2 } })
  socket.destroy()
})

it('limits total input per event loop turn and eventually reads all of it', async () => {
  const clients = 20
  const read: number[] = [0]
  const loop = makeLoopTurn(hostLimits, (run) =>
    setImmediate(() => {
      read.push(0)
      run()
    }),
  )
  const countInput = (bytes: number): boolean => {
    read.push((read.pop() ?? 0) + bytes)
    return loop.countInput(bytes)
  }
  const { number, events } = await start(undefined, { turn: { ...loop, countInput } })
  const data = new Uint8Array(900_000)
  const sockets = await Promise.all(Array.from({ length: clients }, () => open(number)))
  for (const socket of sockets) socket.write(hello)
  for (let greeted = 0; greeted < 2 * clients; greeted += 1) await events.next()
  for (const socket of sockets) socket.write(requests(1, 1, { op: 'setData', path: '/a', data, version: -1 }))
  for (let done = 0; done < clients; done += 1) expect(await events.next()).toMatchObject({ request: { xid: 1 } })
  // Each client can deliver two socket reads before it is paused.
  expect(Math.max(...read)).toBeLessThan(2 * limits.transitBytes + clients * 2 * 65_536)
  for (const socket of sockets) socket.destroy()
})

it('rejects an oversized first frame', async () => {
  const { number, events, log } = await start()
  const socket = await open(number)
  const received = closed(socket)
  const length = new DataView(new ArrayBuffer(4))
  length.setInt32(0, limits.sliceBytes + 1)
  socket.write(new Uint8Array(length.buffer))
  await received
  expect(await log.lines.next()).toMatch(eventLine('client.closed', 'protocol_error', 65_537))
  expect(events.waiting).toEqual([])
})

it('rejects new clients while maxCnxns is reached', async () => {
  const { number, events, log } = await start(undefined, { maxConnections: 2 })
  const held = [await open(number), await open(number)]
  for (const socket of held) socket.write(hello)
  for (let count = 0; count < 4; count += 1) await events.next()
  for (let count = 0; count < 5; count += 1) await closed(await open(number))
  expect(await log.lines.next()).toMatch(/maxCnxns/)
  held[0]?.destroy()
  expect(await events.next()).toMatchObject({ kind: 'ClientClosed' })
  const next = await open(number)
  next.write(hello)
  expect(await events.next()).toMatchObject({ kind: 'ClientOpened' })
  for (const socket of [...held, next]) socket.destroy()
})

it('distinguishes a four-letter word from a frame length', async () => {
  const { number, events } = await start()
  const socket = await open(number)
  const received = closed(socket)
  socket.write('srvr\r\n')
  expect(await received).toBe('answer to srvr')
  expect(events.waiting).toEqual([])
})

it('responds to a four-letter word from a client that has closed its side', async () => {
  const { number } = await start(undefined, { respondToWord: () => ['one ', '', '', '', 'two'] })
  const socket = await open(number)
  expect(await closed(socket.end('wchc'))).toBe('one two')
})

it('generates a long four-letter response as the client reads it, and counts its unread bytes', async () => {
  const pieces = Array.from({ length: 26 }, (_, index) => String.fromCharCode(97 + index).repeat(1 << 20))
  const made = new Mailbox<string>()
  const respondToWord = function* (): Generator<string, void> {
    for (const piece of pieces) {
      made.put(piece)
      yield piece
    }
  }
  const { number, port } = await start(undefined, { respondToWord })
  const socket = await open(number)
  socket.write('wchc')
  await made.next()
  for (let turn = 0; turn < 100; turn += 1) await new Promise(setImmediate)
  expect(made.waiting.length).toBeLessThan(pieces.length / 2)
  expect(port.buffered().outputBytes).toBe(1 << 20)
  expect((await closed(socket)) === pieces.join('')).toBe(true)
})

it('encodes replies to a slow reader only as it reads them, in order', { tags: 'gate' }, async () => {
  const { number, events, port } = await start()
  const socket = await open(number)
  socket.write(hello)
  await events.next()
  const data = new Uint8Array(limits.sliceBytes / 2)
  const xids = Array.from({ length: (1.5 * limits.bufferBytes) / data.length }, (_, xid) => xid)
  for (const xid of xids) port.connections.get(1)?.send({ ...replyOf(data), xid })
  port.close(1, { code: 'completed' })
  const received = Buffer.from(await closed(socket), 'latin1')
  expect(xids.map((xid) => received.readInt32BE(4 + (xid * received.length) / xids.length))).toEqual(xids)
})

it.each([100, 1000])('encodes a list of %i names once for all clients', async (count) => {
  const children = CountedNames.of(count, 200)
  const { number } = await start((event, itself) => {
    if (event.kind !== 'ClientConnect') return
    const reply = { ...replyOf(new Uint8Array(0)), body: { op: 'getChildren', children } } as const
    itself.connections.get(event.connection)?.send(reply)
    itself.close(event.connection, { code: 'completed' })
  })
  const list = async (): Promise<string> => {
    const socket = await open(number)
    socket.write(hello)
    return closed(socket)
  }
  const received = await Promise.all([list(), list(), list()])
  expect(received.map(({ length }) => length)).toEqual(Array(3).fill(24 + count * 204))
  expect(children.reads).toBeLessThan(1.1 * count)
})

it('does not count a streamed response toward the limit on unread output', async () => {
  const { number, events, port, log } = await start()
  const socket = await open(number)
  socket.write(hello)
  await events.next()
  const data = new Uint8Array(limits.bufferBytes + 1)
  for (const reply of [replyOf(data), replyOf(new Uint8Array(1))]) port.connections.get(1)?.send(reply)
  expect(port.buffered().outputBytes).toBeLessThan(limits.transitBytes)
  expect(log.lines.waiting).toEqual([])
  socket.destroy()
})

it('disconnects only the client if a response cannot be encoded', async () => {
  const { number, events, port, log } = await start()
  const socket = await open(number)
  socket.write(hello)
  await events.next()
  const data = Object.defineProperty(new Uint8Array(1), 'length', { get: () => 1, configurable: true })
  const reply = replyOf(data)
  Object.defineProperty(data, 'length', { get: () => new ArrayBuffer(-1) })
  port.connections.get(1)?.send(reply)
  expect(await log.lines.next()).toMatch(eventLine('client.closed'))
  await closed(socket)
})

/** Starts a client port on a simulated clock, for clients with fake sockets. */
const startWithFakes = async (options: Partial<ClientPortOptions> = {}, handle?: Parameters<typeof start>[0]) => {
  const seen: (string | number)[] = []
  const statistics = new StatisticsRecorder(0)
  const record = (event: ServerEvent, port: ClientPort): void => {
    seen.push(event.kind === 'ClientRequested' ? event.request.xid : event.kind)
    handle?.(event, port)
  }
  // The clock must outlive the port. Otherwise `stop` would leave real timers behind for later tests.
  useFakeClock()
  const setup = await start(record, { statistics, ...options })
  /** Returns the kinds of the events, or the xids of their requests, since the last call. */
  const takeEvents = () => seen.splice(0)
  const connect = (address?: string, transport: Transport = plaintext): FakeSocket => {
    const socket = new FakeSocket(address)
    setup.port.accept(socket, transport)
    return socket
  }
  const send = (message: ClientMessage, id = 1): Promise<void> => {
    setup.port.outputOf(id)?.send(message)
    return endTurns()
  }
  const connectSession = async (id = 1): Promise<FakeSocket> => {
    const socket = connect()
    await socket.receive(hello)
    await send(GRANT, id).finally(takeEvents)
    return socket
  }
  return { ...setup, connect, connectSession, send, statistics, takeEvents }
}

const write = (xid: number, bytes: number): Uint8Array =>
  requests(xid, 1, { op: 'setData', path: '/a', data: new Uint8Array(bytes), version: -1 })

it('limits the open connections of each address, in either notation', async () => {
  const { connect, log } = await startWithFakes({ maxConnectionsPerHost: 2 })
  const sockets = ['10.0.0.1', '::ffff:10.0.0.1', '10.0.0.1', '10.0.0.2'].map((address) => connect(address))
  expect(sockets.map(({ destroyed }) => destroyed)).toEqual([false, false, true, false])
  expect(log.lines.waiting).toEqual([expect.stringMatching(eventLine('client.closed', 'maxClientCnxns', 2))])
  await sockets[0]?.disconnect()
  expect([connect('10.0.0.1').destroyed, connect('10.0.0.1').destroyed]).toEqual([false, true])
})

it('passes on the subject of a TLS client, and shows the connection as secure', async () => {
  const { connect, events, port } = await startWithFakes()
  const peer = { hasCertificate: vi.fn(), serverCertificate: vi.fn(), isValidForHost: vi.fn() }
  await connect(undefined, { ...plaintext, tlsPeerOf: () => ({ ...peer, subject: () => 'CN=bob' }) }).receive(hello)
  connect()
  expect(await events.next()).toMatchObject({ kind: 'ClientOpened', subject: 'CN=bob' })
  expect([...port.views()]).toMatchObject([{ isSecure: true }, { isSecure: false, paused: false }])
})

it('keeps a client that has requested a session beyond the timeout, and ends it when the port stops', async () => {
  const { connectSession, log, port } = await startWithFakes()
  const socket = await connectSession()
  vi.advanceTimersByTime(hostLimits.sessionlessTimeoutMs)
  port.stop()
  port.close(1, { code: 'completed' })
  expect([log.codes, socket.writableEnded, port.outputOf(1)]).toEqual([['stopping'], true, undefined])
})

it.each([
  ['a health check', [], '', 'completed'],
  ["telnet's interrupt", ['fff4fffd'], '', 'completed'],
  ['a word in pieces', ['7275', '6f6b'], 'ruok 0', 'completed'],
  ['stmk and its argument in pieces', ['73746d6b 00000000000001', '02'], 'stmk 258', 'completed'],
  ['an incomplete word', ['7275'], '', 'closed_by_peer'],
  ['a malformed session request', ['00000001 00'], '', 'protocol_error'],
  ['a negative length', ['ffffffff'], '', 'protocol_error'],
])('ends a connection without a session after %s', async (_, chunks, response, code) => {
  const { connect, log, port, takeEvents } = await startWithFakes({ respondToWord: (word, mask) => `${word} ${mask}` })
  const socket = connect()
  for (const chunk of chunks) await socket.receive(hex(chunk))
  await socket.disconnect()
  expect([socket.text, log.codes, takeEvents(), port.connections.size]).toEqual([response, [code], [], 0])
})

it.each([
  ['an oversized request', hex('00100001'), ['request_too_large', 'jute.maxbuffer', 1 << 20, (1 << 20) + 1]],
  ['a negative length', hex('ffffffff'), ['protocol_error']],
  ['a truncated header', Buffer.concat([frame(hex('00000001')), PING]), ['protocol_error']],
])('closes the connection after %s, and names its session', async (_, bytes, values) => {
  const { connectSession, log, takeEvents } = await startWithFakes()
  await (await connectSession()).receive(bytes)
  expect(takeEvents()).toEqual(['ClientClosed'])
  expect(log.lines.waiting).toEqual([
    expect.stringMatching(eventLine('client.closed', '10.0.0.9:50000', '0x1', ...values)),
  ])
})

it.each([
  ['breaks', [7, 'ECONNRESET']],
  ['loses its session', [7]],
])('logs how long a client was silent before it %s', async (cause, values) => {
  const info = vi.fn()
  const { connectSession, port } = await startWithFakes({ log: recordingLog(info) })
  const socket = await connectSession()
  vi.advanceTimersByTime(100)
  await socket.receive(PING)
  vi.advanceTimersByTime(7)
  if (cause === 'breaks') await socket.disconnect('ECONNRESET')
  else port.close(1, { code: 'session_gone' })
  expect(info.mock.calls).toEqual([[messageWith(...values), 'client.ended']])
})

it('disconnects only the client if a string of its request is too long for the runtime', async () => {
  const { connectSession, log, takeEvents } = await startWithFakes()
  const socket = await connectSession()
  const decode = vi.spyOn(TextDecoder.prototype, 'decode').mockImplementation(() => expect.fail('ERR_STRING_TOO_LONG'))
  await socket.receive(requests(1, 1, { op: 'sync', path: '/é' })).finally(() => decode.mockRestore())
  expect([takeEvents(), log.codes]).toEqual([['ClientClosed'], ['protocol_error']])
})

it('logs only the first NOAUTH of a connection', async () => {
  const { connectSession, log, send, takeEvents } = await startWithFakes()
  await connectSession()
  const reply = replyOf(new Uint8Array(0))
  await send(reply)
  expect([log.events, takeEvents()]).toEqual([[], []])
  for (const _ of [1, 2]) await send({ ...reply, error: errorCode.NOAUTH })
  expect(log.events).toEqual(['client.denied'])
})

it('closes a client whose unfinished listing may keep too much old data alive', async () => {
  const part = 'x'.repeat(1 << 20)
  const { connect, port } = await startWithFakes({ respondToWord: () => [part, part] })
  const socket = connect()
  socket.isStuck = true
  await socket.receive(Buffer.from('dump'))
  await endTurns()
  port.onStep(limits.transitBytes)
  expect(socket.destroyed).toBe(false)
  port.onStep(bufferLimitsOf(hostLimits, 0).clientsOutputBytes)
  expect([socket.destroyed, port.buffered().outputBytes]).toEqual([true, 0])
})

describe('a large reply', () => {
  const large = replyOf(Uint8Array.from({ length: 1_000_000 }, (_, index) => index % 251))
  const encoded = new Writer()
  encodeClientMessage(encoded, large)

  /** Starts a port. `read` sends the reply to a client that reads it at once, and returns the socket's writes. */
  const startReading = async (options: Partial<ClientPortOptions> = {}) => {
    const setup = await startWithFakes(options)
    const read = async (socket: FakeSocket, id = 1): Promise<readonly Buffer[]> => {
      socket.writes.length = 0
      await setup.send(large, id)
      await until(() => setup.port.connections.get(id)?.connection.isCongested === false)
      return socket.writes
    }
    return { ...setup, read }
  }

  it('takes one write once the kernel has kept up with the client', async () => {
    const { connectSession, read } = await startReading()
    const socket = await connectSession()
    for (const count of [6, 2, 1]) {
      const writes = await read(socket)
      expect(writes.length).toBeLessThanOrEqual(count)
      expect(Buffer.concat(writes).equals(encoded.subarray())).toBe(true)
    }
  })

  it('reaches a slow link chunk by chunk, even if the link was fast before', async () => {
    const { connectSession, port, read, send } = await startReading()
    const socket = await connectSession()
    await read(socket)
    socket.isStuck = true
    await send(large)
    await send(large)
    const waiting: number[] = []
    while (port.connections.get(1)?.connection.isCongested === true) {
      waiting.push(socket.writableLength)
      socket.drainOnce()
      await endTurns()
    }
    expect(waiting[0]).toBeGreaterThan(4 * REPLY_CHUNK_BYTES)
    expect(Math.max(...waiting.slice(1))).toBeLessThan(2 * REPLY_CHUNK_BYTES)
  })

  it('encodes only a few pages of names per turn, even on a fast link', async () => {
    const { connectSession, read, send } = await startReading()
    await read(await connectSession())
    const children = CountedNames.of(5000, 200)
    await send({ ...large, body: { op: 'getChildren', children } })
    expect(children.reads).toBeLessThan(children.length / 4)
  })

  it('is charged while its replaced value waits for the client, and closes the client at the limit', async () => {
    const buffers = { ...bufferLimitsOf(hostLimits, 0), clientsOutputBytes: 2_500_000 }
    const { connectSession, log, port, read, send } = await startReading({ buffers })
    await read(await connectSession(1))
    for (const id of [2, 3, 4]) {
      const socket = await connectSession(id)
      socket.isStuck = true
      await send(replyOf(new Uint8Array(1_000_000)), id)
      port.onStep(id * 1_000_000)
    }
    const open = [...port.connections].flatMap(([id, { connection }]) => (connection.isOpen ? [id] : []))
    expect([open, log.codes]).toEqual([[1, 3, 4], ['output_unread']])
    for (const id of [3, 4]) port.connections.get(id)?.connection.close({ code: 'stopping' })
    expect(port.buffered().outputBytes).toBe(0)
  })

  it('does not fill the shared budget if many fast clients stop reading together', async () => {
    const clientsOutputBytes = 4 * limits.transitBytes
    const buffers = { ...bufferLimitsOf(hostLimits, 0), clientsOutputBytes }
    const { connectSession, port, read, send } = await startReading({ buffers })
    const ids = [1, 2, 3, 4, 5, 6, 7, 8]
    for (const id of ids) {
      const socket = await connectSession(id)
      await read(socket, id)
      socket.isStuck = true
    }
    for (const id of ids) await send(large, id)
    expect([...port.connections.keys()]).toEqual(ids)
    expect(port.buffered().outputBytes).toBeLessThan(clientsOutputBytes / 2)
  })
})

it('counts the packets and bytes of sessions, words, and short and streamed replies', async () => {
  const { connect, connectSession, port, send, statistics } = await startWithFakes()
  const socket = await connectSession()
  const [request, granted] = [write(1, 0), socket.bytesWritten]
  await socket.receive(request, PING)
  for (const bytes of [1, REPLY_CHUNK_BYTES]) await send(replyOf(new Uint8Array(bytes)))
  await until(() => port.buffered().outputBytes === 0 && [...port.views()][0]?.paused === false)
  expect([...port.views()]).toMatchObject([{ received: 3, sent: 3, last: { operation: 'SETD', xid: 1 } }])
  await connect().receive('ruok')
  expect(statistics).toMatchObject({
    sessionRequests: 1,
    sessionResumptions: 0,
    bytesReceived: hello.length + request.length + PING.length + 'ruok'.length,
    replyBytes: socket.bytesWritten - granted - 2 * 4,
  })
})

it('keeps a client that does not read among the active ones, and does not report it as held (SESS-7.7)', async () => {
  const { connectSession, port, send, takeEvents } = await startWithFakes()
  const socket = await connectSession()
  socket.isStuck = true
  await send(replyOf(new Uint8Array(1)))
  expect([port.takeActive().length, port.takeActive().length]).toEqual([1, 1])
  await send(replyOf(new Uint8Array(2 * REPLY_CHUNK_BYTES)))
  port.outputOf(1)?.pause()
  await send(replyOf(new Uint8Array(1)))
  expect(takeEvents()).toEqual([])
})

it('dispatches no ClientReady for a client that has left', async () => {
  const { connectSession, port, takeEvents } = await startWithFakes()
  const socket = await connectSession()
  port.outputOf(1)?.continue()
  await socket.disconnect('ECONNRESET')
  expect(takeEvents()).toEqual(['ClientClosed'])
})

it('reads ahead for a paused client only while half of the shared budget is free', async () => {
  const request = write(1, limits.smallBytes)
  const buffers = { ...bufferLimitsOf(hostLimits, 0), clientsInputBytes: 7 * request.length }
  const { connectSession, port } = await startWithFakes({ buffers })
  const socket = await connectSession()
  port.outputOf(1)?.pause()
  const isPausedAfterRead = () => socket.receive(request).then(() => socket.isPaused())
  for (const isPaused of [false, false, false, false, true]) expect(await isPausedAfterRead()).toBe(isPaused)
})

it('delivers the whole last response to a client that has closed its side', async () => {
  const data = new Uint8Array(2 * REPLY_CHUNK_BYTES)
  const { connectSession, log, port } = await startWithFakes({}, ({ kind }, itself) => {
    if (kind !== 'ClientRequested') return
    itself.outputOf(1)?.send(replyOf(data))
    itself.close(1, { code: 'session_closed' })
  })
  const socket = await connectSession()
  port.outputOf(1)?.pause()
  await socket.receive(requests(1, 1, { op: 'closeSession' }))
  await socket.disconnect()
  port.outputOf(1)?.resume()
  await until(() => socket.destroyed)
  expect([socket.output.length > data.length, log.codes]).toEqual([true, ['session_closed']])
})

it.each([
  ['create', 'is idle', [], REPLY_CHUNK_BYTES],
  ['multi', 'is idle', [], 4 * REPLY_CHUNK_BYTES],
  ['multiRead', 'is idle', [], 4 * REPLY_CHUNK_BYTES],
  ['multi', 'is short of memory', Array<number>(10).fill(60_000), REPLY_CHUNK_BYTES],
  ['multi', 'is still streaming', [REPLY_CHUNK_BYTES], limits.smallBytes / 4],
] as const)('encodes the reply to %s at once up to a size, if the port %s', async (op, _, earlier, maxBytes) => {
  const buffers = { ...bufferLimitsOf(hostLimits, 0), clientsOutputBytes: 4 * limits.transitBytes }
  const { connectSession, port, statistics } = await startWithFakes({ buffers })
  await connectSession()
  for (const bytes of earlier) port.outputOf(1)?.send(replyOf(new Uint8Array(bytes)))
  const replyWith = (path: string): Reply => {
    const [create, listing] = [{ op: 'create', path } as const, { op: 'getChildren', children: [path] } as const]
    const body = op === 'create' ? create : op === 'multi' ? { op, results: [create] } : { op, results: [listing] }
    return { ...replyOf(new Uint8Array(0)), body }
  }
  const isEncodedAtOnce = (bytes: number): boolean => {
    const before = statistics.replyBytes
    port.outputOf(1)?.send(replyWith('a'.repeat(bytes - sizeOf(replyWith('')))))
    return statistics.replyBytes > before
  }
  expect([maxBytes, maxBytes + 1].map(isEncodedAtOnce)).toEqual([true, false])
})

it('sends nothing further once the unread output exceeds the limit of one client', async () => {
  // A reply has 92 bytes besides its data.
  const buffers = { ...bufferLimitsOf(hostLimits, 0), clientOutputBytes: 100 }
  const { connectSession, log, port, statistics } = await startWithFakes({ buffers })
  await connectSession()
  for (const _ of [1, 2, 3, 4]) port.outputOf(1)?.send(replyOf(new Uint8Array(8)))
  expect(statistics.packetsSent).toBe(1 + 2)
  expect(log.lines.waiting).toEqual([expect.stringMatching(eventLine('client.closed', 'output_unread', 100))])
})

it.each([
  ['a new session', '00', [], 0],
  ['an existing session', '07', ['0x7'], 1],
])('holds the request for %s during a full backlog, and then counts and names it', async (_, id, named, resumed) => {
  const backlog = new Backlog(1)
  const { connect, log, statistics, takeEvents } = await startWithFakes({ backlog })
  const socket = connect()
  backlog.add(1)
  // The epoch of the last zxid is 100, so a later frame with these bytes would be a login.
  await socket.receive(frame(hex(`00000000 0000006400000000 00001388 00000000000000${id} 00000000`)))
  expect(takeEvents()).toEqual([])
  backlog.remove(1)
  expect([takeEvents(), statistics.sessionResumptions]).toEqual([['ClientOpened', 'ClientConnect'], resumed])
  await socket.receive(hex('ffffffff'))
  expect((await log.lines.next()).match(/0x\w+/g) ?? []).toEqual(named)
})

it('lets a SASL token and one ping per read pass a full backlog, and counts the input that waits', async () => {
  const backlog = new Backlog(1)
  const { connectSession, port, takeEvents } = await startWithFakes({ backlog })
  const socket = await connectSession()
  backlog.add(1)
  await socket.receive(requests(1, 1, { op: 'sasl', token: null }), pings(2, 1), PING, PING)
  const { inputBytes } = port.buffered()
  await socket.receive(PING.subarray(0, 5))
  expect([takeEvents(), port.buffered().inputBytes]).toEqual([[1, -2], inputBytes + 5])
})

it('dispatches one ClientReady per request for it, however often the output drains', async () => {
  const { connectSession, port, send, takeEvents } = await startWithFakes()
  await connectSession()
  port.outputOf(1)?.continue()
  for (const _ of [1, 2]) await send(replyOf(new Uint8Array(1)))
  expect(takeEvents()).toEqual(['ClientReady'])
})

describe('in time slices', () => {
  /** Returns a client with a session. Slices run only when the test calls `runSlice`, and a new `now` starts a turn. */
  const startSliced = async () => {
    const slices: (() => void)[] = []
    const admissions: (() => void)[] = []
    const state = { hasInputBudget: true, isDelayingAccepts: false, isLong: false, now: { wallMs: 0, monotonicMs: 0 } }
    const turn: LoopTurn = {
      ...makeLoopTurn(hostLimits),
      isDelayingAccepts: () => state.isDelayingAccepts,
      isLong: () => state.isLong,
      now: () => state.now,
      admit: (slice) => admissions.push(slice),
      later: (slice) => slices.push(slice),
      countInput: () => state.hasInputBudget,
    }
    const setup = await startWithFakes({ turn, limits: { ...hostLimits, sliceItems: 3 } })
    const runSlice = () => (slices.shift()?.(), setup.takeEvents())
    return { ...setup, admissions, runSlice, slices, socket: await setup.connectSession(), state }
  }

  it('gives a large request a slice of its own', async () => {
    const { runSlice, slices, socket, takeEvents } = await startSliced()
    await socket.receive(pings(1, 1), write(2, limits.smallBytes))
    await socket.receive(pings(3, 4))
    expect([takeEvents(), slices.length]).toEqual([[1], 1])
    expect([runSlice(), runSlice(), runSlice()]).toEqual([[2], [3, 4, 5], [6]])
  })

  it('stops reading only large input until a turn has input budget again', async () => {
    const { runSlice, send, socket, state, takeEvents } = await startSliced()
    state.hasInputBudget = false
    await socket.receive(PING)
    expect(socket.isPaused()).toBe(false)
    await socket.receive(write(1, 2 * limits.smallBytes).subarray(0, -1))
    await send(replyOf(new Uint8Array(0)))
    expect([takeEvents(), runSlice(), socket.isPaused()]).toEqual([[-2, 'ClientHeld'], [], true])
    state.hasInputBudget = true
    runSlice()
    expect(socket.isPaused()).toBe(false)
  })

  const watches = (bytes: number): Uint8Array => {
    const lists = { dataWatches: [], existWatches: [], childWatches: [], persistentWatches: [] }
    return requests(1, 1, {
      op: 'setWatches2',
      relativeZxid: UNTRUSTED,
      ...lists,
      recursiveWatches: ['a'.repeat(bytes)],
    })
  }

  it.each([
    ['a write at once up to smallBytes', (bytes: number) => write(1, bytes), 0, [[1], 0, 0]],
    ['a longer write in a slice', (bytes: number) => write(1, bytes), 1, [[], 1, 0]],
    ['setWatches2 at once up to smallBytes', watches, 0, [[1], 0, 0]],
    ["a longer setWatches2 behind other clients' watches", watches, 1, [[], 0, 1]],
  ])('dispatches %s', async (_, requestWith, excess, expected) => {
    const { admissions, slices, socket, takeEvents } = await startSliced()
    await socket.receive(requestWith(limits.smallBytes + excess - (requestWith(0).length - 4)))
    expect([takeEvents(), slices.length, admissions.length]).toEqual(expected)
  })

  it('makes a client that has restored its watches wait behind the others the next time', async () => {
    const { admissions, slices, socket, takeEvents } = await startSliced()
    await socket.receive(large(1))
    admissions.shift()?.()
    await socket.receive(large(2))
    expect([takeEvents(), slices.length, admissions.length]).toEqual([[1], 0, 1])
  })

  it.each(['isLong', 'isDelayingAccepts'])('dispatches only a ping outside a slice if a turn %s', async (cause) => {
    const { runSlice, socket, state, takeEvents } = await startSliced()
    Object.assign(state, { [cause]: true, now: { ...state.now } })
    await socket.receive(PING, pings(1, 4))
    expect(takeEvents()).toEqual([-2])
    state.now = { ...state.now }
    expect(runSlice()).toEqual([1, 2, 3])
  })
})
