/** Tracks which threads may have become runnable, so that the search does not scan all threads after each move. */
import { TextMap } from '../../../src/collections/text-map.js'
import { makeMinimum } from './minimum.js'

/** The event that wakes a sleeping thread. `wakeThread` wakes it in any case. */
export type Wait =
  /** A change of the state under one of the keys. A key names a piece of state, such as a path. */
  | { readonly kind: 'change'; readonly keys: readonly string[] }
  | { readonly kind: 'time'; readonly time: number }
  | { readonly kind: 'unblock' }
  | { readonly kind: 'nothing' }

export interface WaitSet {
  /** The threads that are awake, in the order in which they woke. */
  readonly awake: ReadonlySet<number>
  readonly sleep: (thread: number, wait: Wait) => void
  readonly wakeThread: (thread: number) => void
  /** Wakes the threads that wait for a change under any of these keys. */
  readonly wakeOnChange: (keys: readonly string[]) => void
  /** Wakes the threads that wait for this time or an earlier one. */
  readonly wakeAt: (time: number) => void
  /** Wakes the threads that wait for `unblock`. */
  readonly wakeBlocked: () => void
}

/** Creates a wait set for `count` threads, which all sleep. */
export const makeWaitSet = (count: number): WaitSet => {
  const awake = new Set<number>()
  const waits = new Map<number, Wait>()
  // Three indexes of `waits`.
  const byKey = new TextMap<Set<number>>()
  const times = makeMinimum(Array.from({ length: count }, () => Infinity))
  const blocked = new Set<number>()

  const wakeThread = (thread: number): void => {
    const wait = waits.get(thread)
    waits.delete(thread)
    awake.add(thread)
    if (wait?.kind === 'change') for (const key of wait.keys) byKey.get(key)?.delete(thread)
    if (wait?.kind === 'time') times.set(thread, Infinity)
    if (wait?.kind === 'unblock') blocked.delete(thread)
  }
  return {
    awake,
    sleep: (thread, wait) => {
      awake.delete(thread)
      waits.set(thread, wait)
      if (wait.kind === 'change') for (const key of wait.keys) byKey.set(key, (byKey.get(key) ?? new Set()).add(thread))
      if (wait.kind === 'time') times.set(thread, wait.time)
      if (wait.kind === 'unblock') blocked.add(thread)
    },
    wakeThread,
    wakeOnChange: (keys) => {
      for (const key of keys) byKey.get(key)?.forEach(wakeThread)
    },
    wakeAt: (time) => times.upTo(time).forEach(wakeThread),
    wakeBlocked: () => blocked.forEach(wakeThread),
  }
}
