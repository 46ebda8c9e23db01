// Runs of ZAB are possible, and runs of its known bugs are not: from the traces of servers, and from the wire alone.
import { readFileSync } from 'node:fs'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Happening, ProtocolEvent } from '../../../oracle/protocol/event.js'
import type { Violation } from '../../../oracle/verdict.js'
import type { Bug, Variation } from '../../../proofs/museum/bug.js'
import type { CatalogueId } from '../../../proofs/museum/catalogue.js'
import { catalogue } from '../../../proofs/museum/catalogue.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import { mentioning } from '../../support/messages.js'
import type { Grain } from './judged.js'
import { judge, run } from './judged.js'
import { refuted, refutedBy, toldByScript } from './refuted.js'

const SEEDS = Array.from({ length: 12 }, (_, index) => index + 1)

const RECONFIGURED = { joiners: 2, reconfiguration: true } as const

const ensembles: readonly (readonly [string, Variation])[] = [
  ['three voters', {}],
  ['three voters and an observer', { options: { observers: 1 } }],
  ['five voters', { options: { voters: 5 } }],
  ['servers that fall while they are synchronized', { schedule: 'comebacks' }],
  ['leaders that are cut off with what nobody else has', { schedule: 'tails' }],
  ['an ensemble that is reconfigured', { options: RECONFIGURED }],
  [
    'leaders that apply more at once than they keep',
    { options: { committedWindow: 3, snapCount: 5 }, schedule: 'restless' },
  ],
]

describe.each(ensembles)('no false alarm: %s', (_, variation) => {
  it.each<Grain>(['traces', 'wire'])('%s', (grain) => {
    for (const seed of SEEDS)
      expect({ seed, kind: judge(run(variation, seed), grain).kind }).toMatchObject({ kind: 'Consistent' })
  })
})

const MOST_SEEDS = 60

/** Of those that show, before the bug itself, only what follows from it. */
const firstSeeds: Partial<Record<CatalogueId, number>> = { 'ZK-1156': 5 }

const firstViolation = (variation: Variation, grain: Grain, firstSeed = 1): Violation | undefined => {
  for (let seed = firstSeed; seed <= MOST_SEEDS; seed++) {
    const verdict = judge(run(variation, seed), grain)
    if (verdict.kind === 'Violation') return verdict
  }
  return undefined
}

describe('known bugs are refuted, with a clause that they break', () => {
  const random = refutedBy('traces', 'wire').filter(([id, grain]) => grain === 'traces' || !toldByScript.includes(id))
  it.each(random)('%s, by %s', (id, grain) => {
    const { variation, breaks }: Bug = catalogue[id]
    const violation = firstViolation(variation, grain, firstSeeds[id])
    expect(violation?.clauses.filter((clause) => breaks.some((each) => each === clause))).not.toEqual([])
    expect(violation?.evidence.length).toBeGreaterThan(0)
  })
})

describe('a leader of an ensemble that is reconfigured', () => {
  const { premises } = rules
  it.each<readonly [string, Partial<Rules['premises']>, RegExp]>([
    [
      'commits what a quorum of the former voters has',
      { 'BCAST-5.quorum': (systems, hasIt) => premises['BCAST-5.quorum'](systems.slice(0, 1), hasIt) },
      /RECFG-3/,
    ],
    ['changes the voters again while the last change is open', { 'RECFG-1.single': () => true }, /RECFG-1/],
  ])('and %s is refuted', (_, changed, clause) => {
    const variation = { options: RECONFIGURED, rules: { ...rules, premises: { ...premises, ...changed } } }
    for (const grain of ['traces', 'wire'] as const)
      expect(firstViolation(variation, grain)?.clauses.join(' ')).toMatch(clause)
  })
})

describe('the judge of evidence that', () => {
  const told = run({}, 1)
  const events = told.events.length

  it('says nothing, or ends before anybody leads, has no verdict', () => {
    expect(judge({ ...told, events: [] }, 'traces').kind).toBe('Inconclusive')
    expect(judge({ ...told, events: told.events.slice(0, 5) }, 'traces').kind).toBe('Inconclusive')
  })

  it('has a gap says so, whatever it finds after it', () => {
    const gap: ProtocolEvent = {
      place: { source: 'run', unit: 'event', position: 0 },
      happening: { kind: 'Gap', server: 2 },
    }
    const verdict = judge({ ...told, events: [...told.events.slice(0, 20), gap, ...told.events.slice(40)] }, 'traces')
    expect(verdict).toMatchObject({
      kind: 'Inconclusive',
      reasons: expect.arrayContaining([expect.stringMatching(mentioning('server 2'))]),
    })
  })

  it('is damaged in any way ends with a verdict', () => {
    fc.assert(
      fc.property(
        fc.nat(events - 1),
        fc.nat(events - 1),
        fc.constantFrom('drop', 'repeat', 'swap'),
        (one, other, damage) => {
          const damaged = [...told.events]
          const [first, second] = [damaged[one], damaged[other]]
          if (first === undefined || second === undefined) return
          if (damage === 'drop') damaged.splice(one, 1)
          else if (damage === 'repeat') damaged.splice(other, 0, first)
          else [damaged[one], damaged[other]] = [second, first]
          for (const grain of ['traces', 'wire'] as const)
            expect(['Violation', 'Consistent', 'Inconclusive']).toContain(
              judge({ ...told, events: damaged }, grain).kind,
            )
        },
      ),
      { seed: 1, numRuns: 200 },
    )
  })

  it('tells of a message that says too much is refuted, by its clause', () => {
    const at = told.events.findIndex(
      ({ happening }) => happening.kind === 'Sent' && happening.message.type === 'COMMIT',
    )
    const late = told.events.findLastIndex(
      ({ happening }) => happening.kind === 'Sent' && happening.message.type === 'PROPOSAL',
    )
    const [commit, proposal] = [told.events[at]?.happening, told.events[late]?.happening]
    if (commit?.kind !== 'Sent' || proposal?.kind !== 'Sent' || !('entry' in proposal.message))
      throw new Error('no writes')
    const early: Happening = { ...commit, message: { type: 'COMMIT', zxid: proposal.message.entry.zxid } }
    const events = told.events.toSpliced(late + 1, 0, {
      place: { source: 'run', unit: 'event', position: 0 },
      happening: early,
    })
    for (const grain of ['traces', 'wire'] as const)
      expect(judge({ ...told, events }, grain)).toMatchObject({
        kind: 'Violation',
        property: 'commit',
        clauses: ['QUO-1', 'BCAST-5'],
      })
  })
})

it('docs/judge.md has the same table', () => {
  const page = readFileSync(new URL('../../../docs/judge.md', import.meta.url), 'utf8')
  const columns = ['traces', 'wire', 'disks', 'live'] as const
  const rows = Array.from(page.matchAll(/^\| (\S+) \| [^|]+((?: \| (?:yes|no))+) \|$/gm), ([, id, cells = '']) => [
    id,
    ...cells
      .split('|')
      .slice(1)
      .flatMap((cell, index) => (cell.trim() === 'yes' ? [columns[index]] : [])),
  ])
  expect(rows).toEqual(refuted)
})
