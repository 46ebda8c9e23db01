/**
 * Keeps a registration's session through an outage. If every client gave up its session, the recovered servers would
 * expire them all at once, and every registered node would disappear.
 *
 * Waiting for a server to report the expiry is not enough. Wiped or restored servers may refuse the client without a word,
 * and the servers may have new addresses or certificates. So a second session checks whether the first still has its node.
 * If so, the first connects as the second has, because it would otherwise expire.
 */
import type { ApplicationSession } from '../api/application-session.js'
import type { Client } from '../api/client.js'
import { SessionClient } from '../api/session-client.js'
import { sleep, waitForNextState } from '../api/waits.js'
import { isError, ZooKeeperError } from '../error.js'
import { timerOf } from '../shell/transport.js'
import { nodeClock } from './node-clock.js'
import type { OpenSession } from './sessions.js'
import { runInSessions } from './sessions.js'

interface Owner {
  readonly client: Client
  /** The ephemeral node for whose sake the client keeps its session. */
  readonly path: string
  readonly open: OpenSession
  readonly onRetry: (error: unknown) => void
}

/** Runs the work, while the owner's client never expires its own session. Closes that client once its node is lost. */
export const retainSession = async (
  owner: Owner,
  stop: AbortSignal,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> => {
  const session = SessionClient.sessionOf(owner.client)
  if (session === undefined) return work(stop)
  session.channel.retain()
  const ended = new AbortController()
  const signal = AbortSignal.any([stop, ended.signal])
  const [working, watching] = [work(signal), watchOutages(owner, session, signal)]
  try {
    // The work's error says why the session has ended, so `watching` counts only if it fails.
    await Promise.race([working, watching.then(() => working)])
  } catch (error) {
    throw stop.aborted && isError(error, 'ABORTED') ? stop.reason : error
  } finally {
    ended.abort()
    await Promise.allSettled([working, watching])
  }
}

const watchOutages = async (owner: Owner, session: ApplicationSession, signal: AbortSignal): Promise<void> => {
  const { client, path, open, onRetry } = owner
  while (!signal.aborted) {
    if (client.state !== 'connecting' || client.sessionId === 0n) {
      await waitForNextState(client, signal)
      continue
    }
    const changed = new AbortController()
    client.onStateChange(() => changed.abort(), { signal: changed.signal })
    const outage = AbortSignal.any([signal, changed.signal])
    onRetry(new ZooKeeperError('CONNECTIONLOSS', 'unsent', { path, reason: session.lastProblem }))
    // An election must not cost every registration a second session.
    await sleep(timerOf(nodeClock), session.timeoutMs, outage)
    await runInSessions(open, (witness, stop) => resumeOrClose(owner, witness, stop), { signal: outage, onRetry })
  }
}

/**
 * Follows the owner's node in a second session, the witness. While the owner has the node, it reconnects as the witness
 * has, and otherwise it is closed. The witness is younger than the node, so its server cannot be too far behind.
 */
const resumeOrClose = async ({ client, path }: Owner, witness: Client, signal: AbortSignal): Promise<void> => {
  const transport = SessionClient.sessionOf(witness)?.transport
  for await (const node of witness.follow(path, { signal })) {
    if (node?.stat.ephemeralOwner !== client.sessionId) return client.close()
    if (transport !== undefined) SessionClient.sessionOf(client)?.redirect(transport)
  }
}
