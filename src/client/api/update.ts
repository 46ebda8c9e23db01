/**
 * `Client.update`: reads a node, and writes a function of it if the version is unchanged.
 *
 * A node does not record who wrote it. After a lost response, the node can therefore prove that the write failed, but
 * never that it succeeded: another client may have written the same bytes. The update continues only with such a proof.
 */
import { parentOf } from '../../service/path.js'
import type { ErrorDetails } from '../error.js'
import { isError, ZooKeeperError } from '../error.js'
import type { Data } from '../requests.js'
import { bytesOf } from '../requests.js'
import type { ApplicationSession } from './application-session.js'
import type { Client, NodeContent, UpdateOptions } from './client.js'
import type { RequestOptions } from './options.js'
import {
  flushWrites,
  ignoring,
  isTransient,
  MAX_LOST_WRITES,
  mayBeOversized,
  oversizedError,
  pause,
  retry,
} from './retry.js'
import { validateChanged } from './signatures.js'
import type { Stat } from './stat.js'

/** One call of `Client.update`. */
export class Update<D extends Data> {
  /** Aborted by the caller's signal or timeout. */
  private readonly stopped = new AbortController()
  private readonly waiting: RequestOptions = { signal: this.stopped.signal, timeoutMs: Infinity }
  /** True from a write without a response until the node proves that the write has failed. */
  private isInDoubt = false
  private lostCount = 0

  constructor(
    private readonly client: Client,
    private readonly session: ApplicationSession,
    private readonly path: string,
    private readonly change: (node: NodeContent | undefined) => D,
    private readonly options: UpdateOptions,
  ) {}

  /** Applies the change after the session's earlier updates of the path, with which it would only compete. */
  async run(): Promise<D> {
    const { session, path, stopped } = this
    const { signal, timeoutMs = Infinity } = this.options
    const stop = (code: ZooKeeperError['code'], details: ErrorDetails): void =>
      stopped.abort(new ZooKeeperError(code, 'unsent', { path, ...details }))
    const abort = (): void => stop('ABORTED', { cause: signal?.reason })
    const cancelTimer = session.transport.setTimer(timeoutMs, () =>
      stop('REQUESTTIMEOUT', { reason: `no update within ${timeoutMs} ms` }),
    )
    const earlier = session.updates.get(path) ?? Promise.resolve()
    const cancelled = new Promise((resolve) => stopped.signal.addEventListener('abort', resolve))
    session.abortListeners.add(signal, abort)
    if (signal?.aborted === true) abort()
    const result = Promise.race([earlier, cancelled]).then(() => this.apply())
    const ended: Promise<void> = Promise.allSettled([earlier, result]).then(() => {
      if (session.updates.get(path) === ended) session.updates.delete(path)
    })
    session.updates.set(path, ended)
    return result.finally(() => {
      cancelTimer()
      session.abortListeners.remove(signal, abort)
    })
  }

  private async apply(): Promise<D> {
    // The version check refuses a stale input, but it cannot undo an error that the function throws because of one.
    await this.retrying(() => this.client.sync(this.path, this.waiting))
    for (;;) {
      const node = await this.retrying(() => this.read())
      const data = validateChanged(this.path, this.change(node))
      // The caller may modify its bytes while the update still needs them for a proof.
      const bytes = data === null ? null : new Uint8Array(bytesOf(data) ?? [])
      if (await (node === undefined ? this.create(bytes) : this.replace(node.stat, bytes))) return data
    }
  }

  /** Returns whether the write has succeeded. False means that it has failed for good. */
  private async replace(before: Stat, bytes: Uint8Array | null): Promise<boolean> {
    const { client, path, waiting } = this
    const after = await this.write(client.set(path, bytes, { ...waiting, version: before.version }), async () =>
      disprovesSet(before, bytes, await this.read()),
    )
    if (after === undefined || after.czxid === before.czxid) return after !== undefined
    // A new node starts at version 0 again, and ZooKeeper has no write that checks the czxid.
    const reason = 'the node was deleted and created again after the read, and the write has replaced its new data'
    throw new ZooKeeperError('BADVERSION', 'unknown', { path, reason })
  }

  /** Like `replace`, for a missing node. */
  private async create(bytes: Uint8Array | null): Promise<boolean> {
    const { client, path, waiting } = this
    const options = { ...waiting, acl: this.options.acl }
    const parent = await this.retrying(async () => {
      const found = await this.readParent()
      if (found !== undefined || path === '/') return found
      await client.mkdirp(this.parentPath(), options).catch(ignoring('NONODE'))
      return this.readParent()
    })
    // The parent is read last, so that it shows each deletion before the read of the node.
    const isDisproved = async (): Promise<boolean> => {
      const node = await this.read()
      return disprovesCreate(bytes, node, parent, await this.readParent())
    }
    return (await this.write(client.create(path, bytes, options), isDisproved)) !== undefined
  }

  /** Returns the response, or undefined if the write has failed and the update may start again. */
  private async write<A>(request: Promise<A>, isDisproved: () => Promise<boolean>): Promise<A | undefined> {
    try {
      return await request
    } catch (error) {
      if (isError(error, 'BADVERSION', 'NODEEXISTS')) return undefined
      // The node or its parent was deleted. The parent of a chroot is out of reach, so a retry would fail again.
      if (isError(error, 'NONODE') && this.path !== '/') return undefined
      if (isError(error, 'NONODE'))
        throw new ZooKeeperError('NONODE', 'refused', {
          path: '/',
          reason: 'the chroot does not exist. Create it with mkdirp',
        })
      this.isInDoubt = isError(error) && error.outcome === 'unknown'
      if (!isTransient(error)) throw this.failure(error)
      await (this.isInDoubt ? this.resolveDoubt(error, isDisproved) : pause(this.session, this.stopped.signal))
      return undefined
    }
  }

  /**
   * Returns only if the node proves that the lost write has failed, and another one is worth trying. Otherwise throws.
   */
  private async resolveDoubt(error: unknown, isDisproved: () => Promise<boolean>): Promise<void> {
    await this.retrying(() => flushWrites(this.client, this.path, this.waiting))
    this.isInDoubt = !(await this.retrying(isDisproved))
    if (this.isInDoubt) throw this.failure(error)
    if (!mayBeOversized(error)) return
    this.lostCount += 1
    if (this.lostCount === MAX_LOST_WRITES) throw oversizedError(error)
  }

  private read(): Promise<NodeContent | undefined> {
    return this.client.get(this.path, this.waiting).catch(ignoring('NONODE'))
  }

  /** Returns undefined if the parent is missing, unreadable or above the chroot. */
  private async readParent(): Promise<Stat | undefined> {
    if (this.path === '/') return undefined
    return this.client.exists(this.parentPath(), this.waiting).catch(ignoring('NOAUTH'))
  }

  private parentPath(): string {
    return parentOf(this.path) || '/'
  }

  /** Repeats requests that are safe to repeat, across connection losses. */
  private async retrying<A>(requests: () => Promise<A>): Promise<A> {
    try {
      return await retry(requests, () => pause(this.session, this.stopped.signal))
    } catch (error) {
      throw this.failure(error)
    }
  }

  /** Gives the error of one request the outcome of the whole update. */
  private failure(error: unknown): unknown {
    const source: unknown = isError(error, 'ABORTED') ? this.stopped.signal.reason : error
    if (!isError(source)) return source
    const unapplied = source.outcome === 'unknown' ? 'unsent' : source.outcome
    const { code, path, reason, cause } = source
    return new ZooKeeperError(code, this.isInDoubt ? 'unknown' : unapplied, { path, reason, cause })
  }
}

/** Returns whether `now` proves that no write of `bytes` with the version of `before` has succeeded. */
const disprovesSet = (before: Stat, bytes: Uint8Array | null, now: NodeContent | undefined): boolean => {
  if (now?.stat.czxid !== before.czxid) return false
  // The version is a 32-bit integer that wraps around.
  const isNextVersion = now.stat.version === ((before.version + 1) | 0)
  return now.stat.mzxid === before.mzxid || (isNextVersion && !hasData(now, bytes))
}

/** The same for a create. A node that was deleted again leaves a trace only in the stat of its parent. */
const disprovesCreate = (
  bytes: Uint8Array | null,
  now: NodeContent | undefined,
  parentBefore: Stat | undefined,
  parentNow: Stat | undefined,
): boolean => {
  if (parentBefore === undefined || parentNow?.czxid !== parentBefore.czxid) return false
  // `cversion` counts both creations and deletions, and `childCount` is their difference.
  if (parentNow.cversion - parentNow.childCount !== parentBefore.cversion - parentBefore.childCount) return false
  return now === undefined || (now.stat.version === 0 && !hasData(now, bytes))
}

/** Whether the node has these bytes. Null counts as empty, so that no proof depends on a server keeping them apart. */
const hasData = ({ data }: NodeContent, bytes: Uint8Array | null): boolean =>
  data.length === (bytes?.length ?? 0) && data.every((byte, index) => byte === bytes?.[index])
