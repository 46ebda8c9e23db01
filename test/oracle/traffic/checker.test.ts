/** Runs the traffic checker on the bytes of correct ensembles, of ensembles with known bugs, and on damaged bytes. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { ProtocolEvent } from '../../../oracle/protocol/event.js'
import { TrafficChecker } from '../../../oracle/traffic/checker.js'
import type { Destination, Feed } from '../../../oracle/traffic/connection.js'
import type { Verdict, Violation } from '../../../oracle/verdict.js'
import type { Bug, Variation } from '../../../simulation/museum/bug.js'
import { catalogue } from '../../../simulation/museum/catalogue.js'
import { ZERO } from '../../../src/core/zxid.js'
import { encodeHandshake, encodeNotification } from '../../../src/wire/election.js'
import { sized } from '../../support/campaign.js'
import { messageWith } from '../../support/messages.js'
import { refutedBy, scriptedBugs } from '../protocol/refuted.js'
import { sampleBugs } from '../../support/museum.js'
import type { Chunk, Traffic } from './simulated.js'
import { trafficOf } from './simulated.js'

const feedAll = ({ setting, chunks }: Traffic, onEvent: (event: ProtocolEvent) => void = () => undefined) => {
  const checker = new TrafficChecker({ ...setting, source: 'run', onEvent })
  const feeds = new Map<Destination, Feed>()
  for (const { connection, from, bytes } of chunks) {
    const feed = feeds.get(connection) ?? checker.open(connection)
    feeds.set(connection, feed)
    feed(from, bytes)
  }
  return checker
}

const check = (traffic: Traffic): Verdict => feedAll(traffic).verdict()

it.each<readonly [string, Variation]>([
  ['three voters', {}],
  ['an observer', { options: { observers: 1 } }],
  ['a first entry that records the voters', { options: { reconfiguration: true }, schedule: 'uncommittedTails' }],
  ['crashes during synchronization', { schedule: 'crashesDuringSync' }],
  ['crashes halfway through truncations', { schedule: 'crashesInTruncation' }],
  ['isolated leaders with uncommitted entries', { schedule: 'uncommittedTails' }],
])('accepts a correct ensemble with %s', (_, variation) => {
  for (let seed = 1; seed <= sized(3, 10); seed += 1)
    expect({ seed, verdict: check(trafficOf(variation, seed)) }).toMatchObject({ verdict: { kind: 'Consistent' } })
})

const MAX_SEEDS = 60

/** Returns the first violation of a clause that the bug is known to break. */
const refutation = ({ variation, breaks }: Bug): Violation | undefined => {
  for (let seed = 1; seed <= MAX_SEEDS; seed += 1) {
    const verdict = check(trafficOf(variation, seed))
    if (verdict.kind === 'Violation' && verdict.clauses.some((clause) => breaks.some((each) => each === clause)))
      return verdict
  }
  return undefined
}

const visibleBugs = refutedBy('wire').flatMap(([id]) => (scriptedBugs.includes(id) ? [] : [id]))

it.each(sampleBugs(visibleBugs))('detects %s and names a violated clause', (id) => {
  expect(refutation(catalogue[id])?.evidence.length).toBeGreaterThan(0)
})

describe('the traffic of one correct run', () => {
  const traffic = trafficOf({}, 20)
  const { chunks } = traffic

  it('yields the same events if the bytes arrive one at a time', () => {
    const eventsOf = (some: readonly Chunk[]): readonly ProtocolEvent[] => {
      const events: ProtocolEvent[] = []
      feedAll({ ...traffic, chunks: some }, (event) => events.push(event))
      return events
    }
    const split = chunks.flatMap((chunk) =>
      Array.from(chunk.bytes, (byte) => ({ ...chunk, bytes: Uint8Array.of(byte) })),
    )
    expect(eventsOf(split)).toEqual(eventsOf(chunks))
  })

  it('determines the committed transactions', () => {
    expect(feedAll(traffic).commits()?.length).toBeGreaterThan(0)
  })

  it('yields a verdict if one byte is corrupt', async () => {
    await fc.assert(
      fc.property(fc.nat(chunks.length - 1), fc.nat(), fc.integer({ min: 1, max: 255 }), (at, offset, change) => {
        const corrupt = (bytes: Uint8Array) =>
          bytes.map((byte, i) => (i === offset % bytes.length ? byte ^ change : byte))
        const damaged = chunks.map((chunk, index) => (index === at ? { ...chunk, bytes: corrupt(chunk.bytes) } : chunk))
        expect(['Violation', 'Consistent', 'Inconclusive']).toContain(check({ ...traffic, chunks: damaged }).kind)
      }),
      { seed: 1, numRuns: sized(50, 300) },
    )
  })
})

describe('traffic that cannot be checked', () => {
  const connection: Destination = { server: 1, port: 'electionPort' }
  const garbage: Chunk = { connection, from: 'dialler', bytes: new Uint8Array(64).fill(0x80) }
  const vote = { leader: 9, zxid: ZERO, peerEpoch: 0 }
  const nonMember = [
    encodeHandshake({ id: 9, addresses: ['10.0.0.9:3888'] }),
    encodeNotification({ state: 'LOOKING', vote, round: 9n, configurationVersion: ZERO }, ''),
  ].map((bytes): Chunk => ({ connection, from: 'dialler', bytes }))

  const shortNotification = [
    encodeHandshake({ id: 2, addresses: ['10.0.0.2:3888'] }),
    Uint8Array.of(0, 0, 0, 1, 7),
  ].map((bytes): Chunk => ({ connection, from: 'dialler', bytes }))

  it.each([
    ['a malformed notification', shortNotification, 'server 1'],
    ['undecodable bytes', [garbage], 'server 1'],
    ['a vote from a non-member', nonMember, 'server 9'],
  ])('makes a correct run inconclusive: %s', (_, more, server) => {
    const { setting, chunks } = trafficOf({}, 1)
    const checker = feedAll({ setting, chunks: [...chunks, ...more] })
    expect(checker.verdict()).toMatchObject({
      kind: 'Inconclusive',
      reasons: expect.arrayContaining([messageWith(server)]),
    })
    expect(checker.commits()).toBeUndefined()
  })

  it('makes a run with a reconfiguration inconclusive', () => {
    expect(check(trafficOf({ options: { joiners: 2, reconfiguration: true } }, 1)).kind).toBe('Inconclusive')
  })

  it('casts doubt on a later violation, but not on an earlier one', () => {
    const { setting, chunks } = trafficOf(catalogue['commit-without-quorum'].variation, 1)
    expect(check({ setting, chunks: [...chunks, garbage] }).kind).toBe('Violation')
    expect(check({ setting, chunks: [garbage, ...chunks] }).kind).toBe('Inconclusive')
  })
})
