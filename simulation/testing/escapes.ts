/**
 * Observes the real timers and I/O that a program starts inside a run. Simulated time does not wait for them, so a
 * correct program can appear to hang.
 */
import { createHook } from 'node:async_hooks'
import { Overdue } from './scheduler.js'
import type { Time } from '../host/system/time/time.js'
import { currentTime } from '../host/system/time/time.js'

/** Node's types of asynchronous resources for files, DNS, child processes and threads. */
export const IO = /^(?:FSREQ|GETADDRINFO|GETNAMEINFO|QUERYWRAP|PROCESSWRAP|WORKER)/
/** Test runners use real timers on purpose, for example to forward `console.log`. */
const TEST_RUNNER = /node_modules[/\\]@?(?:vitest|jest)/

const REAL_TIMER =
  'Its function was copied before the run, or imported from node:timers under Jest. Call the global function instead.'
const REAL_IO = 'Do that outside ensemble.run, or use ensemble.listen.'
const FAKE_TIMERS =
  'the program may wait for a fake timer, which simulated time never fires. Turn the fake timers off in this test.'

/**
 * Runs `work`, which must be on simulated time. If it fails after an escape, `explain` receives the place and the remedy.
 * The error stays as it is, because the escape may be harmless.
 */
export const explainingEscapes = async <A>(
  time: Time,
  work: () => Promise<A>,
  explain: (text: string) => void,
): Promise<A> => {
  const escapes = new Map<string, object>()
  const init = (_id: number, type: string, _trigger: number, resource: object): void => {
    const isTimer = type === 'Timeout' || type === 'Immediate'
    if (!(isTimer || IO.test(type)) || currentTime() !== time) return
    const { place, isPromiseTimer } = callerOf(init)
    if (isTimer && isPromiseTimer && adopt(time, resource)) return
    if (place === undefined || TEST_RUNNER.test(place)) return
    const what = isTimer ? 'a real timer' : 'real I/O'
    escapes.set(`${what} escaped simulated time ${place}. ${isTimer ? REAL_TIMER : REAL_IO}`, resource)
  }
  const simulated = setTimeout
  const hook = createHook({ init }).enable()
  try {
    return await work()
  } catch (error) {
    const [real] = [...escapes].find(([, resource]) => !isClearedTimeout(resource)) ?? []
    // The fake timers of Vitest, Jest and Sinon have a `clock`.
    const hasFakes = setTimeout !== simulated || 'clock' in setTimeout
    const explanation = real ?? (hasFakes && error instanceof Overdue ? FAKE_TIMERS : undefined)
    if (explanation !== undefined) explain(explanation)
    throw error
  } finally {
    hook.disable()
  }
}

/**
 * Clearing a timeout or an interval replaces its callback with a value that is not a function. An immediate also
 * loses its callback when it runs, so the same test would be wrong for it.
 */
const isClearedTimeout = (resource: object): boolean =>
  '_onTimeout' in resource && typeof resource._onTimeout !== 'function'

/** Enough frames to get past Node's own. */
const STACK_FRAMES = 30

/** Returns the innermost stack frame outside Node, after `skipped` others, and whether `node:timers/promises` runs. */
export const callerOf = (
  callee: CallableFunction,
  skipped = 0,
): { place: string | undefined; isPromiseTimer: boolean } => {
  const { stackTraceLimit } = Error
  const trace = { stack: '' }
  Error.stackTraceLimit = STACK_FRAMES
  Error.captureStackTrace(trace, callee)
  Error.stackTraceLimit = stackTraceLimit
  const place = trace.stack.split('\n').filter((frame) => /:\d/.test(frame) && !/[ (]node:/.test(frame))[skipped]
  return { place: place?.trim(), isPromiseTimer: trace.stack.includes('node:timers/promises') }
}

/**
 * Moves a new timer of `node:timers/promises` to simulated time, if the program has copied its function before the run.
 * CommonJS modules usually do, and so does Jest for ES modules. No replacement reaches a copy, and Node has no public way
 * to hold a timer. Returns false if Node's timer lacks the expected private fields.
 */
const adopt = (time: Time, timer: object): boolean => {
  const field = (name: string): unknown => Reflect.get(timer, name)
  const [taskName, argsName] = '_onTimeout' in timer ? ['_onTimeout', '_timerArgs'] : ['_onImmediate', '_argv']
  const [task, args, repeat, unref] = [taskName, argsName, '_repeat', 'unref'].map(field)
  if (typeof task !== 'function' || typeof unref !== 'function') return false
  const afterMs = Number(field('_idleTimeout') ?? 0)
  const run = (): void => {
    // An aborted immediate may fire, because its promise is already rejected.
    if (isClearedTimeout(timer)) return
    if (typeof repeat === 'number') time.setTimer(afterMs, fire)
    Reflect.apply(task, timer, [args].flat())
  }
  const fire = time.bind?.(run) ?? run
  time.setTimer(afterMs, fire)
  // The real timer now does nothing, once, and does not keep the process alive.
  unref.call(Object.assign(timer, { [taskName]: () => undefined, _repeat: null }))
  return true
}
