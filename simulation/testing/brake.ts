/**
 * Lets simulated time pass during a loop that retries a call which fails at once, such as one with an aborted signal.
 *
 * Such a loop never empties the promise queue, so the scheduler never gets its turn, and the test's process would hang.
 * The brake makes the loop's next promises wait for a timer.
 */
import { createHook } from 'node:async_hooks'
import { inspect } from 'node:util'
import type { Time } from '../host/system/time/time.js'
import { currentTime } from '../host/system/time/time.js'
import type { Scheduler } from './scheduler.js'

/** Each time that one turn has created this many promises, the brake looks for a rejection among the last of them. */
const PERIOD = 2000
const SAMPLE_SIZE = 50
/** A turn without rejections may be a long computation, so it gets this many promises before its first pause. */
const MAX_PROMISES = 100 * PERIOD
/**
 * Consecutive pauses grow by these factors, so a few take milliseconds. A loop reaches a run's default limit after about
 * 200,000 promises with rejections, or three million without, as when a call returns its failure.
 */
const GROWTH = { failing: 1.12, other: 1.005 }

/** Runs `work`, which must be on simulated time. Calls `onBrake` while a loop keeps running. */
export const braking = async <A>(
  time: Time,
  scheduler: Scheduler,
  work: () => Promise<A>,
  onBrake: () => void,
): Promise<A> => {
  /** The promises of one turn of the program. Once `gate` is set, the later ones wait for it. */
  let turn: { readonly number: number; count: number; sample: object[]; gate?: Promise<void> } | undefined
  let pause = { ms: 1, untilMs: -1 }
  const init = (_id: number, type: string, _trigger: number, promise: object): void => {
    if (type !== 'PROMISE' || currentTime() !== time) return
    if (turn?.number !== scheduler.turnCount) turn = { number: scheduler.turnCount, count: 0, sample: [] }
    if (turn.gate !== undefined) return hold(promise, turn.gate)
    const position = turn.count++ % PERIOD
    if (position >= PERIOD - SAMPLE_SIZE) turn.sample.push(promise)
    if (position !== PERIOD - 1) return
    const isFailing = turn.sample.splice(0).some(isRejected)
    const isConsecutive = time.nowMs() <= pause.untilMs
    if (!isFailing && !isConsecutive && turn.count < MAX_PROMISES) return
    const ms = isConsecutive ? pause.ms * (isFailing ? GROWTH.failing : GROWTH.other) : 1
    pause = { ms, untilMs: time.nowMs() + Math.ceil(ms) }
    // A single pause may follow a batch of cancelled requests, which is no loop.
    if (ms > 1) onBrake()
    turn.gate = new Promise((resolve) => scheduler.setTimer(ms, resolve))
  }
  const hook = createHook({ init }).enable()
  try {
    return await work()
  } finally {
    hook.disable()
  }
}

/** Only `inspect` shows the state of a promise at once, and without handling its rejection. */
const isRejected = (promise: object): boolean =>
  /^[^{]*\{\s+<rejected>/.test(inspect(promise, { depth: 0, customInspect: false, colors: false }))

/** Delays the promise's callbacks until the gate opens. `await` calls `then` unless `constructor` is `Promise`. */
const hold = (promise: object, gate: Promise<void>): void => {
  const chain = (source: unknown, ...callbacks: readonly unknown[]): unknown =>
    Reflect.apply(Reflect.get(Promise.prototype, 'then'), source, callbacks)
  const afterGate = (callback: unknown): unknown =>
    typeof callback === 'function' ? (result: unknown) => chain(gate, callback.bind(undefined, result)) : callback
  const then = (...callbacks: readonly unknown[]): unknown => chain(promise, ...callbacks.map(afterGate))
  Reflect.defineProperty(promise, 'constructor', { value: undefined })
  Reflect.defineProperty(promise, 'then', { value: then })
}
