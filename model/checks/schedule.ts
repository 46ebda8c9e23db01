/** Runs a schedule: the options of a world and a list of commands. */
import { checkGuarantees } from '../consistency/check.js'
import { showCall } from '../consistency/history/history.js'
import type { Command } from '../simulator/command.js'
import { checkFailover } from './failover.js'
import type { Program } from '../simulator/machines/node.js'
import type { WorldOptions } from '../simulator/options.js'
import { checkMinorityFault, checkRepairs, settle } from './progress.js'
import type { Violation } from '../simulator/state.js'
import type { CheckedWorld } from './checked-world.js'
import { makeCheckedWorld } from './checked-world.js'

/** The inputs that determine a run. */
export interface Schedule {
  readonly options: WorldOptions
  readonly commands: readonly Command[]
}

export interface CheckedSchedule extends Schedule {
  readonly violation: Violation | undefined
}

export interface Run extends CheckedSchedule {
  readonly world: CheckedWorld
}

/** Runs the commands in a new world, followed by the final checks. Returns the run and its first violation, if any. */
export const runSchedule = (options: WorldOptions, commands: readonly Command[], program?: Program): Run => {
  const world = makeCheckedWorld(options, program)
  for (const command of commands) world.run(command)
  finish(world, options)
  return { options, commands, world, violation: world.violation() }
}

/** Runs the final checks on liveness, failover time, the client history and log replay, until one fails. */
export const finish = (world: CheckedWorld, options: WorldOptions): void => {
  if (world.violation() === undefined) checkMinorityFault(world, options)
  if (world.violation() === undefined) settle(world)
  if (world.violation() === undefined) checkRepairs(world, options)
  if (world.violation() === undefined) checkFailover(world, options)
  // A run with a service profile uses features that the sequential model lacks. It has its own per-step checks.
  if (world.violation() === undefined && options.profile === undefined) checkClients(world)
  if (world.violation() === undefined) world.checkReplay()
}

/** Checks the clients' history for consistency. An inconclusive check also fails the run. */
const checkClients = (world: CheckedWorld): void => {
  const verdict = checkGuarantees(world.history())
  if (verdict.kind === 'Violation')
    world.report(verdict.clause, [verdict.what, ...verdict.calls.map(showCall)].join('; '))
  if (verdict.kind === 'Inconclusive') world.report('UNKNOWN', verdict.why)
}
