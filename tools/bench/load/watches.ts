/** The three steps of a failover with many watches. Each returns the number of watches or sessions that it handled. */
import { createAll, firstOf, syncAll, update } from './requests.js'
import type { Session } from './session.js'

/** The number of watches that each session sets at a time, so that no session waits long for a response. */
const BATCH = 100

const ANCESTORS = ['/services', '/services/production', '/services/production/configuration']

/** Returns the paths of the watched nodes. Their names are as long as a UUID. */
export const watchedPaths = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, number) => `${ANCESTORS.at(-1)}/${String(number).padStart(36, '0')}`)

/** Creates the nodes, and lets every watcher watch all of them. */
export const setWatches = async (watchers: readonly Session[], nodes: number): Promise<number> => {
  const paths = watchedPaths(nodes)
  await createAll(firstOf(watchers), [...ANCESTORS, ...paths])
  await syncAll(watchers)
  const requests = paths.map((path) => ({ op: 'exists', path, watch: true }) as const)
  for (let first = 0; first < nodes; first += BATCH)
    await Promise.all(watchers.map((watcher) => watcher.callAll(requests.slice(first, first + BATCH))))
  return watchers.length * nodes
}

/**
 * Waits until every session has lost its connection, and all of them are connected again with their watches restored.
 * Rejects if a session expires.
 */
export const awaitRestored = async (sessions: readonly Session[]): Promise<number> => {
  const waiting = new Set(sessions)
  await new Promise<void>((resolve, reject) => {
    for (const session of sessions) {
      session.onClose = (reason) => reject(new Error(`a session ended during the failover: ${reason}`))
      session.reconnection = {
        onLost: () => waiting.add(session),
        onRestored: () => {
          waiting.delete(session)
          if (waiting.size === 0) resolve()
        },
      }
    }
  }).finally(() => {
    // Another reconnect would set the watches again, and so hide a watch that the server has lost.
    for (const session of sessions) session.reconnection = undefined
  })
  return sessions.length
}

/** Changes every node. Rejects unless every watcher receives an event for each of them. */
export const fireWatches = async (watchers: readonly Session[], nodes: number): Promise<number> => {
  const paths = watchedPaths(nodes)
  const unfired = watchers.map((watcher) => {
    const own = new Set(paths)
    watcher.onEvent = (path) => own.delete(path)
    return own
  })
  await firstOf(watchers).callAll(paths.map((path) => update(path)))
  // The events of these changes precede the response to a later sync (SESS-6).
  await syncAll(watchers)
  const missing = unfired.reduce((sum, { size }) => sum + size, 0)
  if (missing > 0) throw new Error(`${missing} of ${watchers.length * nodes} watches did not fire`)
  return watchers.length * nodes
}
