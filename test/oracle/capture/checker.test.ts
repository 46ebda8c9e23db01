/** Runs the capture checker on correct ensembles, ensembles with known bugs, and damaged capture files. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { StartingPointSearch } from '../../../oracle/capture/starting-point.js'
import { checkCaptures } from '../../../oracle/capture/captures.js'
import type { Verdict, Violation } from '../../../oracle/verdict.js'
import { captureHeader, ConnectionWriter } from '../../../oracle/capture/file/writer.js'
import type { Endpoint } from '../../../oracle/capture/network/segment.js'
import { makePackets } from '../../../oracle/capture/packets.js'
import { CaptureReader } from '../../../oracle/capture/file/reader.js'
import { isRight } from 'fp-ts/lib/Either.js'
import { encodeHandshake, encodeNotification } from '../../../src/wire/election.js'
import { ensembleOf } from '../../../model/simulator/options.js'
import type { Bug, Variation } from '../../../proofs/museum/bug.js'
import { worldOf } from '../../../proofs/museum/variation-world.js'
import { catalogue } from '../../../proofs/museum/catalogue.js'
import { messageWith } from '../../support/messages.js'
import { refutedBy, scriptedBugs } from '../protocol/refuted.js'
import { captureRun } from './simulated.js'

describe('captures of simulated ensembles', () => {
  it.each<readonly [string, Variation]>([
    ['three voters', {}],
    ['with an observer', { options: { observers: 1 } }],
    ['crashes during synchronization', { schedule: 'crashesDuringSync' }],
    ['isolated leaders with uncommitted entries', { schedule: 'uncommittedTails' }],
    ['reconfiguration', { options: { joiners: 2, reconfiguration: true } }],
  ])('are consistent: %s', async (_, variation) => {
    for (let seed = 1; seed <= 10; seed += 1)
      expect({ seed, verdict: await checkCaptures([captureRun(variation, seed)]) }).toMatchObject({
        seed,
        verdict: { kind: 'Consistent' },
      })
  })
})

const refutedByCaptures = refutedBy('wire').flatMap(([id]) => (scriptedBugs.includes(id) ? [] : [id]))

const MAX_SEEDS = 60

/** Returns the first violation of a clause that the bug is known to break. */
const refutation = async ({ variation, breaks }: Bug, isComplete: boolean): Promise<Violation | undefined> => {
  for (let seed = 1; seed <= MAX_SEEDS; seed += 1) {
    const verdict = await checkCaptures([captureRun(variation, seed)], { isComplete })
    if (verdict.kind === 'Violation' && verdict.clauses.some((clause) => breaks.some((each) => each === clause)))
      return verdict
  }
  return undefined
}

describe('the capture checker', () => {
  it.each(refutedByCaptures)('detects %s and names a violated clause', async (id) => {
    // Detecting ZK-1291 requires the order of packets on different connections. A capture alone cannot establish that
    // order.
    expect((await refutation(catalogue[id], id === 'ZK-1291'))?.evidence.length).toBeGreaterThan(0)
  })
})

/** Returns the source and destination of a record. A record holds one TCP segment, or two for a handshake. */
const endsOf = (record: Uint8Array | undefined): readonly string[] => {
  const [source = '', destination = ''] = [28, 32].map((at) => String(record?.subarray(at, at + 4)))
  const [from = '', to = ''] = [36, 38].map((at) => String(record?.subarray(at, at + 2)))
  return [`${source}:${from}`, `${destination}:${to}`]
}
const opens = (record: Uint8Array): boolean => ((record[49] ?? 0) & SYN) !== 0
const SYN = 0x02
const connectionOf = (record: Uint8Array | undefined): string => [...endsOf(record)].sort().join(' ')

describe('a damaged capture', () => {
  const { name, records } = captureRun({}, 20)
  const check = (some: readonly Uint8Array[]): Promise<Verdict> => checkCaptures([{ name, chunks: () => some }])

  it('is not accepted if a record is missing in the middle of a connection', async () => {
    await fc.assert(
      fc.asyncProperty(fc.integer({ min: 1, max: records.length - 1 }), async (at) => {
        const { kind } = await check(records.toSpliced(at, 1))
        const own = connectionOf(records[at])
        const isLast = !records.slice(at + 1).some((record) => connectionOf(record) === own)
        expect(isLast || kind !== 'Consistent').toBe(true)
      }),
      { seed: 1, numRuns: 200 },
    )
  })

  it('is still consistent if a record is duplicated or two adjacent records are swapped', async () => {
    await fc.assert(
      fc.asyncProperty(fc.integer({ min: 1, max: records.length - 2 }), async (at) => {
        const record = records[at] ?? new Uint8Array(0)
        const next = records[at + 1] ?? new Uint8Array(0)
        expect((await check(records.toSpliced(at, 0, record))).kind).toBe('Consistent')
        if (!opens(record) && String(endsOf(record)) === String(endsOf(next)))
          expect((await check(records.toSpliced(at, 2, next, record))).kind).toBe('Consistent')
      }),
      { seed: 1, numRuns: 60 },
    )
  })

  it('yields a verdict or an error with the byte offset if one byte is corrupt', async () => {
    await fc.assert(
      fc.asyncProperty(fc.nat(), fc.integer({ min: 1, max: 255 }), async (offset, change) => {
        const bytes = Uint8Array.from(Buffer.concat(records))
        const at = offset % bytes.length
        bytes[at] = (bytes[at] ?? 0) ^ change
        await check([bytes]).then(
          ({ kind }) => {
            expect(['Violation', 'Consistent', 'Inconclusive']).toContain(kind)
          },
          (error: unknown) => {
            expect(String(error)).toMatch(/byte \d+: /)
          },
        )
      }),
      { seed: 1, numRuns: 300 },
    )
  })

  it('is inconclusive if it starts after the servers have connected', async () => {
    const [header = new Uint8Array(0)] = records
    const rest = [{ name, chunks: () => [header, ...records.slice(Math.floor(records.length / 2))] }]
    expect(await checkCaptures(rest)).toMatchObject({
      kind: 'Inconclusive',
      reasons: [messageWith('10.0.0.3:2891', '--config'), messageWith('--config')],
    })
    const configuration = ensembleOf(worldOf({}, 20))
    const late = new StartingPointSearch()
    late.trackOlderConnection(true)
    expect(await checkCaptures(rest, { configuration })).toMatchObject({
      kind: 'Inconclusive',
      // Servers 2 and 3 exchange no packets in this half of the capture.
      reasons: [messageWith(2, 3), late.reason],
    })
  })
})

const NON_MEMBER: Endpoint = { host: '10.0.0.9', port: 5555 }
const ELECTION: Endpoint = { host: '10.0.0.1', port: 3888 }

describe('a capture with unrelated traffic', () => {
  const { name, records } = captureRun({}, 1)
  const checkWith = (others: readonly Uint8Array[]): Promise<Verdict> =>
    checkCaptures([{ name, chunks: () => [...records, ...others] }])

  it('is still consistent if a non-member votes for itself', async () => {
    const connection = new ConnectionWriter(NON_MEMBER, ELECTION)
    const vote = { leader: 9, zxid: { epoch: 0, counter: 0 }, peerEpoch: 0 }
    const notification = { state: 'LOOKING', vote, round: 9n, configurationVersion: vote.zxid } as const
    const messages = [encodeHandshake({ id: 9, addresses: ['10.0.0.9:3888'] }), encodeNotification(notification, '')]
    const sent = [connection.open(1), ...messages.flatMap((message) => connection.send('dialler', message, 1))]
    expect((await checkWith(sent)).kind).toBe('Consistent')
  })

  it('may contain a segment larger than 64 KiB', async () => {
    const connection = new ConnectionWriter(NON_MEMBER, ELECTION)
    const sent = [connection.open(1), ...connection.send('dialler', Uint8Array.of(9), 1)]
    const [short = new Uint8Array(0)] = connection.send('dialler', Uint8Array.of(9), 1)
    const long = new Uint8Array(short.length + 300_000)
    long.set(short)
    const view = new DataView(long.buffer)
    for (const at of [8, 12]) view.setUint32(at, long.length - 16)
    // An IP length of 0 means that the length is unspecified.
    view.setUint16(18, 0)
    expect((await checkWith([...sent, long])).kind).toBe('Consistent')
  })
})

it('distinguishes consecutive connections between the same endpoints', () => {
  const chunks: string[] = []
  const ignore = (): void => undefined
  const packets = makePackets({
    received: (_, from, bytes) => chunks.push(`${from} ${String(bytes)}`),
    ...{ lost: ignore, ended: ignore, older: ignore, olderEnded: ignore },
  })
  const reader = new CaptureReader()
  const feed = (record: Uint8Array): void => {
    const frames = reader.feed(record)
    if (isRight(frames)) for (const frame of frames.right) packets.add(frame)
  }
  feed(captureHeader())
  for (const timeMs of [1_800_000_000_000, 1_800_000_000_900]) {
    const connection = new ConnectionWriter(NON_MEMBER, ELECTION)
    feed(connection.open(timeMs))
    for (const record of connection.send('dialler', Uint8Array.of(timeMs % 7), timeMs)) feed(record)
    for (const side of ['dialler', 'listener'] as const) feed(connection.close(side, timeMs))
  }
  expect(chunks).toHaveLength(2)
})
