/** Simulates `node:timers`, `node:timers/promises`, their globals and `AbortSignal.timeout`. */
import { addAbortListener, once } from 'node:events'
import timers from 'node:timers'
import promises from 'node:timers/promises'
import { findTimeout, Immediate, Timeout } from './handles.js'
import type { Handler, Restore } from './replace.js'
import { replace, replaceGlobal } from './replace.js'
import type { Arguments, Time } from './time.js'
import { currentTime, inRun, isOptions } from './time.js'

export const replaceTimers = (): readonly Restore[] => [
  ...Object.entries({
    setTimeout: settingTimeout,
    setInterval: settingInterval,
    setImmediate: settingImmediate,
    clearTimeout: clearingTimeout,
    clearInterval: clearingTimeout,
    clearImmediate: clearingImmediate,
  }).map(([name, handler]) => replaceGlobal(timers, name, handler)),
  replace(promises, 'setTimeout', sleeping),
  replace(promises, 'setInterval', ticking),
  replace(promises, 'setImmediate', pausing),
  replace(promises.scheduler, 'wait', waiting),
  replace(promises.scheduler, 'yield', yielding),
  replace(AbortSignal, 'timeout', timingOut),
]

// --- callbacks

const withCallback = (start: (time: Time, callback: CallableFunction, rest: Arguments) => object): Handler =>
  inRun((time, args, original, self): unknown =>
    typeof args[0] === 'function' ? start(time, args[0], args) : Reflect.apply(original, self, args),
  )

const settingTimeout = withCallback((time, callback, args) => new Timeout(time, callback, args[1], args.slice(2)))
const settingInterval = withCallback(
  (time, callback, args) => new Timeout(time, callback, args[1], args.slice(2), true),
)
const settingImmediate = withCallback((time, callback, args) => new Immediate(time, callback, args.slice(1)))

const clearingTimeout: Handler = {
  apply: (original, self, args: Arguments): unknown => {
    const [given] = args
    const time = typeof given === 'number' || typeof given === 'string' ? currentTime() : undefined
    const timeout = time === undefined ? given : findTimeout(time, String(given))
    return timeout instanceof Timeout ? void timeout.close() : Reflect.apply(original, self, args)
  },
}

const clearingImmediate: Handler = {
  apply: (original, self, args: Arguments): unknown =>
    args[0] instanceof Immediate ? args[0][Symbol.dispose]() : Reflect.apply(original, self, args),
}

// --- promises

const isSignal = (value: unknown): value is AbortSignal => isOptions(value) && 'aborted' in value

const signalIn = (options: unknown): AbortSignal | undefined =>
  isOptions(options) && isSignal(options['signal']) ? options['signal'] : undefined

/** Returns false if Node rejects at once, without a timer. */
const canWait = (delay: unknown = 1, options: unknown = {}): boolean => {
  if (typeof delay !== 'number' || !isOptions(options)) return false
  const { signal, ref = true } = options
  return typeof ref === 'boolean' && (signal === undefined || (isSignal(signal) && !signal.aborted))
}

/** Rejects with Node's own AbortError, whose class is not exported. The signal must have aborted. */
const rejectAsAborted = (signal: AbortSignal): Promise<unknown> => once(new EventTarget(), 'abort', { signal })

/** Resolves to `value` when the timer that `start` returns has fired. */
const whenFired = (start: (fire: () => void) => Disposable, value?: unknown, options?: unknown): Promise<unknown> =>
  new Promise((resolve) => {
    const signal = signalIn(options)
    const timer = start(() => {
      listener?.[Symbol.dispose]()
      resolve(value)
    })
    const listener =
      signal &&
      addAbortListener(signal, () => {
        timer[Symbol.dispose]()
        resolve(rejectAsAborted(signal))
      })
  })

/** Yields once per interval. A slow consumer later gets the rounds that it has missed. */
async function* ticksOf(time: Time, [delay, value, options]: Arguments): AsyncGenerator<unknown, unknown> {
  const signal = signalIn(options)
  let dueCount = 0
  let wake: (() => void) | undefined
  const tick = (): void => {
    dueCount += 1
    wake?.()
  }
  const interval = new Timeout(time, tick, delay, [], true)
  const listener =
    signal &&
    addAbortListener(signal, () => {
      interval.close()
      wake?.()
    })
  try {
    while (signal?.aborted !== true) {
      if (dueCount === 0) await new Promise<void>((resolve) => (wake = resolve))
      for (; dueCount > 0; dueCount -= 1) yield value
    }
    return await rejectAsAborted(signal)
  } finally {
    interval.close()
    listener?.[Symbol.dispose]()
  }
}

const sleeping = inRun(
  (time, [delay, value, options]) => whenFired((fire) => new Timeout(time, fire, delay), value, options),
  ([delay, , options]) => canWait(delay, options),
)

const ticking = inRun(ticksOf, ([delay, , options]) => canWait(delay, options))

const pausing = inRun(
  (time, [value, options]) => whenFired((fire) => new Immediate(time, fire), value, options),
  ([, options]) => canWait(0, options),
)

const waiting = inRun(
  (time, [delay, options]) => whenFired((fire) => new Timeout(time, fire, delay), undefined, options),
  ([delay, options], self) => self === promises.scheduler && canWait(delay, options),
)

const yielding = inRun(
  (time) => whenFired((fire) => new Immediate(time, fire)),
  (_args, self) => self === promises.scheduler,
)

const timingOut = inRun(
  (time, [delay]) => {
    const controller = new AbortController()
    const abort = (): void =>
      controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'))
    new Timeout(time, abort, delay)
    return controller.signal
  },
  ([delay]) => typeof delay === 'number' && delay === delay >>> 0,
)
