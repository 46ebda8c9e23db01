/** `Client.cache`: the application's side of a replica. It checks the arguments, and turns waits into promises. */
import { ZooKeeperError } from '../../error.js'
import { abortSignal, checkArguments, limit, optionsOf } from '../../validation.js'
import type { ApplicationSession } from '../application-session.js'
import type { Cache, CachedNode, CacheOptions, CacheState, Client } from '../client.js'
import { path as pathRule } from '../signatures.js'
import { stoppable } from '../stoppable.js'
import { EventFeed } from './event-feed.js'
import { Replica } from './replica.js'

/** Returns a cache once its view is complete. The requests of `client` must not time out. */
export const openCache = async (
  client: Client,
  session: ApplicationSession,
  root: string,
  options?: CacheOptions,
): Promise<Cache> => {
  const cache = new SubtreeCache(new Replica(client, session, root), session)
  try {
    await cache.sync(options)
    return cache
  } catch (error) {
    cache.close()
    throw error
  }
}

const syncOptions = optionsOf<CacheOptions>({ signal: abortSignal, timeoutMs: limit })
const eventOptions = optionsOf({ signal: abortSignal })

export class SubtreeCache implements Cache {
  // These fields are private at run time too, so that logging a cache shows neither its nodes nor the credentials.
  readonly #replica: Replica
  readonly #session: ApplicationSession

  constructor(replica: Replica, session: ApplicationSession) {
    this.#replica = replica
    this.#session = session
  }

  get state(): CacheState {
    return this.#replica.state
  }

  get signal(): AbortSignal {
    return this.#replica.signal
  }

  get size(): number {
    this.signal.throwIfAborted()
    return this.#replica.view.size
  }

  toJSON(): unknown {
    return { path: this.#replica.view.root, state: this.state }
  }

  get(path: string): CachedNode | undefined {
    this.checkRead('get', path)
    return this.#replica.view.get(path)
  }

  children(path: string): string[] {
    this.checkRead('children', path)
    return this.#replica.view.namesBelow(path).sort()
  }

  [Symbol.iterator](): Iterator<[string, CachedNode]> {
    this.signal.throwIfAborted()
    return this.#replica.view.nodes().values()
  }

  async sync(...values: Parameters<Cache['sync']>): Promise<void> {
    checkArguments('sync', { options: syncOptions }, values)
    const [{ signal, timeoutMs = Infinity } = {}] = values
    const { abortListeners, transport } = this.#session
    const path = this.#replica.view.root
    const isCancelled = (): boolean => this.signal.aborted || signal?.aborted === true
    const isSynced =
      !isCancelled() &&
      (await new Promise<boolean>((resolve) => {
        const end = (result: boolean): void => {
          for (const cancel of cancels) cancel()
          for (const each of [signal, this.signal]) abortListeners.remove(each, fail)
          resolve(result)
        }
        const fail = (): void => end(false)
        const cancels = [transport.setTimer(timeoutMs, fail), this.#replica.sync(() => end(true))]
        for (const each of [signal, this.signal]) abortListeners.add(each, fail)
      }))
    this.signal.throwIfAborted()
    if (isSynced) return
    if (isCancelled()) throw new ZooKeeperError('ABORTED', 'unsent', { path, cause: signal?.reason })
    throw new ZooKeeperError('REQUESTTIMEOUT', 'unsent', { path, reason: `no complete view within ${timeoutMs} ms` })
  }

  events(...values: Parameters<Cache['events']>): ReturnType<Cache['events']> {
    checkArguments('events', { options: eventOptions }, values)
    const feed = new EventFeed(this.#replica, this.#session, values[0]?.signal)
    return stoppable(feed.run(), feed.stop)
  }

  close(): void {
    const path = this.#replica.view.root
    this.#replica.stop(new ZooKeeperError('ABORTED', 'unsent', { path, reason: 'the cache is closed' }), 'closed')
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close()
    return Promise.resolve()
  }

  /** Throws if the view cannot tell whether the path exists. */
  private checkRead(method: string, path: string): void {
    const { view } = this.#replica
    this.signal.throwIfAborted()
    if (view.get(path) !== undefined) return
    checkArguments(method, { path: pathRule }, [path])
    if (view.root === '/' || `${path}/`.startsWith(`${view.root}/`)) return
    const reason = `the cache holds only ${view.root} and the nodes below it. Pass the whole path`
    throw new ZooKeeperError('BADARGUMENTS', 'unsent', { path, reason })
  }
}
