// Tests that decoders never throw on random or corrupt input, and that the input size bounds the result size.
import * as fc from 'fast-check'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, test } from 'vitest'
import { zxid } from '../../src/core/zxid.js'
import type { Request } from '../../src/service/request.js'
import {
  decodeClientRequest,
  decodeConnectRequest,
  decodeConnectResponse,
  decodeReply,
  encodeClientMessage,
  encodeClientRequest,
} from '../../src/wire/client.js'
import { decodeHandshake, decodeNotification, encodeNotification } from '../../src/wire/election.js'
import { FrameSplitter } from '../../src/wire/frame.js'
import { decodeLogHeader, encodeLogRecord, resynchronize, scanRecord } from '../../src/wire/log.js'
import { encodePacket, encodeSnapshotStream, QuorumDecoder } from '../../src/wire/quorum.js'
import { encodeSnapshotFile, isCompleteSnapshotFile, SnapshotFileDecoder } from '../../src/wire/snapshot-file.js'
import { decodeTransaction } from '../../src/wire/transaction.js'
import {
  damaged,
  entry,
  leaderPacket,
  learnerPacket,
  notification,
  responseBody,
  servedRequest,
  snapshotItems,
} from './arbitraries.js'
import { collected, collectingFold, itemsFold } from './collecting-fold.js'
import { concat, encoded, unframed } from './support.js'

const random = fc.oneof(
  fc.uint8Array({ maxLength: 80 }),
  // Small byte values produce plausible lengths and counts.
  fc.array(fc.constantFrom(0, 0, 0, 1, 2, 4, 8, 14, 0xff), { maxLength: 80 }).map((bytes) => Uint8Array.from(bytes)),
)

const ops: readonly Request['op'][] = [
  'create',
  'create2',
  'setData',
  'getData',
  'getChildren',
  'getChildren2',
  'multi',
  'reconfig',
  'ping',
]

/** Returns the total number of bytes, characters and array elements in a result. */
const sizeOf = (result: unknown): number => {
  if (result instanceof Uint8Array) return result.length
  if (typeof result === 'string') return result.length
  if (Array.isArray(result)) return result.reduce<number>((sum, each) => sum + 1 + sizeOf(each), 0)
  if (typeof result !== 'object' || result === null) return 0
  return Object.values(result).reduce<number>((sum, each) => sum + sizeOf(each), 0)
}

const total = (input: fc.Arbitrary<Uint8Array>, decode: (bytes: Uint8Array) => unknown): Promise<void> =>
  fc.assert(
    fc.property(input, (bytes) => {
      // The constant term of the bound covers error texts and tags. The multiplier covers transactions, which also keep
      // their encoded bytes.
      expect(sizeOf(decode(bytes))).toBeLessThanOrEqual(3 * bytes.length + 200)
    }),
    { numRuns: 400 },
  )

const quorum =
  (sender: 'leader' | 'learner') =>
  (bytes: Uint8Array): unknown => {
    const decoder = new QuorumDecoder({ sender, maximumLength: 1 << 16, fold: collectingFold })
    const result = decoder.feed(bytes)
    expect(decoder.attempts).toBeLessThanOrEqual(bytes.length + 1)
    return isLeft(result)
      ? result
      : result.right.map(({ packet }) => (packet.type === 'SNAP' ? collected(packet.snapshot) : packet))
  }

const snapshot = (bytes: Uint8Array): unknown => {
  isCompleteSnapshotFile(bytes.length, bytes)
  const decoder = new SnapshotFileDecoder(itemsFold, 1 << 16)
  return [decoder.feed(bytes), decoder.finish(zxid(1, 1))]
}

const log = (bytes: Uint8Array): unknown => [
  decodeLogHeader(bytes),
  scanRecord(bytes, 0, true),
  scanRecord(bytes, 0, false),
  resynchronize(bytes, 0),
]

const reply = (bytes: Uint8Array): unknown => {
  const results = ops.map((op) => decodeReply(bytes, op))
  return results.reduce((largest, each) => (sizeOf(each) > sizeOf(largest) ? each : largest))
}

const decoders: readonly (readonly [string, (bytes: Uint8Array) => unknown])[] = [
  ['ConnectRequest', decodeConnectRequest],
  ['ConnectResponse', decodeConnectResponse],
  ['client request', decodeClientRequest],
  ['reply', reply],
  ['frames', (bytes) => new FrameSplitter(1 << 10).split(bytes)],
  ['handshake', decodeHandshake],
  ['notification', decodeNotification],
  ['transaction', decodeTransaction],
  ['quorum packets from a leader', quorum('leader')],
  ['quorum packets from a learner', quorum('learner')],
  ['snapshot', snapshot],
  ['log', (bytes) => sizeOf(log(bytes)) / 3],
]

describe('random bytes', () => {
  test.each(decoders)('returns a bounded result without throwing: %s', (_name, decode) => total(random, decode))
})

describe('damaged bytes', () => {
  const packetBytes = (packet: Parameters<typeof encodePacket>[1]): Uint8Array =>
    concat([
      encoded((writer) => encodePacket(writer, packet, { self: 1, configurationText: 'version=0' })),
      ...(packet.type === 'SNAP' ? encodeSnapshotStream(collected(packet.snapshot).items) : []),
    ])

  test('handles a corrupt client request', () =>
    total(
      damaged(
        servedRequest.map((request) => unframed(encoded((writer) => encodeClientRequest(writer, { xid: 1, request })))),
      ),
      decodeClientRequest,
    ))
  test('handles a corrupt reply', () =>
    total(
      damaged(
        responseBody.map((body) =>
          unframed(
            encoded((writer) =>
              encodeClientMessage(writer, { kind: 'Reply', xid: 1, zxid: zxid(1, 1), error: 0, body }),
            ),
          ),
        ),
      ),
      reply,
    ))
  test('handles a corrupt notification', () =>
    total(damaged(notification.map((each) => unframed(encodeNotification(each, 'version=1')))), decodeNotification))
  test('handles a corrupt transaction', () =>
    total(damaged(entry.map(({ transaction }) => transaction.bytes)), decodeTransaction))
  test('handles a corrupt log record', () =>
    total(
      damaged(entry.map(({ transaction }) => encoded((writer) => encodeLogRecord(writer, transaction.bytes)))),
      (bytes) => sizeOf(log(bytes)) / 3,
    ))
  test('handles corrupt quorum packets from a leader', () =>
    total(damaged(leaderPacket.map(packetBytes)), quorum('leader')))
  test('handles corrupt quorum packets from a learner', () =>
    total(damaged(learnerPacket.map(packetBytes)), quorum('learner')))
  test('handles a corrupt snapshot', () =>
    total(
      damaged(
        snapshotItems.map((items) => concat(encodeSnapshotFile(items, { zxid: zxid(1, 1), digest: 5n }, undefined))),
      ),
      snapshot,
    ))
})
