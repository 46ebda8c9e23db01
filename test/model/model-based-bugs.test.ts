/**
 * Tests that the property of model-based.test.ts finds museum bugs with its own seed, ensemble and budget. Importing
 * that file also runs its test, which is the control: the correct servers pass the same runs.
 *
 * The lists hold the bugs that several seeds find early, so they survive changes to the generators. Each seed
 * also finds other bugs.
 */
import { expect, it } from 'vitest'
import type { CheckedWorld } from '../../simulation/checks/checked-world.js'
import { makeCheckedWorld } from '../../simulation/checks/checked-world.js'
import type { WorldOptions } from '../../simulation/world/options.js'
import { faults } from '../../simulation/bugs/catalogue.js'
import type { Fault } from '../../simulation/bugs/fault.js'
import type { CatalogueId } from '../../simulation/museum/catalogue.js'
import { catalogue, catalogueIds } from '../../simulation/museum/catalogue.js'
import { inFullRun } from '../support/campaign.js'
import { sampleBugs } from '../support/museum.js'
import { behavesLikeTheModel, BUDGET } from './model-based.test.js'
import { runDetails } from '../support/run-details.js'

/** The bugs that the clients' responses alone reveal. */
const FOUND_BY_CLIENTS: readonly CatalogueId[] = [
  'ZK-962',
  'ZK-1154',
  'ZK-1319',
  'commit-without-quorum',
  'window-ignored',
]

/** The bugs that reach a client in about one run of 200, so that the responses alone need a longer search. */
const RARELY_SEEN_BY_CLIENTS: readonly CatalogueId[] = ['leader-epoch-not-stored']
const LONG_SEARCH_RUNS = 1000

/** The bugs that the test finds as it is, with the checkers of the invariants. */
const FOUND_WITH_CHECKERS: readonly CatalogueId[] = [
  ...FOUND_BY_CLIENTS,
  'ZK-1156',
  'ZK-1277',
  'ZK-1282',
  'ZK-1291',
  'ZK-1367',
  'ZK-2845',
  'ZK-2959',
  'ZK-3911',
  'ZK-4643',
  'promise-answered-early',
  'entry-acknowledged-early',
  'leader-epoch-not-stored',
  'follower-ahead-ignored',
  'established-without-quorum',
  'zxid-reused',
  'delivery-skipped',
]

/** Injects only the bug. The options and the workload that the museum chooses for it are not used. */
const withBug =
  ({ rules, program }: Partial<Fault>) =>
  (options: WorldOptions): CheckedWorld =>
    makeCheckedWorld({ ...options, ...(rules && { rules }) }, program)

/** Like `withBug`, but ignores the checkers and hides the servers' commit log. Unavailability still counts. */
const asClientsSeeIt =
  (bug: Partial<Fault>) =>
  (options: WorldOptions): CheckedWorld => {
    const world = withBug(bug)({ ...options, isUnchecked: true })
    return {
      ...world,
      history: () => {
        const { commits: _commits, ...responses } = world.history()
        return responses
      },
      report: (clause, what) => {
        throw new Error(`${clause}: ${what}`)
      },
    }
  }

/** Returns the violated check that a failure must name. An undecided search or an exception in the test is not a finding. */
const expectFinding = async (
  makeWorld: (options: WorldOptions) => CheckedWorld,
  numRuns = BUDGET.numRuns,
): Promise<string | undefined> => {
  const parameters = { ...BUDGET, numRuns, seed: 1, endOnFailure: true }
  const { errorInstance } = await runDetails(behavesLikeTheModel(makeWorld), parameters)
  const check = errorInstance instanceof Error ? /^([A-Z\d-]+): /.exec(errorInstance.message)?.[1] : undefined
  expect(check).toBeDefined()
  expect(check).not.toBe('UNKNOWN')
  return check
}

it.each(sampleBugs(FOUND_BY_CLIENTS))('finds %s from wrong or missing responses alone', async (id) => {
  await expectFinding(asClientsSeeIt(catalogue[id].variation))
})

it.each(inFullRun(...RARELY_SEEN_BY_CLIENTS))('finds %s from the responses alone in a longer search', async (id) => {
  await expectFinding(asClientsSeeIt(catalogue[id].variation), LONG_SEARCH_RUNS)
})

it.each(sampleBugs(FOUND_WITH_CHECKERS))('finds %s with the checkers', async (id) => {
  await expectFinding(withBug(catalogue[id].variation))
})

it('finds a sync without confirmation from the responses alone (READ-2)', async () => {
  expect(await expectFinding(asClientsSeeIt(faults['leader answers a sync without confirmation']))).toBe('READ-2')
})

it('finds a resumed session that misses its interrupted write (SESS-8)', async () => {
  expect(await expectFinding(withBug(faults['leader resumes a session without confirmation']))).toBe('SESS-8')
})

it('lists most bugs of the museum', () => {
  expect(new Set(FOUND_WITH_CHECKERS).size).toBeGreaterThan(catalogueIds.length / 2)
})
