/** Runs one scenario against a fuzz target. */
import type { Rules } from '../../src/core/rules.js'
import type { Command } from '../world/command.js'
import type { Program } from '../world/machines/node.js'
import type { Checker, CheckSelection, WorldOptions } from '../world/options.js'
import type { Run } from '../checks/schedule.js'
import { runSchedule } from '../checks/schedule.js'

/** The server implementation under test and its checks. */
export interface FuzzTarget {
  /** Defaults to the real server. Pass a mutant to inject a bug. */
  readonly program?: Program
  readonly rules?: Rules
  /** Take precedence over the checks that the options of a run select. */
  readonly checks?: CheckSelection
}

/** Returns a function that runs a schedule against the target. `monitors` replace those in the schedule's options. */
export const makeExecutor =
  ({ program, rules, checks }: FuzzTarget, monitors: readonly Checker[] = []) =>
  (options: WorldOptions, commands: readonly Command[]): Run =>
    runSchedule(
      { ...options, ...(rules && { rules }), checks: { ...options.checks, ...checks }, monitors },
      commands,
      program,
    )
