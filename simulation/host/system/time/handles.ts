/** The objects that the simulated `setTimeout`, `setInterval` and `setImmediate` return. None keeps the process alive. */
import timers from 'node:timers'
import type { Arguments, Time } from './time.js'

/** The numbers of a run's timeouts lie above Node's, which count all asynchronous resources. */
const FIRST_NUMBER = 2 ** 30

/** The timeouts of one run that the program has converted to numbers. */
interface Numbered {
  count: number
  readonly pending: Map<string, Timeout>
}

const numbered = new WeakMap<Time, Numbered>()

/** Returns the pending timeout with this number. */
export const findTimeout = (time: Time, number: number | string): Timeout | undefined =>
  numbered.get(time)?.pending.get(`${number}`)

export class Timeout {
  /** Node's own `clearTimeout` resets this field, so it also works after the run, or as a copy from before it. */
  _onTimeout: CallableFunction | null | undefined
  /** Node does not document these two fields, but libraries read them. */
  readonly _idleTimeout: number
  _destroyed = false
  readonly #time: Time
  readonly #task: () => void
  #cancel: (() => void) | undefined
  #dueMs = 0
  #hasRef = true
  #number: number | undefined

  constructor(time: Time, callback: CallableFunction, delay: unknown, args: Arguments = [], isRepeated = false) {
    this._onTimeout = callback
    this._idleTimeout = millisecondsOf(delay)
    this.#time = time
    const task = (): void => this.#fire(args, isRepeated)
    this.#task = time.bind?.(task) ?? task
    this.refresh()
  }

  /** Restarts the timeout, even if it has fired, unless it is cleared. */
  refresh(): this {
    if (!this._onTimeout) return this
    this._destroyed = false
    this.#cancel?.()
    this.#dueMs = this.#time.nowMs() + Math.trunc(this._idleTimeout)
    this.#cancel = this.#time.setTimer(this._idleTimeout, this.#task)
    return this
  }

  close(): this {
    this._onTimeout = undefined
    this.#cancel?.()
    this.#end()
    return this
  }

  ref(): this {
    this.#hasRef = true
    return this
  }

  unref(): this {
    this.#hasRef = false
    return this
  }

  hasRef(): boolean {
    return this.#hasRef
  }

  [Symbol.dispose](): void {
    this.close()
  }

  [Symbol.toPrimitive](): number {
    const own = numbered.getOrInsertComputed(this.#time, () => ({ count: 0, pending: new Map() }))
    this.#number ??= FIRST_NUMBER + own.count++
    if (!this._destroyed) own.pending.set(`${this.#number}`, this)
    return this.#number
  }

  #fire(args: Arguments, isRepeated: boolean): void {
    // A paused process holds the task, and may restart or clear the timeout before it runs that task.
    if (this.#time.nowMs() < this.#dueMs) return
    this.#cancel = undefined
    try {
      if (this._onTimeout) Reflect.apply(this._onTimeout, this, args)
    } finally {
      if (isRepeated) this.refresh()
      this.#endUnlessRestarted()
    }
  }

  #endUnlessRestarted(): void {
    if (this.#cancel === undefined) this.#end()
  }

  /** Marks the timeout as over, so that `clearTimeout` no longer finds it by its number. */
  #end(): void {
    this._destroyed = true
    if (this.#number !== undefined) numbered.get(this.#time)?.pending.delete(`${this.#number}`)
  }
}

export class Immediate {
  _destroyed = false
  readonly #cancel: () => void
  #hasRef = true

  constructor(time: Time, callback: CallableFunction, args: Arguments = []) {
    const task = (): void => {
      if (this._destroyed) return
      this._destroyed = true
      Reflect.apply(callback, this, args)
    }
    this.#cancel = time.setTimer(time.immediateMs ?? 0, time.bind?.(task) ?? task)
  }

  ref(): this {
    this.#hasRef = true
    return this
  }

  unref(): this {
    this.#hasRef = false
    return this
  }

  hasRef(): boolean {
    return this.#hasRef && !this._destroyed
  }

  [Symbol.dispose](): void {
    this._destroyed = true
    this.#cancel()
  }
}

/** Makes the handles instances of Node's own class, which Node exports only through an instance. */
const inherit = <Handle extends object>(prototype: object, real: Handle, clear: (handle: Handle) => void): void => {
  clear(real)
  Reflect.setPrototypeOf(prototype, Reflect.getPrototypeOf(real))
  Reflect.deleteProperty(prototype, 'constructor')
}

const ignore = (): void => undefined
inherit(Timeout.prototype, timers.setTimeout(ignore), timers.clearTimeout)
inherit(Immediate.prototype, timers.setImmediate(ignore), timers.clearImmediate)

const MAX_DELAY_MS = 2 ** 31 - 1

/** Node gives these warnings once per process, unlike that of an overflow. */
const unusedWarnings = new Set(['TimeoutNegativeWarning', 'TimeoutNaNWarning'])

/** Converts a delay as Node does: a value outside its range becomes 1 ms. */
const millisecondsOf = (delay: unknown = 1): number => {
  // Unlike `Number`, this refuses a bigint.
  const ms = (delay as number) * 1
  if (ms >= 1 && ms <= MAX_DELAY_MS) return ms
  if (ms >= 0 && ms < 1) return 1
  const name = `Timeout${ms > 0 ? 'Overflow' : ms < 0 ? 'Negative' : 'NaN'}Warning`
  if (ms > 0 || unusedWarnings.delete(name))
    process.emitWarning(`The delay ${ms} is not between 0 and ${MAX_DELAY_MS}, so the timer takes 1 ms.`, name)
  return 1
}
