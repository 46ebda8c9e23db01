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

const findTimers = (): Timers => ({
  setTimeout: originalOf('setTimeout', timers.setTimeout),
  setImmediate: originalOf('setImmediate', timers.setImmediate),
})

/** The mocks of node:test are bound private methods, and offer no way to the originals. */
const areMocked = (found: Timers): boolean => Object.values(found).some(({ name }) => name.startsWith('bound #'))

/** Copied at load time, because fake timers also replace the functions of `node:timers`. */
const loaded = findTimers()
let real = areMocked(loaded) ? undefined : loaded

/** Returns Node's own timers. Throws if node:test has mocked them ever since this module was loaded. */
const realTimers = (): Timers => {
  if (real !== undefined) return real
  const found = findTimers()
  if (areMocked(found)) throw new Error('zab/client needs real timers. Import it before you call mock.timers.enable().')
  real = found
  return found
}

/** simulation/host/system/simulated-time.ts sets this global. An import would miss it after a test has reset its modules. */
const SIMULATED = Symbol.for('zab/testing timers')
const globals: typeof globalThis & { readonly [SIMULATED]?: () => Timers | undefined } = globalThis

const currentTimers = (): Timers => globals[SIMULATED]?.() ?? realTimers()

export const nodeClock: Clock = {
  // Fake timers replace every other clock, but only simulated time replaces this one.
  nowMs: () => 1000 * process.uptime(),
  setTimeout: (run, afterMs) => currentTimers().setTimeout(run, afterMs),
  clearTimeout: (timer) => timer?.close(),
  setImmediate: (run) => currentTimers().setImmediate(run),
}
