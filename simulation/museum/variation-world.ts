/** The simulator options for a mutant. */
import type { CheckSelection, WorldOptions } from '../world/options.js'
import type { Bug, Variation } from './bug.js'

/** Returns the simulator options for a mutant. The default is three voters and three clients. */
export const worldOf = ({ rules, options }: Variation, seed: number): WorldOptions => ({
  voters: 3,
  observers: 0,
  clients: 3,
  ...options,
  seed,
  ...(rules === undefined ? {} : { rules }),
})

/** Returns the checks that the museum adds to the default ones for a mutant, apart from refinement. */
export const checksOf = ({ checks }: Variation): CheckSelection => ({ elections: true, ...checks })

/** Returns the bug's options, schedule and checks without the bug itself, for use as a control. */
export const withoutBug = ({ variation: { options, schedule, checks } }: Bug): Variation => ({
  ...(options === undefined ? {} : { options }),
  ...(schedule === undefined ? {} : { schedule }),
  ...(checks === undefined ? {} : { checks }),
})
