/**
 * Fuzzes the client's recipes. A workload uses a recipe under faults and records a history, and its checker judges that
 * history. This file supplies simulated servers, and test/interop/recipes.test.ts supplies Apache ZooKeeper.
 */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Scenario } from '../../../simulation/testing/index.js'
import { arbitraries, createEnsemble } from '../../../simulation/testing/index.js'
import type { Random } from '../../../simulation/world/random.js'
import { makeRandom } from '../../../simulation/world/random.js'
import type { Client } from '../../../src/client/api/index.js'
import { SEED, sized } from '../../support/campaign.js'
import { cover } from '../../support/cover.js'

/** The servers of one run, whose tree is empty at first. The harness closes the clients afterwards. */
export interface Stage {
  /** Returns a client with a new session. Faults break its connections, and may expire its session. */
  readonly connect: () => Promise<Client>
  readonly sleep: (ms: number) => Promise<void>
  readonly random: Random
  /**
   * Ends the faults, and waits until abandoned sessions have expired and the other clients have reconnected. Returns a
   * new client, which sees every completed write.
   */
  readonly settle: () => Promise<Client>
}

/** A use of a recipe, with its checker and the controls of that checker. */
export interface Workload<Recipe, History> {
  /** The product's implementation. */
  readonly recipe: Recipe
  readonly run: (stage: Stage, recipe: Recipe) => Promise<History>
  /** Returns the ids of the promises that the history violates. */
  readonly check: (history: History) => readonly string[]
  /** The situations that the workload must reach, each in this percentage of the simulated runs. */
  readonly situations: Readonly<Record<string, readonly [percent: number, isIn: (history: History) => boolean]>>
  /** Wrong implementations by description, each with the id that the checker must report. */
  readonly bugs: Readonly<Record<string, readonly [violation: string, recipe: Recipe]>>
  /** Other correct implementations by description, which the checker must accept. */
  readonly variations: Readonly<Record<string, Recipe>>
}

const SESSION_TIMEOUT_MS = 4000
/** Covers an election, a fault that `heal` lets complete, and then the expiry of a session. */
const SETTLE_MS = 5 * SESSION_TIMEOUT_MS

const simulate = <History>({ seed, faults }: Scenario, run: (stage: Stage) => Promise<History>): Promise<History> => {
  const ensemble = createEnsemble({ seed, sessionTimeoutMs: SESSION_TIMEOUT_MS })
  const settle = async (): Promise<Client> => {
    ensemble.heal()
    await ensemble.sleep(SETTLE_MS)
    const client = ensemble.client()
    await client.sync()
    return client
  }
  return ensemble.run(async () => {
    await ensemble.inject(faults)
    const connect = (): Promise<Client> => Promise.resolve(ensemble.client())
    return run({ connect, sleep: ensemble.sleep, random: makeRandom(seed), settle })
  })
}

/** The limit of the search for an injected bug, which ends at the first run that shows it. */
const MAX_RUNS_PER_BUG = 300

/** Defines the tests of a workload on simulated servers: one for the recipe, and one per bug and variation. */
export const fuzzWorkload = <Recipe, History>(workload: Workload<Recipe, History>): void => {
  const { run, check, situations } = workload
  const fuzz = (recipe: Recipe, numRuns: number, inspect: (history: History) => void): Promise<void> =>
    fc.assert(
      fc.property(arbitraries(fc).scenario(), (scenario) =>
        simulate(scenario, async (stage) => {
          inspect(await run(stage, recipe))
        }),
      ),
      { numRuns, seed: SEED },
    )
  const ofSituations = <A>(read: (situation: (typeof situations)[string]) => A): Readonly<Record<string, A>> =>
    Object.fromEntries(Object.entries(situations).map(([name, situation]) => [name, read(situation)]))

  it('keeps its promises under random faults', { tags: 'gate' }, () => {
    const classify = cover(ofSituations(([percent]) => percent))
    return fuzz(workload.recipe, sized(60, 400), (history) => {
      classify(ofSituations(([, isIn]) => isIn(history)))
      expect(check(history)).toEqual([])
    })
  })

  it.each(Object.entries(workload.variations))('accepts a variation that %s', { tags: 'gate' }, (_, recipe) =>
    fuzz(recipe, sized(15, 80), (history) => expect(check(history)).toEqual([])),
  )

  it.each(Object.entries(workload.bugs))('reports a bug that %s', { tags: 'gate' }, async (_, [violation, recipe]) => {
    for (const scenario of await fc.sample(arbitraries(fc).scenario(), { numRuns: MAX_RUNS_PER_BUG, seed: SEED }))
      if (check(await simulate(scenario, (stage) => run(stage, recipe))).includes(violation)) return
    expect.unreachable(`none of ${MAX_RUNS_PER_BUG} runs shows ${violation}`)
  })
}
