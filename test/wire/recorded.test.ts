// Tests that data recorded from Apache ZooKeeper 3.9.6 and 3.8.0 decodes and re-encodes to the same bytes.
import { readFileSync, readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import * as t from 'io-ts'
import { describe, expect, test } from 'vitest'
import type { Packet } from '../../src/server/packet.js'
import type { Request } from '../../src/service/request.js'
import {
  decodeClientRequest,
  decodeConnectRequest,
  decodeConnectResponse,
  decodeReply,
  encodeClientMessage,
  encodeClientRequest,
  encodeConnectRequest,
} from '../../src/wire/client.js'
import { decodeHandshake, decodeNotification, encodeHandshake, encodeNotification } from '../../src/wire/election.js'
import { FrameSplitter } from '../../src/wire/frame.js'
import { decodeLogHeader, encodeLogHeader, encodeLogRecord, scanRecord } from '../../src/wire/log.js'
import { oneOf } from '../../src/text/json.js'
import { encodePacket, encodeSnapshotStream, QuorumDecoder } from '../../src/wire/quorum.js'
import type { DecodedPacket } from '../../src/wire/quorum.js'
import { encodeSnapshotFile, isCompleteSnapshotFile, SnapshotFileDecoder } from '../../src/wire/snapshot-file.js'
import { decodeTransaction, encodeTransaction } from '../../src/wire/transaction.js'
import { zxid } from '../../src/core/zxid.js'
import { jsonOf } from '../support/json.js'
import { collected, collectingFold, itemsFold } from './collecting-fold.js'
import { concat, encoded, fromHex, toHex, unframed, value } from './support.js'

const RECORDINGS = ['3.9.6', '3.8.0'].map((version) => {
  const folder = fileURLToPath(new URL(`../vectors/apache-${version}/`, import.meta.url))
  return {
    version,
    names: readdirSync(folder),
    read: (name: string): Uint8Array => new Uint8Array(readFileSync(`${folder}${name}`)),
    text: (name: string): string => readFileSync(`${folder}${name}`, 'utf8'),
  }
})

/** The operations that the recording must cover. */
const OPERATIONS = [
  'create',
  'create2',
  'delete',
  'exists',
  'getData',
  'setData',
  'getChildren',
  'getChildren2',
  'sync',
  'ping',
  'multi',
  'setWatches',
  'auth',
  'closeSession',
  'notification',
  'connect',
] as const satisfies readonly (Request['op'] | 'connect' | 'notification')[]

const recordedFrame = t.type({
  from: oneOf('client', 'server'),
  op: oneOf(...OPERATIONS, 'unimplemented'),
  hex: t.string,
})
type Frame = t.TypeOf<typeof recordedFrame>

describe.each(RECORDINGS)('client port of $version', ({ text }) => {
  const frames = jsonOf(t.array(t.array(recordedFrame)), text('client.json')).flat()
  const again = ({ from, op, hex }: Frame): string => {
    const bytes = fromHex(hex)
    const written = encoded((writer) => {
      if (from === 'client' && op === 'connect') encodeConnectRequest(writer, value(decodeConnectRequest(bytes)))
      else if (from === 'client') encodeClientRequest(writer, value(decodeClientRequest(bytes)))
      else if (op === 'connect') encodeClientMessage(writer, value(decodeConnectResponse(bytes)))
      else encodeClientMessage(writer, value(decodeReply(bytes, op === 'notification' ? 'ping' : op)))
    })
    return toHex(unframed(written))
  }

  test.each(frames.map((frame, index) => [index, frame.from, frame.op, frame] as const))(
    'round-trips frame %i (%s, %s)',
    (_index, _from, op, frame) => {
      // Decoding an unsupported opcode keeps only the header.
      if (op === 'unimplemented') expect(frame.hex.startsWith(again(frame))).toBe(true)
      else expect(again(frame)).toBe(frame.hex)
    },
  )

  test('has a recorded response for every listed operation', () => {
    expect(OPERATIONS.filter((op) => !frames.some((frame) => frame.op === op && frame.from === 'server'))).toEqual([])
  })
})

const stream = t.type({ name: t.string, learner: t.string, leader: t.string })

describe.each(RECORDINGS)('quorum port of $version', ({ text }) => {
  const streams = jsonOf(t.array(stream), text('quorum.json'))
  const decodeAll = (hex: string, sender: 'leader' | 'learner'): readonly DecodedPacket[] => {
    const decoder = new QuorumDecoder({ sender, maximumLength: 1 << 20, fold: collectingFold })
    const packets = value(decoder.feed(fromHex(hex)))
    expect(decoder.ignored).toBe(0)
    return packets
  }
  const encodeAll = (packets: readonly DecodedPacket[], configurationText: string): string =>
    toHex(
      concat(
        packets.flatMap(({ packet, learner }) => [
          encoded((writer) => encodePacket(writer, packet, { self: learner?.id ?? 0, configurationText })),
          ...(packet.type === 'SNAP' ? encodeSnapshotStream(collected(packet.snapshot).items) : []),
        ]),
      ),
    )
  const typesOf = (packets: readonly DecodedPacket[]): ReadonlySet<string> =>
    new Set(packets.map(({ packet }) => packet.type))

  test.each(streams.map((stream) => [stream.name, stream] as const))(
    'round-trips the recorded stream: %s',
    (_name, { learner, leader }) => {
      const text = /server\.1=.*?version=[0-9a-f]+/s.exec(new TextDecoder().decode(fromHex(leader)))?.[0] ?? ''
      expect(encodeAll(decodeAll(learner, 'learner'), '')).toBe(learner)
      const packets = decodeAll(leader, 'leader')
      const again = encodeAll(packets, text)
      // Apache ZooKeeper's ACL ids depend on earlier writes, so compare decoded snapshots instead of bytes.
      if (packets.some(({ packet }) => packet.type === 'SNAP')) expect(decodeAll(again, 'leader')).toEqual(packets)
      else expect(again).toBe(leader)
    },
  )

  test('every packet type was recorded', () => {
    const seen = streams.flatMap(({ learner, leader }) => [
      ...typesOf(decodeAll(learner, 'learner')),
      ...typesOf(decodeAll(leader, 'leader')),
    ])
    const all: readonly Packet['type'][] = [
      'FOLLOWERINFO',
      'LEADERINFO',
      'ACKEPOCH',
      'DIFF',
      'TRUNC',
      'SNAP',
      'NEWLEADER',
      'ACK',
      'UPTODATE',
      'PROPOSAL',
      'COMMIT',
      'INFORM',
      'PING',
      'REQUEST',
      'REVALIDATE',
      'REVALIDATED',
      'SYNC',
    ] // prettier-ignore
    expect(all.filter((type) => !seen.includes(type))).toEqual([])
  })

  test('re-encodes each proposed transaction to the recorded bytes', () => {
    const entries = streams.flatMap(({ leader }) =>
      decodeAll(leader, 'leader').flatMap(({ packet }) => ('entry' in packet ? [packet.entry] : [])),
    )
    expect(entries.length).toBeGreaterThan(5)
    for (const { zxid: id, transaction } of entries) {
      expect(toHex(encodeTransaction(id, transaction))).toBe(toHex(transaction.bytes))
    }
  })
})

describe.each(RECORDINGS)('election port of $version', ({ text }) => {
  const exchange = t.type({ name: t.string, sent: t.string, received: t.string })
  const exchanges = jsonOf(t.array(exchange), text('election.json'))

  test.each(exchanges.map((each) => [each.name, each] as const))(
    'round-trips the recorded exchange: %s',
    (_name, { sent, received }) => {
      const step = value(decodeHandshake(fromHex(sent)))
      if (step.kind !== 'Complete') throw new Error('the recorded handshake is incomplete')
      expect(sent.startsWith(toHex(encodeHandshake(step.handshake)))).toBe(true)
      const frames = value(new FrameSplitter(1 << 19).split(fromHex(received)))
      expect(frames.length).toBeGreaterThan(0)
      const notifications = frames.map((frame) => value(decodeNotification(frame)))
      expect(notifications.some(({ state, vote }) => state !== 'LOOKING' && vote.leader === 2)).toBe(true)
      for (const frame of frames) {
        const text = new TextDecoder().decode(frame.subarray(44))
        const notification = value(decodeNotification(frame))
        expect(toHex(unframed(encodeNotification(notification, text)))).toBe(toHex(frame))
      }
    },
  )
})

describe.each(RECORDINGS)('files of $version', ({ names, read }) => {
  // Only an initial snapshot re-encodes exactly. After writes, Apache ZooKeeper numbers ACLs differently and stores the
  // open ACL under a second id.
  const hasCanonicalAclIds = (name: string): boolean => name.endsWith('snapshot.0')

  test.each(names.filter((name) => name.includes('.log.')))('round-trips %s', (name) => {
    const bytes = read(name)
    const written = encoded((writer) => {
      encodeLogHeader(writer)
      for (let offset = value(decodeLogHeader(bytes)); ;) {
        const scan = scanRecord(bytes, offset, true)
        if (scan.kind !== 'Record') {
          expect(scan).toEqual({ kind: 'End', reason: 'EndOfFile' })
          return
        }
        const entry = value(decodeTransaction(scan.payload))
        encodeLogRecord(writer, encodeTransaction(entry.zxid, entry.transaction))
        offset = scan.next
      }
    })
    expect(toHex(written)).toBe(toHex(bytes))
  })

  test.each(names.filter((name) => name.includes('.snapshot.')))('round-trips %s', (name) => {
    const bytes = read(name)
    expect(isCompleteSnapshotFile(bytes.length, bytes.subarray(-5))).toBe(true)
    const decoder = new SnapshotFileDecoder(itemsFold, 1 << 20)
    value(decoder.feed(bytes))
    const { database, digest, lastZxid } = value(decoder.finish(zxid(0, 0)))
    expect(database.items.some((item) => item.kind === 'node' && item.path === '')).toBe(true)
    const again = concat(encodeSnapshotFile(database.items, digest, lastZxid))
    if (hasCanonicalAclIds(name)) {
      expect(toHex(again)).toBe(toHex(bytes))
      return
    }
    const second = new SnapshotFileDecoder(itemsFold, 1 << 20)
    value(second.feed(again))
    expect(value(second.finish(zxid(0, 0)))).toEqual({ isMarked: false, database, digest, lastZxid })
  })

  test('the recorded logs contain every transaction type except reconfig', () => {
    const types = names
      .filter((name) => name.includes('.log.'))
      .flatMap((name) => {
        const bytes = read(name)
        const seen: string[] = []
        for (let offset = 16; ;) {
          const scan = scanRecord(bytes, offset, true)
          if (scan.kind !== 'Record') return seen
          seen.push(value(decodeTransaction(scan.payload)).transaction.record.type)
          offset = scan.next
        }
      })
    expect([...new Set(types)].sort()).toEqual(
      [
        'closeSession',
        'create',
        'create2',
        'createContainer',
        'createSession',
        'createTTL',
        'delete',
        'deleteContainer',
        'error',
        'multi',
        'setACL',
        'setData',
      ], // prettier-ignore
    )
  })
})
