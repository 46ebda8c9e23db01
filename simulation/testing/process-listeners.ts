/**
 * Makes a listener belong to the process that has added it, even if the test or another process emits the event.
 * Otherwise no pause would hold the listener, and no crash would stop the work that it starts.
 */
import { EventEmitter, getEventListeners } from 'node:events'
import { replace } from '../host/system/time/replace.js'
import type { Process } from './process.js'
import { currentProcess } from './process.js'

/** The arguments of a method that adds or removes a listener. */
type Arguments = readonly [type?: string, listener?: unknown, ...options: readonly unknown[]]
type Target = EventEmitter | EventTarget

interface Wrapped {
  readonly owner: Process
  readonly listener: unknown
  readonly remove: () => void
}

/** The listener behind each wrapper. */
const wrappers = new WeakMap<object, Wrapped>()

/** Replaces the methods for listeners, and returns the functions that undo that. */
export const replaceListenerMethods = (): readonly (() => void)[] => [
  replace(EventTarget.prototype, 'addEventListener', adding('removeEventListener')),
  replace(EventTarget.prototype, 'removeEventListener', removing),
  // `once` and `prependOnceListener` call these methods.
  ...['on', 'addListener', 'prependListener'].map((name) =>
    replace(EventEmitter.prototype, name, adding('removeListener')),
  ),
  ...['off', 'removeListener'].map((name) => replace(EventEmitter.prototype, name, removing)),
]

const adding = (remover: string): ProxyHandler<CallableFunction> => ({
  apply: (add, target: Target, args: Arguments): unknown => {
    const [type, listener, ...options] = args
    const owner = currentProcess()
    const wrapper = owner && wrap(owner, listener)
    if (owner === undefined || wrapper === undefined) return Reflect.apply(add, target, args)
    // An EventTarget ignores a listener that it already has.
    const own = (target instanceof EventTarget && wrapperIn(target, args)) || wrapper
    const ownArgs = [type, own, ...options]
    const method: unknown = Reflect.get(target, remover)
    const remove = (): unknown => typeof method === 'function' && Reflect.apply(method, target, ownArgs)
    wrappers.set(own, { owner, listener, remove })
    owner.cleanups.add(removerOf(new WeakRef(own)))
    return Reflect.apply(add, target, ownArgs)
  },
})

/** The reference is weak, so that a long-lived process does not keep every listener and target that it has had. */
const removerOf = (reference: WeakRef<object>) => (): void => {
  const wrapper = reference.deref()
  if (wrapper !== undefined) wrappers.get(wrapper)?.remove()
}

const removing: ProxyHandler<CallableFunction> = {
  apply: (remove, target: Target, args: Arguments): unknown => {
    const wrapper = wrapperIn(target, args)
    return Reflect.apply(remove, target, wrapper === undefined ? args : args.with(1, wrapper))
  },
}

/** Returns the target's latest wrapper of the listener. A process finds only its own. */
const wrapperIn = (target: Target, [type = '', listener]: Arguments): object | undefined => {
  const all: readonly object[] = 'rawListeners' in target ? target.rawListeners(type) : getEventListeners(target, type)
  return all.findLast((each) => {
    const wrapped = wrappers.get(each)
    return (
      wrapped !== undefined && wrapped.listener === listener && wrapped.owner === (currentProcess() ?? wrapped.owner)
    )
  })
}

/** Returns a function that calls the listener as a step of `owner`, or undefined if the listener is not valid. */
const wrap = (owner: Process, listener: unknown): object | undefined => {
  const field = (name: string): unknown => Reflect.get(Object(listener), name)
  const handle = typeof listener === 'function' ? listener : field('handleEvent')
  if (typeof handle !== 'function') return undefined
  const call = (self: unknown, args: readonly unknown[]): unknown =>
    Reflect.apply(handle, handle === listener ? self : listener, args)
  function wrapper(this: unknown, ...args: readonly unknown[]): unknown {
    if (currentProcess() === owner) return call(this, args)
    owner.step(() => call(this, args))
    return undefined
  }
  // An emitter lists and removes a wrapper by this field, as it does for `once`.
  return Object.assign(wrapper, { listener: field('listener') ?? listener })
}
