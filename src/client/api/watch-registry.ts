/** Tracks a session's watchers, and removes server-side watches that have no watcher. Paths include the chroot. */
import { errorCode } from '../../service/error.js'
import { watcherType } from '../../service/watcher-type.js'
import type { ClientOperation } from '../protocol.js'
import type { WatchedEvent, Watcher, WatcherKind } from '../watches.js'
import { ALL, isEndedBy, watchSetBy, WatchTable } from '../watches.js'
import type { AbortListeners } from './abort-listeners.js'
import type { Completion } from './requests.js'
import type { Channel } from './transport.js'

/** One call's watcher. Calls may pass the same function with different signals, and each signal removes only its own. */
interface Registration {
  readonly watcher: Watcher
  readonly signal: AbortSignal | undefined
  readonly kind: WatcherKind
  /** Removes this registration. The signal calls it. */
  readonly remove: () => void
}

export class WatchRegistry {
  /** The watchers of `follow` loops. When such a watcher is removed, its loop wakes up and sets the watch again. */
  readonly followers = new WeakSet<Watcher>()
  private readonly watchers = new WatchTable<Registration>()
  /** The number of pending requests that may set a watch, by path. */
  private readonly pending = new Map<string, number>()
  /** Paths that the server may still watch, although the application no longer needs the watch. */
  private readonly orphans = new Set<string>()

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
      // A cancelled request may still have set a watch. That watch is an orphan, which `sweep` removes from the server.
      if (kind !== undefined && (isCancelled || signal?.aborted === true)) this.orphans.add(path)
      else if (kind !== undefined) this.add(kind, path, watcher, signal)
      this.sweep(path)
    }
  }

  /** Returns a callback that removes the watchers when the reply to `removeWatches` arrives. */
  unregister(kinds: readonly WatcherKind[], path: string): Completion {
    return (reply) => {
      if (reply?.error !== errorCode.OK && reply?.error !== errorCode.NOWATCHER) return
      for (const { watcher, signal, remove } of this.watchers.remove(kinds, path)) {
        this.abortListeners.remove(signal, remove)
        if (this.followers.has(watcher)) watcher({ type: 'NodeDataChanged', path })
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
    const notified = new Set<Watcher>()
    for (const { watcher, signal, kind, remove } of triggered) {
      if (isEndedBy(event, kind)) this.abortListeners.remove(signal, remove)
      // An earlier watcher of this event may have aborted the signal.
      if (signal?.aborted === true || notified.has(watcher)) continue
      notified.add(watcher)
      notify(watcher)
    }
  }

  paths(): readonly string[] {
    return this.watchers.paths()
  }

  /** Adds a watcher until its signal aborts. Repeating a call adds nothing, so that polling takes no memory. */
  private add(kind: WatcherKind, path: string, watcher: Watcher, signal: AbortSignal | undefined): void {
    if (this.watchers.at(kind, path).some((known) => known.watcher === watcher && known.signal === signal)) return
    const remove = (): void => {
      this.abortListeners.remove(signal, remove)
      this.watchers.remove([kind], path, registration)
      this.orphans.add(path)
      this.sweep(path)
    }
    const registration = { watcher, signal, kind, remove }
    this.watchers.add(kind, path, registration)
    this.abortListeners.add(signal, remove)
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
        deliver: ({ kind }) => {
          // Retry an unacknowledged removal, because the client restores the watch when it reconnects.
          if (kind === 'Unknown') this.orphans.add(path)
          this.sweep(path)
        },
      },
    )
  }
}
