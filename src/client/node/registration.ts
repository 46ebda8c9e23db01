/**
 * A registration keeps an ephemeral node in existence across sessions.
 *
 * ZooKeeper has no request that deletes a node only if the caller owns it, and a new owner's node has version 0 again.
 * So a registration never sends a delete or a set. It has sessions of its own, and removes its node by closing one.
 */
import { parentOf } from '../../service/path.js'
import type { Client } from '../api/client.js'
import {
  flushWrites,
  ignoring,
  isTransient,
  MAX_LOST_WRITES,
  mayBeOversized,
  oversizedError,
  retry,
  RETRY_MS,
} from '../api/retry.js'
import { data as dataRule, path as pathRule } from '../api/signatures.js'
import { sleep } from '../api/waits.js'
import { isError, ZooKeeperError } from '../error.js'
import type { CreateOptions, Data } from '../requests.js'
import { createRules } from '../requests.js'
import { timerOf } from '../shell/transport.js'
import { abortSignal, callback, checkArguments, optionsOf } from '../validation.js'
import { nodeClock } from './node-clock.js'
import { retainSession } from './retained-session.js'
import type { OpenSession } from './sessions.js'
import { guarded, runInSessions } from './sessions.js'

/** The options of {@link register}. */
export interface RegisterOptions {
  /**
   * Cancels the wait with ABORTED, whose `cause` is the last failure, or else the signal's reason. It has no effect on a
   * registration that the call has returned.
   */
  readonly signal?: AbortSignal | undefined
  /** The ACL of the node, and of missing parents. The registration needs READ on the node. */
  readonly acl?: CreateOptions['acl']
  /**
   * Receives each failure after which the registration continues: an error of `open`, a lost connection or session, or
   * NODEEXISTS while another session owns the node. If it throws or rejects, the call emits a warning and continues.
   */
  readonly onRetry?: ((error: unknown) => void) | undefined
}

/** An ephemeral node that returns after the end of its session, and after a deletion. Always release it. */
export interface Registration {
  /**
   * Fires when the node will no longer return. Its `reason` is ABORTED after `release`, and otherwise an error that
   * {@link register} can throw. A lost connection or an expiry does not fire it.
   */
  readonly signal: AbortSignal
  /**
   * Closes the registration's session, which deletes the node. Like {@link Client.close}, it does not wait for a
   * reconnect: without a connection, the node stays until the session times out.
   *
   * @throws the error that has ended the registration earlier, if there is one
   */
  release(): Promise<void>
  /** Calls {@link Registration.release} at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void>
}

const SIGNATURE = {
  open: callback,
  path: pathRule,
  data: dataRule,
  options: optionsOf<RegisterOptions>({ signal: abortSignal, acl: createRules.acl, onRetry: callback }),
}

/**
 * Creates an ephemeral node and its missing parents, and creates them again whenever the node is gone. Resolves once
 * the registration's own session owns the node. While any other session owns it, even the registration's former one,
 * the registration waits.
 *
 * The registration keeps its session, and so its node, through an outage of any length. Meanwhile it keeps calling `open`,
 * and reconnects with the addresses and certificates that work. It moves to a new session only if the node is gone.
 *
 * @param open must return a new client, because the registration closes it
 * @throws ZooKeeperError ABORTED, AUTHFAILED, NODEEXISTS if the path holds a node that is not ephemeral, BADARGUMENTS if
 * the data is too large for the servers, or another code of {@link Client.create}
 */
export const register = async (
  open: OpenSession,
  path: string,
  data: Data,
  options: RegisterOptions = {},
): Promise<Registration> => {
  checkArguments('register', SIGNATURE, [open, path, data, options])
  const { signal, acl } = options
  // Later sessions must not see the caller's changes to its bytes.
  const node = { path, data: data === null || typeof data === 'string' ? data : new Uint8Array(data), acl }
  const ended = new AbortController()
  const cancel = (): void => ended.abort(new ZooKeeperError('ABORTED', 'unsent', { path }))
  signal?.addEventListener('abort', cancel)
  if (signal?.aborted === true) cancel()
  const { promise: owned, resolve: onOwned }: PromiseWithResolvers<void> = Promise.withResolvers()
  let lastFailure: unknown
  const onRetry = (error: unknown): void => {
    if (!ended.signal.aborted) lastFailure = error
    guarded(options.onRetry)(error)
  }
  const openRecordingFailure: OpenSession = (stop) =>
    Promise.try(open, stop).catch((error: unknown) => {
      // The abort can come before the first `connect` has timed out. Its error then names the last failed attempt.
      if (isError(error, 'ABORTED') && error.reason !== undefined) lastFailure ??= error
      throw error
    })
  const work = (client: Client, stop: AbortSignal): Promise<void> =>
    retainSession({ client, path, open, onRetry }, stop, (signal) => keep(client, node, { signal, onRetry }, onOwned))
  const running = runInSessions(openRecordingFailure, work, { signal: ended.signal, onRetry })
  await Promise.race([owned, running.catch((error: unknown) => ended.abort(error))])
  signal?.removeEventListener('abort', cancel)
  if (ended.signal.aborted) {
    await running
    throw new ZooKeeperError('ABORTED', 'unsent', { path, cause: lastFailure ?? signal?.reason })
  }
  const release = (): Promise<void> => {
    ended.abort(new ZooKeeperError('ABORTED', 'unsent', { path, reason: 'the registration was released' }))
    return running
  }
  return { signal: ended.signal, release, [Symbol.asyncDispose]: release }
}

interface RegisteredNode extends Pick<CreateOptions, 'acl'> {
  readonly path: string
  readonly data: Data
}

/** The work of a registration in one session. */
interface Run {
  readonly signal: AbortSignal
  readonly onRetry: (error: unknown) => void
}

/** Returns a function that reports a failure, and waits before the next attempt. */
const pauseOf =
  ({ onRetry }: Run) =>
  (error: unknown): Promise<void> => {
    onRetry(error)
    return sleep(timerOf(nodeClock), RETRY_MS)
  }

/** Creates the node whenever it is missing, until the session ends or the signal aborts. */
const keep = async (client: Client, node: RegisteredNode, run: Run, onOwned: () => void): Promise<void> => {
  const [{ path }, { signal }] = [node, run]
  // A lagging server could still show a persistent node that was deleted before the call.
  await retry(() => client.sync(path, { signal, timeoutMs: Infinity }), pauseOf(run))
  for await (const found of client.follow(path, { signal })) {
    // Only the owner that a read shows counts, so a create is safe to repeat, and its response does not matter.
    if (found === undefined) await create(client, node, run)
    else if (found.stat.ephemeralOwner === client.sessionId) onOwned()
    else if (found.stat.ephemeralOwner === 0n)
      throw new ZooKeeperError('NODEEXISTS', 'refused', { path, reason: NOT_EPHEMERAL })
    else run.onRetry(new ZooKeeperError('NODEEXISTS', 'refused', { path, reason: OTHER_OWNER }))
  }
}

const OTHER_OWNER = 'another session owns the node, so the registration waits for it to disappear'
const NOT_EPHEMERAL = 'the node is not ephemeral, so no expiry will remove it. Delete it, or register another path'

/** Resolves once the node has existed, with any owner. The watch of `follow` has then fired. */
const create = async (client: Client, { path, data, acl }: RegisteredNode, run: Run): Promise<void> => {
  const waiting = { signal: run.signal, timeoutMs: Infinity }
  const [options, pause] = [{ ...waiting, acl }, pauseOf(run)]
  let lostCount = 0
  for (;;) {
    try {
      await client.create(path, data, { ...options, ephemeral: true })
      return
    } catch (error) {
      if (isError(error, 'NODEEXISTS')) return
      if (mayBeOversized(error)) {
        run.onRetry(error)
        // Servers that complete no write at all must not count against the size.
        await retry(() => flushWrites(client, path, waiting), pause)
        lostCount += 1
        if (lostCount === MAX_LOST_WRITES) throw oversizedError(error)
      } else if (isError(error, 'NONODE'))
        await retry(() => client.mkdirp(parentOf(path) || '/', options), pause).catch(ignoring('NONODE'))
      else if (isTransient(error)) await pause(error)
      else throw error
    }
  }
}
