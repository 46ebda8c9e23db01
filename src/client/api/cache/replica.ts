/**
 * Keeps a view equal to a subtree on the servers. It sets one recursive watch, and then works in rounds. Each round reads
 * the nodes that had an event before it began, so it ends even while other clients keep writing.
 */
import { errorCode } from '../../../service/error.js'
import { TextSet } from '../../../collections/text-map.js'
import { watcherType } from '../../../service/watcher-type.js'
import { toServer } from '../../connect-string.js'
import { ZooKeeperError } from '../../error.js'
import type { Watcher } from '../../watches.js'
import type { ApplicationSession } from '../application-session.js'
import type { CacheState, Client } from '../client.js'
import { pause, retry } from '../retry.js'
import { BatchReader } from './batch-reader.js'
import { refresh } from './refresh.js'
import { View } from './view.js'

/**
 * No event reports a change of an ACL, or any change of a node that the client may no longer read. An audit therefore
 * reads `AUDIT_NODES` nodes again at this interval, and takes all nodes in turn.
 */
export const AUDIT_MS = 60_000
export const AUDIT_NODES = 1000

export class Replica {
  readonly view: View
  state: CacheState = 'stale'
  /** True if the replica has stopped although the application closed neither the cache nor the client. */
  hasFailed = false
  /** Called after each change of `state`. */
  readonly stateListeners = new Set<() => void>()
  /** The callers of `sync`. The replica calls each once its view has all writes that completed before the addition. */
  private readonly waiters = new Set<() => void>()
  private readonly stopped = new AbortController()
  private readonly reader: BatchReader
  /** The root, with the chroot. */
  private readonly serverRoot: string
  /** The watch is `interrupted` from a connection loss until the client has restored it. */
  private watch: 'missing' | 'interrupted' | 'active' = 'missing'
  /** True if the watch has been inactive since the last reading of all nodes began. */
  private hasGap = true
  /** True if the application has set another watch on the root since the last check of the recursive one. */
  private hasOverlap = false
  /** The paths that have had an event since their last read began. */
  private changed = new TextSet()
  /** The paths that the audit has yet to visit in its current pass, and those that are due. */
  private unaudited: string[] = []
  private dueForAudit: readonly string[] = []
  private cancelAudit: (() => void) | undefined
  private wake: (() => void) | undefined

  /** Starts loading. The requests of `client` must not time out. */
  constructor(
    private readonly client: Client,
    private readonly session: ApplicationSession,
    root: string,
  ) {
    this.view = new View(root)
    this.serverRoot = toServer(session.chroot, root)
    this.reader = new BatchReader(session, this.signal)
    this.scheduleAudit()
    session.disconnectListeners.add(this.onDisconnect)
    session.watches.overlapListeners.add('recursive', this.serverRoot, this.onOverlap)
    session.watches.removalListeners.set(this.onEvent, () => this.interrupt('missing'))
    this.run().catch((error: unknown) => this.stop(error, 'failed'))
  }

  /** Fires when the replica stops. */
  get signal(): AbortSignal {
    return this.stopped.signal
  }

  /** Calls `done` once the view has every write that completed before this call. Returns a function that cancels. */
  sync(done: () => void): () => void {
    this.waiters.add(done)
    this.wake?.()
    return () => this.waiters.delete(done)
  }

  /** Cancels all requests, and removes the watcher. Only the first reason counts. */
  stop(reason: unknown, cause: 'closed' | 'failed'): void {
    if (this.state === 'closed') return
    this.hasFailed = cause === 'failed'
    this.session.disconnectListeners.delete(this.onDisconnect)
    this.session.watches.overlapListeners.remove(['recursive'], this.serverRoot, this.onOverlap)
    this.cancelAudit?.()
    // The application's abort listeners must already see the final state.
    this.setState('closed')
    this.stopped.abort(reason)
    this.wake?.()
  }

  private async run(): Promise<void> {
    while (this.state !== 'closed') {
      if (this.hasWork()) await this.runRound()
      else await new Promise<void>((resolve) => (this.wake = resolve))
    }
  }

  private hasWork(): boolean {
    if (this.watch !== 'active') return this.watch === 'missing'
    return this.hasGap || this.hasOverlap || this.changed.size + this.waiters.size + this.dueForAudit.length > 0
  }

  private async runRound(): Promise<void> {
    const { client, view, reader, signal } = this
    const waiters = [...this.waiters]
    if (this.watch === 'missing') await this.retry(() => this.addWatch())
    if (this.hasOverlap) await this.retry(() => this.checkWatch())
    // The events of all earlier writes arrive before this response (SESS-6).
    if (waiters.length > 0) await this.retry(() => client.sync(view.root, { signal }))
    const { hasGap, changed, dueForAudit } = this
    this.hasGap = false
    this.changed = new TextSet()
    this.dueForAudit = []
    if (hasGap) await refresh(view, reader, view.size === 0 ? [view.root] : view.paths(), 'all')
    else {
      await refresh(view, reader, changed.keys(), 'added')
      await refresh(view, reader, dueForAudit, 'all')
    }
    if (!this.isComplete()) return
    this.setState('current')
    for (const done of waiters) if (this.waiters.delete(done)) done()
  }

  /** Returns whether the watch has been active ever since the last reading of all nodes began. */
  private isComplete(): boolean {
    return this.watch === 'active' && !this.hasGap
  }

  private async addWatch(): Promise<void> {
    await this.client.addWatch(this.view.root, this.onEvent, { recursive: true, signal: this.signal })
    this.resume()
  }

  /** Before ZooKeeper 3.9, a watch replaces the connection's other watch on that path. Such a server fails this check. */
  private async checkWatch(): Promise<void> {
    const { session, signal, view } = this
    this.hasOverlap = false
    const request = { op: 'checkWatches', path: this.serverRoot, watcherType: watcherType.recursive } as const
    const { error } = await session.unlimitedRequests.send(request, { signal })
    if (error === errorCode.MARSHALLINGERROR)
      throw new ZooKeeperError('UNIMPLEMENTED', 'refused', { path: view.root, reason: REPLACED })
    if (error !== errorCode.OK) this.interrupt('missing')
  }

  private readonly onEvent: Watcher = ({ type, path }) => {
    if (type === 'Reconnected') this.resume()
    else this.changed.add(path)
    this.wake?.()
  }

  private readonly onOverlap = (): void => {
    this.hasOverlap = true
    this.wake?.()
  }

  private readonly onDisconnect = (): void => {
    const { session } = this
    if (session.closing !== undefined) this.stop(session.endError(this.view.root), 'closed')
    else if (session.state !== 'connecting') this.stop(session.endError(this.view.root), 'failed')
    else if (this.watch === 'active') this.interrupt('interrupted')
  }

  private interrupt(watch: 'missing' | 'interrupted'): void {
    this.watch = watch
    this.setState('stale')
    this.wake?.()
  }

  private resume(): void {
    this.watch = 'active'
    this.hasGap = true
  }

  private scheduleAudit(): void {
    this.cancelAudit = this.session.transport.setTimer(AUDIT_MS, () => {
      if (this.unaudited.length === 0) this.unaudited = this.view.paths()
      this.dueForAudit = this.view.size === 0 ? [this.view.root] : this.unaudited.splice(-AUDIT_NODES)
      this.scheduleAudit()
      this.wake?.()
    })
  }

  private setState(state: CacheState): void {
    if (this.state === state || this.state === 'closed') return
    this.state = state
    for (const listener of this.stateListeners) listener()
  }

  private retry(action: () => Promise<void>): Promise<void> {
    return retry(action, () => pause(this.session, this.signal))
  }
}

const REPLACED =
  "another watch of this client on the root has replaced the cache's watch. Read the root from the cache, or upgrade the servers to ZooKeeper 3.9"
