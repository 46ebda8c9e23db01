/**
 * The workload of `register`. Three registrations run at once. One starts while an earlier process still owns its path,
 * and then suffers deletions. One is released. The third is released while a rival replaces its node.
 */
import { ignoring, retry } from '../../../src/client/api/retry.js'
import type { Client, OpenSession, SessionId } from '../../../src/client/node/index.js'
import { isError, operation, register, runInSessions } from '../../../src/client/node/index.js'
import type { Stage, Workload } from './harness.js'

interface Handle {
  readonly release: () => Promise<void>
}

type Recipe = (open: OpenSession, path: string, data: string) => Promise<Handle>

/** The session that must own a path after the faults, and the one that does. Undefined stands for no node. */
interface Ownership {
  readonly expected: SessionId | undefined
  readonly actual: SessionId | undefined
}

interface History {
  /** True if the earlier process still owned the node after the registration had resolved. */
  readonly isAcceptedEarly: boolean
  readonly kept: Ownership
  readonly released: Ownership
  /** Undefined unless the rival has replaced the node and kept its session. */
  readonly replaced: Ownership | undefined
  readonly keptSessionCount: number
}

const DATA = '10.0.0.1:80'
const INTERRUPTIONS = ['CONNECTIONLOSS', 'SESSIONEXPIRED', 'SESSIONMOVED', 'REQUESTTIMEOUT'] as const

/** Returns whether the request has certainly succeeded. */
const succeeds = (request: Promise<unknown>): Promise<boolean> =>
  request.then(
    () => true,
    (error: unknown) => {
      if (!isError(error, ...INTERRUPTIONS, 'NONODE', 'NODEEXISTS')) throw error
      return false
    },
  )

/** Registers a path that an earlier process owns with the same data, and then deletes the node or its parent. */
const keep = async ({ connect, sleep, random }: Stage, recipe: Recipe) => {
  const sessions: Client[] = []
  const open = async (): Promise<Client> => {
    const client = await connect()
    sessions.push(client)
    return client
  }
  const earlier = await connect()
  // No other client uses the path yet, so an existing node is the result of an earlier attempt.
  const take = (): Promise<unknown> =>
    earlier.create('/kept/a', DATA, { ephemeral: true, recursive: true }).catch(ignoring('NODEEXISTS'))
  const isTaken = await succeeds(retry(take, () => sleep(100)))
  let isResolved = false
  const pending = recipe(open, '/kept/a', DATA).finally(() => (isResolved = true))
  await Promise.race([pending, sleep(random.between(0, 3000))])
  // A write of the earlier session proves that it still lives, and so does its node.
  const isAcceptedEarly = isTaken && isResolved && (await succeeds(earlier.set('/kept', '')))
  await earlier.close()
  const handle = await pending
  const vandal = await connect()
  for (let count = random.below(3); count > 0; count -= 1) {
    await succeeds(
      vandal.multi(['/kept/a', '/kept'].slice(0, random.between(1, 2)).map((each) => operation.delete(each))),
    )
    await sleep(random.between(0, 100))
  }
  return { isAcceptedEarly, handle, sessions }
}

const release = async ({ connect, sleep, random }: Stage, recipe: Recipe): Promise<void> => {
  const handle = await recipe(connect, '/released', DATA)
  await sleep(random.between(0, 300))
  await handle.release()
}

/** Returns the rival, if it has replaced the node. */
const replace = async ({ connect, sleep, random }: Stage, recipe: Recipe): Promise<Client | undefined> => {
  const [handle, rival] = await Promise.all([recipe(connect, '/replaced', DATA), connect()])
  const swap = [operation.delete('/replaced'), operation.create('/replaced', DATA, { ephemeral: true })]
  const [isReplaced] = await Promise.all([
    sleep(random.below(20)).then(() => succeeds(rival.multi(swap))),
    sleep(random.below(20)).then(handle.release),
  ])
  return isReplaced ? rival : undefined
}

const run = async (stage: Stage, recipe: Recipe): Promise<History> => {
  const [kept, , rival] = await Promise.all([keep(stage, recipe), release(stage, recipe), replace(stage, recipe)])
  const reader = await stage.settle()
  const ownership = async (path: string, expected: SessionId | undefined): Promise<Ownership> => ({
    expected,
    actual: (await reader.exists(path))?.ephemeralOwner,
  })
  const replaced = await ownership('/replaced', rival?.sessionId)
  const history = {
    isAcceptedEarly: kept.isAcceptedEarly,
    kept: await ownership('/kept/a', kept.sessions.findLast(({ state }) => state === 'connected')?.sessionId ?? 0n),
    released: await ownership('/released', undefined),
    replaced: rival !== undefined && (await succeeds(rival.sync())) ? replaced : undefined,
    keptSessionCount: kept.sessions.length,
  }
  await kept.handle.release()
  return history
}

const check = ({ isAcceptedEarly, kept, released, replaced }: History): readonly string[] => [
  ...(isAcceptedEarly ? ['foreign-node-accepted'] : []),
  ...Object.entries({ 'node-missing': kept, 'node-left': released, 'foreign-node-deleted': replaced })
    .filter(([, ownership]) => ownership?.actual !== ownership?.expected)
    .map(([violation]) => violation),
]

/** The choices of a registration that polls. Each default is correct. */
interface Choices {
  readonly isOwn?: (owner: SessionId, client: Client) => boolean
  readonly stopsPolling?: boolean
  readonly beforeClose?: (client: Client, path: string) => Promise<void>
  readonly keepsSession?: boolean
}

const POLL_MS = 500

const polling =
  ({
    isOwn = (owner, client) => owner === client.sessionId,
    stopsPolling,
    beforeClose,
    keepsSession,
  }: Choices): Recipe =>
  (open, path, data) =>
    new Promise((resolve, reject) => {
      const stop = new AbortController()
      const poll = async (client: Client, signal: AbortSignal): Promise<void> => {
        const release = async (): Promise<void> => {
          await succeeds(Promise.resolve(beforeClose?.(client, path)))
          if (keepsSession === true) return
          stop.abort()
          await running
        }
        for (let isOwned = false; !signal.aborted; await new Promise((wake) => setTimeout(wake, POLL_MS))) {
          if (isOwned && stopsPolling === true) continue
          await succeeds(client.create(path, data, { ephemeral: true, recursive: true }))
          const stat = await client.exists(path).catch(ignoring('CONNECTIONLOSS'))
          isOwned = stat !== undefined && isOwn(stat.ephemeralOwner, client)
          if (isOwned) resolve({ release })
        }
      }
      const running = runInSessions(open, poll, { signal: stop.signal }).catch(reject)
    })

const deleteIfOwn = async (client: Client, path: string): Promise<void> => {
  const stat = await client.exists(path)
  if (stat?.ephemeralOwner === client.sessionId) await client.delete(path, { version: stat.version })
}

export const registrationWorkload: Workload<Recipe, History> = {
  recipe: register,
  run,
  check,
  situations: {
    hasLaterSession: [3, ({ keptSessionCount }) => keptSessionCount > 1],
    hasRival: [15, ({ replaced }) => replaced !== undefined],
  },
  bugs: {
    "accepts a former session's node": ['foreign-node-accepted', polling({ isOwn: () => true })],
    'creates its node once per session': ['node-missing', polling({ stopsPolling: true })],
    'deletes its node after a check of the owner': ['foreign-node-deleted', polling({ beforeClose: deleteIfOwn })],
    'ignores its release': ['node-left', polling({ keepsSession: true })],
  },
  variations: { 'polls instead of watching': polling({}) },
}
