/** Draws small worlds with random commands, for the tests of the simulator and its checkers. */
import * as fc from 'fast-check'
import { between, objects } from '../../../simulation/schedules/combinators.js'
import { randomCommands } from '../../../simulation/schedules/episodes.js'
import { Shrinkable } from '../../../simulation/schedules/shrink.js'
import { simplerSchedules } from '../../../simulation/schedules/simplify.js'
import type { WorldOptions } from '../../../simulation/world/options.js'
import type { Schedule } from '../../../simulation/checks/schedule.js'

const MAX_COMMANDS = 60

/** The seed does not shrink, because a different seed gives an unrelated run. */
const worldOptions = fc.record({
  seed: fc.noShrink(fc.nat()),
  voters: fc.constantFrom(3, 1, 2, 5),
  observers: between(0, 1),
  clients: between(1, 3),
})

/** Generates schedules. The `fixed` options override the generated ones, and shrinking preserves them. */
export const randomSchedules = (fixed: Partial<WorldOptions>): fc.Arbitrary<Schedule> =>
  new Shrinkable(
    fc.tuple(worldOptions, fc.nat(MAX_COMMANDS)).chain(([drawn, length]) => {
      const options = { ...drawn, ...fixed }
      return objects({ options }, { commands: randomCommands(options, length) })
    }),
    simplerSchedules(fixed),
  )
