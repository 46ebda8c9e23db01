/** Tracks a session's watchers, and removes server-side watches that have no watcher. Paths include the chroot. */
import { errorCode } from '../../service/error.js'
import { TextMap, TextSet } from '../../collections/text-map.js'
import { watcherType } from '../../service/watcher-type.js'
import type { ClientOperation } from '../protocol.js'
import { isInterrupted } from '../protocol.js'
import type { WatchedEvent, Watcher, WatcherKind } from '../watches.js'
import { ALL, watchSetBy, WatchTable } from '../watches.js'
import type { AbortListeners } from './abort-listeners.js'
import type { Completion } from './requests.js'
import type { Channel } from './transport.js'

/** A watcher and the signal that removes it. Calls may pass one function with different signals. */
interface Subscriber {
  readonly watcher: Watcher
  readonly signal: AbortSignal | undefined
  /** The paths that the pair watches. The signal has a listener only while there are any. */
  readonly paths: TextSet
  readonly onAbort: () => void
}

/** Stands for a missing signal in a WeakMap. */
const NO_SIGNAL = {}

export class WatchRegistry {
  /** The callbacks of recipes, by watcher. If `removeWatches` removes such a watcher, the recipe sets its watch again. */
  readonly removalListeners = new WeakMap<Watcher, () => void>()
  /** Called at each new watch on their path, which replaces a recursive one on servers before ZooKeeper 3.9. */
  readonly overlapListeners = new WatchTable<() => void>()
  private readonly watchers = new WatchTable<Subscriber>()
  /** One subscriber per signal and watcher, so that repeating a call, as polling does, takes no memory. */
  private readonly subscribers = new WeakMap<object, WeakMap<Watcher, Subscriber>>()
  /** The number of pending requests that may set a watch, by path. */
  private readonly pending = new TextMap<number>()
  /** Paths that the server may still watch, although the application no longer needs the watch. */
  private readonly orphans = new TextSet()

  constructor(
    private readonly channel: Channel,
    private readonly abortListeners: AbortListeners,
  ) {}

  /** Returns a callback that adds the watcher when the reply arrives, if the request has set a watch. */
  register(request: ClientOperation & { readonly path: string }, watcher: Watcher, signal?: AbortSignal): Completion {
    const { path } = request
    this.countPending(path, 1)
    return (reply, isCancelled) => {
      this.countPending(path, -1)
      const kind = reply && watchSetBy(request, reply)?.kind
      if (kind === 'data' || kind === 'exist' || kind === 'persistent')
        for (const listener of this.overlapListeners.at('recursive', path)) listener()
      // A cancelled request may still have set a watch. That watch is an orphan, which `sweep` removes from the server.
      if (kind !== undefined && (isCancelled || signal?.aborted === true)) this.orphans.add(path)
      else if (kind !== undefined) this.add(kind, path, this.subscriberOf(watcher, signal))
      this.sweep(path)
    }
  }

  /** Returns a callback that removes the watchers when the reply to `removeWatches` arrives. */
  unregister(kinds: readonly WatcherKind[], path: string): Completion {
    return (reply) => {
      if (reply?.error !== errorCode.OK && reply?.error !== errorCode.NOWATCHER) return
      for (const subscriber of this.watchers.remove(kinds, path)) {
        this.forget(subscriber, path)
        this.removalListeners.get(subscriber.watcher)?.()
      }
      this.sweep(path)
    }
  }

  /** True if the path has a watcher of one of these kinds, or if a pending request may add a watcher. */
  isWatched(kinds: readonly WatcherKind[], path: string): boolean {
    return this.pending.has(path) || this.watchers.has(kinds, path)
  }

  /** Passes each watcher that the event triggers to `notify`, once. Removes those that cannot fire again. */
  fire(event: WatchedEvent, notify: (watcher: Watcher) => void): void {
    const triggered = this.watchers.take(event)
    this.sweep(event.path)
    for (const subscriber of triggered) this.forget(subscriber, event.path)
    const notified = new Set<Watcher>()
    for (const { watcher, signal } of triggered) {
      // An earlier watcher of this event may have aborted the signal.
      if (signal?.aborted === true || notified.has(watcher)) continue
      notified.add(watcher)
      notify(watcher)
    }
  }

  paths(kinds: readonly WatcherKind[] = ALL): readonly string[] {
    return this.watchers.paths(kinds)
  }

  private subscriberOf(watcher: Watcher, signal: AbortSignal | undefined): Subscriber {
    const ofSignal = this.subscribers.getOrInsertComputed(signal ?? NO_SIGNAL, () => new WeakMap())
    const onAbort = (): void => this.removeAll(subscriber)
    const subscriber: Subscriber = ofSignal.getOrInsert(watcher, { watcher, signal, paths: new TextSet(), onAbort })
    return subscriber
  }

  private add(kind: WatcherKind, path: string, subscriber: Subscriber): void {
    this.watchers.add(kind, path, subscriber)
    subscriber.paths.add(path)
    this.abortListeners.add(subscriber.signal, subscriber.onAbort)
  }

  /** Removes the path from a subscriber that no longer has a watch on it. */
  private forget(subscriber: Subscriber, path: string): void {
    if (!this.watchers.has(ALL, path, subscriber)) subscriber.paths.delete(path)
    if (subscriber.paths.size === 0) this.abortListeners.remove(subscriber.signal, subscriber.onAbort)
  }

  private removeAll(subscriber: Subscriber): void {
    for (const path of subscriber.paths.keys()) {
      this.watchers.remove(ALL, path, subscriber)
      this.forget(subscriber, path)
      this.orphans.add(path)
      this.sweep(path)
    }
  }

  private countPending(path: string, change: number): void {
    const count = (this.pending.get(path) ?? 0) + change
    if (count === 0) this.pending.delete(path)
    else this.pending.set(path, count)
  }

  /**
   * Removes unused watches from the server once the path has no watchers left. Servers before ZooKeeper 3.9 cannot
   * remove each kind of watch separately.
   */
  private sweep(path: string): void {
    if (!this.orphans.has(path) || this.isWatched(ALL, path)) return
    this.orphans.delete(path)
    this.channel.submit(
      { op: 'removeWatches', path, watcherType: watcherType.any },
      {
        deliver: (outcome) => {
          // Retry an unacknowledged removal, because the client restores the watch when it reconnects.
          const isThrottled = outcome.kind === 'Answered' && outcome.reply.error === errorCode.THROTTLEDOP
          if (isInterrupted(outcome) || isThrottled) this.orphans.add(path)
          this.sweep(path)
        },
      },
    )
  }
}
