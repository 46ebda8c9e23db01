/** Finds what a client keeps although its application has stopped using it. */
import type { Client } from '../../../../src/client/api/index.js'
import * as SortedMaps from '../../../../src/collections/sorted-map.js'
import { usageOf } from '../../../../src/service/watch.js'
import type { Server } from '../../ensemble/server.js'

/** Creates the signals of one application, and counts their listeners. */
export class Signals {
  private readonly listeners = new Map<AbortSignal, Set<unknown>>()

  /** The number of listeners that wait for an abort. */
  get listenerCount(): number {
    return [...this.listeners].reduce((sum, [signal, each]) => sum + (signal.aborted ? 0 : each.size), 0)
  }

  create(): AbortController {
    const controller = new AbortController()
    const { signal } = controller
    const listeners = new Set<unknown>()
    const [add, remove] = [signal.addEventListener.bind(signal), signal.removeEventListener.bind(signal)]
    signal.addEventListener = (...values: Parameters<typeof add>) => {
      listeners.add(values[1])
      add(...values)
    }
    signal.removeEventListener = (...values: Parameters<typeof remove>) => {
      listeners.delete(values[1])
      remove(...values)
    }
    this.listeners.set(signal, listeners)
    return controller
  }
}

/** These fields of a client lead to its socket, and from there to the whole simulation. */
const EXITS = ['transport', 'channel']

/** Returns the number of entries in all maps, sets and arrays that the fields of a client lead to. */
export const countEntries = (client: Client): number => {
  const reached = new Set<object>([client])
  let count = 0
  // The loop also visits the objects that it adds.
  for (const each of reached)
    if (each instanceof Map || each instanceof Set) count += each.size
    else if (Array.isArray(each)) count += each.length
    else
      for (const [name, value] of Object.entries<unknown>({ ...each }))
        if (typeof value === 'object' && value !== null && !EXITS.includes(name)) reached.add(value)
  return count
}

/** Returns the number of watches that the servers keep for a client. */
export const countWatches = (servers: readonly Server[], { sessionId }: Client): number =>
  servers
    .flatMap(({ state }) => state ?? [])
    .flatMap(({ connections, watches }) =>
      [...SortedMaps.entries(connections)].map(([id, each]) =>
        each.sessionId === sessionId ? usageOf(watches, id).size : 0,
      ),
    )
    .reduce((sum, count) => sum + count, 0)
