/**
 * Connects a process's promise callbacks and listeners to its life. Without this, a promise or an abort signal of the test
 * would wake a crashed process, and no fault could fall between two awaits that take no simulated time.
 *
 * Like simulated time, the replacements act only in the asynchronous context of a process.
 */
import { replace } from '../host/system/time/replace.js'
import type { Process } from './process.js'
import { currentProcess, outsideProcesses } from './process.js'
import { replaceListenerMethods } from './process-listeners.js'

let userCount = 0
let restorers: readonly (() => void)[] = []

/** Installs the hooks, and returns a function that releases them. The last release restores the original functions. */
export const installProcessHooks = (): (() => void) => {
  userCount += 1
  if (userCount === 1) restorers = replaceAll()
  return () => {
    userCount -= 1
    if (userCount === 0) for (const restore of restorers) restore()
  }
}

const replaceAll = (): readonly (() => void)[] => [
  makeAwaitCallThen(),
  replace(Promise.prototype, 'then', continuing),
  replace(Promise, 'resolve', keepingPromises),
  ...replaceListenerMethods(),
  // Vitest forwards each output through promises, and waits for them all before it exits.
  ...Object.keys(console).map((name) => replace(console, name, leavingProcess)),
]

const leavingProcess: ProxyHandler<CallableFunction> = {
  apply: (original, self, args: readonly unknown[]): unknown =>
    outsideProcesses((): unknown => Reflect.apply(original, self, args)),
}

/**
 * `await` bypasses the method `then` only if the promise's `constructor` is `Promise` itself (ECMAScript, PromiseResolve).
 * So a process sees a stand-in, whose derived promises are ordinary ones. Returns a function that undoes this.
 */
const makeAwaitCallThen = (): (() => void) => {
  const { prototype } = Promise
  const original = { value: Promise, writable: true, configurable: true }
  const standIn = new Proxy(Promise, { get: (target, name): unknown => Reflect.get(target, name) })
  Reflect.defineProperty(prototype, 'constructor', {
    get: () => (currentProcess() === undefined ? original.value : standIn),
    // A subclass in the style of ES5 assigns the `constructor` of its own prototype.
    set(this: object, value: unknown) {
      Reflect.defineProperty(this, 'constructor', { ...original, value })
    },
  })
  return () => Reflect.defineProperty(prototype, 'constructor', original)
}

/** Because of the stand-in, `Promise.resolve` would wrap a promise, which would then lose a race against a later value. */
const keepingPromises: ProxyHandler<CallableFunction> = {
  apply: (resolve, self, [value]: readonly unknown[]): unknown =>
    self === Promise && value instanceof Promise && Object.getPrototypeOf(value) === Promise.prototype
      ? value
      : Reflect.apply(resolve, self, [value]),
}

const continuing: ProxyHandler<CallableFunction> = {
  apply: (then, promise, callbacks: readonly unknown[]): unknown => {
    const owner = currentProcess()
    return Reflect.apply(then, promise, owner === undefined ? callbacks : callbacks.map((each) => guard(owner, each)))
  },
}

const guard = (owner: Process, callback: unknown): unknown =>
  typeof callback === 'function'
    ? (result: unknown) => owner.continueWith(() => Reflect.apply(callback, undefined, [result]))
    : callback
