/**
 * The clock of `zab/client`. It ignores a test runner's fake timers, because a real server's time passes regardless.
 * Inside `ensemble.run` of `zab/testing`, it follows simulated time.
 */
import os from 'node:os'
import timers from 'node:timers'
import { limits } from '../../configuration/limits.js'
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

/** On some systems, `os.uptime` counts whole seconds. */
const UPTIME_STEP_MS = 1000

/** Returns the system's uptime minus the process's, which grows only during sleep. Undefined if a sandbox hides it. */
const readUptimeGapMs = (): number | undefined => {
  try {
    return 1000 * (os.uptime() - process.uptime())
  } catch {
    return undefined
  }
}

const watchSleep: NonNullable<Clock['watchSleep']> = (onWake) => {
  // Simulated time has no gaps.
  if (globals[SIMULATED]?.() !== undefined) return () => undefined
  let knownMs = readUptimeGapMs()
  const check = (): void => {
    timer.refresh()
    const gapMs = readUptimeGapMs()
    if (gapMs === undefined) return
    const missedMs = gapMs - (knownMs ??= gapMs)
    if (Math.abs(missedMs) <= UPTIME_STEP_MS) return
    knownMs = gapMs
    if (missedMs > 0) onWake(missedMs)
  }
  const timer = realTimers().setTimeout(check, limits.sleepCheckMs).unref()
  return () => void timer.close()
}

export const nodeClock: Clock = {
  // Fake timers replace every other clock, but only simulated time replaces this one.
  nowMs: () => 1000 * process.uptime(),
  setTimeout: (run, afterMs) => currentTimers().setTimeout(run, afterMs),
  clearTimeout: (timer) => timer?.close(),
  setImmediate: (run) => currentTimers().setImmediate(run),
  watchSleep,
}
