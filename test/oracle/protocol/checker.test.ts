// The protocol checker accepts correct runs and detects known bugs from their messages.
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { EventDetail, ProtocolEvent } from '../../../oracle/protocol/event.js'
import type { Violation } from '../../../oracle/verdict.js'
import type { Bug, Variation } from '../../../simulation/museum/bug.js'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'
import { catalogue } from '../../../simulation/museum/catalogue.js'
import { sized } from '../../support/campaign.js'
import { mentioning } from '../../support/messages.js'
import { sampleBugs } from '../../support/museum.js'
import type { EvidenceKind } from './runs.js'
import { checkRecording, run } from './runs.js'
import { refuted, refutedBy, scriptedBugs } from './refuted.js'

const SEEDS = Array.from({ length: sized(3, 12) }, (_, index) => index + 1)

const RECONFIGURED = { joiners: 2, reconfiguration: true } as const

const ensembles: readonly (readonly [string, Variation])[] = [
  ['three voters', {}],
  ['three voters and an observer', { options: { observers: 1 } }],
  ['five voters', { options: { voters: 5 } }],
  ['crashes during synchronization', { schedule: 'crashesDuringSync' }],
  ['crashes halfway through truncations', { schedule: 'crashesInTruncation' }],
  ['isolated leaders with uncommitted entries', { schedule: 'uncommittedTails' }],
  ['reconfiguration', { options: RECONFIGURED }],
  [
    'commit batches larger than the committed window',
    { options: { committedWindow: 3, snapCount: 5 }, schedule: 'frequentElections' },
  ],
]

describe.each(ensembles)('a correct run with %s', (_, variation) => {
  it.each<EvidenceKind>(['restarts', 'wire'])('a correct run is accepted (evidence: %s)', (grain) => {
    for (const seed of SEEDS)
      expect({ seed, kind: checkRecording(run(variation, seed), grain).kind }).toMatchObject({ kind: 'Consistent' })
  })
})

const MAX_SEEDS = 60

/**
 * The first seed to try for each of these bugs. With lower seeds, the checker reports only a consequence of the bug,
 * under a different clause.
 */
const firstSeeds: Partial<Record<CatalogueId, number>> = { 'ZK-1156': 5 }

const firstViolation = (variation: Variation, grain: EvidenceKind, firstSeed = 1): Violation | undefined => {
  for (let seed = firstSeed; seed <= MAX_SEEDS; seed++) {
    const verdict = checkRecording(run(variation, seed), grain)
    if (verdict.kind === 'Violation') return verdict
  }
  return undefined
}

describe('the protocol checker on known bugs', () => {
  const random = refutedBy('wire').filter(([id]) => !scriptedBugs.includes(id))
  it.each(sampleBugs(random))('detects %s and names a violated clause (evidence: %s)', (id, grain) => {
    const { variation, breaks }: Bug = catalogue[id]
    const violation = firstViolation(variation, grain, firstSeeds[id])
    expect(violation?.clauses.filter((clause) => breaks.some((each) => each === clause))).not.toEqual([])
    expect(violation?.evidence.length).toBeGreaterThan(0)
  })
})

describe('the protocol checker', () => {
  const recording = run({}, 1)
  const events = recording.events.length

  it('gives an inconclusive verdict if the recording ends before a leader is established', () => {
    expect(checkRecording({ ...recording, events: [] }, 'restarts').kind).toBe('Inconclusive')
    expect(checkRecording({ ...recording, events: recording.events.slice(0, 5) }, 'restarts').kind).toBe('Inconclusive')
  })

  it('gives an inconclusive verdict if the recording has a gap, regardless of later events', () => {
    const gap: ProtocolEvent = {
      place: { source: 'run', unit: 'event', position: 0 },
      detail: { kind: 'Gap' },
    }
    const verdict = checkRecording(
      { ...recording, events: [...recording.events.slice(0, 20), gap, ...recording.events.slice(40)] },
      'restarts',
    )
    expect(verdict).toMatchObject({
      kind: 'Inconclusive',
      reasons: expect.arrayContaining([expect.stringMatching(mentioning('missing'))]),
    })
  })

  it('returns a verdict if events are dropped, repeated or swapped', async () => {
    await fc.assert(
      fc.property(
        fc.nat(events - 1),
        fc.nat(events - 1),
        fc.constantFrom('drop', 'repeat', 'swap'),
        (one, other, damage) => {
          const damaged = [...recording.events]
          const [first, second] = [damaged[one], damaged[other]]
          if (first === undefined || second === undefined) return
          if (damage === 'drop') damaged.splice(one, 1)
          else if (damage === 'repeat') damaged.splice(other, 0, first)
          else [damaged[one], damaged[other]] = [second, first]
          for (const grain of ['restarts', 'wire'] as const)
            expect(['Violation', 'Consistent', 'Inconclusive']).toContain(
              checkRecording({ ...recording, events: damaged }, grain).kind,
            )
        },
      ),
      { seed: 1, numRuns: sized(40, 200) },
    )
  })

  it('rejects a premature COMMIT and names the violated clauses', () => {
    const late = recording.events.findLastIndex(
      ({ detail }) => detail.kind === 'Sent' && detail.message.type === 'PROPOSAL',
    )
    const proposal = recording.events[late]?.detail
    if (proposal?.kind !== 'Sent' || !('entry' in proposal.message)) throw new Error('no writes')
    const early: EventDetail = { ...proposal, message: { type: 'COMMIT', zxid: proposal.message.entry.zxid } }
    const events = recording.events.toSpliced(late + 1, 0, {
      place: { source: 'run', unit: 'event', position: 0 },
      detail: early,
    })
    for (const grain of ['restarts', 'wire'] as const)
      expect(checkRecording({ ...recording, events }, grain)).toMatchObject({
        kind: 'Violation',
        property: 'commit',
        clauses: ['QUO-1', 'BCAST-5'],
      })
  })
})

it('the table in oracle/README.md matches the detected bugs', () => {
  const page = readFileSync(new URL('../../../oracle/README.md', import.meta.url), 'utf8')
  const rows = Array.from(page.matchAll(/^\| [^|]+ \| (ZK-[^|]+) \|/gm), ([, ids = '']) => ids.split(', '))
  const missed = (['wire', 'disks', 'live'] as const).map((method) =>
    refuted.flatMap(([id, ...methods]) => (methods.includes(method) ? [] : [id])),
  )
  expect(rows).toEqual(missed)
})
