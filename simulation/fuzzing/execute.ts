/** Runs one scenario against a fuzz target. */
import type { Rules } from '../../src/core/rules.js'
import type { Command } from '../world/command.js'
import type { Program } from '../world/machines/node.js'
import type { Checker, WorldOptions } from '../world/options.js'
import type { Run } from '../checks/schedule.js'
import { runSchedule } from '../checks/schedule.js'

/** The server implementation under test and its checkers. */
export interface FuzzTarget {
  /** Defaults to the real server. Pass a mutant to inject a bug. */
  readonly program?: Program
  readonly rules?: Rules
  /** See `WorldOptions`. */
  readonly hasBudgets?: boolean
  readonly checkers?: readonly Checker[]
  /** Follow the other checkers in every run. */
  readonly lastCheckers?: readonly Checker[]
}

/** Returns a function that runs a schedule against the target. `monitors` watch every run, after its checkers. */
export const makeExecutor =
  (target: FuzzTarget, monitors: readonly Checker[] = []) =>
  (options: WorldOptions, commands: readonly Command[]): Run => {
    const { program, rules, checkers, lastCheckers = [], hasBudgets } = target
    const targetOptions: WorldOptions = {
      ...options,
      ...(hasBudgets === undefined ? {} : { hasBudgets }),
      ...(rules === undefined ? {} : { rules }),
      checkers: [...(checkers ?? options.checkers ?? []), ...lastCheckers, ...monitors],
    }
    return runSchedule(targetOptions, commands, program)
  }
