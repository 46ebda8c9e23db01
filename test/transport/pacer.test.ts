// Tests the window and the receipts of a quorum connection (SESS-7.8), and that large transactions are not copied.
import { describe, expect, test, vi } from 'vitest'
import { zxid } from '../../src/core/zxid.js'
import { makeLoopTurn } from '../../src/host/runtime/loop-turn.js'
import type { Packet } from '../../src/server/packet.js'
import { Connection, makeBudgets } from '../../src/transport/connection.js'
import { Pacer } from '../../src/transport/pacer.js'
import { encodePacket } from '../../src/wire/quorum.js'
import { hostLimits } from '../support/limits.js'
import { concat, encoded } from '../wire/support.js'
import { FakeSocket, useFakeClock } from './fake-socket.js'

const context = { self: 1, configurationText: '' }
/** The small backlog fixes the window at `unpacedBytes`, so it does not depend on time. */
const limits = { ...hostLimits, sliceBytes: 256, unpacedBytes: 128, backlogBytes: 8, transitBytes: 1000 }

const QUEUE_MS = 1000

const receiptOf = (counter: number): Packet => ({ type: 'PING', zxid: { epoch: -1, counter }, touched: [] })

const setup = (backlogBytes = limits.backlogBytes) => {
  const socket = new FakeSocket()
  const write = vi.spyOn(socket, 'write')
  const budgets = makeBudgets(Infinity, Infinity)
  const turn = makeLoopTurn(limits, setImmediate, () => ({ wallMs: 0, monotonicMs: 0 }))
  const log = { ended: () => undefined }
  const connection = new Connection(socket, { limits, turn, budgets, log, subject: 'quorum_link' })
  const pacer = new Pacer(connection, { ...context, limits: { ...limits, backlogBytes }, queueMs: QUEUE_MS })
  /** Delivers a receipt, by default for all output so far. */
  const confirm = (bytes = connection.writtenBytes): void => void pacer.receive([{ packet: receiptOf(bytes) }], 0, true)
  const sent = (): Uint8Array => {
    connection.flush()
    return concat(socket.writes)
  }
  const writesOf = ({ buffer }: Uint8Array): number =>
    write.mock.calls.filter(([bytes]) => bytes instanceof Uint8Array && bytes.buffer === buffer).length
  return { budgets, confirm, connection, pacer, sent, writesOf }
}

const LARGE = new Uint8Array(1000).map((_, index) => index % 251)
const COMMIT: Packet = { type: 'COMMIT', zxid: zxid(1, 2) }
const ACK: Packet = { type: 'ACK', zxid: zxid(1, 1) }

const large = (type: 'PROPOSAL' | 'INFORM'): Packet => ({
  type,
  entry: {
    zxid: zxid(1, 2),
    transaction: { sessionId: 1n, cxid: 1, timeMs: 0, record: { type: 'error', error: 0 }, digest: 0n, bytes: LARGE },
  },
})

const bytesOf = (...packets: readonly Packet[]): Uint8Array =>
  encoded((writer) => packets.forEach((packet) => encodePacket(writer, packet, context)))

test.each(['PROPOSAL', 'INFORM'] as const)('sends a large %s between other packets without copying it', (type) => {
  const { connection, pacer, sent, writesOf } = setup()
  const packets = [COMMIT, large(type), large(type), COMMIT]
  for (const packet of packets) pacer.send(packet)
  expect(sent()).toEqual(bytesOf(...packets))
  expect(writesOf(LARGE)).toBe(2)
  expect(connection.writtenBytes).toBe(sent().length)
})

test('charges a waiting large packet to the budget, and lets an ACK overtake it only as a whole', () => {
  const { budgets, confirm, pacer, sent, writesOf } = setup()
  const proposal = large('PROPOSAL')
  pacer.send(COMMIT)
  confirm()
  const before = sent()
  for (const packet of [proposal, COMMIT, proposal, COMMIT, ACK]) pacer.send(packet)
  expect(sent()).toEqual(concat([before, bytesOf(proposal, ACK)]))
  expect(budgets.output.total()).toBe(bytesOf(COMMIT, proposal, COMMIT).length)
  confirm()
  pacer.send(ACK)
  confirm()
  expect(sent()).toEqual(concat([before, bytesOf(proposal, ACK, COMMIT, proposal, ACK, COMMIT)]))
  expect(writesOf(LARGE)).toBe(2)
  expect(budgets.output.total()).toBe(0)
})

test('keeps a large packet behind a stream', async () => {
  const { connection, pacer, sent } = setup()
  connection.stream([bytesOf(COMMIT)])
  pacer.send(large('PROPOSAL'))
  await new Promise<void>((resolve) => (connection.onDrain = () => connection.unsentBytes === 0 && resolve()))
  expect(sent()).toEqual(bytesOf(COMMIT, large('PROPOSAL')))
})

const PING: Packet = { type: 'PING', zxid: zxid(1, 1), touched: undefined }

const grantWith = (roundTripMs: number): Packet => ({
  ...PING,
  grant: { stamp: 0, quorumAgeMs: 0, roundTripMs, expired: [], isSecretInUse: false },
})

describe('a sender with a long queue', () => {
  const MAX_WINDOW_BYTES = 4000

  /** Returns a sender that has had its first receipt, and whose window is full. */
  const flooded = (first: Packet = PING) => {
    useFakeClock()
    const link = setup(8 * MAX_WINDOW_BYTES)
    link.pacer.send(first)
    link.confirm()
    for (let count = 0; count < 2000; count++) link.pacer.send(COMMIT)
    /** Confirms all output after each round trip. Returns the bytes that the last receipt has released. */
    const windowAfter = (rounds: number, roundTripMs: number): number => {
      let before = 0
      for (let round = 0; round < rounds; round++) {
        vi.advanceTimersByTime(roundTripMs)
        before = link.connection.writtenBytes
        link.confirm()
      }
      return link.connection.writtenBytes - before
    }
    return { ...link, windowAfter }
  }

  /** The sender releases whole chunks of packets, so it exceeds its window a little. */
  const about = (bytes: number): unknown =>
    expect.toSatisfy((found) => found >= bytes && found < bytes + limits.unpacedBytes)

  test('widens its window on a fast link up to a limit, and narrows it when the link slows down', () => {
    const { windowAfter } = flooded()
    expect(windowAfter(8, QUEUE_MS / 10)).toEqual(about(MAX_WINDOW_BYTES))
    expect(windowAfter(1, 2 * QUEUE_MS)).toEqual(about(limits.unpacedBytes))
  })

  test.each([
    ['keeps the smallest window if a queue delays the receipts', 0, 600, limits.unpacedBytes],
    ['widens its window if the distance delays the receipts', 600, 600, MAX_WINDOW_BYTES],
    ['keeps the smallest window beyond the largest useful distance', 1300, 1300, limits.unpacedBytes],
  ])('%s', (_, distanceMs, roundTripMs, bytes) => {
    expect(flooded(grantWith(distanceMs)).windowAfter(10, roundTripMs)).toEqual(about(bytes))
  })

  test("widens its window by the distance in the leader's grant, if it is the learner", () => {
    const { pacer, windowAfter } = flooded()
    pacer.receive([{ packet: grantWith(600) }, { packet: PING }], 0, true)
    expect(windowAfter(10, 600)).toEqual(about(MAX_WINDOW_BYTES))
  })

  test('returns to the smallest window after the link was idle', () => {
    const { connection, pacer, windowAfter } = flooded()
    windowAfter(30, QUEUE_MS / 10)
    vi.advanceTimersByTime(2 * QUEUE_MS)
    pacer.send(PING)
    const before = connection.writtenBytes
    for (let count = 0; count < 100; count++) pacer.send(COMMIT)
    expect(connection.writtenBytes - before).toBeLessThan(2 * limits.unpacedBytes)
  })

  test('lets only PINGs and ACKs pass, ignores a repeated receipt, and releases everything before it ends', () => {
    const { confirm, connection, pacer } = flooded()
    const before = connection.writtenBytes
    confirm(bytesOf(PING).length)
    for (const packet of [PING, COMMIT, ACK]) pacer.send(packet)
    expect(connection.writtenBytes - before).toBe(bytesOf(PING, ACK).length)
    pacer.releaseAll()
    expect(connection.writtenBytes).toBe(bytesOf(PING, receiptOf(0), PING, ACK).length + 2001 * bytesOf(COMMIT).length)
  })

  test('reports the packets that have waited for longer than queueMs', () => {
    const { pacer, windowAfter } = flooded()
    const delays: number[] = []
    pacer.onDelayed = (waitedMs) => delays.push(waitedMs)
    windowAfter(3, QUEUE_MS / 2)
    pacer.releaseAll()
    windowAfter(1, QUEUE_MS)
    expect(delays).toEqual([1.5 * QUEUE_MS])
  })
})

describe('a receiver', () => {
  test.each([
    ['an Apache ZooKeeper leader', PING, true, []],
    ['a leader during synchronization', grantWith(0), false, []],
    ['a learner during synchronization', receiptOf(1), false, []],
    ['a leader that sends grants', grantWith(0), true, [10, 74].map(receiptOf)],
    [
      'a learner that sends receipts',
      receiptOf(1),
      true,
      [10, 74].map((n) => ({ ...receiptOf(n), touched: undefined })),
    ],
  ])('confirms the input of %s as far as that peer expects it', (_, packet, isSynced, receipts) => {
    const { pacer, sent } = setup()
    pacer.send(COMMIT)
    pacer.receive([{ packet }, { packet: PING }], 10, isSynced)
    for (const bytes of [63, 1, 63]) pacer.receive([], bytes, isSynced)
    expect(sent()).toEqual(bytesOf(COMMIT, ...receipts))
  })

  test('passes on every packet except receipts', () => {
    const others = [COMMIT, PING].map((packet) => ({ packet }))
    expect(setup().pacer.receive([{ packet: receiptOf(0) }, ...others], 0, true)).toEqual(others)
  })

  test('withholds receipts while its input is paused, and notices a peer that keeps sending', () => {
    const { confirm, pacer, sent } = setup(800)
    const allowedBytes = 100 + 2 * (limits.transitBytes + limits.unpacedBytes)
    pacer.receive([{ packet: grantWith(0) }], 10, true)
    expect(pacer.isInputBounded).toBe(false)
    confirm()
    pacer.pauseInput()
    pacer.receive([], allowedBytes, true)
    expect(pacer.isInputBounded).toBe(true)
    pacer.receive([], 1, true)
    expect([pacer.isInputBounded, sent()]).toEqual([false, bytesOf(receiptOf(10))])
    pacer.resumeInput()
    expect([pacer.isInputBounded, sent()]).toEqual([true, bytesOf(receiptOf(10), receiptOf(11 + allowedBytes))])
  })
})
