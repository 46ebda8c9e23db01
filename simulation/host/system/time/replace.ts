/** Wraps Node's functions in proxies, which keep their names, lengths and other properties. */

export type Handler = ProxyHandler<CallableFunction>

/** Undoes a replacement. */
export type Restore = () => void

type Place = readonly [owner: object, name: string]

/** Wraps the functions in these places. Places that have the same function get the same proxy. */
const replaceIn = (places: readonly Place[], handler: Handler): Restore => {
  const traps = { ...handler }
  const proxies = new Map<unknown, unknown>()
  const replaced = places.flatMap(([owner, name]) => {
    const original: unknown = Reflect.get(owner, name)
    if (typeof original !== 'function') return []
    const isInherited = !Object.hasOwn(owner, name)
    const proxy = proxies.getOrInsertComputed(original, () => new Proxy(original, traps))
    Reflect.set(owner, name, proxy)
    return { owner, name, original, proxy, isInherited }
  })
  return () => {
    // A library of fake timers has replaced a proxy, and will put it back. It then stays, and acts like the original.
    if (replaced.some(({ owner, name, proxy }) => Reflect.get(owner, name) !== proxy))
      for (const trap of Object.keys(traps)) Reflect.deleteProperty(traps, trap)
    else
      for (const { owner, name, original, isInherited } of replaced)
        if (isInherited) Reflect.deleteProperty(owner, name)
        else Reflect.set(owner, name, original)
  }
}

/** Wraps a method, if the owner has it. */
export const replace = (owner: object, name: string, handler: Handler): Restore => replaceIn([[owner, name]], handler)

/** Wraps a function that is both a global and an export of a module. */
export const replaceGlobal = (module: object, name: string, handler: Handler): Restore =>
  replaceIn(
    [globalThis, module].map((owner) => [owner, name]),
    handler,
  )

/** Wraps a global class. Its instances name the proxy too, because libraries test `value.constructor === Date`. */
export const replaceClass = (name: string, handler: Handler): Restore => {
  const original: unknown = Reflect.get(globalThis, name)
  const prototype: unknown = typeof original === 'function' && original.prototype
  const isNamed = typeof prototype === 'object' && prototype !== null && prototype.constructor === original
  return replaceIn([[globalThis, name], ...(isNamed ? [[prototype, 'constructor'] as const] : [])], handler)
}

/** Wraps a getter, if the prototype has it. */
export const replaceGetter = (prototype: object | null, name: string, handler: Handler): Restore => {
  const get = prototype && Reflect.getOwnPropertyDescriptor(prototype, name)?.get
  if (prototype === null || !get) return () => undefined
  Reflect.defineProperty(prototype, name, { get: new Proxy<typeof get>(get, handler) })
  return () => Reflect.defineProperty(prototype, name, { get })
}
