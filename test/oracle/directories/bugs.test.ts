/** Checks the data directories left by a crash of all servers, for correct ensembles and for known bugs. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Bug, Variation } from '../../../simulation/museum/bug.js'
import { catalogue } from '../../../simulation/museum/catalogue.js'
import { refutedBy } from '../protocol/refuted.js'
import { sampleBugs } from '../../support/museum.js'
import { disksOf, checkDisks, checkFiles } from './simulated.js'

const SEEDS = Array.from({ length: 5 }, (_, index) => index + 1)
/** The rarest bug first appears in the 25th run. */
const MAX_SEEDS = 60

it.each<readonly [string, Variation]>([
  ['three voters', {}],
  ['three voters and an observer', { options: { observers: 1 } }],
  ['five voters', { options: { voters: 5 } }],
  ['crashes during synchronization', { schedule: 'crashesDuringSync' }],
  ['crashes halfway through truncations', { schedule: 'crashesInTruncation' }],
  ['isolated leaders with uncommitted entries', { schedule: 'uncommittedTails' }],
])('accepts a correct run with %s', async (_, variation) => {
  for (const seed of SEEDS)
    expect({ seed, ...(await checkDisks(variation, seed)) }).toMatchObject({ kind: 'Consistent' })
})

it('does not find a violation in partial copies taken at different times', async () => {
  const runs = SEEDS.map((seed) =>
    disksOf({ schedule: seed % 2 === 0 ? 'uncommittedTails' : 'crashesDuringSync' }, seed),
  )
  const copy = fc.record({
    server: fc.constantFrom(1, 2, 3),
    at: fc.nat(5),
    epochsAt: fc.nat(5),
    hasLog: fc.constantFrom(true, true, false),
  })
  const copies = fc.uniqueArray(copy, { selector: ({ server }) => server, minLength: 2 })
  await fc.assert(
    fc.property(fc.nat(runs.length - 1), copies, async (run, chosen) => {
      const servers = new Map(
        chosen.map(({ server, at, epochsAt, hasLog }) => {
          const filesAt = (moment: number) => [...(runs[run]?.[moment]?.servers.get(server) ?? [])]
          const epochs = filesAt(epochsAt).filter(([name]) => name.endsWith('Epoch'))
          return [server, new Map([...filesAt(at).filter(([name]) => hasLog || !name.startsWith('log')), ...epochs])]
        }),
      )
      expect(await checkFiles({ voters: [1, 2, 3], servers, acknowledged: [] }, 'Copied')).not.toMatchObject({
        kind: 'Violation',
      })
    }),
    { seed: 1, numRuns: 150 },
  )
})

describe('the data directory checker', () => {
  it.each(sampleBugs(refutedBy('disks')))('detects %s and names a violated clause', async (id) => {
    const { variation, breaks }: Bug = catalogue[id]
    const named = new Set<string>()
    for (let seed = 1; seed <= MAX_SEEDS && !breaks.some((clause) => named.has(clause)); seed += 1) {
      const verdict = await checkDisks(variation, seed)
      if (verdict.kind === 'Violation') for (const clause of verdict.clauses) named.add(clause)
    }
    expect(breaks.filter((clause) => named.has(clause))).not.toEqual([])
  })
})
