/**
 * The clock of `zab/client`. It ignores a test runner's fake timers, because a real server's time passes regardless.
 * Inside `ensemble.run` of `zab/testing`, it follows simulated time.
 */
import timers from 'node:timers'
import type { Clock } from '../../host/runtime/clock.js'

type Timers = Pick<Clock, 'setTimeout' | 'setImmediate'>

/** Vitest, Jest and Sinon share one library, whose fake functions keep the originals in their `clock`. */
type MaybeFake<Name extends keyof Timers> = Timers[Name] & {
  readonly clock?: Readonly<Record<`_${Name}`, Timers[Name]>>
}

const originalOf = <Name extends keyof Timers>(name: Name, found: MaybeFake<Name>): Timers[Name] =>
  found.clock?.[`_${name}`] ?? found

/** Copied at load time, because fake timers also replace the functions of `node:timers`. */
const real: Timers = {
  setTimeout: originalOf('setTimeout', timers.setTimeout),
  setImmediate: originalOf('setImmediate', timers.setImmediate),
}

/** simulation/host/simulated-time.ts sets this global. An import would miss it after a test has reset its modules. */
const SIMULATED = Symbol.for('zab/testing timers')
const globals: typeof globalThis & { readonly [SIMULATED]?: () => Timers | undefined } = globalThis

const currentTimers = (): Timers => globals[SIMULATED]?.() ?? real

export const nodeClock: Clock = {
  // Fake timers replace every other clock, but only simulated time replaces this one.
  nowMs: () => 1000 * process.uptime(),
  setTimeout: (run, afterMs) => currentTimers().setTimeout(run, afterMs),
  clearTimeout: (timer) => timer?.close(),
  setImmediate: (run) => currentTimers().setImmediate(run),
}
