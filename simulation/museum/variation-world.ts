/** The simulator options for a mutant. */
import type { WorldOptions } from '../world/options.js'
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

/** Returns the bug's options, schedule and checker without the bug itself, for use as a control. */
export const withoutBug = ({ variation: { options, schedule, checker } }: Bug): Variation => ({
  ...(options === undefined ? {} : { options }),
  ...(schedule === undefined ? {} : { schedule }),
  ...(checker === undefined ? {} : { checker }),
})
