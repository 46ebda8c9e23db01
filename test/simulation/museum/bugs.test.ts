// Tests that fuzzing detects each museum bug quickly, and that the unmodified core passes the same schedules.
import { isDeepStrictEqual } from 'node:util'
import { describe, expect, it } from 'vitest'
import { makeCaseRunner } from '../../../simulation/fuzzing/case-runner.js'
import { DEFAULT_DRAW } from '../../../simulation/fuzzing/cases.js'
import { subjectOf } from '../../../simulation/fuzzing/subject.js'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'
import { catalogue } from '../../../simulation/museum/catalogue.js'
import { checkSteps, REFINEMENT } from '../../../simulation/museum/counterexample.js'
import { fuzzMutant } from '../../../simulation/museum/fuzz-mutant.js'
import { withoutBug } from '../../../simulation/museum/variation-world.js'
import { sized } from '../../support/campaign.js'
import { value } from '../../support/decoded.js'

/**
 * The bugs that need the refinement checker, which detects a forbidden step immediately. The simulator alone detects
 * these bugs late, rarely or never, because it checks only disks, deliveries and client histories.
 */
const needsRefinement = [
  'ZK-790',
  'discovery-without-quorum',
  'older-epoch-accepted',
  'epoch-promised-twice',
] as const satisfies readonly CatalogueId[]

const ids = Object.keys(catalogue) as CatalogueId[] // Object.keys loses the key type.

interface Expected {
  /** The first check to fail must be one of these. */
  readonly by: readonly string[]
  /** The maximum number of schedules, each with 60 commands. */
  readonly within: number
  readonly seed?: number
}

/** The bugs detected by the simulator checks or the election checks (ELEC-3, ELEC-7). */
const foundByWorld: Readonly<Record<Exclude<CatalogueId, (typeof needsRefinement)[number]>, Expected>> = {
  'ZK-335': { by: ['PRIMARY-INTEGRITY'], within: 20, seed: 8 },
  'ZK-1154': { by: ['H4'], within: 30 },
  'ZK-1156': { by: ['RECV-3', 'RECV-4', 'COMMITTED-DURABLE', 'H4'], within: 30 },
  'ZK-962': { by: ['H3'], within: 100 },
  'ZK-1282': { by: ['RECV-4'], within: 20 },
  'ZK-1291': { by: ['RECV-1'], within: 20 },
  'ZK-1277': { by: ['H3'], within: 20 },
  'ZK-1319': { by: ['RECV-3', 'RECV-4', 'H3', 'H4'], within: 60, seed: 2 },
  'ZK-1367': { by: ['SAME-STATE'], within: 30 },
  'ZK-1419': { by: ['ELEC-3'], within: 150 },
  'ZK-1514': { by: ['ELEC-7'], within: 60 },
  'ZK-2959': { by: ['Q1', 'RECV-5'], within: 100 },
  'ZK-1551': { by: ['H3'], within: 150 },
  'ZK-2845': { by: ['H4', 'Q2'], within: 30 },
  'ZK-3911': { by: ['RECV-4'], within: 20 },
  'ZK-4643': { by: ['RECV-3'], within: 30 },
  'ZK-3104': { by: ['SAME-STATE'], within: 60 },
  'ZK-2354': { by: ['RECV-10'], within: 20 },
  'ZK-2846': { by: ['H3', 'H4'], within: 30 },
  'ZK-4925': { by: ['H3'], within: 30 },
  'promise-answered-early': { by: ['RECV-2'], within: 20 },
  'entry-acknowledged-early': { by: ['RECV-6'], within: 20 },
  'leader-epoch-not-stored': { by: ['RECV-5'], within: 20 },
  'follower-ahead-ignored': { by: ['COMMITTED-DURABLE', 'H4'], within: 150 },
  'commit-without-quorum': { by: ['Q2'], within: 20 },
  'established-without-quorum': { by: ['Q1'], within: 20 },
  'window-ignored': { by: ['RECV-3', 'H3', 'H4', 'LIVE-1'], within: 150 },
  'stale-trunc-obeyed': { by: ['RECV-3', 'COMMITTED-DURABLE'], within: 60, seed: 8 },
  'delivered-before-uptodate': { by: ['Q2'], within: 60 },
  'zxid-reused': { by: ['H1'], within: 20 },
  'stale-ack-counted': { by: ['Q2'], within: 20 },
  'delivery-skipped': { by: ['SAME-STATE'], within: 20 },
}

/** The number of schedules that the unmodified core must pass per bug. */
const CONTROL_SCHEDULES = 12

describe('fuzzing', () => {
  it.each(Object.entries(foundByWorld))('detects %s', (id, { by, within, seed = 1 }) => {
    const { variation } = catalogue[id as CatalogueId] // Object.entries loses the key type.
    const found = fuzzMutant(variation, { seed, schedules: within })
    expect(by).toContain(found?.clause)
  })

  it.each(needsRefinement)('detects %s with the refinement checker', (id) => {
    const found = fuzzMutant(catalogue[id].variation, { seed: 1, schedules: 60, checks: { refinement: checkSteps } })
    expect(found?.clause).toContain(REFINEMENT)
  })

  it.each(needsRefinement)('misses %s without the refinement checker', { tags: 'full' }, (id) => {
    expect(fuzzMutant(catalogue[id].variation, { seed: 1, schedules: 20 })).toBeUndefined()
  })
})

/** One core runs about three times as many schedules in the default minute. */
const CASES_PER_BUG = 100

// The command draws more varied worlds than `fuzzMutant` does, so it can miss a bug that the tests above find.
describe('the default search of zab fuzz --bug', () => {
  it.each(sized<readonly CatalogueId[]>(['stale-ack-counted', 'ZK-1154', 'ZK-1419'], ids))('finds %s', async (id) => {
    const runner = makeCaseRunner(value(subjectOf(id)), DEFAULT_DRAW)
    let clause: string | undefined
    for (let number = 0; number < CASES_PER_BUG && clause === undefined; number += 1)
      clause = (await runner.run({ level: 'world', seed: 1, number })).run.violation?.clause
    expect([undefined, 'UNKNOWN']).not.toContain(clause)
  })
})

describe('the unmodified core', () => {
  // Many bugs share their options, schedule and checker, and therefore their control runs.
  const controls = ids.map((id) => [id, withoutBug(catalogue[id])] as const)
  const distinct = controls.filter(
    ([id, control]) => controls.find(([, other]) => isDeepStrictEqual(other, control))?.[0] === id,
  )

  it.each(distinct)('passes the schedules used for %s', { tags: 'full' }, (_, control) => {
    expect(fuzzMutant(control, { seed: 1, schedules: CONTROL_SCHEDULES })).toBeUndefined()
  })
})
