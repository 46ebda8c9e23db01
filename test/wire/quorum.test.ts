// Tests the quorum packet codecs: round trips, time and memory bounds, byte layout and invalid input.
import * as fc from 'fast-check'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, test } from 'vitest'
import { ZERO, zxid } from '../../src/core/zxid.js'
import type { Packet } from '../../src/server/packet.js'
import { configurationFrom } from '../../src/membership/configuration-text.js'
import { secret } from '../../src/service/secret.js'
import { databaseFold } from '../../src/service/snapshot.js'
import { Writer } from '../../src/wire/jute.js'
import {
  encodeCommitted,
  encodePacket,
  encodeSnapshotStream,
  packetType,
  partsOfLargePacket,
  QuorumDecoder,
  RECORD_BYTES,
} from '../../src/wire/quorum.js'
import type { DecodedPacket, SnapshotCopy } from '../../src/wire/quorum.js'
import { encodeSnapshot } from '../../src/wire/snapshot.js'
import { entry, leaderPacket, learnerPacket } from './arbitraries.js'
import { collected, collectingFold } from './collecting-fold.js'
import { chunksOf, concat, encoded, feedAndOverwrite, fromHex, toHex, value } from './support.js'

const context = { self: 1, configurationText: 'version=0' }
const LIMIT = 1 << 20

const bytesOf = (packet: Packet): Uint8Array =>
  concat([
    encoded((writer) => encodePacket(writer, packet, context)),
    ...(packet.type === 'SNAP' ? encodeSnapshotStream(collected(packet.snapshot).items) : []),
  ])

const decoderOf = (sender: 'leader' | 'learner', maximumLength = LIMIT): QuorumDecoder =>
  new QuorumDecoder({ sender, maximumLength, fold: collectingFold })

const withInfo = (packet: Packet): DecodedPacket =>
  packet.type === 'FOLLOWERINFO'
    ? { packet, learner: { id: 1, protocolVersion: 0x10000, configurationVersion: packet.configurationVersion } }
    : { packet }

describe('quorum packet codecs', () => {
  test('encode a large REQUEST without doubling the buffer', () => {
    const writer = new Writer()
    const request = { op: 'setData', path: '/a', data: new Uint8Array(100_000), version: -1 } as const
    encodePacket(writer, { type: 'REQUEST', request: { sessionId: 1n, cxid: 1, request, ids: [] } }, context)
    expect(writer.capacity).toBeLessThan(110_000)
  })

  test.each([
    ['leader', leaderPacket],
    ['learner', learnerPacket],
  ] as const)('round-trip packets from a %s, however the bytes are split', (sender, packet) =>
    fc.assert(
      fc.property(fc.array(packet, { maxLength: 5 }), fc.array(fc.nat(), { maxLength: 10 }), (packets, cuts) => {
        const decoder = decoderOf(sender)
        const chunks = chunksOf(concat(packets.map(bytesOf)), cuts)
        expect(chunks.flatMap((chunk) => value(feedAndOverwrite(decoder, chunk)))).toEqual(packets.map(withInfo))
        expect(decoder.ignored).toBe(0)
      }),
      { numRuns: 100 },
    ),
  )

  test('encode a transaction alike in one piece, in shared parts and from the log', () =>
    fc.assert(
      fc.property(fc.constantFrom('PROPOSAL' as const, 'INFORM' as const), entry, (type, entry) => {
        const [{ bytes }, commit] = [entry.transaction, { type: 'COMMIT', zxid: entry.zxid } as const]
        const parts = partsOfLargePacket({ type, entry }, bytes.length - 1) ?? []
        expect([concat(parts), parts.includes(bytes)]).toEqual([bytesOf({ type, entry }), true])
        expect(partsOfLargePacket({ type, entry }, bytes.length) ?? partsOfLargePacket(commit, 0)).toBeUndefined()
        const logged = encoded((writer) => encodeCommitted(writer, entry.zxid, bytes))
        expect(logged).toEqual(concat([bytesOf({ type: 'PROPOSAL', entry }), bytesOf(commit)]))
      }),
      { numRuns: 20 },
    ))

  test.each([
    ['0f'.repeat(32), { scheme: 'https', host: 'zoo-1.example', port: 8443 }],
    [undefined, { scheme: 'http', host: '::1', port: 80 }],
    ['0f'.repeat(32), undefined],
  ] as const)("carry the leader's secret and status page in NEWLEADER (%#)", (text, address) => {
    const packet: Packet = { type: 'NEWLEADER', epoch: 3, ...(text && { secret: secret(text) }) }
    const bytes = encoded((writer) => encodePacket(writer, packet, { ...context, statusAddress: () => address }))
    const [{ packet: found, statusAddress } = expect.unreachable()] = value(decoderOf('leader').feed(bytes))
    expect([found.type === 'NEWLEADER' && found.secret?.reveal(), statusAddress]).toEqual([text, address])
  })

  test('copy exactly the body of each snapshot, however the bytes are split', () =>
    fc.assert(
      fc.property(fc.array(leaderPacket, { maxLength: 9 }), fc.array(fc.nat(), { maxLength: 30 }), (packets, cuts) => {
        const copies: string[] = []
        const copySnapshot = (): SnapshotCopy => {
          let hex = ''
          return { write: (bytes) => (hex += toHex(bytes)), end: () => copies.push(hex) }
        }
        const decoder = new QuorumDecoder({
          sender: 'leader',
          maximumLength: LIMIT,
          fold: collectingFold,
          copySnapshot,
        })
        for (const chunk of chunksOf(concat(packets.map(bytesOf)), cuts)) decoder.feed(chunk)
        const snapshots = packets.flatMap((packet) => (packet.type === 'SNAP' ? [collected(packet.snapshot)] : []))
        expect(copies).toEqual(snapshots.map(({ items }) => toHex(concat(encodeSnapshot(items)))))
      }),
      { numRuns: 150 },
    ))
})

describe('time and memory bounds', () => {
  const node = { kind: 'node' as const, data: new Uint8Array(30), acl: [] }
  const stat = { czxid: ZERO, mzxid: ZERO, pzxid: ZERO, ctimeMs: 0, mtimeMs: 0, version: 0, cversion: 0, aversion: 0 }
  const items = Array.from({ length: 500 }, (_, index) => ({
    ...node,
    path: `/${index}`,
    stat: { ...stat, ephemeralOwner: 0n },
  }))
  const stream = concat([
    encoded((writer) => encodePacket(writer, { type: 'SNAP', zxid: ZERO, snapshot: collectingSnapshot() }, context)),
    ...encodeSnapshotStream(items),
  ])
  function collectingSnapshot(): Extract<Packet, { readonly type: 'SNAP' }>['snapshot'] {
    const result = collectingFold.finish([], ZERO)
    if (isLeft(result)) throw new Error(result.left)
    return result.right
  }

  test('retries decoding at most once per field when a snapshot arrives byte by byte', () => {
    const decoder = decoderOf('leader')
    let packets = 0
    for (let at = 0; at < stream.length; at++) packets += value(decoder.feed(stream.subarray(at, at + 1))).length
    expect(packets).toBe(1)
    // Allow 13 fields per node, plus overhead. Retrying after every byte would take 55,000 attempts.
    expect(decoder.attempts).toBeLessThan(items.length * 15 + 50)
  })

  test('takes linear time when many identities arrive byte by byte', () => {
    const ids = Array.from({ length: 300 }, (_, index) => ({ scheme: 'ip', id: String(index) }))
    const packet: Packet = {
      type: 'REQUEST',
      request: { sessionId: 1n, cxid: 1, request: { op: 'ping' }, ids },
    }
    const bytes = bytesOf(packet)
    const decoder = decoderOf('learner')
    const packets = Array.from(bytes, (_, at) => value(decoder.feed(bytes.subarray(at, at + 1)))).flat()
    expect(packets).toEqual([{ packet }])
    expect(decoder.attempts).toBeLessThan(300 * 5 + 10)
  })

  test('limits how much a leader may send before UPTODATE, and rejects a snapshot sent after UPTODATE', () => {
    const refusal = (bytes: Uint8Array, records: number, maxBytes = 1 << 20): string | undefined => {
      const memoryLimit = { records, bytes: maxBytes }
      const decoder = new QuorumDecoder({ sender: 'leader', maximumLength: LIMIT, memoryLimit, fold: collectingFold })
      for (let at = 0; at < bytes.length; at += 1000) {
        const result = decoder.feed(bytes.subarray(at, at + 1000))
        if (isLeft(result)) return result.left.kind
      }
      return undefined
    }
    // The stream has 500 nodes and a few other records.
    expect([490, 510].map((records) => refusal(stream, records))).toEqual(['TooLong', undefined])
    expect([stream.length / 2, stream.length].map((maxBytes) => refusal(stream, 510, maxBytes))).toEqual([
      'TooLong',
      undefined,
    ])
    const uptodate = bytesOf({ type: 'UPTODATE' })
    const write = bytesOf({ type: 'COMMIT', zxid: ZERO })
    expect(refusal(concat([uptodate, ...Array.from({ length: 600 }, () => write)]), 490)).toBeUndefined()
    expect(refusal(concat([uptodate, stream]), 510)).toBe('BadValue')
  })

  test.each([
    ['leaves', (index: number) => `/${index}`],
    ['parents', (index: number) => '/a'.repeat(index + 1)],
  ])('counts the %s in a snapshot like the limit of the tree does', (_, pathOf) => {
    const nodes = items.map((item, index) => ({ ...item, path: index === 0 ? '' : pathOf(index - 1) }))
    const snap = encoded((writer) =>
      encodePacket(writer, { type: 'SNAP', zxid: ZERO, snapshot: collectingSnapshot() }, context),
    )
    const bytes = concat([snap, ...encodeSnapshotStream(nodes)])
    const decode = (records: number) =>
      new QuorumDecoder({
        ...{ sender: 'leader', maximumLength: LIMIT },
        ...{ memoryLimit: { records, bytes: LIMIT }, fold: databaseFold },
      }).feed(bytes)
    const packet = value(decode(Infinity))[0]?.packet
    const records = (packet?.type === 'SNAP' ? packet.snapshot.tree.footprint.bytes : 0) / RECORD_BYTES
    expect([records, records + 10].map((limit) => isLeft(decode(limit)))).toEqual([true, false])
  })

  test('counts a long parent path once, and not for each child', () => {
    const parent = '/'.padEnd(2000, 'a')
    const nodes = items.map((item, index) => ({ ...item, path: ['', parent][index] ?? `${parent}/${index}` }))
    const snap = encoded((writer) =>
      encodePacket(writer, { type: 'SNAP', zxid: ZERO, snapshot: collectingSnapshot() }, context),
    )
    const bytes = concat([snap, ...encodeSnapshotStream(nodes)])
    const isRefused = (maxBytes: number): boolean => {
      const memoryLimit = { records: Infinity, bytes: maxBytes }
      return isLeft(
        new QuorumDecoder({ sender: 'leader', maximumLength: LIMIT, memoryLimit, fold: databaseFold }).feed(bytes),
      )
    }
    expect([bytes.length / 2, parent.length].map(isRefused)).toEqual([false, true])
  })

  const header = (counter: string, type: string): string =>
    `0000000000000001 00000000 00000001${counter} 0000000000000001 ${type}`
  const packetOf = (type: number, counter: string, data: Uint8Array): Uint8Array =>
    encoded((writer) => {
      writer.int(type)
      writer.zxid(zxid(1, Number.parseInt(counter, 16)))
      writer.buffer(data)
      writer.int(-1)
    })
  /** Encodes a multi of failed operations, which take 12 bytes each. */
  const multi = (counter: string, operations: number): Uint8Array => {
    const count = operations.toString(16).padStart(8, '0')
    return fromHex(`${header(counter, '0000000e')} ${count} ${'ffffffff 00000004 fffffffe '.repeat(operations)}`)
  }
  const readsAll = (
    packets: readonly Uint8Array[],
    records: number,
    sender: 'leader' | 'learner' = 'leader',
  ): boolean => {
    const memoryLimit = { records, bytes: LIMIT }
    const decoder = new QuorumDecoder({ sender, maximumLength: LIMIT, memoryLimit, fold: collectingFold })
    return packets.every((packet) => !isLeft(decoder.feed(packet)))
  }

  /** Transactions that decode into hundreds of objects, at only a few bytes per object. */
  const wide = {
    'operations in a multi': multi('00000001', 400),
    'paths in a closeSession': fromHex(`${header('00000001', 'fffffff5')} 00000190 ${'00000001 61 '.repeat(400)}`),
    'entries in an ACL': fromHex(
      `${header('00000001', '00000001')} 00000002 2f61 ffffffff 00000190 ${'0000001f 00000000 00000000 '.repeat(400)} 00 00000001`,
    ),
  }
  test.each(Object.entries(wide))('rejects too many %s, both before and after UPTODATE', (_, data) => {
    const uptodate = bytesOf({ type: 'UPTODATE' })
    for (const type of [packetType.PROPOSAL, packetType.INFORM]) {
      const packet = packetOf(type, '00000001', data)
      expect(readsAll([packet], 110)).toBe(true)
      expect(readsAll([packet], 90)).toBe(false)
      expect(readsAll([uptodate, packet], 90)).toBe(false)
    }
  })

  test('accepts any number of proposals if the leader keeps committing them', () => {
    const counters = Array.from({ length: 3000 }, (_, index) => (index + 1).toString(16).padStart(8, '0'))
    const proposals = counters.map((counter) => packetOf(packetType.PROPOSAL, counter, multi(counter, 4)))
    const commits = counters.map((counter) => bytesOf({ type: 'COMMIT', zxid: zxid(1, Number.parseInt(counter, 16)) }))
    const uptodate = bytesOf({ type: 'UPTODATE' })
    const committed = proposals.flatMap((proposal, index) => [proposal, ...commits.slice(index, index + 1)])
    expect(readsAll([uptodate, ...committed], 10)).toBe(true)
    expect(readsAll([uptodate, ...proposals], 5000)).toBe(false)
    const resetting = proposals.flatMap((proposal) => [uptodate, proposal])
    expect(readsAll(resetting, 5000)).toBe(false)
    // Duplicate commits do not release memory.
    const cheating = proposals.flatMap((proposal) => [proposal, ...commits.slice(0, 1)])
    expect(readsAll([uptodate, ...cheating], 5000)).toBe(false)
  })

  test.each(['records', 'bytes'])('limits the %s of the proposals that stay uncommitted, in a long run', (unit) => {
    const counterOf = (number: number): string => number.toString(16).padStart(8, '0')
    const proposal = (number: number) => packetOf(packetType.PROPOSAL, counterOf(number), multi(counterOf(number), 4))
    // A proposal with four operations counts as two records.
    const memoryLimit = {
      records: Infinity,
      bytes: Infinity,
      [unit]: 3 * (unit === 'records' ? 2 : multi(counterOf(1), 4).length),
    }
    const decoder = new QuorumDecoder({ sender: 'leader', maximumLength: LIMIT, memoryLimit, fold: collectingFold })
    expect(decoder.isSyncComplete).toBe(false)
    value(decoder.feed(concat([bytesOf({ type: 'UPTODATE' }), proposal(1), proposal(2), proposal(3)])))
    for (let number = 1; number <= 1100; number++) {
      const commit = bytesOf({ type: number % 2 ? 'COMMIT' : 'COMMITANDACTIVATE', zxid: zxid(1, number), leader: 1 })
      value(decoder.feed(concat([commit, packetOf(99, '0', commit), proposal(number + 3)])))
    }
    const stale = bytesOf({ type: 'COMMIT', zxid: zxid(1, 1) })
    expect(decoder.feed(concat([stale, proposal(1104)]))).toMatchObject({ left: { kind: 'TooLong' } })
  })

  test.each([
    ['up to the first limit', false, 16, undefined],
    ['beyond the first limit', false, 17, 'TooLong'],
    ['beyond the first limit of a trusted learner', true, 17, undefined],
  ])('limits the identities of each request, and not the sum of all requests: %s', (_, isTrusted, length, kind) => {
    const sizes = { maximumLength: LIMIT, maximumFirstLength: 32, memoryLimit: { records: 1, bytes: 1 } }
    const decoder = new QuorumDecoder({ sender: 'learner', ...sizes, fold: collectingFold })
    if (isTrusted) decoder.trust()
    const ids = ['', 'a'.repeat(length)].map((id) => ({ scheme: '', id }))
    const bytes = bytesOf({ type: 'REQUEST', request: { sessionId: 1n, cxid: 1, request: { op: 'ping' }, ids } })
    const result = decoder.feed(concat([bytes, bytes, bytes.subarray(0, 3)]))
    expect(isLeft(result) ? result.left.kind : decoder.unfinishedBytes).toBe(kind ?? 3)
  })

  test('limits the number of operations and identities in a request from a learner', () => {
    const operations = Array.from({ length: 41 }, () => ({ op: 'check', path: '/a', version: 1 }) as const)
    const outcome = (count: number): string | undefined => {
      const request = { op: 'multi', operations: operations.slice(0, count) } as const
      const bytes = bytesOf({ type: 'REQUEST', request: { sessionId: 1n, cxid: 1, request, ids: [] } })
      const memoryLimit = { records: 10, bytes: LIMIT }
      const decoder = new QuorumDecoder({ sender: 'learner', maximumLength: LIMIT, memoryLimit, fold: collectingFold })
      const [first] = value(decoder.feed(bytes))
      return first?.packet.type === 'REQUEST' ? first.packet.request.request.op : undefined
    }
    expect([outcome(40), outcome(41)]).toEqual(['multi', 'malformed'])
    const ids = Array.from({ length: 41 }, () => ({ scheme: '', id: '' }))
    const ping = { sessionId: 1n, cxid: 1, request: { op: 'ping' } } as const
    expect(readsAll([bytesOf({ type: 'REQUEST', request: { ...ping, ids: ids.slice(1) } })], 10, 'learner')).toBe(true)
    expect(readsAll([bytesOf({ type: 'REQUEST', request: { ...ping, ids } })], 10, 'learner')).toBe(false)
  })

  test('does not retain the input chunk in a decoded transaction', () => {
    const chunk = fromHex(
      '00000002 0000000100000001 00000024 0000000000000001 00000000 0000000100000001 0000000000000001 fffffff6 00001770 ffffffff',
    )
    const [first] = value(decoderOf('leader').feed(chunk))
    if (first?.packet.type !== 'PROPOSAL') throw new Error('expected a PROPOSAL')
    expect(first.packet.entry.transaction.bytes.buffer.byteLength).toBe(36)
  })

  test('rejects an invalid length before the data arrives', () => {
    const refused = (digits: string, sender: 'leader' | 'learner'): string | undefined => {
      const result = decoderOf(sender, 100).feed(fromHex(digits))
      return isLeft(result) ? result.left.kind : undefined
    }
    expect(refused('00000002 0000000100000001 00000065', 'leader')).toBe('TooLong')
    expect(refused('00000002 0000000100000001 fffffffe', 'leader')).toBe('BadLength')
    expect(refused('00000001 ffffffffffffffff 00000000 00000010', 'learner')).toBe('BadLength')
    expect(
      refused('0000000f 0000000100000001 ffffffff ffffffff 00000000 00000001 0000000000000001 7fffffff', 'leader'),
    ).toBe('BadLength')
  })
})

describe('quorum packet byte layout', () => {
  const dataOf = (packet: Packet): string => toHex(bytesOf(packet)).slice(32, -8)
  const forwarded = (
    cxid: number,
    request: Extract<Packet, { readonly type: 'REQUEST' }>['request']['request'],
  ): Packet => ({
    type: 'REQUEST',
    request: { sessionId: 0x0100000000001234n, cxid, request, ids: [] },
  })
  const vectors: readonly (readonly [string, Packet, string])[] = [
    [
      'LearnerInfo',
      { type: 'FOLLOWERINFO', role: 'participant', acceptedEpoch: 0, configurationVersion: ZERO },
      '0000000000000001 00010000 0000000000000000',
    ],
    ['LEADERINFO', { type: 'LEADERINFO', epoch: 1 }, '00010000'],
    ['ACKEPOCH', { type: 'ACKEPOCH', currentEpoch: -1, lastZxid: ZERO }, 'ffffffff'],
    [
      'createSession',
      forwarded(0, { op: 'createSession', timeoutMs: 6000 }),
      '0100000000001234 00000000 fffffff6 00001770',
    ],
    ['sync', forwarded(6, { op: 'sync', path: '/' }), '0100000000001234 00000006 00000009 00000001 2f'],
    [
      'REVALIDATE',
      { type: 'REVALIDATE', sessionId: 0x0100000000001234n, timeoutMs: 6000 },
      '0100000000001234 00001770',
    ],
    ['valid', { type: 'REVALIDATED', sessionId: 0x0100000000001234n, valid: true }, '0100000000001234 01'],
    [
      'valid, with a first timeout',
      { type: 'REVALIDATED', sessionId: 999n, valid: true, mayBeStale: false, firstTimeoutMs: 6000 },
      '00000000000003e7 01 00 00001770',
    ],
    ['invalid', { type: 'REVALIDATED', sessionId: 999n, valid: false }, '00000000000003e7 00'],
    [
      'a PING from a learner',
      { type: 'PING', zxid: ZERO, touched: [{ id: 0x0100000000001234n, timeoutMs: 6000 }] },
      '0100000000001234 00001770',
    ],
  ]
  test.each(vectors)('encodes the packet data: %s', (_name, packet, digits) =>
    expect(dataOf(packet)).toBe(digits.replaceAll(' ', '')),
  )

  test('encodes the designated leader in COMMITANDACTIVATE', () => {
    expect(toHex(bytesOf({ type: 'COMMITANDACTIVATE', zxid: zxid(1, 5), leader: 3 }))).toBe(
      '00000009 0000000100000005 00000008 0000000000000003 ffffffff'.replaceAll(' ', ''),
    )
  })

  test('encodes the designated leader and the transaction in INFORMANDACTIVATE', () => {
    // createSession with its digest.
    const payload =
      '0100000000001234 00000000 0000000100000001 000001a20b8e1825 fffffff6 00001770 00000002 0000000051c6d660'
    const packet = `00000013 0000000100000001 00000038 0000000000000002 ${payload} ffffffff`
    const [decoded] = value(decoderOf('leader').feed(fromHex(packet)))
    expect(decoded?.packet).toMatchObject({ type: 'INFORMANDACTIVATE', leader: 2, entry: { zxid: zxid(1, 1) } })
    if (decoded?.packet.type !== 'INFORMANDACTIVATE') throw new Error('expected an INFORMANDACTIVATE')
    expect(toHex(decoded.packet.entry.transaction.bytes)).toBe(payload.replaceAll(' ', ''))
    expect(toHex(bytesOf(decoded.packet))).toBe(packet.replaceAll(' ', ''))
  })

  test("encodes the configuration in NEWLEADER, defaulting to the sender's configuration", () => {
    const text = 'server.1=a:1:2:participant\nversion=300000000'
    const configuration = configurationFrom(text)
    if (configuration === undefined) throw new Error('the test configuration does not parse')
    const written = (packet: Packet): string => new TextDecoder().decode(fromHex(dataOf(packet)))
    expect(written({ type: 'NEWLEADER', epoch: 3, configuration })).toBe(text)
    expect(written({ type: 'NEWLEADER', epoch: 3 })).toBe('version=0')
  })

  test('encodes absent data as null, except in a PING from a learner', () => {
    const null2 = 'ffffffffffffffff'
    expect(toHex(bytesOf({ type: 'UPTODATE' }))).toBe(`0000000cffffffffffffffff${null2}`)
    expect(toHex(bytesOf({ type: 'SYNC' }))).toBe(`000000070000000000000000${null2}`)
    expect(toHex(bytesOf({ type: 'PING', zxid: zxid(1, 2), touched: undefined }))).toBe(
      `000000050000000100000002${null2}`,
    )
    expect(toHex(bytesOf({ type: 'PING', zxid: zxid(1, 2), touched: [] }))).toBe(
      '00000005000000010000000200000000ffffffff',
    )
  })
})

describe('unexpected and invalid packets', () => {
  const bare = (type: number): Uint8Array =>
    encoded((writer) => {
      writer.int(type)
      writer.zxid(ZERO)
      writer.int(-1)
      writer.int(-1)
    })

  test('skips and counts packet types that are unknown or invalid for the sender', () => {
    const learner = decoderOf('learner')
    const stream = concat([bare(99), bare(packetType.SNAP), bare(packetType.COMMIT), bare(packetType.ACK)])
    expect(value(learner.feed(stream))).toEqual([{ packet: { type: 'ACK', zxid: ZERO } }])
    expect(learner.ignored).toBe(3)
  })

  test('rejects a malformed reconfiguration commit from a leader', () => {
    for (const type of [packetType.COMMITANDACTIVATE, packetType.INFORMANDACTIVATE]) {
      expect(decoderOf('leader').feed(bare(type))).toMatchObject({ left: { kind: 'Truncated' } })
      const learner = decoderOf('learner')
      expect(value(learner.feed(bare(type)))).toEqual([])
      expect(learner.ignored).toBe(1)
    }
  })

  test('accepts a NEWLEADER with an unparsable configuration', () => {
    const packetOf = (text: string | null): unknown =>
      value(
        decoderOf('leader').feed(
          encoded((writer) => {
            writer.int(packetType.NEWLEADER)
            writer.zxid(zxid(3, 0))
            writer.string(text)
            writer.int(-1)
          }),
        ),
      )
    const bareLeader = [{ packet: { type: 'NEWLEADER', epoch: 3 } }]
    for (const text of [null, '', 'version=300000000', 'server.1=a', 'server.1=a:1:2|b', `#${'x'.repeat(1 << 19)}`])
      expect(packetOf(text)).toEqual(bareLeader)
    expect(packetOf('server.1=a:1:2\nversion=300000000')).toMatchObject([
      { packet: { configuration: { version: zxid(3, 0), members: [{ id: 1 }] } } },
    ])
  })

  test('accepts the shorter legacy formats of LearnerInfo', () => {
    const infoOf = (digits: string): unknown =>
      value(decoderOf('learner').feed(fromHex(`00000010 0000000300000000 ${digits} ffffffff`)))[0]
    const packet = { type: 'FOLLOWERINFO', role: 'observer', acceptedEpoch: 3, configurationVersion: ZERO }
    expect(infoOf('ffffffff')).toEqual({ packet })
    expect(infoOf('00000008 0000000000000007')).toEqual({
      packet,
      learner: { id: 7, protocolVersion: 0, configurationVersion: ZERO },
    })
    expect(infoOf('0000000c 0000000000000007 00010000')).toEqual({
      packet,
      learner: { id: 7, protocolVersion: 0x10000, configurationVersion: ZERO },
    })
  })

  test.each([
    [
      "a transaction whose zxid differs from the packet's zxid",
      'leader',
      '00000002 0000000100000002 00000024 0000000000000001 00000000 0000000100000001 0000000000000001 fffffff6 00001770 ffffffff',
    ],
    ['a proposal without data', 'leader', '00000002 0000000100000002 ffffffff ffffffff'],
    [
      'a COMMITANDACTIVATE with a truncated leader id',
      'leader',
      '00000009 0000000100000002 00000004 00000001 ffffffff',
    ],
    [
      'an INFORMANDACTIVATE without a transaction',
      'leader',
      '00000013 0000000100000002 00000008 0000000000000001 ffffffff',
    ],
    [
      'an INFORMANDACTIVATE with a mismatched zxid',
      'leader',
      '00000013 0000000100000002 0000002c 0000000000000003 0000000000000001 00000000 0000000100000001 0000000000000001 fffffff6 00001770 ffffffff',
    ],
    ['a negative count of identities', 'learner', '00000003 0000000000000000 ffffffff fffffffe'],
    ['a grant of negative age', 'leader', '00000005 0000000000000000 0000000c 00000000 ffffffff 00000000 ffffffff'],
    ['a truncated session in a PING', 'learner', '00000005 0000000000000000 00000003 000000 ffffffff'],
    ['a three-byte LearnerInfo', 'learner', '0000000b 0000000000000000 00000003 000000 ffffffff'],
    [
      'a snapshot without its signature',
      'leader',
      '0000000f 0000000000000000 ffffffff ffffffff 00000000 00000000 00000001 2f 00000001 2f',
    ],
  ] as const)('the decoder fails permanently after %s', (_name, sender, digits) => {
    const decoder = decoderOf(sender)
    expect(isLeft(decoder.feed(fromHex(digits)))).toBe(true)
    expect(isLeft(decoder.feed(bare(packetType.ACK)))).toBe(true)
  })

  test('marks a forwarded request with an undecodable body as malformed', () => {
    const stream = fromHex('00000001 ffffffffffffffff 00000011 0000000000000001 00000002 00000001 00 ffffffff')
    expect(value(decoderOf('learner').feed(stream))[0]?.packet).toMatchObject({
      request: { cxid: 2, request: { op: 'malformed', opcode: 1 } },
    })
  })
})
