/** Tests which packets the transport may delay or skip. The tests of the quorum port run these rules on sockets. */
import { describe, expect, it } from 'vitest'
import { zxid } from '../../../src/core/zxid.js'
import type { Packet } from '../../../src/server/packet.js'
import { isRedundantAck, isHeldBack } from '../../../src/server/peers/packet-order.js'

it("holds back a leader's packets, except its PINGs", () => {
  const packets = (['COMMIT', 'PING'] as const).map((type) => ({ type, zxid: zxid(1, 1), touched: undefined }))
  expect(packets.map((packet) => isHeldBack('leader', packet, []))).toEqual([true, false])
})

it("holds back a learner's requests, and a REVALIDATE only behind a packet of its session (SESS-8)", () => {
  const request = (sessionId: bigint): Packet => ({
    type: 'REQUEST',
    request: { sessionId, cxid: 1, request: { op: 'closeSession' }, ids: [] },
  })
  const revalidate = (sessionId: bigint): Packet => ({ type: 'REVALIDATE', sessionId, timeoutMs: 1 })
  const packets = [
    request(3n),
    revalidate(1n),
    revalidate(2n),
    revalidate(3n),
    { type: 'ACK', zxid: zxid(1, 1) } as const,
  ]
  const held = [request(1n), revalidate(2n)]
  expect(packets.map((packet) => isHeldBack('learner', packet, held))).toEqual([true, true, true, false, false])
})

describe('ACK coalescing', () => {
  const ack = (epoch: number, counter: number): Packet => ({ type: 'ACK', zxid: zxid(epoch, counter) })
  const ping: Packet = { type: 'PING', zxid: zxid(1, 9), touched: [] }
  const coalesce = (...packets: readonly Packet[]): readonly Packet[] =>
    packets.filter((packet, index) => !isRedundantAck(packet, packets[index + 1]))

  it('keeps only the last of consecutive ACKs', () => {
    expect(coalesce(ack(1, 1), ack(1, 2), ack(1, 3))).toEqual([ack(1, 3)])
  })

  it('does not coalesce across other packets', () => {
    expect(coalesce(ack(1, 1), ack(1, 2), ping, ack(1, 3))).toEqual([ack(1, 2), ping, ack(1, 3)])
  })

  it('keeps NEWLEADER ACKs, ACKs from different epochs and out-of-order ACKs', () => {
    const packets = [ack(2, 0), ack(2, 1), ack(2, 0), ack(1, 7), ack(2, 5), ack(2, 4)]
    expect(coalesce(...packets)).toEqual(packets)
  })
})
