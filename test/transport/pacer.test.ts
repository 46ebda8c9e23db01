// Tests that large transactions reach the socket without a copy, in order, and with the bytes of `encodePacket`.
import { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { zxid } from '../../src/core/zxid.js'
import { makeLoopTurn } from '../../src/host/runtime/loop-turn.js'
import type { Packet } from '../../src/server/packet.js'
import { Connection, makeBudgets } from '../../src/transport/connection.js'
import { Pacer } from '../../src/transport/pacer.js'
import { encodePacket } from '../../src/wire/quorum.js'
import { hostLimits } from '../support/limits.js'
import { concat, encoded } from '../wire/support.js'

/** A socket without a network, which accepts every write at once. */
class RecordingSocket extends Socket {
  readonly writes: { readonly memory: ArrayBufferLike; readonly copy: Uint8Array }[] = []

  override _write(bytes: Buffer, _: unknown, done: () => void): void {
    this.writes.push({ memory: bytes.buffer, copy: Uint8Array.from(bytes) })
    done()
  }

  override _read(): void {}
}

const context = { self: 1, configurationText: '' }
/** The small backlog fixes the window at `unpacedBytes`, so it does not depend on time. */
const limits = { ...hostLimits, sliceBytes: 256, unpacedBytes: 128, backlogBytes: 8 }

const setup = () => {
  const socket = new RecordingSocket()
  const budgets = makeBudgets(Infinity, Infinity)
  const turn = makeLoopTurn(limits, setImmediate, () => ({ wallMs: 0, monotonicMs: 0 }))
  const log = { ended: () => undefined }
  const connection = new Connection(socket, { limits, turn, budgets, log, subject: 'quorum_link' })
  const pacer = new Pacer(connection, { ...context, limits, queueMs: 1000 })
  /** Delivers a receipt for all output so far. */
  const confirm = (): void => {
    const receipt: Packet = { type: 'PING', zxid: { epoch: -1, counter: connection.writtenBytes }, touched: [] }
    pacer.receive([{ packet: receipt }], 0, true)
  }
  const sent = (): Uint8Array => {
    connection.flush()
    return concat(socket.writes.map(({ copy }) => copy))
  }
  const writesOf = ({ buffer }: Uint8Array): number => socket.writes.filter(({ memory }) => memory === buffer).length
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
