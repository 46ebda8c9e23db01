/** Varies the timeouts of a world's servers and sessions. Every promise holds with any of them. */
import * as fc from 'fast-check'
import { defaultTiming } from '../../src/core/config.js'
import type { Schedule } from '../checks/schedule.js'
import type { Command } from '../world/command.js'
import { faultNames, isAllowed } from '../world/faults.js'
import { worldTiming, worldTimingOf } from '../world/options.js'
import { areCompatible, type Timeouts } from '../world/timeouts.js'
import { between, objects, weighted } from './combinators.js'
import { either, sequence } from './episodes.js'
import { lostContact, otherTerms } from './workloads/lost-contact.js'
import { COMMANDS_PER_SCHEDULE } from './workloads/workloads.js'

/** Generates the session timeouts that clients ask for. Some are outside the range that servers grant by default. */
export const sessionTimeouts = ({
  syncLimit,
  tickTimeMs,
}: Pick<Timeouts, 'syncLimit' | 'tickTimeMs'>): fc.Arbitrary<readonly number[]> => {
  // A timeout below this one is short (SESS-7).
  const longMs = 3 * (syncLimit + 1) * tickTimeMs
  const timeoutMs = weighted(
    [2, between(tickTimeMs, longMs / 3)],
    [1, between(longMs / 3, longMs)],
    [1, between(longMs, 2 * longMs)],
    // kazoo asks for 10 s by default.
    [2, fc.constantFrom(1, 10_000, longMs - 1, longMs)],
  )
  return fc.array(timeoutMs, { minLength: 1, maxLength: 5, size: 'max' })
}

const only = ({ initLimit, syncLimit, tickTimeMs }: Timeouts): Timeouts => ({ tickTimeMs, initLimit, syncLimit })

/** `defaultTiming` has the timeouts of Apache ZooKeeper's sample zoo.cfg. */
const timeouts: fc.Arbitrary<Timeouts> = fc.oneof(
  fc.constant(only(defaultTiming)),
  objects(
    {},
    {
      tickTimeMs: fc.constantFrom(200, 500, 1000, 2000),
      initLimit: fc.constantFrom(10, 20),
      syncLimit: fc.constantFrom(2, 3, 5, 10),
    },
  ),
)

/** The workloads use waits of at least this length to outlast a timeout of `worldTiming`. */
const LONG_WAIT_MS = 1000

/** Makes a long wait or pause outlast the same number of syncLimits as before. */
const stretch = ({ syncLimit, tickTimeMs }: Timeouts, command: Command): Command => {
  const factor = Math.max(1, (syncLimit * tickTimeMs) / (worldTiming.syncLimit * worldTiming.tickTimeMs))
  const isWait = command.kind === 'advance' || command.kind === 'pause' || command.kind === 'stallTimers'
  return isWait && command.ms >= LONG_WAIT_MS ? { ...command, ms: Math.round(factor * command.ms) } : command
}

/** Draws a few timeouts that suit `first` and each other. The result generates one of them, or `first`. */
export const timeoutsBeside = (
  first: Timeouts,
  candidates: fc.Arbitrary<Timeouts>,
): fc.Arbitrary<fc.Arbitrary<Timeouts>> => {
  const suitable = candidates.filter((each) => areCompatible(each, first))
  const add = (all: readonly Timeouts[], next: Timeouts): readonly Timeouts[] =>
    all.every((each) => areCompatible(each, next)) ? [...all, next] : all
  return fc.tuple(suitable, suitable, suitable).map((drawn) => fc.constantFrom(...drawn.reduce(add, [only(first)])))
}

/** Begins a schedule with a change of terms, and gives most servers that it restarts their own timeouts. */
const withOwnTimeouts = ({ options, commands }: Schedule): fc.Arbitrary<Schedule> =>
  fc.tuple(timeoutsBeside(worldTimingOf(options), timeouts), otherTerms(options, 1)).chain(([own, first]) =>
    sequence(
      [...first.filter(isAllowed(options.faults ?? faultNames)), ...commands].map((command) => {
        if (command.kind !== 'restart') return command
        const edit = objects({ kind: 'setTimeouts', server: command.server }, { timeouts: own })
        return [either(edit, edit, []), command]
      }),
    ).map((edited) => ({ options, commands: edited })),
  )

/**
 * Gives a schedule other timeouts, and begins it with episodes in which those timeouts matter most. In half of these
 * schedules, the timeouts also differ between the servers.
 */
export const withOtherTimeouts = (schedule: Schedule): fc.Arbitrary<Schedule> =>
  timeouts
    .chain((drawn) =>
      objects(
        { ...schedule.options, timeouts: drawn },
        { sessionTimeoutsMs: sessionTimeouts(drawn), losesCloses: fc.constantFrom(true, true, true, false) },
      ),
    )
    .chain((options) =>
      lostContact(options, COMMANDS_PER_SCHEDULE).map((first) => ({
        options,
        commands: [
          ...first.filter(isAllowed(options.faults ?? faultNames)),
          ...schedule.commands.map((command) => stretch(worldTimingOf(options), command)),
        ],
      })),
    )
    .chain((uniform) => fc.oneof(fc.constant(uniform), withOwnTimeouts(uniform)))
