/** Runs one scenario against a fuzz target. */
import type { Rules } from '../../src/core/rules.js'
import * as server from '../../src/server/server.js'
import type { Transaction } from '../../src/service/transaction.js'
import type { Observe } from '../simulator/observer.js'
import type { Command } from '../simulator/command.js'
import type { Program } from '../simulator/machines/node.js'
import type { WorldOptions } from '../simulator/options.js'
import type { Run } from '../checks/schedule.js'
import { runSchedule } from '../checks/schedule.js'

/** The server implementation under test and its checkers. */
export interface FuzzTarget {
  /** Defaults to the real server. Pass a mutant to inject a bug. */
  readonly program?: Program
  readonly rules?: Rules
  /** See `WorldOptions`. */
  readonly hasBudgets?: boolean
  readonly observe?: Observe<Transaction>
  /** Replaces `observe` in simulations of service features, where the long log makes refinement too slow. */
  readonly observeWithProfile?: Observe<Transaction>
}

/** A callback that runs after each server step. */
export type StepListener = (...step: [...Parameters<Program['step']>, made: ReturnType<Program['step']>]) => void

/** Returns a function that runs a schedule against the target and calls `listener` after every server step. */
export const makeExecutor =
  ({ program = server, rules, observe, observeWithProfile, hasBudgets }: FuzzTarget, listener?: StepListener) =>
  (options: WorldOptions, commands: readonly Command[]): Run => {
    // A run with a service profile has a long log, so it needs the cheaper checker.
    const checker = options.profile === undefined ? observe : observeWithProfile
    const targetOptions: WorldOptions = {
      ...options,
      ...(hasBudgets === undefined ? {} : { hasBudgets }),
      ...(rules === undefined ? {} : { rules }),
      ...(checker === undefined ? {} : { observe: checker }),
    }
    const run = runSchedule(targetOptions, commands, listener === undefined ? program : withListener(listener, program))
    return { ...run, violation: run.world.violation() }
  }

const withListener = (listener: StepListener, program: Program): Program => ({
  initial: program.initial,
  step: (config, before, event, now) => {
    const result = program.step(config, before, event, now)
    listener(config, before, event, now, result)
    return result
  },
})
