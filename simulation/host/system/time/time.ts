/** The time of a run, and the switch between it and Node's own functions. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Socket } from 'node:net'
import type { Random } from '../../../world/random.js'
import type { Handler } from './replace.js'

export interface Time {
  readonly nowMs: () => number
  /** Returns a function that cancels the task. A timeout takes at least 1 ms, which need not be a whole number. */
  readonly setTimer: (afterMs: number, task: () => void) => () => void
  /** Ties a task to the caller's asynchronous context. A timer calls this once, however often it is restarted. */
  readonly bind?: (task: () => void) => () => void
  readonly random: Random
  /** The delay of `setImmediate`. Defaults to 0. */
  readonly immediateMs?: number
  /** Replaces `socket.connect(...args)`, through which Node opens every connection. */
  readonly connect?: (socket: Socket, args: readonly unknown[]) => Socket
}

export const context = new AsyncLocalStorage<Time>()

/** Returns the time of the run to which the caller belongs, if any. */
export const currentTime = (): Time | undefined => context.getStore()

export type Arguments = readonly unknown[]

/**
 * Calls `simulated` inside a run, and Node's function outside. Node's function also gets each call that is not valid,
 * so that the error is Node's own.
 */
export const inRun = (
  simulated: (time: Time, args: Arguments, original: CallableFunction, self: unknown) => unknown,
  isValid?: (args: Arguments, self: unknown) => boolean,
): Handler => ({
  apply: (original, self, args: Arguments): unknown => {
    const time = context.getStore()
    return time === undefined || isValid?.(args, self) === false
      ? Reflect.apply(original, self, args)
      : simulated(time, args, original, self)
  },
})

/** Returns whether Node accepts the value as an object of options. */
export const isOptions = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
