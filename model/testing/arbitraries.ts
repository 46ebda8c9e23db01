/**
 * The public fast-check arbitraries for faults, simulator commands and schedules. They come from model/schedules, as
 * those of `zab fuzz` do, and shrink toward fewer commands, shorter delays and lower ids.
 */
import * as FastCheck from 'fast-check'
import { checkArguments, flag, integer, optionsOf, text } from '../../src/client/validation.js'
import { between, objects, weighted } from '../schedules/combinators.js'
import type { FaultWeights } from '../schedules/commands.js'
import * as Commands from '../schedules/commands.js'
import { randomCommands } from '../schedules/episodes.js'
import type { Shape } from '../schedules/faults.js'
import { targetsOf } from '../schedules/faults.js'
import { Shrinkable } from '../schedules/shrink.js'
import { simplerSchedules } from '../schedules/simplify.js'
import type { ClientAction, Command } from '../simulator/command.js'
import type { WorldOptions } from '../simulator/options.js'
import type { Schedule } from '../simulator/schedule.js'
import type { CheckedWorld } from '../simulator/checked-world.js'
import type { WorldModel } from './commands.js'
import { worldCommand } from './commands.js'
import type { Fault } from './fault.js'
import { isMachineFault } from './fault.js'
import { fixedWorldRule, withoutUndefined, worldRules } from './validation.js'

export interface Arbitraries {
  /** Generates faults for `Ensemble.inject`. They never corrupt a disk or skew a clock. */
  readonly fault: (shape?: Partial<Shape>) => FastCheck.Arbitrary<Fault>
  readonly action: () => FastCheck.Arbitrary<ClientAction>
  /** Generates simulator commands: requests, delays and faults. */
  readonly command: (shape?: Partial<Shape>) => FastCheck.Arbitrary<Command>
  /** Generates world options. The seed does not shrink, because a different seed gives an unrelated run. */
  readonly worldOptions: (fixed?: Partial<WorldOptions>) => FastCheck.Arbitrary<WorldOptions>
  /** Generates schedules for `assertWorld`. */
  readonly schedule: (fixed?: Partial<WorldOptions>, maxLength?: number) => FastCheck.Arbitrary<Schedule>
  /**
   * Generates commands for `fc.modelRun` with `worldSetup`. The model tracks which servers are running. `constraints`
   * are passed to `fc.commands`, including `replayPath`. A number is short for `{ maxCommands }`.
   */
  readonly worldCommands: (
    shape?: Partial<Shape>,
    constraints?: number | FastCheck.CommandsContraints,
  ) => FastCheck.Arbitrary<Iterable<FastCheck.Command<WorldModel, CheckedWorld>>>
}

const MAX_LENGTH = 60

const shapeRule = optionsOf<Shape>({ servers: worldRules.voters, clients: worldRules.clients })
const constraintsRule = optionsOf<FastCheck.CommandsContraints>({
  maxCommands: integer(0),
  size: text,
  disableReplayLog: flag,
  replayPath: text,
})

/** The server faults that neither corrupt a disk nor skew a clock. */
const MILD_FAULTS: FaultWeights = [
  ['crash', 2],
  ['crashAtEffect', 2],
  ['pause', 1],
  ['isolation', 2],
  ['partition', 1],
  ['reset', 2],
  ['slowDisk', 1],
]

const shapeOf = (shape: Partial<Shape> = {}): Shape => {
  checkArguments('arbitraries', { shape: shapeRule }, [shape])
  return { servers: 3, clients: 2, ...withoutUndefined(shape) }
}

/** Generates a mild server fault, a restart, a heal, or a fault in a client's connection. */
const fault = (given?: Partial<Shape>): FastCheck.Arbitrary<Fault> => {
  const shape = shapeOf(given)
  const { server, client } = targetsOf(shape)
  return weighted<Fault>(
    [11, Commands.fault(shape, MILD_FAULTS).filter(isMachineFault)],
    [3, objects({ kind: 'restart' }, { server })],
    [3, FastCheck.constant({ kind: 'heal' })],
    [6, objects({}, { kind: FastCheck.constantFrom('cutClient', 'dropClient'), client })],
  )
}

const command = (shape?: Partial<Shape>): FastCheck.Arbitrary<Command> =>
  Commands.command(shapeOf(shape), { faults: [...MILD_FAULTS, ['move', 2]], faultPercent: 25, pace: 1 })

/** Generates the seed and size of a small simulated ensemble. The `fixed` options override the generated ones. */
const worldOptions = (fixed: Partial<WorldOptions> = {}): FastCheck.Arbitrary<WorldOptions> => {
  checkArguments('worldOptions', { fixed: fixedWorldRule }, [fixed])
  return FastCheck.record({
    seed: FastCheck.noShrink(FastCheck.nat()),
    voters: FastCheck.constantFrom(3, 1, 2, 5),
    observers: between(0, 1),
    clients: between(1, 3),
  }).map((drawn) => ({ ...drawn, ...withoutUndefined(fixed) }))
}

/** Generates world options with up to `maxLength` random commands. Shrinking preserves the `fixed` options. */
const schedule = (fixed: Partial<WorldOptions> = {}, maxLength = MAX_LENGTH): FastCheck.Arbitrary<Schedule> =>
  new Shrinkable(
    FastCheck.tuple(worldOptions(fixed), FastCheck.nat(maxLength)).chain(([options, length]) =>
      objects({ options }, { commands: randomCommands(options, length) }),
    ),
    simplerSchedules(withoutUndefined(fixed)),
  )

/** Returns the arbitraries. `fc` is the default export of the fast-check 4 that runs the test. */
export const arbitraries = (fc: typeof FastCheck.default): Arbitraries => ({
  fault,
  action: () => Commands.action,
  command,
  worldOptions,
  schedule,
  worldCommands: (shape, given = {}) => {
    const constraints = typeof given === 'number' ? { maxCommands: given } : given
    checkArguments('worldCommands', { shape: shapeRule, constraints: constraintsRule }, [shape, constraints])
    return fc.commands([command(shape).map(worldCommand)], {
      maxCommands: MAX_LENGTH,
      size: 'max',
      ...withoutUndefined(constraints),
    })
  },
})
