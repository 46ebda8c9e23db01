/** The promises of the client port. docs/configuration.md#limits has most of them. */
import { isRight } from 'fp-ts/lib/Either.js'
import { ZERO } from '../../../src/core/zxid.js'
import { errorCode } from '../../../src/service/error.js'
import type { Request } from '../../../src/service/request.js'
import type { Reply } from '../../../src/service/response.js'
import { decodeReply, encodeClientRequest, encodeConnectRequest } from '../../../src/wire/client.js'
import { create } from '../clients/clients.js'
import { bytesOf } from '../clients/frames.js'
import { type Bench, frameStart, inOrder, type Line, SLACK_BYTES, TIGHT, type Trials, ZOO_LIMITS } from './bench.js'

const MAX_REQUEST_BYTES = ZOO_LIMITS['jute.maxbuffer']
const INPUT_BYTES = 1.5 * TIGHT.bufferUnitBytes
/** The time for a transfer of many windows, or for a series of writes. */
const TRANSFER_MS = 2000

const LATE_REQUESTS = 24
const PING_XID = -2
const PING = bytesOf(encodeClientRequest, { xid: PING_XID, request: { op: 'ping' } })

export const SESSION_REQUEST = bytesOf(encodeConnectRequest, {
  protocolVersion: 0,
  lastZxidSeen: ZERO,
  timeoutMs: 60_000,
  sessionId: 0n,
  password: new Uint8Array(16),
  readOnly: false,
})

const framesOf = (requests: readonly Request[]): Uint8Array =>
  Buffer.concat(requests.map((request, index) => bytesOf(encodeClientRequest, { xid: index + 1, request })))

const setData = (path: string, data = new Uint8Array(0)): Request => ({ op: 'setData', path, data, version: -1 })
const getData = (path: string) => ({ op: 'getData', path, watch: false }) as const

/** Returns a request of exactly this size without its prefix. It fails, so it changes nothing. */
const requestOf = (bytes: number): Uint8Array =>
  framesOf([setData('/none', new Uint8Array(bytes + 4 - framesOf([setData('/none')]).length))])

const replyIn = (frame: Uint8Array | undefined, op: Request['op']): Reply | undefined => {
  const decoded = decodeReply(frame ?? new Uint8Array(0), op)
  return isRight(decoded) && decoded.right.kind === 'Reply' ? decoded.right : undefined
}

/** Returns the values that the replies to reads contain. */
const valuesIn = (line: Line, op: 'getData' | 'multiRead'): readonly (Uint8Array | null)[] =>
  line.frames.flatMap((frame) => {
    const body = replyIn(frame, op)?.body
    const results = body?.op === 'multiRead' ? body.results : [body]
    return results.map((result) => (result?.op === 'getData' ? result.data : null))
  })

const areCopies = (values: readonly (Uint8Array | null)[], count: number, data: Buffer): boolean =>
  values.length === count && values.every((value) => value !== null && data.equals(value))

const awaitFrames = (bench: Bench, line: Line, count: number): Promise<void> =>
  bench.await(() => line.frames.length === count, `it does not send the ${count} expected frames`, TRANSFER_MS)

/** Opens a session. The input of the result is empty. */
export const openSession = async (bench: Bench, from = bench.strangers[0]): Promise<Line> => {
  const line = await bench.greet('client', SESSION_REQUEST, from)
  await awaitFrames(bench, line, 1)
  line.input = Buffer.alloc(0)
  return line
}

/** Sends each request after the previous reply, and requires success. */
export const perform = async (bench: Bench, line: Line, requests: readonly Request[]): Promise<void> => {
  for (const request of requests) {
    line.socket.write(framesOf([request]))
    await awaitFrames(bench, line, 1)
    bench.require(replyIn(line.frames[0], request.op)?.error === errorCode.OK, `${request.op} fails`)
    line.input = Buffer.alloc(0)
  }
}

const ask = async (bench: Bench, word: Uint8Array): Promise<string> => {
  const line = await bench.greet('client', word)
  if (bench.random.below(2) === 0) line.socket.end()
  await bench.await(() => line.hasEnded, 'a connection does not end after its word')
  line.socket.destroy()
  return line.input.toString()
}

const countSessions = ({ leader }: Bench): number => leader.state?.database.sessions.size ?? NaN

export const CLIENT_TRIALS: Trials = {
  'limits the size of a request': async (bench) => {
    const [fitting, large] = [await openSession(bench), await openSession(bench)]
    await bench.send(fitting, requestOf(MAX_REQUEST_BYTES))
    await awaitFrames(bench, fitting, 1)
    bench.require(replyIn(fitting.frames[0], 'setData')?.error === errorCode.NONODE, 'the largest request is not run')
    await bench.send(large, frameStart(MAX_REQUEST_BYTES + 1))
    const waiting = await bench.greet('client', frameStart(MAX_REQUEST_BYTES))
    const first = await bench.greet('client', frameStart(MAX_REQUEST_BYTES + 1))
    await bench.requireClosed([large, first], [fitting, waiting], 'at jute.maxbuffer')
    bench.requireReason('request_too_large')
  },

  'closes a connection that violates the client protocol': async (bench) => {
    const sessions = countSessions(bench)
    const violations = [frameStart(-1), frameStart(0), frameStart(7, 7)]
    const lines = await inOrder(violations.length, async (index) => {
      const line = await openSession(bench)
      await bench.send(line, violations[index] ?? frameStart(-1), framesOf([create('/after-garbage')]))
      return line
    })
    const unreadable = await bench.greet('client', frameStart(5, 5), bench.strangers[1])
    await bench.requireClosed([...lines, unreadable], [], 'after garbage')
    bench.requireReason('protocol_error')
    const repeater = await openSession(bench)
    await perform(bench, repeater, [create('/after-garbage')])
    await bench.send(repeater, SESSION_REQUEST)
    await bench.settle()
    bench.require(countSessions(bench) <= sessions + lines.length + 1, 'one connection opens two sessions')
  },

  'runs the requests that follow a session request at once, in order': async (bench) => {
    const requests = [
      create('/early'),
      ...Array.from({ length: 8 }, () => [setData('/early'), getData('/early')]).flat(),
    ]
    const line = await bench.greet('client', Buffer.concat([SESSION_REQUEST, framesOf(requests)]))
    await awaitFrames(bench, line, 1 + requests.length)
    const replies = requests.map(({ op }, index) => replyIn(line.frames[index + 1], op))
    const isInOrder = (reply: Reply | undefined, index: number): boolean =>
      reply?.xid === index + 1 && reply.error === errorCode.OK
    bench.require(replies.every(isInOrder), 'a reply is wrong')
  },

  'runs the last requests of a client that leaves': async (bench) => {
    const [leaving, staying] = [await openSession(bench), await openSession(bench)]
    await bench.send(
      leaving,
      framesOf([create('/left'), setData('/left', new Uint8Array(20_000)), create('/left/last')]),
    )
    leaving.socket.end()
    await bench.requireClosed([leaving], [staying], 'after the client has ended its half')
    bench.requireReason('closed_by_peer')
    await perform(bench, staying, [getData('/left/last')])
  },

  'responds to a four-letter word, however it arrives': async (bench) => {
    const mask = bench.random.below(2 ** 30)
    const words: readonly (readonly [Uint8Array, RegExp])[] = [
      [Buffer.from('ruok'), /^imok$/],
      [Buffer.from('ruok\n'), /^imok$/],
      [Buffer.from(`73746d6b${mask.toString(16).padStart(16, '0')}`, 'hex'), new RegExp(`^${mask}$`)],
      [Buffer.from('cons'), /sid=0x/],
      [Buffer.from('dump'), /whitelist/],
      [Buffer.from('fff4fffd', 'hex'), /^$/],
    ]
    for (const [word, expected] of words) {
      const response = await ask(bench, word)
      bench.require(expected.test(response), `it responds to ${Buffer.from(word).toString('hex')} with "${response}"`)
    }
  },

  'limits the clients per address and in total': async (bench) => {
    const { maxClientCnxns, maxCnxns } = ZOO_LIMITS
    const [one, other] = bench.strangers
    const first = await inOrder(maxClientCnxns, () => bench.connect('client', one))
    const refused = [await bench.connect('client', one)]
    // The bystander has one connection.
    const second = await inOrder(maxCnxns - maxClientCnxns - 1, () => bench.connect('client', other))
    refused.push(await bench.connect('client', other))
    await bench.requireClosed(refused, [...first, ...second], 'at maxClientCnxns and maxCnxns')
    bench.requireReason('too_many_connections')
    first[0]?.socket.destroy()
    await bench.settle()
    await openSession(bench, one)
  },

  'closes the client with the most input when its buffers are full': async (bench) => {
    const [largest, smaller] = [await openSession(bench), await openSession(bench)]
    const request = requestOf(MAX_REQUEST_BYTES)
    const largeBytes = bench.random.between(INPUT_BYTES / 2 + 2, MAX_REQUEST_BYTES)
    const [fittingBytes, excessBytes] = [INPUT_BYTES - largeBytes - SLACK_BYTES, INPUT_BYTES - largeBytes + 1]
    await bench.send(smaller, request.subarray(0, fittingBytes))
    await bench.send(largest, request.subarray(0, largeBytes))
    await bench.requireClosed([], [largest, smaller], 'whose input just fits')
    await bench.send(smaller, request.subarray(fittingBytes, excessBytes))
    await bench.requireClosed([largest], [smaller], 'whose input is too large')
    bench.requireReason('input_full')
    await bench.send(smaller, request.subarray(excessBytes))
    await awaitFrames(bench, smaller, 1)
  },

  'pauses a client that does not read its replies': async (bench) => {
    const line = await openSession(bench)
    const data = Buffer.alloc(bench.random.between(3000, 9000), 'abcdefg')
    const count = Math.ceil((4 * TIGHT.bufferUnitBytes) / data.length)
    await perform(bench, line, [create('/read', data)])
    line.socket.pause()
    await bench.send(line, framesOf(Array.from({ length: count }, () => getData('/read'))))
    await bench.settle()
    // The ping must overtake the read before it. The other requests exceed the buffers for input.
    await bench.send(line, framesOf([getData('/read')]), PING)
    await bench.settle()
    await bench.send(
      line,
      ...Array.from({ length: LATE_REQUESTS }, () => requestOf((1.25 * INPUT_BYTES) / LATE_REQUESTS)),
    )
    await bench.requireClosed([], [line], 'that it could have paused')
    line.socket.resume()
    await awaitFrames(bench, line, count + 2 + LATE_REQUESTS)
    const values = valuesIn(line, 'getData').slice(0, count + 2)
    const pong = line.frames.findIndex((frame) => replyIn(frame, 'ping')?.xid === PING_XID)
    bench.require(pong >= 0 && pong <= count, 'a ping waits behind a request that it holds back')
    bench.require(areCopies(values.toSpliced(pong, 1), count + 1, data), 'a reply is wrong')
  },

  'continues by itself when a client reads again': async (bench) => {
    const line = await openSession(bench)
    const count = 16
    await perform(bench, line, [create('/resumed', new Uint8Array(TIGHT.bufferUnitBytes / 8))])
    line.socket.pause()
    await bench.send(line, framesOf(Array.from({ length: count }, () => getData('/resumed'))))
    await bench.settle()
    line.socket.resume()
    await awaitFrames(bench, line, count)
    await bench.settle()
    // A socket does not report when less than its own buffer has left, so that much counts until the next output.
    const bytes = bench.leader.view?.().clientQueues.outputBytes ?? Infinity
    bench.require(bytes < line.socket.writableHighWaterMark, `it counts ${bytes} bytes of output that have left`)
  },

  'closes a client that leaves too many events unread': async (bench) => {
    const [stalled, slow, writer] = [await openSession(bench), await openSession(bench), await openSession(bench)]
    const path = '/'.padEnd(TIGHT.bufferUnitBytes / 8, 'w')
    const changes = (count: number): readonly Request[] => Array.from({ length: count }, () => setData(path))
    await perform(bench, writer, [create(path)])
    for (const line of [stalled, slow]) {
      await perform(bench, line, [{ op: 'addWatch', path, mode: 0 }])
      line.socket.pause()
    }
    await perform(bench, writer, changes(7))
    await bench.requireClosed([], [stalled, slow], 'whose output fits')
    slow.socket.resume()
    // The kernels hold about five events.
    await perform(bench, writer, changes(9))
    await bench.requireClosed([stalled], [slow, writer], 'whose output is too large')
    bench.requireReason('output_unread')
    await awaitFrames(bench, slow, 16)
  },

  'counts the replaced data that an unread reply keeps alive': async (bench) => {
    const [stalled, slow, writer] = [await openSession(bench), await openSession(bench), await openSession(bench)]
    const data = Buffer.alloc(0.75 * TIGHT.bufferUnitBytes, 'abcdefg')
    const paths = ['/large1', '/large2', '/large3']
    const read = framesOf([{ op: 'multiRead', operations: [...paths, ...paths].map(getData) }])
    await perform(
      bench,
      writer,
      paths.map((path) => create(path, data)),
    )
    for (const line of [stalled, slow]) {
      line.socket.pause()
      await bench.send(line, read)
    }
    await bench.settle()
    bench.require(!stalled.isClosed && !slow.isClosed, 'it closes a reader whose data is still in the tree')
    slow.socket.resume()
    await awaitFrames(bench, slow, 1)
    bench.require(areCopies(valuesIn(slow, 'multiRead'), 2 * paths.length, data), 'a reply is wrong')
    await perform(bench, writer, [setData('/large1')])
    await bench.requireClosed([], [stalled], 'whose replaced data fits')
    await perform(bench, writer, [setData('/large2'), setData('/large3')])
    await bench.requireClosed([stalled], [slow, writer], 'whose replaced data is too large')
  },

  'counts the small values that an unread reply has copied': async (bench) => {
    const line = await openSession(bench)
    await perform(bench, line, [create('/small', new Uint8Array(500))])
    line.socket.pause()
    await bench.send(
      line,
      framesOf([{ op: 'multiRead', operations: Array.from({ length: 500 }, () => getData('/small')) }]),
    )
    await bench.requireClosed([line], [], 'whose copies are too large')
    bench.requireReason('output_unread')
  },
}
