/**
 * Passes unhandled rejections and uncaught exceptions to the run whose code has caused them.
 *
 * A listener on `process` cannot do that: the test runner's listeners would receive the error too, and its mere presence
 * would keep other errors from ending the process. So this module wraps `process.emit`. The wrapper stays, because the
 * code of a failed run can go on. It passes on every event that no catcher takes.
 */
import { AsyncLocalStorage, AsyncResource, createHook } from 'node:async_hooks'
import { runInThisContext } from 'node:vm'

/** Receives an error that no code has handled. Returns false to leave it to Node and the test runner. */
export type Catcher = (error: unknown, isRejection: boolean) => boolean

/** Unlike `instanceof Object`, this also holds for values from outside Jest's sandbox. */
const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null

/** Jest gives each test file a copy of `process`, but Node reports errors only to the original. */
const original: unknown = runInThisContext('process')
const realProcess: object = isObject(original) ? original : process

interface Shared {
  readonly catchers: AsyncLocalStorage<Catcher>
  exceptionCount: number
}

/**
 * Names the state on `process`, and marks the wrapper. Jest loads this module once per test file. All copies share one
 * wrapper, because a chain of wrappers would keep every test file in memory.
 */
const SHARED = Symbol.for('zab/testing catchers')
const isShared = (value: unknown): value is Shared => isObject(value) && 'catchers' in value
const found: unknown = Reflect.get(realProcess, SHARED)
const shared: Shared = isShared(found) ? found : { catchers: new AsyncLocalStorage(), exceptionCount: 0 }
const { catchers } = shared

/** Returns the number of uncaught exceptions since the first run, in any code. */
export const exceptionCount = (): number => shared.exceptionCount

/** Calls `work`. The catcher receives the uncaught errors of all promises and callbacks that `work` starts. */
export const withCatcher = <A>(catcher: Catcher, work: () => A): A => {
  if (!(SHARED in realProcess)) {
    Reflect.defineProperty(realProcess, SHARED, { value: shared })
    createHook({ init: guardMicrotask }).enable()
  }
  // A package such as signal-exit may have put back the original method since the last run.
  const emit: unknown = Reflect.get(realProcess, 'emit')
  if (typeof emit === 'function' && !(SHARED in emit)) wrapEmit(emit)
  return catchers.run(catcher, work)
}

/** Binds a task to the caller's asynchronous context and catcher, for a queue that keeps neither. */
export const bindToCaller = (task: () => void): (() => void) => {
  const resource = new AsyncResource('SimulatedTimer')
  return bindToCatcher(() => resource.runInAsyncScope(task))
}

const bindToCatcher = (task: () => void): (() => void) => {
  const catcher = catchers.getStore()
  if (catcher === undefined) return task
  return () => {
    try {
      catchers.run(catcher, task)
    } catch (error) {
      if (!catcher(error, false)) throw error
    }
  }
}

/** Node emits these events in the asynchronous context of the code that has failed. */
const wrapEmit = (emit: CallableFunction): void => {
  const caught = new WeakSet<object>()
  const isTaken = (event: unknown, subject: unknown, promise: unknown): boolean => {
    if (event === 'uncaughtException') shared.exceptionCount += 1
    // Node would warn about a late handler, although it has not reported the rejection.
    if (event === 'rejectionHandled') return isObject(subject) && caught.has(subject)
    if (event !== 'unhandledRejection' && event !== 'uncaughtException') return false
    const isCaught = catchers.getStore()?.(subject, event === 'unhandledRejection') === true
    if (isCaught && isObject(promise)) caught.add(promise)
    return isCaught
  }
  function wrapper(this: unknown, ...args: readonly unknown[]): unknown {
    return isTaken(args[0], args[1], args[2]) || Reflect.apply(emit, this, args)
  }
  Reflect.set(realProcess, 'emit', Object.assign(wrapper, { [SHARED]: true }))
}

/** Node leaves the context of a `queueMicrotask` callback before it reports the callback's exception. */
const guardMicrotask = (_id: number, type: string, _trigger: number, resource: object): void => {
  if (type !== 'Microtask' || !(resource instanceof AsyncResource) || catchers.getStore() === undefined) return
  const enter = resource.runInAsyncScope.bind(resource)
  Object.assign(resource, { runInAsyncScope: (task: () => void) => enter(() => bindToCatcher(task)()) })
}
