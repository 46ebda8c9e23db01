// One instance of a service. The instances know each other, share a setting, and elect a leader.
import type { Client } from 'zab/client'
import { connect, register, runInSessions } from 'zab/client'

export interface Application {
  /** Receives the names of the instances and the setting, at the start and after each change. */
  readonly configure: (members: readonly string[], limit: number) => void
  /** Does the leader's work until the signal fires. Send the fencing token with each write. */
  readonly lead: (token: bigint, signal: AbortSignal) => Promise<void>
  /** Logs each failure that the service survives, such as an outage or a wrong certificate. */
  readonly onRetry?: (error: unknown) => void
}

/** Runs until `shutdown` aborts. If that happens before the instance is registered, it rejects with ABORTED. */
export const serve = async (hosts: string, name: string, app: Application, shutdown: AbortSignal): Promise<void> => {
  const open = (signal: AbortSignal): Promise<Client> => connect(hosts, { signal, sessionTimeoutMs: 10_000 })

  const observe = async (client: Client, signal: AbortSignal): Promise<void> => {
    await using cache = await client.cache('/service', { signal })
    // The events begin with one per existing node. Skip those, and the changes of an incomplete view.
    let isComplete = false
    for await (const { type } of cache.events({ signal })) {
      if (type === 'current' || type === 'stale') isComplete = type === 'current'
      if (isComplete)
        app.configure(cache.children('/service/members'), Number(cache.get('/service/limit')?.data.toString() ?? 0))
    }
  }

  const compete = async (client: Client, signal: AbortSignal): Promise<void> => {
    await using lock = await client.lock('/election', { signal })
    await app.lead(lock.token, AbortSignal.any([lock.signal, signal]))
  }

  const { onRetry } = app
  await using registration = await register(open, `/service/members/${name}`, '', { signal: shutdown, onRetry })
  // If one loop fails, the registration is released, and its signal stops the other loop.
  const options = { signal: AbortSignal.any([shutdown, registration.signal]), onRetry }
  await Promise.all([runInSessions(open, observe, options), runInSessions(open, compete, options)])
}

/** Raises the setting by one, and returns its new value. After the outcome `unknown`, it may have been raised. */
export const raiseLimit = (client: Client): Promise<string> =>
  client.update('/service/limit', (node) => `${Number(node?.data.toString() ?? 0) + 1}`)
