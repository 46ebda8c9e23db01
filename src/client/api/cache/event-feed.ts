/**
 * `Cache.events`: the differences between the view and what one consumer has received. It stores no events, only the
 * consumer's last node per changed path, so a slow consumer costs at most one old copy of the view.
 */
import { TextMap } from '../../../collections/text-map.js'
import { ZooKeeperError } from '../../error.js'
import type { ApplicationSession } from '../application-session.js'
import type { CachedNode, CacheEvent } from '../client.js'
import type { Replica } from './replica.js'
import type { ViewListener } from './view.js'

export class EventFeed {
  /** The paths at which the view differs from the consumer's copy, with the node in that copy. */
  private readonly pending = new TextMap<CachedNode | undefined>()
  private isStopped = false
  private wake: (() => void) | undefined

  constructor(
    private readonly replica: Replica,
    private readonly session: ApplicationSession,
    private readonly signal: AbortSignal | undefined,
  ) {}

  /** Yields events until the feed or the replica stops. Throws if the signal aborts or the replica fails. */
  async *run(): AsyncGenerator<CacheEvent, void> {
    const { replica, pending, signal } = this
    for (const path of replica.view.paths()) pending.set(path, undefined)
    replica.view.listeners.add(this.onChange)
    replica.stateListeners.add(this.onState)
    this.session.abortListeners.add(signal, this.stop)
    try {
      let reported: 'stale' | 'current' | undefined
      while (this.isActive()) {
        const { state } = replica
        if (state === 'stale' && reported !== state) yield { type: (reported = state) }
        for (const path of pending.keys()) if (this.isActive() && pending.has(path)) yield this.take(path)
        if (!this.isActive()) break
        // The view was complete when the keys were copied, so the consumer's copy is complete now.
        if (state === 'current' && replica.state === state && reported !== state) yield { type: (reported = state) }
        else if (pending.size === 0 && replica.state === reported)
          await new Promise<void>((resolve) => (this.wake = resolve))
      }
      if (signal?.aborted === true)
        throw new ZooKeeperError('ABORTED', 'unsent', { path: replica.view.root, cause: signal.reason })
      if (replica.hasFailed) throw replica.signal.reason
    } finally {
      this.stop()
    }
  }

  /** Releases everything, even if the consumer never resumes the generator. Idempotent. */
  readonly stop = (): void => {
    this.isStopped = true
    this.pending.clear()
    this.replica.view.listeners.delete(this.onChange)
    this.replica.stateListeners.delete(this.onState)
    this.session.abortListeners.remove(this.signal, this.stop)
    this.wake?.()
  }

  private isActive(): boolean {
    return !this.isStopped && this.signal?.aborted !== true && this.replica.state !== 'closed'
  }

  private take(path: string): CacheEvent {
    const [previous, node] = [this.pending.get(path), this.replica.view.get(path)]
    this.pending.delete(path)
    if (node !== undefined && previous !== undefined) return { type: 'changed', path, node, previous }
    if (node !== undefined) return { type: 'created', path, node }
    if (previous !== undefined) return { type: 'deleted', path, previous }
    throw new Error(`${path} is pending, but neither the view nor the consumer has it`)
  }

  private readonly onChange: ViewListener = (path, previous) => {
    const { pending, replica } = this
    if (!pending.has(path)) pending.set(path, previous)
    // The node came and went before the consumer saw it.
    else if (pending.get(path) === replica.view.get(path)) pending.delete(path)
    this.wake?.()
  }

  private readonly onState = (): void => (this.replica.state === 'closed' ? this.stop() : this.wake?.())
}
