/** `Client.follow`: reads a node again whenever its watch fires. */
import { isError, ZooKeeperError } from '../error.js'
import type { WatchedEvent, Watcher } from '../watches.js'
import type { Client, NodeContent, ReadOptions } from './client.js'
import type { RequestOptions } from './options.js'
import type { ApplicationSession } from './application-session.js'
import { isTransient, RETRY_MS } from './retry.js'
import { validate } from './signatures.js'
import { stoppable } from './stoppable.js'

type Nodes = ReturnType<Client['follow']>

/**
 * Returns the generator for `Client.follow`. The generator acquires no resources until `next` is first called.
 *
 * @param onEvent receives each watch event at once, before the read that it causes
 */
export const follow = (
  client: Client,
  session: ApplicationSession,
  values: Parameters<Client['follow']>,
  onEvent?: Watcher,
): Nodes => {
  let loop: FollowLoop | undefined
  const nodes = (async function* (): Nodes {
    const [path, options = {}] = validate('follow', values)
    loop = new FollowLoop(client, session, path, options, onEvent)
    yield* loop.run()
  })()
  return stoppable(nodes, () => loop?.stop())
}

/**
 * Resolves at once if the node is missing, and otherwise when it may have changed, or the session or the signal ends the
 * wait. Unlike `follow`, it does not read the node again.
 */
export const untilChanged = async (
  client: Client,
  session: ApplicationSession,
  path: string,
  options: RequestOptions,
): Promise<void> => {
  const loop = new FollowLoop(client, session, path, options)
  for await (const node of loop.run()) {
    if (node !== undefined) await loop.untilStale()
    return
  }
}

class FollowLoop {
  /** Cancels the pending read, and removes the watcher. */
  private readonly stopped = new AbortController()
  private isStale = true
  private wake: (() => void) | undefined
  private cancelRetry: (() => void) | undefined

  constructor(
    private readonly client: Client,
    private readonly session: ApplicationSession,
    private readonly path: string,
    private readonly options: RequestOptions,
    private readonly onEvent?: Watcher,
  ) {}

  /**
   * Reads the node with a watch, yields its content, and sleeps until `invalidate` marks it stale. Repeats until
   * stopped. Throws if the caller's signal aborts, or if the session ends without being closed.
   */
  async *run(): Nodes {
    const { session, path } = this
    const { signal, timeoutMs = Infinity } = this.options
    session.watches.removalListeners.set(this.invalidate, this.invalidate)
    session.abortListeners.add(signal, this.stop)
    session.endListeners.add(this.stop)
    try {
      while (this.isActive()) {
        this.isStale = false
        this.cancelRetry?.()
        const node = await this.read({ watch: this.invalidate, signal: this.stopped.signal, timeoutMs }).catch(
          this.recover,
        )
        if (!this.isActive()) break
        if (node === 'retry') this.cancelRetry = session.transport.setTimer(RETRY_MS, this.invalidate)
        else yield node
        if (!this.isStale) await this.untilStale()
      }
      if (signal?.aborted === true) throw new ZooKeeperError('ABORTED', 'unsent', { path, cause: signal.reason })
      if (session.hasEnded() && session.state !== 'closed') throw session.endError(path)
    } finally {
      this.stop()
    }
  }

  /** Resolves when the last read is stale, or the loop has stopped. */
  untilStale(): Promise<void> {
    return new Promise((resolve) => (this.isStale ? resolve() : (this.wake = resolve)))
  }

  /** Releases everything, even if the consumer never resumes the generator. Idempotent. */
  readonly stop = (): void => {
    const { session } = this
    // Without a reason, each call would create an error with a stack trace.
    this.stopped.abort('stopped')
    this.cancelRetry?.()
    session.abortListeners.remove(this.options.signal, this.stop)
    session.endListeners.delete(this.stop)
    this.invalidate()
  }

  /** Marks the last read as stale and wakes the loop. It is also the loop's watcher. */
  private readonly invalidate = (event?: WatchedEvent): void => {
    if (event !== undefined) this.onEvent?.(event)
    this.isStale = true
    this.wake?.()
  }

  /** Returns `retry` for a transient error, or for any error once the loop has stopped. Rethrows other errors. */
  private readonly recover = (error: unknown): 'retry' => {
    if (this.isActive() && !isTransient(error)) throw error
    return 'retry'
  }

  /** Returns false once the loop is stopped or aborted, or the session is closing or has ended. */
  private isActive(): boolean {
    const { session, stopped, options } = this
    return (
      !stopped.signal.aborted &&
      options.signal?.aborted !== true &&
      !session.hasEnded() &&
      session.closing === undefined
    )
  }

  /** Returns the node's content, or undefined if it does not exist. Sets the watch in both cases. */
  private async read(options: ReadOptions): Promise<NodeContent | undefined> {
    for (;;) {
      try {
        return await this.client.get(this.path, options)
      } catch (error) {
        if (!isError(error, 'NONODE')) throw error
      }
      // Only `exists` sets a watch on a missing node. The node may have been created since the first read.
      if ((await this.client.exists(this.path, options)) === undefined) return undefined
    }
  }
}
