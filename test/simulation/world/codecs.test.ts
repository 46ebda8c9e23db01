// With codecs enabled, the simulator sends encoded bytes. It reports a violation if a message decodes incorrectly.
import { describe, expect, it } from 'vitest'
import { drawCommands } from '../../../simulation/schedules/workloads/workloads.js'
import { makeClientWire } from '../../../simulation/world/clients/client-wire.js'
import { makeCodec } from '../../../simulation/world/network/codec.js'
import type { WorldOptions } from '../../../simulation/world/options.js'
import { makeRandom } from '../../../simulation/world/random.js'
import { explain } from '../../../simulation/checks/report.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import { refinement } from '../../../simulation/refinement/refinement.js'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import type { Packet } from '../../../src/server/packet.js'
import { empty } from '../../../src/service/database.js'
import * as SortedMaps from '../../../src/service/sorted-map.js'
import { encodeTransaction } from '../../../src/wire/transaction.js'
import { entry } from './fixtures.js'

const encoded = (counter: number, mark = 0): ReturnType<typeof entry> => {
  const bare = entry(1, counter, mark)
  return { ...bare, transaction: { ...bare.transaction, bytes: encodeTransaction(bare.zxid, bare.transaction) } }
}

const bench = () => {
  const found: string[] = []
  const report = (clause: string): void => {
    found.push(clause)
  }
  const codec = makeCodec(report)
  const expecting = (packet: Packet, from = 1, side: 'leader' | 'learner' = 'leader') => {
    const decoder = codec.decoderFor(2, from, side)
    decoder.expect(packet)
    return decoder
  }
  return { found, codec, expecting }
}

describe("the simulator's packet codec", () => {
  const sent: Packet = { type: 'PROPOSAL', entry: encoded(1) }

  it('delivers a decoded copy when the last byte arrives', () => {
    const { codec, found, expecting } = bench()
    const bytes = codec.encode(sent, 1)
    for (let cut = 0; cut < bytes.length; cut += 1) {
      const decoder = expecting(sent)
      expect(decoder.feed(bytes.subarray(0, cut))).toEqual([])
      const [packet] = decoder.feed(bytes.subarray(cut))
      expect(packet?.type === 'PROPOSAL' && packet.entry.transaction === sent.entry.transaction).toBe(false)
      expect(packet).toEqual(sent)
    }
    expect(found).toEqual([])
  })

  it('reports a corrupted or malformed packet', () => {
    const { codec, found, expecting } = bench()
    const bytes = codec.encode(sent, 1)
    const changed = bytes.slice()
    const at = changed.length - 5
    changed[at] = (changed[at] ?? 0) ^ 1
    expecting(sent).feed(changed)
    expect(found).toEqual(['WIRE'])
    expecting(sent).feed(Uint8Array.from({ length: 40 }, () => 0xee))
    expect(found).toEqual(['WIRE', 'WIRE'])
  })

  it.each<readonly [Packet, Packet]>([
    [
      { type: 'DIFF', zxid: zxid(1, 1) },
      { type: 'DIFF', zxid: ZERO },
    ],
    [{ type: 'INFORM', entry: encoded(1) }, sent],
    [
      { type: 'SNAP', zxid: ZERO, snapshot: { ...empty, sessions: SortedMaps.set(empty.sessions, 1n, 4000) } },
      { type: 'SNAP', zxid: ZERO, snapshot: empty },
    ],
  ])('reports an encoding that loses information: %#', (original, lossy) => {
    const { codec, found, expecting } = bench()
    expecting(original).feed(codec.encode(lossy, 1))
    expect(found).toEqual(['WIRE'])
  })

  it('verifies the server id in FOLLOWERINFO', () => {
    const { codec, found, expecting } = bench()
    const hello: Packet = {
      type: 'FOLLOWERINFO',
      role: 'participant',
      acceptedEpoch: 3,
      configurationVersion: ZERO,
    }
    expect(expecting(hello, 1, 'learner').feed(codec.encode(hello, 1))).toEqual([hello])
    expecting(hello, 3, 'learner').feed(codec.encode(hello, 1))
    expect(found).toEqual(['WIRE'])
  })

  it('round-trips an election notification', () => {
    const { codec } = bench()
    const notification = {
      state: 'LOOKING' as const,
      vote: { leader: 2, zxid: zxid(3, 4), peerEpoch: 3 },
      round: 9n,
      configurationVersion: zxid(1, 5),
    }
    expect(codec.roundTripNotification(notification)).toEqual(notification)
  })
})

describe("the simulator's client codec", () => {
  it('reassembles fragmented requests', () => {
    const found: string[] = []
    const wire = makeClientWire(7, (clause) => found.push(clause))
    const connect = {
      kind: 'ClientConnect',
      connection: 7,
      request: {
        protocolVersion: 0,
        lastZxidSeen: ZERO,
        timeoutMs: 4000,
        sessionId: 0n,
        password: new Uint8Array(16),
        readOnly: false,
      },
    } as const
    const requestEvent = {
      kind: 'ClientRequested',
      connection: 7,
      request: { xid: 1, request: { op: 'exists', path: '/a', watch: true } },
      bytes: 15,
    } as const
    const received = [connect, requestEvent].flatMap((event) => {
      const bytes = wire.fromClient(event)
      return [...wire.atServer(bytes.subarray(0, 5)), ...wire.atServer(bytes.subarray(5))]
    })
    expect(received).toEqual([connect, requestEvent])
    expect(found).toEqual([])
  })
})

describe('an ensemble with codecs enabled', () => {
  it.each([
    [3, 1],
    [5, 0],
  ])('passes all checks with %i voters and %i observers', (voters, observers) => {
    const random = makeRandom(voters)
    for (let count = 0; count < 12; count += 1) {
      const options: WorldOptions = {
        seed: random.below(0x7fffffff),
        voters,
        observers,
        clients: 3,
        codecs: true,
        checkers: [refinement()],
      }
      const run = runSchedule(options, drawCommands(options))
      if (run.violation !== undefined) expect.fail(explain(run))
    }
  })
})
