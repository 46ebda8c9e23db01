/** A campaign of the world for tests, which choose its constraints freely and run its cases one by one. */
import type { Run } from '../../../simulation/checks/schedule.js'
import type { CampaignCoverage, Progress } from '../../../simulation/fuzzing/campaign.js'
import type { FuzzTarget } from '../../../simulation/fuzzing/execute.js'
import { measure } from '../../../simulation/fuzzing/measure.js'
import { sample } from '../../../simulation/schedules/combinators.js'
import { type ScheduleConstraints, schedules } from '../../../simulation/schedules/schedules.js'
import { seedOfCase } from '../../../simulation/world/random.js'
import type { Scenario } from '../../../simulation/world/scenario/scenario.js'

export interface CampaignOptions {
  readonly seed: number
  readonly constraints: ScheduleConstraints
  readonly subject: FuzzTarget
}

export interface CampaignCase {
  readonly run: Run
  readonly scenario: Scenario
}

export interface Campaign {
  readonly next: () => CampaignCase
  readonly progress: () => Progress
  readonly reached: () => CampaignCoverage
}

/** Creates a campaign whose cases depend only on its options. */
export const makeCampaign = ({ seed, constraints, subject }: CampaignOptions): Campaign => {
  const { execute, tally } = measure(subject)
  const arbitrary = schedules(constraints)
  return {
    next: () => {
      const scenario = sample(arbitrary, seedOfCase(seed, tally().progress.cases))
      return { run: execute(scenario), scenario }
    },
    progress: () => tally().progress,
    reached: () => tally().reached,
  }
}
