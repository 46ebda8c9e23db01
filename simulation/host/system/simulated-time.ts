/**
 * Gives the program under test simulated timers, clocks, random numbers and connections through Node's usual functions.
 *
 * The replacements act only in the asynchronous context of a run. The test runner, and other runs in the same process,
 * keep their own time. Libraries of fake timers cannot do that, because they have one clock per process.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { Socket } from 'node:net'
import timers from 'node:timers'
import promises from 'node:timers/promises'
import { WALL_START_MS } from '../../world/options.js'
import type { Random } from '../../world/random.js'
import type { Redraw } from './seeded-crypto.js'
import { redrawBytes, redrawInteger, redrawUuid } from './seeded-crypto.js'

export interface Time {
  readonly nowMs: () => number
  readonly setTimer: (afterMs: number, task: () => void) => () => void
  readonly random: Random
  /** The delay of `setImmediate`. Defaults to 1 ms. */
  readonly immediateMs?: number
  /** Replaces `socket.connect(...args)`, through which Node opens every connection. */
  readonly connect?: (socket: Socket, args: readonly unknown[]) => Socket
}

const context = new AsyncLocalStorage<Time>()
let runCount = 0
let restorers: readonly (() => void)[] = []

/** Returns the time of the run to which the caller belongs, if any. */
export const currentTime = (): Time | undefined => context.getStore()

/** Runs `work`, and everything that it starts, on simulated time. The last run to end restores Node's functions. */
export const withSimulatedTime = async <A>(time: Time, work: () => Promise<A>): Promise<A> => {
  runCount += 1
  if (runCount === 1) restorers = replaceAll()
  syncBuiltinESMExports()
  try {
    return await context.run(time, work)
  } finally {
    runCount -= 1
    if (runCount === 0) for (const restore of restorers) restore()
    syncBuiltinESMExports()
  }
}

/** The handle of a simulated timer, with the methods of Node's `Timeout`. No simulated timer keeps the process alive. */
class Timer {
  private cancel = (): void => undefined
  readonly ref = (): this => this
  readonly unref = (): this => this
  /** After a run, Node's own `clearImmediate` may receive this handle. Without this field, it corrupts its queue. */
  readonly _destroyed = true
  readonly hasRef = (): boolean => true

  constructor(
    private readonly time: Time,
    private readonly delay: unknown,
    private readonly task: () => void,
    private readonly minimumMs = 1,
  ) {
    this.refresh()
  }

  /** Restarts the timer. It takes at least `minimumMs`, so time advances even in a loop of timers. */
  refresh(): this {
    this.cancel()
    this.cancel = this.time.setTimer(Math.max(this.minimumMs, Number(this.delay) || 0), this.task)
    return this
  }

  close(): this {
    this.cancel()
    return this
  }
}

/** A simulated version of a function. */
type Replacement = (time: Time, ...args: readonly unknown[]) => unknown

const call = (callback: unknown, args: readonly unknown[]): void => {
  if (typeof callback !== 'function') throw new TypeError('the callback of a timer must be a function')
  Reflect.apply(callback, undefined, args)
}

const setTimeout: Replacement = (time, callback, delay, ...args) => new Timer(time, delay, () => call(callback, args))

const setImmediate: Replacement = (time, callback, ...args) =>
  new Timer(time, 0, () => call(callback, args), time.immediateMs)

const setInterval: Replacement = (time, callback, delay, ...args) => {
  const timer: Timer = new Timer(time, delay, () => {
    // The callback may cancel the next round.
    timer.refresh()
    call(callback, args)
  })
  return timer
}

/** `setTimeout` of `node:timers/promises`. */
const sleep: Replacement = (time, delay, value, options) =>
  new Promise((resolve, reject) => {
    const signal = options instanceof Object && 'signal' in options ? options.signal : undefined
    if (!(signal instanceof AbortSignal)) {
      new Timer(time, delay, () => resolve(value))
      return
    }
    const timer = new Timer(time, delay, () => {
      signal.removeEventListener('abort', abort)
      resolve(value)
    })
    const abort = (): void => {
      timer.close()
      reject(Object.assign(new Error('The operation was aborted', { cause: signal.reason }), ABORT_ERROR))
    }
    if (signal.aborted) abort()
    else signal.addEventListener('abort', abort, { once: true })
  })

const ABORT_ERROR = { name: 'AbortError', code: 'ABORT_ERR' }

const timeoutSignal: Replacement = (time, delay) => {
  const controller = new AbortController()
  new Timer(time, delay, () => controller.abort(new DOMException('The operation timed out', 'TimeoutError')))
  return controller.signal
}

const wallMs = ({ nowMs }: Time): number => WALL_START_MS + Math.floor(nowMs())
const uptimeMs = ({ nowMs }: Time): number => nowMs()
const uptimeSeconds = ({ nowMs }: Time): number => nowMs() / 1000
const uptimeNs = ({ nowMs }: Time): bigint => BigInt(Math.round(nowMs() * 1e6))

/** `process.hrtime` returns seconds and nanoseconds, optionally since an earlier result. */
const hrtime: Replacement = (time, since) => {
  const ns = Number(uptimeNs(time)) - (Array.isArray(since) ? Number(since[0]) * 1e9 + Number(since[1]) : 0)
  const seconds = Math.floor(ns / 1e9)
  return [seconds, ns - seconds * 1e9]
}

/** Replaces Node's functions, and returns the functions that undo that. */
const replaceAll = (): readonly (() => void)[] => [
  ...[globalThis, timers].flatMap((owner) => [
    replace(owner, 'setTimeout', inRun(setTimeout)),
    replace(owner, 'setInterval', inRun(setInterval)),
    replace(owner, 'setImmediate', inRun(setImmediate)),
    ...['clearTimeout', 'clearInterval', 'clearImmediate'].map((name) => replace(owner, name, clearing)),
  ]),
  replace(promises, 'setTimeout', inRun(sleep)),
  replace(
    promises,
    'setImmediate',
    inRun((time, ...args) => sleep(time, 0, ...args)),
  ),
  replace(AbortSignal, 'timeout', inRun(timeoutSignal)),
  replace(performance, 'now', inRun(uptimeMs)),
  replace(process, 'uptime', inRun(uptimeSeconds)),
  replace(process.hrtime, 'bigint', inRun(uptimeNs)),
  replace(process, 'hrtime', inRun(hrtime)),
  replace(crypto, 'randomBytes', seeding(redrawBytes)),
  replace(crypto, 'randomFill', seeding(redrawBytes, crypto.randomFillSync)),
  replace(crypto, 'randomFillSync', seeding(redrawBytes)),
  replace(crypto, 'randomInt', seeding(redrawInteger)),
  replace(crypto, 'randomUUID', seeding(redrawUuid)),
  // This object is the global `crypto`. The `getRandomValues` of `node:crypto` calls it too.
  replace(crypto.webcrypto, 'getRandomValues', seeding(redrawBytes)),
  replace(crypto.webcrypto, 'randomUUID', seeding(redrawUuid)),
  replace(
    Math,
    'random',
    inRun(({ random }) => random.below(2 ** 32) / 2 ** 32),
  ),
  replace(Date, 'now', inRun(wallMs)),
  replace(globalThis, 'Date', constructingDates),
  replace(Socket.prototype, 'connect', connecting),
  offerTimers(),
]

/** `zab/client` avoids Node's replaceable timers, and asks this global instead. See src/client/node/node-clock.ts. */
const CLIENT_TIMERS = Symbol.for('zab/testing timers')

/** Gives `zab/client` the timers of its caller's run. Returns a function that undoes that. */
const offerTimers = (): (() => void) => {
  Reflect.set(globalThis, CLIENT_TIMERS, () => {
    const time = context.getStore()
    return time && { setTimeout: setTimeout.bind(undefined, time), setImmediate: setImmediate.bind(undefined, time) }
  })
  return () => Reflect.deleteProperty(globalThis, CLIENT_TIMERS)
}

type Handler = ProxyHandler<CallableFunction>

const inRun = (replacement: Replacement): Handler => ({
  apply: (original, self, args: readonly unknown[]): unknown => {
    const time = context.getStore()
    return time === undefined ? Reflect.apply(original, self, args) : replacement(time, ...args)
  },
})

/** Seeds a function of `node:crypto`. A callback gets the result of the synchronous form, on simulated time. */
const seeding = (redraw: Redraw, synchronous?: CallableFunction): Handler => ({
  apply: (original, self, args: readonly unknown[]): unknown => {
    const time = context.getStore()
    if (time === undefined) return Reflect.apply(original, self, args)
    const callback = args.at(-1)
    const values = typeof callback === 'function' ? args.slice(0, -1) : args
    const result = redraw(time.random, Reflect.apply(synchronous ?? original, self, values), values)
    return typeof callback === 'function' ? void setTimeout(time, callback, 0, null, result) : result
  },
})

const connecting: Handler = {
  apply: (original, socket: Socket, args: readonly unknown[]): unknown =>
    context.getStore()?.connect?.(socket, args) ?? Reflect.apply(original, socket, args),
}

const clearing: Handler = {
  apply: (original, self, [timer]: readonly unknown[]): unknown =>
    timer instanceof Timer ? void timer.close() : Reflect.apply(original, self, [timer]),
}

const constructingDates: Handler = {
  ...inRun((time) => new Date(wallMs(time)).toString()),
  construct: (original, args: readonly unknown[], target): object => {
    const time = args.length === 0 ? context.getStore() : undefined
    const date: unknown = Reflect.construct(original, time === undefined ? args : [wallMs(time)], target)
    return date instanceof Object ? date : {}
  },
}

/** Wraps a method in a proxy, which keeps its other properties. Returns a function that restores the method. */
export const replace = (owner: object, name: string, handler: Handler): (() => void) => {
  const original: unknown = Reflect.get(owner, name)
  const traps = { ...handler }
  const proxy = typeof original === 'function' ? new Proxy(original, traps) : original
  Reflect.set(owner, name, proxy)
  return () => {
    if (Reflect.get(owner, name) === proxy) Reflect.set(owner, name, original)
    // A library of fake timers has replaced the proxy, and will put it back. It must then act like the original.
    else for (const trap of Object.keys(traps)) Reflect.deleteProperty(traps, trap)
  }
}
