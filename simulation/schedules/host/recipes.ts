/** Draws the recipes of the client that applications use at the end of a schedule. */
import * as fc from 'fast-check'
import { type HostSchedule, RECIPES } from '../../host/schedule/schedule.js'
import type { AnyFault } from '../../world/faults.js'
import { weighted } from '../combinators.js'

/** Recipes of one session disturb each other's watches and connections. With fewer, each gets more of the faults. */
const SIZES = { minLength: 2, maxLength: 4 }

/** Adds recipes to five schedules out of six. */
export const withRecipes = (schedule: HostSchedule, faults: readonly AnyFault[]): fc.Arbitrary<HostSchedule> => {
  const faulty = faults.includes('drop') ? { ...schedule, losesResponses: true as const } : schedule
  const added = fc.shuffledSubarray([...RECIPES], SIZES).map((recipes) => ({ ...faulty, recipes }))
  return weighted<HostSchedule>([1, fc.constant(schedule)], [5, added])
}
