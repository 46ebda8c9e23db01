// Runs the real servers in the simulator with random requests and faults. Every step must satisfy the invariants and
// refine the specification. Client histories must have linearizable writes and satisfy OSC(writes). A write must
// commit after the last fault.
import { describe, expect, it } from 'vitest'
import * as fc from 'fast-check'
import type { WorldOptions } from '../../../simulation/world/options.js'
import { explain } from '../../../simulation/checks/report.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import { randomSchedules } from './random-schedules.js'
import { SEED, sized } from '../../support/campaign.js'

const RUNS = sized(25, 300)
const CLIENTS = 3

/** Runs random schedules and fails with a shrunk counterexample on the first violation. */
const check = async (shape: Pick<WorldOptions, 'voters' | 'observers'>, numRuns: number): Promise<void> => {
  const schedules = randomSchedules({ ...shape, clients: CLIENTS, checks: { refinement: true } })
  const holds = fc.property(schedules, ({ options, commands }) => {
    const run = runSchedule(options, commands)
    if (run.violation !== undefined) expect.fail(explain(run))
  })
  await fc.assert(holds, { numRuns })
}

describe(`a simulated ensemble, ZAB_SEED=${SEED}`, { tags: 'gate' }, () => {
  it('passes all checks with three voters', async () => {
    await check({ voters: 3, observers: 0 }, RUNS)
  })

  it('passes all checks with three voters and an observer', async () => {
    await check({ voters: 3, observers: 1 }, Math.ceil(RUNS / 3))
  })

  it('passes all checks with five voters', async () => {
    await check({ voters: 5, observers: 0 }, Math.ceil(RUNS / 6))
  })
})
